"""The tree of one attempt: a level has branches, a branch makes calls, and a running call has a level inside it.

    async def agent(ctx):                                   # the top level, and its root branch
        await asyncio.gather(crawl(ctx, 1), crawl(ctx, 2))  # two more branches, in one fork

    async def crawl(ctx, number):
        await ctx.astep("page", fetch, number)              # a call; `fetch` runs in a level of its own

These classes refer to each other, so they share a file. Other modules set most of their attributes.
"""

import sys
from collections.abc import Callable, Hashable, Mapping
from concurrent.futures import Future
from typing import Protocol

from .._digests.fingerprint import UNREAD, fingerprint
from .._digests.functions import function_digests
from .._digests.inputs import Inputs
from .._digests.prefixes import PrefixCache
from .._digests.program import code_digest
from .._digests.subjects import subjects_of
from .._transport.lease import Lease
from ..checkpoint import AS_CALLED, Checkpoint, RecordedAs
from ..errors import Interrupted, Rejected
from .clock import tick
from .cursor import Cursor
from .entry import Entry
from .handlers import caught_error, is_handling_cancellation
from .identity import Identity, Notes, Role, describe_site, digest
from .order import Order
from .paths import RUN_TIMELINE, UNKNOWN, block_path, child_path
from .predecessors import Predecessor, Predecessors, merged


class LostRace(Interrupted):
    """Unwinds a contestant of `ctx.race`."""


class Owner(Protocol):
    """What a tree needs from its attempt."""

    lease: Lease
    package: str
    prefixes: PrefixCache
    has_raised_cancelled: bool

    def notes_for(self, branch: "Branch", is_framework: bool) -> Notes: ...


class CallMatcher(Protocol):
    """Gives the calls of one level their stored names."""

    is_reordered: bool

    def begin(self, call: "Call") -> None: ...

    def resolve(self, call: "Call", may_wait: bool) -> bool: ...


class Level:
    """The top of an agent, or the inside of one checkpoint's function. Each level numbers its own calls."""

    def __init__(self, attempt: Owner, call: "Call | None") -> None:
        self.attempt: Owner = attempt
        self.call: Call | None = call
        self.prefix: str = f"{call.name}/" if call else ""
        self.is_open: bool = True
        # True if what it emits is dropped.
        self.is_discarded: bool = False
        # True once its checkpoint's next try has begun, which gives out the names of its calls again.
        self.is_replaced: bool = False
        # True once a callback's call has ended a part, so that timing decides which part gets an item.
        self.has_callback_parts: bool = False
        self.root: Branch = Branch(self, call.branch if call else None, "", "")
        self.root.is_compensating = bool(call and call.is_compensation)
        self.root.predecessors = call.predecessors if call else ()
        self.branches: dict[str, Branch] = {"": self.root}
        # The branch of this attempt for each name of a timeline.
        self.timeline_owners: dict[str, Branch] = {"": self.root}
        # These are created by the first call, because most checkpoints have none inside.
        self.checkpoints: CallMatcher | None = None
        self.approvals: CallMatcher | None = None
        self.order: Order | None = None

    @property
    def is_parallel(self) -> bool:
        return len(self.branches) > 1

    @property
    def sequential_branch(self) -> "Branch":
        """The branch that runs the level's sequential code: the root, or the main task of its `asyncio.run`.

        In this agent, it is the task of `main` until that returns:

            def agent(ctx):
                return asyncio.run(main(ctx))
        """
        main_tasks = self.root.last_fork.main_tasks if self.root.last_fork else []
        return main_tasks[-1] if main_tasks and not main_tasks[-1].is_finished else self.root

    def muted_branch(self) -> "Branch":
        """For code that repeats what a finished checkpoint has emitted. Its items are dropped."""
        level = Level(self.attempt, self.call)
        level.is_discarded = True
        return level.root

    def unknown_branch(self) -> "Branch":
        """The one branch for all code whose start was not observed, such as a callback of `loop.call_soon`."""
        if UNKNOWN not in self.branches:
            self.timeline_owners[UNKNOWN] = self.branches.setdefault(UNKNOWN, Branch(self, self.root, UNKNOWN, UNKNOWN))
        return self.branches[UNKNOWN]


class Fork:
    """The concurrent branches that sequential code has started, with all that they start.

    They may share work, so a replay compares their stream items as a whole. This agent has two forks:

        await asyncio.gather(consume(queue), consume(queue))  # either task may get any item
        await ctx.astep("merge", merge)
        await asyncio.gather(publish("a"), publish("b"))
    """

    def __init__(self, origin: str) -> None:
        # The `Branch.origin` of its first branch, and of the latest one that sequential code has added.
        self.origin: str = origin
        self.last_origin: str = origin
        self.branches: list[Branch] = []
        # Its branches that are the main task of an `asyncio.run`. They are sequential, and have forks of their own.
        self.main_tasks: list[Branch] = []
        # How many branches at the start of the list are known to have finished.
        self._finished: int = 0

    @property
    def is_running(self) -> bool:
        count = self._finished
        while count < len(self.branches) and self.branches[count].is_finished:
            count += 1
        self._finished = count
        return count < len(self.branches)


class Branch:
    """An asyncio task, a thread or an executor's job. Its path is the same in every replay."""

    def __init__(self, level: Level, parent: "Branch | None", path: str, shape: str) -> None:
        self.level: Level = level
        self.parent: Branch | None = parent
        self.started: int = tick()

        # Identity, the same in every replay.
        self.path: str = path
        # Equal for branches that run the same functions, such as `crawl("a")` and `crawl("b")`.
        self.shape: str = shape
        # Like the path, but by the order of starting, so it stays the same when the arguments change.
        self.position: str = path
        # The prefix that `with ctx.branch("a"):` gives to the names of its calls: "a:".
        self.scope: str = ""
        self.counts: dict[Hashable, int] = {}

        # What runs it.
        self.is_task: bool = False
        # True in a plain thread, which may belong to a pool and do the work of other checkpoints or tasks.
        self.is_shared: bool = False
        # True if that thread runs a library's code.
        self.is_library: bool = False
        # True for a block of `ctx.branch` or a part of a framework's run. Neither is a task or thread of its own.
        self.is_block: bool = False

        # Its state.
        self._is_finished: bool = False
        self.has_failed: bool = False
        # True if it has failed with an error of its own, and not through a suspension or a cancellation.
        self.has_error: bool = False
        self.is_interrupted: bool = False
        # True in an executor's job whose future the agent has cancelled, or has stopped waiting for.
        self.is_unwanted: bool = False
        # True in a contestant of `ctx.race`, and once another has won.
        self.is_contestant: bool = False
        self.has_lost: bool = False
        # True once it has seen that the task is cancelled. Its later checkpoints then run; see `is_compensating`.
        self.is_compensating: bool = False
        # The exception that its parent was handling when it started; see `handled_error`.
        self.handled_error: BaseException | None = None

        # For the matcher.
        # True once a failed or unfinished checkpoint has run again. The later calls may differ from the stored ones.
        self.has_rerun_call: bool = False
        # The call that waits for other branches: for its name, or for its turn to return.
        self.waiting: Call | None = None

        # For the stream, whose parts are identified by their place in a branch.
        # The kind and name of its latest call, and how many such calls it has made.
        self.place: tuple[str, str, int] | None = None
        self.last_call: Call | None = None
        self.last_child: Branch | None = None
        # The fork that it belongs to. None in sequential code, which does the same work in every replay.
        self.fork: Fork | None = None
        # The latest fork that it has started.
        self.last_fork: Fork | None = None
        # A digest of the place at which sequential code has started this branch or its ancestor.
        self.origin: str = ""

        # For the divergence check in `stored_path.py`.
        # The name of the timeline on which its calls are stored.
        self.timeline: str = path
        self.cursor: Cursor = Cursor()
        # True if it has replayed a call of another branch, as when two workers take their items from one queue.
        self.replays_other_timeline: bool = False
        # True if its latest call ran although the replay had diverged.
        self.is_out_of_order: bool = False

        # For backtests, in a recorded task: the calls that have returned before its next one.
        self.predecessors: Predecessors = parent.predecessors if parent else ()

    @property
    def timeline_owner(self) -> "Branch":
        """The task or thread that runs this branch. A block is on its timeline, and has no order of its own.

        A replay must reach "first" before "second":

            ctx.step("first", work)
            with ctx.branch("block"):
                ctx.step("second", work)
        """
        if self.path == UNKNOWN:
            return self.level.timeline_owners.get(UNKNOWN, self)
        return self.parent.timeline_owner if self.is_block and self.parent else self

    @property
    def is_finished(self) -> bool:
        return self._is_finished

    @is_finished.setter
    def is_finished(self, is_finished: bool) -> None:
        with self.level.attempt.lease.lock:
            self._is_finished = is_finished
            if self.cursor.has_advanced:
                self.advance_cursor(self.cursor.joined)
            self.add_predecessors(self.predecessors)

    def add_predecessors(self, predecessors: Predecessors) -> None:
        """A finished branch passes them on to its parent. The caller holds the attempt's lock.

        So "send" follows the calls of both tasks:

            await asyncio.gather(charge(ctx), reserve(ctx))
            await ctx.astep("send", send)
        """
        if not predecessors or self.path == UNKNOWN:
            return
        self.predecessors = merged(self.predecessors, predecessors)
        if self.is_finished and self.parent and self.parent.level is self.level:
            self.parent.add_predecessors(predecessors)

    def advance_cursor(self, sequence: float, is_joined: bool = True) -> None:
        """Also advances the cursors of its ancestors in this level. The caller holds the attempt's lock."""
        self.cursor.advance(sequence, is_joined)
        if self.parent and self.parent.level is self.level:
            self.parent.timeline_owner.advance_cursor(sequence, is_joined and self.is_finished)

    def count(self, key: Hashable) -> int:
        """Numbers the calls with this key from 1."""
        number = self.counts[key] = self.counts.get(key, 0) + 1
        return number

    def spawn(self, function: str, arguments: tuple[object, ...]) -> "Branch":
        """Creates the branch of a new task, thread or job. Its path does not depend on timing; see `child_path`."""
        if self.path == UNKNOWN:
            child = Branch(self.level, self, UNKNOWN, UNKNOWN)
            child.counts = self.counts
        else:
            path = child_path(self.path, function, arguments, self.count)
            child = Branch(self.level, self, path, digest(self.shape + function))
            child.position = digest(f"{self.position} {function} {self.count(('started', function))}")
            self.level.branches[path] = child
            if self.scope:
                child.scope = self.scope
                child.timeline = f"{self.timeline_owner.timeline}.{digest(path)}"
            child.cursor = self.timeline_owner.cursor.for_child()
            child.is_out_of_order = self.timeline_owner.is_out_of_order
            child.handled_error = handled_error(self)
            self.level.timeline_owners[child.timeline] = child
            self._add_to_fork(child)
        child.is_shared = self.is_shared
        self.last_child = child
        child.is_compensating = is_compensating(self)
        return child

    def enter(self, name: str) -> "Branch | None":
        """Creates the branch of a `ctx.branch` block. Returns None if a block of that name is running.

        Only the name identifies it, so a later block of that name continues the numbering:

            for _ in range(2):
                with ctx.branch("order"):
                    ctx.step("poll", poll)  # "order:poll", and then "order:poll#2"
        """
        scope = f"{self.scope}{name}:"
        path = block_path(scope)
        block = Branch(self.level, self, path, path)
        if earlier := self.level.branches.get(path):
            if not earlier.is_finished:
                return None
            block.counts = earlier.counts
            block.place = earlier.place
        block.scope = scope
        block.is_block = True
        block.is_task = self.is_task
        block.is_shared = self.is_shared
        block.handled_error = self.handled_error
        block.is_compensating = is_compensating(self)
        block.fork = self.fork
        block.origin = self.origin
        self.level.branches[path] = block
        return block

    def _add_to_fork(self, child: "Branch") -> None:
        """Sequential code begins a new fork only if its last fork has finished, and it has made a call since.

        Here the first task may still be running, and then the second joins its fork:

            first = asyncio.create_task(consume(queue))
            await ctx.astep("fill", fill)
            second = asyncio.create_task(consume(queue))
        """
        child.origin = self.origin if self.fork else digest(repr((self.level.prefix, self.position, self.place)))
        fork = self.fork
        if not fork:
            fork = self.last_fork
            if not fork or (fork.last_origin != child.origin and not fork.is_running):
                fork = self.last_fork = Fork(child.origin)
            fork.last_origin = child.origin
        child.fork = fork
        fork.branches.append(child)

    def finished_forks(self) -> list[Fork]:
        """The last fork that it has started, directly or inside `asyncio.run`, if that has finished."""
        if not self.last_fork or self.last_fork.is_running:
            return []
        return [self.last_fork, *(fork for main in self.last_fork.main_tasks for fork in main.finished_forks())]

    def lineage(self) -> list["Branch"]:
        """This branch and its ancestors, also across levels."""
        branches = [self]
        while parent := branches[-1].parent:
            branches.append(parent)
        return branches

    def enclosing_run(self) -> str:
        """Identifies the innermost run of a framework that this branch works for. Empty outside of runs."""
        runs = (each for each in self.lineage() if each.timeline.startswith(RUN_TIMELINE))
        return next((run.level.prefix + run.timeline for run in runs), "")

    def check_not_replaced(self) -> None:
        """Stops a branch that a failed try or a race has left behind. The caller holds the attempt's lock.

        If `fails` raises and the retry policy calls `both` again, the first try's `slow` may make no further call:

            async def both():
                await asyncio.gather(fails(ctx), slow(ctx))

            await ctx.astep(amas.Checkpoint("both", retry=amas.RetryPolicy()), both)
        """
        level = self.level
        if level.call and any(branch.has_lost for branch in self.lineage()):
            raise LostRace("another contestant has won the race")
        while level.call:
            if level.is_replaced:
                raise Interrupted(f"checkpoint {level.call.name!r} has begun its next try")
            level = level.call.branch.level

    @property
    def is_in_race(self) -> bool:
        return bool(self.level.call) and any(branch.is_contestant for branch in self.lineage())

    def enclosing_calls(self) -> list["Call"]:
        """The checkpoints whose functions this branch is inside, from the innermost."""
        calls = []
        level = self.level
        while level.call:
            calls.append(level.call)
            level = level.call.branch.level
        return calls


class Call:
    """One call of a checkpoint, a wait or an approval request."""

    def __init__(
        self,
        options: Checkpoint,
        branch: Branch,
        function: Callable[..., object],
        args: tuple[object, ...],
        kwargs: Mapping[str, object],
        site: tuple[str, int],
        is_framework: bool = False,
        has_key: bool = True,
        recorded_as: RecordedAs = AS_CALLED,
    ) -> None:
        self.options: Checkpoint = options
        self.branch: Branch = branch
        self.function: Callable[..., object] = function
        self.started: int = tick()
        # The error whose `except` clause makes this call.
        self.reacts_to: BaseException | None = caught_error()
        self.is_compensation: bool = is_compensating(branch)

        # Its identity. A call with a key needs no digests.
        prefixes = branch.level.attempt.prefixes
        reading = fingerprint(function, args, kwargs, prefixes) if options.key is None else UNREAD
        # Kept until the matcher has seen whether the call needs a digest of each argument.
        self.tokens: list[list[str]] = reading.tokens
        # The number of positional arguments, and the names of the others.
        self.signature: tuple[int, list[str]] = len(args), list(kwargs)
        # The branch's cursor when the call began. The cursor may advance while the call waits.
        self.passed: float = branch.timeline_owner.cursor.joined
        digests = reading.digests
        self.has_data: bool = reading.has_data
        # Kept until the matcher has read their details. The plain digest says everything about scalar arguments.
        self.variables: list[object] = reading.variables if reading.is_mutable else []
        subjects = subjects_of(self.variables, prefixes) if self.variables else ()
        # Kept until the function ends, and only if they can change.
        self.arguments: tuple[tuple[object, ...], Mapping[str, object]] | None = None
        if reading.is_mutable:
            self.arguments = args, kwargs
        place = describe_site(*site)
        base = branch.scope + options._label()
        notes = branch.level.attempt.notes_for(branch, is_framework)
        if options.key is None and has_key and not is_framework:
            body, function_name = function_digests(function)
            notes = notes._replace(body=body, function=function_name)
        self.recorded_as: RecordedAs = recorded_as
        self.predecessors: Predecessors = branch.predecessors
        # In a backtest: see `Predecessor.overtaken`.
        self.overtaken: int = 0
        # Set in a recorded task and in a backtest, until the call has ended.
        self.inputs: Inputs | None = None
        # The same, for the arguments that a key leaves out of `inputs`.
        self.keyed_inputs: Inputs | None = None
        if branch.level.attempt.lease.is_recorded:
            self.inputs = self._read_inputs(args, kwargs)
            self.keyed_inputs = self._read_keyed_inputs(args, kwargs)
            notes = self._notes_for_record(notes, self.inputs)
        # The matcher counts the call, and gives it its stored name.
        self.identity: Identity = Identity(
            branch.level.prefix, base, branch.path, 0, 0, digests, subjects, place, notes=notes
        )

        # The result of matching.
        self.name: str = ""
        self.entry: Entry | None = None
        self.is_first_of_name: bool = False
        # True if it has got a checkpoint of other arguments, because its name is used once.
        self.is_matched_by_name: bool = False
        # True if it has got one of several equal checkpoints of branches that this attempt does not have.
        self.is_matched_by_chance: bool = False
        # True if this version has already made a new call. A checkpoint that another version has stored for other
        # arguments or another function then belongs to a call that the code has lost.
        self.follows_new_work: bool = False
        # That lost call, if this one would otherwise have got its checkpoint.
        self.removed_call: Identity | None = None

        # Its idempotency key.
        # False for the package's own calls, which use none.
        self.has_key: bool = has_key
        self.has_read_key: bool = False
        # True while a replay could give the name, and so the idempotency key, to another call.
        self.needs_reservation: bool = False
        self.is_reserved: bool = False
        # The job that writes the reservation of an async function.
        self.reservation: Future[None] | None = None

        # The run of its function.
        self.started_seconds: float = 0
        # The inside of its latest try, while it runs.
        self.level: Level | None = None
        # Set while an async function runs.
        self.cancel: Callable[[], object] | None = None
        self.is_cancelled: bool = False
        # True once its function was interrupted. Whatever the function then returns is not its real value.
        self.is_spoiled: bool = False
        self.has_returned: bool = False
        self.is_stored: bool = False
        # What a user sees of a call whose outcome is unknown.
        self.shown_arguments: object = None

        # Its output.
        # True for a call from an `except` or `finally` clause during an exception.
        self.is_unwinding: bool = False
        # True if its function has raised, and the stream may lack or repeat some of its items.
        self.has_doubtful_stream: bool = False
        # Returns what an adapter's function has streamed or counted so far, to be stored with an error.
        self.recording: Callable[[], object] | None = None
        # True if the agent has cancelled such a function, so that its recording is stored even during a suspension.
        self.keeps_output: bool = False
        # The topics and values of the attachments that are stored before its outcome.
        self.attachments: tuple[tuple[str, object], ...] = ()
        # The concurrent branches that had finished when it began.
        self.finished_forks: list[Fork] = []

    def precede_later_calls(self, name_prefix: str = "") -> None:
        """Makes this call a predecessor of its branch's later calls. The caller holds the attempt's lock."""
        if self.branch.level.attempt.lease.is_recorded:
            self.branch.add_predecessors((Predecessor(tick(), digest(name_prefix + self.name), self.overtaken),))

    def is_beyond(self, sequence: int) -> bool:
        """Whether its branch or an ancestor had passed a call that was stored after this sequence."""
        return sequence < max(self.passed, self.branch.timeline_owner.cursor.inherited)

    @property
    def is_inside_retry(self) -> bool:
        return bool(self.branch.level.call) and any(outer.options.retry for outer in self.branch.enclosing_calls())

    @property
    def is_inside_unreserved(self) -> bool:
        """Whether a replay could give the name of its enclosing checkpoint to another call."""
        outer = self.branch.level.call
        return bool(outer and outer.needs_reservation)

    @property
    def is_read_only(self) -> bool:
        return self.options.read_only or self.recorded_as.is_read_only

    @property
    def has_no_effect(self) -> bool:
        return (self.options.read_only or self.recorded_as.has_no_effect) and not self.options.once

    def _read_inputs(self, args: tuple[object, ...], kwargs: Mapping[str, object]) -> Inputs:
        """A key, or the arguments that an adapter declares, take the place of the function and its arguments."""
        volatile = self.branch.level.attempt.lease.volatile_texts
        if self.options.key is None and self.recorded_as.arguments is None:
            return Inputs(self.function, args, kwargs, volatile)
        return Inputs(None, self.recorded_as.arguments or (), {}, volatile)

    def _read_keyed_inputs(self, args: tuple[object, ...], kwargs: Mapping[str, object]) -> Inputs | None:
        volatile = self.branch.level.attempt.lease.volatile_texts
        if self.recorded_as.all_arguments is not None:
            return Inputs(None, self.recorded_as.all_arguments, {}, volatile)
        return None if self.options.key is None else Inputs(self.function, args, kwargs, volatile)

    def _notes_for_record(self, notes: Notes, inputs: Inputs) -> Notes:
        """Adds the notes with which a backtest finds this call's record."""
        if self.recorded_as.kind:
            scope = self.branch.enclosing_run() or self.branch.level.prefix + self.branch.scope
            notes = notes._replace(kind=digest(f"{scope} {self.recorded_as.kind}"))
        notes = notes._replace(after=" ".join(each.name for each in self.predecessors))
        if self.keyed_inputs:
            notes = notes._replace(keyed_inputs=self.keyed_inputs.digest())
        if not self.is_read_only or self.recorded_as.has_handler:
            code = self.recorded_as.code if notes.is_framework else self.function
            notes = notes._replace(source=code_digest(code))
        role = Role.READ_ONLY if self.is_read_only else Role.EFFECT
        return notes._replace(inputs=inputs.digest(), role=Role.MODEL_TURN if self.recorded_as.is_model_turn else role)


def is_compensating(branch: Branch) -> bool:
    """Whether the branch, which must be the caller's, has had `Cancelled` or handles that of another branch.

    Here the tasks get `Cancelled`, and "refund" runs because their parent handles it:

        try:
            await asyncio.gather(ship(ctx), notify(ctx))
        except amas.Cancelled:
            await ctx.astep("refund", refund)
            raise
    """
    attempt = branch.level.attempt
    if attempt.has_raised_cancelled and not branch.is_compensating:
        branch.is_compensating = is_handling_cancellation()
    return branch.is_compensating


def handled_error(branch: Branch) -> BaseException | None:
    """The exception that the caller's branch is handling, or that its parent was handling when it started the branch.

    A replay may not raise that exception again, and then need not reach the calls of `release`:

        try:
            await send_without_checkpoint()
        except OSError:
            await asyncio.create_task(release(ctx))

    `Rejected` does not count, because a rejection is stored and every replay raises it.
    """
    error = sys.exc_info()[1]
    return branch.handled_error if error is None or isinstance(error, Rejected) else error

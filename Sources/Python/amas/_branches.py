"""Where in an agent the running code is: inside which checkpoint, and in which parallel branch."""

import asyncio
import hashlib
import itertools
import threading
import weakref
from collections.abc import Hashable, Mapping
from contextvars import ContextVar
from typing import TYPE_CHECKING, Any, NamedTuple

from ._cancellation import is_compensating
from .errors import Interrupted

if TYPE_CHECKING:
    from ._attempt import Attempt
    from ._call import Call
    from ._matching import Matcher
    from ._order import Order

# The path of the threads and tasks whose start was not observed.
UNKNOWN: str = "?"
PATH_CHARACTERS: int = 160
# A logical clock that orders the events of this process.
tick = itertools.count(1).__next__


class Source(NamedTuple):
    """The checkpoint that has put an item into a queue."""

    name: str
    started: int


class Level:
    """The top of an agent, or the inside of one checkpoint's function. Each level numbers its own calls."""

    def __init__(self, attempt: "Attempt", call: "Call | None") -> None:
        self.attempt: Attempt = attempt
        self.call: Call | None = call
        self.prefix: str = f"{call.name}/" if call else ""
        self.is_open: bool = True
        # True if its items are dropped.
        self.is_discarded: bool = False
        # True once its checkpoint's next try has begun, which gives out the names of its calls again.
        self.is_replaced: bool = False
        # True once a callback's call has ended a part, so that timing decides which part gets an item.
        self.has_callback_parts: bool = False
        self.root: Branch = Branch(self, call.branch if call else None, "", "")
        self.root.is_compensating = bool(call and call.is_compensation)
        self.branches: dict[str, Branch] = {"": self.root}
        # These are created by the first call, because most checkpoints have none inside.
        self.checkpoints: Matcher | None = None
        self.approvals: Matcher | None = None
        self.order: Order | None = None

    @property
    def is_parallel(self) -> bool:
        return len(self.branches) > 1

    @property
    def sequential_branch(self) -> "Branch":
        """The root, or the main task of the `asyncio.run` that the root is in."""
        main_tasks = self.root.last_fork.main_tasks if self.root.last_fork else []
        return main_tasks[-1] if main_tasks and not main_tasks[-1].is_finished else self.root

    def muted_branch(self) -> "Branch":
        """For code that repeats what a finished checkpoint has emitted. Its items are dropped."""
        level = Level(self.attempt, self.call)
        level.is_discarded = True
        return level.root

    def unknown_branch(self) -> "Branch":
        return self.branches.get(UNKNOWN) or self.branches.setdefault(
            UNKNOWN, Branch(self, self.root, UNKNOWN, UNKNOWN)
        )


class Fork:
    """The concurrent branches that sequential code has started, with all that they start. They may share work."""

    def __init__(self, origin: str) -> None:
        self.origin: str = origin
        self.last_origin: str = origin
        self.branches: list[Branch] = []
        # Those of its branches that have turned out to be sequential, and have forks of their own.
        self.main_tasks: list[Branch] = []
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
        self.path: str = path
        # Equal for branches that run the same functions.
        self.shape: str = shape
        # Like the path, but by the order of starting, so it stays the same when the arguments change.
        self.position: str = path
        self.started: int = tick()
        # True in a plain thread, which may belong to a pool and do the work of other checkpoints or tasks.
        self.is_shared: bool = False
        # True if that thread runs a library's code.
        self.is_library: bool = False
        # A checkpoint that it is not inside, and whose data it has got from a queue.
        self.fed_by: Source | None = None
        self.is_task: bool = False
        self.is_finished: bool = False
        self.has_failed: bool = False
        # True if it has failed with an error of its own, and not through a suspension or a cancellation.
        self.has_error: bool = False
        self.is_interrupted: bool = False
        # True once it knows that the task is cancelled. Its checkpoints then run again.
        self.is_compensating: bool = False
        # True once a call has run again that had no value. The later calls may differ from the stored ones.
        self.has_diverged: bool = False
        # The call that waits for other branches: for its name, or for its turn to return.
        self.waiting: Call | None = None
        self.counts: dict[Hashable, int] = {}
        # Where the branch is, for the parts of the stream.
        self.place: tuple[str, str, int] | None = None
        self.last_call: Call | None = None
        self.last_child: Branch | None = None
        # None in sequential code, which does the same work in every replay.
        self.fork: Fork | None = None
        self.last_fork: Fork | None = None
        # Where sequential code has started this branch or its ancestor.
        self.origin: str = ""

    def count(self, key: Hashable) -> int:
        """Numbers the calls with this key from 1."""
        number = self.counts[key] = self.counts.get(key, 0) + 1
        return number

    def spawn(self, function: str, arguments: tuple[object, ...]) -> "Branch":
        """A child is identified by its function and simple arguments, so the order in which children start may vary."""
        if self.path == UNKNOWN:
            child = Branch(self.level, self, UNKNOWN, UNKNOWN)
            child.counts = self.counts
        else:
            seed = repr((function, [value for value in arguments if type(value) in (str, int)]))
            seed_digest = digest(seed)
            parent = self.path if len(self.path) < PATH_CHARACTERS else f".{digest(self.path)}"
            path = f"{parent}.{seed_digest}{self.count(seed_digest)}"
            child = Branch(self.level, self, path, digest(self.shape + function))
            child.position = digest(f"{self.position} {function} {self.count(('started', function))}")
            self.level.branches[path] = child
            self._add_to_fork(child)
        child.is_shared = self.is_shared
        child.fed_by = self.fed_by
        self.last_child = child
        child.is_compensating = is_compensating(self)
        return child

    def _add_to_fork(self, child: "Branch") -> None:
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

    def check_not_replaced(self) -> None:
        """Stops a branch that a failed try has left behind. The caller holds the attempt's lock."""
        level = self.level
        while level.call:
            if level.is_replaced:
                raise Interrupted(f"checkpoint {level.call.name!r} has begun its next try")
            level = level.call.branch.level

    def enclosing_calls(self) -> list["Call"]:
        """The checkpoints whose functions this branch is inside, from the innermost."""
        calls = []
        level = self.level
        while level.call:
            calls.append(level.call)
            level = level.call.branch.level
        return calls


class _ThreadState(threading.local):
    branch: Branch | None = None


# Frameworks run their tasks and jobs in copies of another context, so the task or thread takes precedence.
_of_context: ContextVar[Branch | None] = ContextVar("amas_branch", default=None)
_of_task: "weakref.WeakKeyDictionary[asyncio.Task[Any], Branch | None]" = weakref.WeakKeyDictionary()
_of_thread: _ThreadState = _ThreadState()


def is_on_event_loop() -> bool:
    return asyncio._get_running_loop() is not None


def current_branch() -> Branch | None:
    """None outside of agents."""
    inherited = _of_context.get()
    if is_on_event_loop():
        task = asyncio.current_task()
        branch = _of_task.get(task) if task else None
    else:
        branch = _of_thread.branch
        if branch and branch.is_shared and inherited and inherited is not branch:
            # A pool's thread is running a job in the context of its submitter.
            branch = None
        if not branch and inherited and inherited.is_task and not inherited.is_finished:
            # The task awaits the job, as with AnyIO's threads, so the job continues its branch.
            branch = inherited
    if branch or not inherited:
        return branch
    return inherited if inherited.is_shared else inherited.level.unknown_branch()


def branch_of_context(context: Mapping[Any, Branch | None]) -> Branch | None:
    return context.get(_of_context)


class Inside:
    """Runs a block of the current task or thread as a branch. With None, the block belongs to no agent."""

    def __init__(self, branch: Branch | None) -> None:
        self._branch: Branch | None = branch
        self._task: asyncio.Task[Any] | None = asyncio.current_task() if is_on_event_loop() else None
        self._outer: Branch | None = _of_task.get(self._task) if self._task else _of_thread.branch
        self._outer_context: Branch | None = _of_context.get()

    def __enter__(self) -> None:
        self._set(self._branch)
        _of_context.set(self._branch)

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        # The garbage collector closes an abandoned coroutine in whatever thread and context it runs in.
        if kind is not GeneratorExit or not self._task:
            self._set(self._outer)
            _of_context.set(self._outer_context)

    def _set(self, branch: Branch | None) -> None:
        if self._task:
            _of_task[self._task] = branch
        else:
            _of_thread.branch = branch


def digest(text: str) -> str:
    return hashlib.blake2b(text.encode(errors="replace"), digest_size=5).hexdigest()

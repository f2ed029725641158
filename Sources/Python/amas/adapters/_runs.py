"""What the adapters share: checkpoints whose names do not depend on a framework's tasks and threads."""

import asyncio
import contextlib
import functools
import hashlib
import inspect
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Mapping
from typing import Any, NamedTuple, NoReturn

from .._checkpoints import once
from .._checkpoints.attempt import attempt_of
from .._checkpoints.divergence import ADVICE, Diverged
from .._digests.fingerprint import Opaque
from .._replay.current import Inside, current_branch, is_on_event_loop
from .._replay.entry import Entry
from .._replay.paths import RUN_TIMELINE
from .._replay.predecessors import merged
from .._replay.tree import Branch, is_compensating
from .._values.encoding import clean
from ..checkpoint import AS_CALLED, FrameworkCheckpoint, RecordedAs, RetryPolicy, Settled
from ..context import Context, current
from ..errors import NonRetryableError, OutcomeUnknown, Rejected
from . import _objects
from ._backtests import MARKER, running_backtest
from ._cancellations import Cancellation
from ._inputs import as_stored

# Nested checkpoints share the 256 bytes of one name.
LABEL_BYTES: int = 32


def is_in_agent() -> bool:
    return current_branch() is not None


def refuse(problem: str) -> NoReturn:
    """Fails the step. A framework would turn an ordinary exception into text for its model."""
    current()._attempt.suspend(NonRetryableError(problem))


def diverge(problem: str) -> NoReturn:
    current()._attempt.suspend(Diverged(f"the replay has diverged: {problem} {ADVICE}"))


def is_dry_replay() -> bool:
    branch = current_branch()
    return bool(branch and branch.level.attempt.lease.is_dry)


async def before_unrecorded_tool(name: str) -> None:
    """Ends a dry replay, which must not run a tool that every replay runs."""
    if name in current()._once_tools:
        refuse(f"the tool {name!r} is in once_tools, but it is not durable")
    if (backtest := running_backtest()) and name not in current()._read_only_tools:
        backtest.diverge(f"the tool {name!r} is neither durable nor read-only")
    branch = current_branch()
    if branch and (attempt := attempt_of(branch)).dry_replay:
        attempt.dry_replay.remark(f"It ended at the tool {name!r}, which is not durable.")
        await attempt.guard.hold_async(attempt.dry_replay.stop(may_wait=True))


def finished_checkpoint(branch: Branch, name: str) -> Entry | None:
    """For a name that is used once, as that of a part is."""
    entry = attempt_of(branch).history.checkpoints.entries.get(branch.level.prefix + name)
    return None if entry and entry.is_pending else entry


def label(text: str) -> str:
    return clean(text, LABEL_BYTES)


def digest(*parts: object) -> str:
    return hashlib.blake2b(ascii(parts).encode(), digest_size=5).hexdigest()


def wrap(owner: object, name: str, replacement: Callable[..., object], *parameters: str) -> None:
    """Inside agents, `replacement` is called with the original function and its arguments. It needs `parameters`."""
    original = getattr(owner, name)
    for parameter in parameters:
        if parameter not in inspect.signature(original).parameters:
            raise ImportError(f"its function {name} has no parameter {parameter!r}")

    @functools.wraps(original)
    def function(*args: object, **kwargs: object) -> object:
        return replacement(original, *args, **kwargs) if is_in_agent() else original(*args, **kwargs)

    setattr(owner, name, function)


class Tool(NamedTuple):
    """The call of a tool that a `Unit` runs."""

    name: str
    call_id: str | None
    # Turns an output that a user has supplied into what the unit's function would have returned.
    value_for: Callable[[Any], object]
    # The framework's object that has the user's function.
    code: object = None


class Unit(Opaque):
    """One checkpoint for a function of a framework. Only its name and `identity` recognise it in a replay."""

    def __init__(
        self,
        name: str,
        function: Callable[[], Any],
        *identity: object,
        retry: RetryPolicy | None = None,
        tool: Tool | None = None,
        recorded_as: RecordedAs = AS_CALLED,
    ) -> None:
        self.has_run: bool = False
        # True if a replay calls the user's callbacks with the stored output.
        self.repeats_callbacks: bool = False
        self._options: FrameworkCheckpoint = FrameworkCheckpoint(
            name,
            retry,
            may_change=not identity,
            tool=tool.name if tool else None,
            once=tool is not None and tool.name in current()._once_tools,
            recorded_as=recorded_as,
            tool_call_id=tool.call_id if tool else None,
        )
        self._tool: Tool | None = tool
        if tool and current()._once_tools:
            once.warn_of_misspelling(tool.name, current()._once_tools)
        self._function: Callable[[], Any] = function
        self._identity: tuple[object, ...] = identity
        self._value: object = None

    def run(self) -> Any:
        with _hiding_unknown_outcome():
            return self._result(current().step(self._options, self._call, *self._identity))

    async def run_async(self) -> Any:
        with _hiding_unknown_outcome():
            return self._result(await current().astep(self._options, self._call_async, *self._identity))

    def _call(self, *_: object) -> object:
        return self._keep(self._function())

    async def _call_async(self, *_: object) -> object:
        return self._keep(await self._function())

    def _keep(self, value: object) -> object:
        self.has_run = True
        self._value = value
        try:
            return _objects.dump(value)
        except (TypeError, RecursionError) as error:
            refuse(f"the value of checkpoint {self._options.name!r} cannot be stored: {error}")

    def _result(self, stored: object) -> Any:
        if isinstance(stored, Settled) and self._tool:
            return self._tool.value_for(stored.output)
        may_be_record = self._options.recorded_as.keeps_equal_record and running_backtest()
        return self._value if self.has_run and not may_be_record else restore(self._options.name, stored)


@contextlib.contextmanager
def _hiding_unknown_outcome() -> Iterator[None]:
    """Fails the step at once. A model that got this error as a tool's result would call the tool again."""
    try:
        yield
    except OutcomeUnknown as error:
        current()._attempt.suspend(error)


def restore(name: str, stored: object) -> Any:
    try:
        return _objects.load(stored)
    except Exception as error:
        attempt = current()._attempt
        problem = f"the stored value of checkpoint {name!r} cannot be restored: {error!r}"
        attempt.suspend(attempt.guard.mismatch(problem))


def _own_name(*_: object) -> str:
    call = current()._attempt.branch().enclosing_calls()[0]
    return call.name.removeprefix(call.identity.prefix)


async def _own_name_async(*_: object) -> str:
    return _own_name()


class Run:
    """One run of a framework's agent or graph.

    Its first checkpoint is matched by its input like any other, and gives the run a name such as `Support#2`. The
    further checkpoints start with that name, so each name is used once.
    """

    def __init__(self, name: str = "") -> None:
        self.context: Context = current()
        self.name: str = name
        # The parent of all that the run starts. The caller may emit meanwhile, which no checkpoint of the run divides.
        self.branch: Branch = self.context._attempt.branch().spawn("run", ())
        self.branch.is_finished = True
        # A run can start further work at any time, so no fork of its caller covers that.
        self.branch.fork = None
        self.branch.cursor.joined = 0
        self.branch.cursor.inherited = 0
        self._counts: dict[str, int] = {}
        self._set_name(name)

    def begin(self, name: str, *inputs: object) -> None:
        inputs = as_stored(_own_name, inputs)
        options = FrameworkCheckpoint(label(name), recorded_as=MARKER)
        self._set_name(self.context.step(options, _own_name, *inputs))

    async def begin_async(self, name: str, *inputs: object) -> None:
        inputs = as_stored(_own_name_async, inputs)
        options = FrameworkCheckpoint(label(name), recorded_as=MARKER)
        self._set_name(await self.context.astep(options, _own_name_async, *inputs))

    def _set_name(self, name: str) -> None:
        self.name = name
        self.cancellation: Cancellation = Cancellation(self.context._steps, self.branch, name)
        self.branch.timeline = RUN_TIMELINE + name
        self.branch.level.timeline_owners[self.branch.timeline] = self.branch

    def end(self) -> None:
        """Fails the step if an earlier attempt has taken the run further."""
        guard = self.context._attempt.guard
        guard.hold(guard.check_end(self.branch, f"the end of the run {self.name!r}", not is_on_event_loop()))

    async def end_async(self) -> None:
        guard = self.context._attempt.guard
        await guard.hold_async(guard.check_end(self.branch, f"the end of the run {self.name!r}", may_wait=True))

    @contextlib.asynccontextmanager
    async def running(self, *final_errors: type[Exception], may_wait_at_end: bool = True) -> AsyncIterator[None]:
        """Encloses the framework's loop. `final_errors` end a run as a result does; others may be temporary."""
        try:
            yield
            if may_wait_at_end:
                await self.cancellation.wait()
        except final_errors:
            await self.end_async()
            raise
        except asyncio.CancelledError:
            await self.cancellation.store_async()
            raise
        await (self.cancellation.store_async() if self.cancellation.has_arrived else self.end_async())

    def stored_part(self, name: str) -> Entry | None:
        return finished_checkpoint(self.branch, name)

    async def stop_if_cancelled(self, name: str) -> None:
        """Call it before a part. A run that an earlier attempt has cancelled does nothing new."""
        is_decided = self.branch.level.prefix + name in self.context._attempt.history.decisions
        if not is_decided and not self.stored_part(name):
            await self.cancellation.wait()

    @contextlib.asynccontextmanager
    async def part_async(self, title: str) -> AsyncIterator[str]:
        with self.part(title) as name:
            await self.stop_if_cancelled(name)
            yield name

    @contextlib.contextmanager
    def part(self, title: str) -> Iterator[str]:
        """Yields a name for a checkpoint or a request, inside a branch that only this name identifies."""
        level = self.branch.level
        caller = attempt_of(self.branch).branch()
        with level.attempt.lease.lock:
            number = self._counts[title] = self._counts.get(title, 0) + 1
            name = f"{self.name} {title}" + (f" ({number})" if number > 1 else "")
            path = f".{digest(name)}"
            branch = level.branches[path] = Branch(level, self.branch, path, path)
            branch.is_block = True
            # A part that has returned since the framework started this task or thread was parallel to this one.
            earlier = (each for each in self.branch.predecessors if each.returned < caller.started)
            branch.predecessors = merged(caller.predecessors, earlier)
        branch.is_compensating = is_compensating(caller)
        try:
            with Inside(branch):
                yield name
        except BaseException:
            branch.has_failed = True
            raise
        finally:
            branch.is_finished = True
            with level.attempt.lease.lock:
                caller.add_predecessors(branch.predecessors)

    async def step(
        self, title: str, function: Callable[[], Awaitable[object]], recorded_as: RecordedAs = AS_CALLED
    ) -> Any:
        async with self.part_async(title) as name:
            return await Unit(name, function, recorded_as=recorded_as).run_async()

    async def rejection_of_tool(self, title: str, tool: str, details: Mapping[str, object]) -> str | None:
        """Requests an approval. Returns the text for the model if it is rejected."""
        async with self.part_async(title) as name:
            try:
                is_public = tool in self.context._public_tools.approved
                request = name, f"Call {tool}", {"tool": tool, **details}
                if self.context._turn or self.branch.is_in_race:
                    # The wait has a name of its own, so this records that the run has reached the part.
                    recorded_as = MARKER._replace(kind=f"request {tool}", arguments=(details,))
                    await Unit(name, _own_name_async, recorded_as=recorded_as).run_async()
                    await self.context.aapproval(*request, public=is_public)
                else:
                    # Stored tasks, and clients that decide without an ID, rely on one request at a time.
                    self.context.request_approval(*request, catch_rejection=True, public=is_public)
            except Rejected as rejection:
                return rejection_text(rejection)
        return None


def rejection_text(rejection: Rejected) -> str:
    return "The call was rejected" + (f": {rejection.reason}" if rejection.reason else ".")

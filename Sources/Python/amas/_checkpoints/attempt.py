"""One run of an agent under one lease: what is running in it, and how it stops."""

import asyncio
import contextlib
import threading
import time
from collections.abc import Callable
from typing import NoReturn, Protocol

from .._digests.prefixes import PrefixCache
from .._output.emitter import Emitter
from .._output.log_buffer import LogBuffer
from .._output.observer import Observer
from .._output.transcript import Transcripts
from .._replay.caught import CaughtErrors
from .._replay.current import Inside, current_branch
from .._replay.history import History
from .._replay.identity import Notes, digest
from .._replay.stored_path import StoredPath
from .._replay.tree import Branch, Call, Level, handled_error
from .._transport.lease import Lease
from ..errors import Interrupted
from .activity import Activity
from .directory.durable import DurableDirectory
from .divergence import Diverged, Guard
from .dry_replay import DryReplay
from .failures import SpreadingFailures
from .model_calls import ModelCalls
from .slots import Slots
from .untracked import UntrackedTasks

POLL_SECONDS: float = 0.01
RELEASE: dict[str, object] = {"release": True}
# The completion to send, or the error to fail with.
Suspension = dict[str, object] | BaseException


class AgentContext(Protocol):
    """What the layers below `amas.Context` need from it."""

    def _reserve(self, call: Call) -> None: ...


class Attempt:
    def __init__(
        self, lease: Lease, slots: Slots, settle_seconds: float, on_overdue: Callable[["Attempt"], None]
    ) -> None:
        self.lease: Lease = lease
        self.slots: Slots = slots
        self.context: AgentContext | None = None
        # The top-level package of the agent's function.
        self.package: str = ""
        self.history: History = History()
        self.caught: CaughtErrors = CaughtErrors()
        self.prefixes: PrefixCache = PrefixCache()
        self.failures: SpreadingFailures = SpreadingFailures()
        self.lines: LogBuffer = LogBuffer(lease)
        self.observer: Observer = Observer()
        self.untracked: UntrackedTasks = UntrackedTasks()
        self.stream: Emitter = Emitter(self)
        self.top: Level = Level(self, None)
        self.activity: Activity = Activity(self.top)
        self.running: set[Call] = set()
        self.guard: Guard = Guard(self)
        self.dry_replay: DryReplay | None = None
        if lease.is_dry and not lease.is_backtest:
            self.dry_replay = DryReplay(self, self.guard)
        # The checkpoints and waits that it has begun, also those that it has replayed.
        self.calls: int = 0
        self.model_calls: ModelCalls = ModelCalls(lease, self.running)
        # When a wait or a checkpoint last began, ended or ran.
        self.worked_at: float = 0
        self.has_raised_cancelled: bool = False
        # Once set, it decides the outcome, even if the agent catches `Interrupted`.
        self.suspension: Suspension | None = None
        # True if it was suspended beside a failed branch. A parent sees the error only when the others have finished.
        self.may_have_uncaught_error: bool = False
        # What must be stored before the completion is sent.
        self.before_completion: Callable[[], object] | None = None
        # Encloses each call of a checkpoint's function. A turn checks its state with it.
        self.around_function: Callable[[Call], contextlib.AbstractContextManager[object]] = _unwatched
        self.directory: DurableDirectory | None = None
        self.is_reported: bool = False
        self.is_closed: bool = False
        self.settle_seconds: float = settle_seconds
        self._deadline: float = 0
        self._on_overdue: Callable[[Attempt], None] = on_overdue
        self._timer: threading.Timer | None = None
        if lease.backlog:
            lease.backlog.on_failure = self.begin_suspension

    def load(self) -> None:
        self.history.load(self.lease, self.stream.add_stored_part)
        # A backtest may leave the stored path.
        if not self.lease.is_backtest:
            self.guard.path = StoredPath(self.history)

    def notes_for(self, branch: Branch, is_framework: bool) -> Notes:
        """For a call that the caller's branch is about to make."""
        error = handled_error(branch)
        with self.lease.lock:
            source = None if error is None else self.caught.source_of(error)
        return Notes(
            version=self.guard.version,
            seconds=int(self.lease.elapsed()),
            is_unwinding=error is not None,
            error_source=digest(source.name) if source else "",
            is_framework=is_framework,
            timeline=branch.timeline_owner.timeline if branch.scope else None,
        )

    def is_replaying(self, branch: Branch) -> bool:
        with self.lease.lock:
            return self.lease.is_dry or self.guard.path.is_replaying(branch)

    def branch(self) -> Branch:
        return self.known_branch() or self.top.unknown_branch()

    def known_branch(self) -> Branch | None:
        """The caller's branch. A thread that outlives its checkpoint or serves several tasks has none."""
        branch = current_branch()
        if not branch or branch.level.attempt is not self or (branch.is_shared and not branch.level.is_open):
            return None
        return branch

    def check(self, only_replays: bool = True) -> None:
        """Raises `Interrupted` unless the caller may go on. During a suspension, only running checkpoints may.

        Until the guard has decided on a deferred approval request, so may a caller that does nothing new.
        """
        self.lease.check()
        is_tentative = self.guard.deferred and isinstance(self.suspension, dict)
        if self.suspension is not None and not (only_replays and is_tentative):
            calls = self.branch().enclosing_calls()
            if not calls or calls[0].is_spoiled or calls[0] not in self.running:
                self.interrupt()

    def admit(self, call: Call) -> None:
        """Registers a checkpoint whose function is about to run."""
        if self.lease.should_release:
            self.suspend(RELEASE)
        with self.lease.lock:
            self.check(only_replays=False)
            call.branch.check_not_replaced()
            self.running.add(call)
            self.caught.note_start(call)
            self.note_work()

    def note_work(self) -> None:
        """The caller holds the attempt's lock."""
        self.activity.note_change()
        self.worked_at = time.monotonic()
        if self.suspension is None and not self.slots.is_held_by(self.lease):
            self.slots.occupy(self.lease)

    def suspend(self, suspension: Suspension) -> NoReturn:
        self.begin_suspension(suspension)
        self.interrupt()

    def begin_suspension(self, suspension: Suspension) -> None:
        with self.lease.lock:
            if self.stop_admitting(suspension) and not self.is_closed:
                # The agent may never return, for example if it waits for a pool with a hung thread.
                self._timer = threading.Timer(self.settle_seconds, self._on_overdue, [self])
                self._timer.daemon = True
                with Inside(None):
                    self._timer.start()

    def stop_admitting(self, suspension: Suspension) -> bool:
        """Returns false if there is an earlier suspension, which takes precedence unless its check was deferred."""
        with self.lease.lock:
            if isinstance(suspension, Diverged) and self.guard.deferred and isinstance(self.suspension, dict):
                self.suspension = suspension
                self.guard.deferred.clear()
            if self.suspension is not None:
                return False
            failed = (branch for branch in list(self.top.branches.values()) if branch.has_error)
            self.may_have_uncaught_error = any(branch.fork and branch.fork.is_running for branch in failed)
            self.suspension = suspension
            self._deadline = time.monotonic() + self.settle_seconds
            return True

    def interrupt(self) -> NoReturn:
        branch = current_branch()
        with self.lease.lock:
            # Any checkpoint may be waiting for a thread whose branch is not known.
            for call in branch.enclosing_calls() if branch and branch.level.attempt is self else self.running:
                call.is_spoiled = True
        self.lease.check()
        raise Interrupted("the step continues in a later claim")

    def is_settled(self) -> bool:
        """Whether a suspension need not wait any longer for running checkpoints."""
        if self.suspension is None or self.lease.ended.is_set() or time.monotonic() > self._deadline:
            return True
        with self.lease.lock:
            return all(call.is_spoiled for call in self.running) and not self.model_calls.unfinished

    def settle(self) -> None:
        while not self.is_settled():
            time.sleep(POLL_SECONDS)

    async def settle_async(self) -> None:
        with contextlib.suppress(Interrupted):
            await self.guard.hold_async(self.guard.decide_deferred())
            if self.dry_replay and self.dry_replay.has_stopped_branch:
                await self.guard.hold_async(self.dry_replay.stop(may_wait=True))
        while not self.is_settled():
            await asyncio.sleep(POLL_SECONDS)

    def close(self, cancels_checkpoints: bool) -> None:
        """Frees the stored values, since a thread that the agent has started may refer to the attempt for ever."""
        with self.lease.lock:
            self.is_closed = True
            self.history = History()
            self.stream.transcripts = Transcripts(self.history, self.lease.is_backtest)
            self.guard.path = StoredPath(self.history)
            self.caught = CaughtErrors()
            self.prefixes = PrefixCache()
            self.top.checkpoints = None
            self.context = None
            self.around_function = _unwatched
            if self._timer:
                self._timer.cancel()
            for call in self.running if cancels_checkpoints else ():
                if call.cancel:
                    call.cancel()


def attempt_of(branch: Branch) -> Attempt:
    """For code that has only the caller's branch, such as a wrapped method."""
    attempt = branch.level.attempt
    assert isinstance(attempt, Attempt)
    return attempt


def _unwatched(call: Call) -> contextlib.AbstractContextManager[object]:
    return contextlib.nullcontext()

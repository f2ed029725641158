"""Stops a replay that has left the stored path, before it does anything new.

Unchanged code can reach everything that is stored without finishing a new call, because the earlier attempts did. So a
new call waits while other branches replay, and has diverged if stored calls remain ahead of it.
"""

import contextlib
import logging
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from typing import NoReturn, Protocol

from .._output.log_buffer import LogBuffer
from .._replay.entry import Entry
from .._replay.history import History
from .._replay.identity import Identity, digest
from .._replay.mismatch import describe_change
from .._replay.paths import RUN_TIMELINE, UNKNOWN
from .._replay.stored_calls import StoredCall
from .._replay.stored_path import Place, StoredPath, Survey, earliest, place_of
from .._replay.tree import Branch, Call, Level
from .._transport.endpoints import log
from .._transport.lease import Lease
from ..errors import Interrupted, NonRetryableError
from .activity import Activity, current_runner
from .holding import Delays, Stall, hold, hold_async

# How long a new call waits for a replay that gets no further. It exceeds a call's waits for its name and its turn.
STALL_SECONDS: float = 5
# The same before it fails, if a branch that sleeps or works could still reach the stored call.
LONG_STALL_SECONDS: float = 20
# How much later than in the first run a timeout may come.
TIMEOUT_MARGIN_SECONDS: float = 3
MOST_SUSPICIONS: int = 1_000
ADVICE: str = (
    "The agent's code may have changed. Run the task on the code that started it (amas task resume --worker-version), "
    "or guard the change with ctx.patched. Unchanged code diverges if its path depends on something outside "
    "checkpoints, such as the time."
)


class Diverged(NonRetryableError):
    """Fails the step with the reason `diverged`."""


@dataclass(frozen=True, eq=False)
class Action:
    """Something new that a branch is about to do."""

    description: str
    place: Place
    # The name that the agent has given to a call.
    name: str = ""
    # True for an approval request, which takes effect only with the attempt's completion.
    ends_attempt: bool = False
    call: Call | None = None

    def only(self, condition: Callable[[StoredCall], bool]) -> "Action":
        return replace(self, place=self.place.only(condition))

    def describe_divergence(self, stored: StoredCall) -> str:
        call = self.call
        if call and call.removed_call and call.removed_call is stored.identity and not stored.is_approval:
            return f"the replay has diverged: {describe_change(call, call.removed_call, stored.describe())}"
        return f"the replay has diverged: it got to {self.description} without reaching {stored.describe()}."


class GuardedAttempt(Protocol):
    """What a guard needs from its attempt."""

    lease: Lease
    top: Level
    activity: Activity
    lines: LogBuffer
    running: set[Call]
    suspension: dict[str, object] | BaseException | None

    def check(self) -> None: ...

    def suspend(self, suspension: BaseException) -> NoReturn: ...


class Guard:
    """Its checks yield delays for `hold` and `hold_async`."""

    def __init__(self, attempt: GuardedAttempt) -> None:
        self.path: StoredPath = StoredPath(History())
        # False if most divergences are only reported.
        self.is_strict: bool = attempt.lease.version is not None or attempt.lease.is_dry
        # True once a replay has read `ctx.cancelling`, which was false in the first run. That takes unchanged code off
        # its path, and no resume could make up a compensation that has diverged.
        self.has_read_cancellation: bool = False
        self.version: str = digest(attempt.lease.version) if attempt.lease.version else ""
        self._attempt: GuardedAttempt = attempt
        # The waiting actions that have stored calls ahead of them.
        self._suspects: set[Action] = set()
        # The waiting new calls that equal a stored one. They diverge unless another branch reaches that.
        self._repetitions: dict[Call, Action] = {}
        # The approval requests that could not wait. The other branches replay until these are decided.
        self.deferred: set[Action] = set()
        # The actions that went on although a stored call was ahead. Another branch may yet reach it.
        self._suspicions: dict[StoredCall, Action] = {}
        self._has_warned: bool = False
        self._has_stalled: bool = False
        # The observations are shared by all waiting calls, and valid for one state of the attempt.
        self._observed: tuple[int, int] = (0, 0)
        self._surveys: dict[Level, Survey] = {}
        self._unblocked_until: float = 0

    def mismatch(self, problem: object) -> NonRetryableError:
        """The error for a stored checkpoint that does not fit its call."""
        return Diverged(str(problem)) if self.is_strict else NonRetryableError(str(problem))

    def check_call(self, call: Call, may_wait: bool, takes_message: bool = False) -> Delays:
        """Running a failed, reserved or unfinished checkpoint again is nothing new."""
        if call.entry:
            self._refuse_doubtful_lambda(call.branch, max(call.passed, call.entry.sequence))
        if self.path.has_stored_calls_inside(call):
            return
        if not call.entry:
            yield from self.check_new_call(call, may_wait, takes_message)
        elif may_wait and self.has_moved(call.entry):
            # Its outcome replaces the stored identity, which the old code needs if another branch diverges.
            yield from self.await_other_branches()
        if isinstance(divergence := self._attempt.suspension, Diverged):
            # Any other suspension lets the running checkpoints make further calls.
            self._attempt.suspend(divergence)
        if not call.entry and not self._attempt.lease.is_dry:
            self.path.last_version = self.version

    def follows_new_work(self, call: Call) -> bool:
        """Once this version has gone beyond the stored path, what it has not reached counts as removed."""
        is_by_name = call.options.may_change or is_in_run(call.branch)
        return self.is_strict and self.path.last_version == self.version and not is_by_name

    def check_new_call(
        self, call: Call, may_wait: bool, takes_message: bool = False, ends_attempt: bool = False
    ) -> Delays:
        if self.path.is_exhausted:
            return
        self._refuse_doubtful_lambda(call.branch, call.passed)
        notes = call.identity.notes
        site = "" if notes.is_framework or is_in_run(call.branch) else f" at {call.identity.site}"
        place = place_of(call.branch, call.passed, notes.is_unwinding)
        action = Action(f"the new call {call.name!r}{site}", place, call.options.name, ends_attempt, call)
        is_run_call = is_in_run(call.branch) or (notes.is_framework and any(map(is_in_run, call.branch.lineage())))
        if is_run_call or ((self.is_strict or takes_message) and not self.has_read_cancellation):
            if may_wait and call.has_key and self._repeated_stored_call(call):
                self._repetitions[call] = action
            try:
                yield from self._enforce(action, may_wait)
            finally:
                self._repetitions.pop(call, None)
            return
        if notes.is_framework:
            # It may be a stored run or tool under another name.
            yield from self._enforce(action.only(lambda stored: _may_be_renamed(stored, call)), may_wait)
        if self._suspect(action):
            call.identity = call.identity._replace(notes=notes._replace(is_out_of_order=True))

    def check_end(self, branch: Branch, description: str, may_wait: bool) -> Delays:
        """For the end of the agent or of a framework's run."""
        self._refuse_doubtful_lambda(branch, branch.cursor.joined)
        if self.path.has_timelines(branch.level):
            action = Action(description, place_of(branch, branch.cursor.joined, is_unwinding=False))
            if is_in_run(branch) or (self.is_strict and not self.has_read_cancellation):
                yield from self._decide(action, may_wait)
            else:
                self._suspect(action)

    def check_return(self, call: Call, may_wait: bool) -> Delays:
        """Once an unfinished checkpoint is stored, nothing would protect the calls that have moved out of it."""
        if call.level and self.path.has_timelines(call.level):
            root = call.level.root
            action = Action(
                f"the end of checkpoint {call.name!r}", place_of(root, root.cursor.joined, is_unwinding=False)
            )
            yield from self._decide(action.only(self.is_from_other_version), may_wait)

    def decide_deferred(self) -> Delays:
        """Every interrupted branch waits here, so that its parent does not cancel those that still replay."""
        while actions := self.deferred.copy():
            try:
                for action in actions:
                    yield from self._enforce(action, may_wait=True)
            finally:
                self.deferred -= actions

    def await_other_branches(self) -> Delays:
        """Waits until no branch replays any more, since any of them may turn out to have diverged."""
        stall = Stall(self.path, self._attempt.activity)
        while self._suspects or (not self._has_stalled and self._may_replay_more()):
            self._attempt.check()
            if not self._suspects and stall.has_begun and (stall.seconds > STALL_SECONDS or self._is_blocked()):
                # The others wait for this branch, for example for its place in a pool.
                self._has_stalled = True
            yield stall.next_delay()
        # The first branch to go on decides for all, or it could act before another one fails.
        for call, action in self._repetitions.copy().items():
            if stored := self._repeated_stored_call(call):
                self._attempt.suspend(Diverged(f"{action.describe_divergence(stored)} {ADVICE}"))

    def is_any_branch_replaying(self) -> bool:
        with self._attempt.lease.lock:
            if self.path.is_entering_checkpoint() and not self._attempt.lease.is_dry:
                return True
            levels = [self._attempt.top, *(call.level for call in self._attempt.running if call.level)]
            return any(self.path.has_timelines(level) and self.survey(level).is_replaying for level in levels)

    def survey(self, level: Level) -> Survey:
        """The caller holds the attempt's lock."""
        if self._observed != (state := (self.path.progress, self._attempt.activity.version)):
            self._observed = state
            self._surveys = {}
        if level not in self._surveys:
            self._surveys[level] = self.path.survey(level)
        return self._surveys[level]

    def report_suspicions(self, is_cut_short: bool = False) -> None:
        """Reports the attempt's first divergence that went on. Call it once no branch can reach its stored call.

        If branches may have been stopped in the middle of their replay, it leaves out what they could reach.
        """
        lease = self._attempt.lease
        with lease.lock:
            ahead = (stored for stored in self._suspicions if not stored.is_reached)
            if is_cut_short:
                ahead = (stored for stored in ahead if _is_exclusive(stored, self._suspicions[stored].place.branch))
            stored = next(ahead, None)
            if not stored or self._has_warned:
                return
            self._has_warned = True
        reason = "it is being cancelled" if self.is_strict else "its worker has no version; set Worker(version=...)"
        message = (
            f"{self._suspicions[stored].describe_divergence(stored)} The agent's code may have changed, and an effect "
            f"may be repeated. The step goes on because {reason}."
        )
        log.warning("agent %s on %s: %s", lease.job["agent"], lease.job["task_id"], message)
        record = logging.LogRecord(log.name, logging.WARNING, "", 0, message, None, None)
        self._attempt.lines.add(record, None, is_divergence=True)

    def hold(self, delays: Delays) -> None:
        hold(self._attempt.activity, delays)

    async def hold_async(self, delays: Delays) -> None:
        await hold_async(self._attempt.activity, delays)

    def is_from_other_version(self, stored: StoredCall) -> bool:
        return self.is_strict and stored.identity is not None and stored.notes.version != self.version

    def has_moved(self, stored: Entry | StoredCall | None) -> bool:
        """Whether a worker that had a version, and another one, has stored it."""
        identity = stored.identity if stored else None
        return self.is_strict and identity is not None and identity.notes.version not in ("", self.version)

    def _may_replay_more(self) -> bool:
        """New code can give a path to another branch, so a stored call that looks passed may yet be reached."""
        is_new_version = self.is_strict and self.path.last_version not in (None, "", self.version)
        has_other_branches = not self._attempt.activity.is_sequential
        if is_new_version and has_other_branches and not self.path.is_exhausted and not self._attempt.lease.is_dry:
            return True
        return self.is_any_branch_replaying()

    def _refuse_doubtful_lambda(self, branch: Branch, passed: float) -> None:
        if not self.is_strict or self.path.is_exhausted:
            return
        with self._attempt.lease.lock:
            call = self.path.released_lambdas.doubtful_call(branch, passed)
        if call and (stored := self.path.stored_call_of(call)) and stored.identity:
            self.refuse_match(call, stored, stored.identity)

    def refuse_match(self, call: Call, stored: StoredCall, identity: Identity) -> NoReturn:
        problem = describe_change(call, identity, stored.describe())
        self._attempt.suspend(Diverged(f"the replay has diverged: {problem} {ADVICE}"))

    def _repeated_stored_call(self, call: Call) -> StoredCall | None:
        """An equal checkpoint that the matcher has left to another branch, which the new code may not have."""
        with self._attempt.lease.lock:
            return earliest(filter(self.has_moved, self.path.unreached_twins(call)))

    def _suspect(self, action: Action) -> bool:
        level = action.place.branch.level
        with self._attempt.lease.lock:
            stored_calls = self.survey(level).expected(action.place)
            stored = next(stored_calls, None) if level.is_parallel else earliest(stored_calls)
            if stored and len(self._suspicions) < MOST_SUSPICIONS:
                self._suspicions.setdefault(stored, action)
        if stored and not action.place.branch.path and self._attempt.activity.is_sequential:
            self.report_suspicions()
        return bool(stored)

    def _enforce(self, action: Action, may_wait: bool) -> Delays:
        yield from self._decide(action, may_wait)
        if action.ends_attempt and not may_wait and (self._suspects or self.is_any_branch_replaying()):
            self.deferred.add(action)
        if may_wait and self.is_strict:
            for delay in self.await_other_branches():
                yield delay
                # They may have left stored calls to this branch.
                if self._has(Survey.expected, action):
                    yield from self._decide(action, may_wait)

    def _decide(self, action: Action, may_wait: bool) -> Delays:
        """Returns once no stored call is ahead of the action, or fails the step."""
        stall = Stall(self.path, self._attempt.activity)
        try:
            while self._has(Survey.expected, action) or self._may_have_been_joined(action, stall):
                self._attempt.check()
                self._suspects.add(action)
                if not may_wait:
                    self._decide_at_once(action)
                    return
                if self._is_overdue(action, stall) and not self._may_time_out(action, stall):
                    self._fail_if(Survey.expected, action)
                elif stall.has_begun and self._is_blocked():
                    self._fail_if(Survey.expected, action)
                    self._fail_if(Survey.of_ancestors, action)
                yield stall.next_delay()
        except GeneratorExit:
            # A timeout that only this wait has caused would send changed code down a wrong path.
            with contextlib.suppress(Interrupted):
                self._fail_if(Survey.own, action.only(self.is_from_other_version))
            raise
        finally:
            self._suspects.discard(action)

    def _decide_at_once(self, action: Action) -> None:
        """A sync call on an event loop cannot wait, so within one version it trusts other branches to go on."""
        branch = action.place.branch
        if not branch.level.is_parallel or self._attempt.activity.is_idle(current_runner()):
            self._fail_if(Survey.expected, action)
            self._fail_if(Survey.of_ancestors, action)
        elif action.ends_attempt:
            self.deferred.add(action)
        elif not is_in_run(branch):
            self._fail_if(Survey.expected, action.only(self.is_from_other_version))
            if not (_may_share_work(branch) and self.path.has_name(action.name)):
                self._fail_if(Survey.own, action)

    def _may_have_been_joined(self, action: Action, stall: Stall) -> bool:
        return stall.seconds <= STALL_SECONDS and self._has(Survey.of_ancestors, action)

    def _may_time_out(self, action: Action, stall: Stall) -> bool:
        """A replay is faster than the first run, so it can get past the place where a timeout ended that."""
        if not self._attempt.activity.has_timer():
            return False
        with self._attempt.lease.lock:
            stored = earliest(self.survey(action.place.branch.level).expected(action.place))
        if not stored or self.is_from_other_version(stored):
            return False
        return stall.seconds < stored.notes.seconds + TIMEOUT_MARGIN_SECONDS

    def _is_overdue(self, action: Action, stall: Stall) -> bool:
        branch = action.place.branch
        if not branch.level.is_parallel or stall.seconds > LONG_STALL_SECONDS:
            return True
        if stall.seconds <= STALL_SECONDS:
            return False
        with self._attempt.lease.lock:
            is_working = bool(self._attempt.running - set(branch.enclosing_calls()))
        is_alone = self._has(Survey.own, action) and not _may_share_work(branch)
        return is_alone and not is_working

    def _has(self, stored_calls: Callable[[Survey, Place], Iterator[StoredCall]], action: Action) -> bool:
        with self._attempt.lease.lock:
            return any(stored_calls(self.survey(action.place.branch.level), action.place))

    def _fail_if(self, stored_calls: Callable[[Survey, Place], Iterator[StoredCall]], action: Action) -> None:
        with self._attempt.lease.lock:
            stored = earliest(stored_calls(self.path.survey(action.place.branch.level), action.place))
        if stored:
            self._attempt.suspend(Diverged(f"{action.describe_divergence(stored)} {ADVICE}"))

    def _is_blocked(self) -> bool:
        """Whether no branch can get further by itself. That reads every task, so waiting calls share a no."""
        start = time.monotonic()
        if start < self._unblocked_until:
            return False
        if self._attempt.activity.is_idle(current_runner()):
            return True
        self._unblocked_until = start + 10 * (time.monotonic() - start)
        return False


def is_in_run(branch: Branch) -> bool:
    return branch.timeline_owner.timeline.startswith(RUN_TIMELINE)


def _may_be_renamed(stored: StoredCall, call: Call) -> bool:
    return stored.is_framework and bool(stored.identity and stored.identity.base != call.identity.base)


def _peers(branch: Branch) -> Iterator[Branch]:
    """Branches that run the same function may take their items from one queue."""
    others = list(branch.level.branches.values())
    return (other for other in others if other.shape == branch.shape and other is not branch)


def _may_share_work(branch: Branch) -> bool:
    return branch.path == UNKNOWN or any(not peer.is_finished for peer in _peers(branch))


def _is_exclusive(stored: StoredCall, branch: Branch) -> bool:
    """Whether no other branch could have reached the stored call."""
    has_stopped_peer = any(peer.has_failed for peer in _peers(branch))
    return stored.timeline == branch.timeline and not has_stopped_peer and not _may_share_work(branch)

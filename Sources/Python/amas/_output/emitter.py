"""Divides what an agent emits into parts that have the same names in every replay.

A part is what one branch emits between two of its calls. It ends just before something that follows it is stored. A
replay does not send the parts that have ended, and the cluster discards the other parts when the step starts again.
"""

import sys
from dataclasses import dataclass
from typing import Any, NoReturn, Protocol

from .._replay.clock import tick
from .._replay.current import is_on_event_loop
from .._replay.history import History
from .._replay.paths import UNKNOWN
from .._replay.tree import Branch, Call, Fork, Level
from .._transport.flushes import Writing
from .._transport.lease import Lease, checked_json
from ..errors import NonRetryableError
from .kept_parts import SEQUENTIAL, Content, KeptParts
from .observer import Observer
from .sender import Outbox, Part, RejectedItem
from .transcript import Transcripts

ITEM_BYTES: int = 64 << 10
# A longer string becomes several items. A character takes at most six bytes of JSON.
ITEM_CHARACTERS: int = 10_000
# With more unsent bytes, `emit` waits.
BACKLOG_BYTES: int = 1 << 20
# `emit` cannot wait on an event loop, so it fails at this size.
LOOP_BACKLOG_BYTES: int = 64 << 20
_UNKNOWN_THREAD: str = (
    "ctx.emit was called in a thread that is not known to work for the agent or for one of its checkpoints, so a "
    "replay could lose or repeat its items. Call ctx.emitter() inside the checkpoint, and give it to the callback."
)


@dataclass(eq=False, slots=True)
class _Segment:
    """A part that has not ended, and its place in the agent."""

    part: Part
    branch: Branch
    # The call before it. If that runs again, the agent may emit something else here.
    previous: Call | None
    starts_in_handler: bool
    # True if readers have its items from an earlier run.
    is_kept: bool
    content: Content | None
    # Those of its items that callbacks have emitted.
    callbacks: Content | None = None
    last_emitted: int = 0


class EmittingAttempt(Protocol):
    """What an emitter needs from its attempt."""

    lease: Lease
    history: History
    observer: Observer
    top: Level
    running: set[Call]
    suspension: dict[str, object] | BaseException | None
    may_have_uncaught_error: bool

    def known_branch(self) -> Branch | None: ...

    def check(self) -> None: ...

    def suspend(self, suspension: BaseException) -> NoReturn: ...


class Emitter:
    """The attempt's lock guards it."""

    def __init__(self, attempt: EmittingAttempt) -> None:
        self._attempt: EmittingAttempt = attempt
        # Most items are tokens, which are too short to hold the lease or the worker's key.
        self._shortest_secret: int = min(len(attempt.lease.token), len(attempt.lease.transport.token))
        # Created by the first item.
        self.outbox: Outbox | None = None
        self._segments: list[_Segment] = []
        # The segment that takes each branch's next item.
        self._current: dict[Branch, _Segment] = {}
        # Only the next try of a checkpoint reaches a part twice in one attempt.
        self._versions: dict[str, int] = {}
        self.kept: KeptParts = KeptParts()
        # Used only in a recorded task and in a backtest.
        self.transcripts: Transcripts = Transcripts(attempt.history, attempt.lease.is_backtest)

    @property
    def is_backlogged(self) -> bool:
        if not self.outbox or self.outbox.size <= BACKLOG_BYTES:
            return False
        self._check()
        return True

    def add_stored_part(self, name: str, note: str) -> None:
        self._attempt.observer.note_stored_part(note)
        self.kept.add(name, note)

    def caller(self) -> Branch:
        return self._attempt.known_branch() or self._attempt.suspend(NonRetryableError(_UNKNOWN_THREAD))

    def check_emitter(self, owner: Branch) -> None:
        """A replay skips a finished checkpoint, so what a callback emits for it must be inside it."""
        with self._attempt.lease.lock:
            running = [each for each in self._attempt.running if each.branch.level is owner.level]
            call = next((each for each in running if owner in each.branch.lineage()), None)
        if call:
            self._attempt.suspend(
                NonRetryableError(
                    f"an emitter that was created outside checkpoint {call.name!r} was used while it ran, so a replay "
                    "could lose or repeat its items. Call ctx.emitter() inside the checkpoint's function."
                )
            )

    def emit(self, value: object) -> None:
        """Does not block."""
        lease = self._attempt.lease
        encoded = checked_json(value, "an emitted item")
        if len(encoded) >= self._shortest_secret:
            encoded = lease.redact(encoded.decode()).encode()
        if len(encoded) > ITEM_BYTES:
            self._emit_in_pieces(value, len(encoded))
            return
        caller = self.caller()
        if lease.is_recorded:
            with lease.lock:
                self.transcripts.note_item(caller, encoded)
        if lease.is_dry:
            self._check()
            return
        self._attempt.observer.note_item(caller)
        if caller.is_library:
            self._check_library_thread(caller)
        # A callback continues the text of the code that has registered it.
        branch = caller.level.sequential_branch if caller.path == UNKNOWN else caller
        is_callback = caller.path == UNKNOWN or (caller.level.has_callback_parts and not caller.fork)
        with lease.lock:
            self._check()
            if branch not in self._current and any(each.level.is_discarded for each in branch.lineage()):
                return
            outbox = self.outbox = self.outbox or Outbox(lease)
            if outbox.size > LOOP_BACKLOG_BYTES:
                raise NonRetryableError("the agent emits faster than the cluster accepts; use await ctx.aemit(...)")
            segment = self._current.get(branch) or self._adopt(branch)
            if not segment or _has_submitted_job(segment):
                segment = self._open(branch, outbox)
            segment.last_emitted = tick()
            if segment.content:
                segment.content.add(encoded)
            if is_callback:
                self._record_callback(segment, encoded)
            if not segment.is_kept:
                outbox.add(segment.part, encoded)

    def note_call(self, call: Call, is_approval: bool = False) -> None:
        """Starts a new part after a checkpoint, a wait or an approval request. The caller holds the lock."""
        call.is_unwinding = sys.exc_info()[1] is not None
        branch = call.branch
        kind = "approval" if is_approval else "checkpoint"
        branch.place = kind, call.identity.base, branch.count(("stream", kind, call.identity.base))
        if not is_approval:
            branch.last_call = call
        if not self.outbox:
            return
        if branch.last_fork and not call.is_unwinding:
            call.finished_forks = branch.finished_forks()
        self.close_part(branch)
        if branch.path == UNKNOWN:
            self._close_callbacks(call)
        while branch.parent and branch.parent.level is branch.level:
            # What a parent has emitted before it started this branch comes before this branch's checkpoints.
            segment = self._current.get(branch.parent)
            if segment and segment.last_emitted < branch.started:
                self.close_part(branch.parent)
            branch = branch.parent
        if is_approval and not call.is_inside_unreserved:
            self._end_before(call, self.outbox, [], is_wait=True)

    def end_before_request(self, call: Call, record: str) -> None:
        """Ends the parts before an approval request that suspends the attempt. The caller holds the lock.

        A part's name depends on that of its checkpoint, which a replay may give to another call unless it is reserved.
        The parts of such a checkpoint are therefore kept only with `record`, which is stored after the reservation.
        """
        if self.outbox:
            self._end_before(call, self.outbox, [record] if call.is_inside_unreserved else [], is_wait=True)

    def _items_before(self, call: Call, is_wait: bool) -> Outbox | None:
        """Ends the parts that a replay would no longer emit once this call is stored. They must be committed first."""
        with self._attempt.lease.lock:
            self.kept.note_progress(call.branch)
            if outbox := self.outbox:
                self._end_before(call, outbox, [] if is_wait else [call.name], is_wait)
        if outbox:
            self._attempt.observer.report()
        return outbox

    def has_items_before(self, call: Call) -> bool:
        """Whether the cluster lacks stream writes that may precede the call's outcome."""
        outbox = self._items_before(call, is_wait=False)
        return bool(outbox and (outbox.writes or outbox.failure))

    def posting(
        self,
        call: Call,
        route: str,
        fields: dict[str, object],
        subject: str,
        encoded: tuple[str, bytes] | None = None,
    ) -> Writing[Any]:
        """Stores a call, after the items that precede it."""
        items = self._items_before(call, is_wait=route == "wait")
        try:
            return (yield from self._attempt.lease.posting(route, fields, subject, encoded, items=items))
        except RejectedItem as rejection:
            self._attempt.suspend(rejection.failure)

    def check_replay(self, call: Call, has_returned: bool) -> None:
        """Call it when a checkpoint's function has ended.

        One that raises may not have replayed everything. Its items matter only if the agent goes on from the error.
        """
        with self._attempt.lease.lock:
            problem = self.kept.problem(call, is_cut_short=not has_returned)
            self.kept.forget_run(call)
            if has_returned and call.level:
                self._attempt.observer.note_replayed(call.level)
            if problem and not has_returned and self._attempt.suspension is None:
                self.kept.distrust(call)
        if problem and has_returned:
            self._attempt.suspend(problem)

    def restart(self, call: Call) -> None:
        """Discards the unfinished items of a checkpoint before its next try. The caller holds the lock."""
        self.kept.forget_run(call)
        if call.level:
            call.level.is_discarded = True
        for branch in [each for each in self._current if call in each.enclosing_calls()]:
            del self._current[branch]
        for segment in [each for each in self._segments if call in each.branch.enclosing_calls()]:
            identity = segment.part.identity
            version = self._versions[identity] = self._versions.get(identity, 0) + 1
            self._segments.remove(segment)
            empty = Part(self._attempt.lease, identity, version)
            empty.may_continue = False
            if self.outbox:
                self.outbox.replace(empty)

    def finish(self) -> Exception | None:
        """Returns the error if the cluster has rejected an item, or if a replay differs.

        A result takes the last items along. Before any other outcome, this blocks until the cluster has them.
        """
        with self._attempt.lease.lock:
            suspension = self._attempt.suspension
            is_paused = isinstance(suspension, dict)
            is_waiting = isinstance(suspension, dict) and "wait" in suspension
            # An error or any other suspension can stop a branch in the middle of its replay.
            has_replayed = suspension is None or (is_waiting and not self._attempt.may_have_uncaught_error)
            problem = self.kept.problem(None) if has_replayed else None
            if has_replayed:
                self._attempt.observer.note_replayed(self._attempt.top)
            if not (outbox := self.outbox):
                return problem
            for segment in self._segments:
                branch = segment.branch
                if is_paused and branch.is_finished and not branch.has_failed and not branch.level.call:
                    self._end(segment, outbox, _stored(segment.previous))
                elif suspension is not None:
                    self._end_if_late(segment, outbox)
                outbox.release(segment.part)
            self._segments = []
        if suspension is not None or problem:
            outbox.flush()
        return outbox.failure or problem

    def _check(self) -> None:
        self._attempt.check()
        if self.outbox and self.outbox.failure:
            self._attempt.suspend(self.outbox.failure)

    def _check_library_thread(self, caller: Branch) -> None:
        with self._attempt.lease.lock:
            calls = [each for each in self._attempt.running if each.branch is caller.parent]
            # If the checkpoint were stored, a replay or a resume would skip it and complete without the items.
            for call in calls:
                call.is_spoiled = True
        if calls:
            self._attempt.suspend(NonRetryableError(_UNKNOWN_THREAD))

    def _emit_in_pieces(self, value: object, size: int) -> None:
        if not isinstance(value, str):
            raise NonRetryableError(f"an emitted item has {size} bytes of JSON; the limit is {ITEM_BYTES}. Split it.")
        text = self._attempt.lease.redact(value)
        for start in range(0, len(text), ITEM_CHARACTERS):
            self.emit(text[start : start + ITEM_CHARACTERS])

    def _record_callback(self, segment: _Segment, encoded: bytes) -> None:
        """Timing decides which part gets a callback's item, so a replay must be compared with the earlier runs."""
        if not segment.callbacks:
            name = self._callback_record(segment).name
            segment.callbacks = self.kept.open_callbacks(name, segment.branch.level, segment.is_kept)
        segment.callbacks.add(encoded)

    def _callback_record(self, segment: _Segment) -> Part:
        """The empty part whose note describes the items of callbacks."""
        return Part(self._attempt.lease, UNKNOWN + segment.part.identity, 0)

    def _adopt(self, branch: Branch) -> _Segment | None:
        """Frameworks run a callback in a new task for each token. Inside a checkpoint, these continue one text."""
        is_async = branch.is_task or (branch.parent is not None and branch.parent.is_task)
        if not is_async or not branch.level.call or branch.level.checkpoints or branch.level.approvals:
            return None
        for earlier, segment in self._current.items():
            is_sibling = earlier.level is branch.level and earlier.shape == branch.shape
            if is_sibling and earlier.is_finished and segment.last_emitted < branch.started:
                segment.branch = branch
                self._current[branch] = self._current.pop(earlier)
                return segment
        return None

    def _open(self, branch: Branch, outbox: Outbox) -> _Segment:
        self.close_part(branch)
        lineage = branch.lineage()
        levels = {each.level for each in lineage}
        # Held items must not be overtaken by those that follow them in the program.
        for other, open_segment in list(self._current.items()):
            if other.is_finished and other.level in levels:
                self.close_part(other)
            elif other in lineage and open_segment.last_emitted < branch.started:
                outbox.release(open_segment.part)
        path = branch.path if branch.fork else branch.position
        identity = repr((branch.level.prefix, path, branch.place, branch.count(("part", branch.place))))
        previous = next((each.last_call for each in lineage if each.level is branch.level and each.last_call), None)
        part = Part(self._attempt.lease, identity, self._versions.get(identity, 0))
        is_kept, content = self.kept.open(part.name, branch)
        self._attempt.observer.note_part(branch)
        segment = _Segment(part, branch, previous, sys.exc_info()[1] is not None, is_kept, content)
        self._current[branch] = segment
        if not is_kept:
            self._segments.append(segment)
        return segment

    def close_part(self, branch: Branch) -> None:
        """The branch's next item starts a new part. The caller holds the lock."""
        if (segment := self._current.pop(branch, None)) and self.outbox and not segment.is_kept:
            self.outbox.release(segment.part)

    def _close_callbacks(self, call: Call) -> None:
        """A call from a callback follows the items of callbacks."""
        branch = call.branch.level.sequential_branch
        if (segment := self._current.get(branch)) and segment.callbacks:
            branch.level.has_callback_parts = True
            self.close_part(branch)

    def _end_before(self, call: Call, outbox: Outbox, required: list[str], is_wait: bool) -> None:
        """The parts in the call's own level are kept only if the checkpoints in `required` are stored."""
        followers = {each.branch.level: each for each in (call, *call.branch.enclosing_calls())}
        remaining = []
        running = self._attempt.running
        for segment in self._segments:
            follower = followers.get(segment.branch.level)
            level = segment.branch.level
            # A nested checkpoint can outlive a failed outer one, and then ends its own parts.
            enclosing = segment.branch.enclosing_calls()
            owner = next((each for each in enclosing if each is call or each in running), None)
            if owner is call:
                self._end(segment, outbox, [call.name], is_replayed=False)
            elif follower and self._precedes(segment, follower, is_wait):
                own = required if follower is call else []
                if level.call and not level.is_open:
                    # The branch has outlived its checkpoint's function, so it shares the fate of that outcome.
                    own = [level.call.name]
                self._end(segment, outbox, _stored(segment.previous) + own)
            elif not self._end_if_late(segment, outbox, owner):
                self._note_overlap(segment, call, outbox)
                remaining.append(segment)
        self._segments = remaining
        for fork in call.finished_forks:
            self._complete_fork(fork, call, outbox, required)

    def _end_if_late(self, segment: _Segment, outbox: Outbox, running: Call | None = None) -> bool:
        """Keeps what a branch or a callback has emitted after its checkpoint was stored.

        If `running` lies between that checkpoint and the segment, the segment is left to it.
        """
        call = next((each for each in segment.branch.enclosing_calls() if each.is_stored or each is running), None)
        if not call or not call.is_stored:
            return False
        self._end(segment, outbox, [call.name], is_replayed=False)
        return True

    def _note_overlap(self, segment: _Segment, call: Call, outbox: Outbox) -> None:
        if call.level and segment.last_emitted > call.level.root.started:
            # A closed segment's branch has gone on to another place.
            is_emitting = self._current.get(segment.branch) is segment
            self._attempt.observer.note_overlap(segment.branch, call, outbox, is_emitting)

    def _complete_fork(self, fork: Fork, call: Call, outbox: Outbox, required: list[str]) -> None:
        """Records that the stream has all the items of the branches that have finished before this call."""
        if any(segment.branch.fork is fork for segment in self._segments):
            return
        if note := self.kept.completion(call.branch.level, fork):
            part = Part(self._attempt.lease, note, 0)
            self.kept.add(part.name, note)
            outbox.end(part, required, note)

    def _precedes(self, segment: _Segment, call: Call, is_wait: bool) -> bool:
        # An exception may have cut the segment short, and may yet end the attempt.
        may_be_cut = call.is_unwinding and not segment.starts_in_handler and not is_wait
        if call.started < segment.last_emitted or may_be_cut:
            return False
        lineage = segment.branch.lineage()
        if segment.branch.is_finished and (call.branch in lineage or any(map(_is_finished_main_task, lineage))):
            return True
        is_ancestor = segment.branch in call.branch.lineage() or bool(segment.callbacks and call.branch.path == UNKNOWN)
        return is_ancestor and self._current.get(segment.branch) is not segment

    def _end(self, segment: _Segment, outbox: Outbox, checkpoints: list[str], is_replayed: bool = True) -> None:
        """A part inside a finished checkpoint needs no note, because no replay reaches it."""
        note = ""
        if is_replayed:
            note = segment.content.note if segment.content else SEQUENTIAL
            if segment.callbacks:
                record = self._callback_record(segment)
                self.kept.add(record.name, segment.callbacks.note)
                outbox.end(record, checkpoints, segment.callbacks.note)
        self.kept.add(segment.part.name, note)
        if self._current.get(segment.branch) is segment:
            del self._current[segment.branch]
        outbox.end(segment.part, checkpoints, note)


def _is_finished_main_task(branch: Branch) -> bool:
    """A block of `ctx.branch` in sequential code counts as one."""
    continues_parent = branch.is_task or (branch.is_block and bool(branch.scope))
    return continues_parent and branch.is_finished and not branch.fork and branch.path != UNKNOWN


def _has_submitted_job(segment: _Segment) -> bool:
    """A job's first call races with the next item, so the submission itself ends the part."""
    child = segment.branch.last_child
    if not child or child.started < segment.last_emitted:
        return False
    return not child.is_task and not child.is_shared and not is_on_event_loop()


def _stored(call: Call | None) -> list[str]:
    return [call.name] if call and (call.is_stored or (call.entry and not call.entry.is_pending)) else []

"""Takes the place of `Steps` in a backtest: a call gets its record, runs if it is read-only, or ends the run."""

import dataclasses
import json
import re
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import Executor
from typing import Any, NoReturn, cast

from .._checkpoints.attempt import Attempt
from .._checkpoints.divergence import Diverged
from .._checkpoints.holding import Delays
from .._checkpoints.steps import Outcome, Steps, repeated_key
from .._digests.inputs import ignored_by
from .._digests.program import program_digest
from .._output.transcript import IncompleteTranscript, Line, Output
from .._replay.entry import Entry
from .._replay.tree import Call
from .._transport.flushes import Writing
from .._values.encoding import clean, decode_large
from .._values.exceptions import message_of
from ..errors import Interrupted, NonRetryableError
from .differences import MOST_REPORTED, Differences, compare_outputs, describe_arguments
from .ending import LEFT_OVER, SUMMARY, read_ending
from .races import Losers, RecordedOrder
from .record import Record, RecordedCall, canonical
from .swaps import Swaps

# Ends a loop that polls for something that only an effect would bring about.
MOST_NEW_CALLS: int = 1_000
LONGEST_RUN_SECONDS: int = 1_800
LONGEST_BACKOFF_SECONDS: float = 0.25
# A run that has diverged has nothing to store, so it does not wait long for its other branches.
SETTLE_SECONDS: float = 5
# The comparison has the rest.
SHOWN_ARGUMENTS_BYTES: int = 200
UNCOMPARED_ITEMS: str = "the emitted items were not compared, because the record or the run lacks some of them"
# The label of a model call that may belong to any of several checkpoints.
_UNKNOWN_CHECKPOINT: re.Pattern[str] = re.compile(r"[0-9a-f]{64}")


class Backtest(Steps):
    def __init__(self, attempt: Attempt, executor: Executor) -> None:
        super().__init__(attempt, executor)
        attempt.settle_seconds = min(attempt.settle_seconds, SETTLE_SECONDS)
        self.differences: Differences = Differences(attempt.lease)
        # What hides a change, besides the reused records that had called a model.
        self.hidden: list[str] = []
        # The agent declares that no checkpoint calls a provider directly.
        self.is_gateway_only: bool = False
        # The checkpoints whose functions have not run.
        self._reused: list[str] = []
        self._model_checkpoints: set[str] = set(attempt.lease.job["backtest"]["model_checkpoints"])
        left_over = set(read_ending(attempt, self.store, LEFT_OVER) or ())
        self._record: Record = Record(attempt.history, self._model_checkpoints, left_over)
        self._summary: dict[str, Any] | None = read_ending(attempt, self.store, SUMMARY)
        self._has_new_code: bool = self._is_code_new()
        # The effects with a key that would get other arguments.
        self._changed: list[str] = []
        # The effects whose functions have other code than in the record, each with what a reader calls it.
        self._rewritten: list[tuple[str, str]] = []
        # The read-only checkpoints that have returned another value for the same arguments, without a model.
        self._varied: list[str] = []
        self._ran: list[str] = []
        # True once a handler that is not called would have got something else than in the record.
        self._has_unknown_items: bool = False
        self._swaps: Swaps = Swaps(self._record.calls())
        self._losers: Losers = Losers(attempt)
        # The record of each call that does not get a recorded outcome.
        self._counterparts: dict[Call, RecordedCall] = {}
        self._new_calls: int = 0
        if any(
            map(_UNKNOWN_CHECKPOINT.fullmatch, self._model_checkpoints - attempt.history.checkpoints.entries.keys())
        ):
            self.hidden.append("(a model call from an unknown checkpoint)")

    def findings(self, has_returned: bool) -> dict[str, object]:
        """Fields of the completion's `replay`."""
        with self._attempt.lease.lock:
            hidden = self._record.hidden() + self.hidden
            findings: dict[str, object] = {
                "calls": self.differences.calls[:MOST_REPORTED],
                "hidden": (hidden + [name for name, _ in self._rewritten])[:MOST_REPORTED],
                "untested": [] if self.is_gateway_only else self._reused[:MOST_REPORTED],
                "skipped": self._record.skipped()[:MOST_REPORTED] if has_returned else [],
                "swapped": self._swaps.first,
                "code_changed": self._has_new_code,
            }
        if has_returned and self._rewritten and not hidden:
            findings["message"] = (
                f'"{self._rewritten[0][1]}" has other code or setup, and has not run because it is not read-only'
            )
        if self._attempt.lease.supports_verdicts:
            findings |= {"changed": self._changed[:MOST_REPORTED], "varied": self._varied[:MOST_REPORTED]}
            findings["ran"] = self._ran[:MOST_REPORTED]
            if has_returned and (stream := self._compare_streams()):
                findings["stream"] = stream
            elif has_returned and not findings["hidden"] and self._may_have_emitted():
                # The cluster knows only whether the recorded task has emitted.
                findings |= {"hidden": ["stream"], "message": UNCOMPARED_ITEMS}
        return findings

    def _may_have_emitted(self) -> bool:
        with self._attempt.lease.lock:
            return bool(self._attempt.stream.transcripts.lines_of(self._attempt.top))

    def _is_code_new(self) -> bool:
        lease = self._attempt.lease
        if lease.job["backtest"].get("recorded_version", lease.version) != lease.version:
            return True
        return bool(self._summary and not lease.version and self._summary["program"] != program_digest())

    def _compare_streams(self) -> dict[str, object] | None:
        """None if the record or the run lacks some items."""
        transcripts = self._attempt.stream.transcripts

        def lines_of(name: str) -> list[Line]:
            if not (entry := transcripts.attachment_of(name)):
                raise IncompleteTranscript
            return cast(list[Line], self.store.read_attachment(entry))

        if not self._summary or self._has_unknown_items:
            return None
        with self._attempt.lease.lock:
            lines = transcripts.lines_of(self._attempt.top)
        try:
            return compare_outputs(
                self._attempt.lease, Output(self._summary["lines"], lines_of), Output(lines, lines_of)
            )
        except IncompleteTranscript:
            return None

    def begin(self, call: Call) -> None:
        level = call.branch.level
        with self._attempt.lease.lock:
            call.branch.check_not_replaced()
            self._attempt.calls += 1
            if call.options.key is not None and level.root.count(("key", call.identity.base)) > 1:
                self._attempt.suspend(repeated_key(call))
            if not isinstance(level.order, RecordedOrder):
                entries = self._attempt.history.checkpoints.identified(level.prefix)
                level.order = RecordedOrder(filter(None, map(self._record.ticket_of, entries)), self._attempt)
            recorded = self._record.take(call) or self._record.counterpart(call)
            if not recorded:
                self._name_new_call(call)
                self._swaps.add(call, None)
                return
            # The cluster finds model responses by this name, and inner calls find their records.
            call.name = recorded.entry.name
            call.identity = call.identity._replace(ticket=level.order.claim(recorded.identity.ticket))
            if call.identity.ticket and call.identity.notes.is_framework and self.differences.calls:
                # The model may now call its tools in another order, and the framework sorts their results.
                level.order.finish(call.identity.ticket)
            if recorded.taken_by is call and recorded.has_outcome and not self._runs_again(call, recorded):
                # A replay takes the value out of its entry.
                call.entry = dataclasses.replace(recorded.entry, content=dict(recorded.entry.content))
                # The package's own calls have no function of the agent.
                if call.has_key and call.recorded_as.is_reported:
                    self._reused.append(call.name)
                self._compare_reused(call, recorded)
            else:
                if call.recorded_as.has_handler:
                    self._compare_code(call, recorded)
                self._counterparts[call] = recorded
                recorded.is_replaced = call.is_read_only and not _has_lost(call, recorded)
            self._swaps.add(call, recorded if call.entry else None)

    def match(self, call: Call, may_wait: bool) -> Iterator[float]:
        return iter(())

    def clearance(self, call: Call, may_wait: bool, takes_message: bool = False) -> Delays:
        """Returns only for a read-only call."""
        self._attempt.check()
        recorded = self._counterparts.get(call)
        if may_wait and recorded and _has_lost(call, recorded):
            yield from self._losers.wait(call, recorded.entry.attribute("seconds") or 0)
        elif may_wait and call.recorded_as.is_wait and call.branch.level.is_parallel:
            # A wait may have lost a race before it was stored.
            yield from self._losers.wait(call, 0)
        if not call.is_read_only:
            inputs = call.keyed_inputs or call.inputs
            self._diverge_at(call, recorded, describe_arguments(inputs) if inputs else "")
        if recorded:
            recorded.is_replaced = True

    async def await_cancellation(self, call: Call, entry: Entry, seconds: float) -> None:
        await self._attempt.guard.hold_async(self._losers.wait(call, seconds))
        self.diverge(f"the recorded task cancelled {call.name!r}, and this run waits for it")

    def decision(self, call: Call, subject: str | None, details: Mapping[str, object]) -> dict[str, Any]:
        """The recorded decision of an approval request."""
        self._attempt.check()
        with self._attempt.lease.lock:
            self._attempt.calls += 1
            if recorded := self._record.take(call, canonical(details)):
                call.name = recorded.entry.name
                self._swaps.add(call, recorded)
                return dict(recorded.entry.content["value"])
            call.name = call.identity.prefix + call.identity.base
            arguments = json.dumps(details or subject, ensure_ascii=False)
            self._diverge_at(call, self._record.counterpart(call), arguments, f"the approval {subject or call.name!r}")

    def diverge(self, problem: str) -> NoReturn:
        with self._attempt.lease.lock:
            # Their further model calls would be paid in vain.
            for call in self._attempt.running:
                call.is_spoiled = True
            self._attempt.suspend(Diverged(problem))

    def bind_key(self, call: Call) -> None:
        """Nothing is stored."""

    def _name_new_call(self, call: Call) -> None:
        call.name = self._attempt.history.checkpoints.allocate(call.identity.prefix + call.identity.base)
        self._new_calls += 1
        if self._new_calls > MOST_NEW_CALLS:
            self.diverge(f"the run has made more than {MOST_NEW_CALLS} calls without a record, such as {call.name!r}")

    def _compare_reused(self, call: Call, recorded: RecordedCall) -> None:
        if self._has_other_arguments(call, recorded) and call.keyed_inputs:
            self._changed.append(call.name)
            self.differences.add(
                call, recorded, arguments=describe_arguments(call.keyed_inputs), **_readable_record(call, recorded)
            )
        if call.recorded_as.has_handler and self.differences.calls:
            self._has_unknown_items |= bool(self._attempt.stream.transcripts.attachment_of(call.name))
        self._compare_code(call, recorded)

    def _compare_code(self, call: Call, recorded: RecordedCall) -> None:
        stored, source = recorded.identity.notes.source, call.identity.notes.source
        if self._has_new_code and stored and stored != source:
            label = "event_stream_handler" if call.recorded_as.has_handler else call.options.tool or call.name
            self._rewritten.append((call.name, label))

    def _has_other_arguments(self, call: Call, recorded: RecordedCall) -> bool:
        """For a call that has got its record by a key."""
        stored = recorded.identity.notes.keyed_inputs
        return bool(stored and call.keyed_inputs and call.keyed_inputs.digest(ignored_by(stored)) != stored)

    def _runs_again(self, call: Call, recorded: RecordedCall) -> bool:
        if not call.is_read_only:
            return False
        if call.recorded_as.is_model_turn and recorded.entry.error:
            # The cluster has no response for a request that has failed.
            return call.name in self._model_checkpoints
        if recorded.has_called_model or call.recorded_as.always_runs or self._has_other_arguments(call, recorded):
            return True
        return self._has_new_code and call.recorded_as.runs_for_new_code

    def _diverge_at(self, call: Call, recorded: RecordedCall | None, arguments: str, subject: str = "") -> NoReturn:
        subject = subject or (f"the tool {call.options.tool!r}" if call.options.tool else repr(call.name))
        if arguments and not call.recorded_as.is_model_turn:
            subject += f" with {clean(self._attempt.lease.redact(arguments), SHOWN_ARGUMENTS_BYTES)}"
        if call.recorded_as.is_model_turn:
            problem = "needs a new response from a model outside the cluster, which the budget does not cover"
        elif not recorded:
            problem = "has no record, and is not read-only"
        elif _has_lost(call, recorded):
            problem = "did not finish in the recorded task, and this run waits for it"
        else:
            problem = "has other arguments than its record, and is not read-only"
        with self._attempt.lease.lock:
            if self._attempt.suspension is None:
                self.differences.add(call, recorded, arguments=arguments, **_readable_record(call, recorded))
            self.diverge(f"{subject} {problem}")

    def _admit(self, call: Call, function: Callable[[], object]) -> None:
        """It reserves no name, so the store writes nothing before the function."""
        assert call.is_read_only
        self._attempt.admit(call)

    def _back_off(self, call: Call, seconds: float) -> Iterator[float]:
        yield from super()._back_off(call, min(seconds, LONGEST_BACKOFF_SECONDS))
        with self._attempt.lease.lock:
            self._record.rewind(call)

    def _finishing(self, call: Call, value: object, error: BaseException | None) -> Writing[Outcome]:
        """Compares the outcome with the record, and never raises."""
        try:
            # The recorded value may have to be downloaded.
            yield None
            if call.is_spoiled:
                raise Interrupted("the backtest's run has ended")
            if recorded := self._counterparts.pop(call, None):
                self._ran.append(recorded.entry.name)
            if not call.recorded_as.has_handler:
                self._transcribe(self._attempt.stream.transcripts.note_function_end, call)
            if error is None:
                return self._compare_value(call, recorded, value), None
            if isinstance(error, Exception) and self._attempt.suspension is None:
                self._compare_error(call, recorded, error)
            return None, error
        except BaseException as failure:
            return None, failure
        finally:
            with self._attempt.lease.lock:
                self._attempt.running.discard(call)
                call.level = None
            if self._attempt.directory:
                self._attempt.directory.release(call)

    def _compare_value(self, call: Call, recorded: RecordedCall | None, value: object) -> object:
        """Returns the value for the agent."""
        options = call.recorded_as
        encoded, restored = self.store.encode(call, value)
        new = options.comparable(decode_large(encoded))
        before = {}
        if recorded and recorded.has_outcome and not recorded.entry.error:
            stored = self.store.read_attachment(recorded.entry)
            before["before"] = options.comparable(stored)
            if canonical(before["before"]) == canonical(new):
                return stored if options.keeps_equal_record else restored
        self._has_unknown_items |= options.has_handler
        if options.is_reported:
            self._add_difference(call, recorded, value=new, **before)
        return restored

    def _add_difference(self, call: Call, recorded: RecordedCall | None, **fields: object) -> None:
        self.differences.add(call, recorded, **fields)
        if not recorded or recorded.taken_by is not call or recorded.has_called_model:
            return
        if not call.recorded_as.always_runs and not self._has_other_arguments(call, recorded):
            self._varied.append(call.name)

    def _compare_error(self, call: Call, recorded: RecordedCall | None, error: Exception) -> None:
        stored = (recorded.entry.error if recorded else None) or {}
        text = f"{type(error).__name__}: {message_of(error)}"
        if call.recorded_as.is_reported and text != f"{stored.get('type')}: {stored.get('message')}":
            self._add_difference(call, recorded, error=text)


def stop_if_overdue(attempt: Attempt) -> None:
    """An agent may block outside of checkpoints, for example on something that a skipped effect would have done."""
    if attempt.lease.is_backtest and attempt.lease.elapsed() > LONGEST_RUN_SECONDS:
        attempt.begin_suspension(NonRetryableError(f"the run has not ended within {LONGEST_RUN_SECONDS} seconds"))


def _readable_record(call: Call, recorded: RecordedCall | None) -> dict[str, object]:
    """The `before` of a framework's tool, without the framework's objects. A large value is not downloaded for it."""
    if not (call.options.tool and recorded and "value" in recorded.entry.content):
        return {}
    return {"before": call.recorded_as.comparable(recorded.entry.content["value"])}


def _has_lost(call: Call, recorded: RecordedCall) -> bool:
    """A reservation still has the digest of variables that its function changes, so its branch identifies it."""
    if recorded.taken_by is call:
        return not recorded.has_outcome
    return recorded.entry.is_pending and not recorded.is_left_over and recorded.identity.path == call.identity.path

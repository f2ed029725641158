"""Reports how an agent's function has ended."""

import contextlib
import datetime
import math
from dataclasses import dataclass
from typing import Any

from ._backtests.ending import store_ending
from ._checkpoints.attempt import RELEASE, Attempt, Suspension
from ._checkpoints.divergence import Diverged
from ._checkpoints.dry_replay import DryReplay, PathEnded
from ._conversations.history import History
from ._output.sender import RejectedItem
from ._transport.backlog import RefusedWrite
from ._transport.endpoints import log
from ._transport.flushes import run_blocking
from ._transport.lease import check_size
from ._values.conversion import to_plain_json
from ._values.encoding import clean, encode_large
from ._values.exceptions import from_user_code, members_of, message_of, traceback_of
from .context import Context
from .errors import Cancelled, Interrupted, NonRetryableError, OutcomeUnknown, Rejected, RetryLater

ERROR_BYTES: int = 4_000
TRACEBACK_CHARACTERS: int = 16_000
MOST_CAUSES: int = 8
LONGEST_DELAY_SECONDS: int = 86_400
# How long the completion waits for log lines that do not fit in it.
LOG_SECONDS: float = 5
# By the field of the completion.
_OUTCOMES: dict[str, str] = {
    "error": "has failed in this attempt",
    "approval": "waits for an approval",
    "wait": "waits",
    "replay": "has ended its dry replay",
    "release": "is handed over to another worker",
}


@dataclass(frozen=True)
class Result:
    """Return it in place of a plain value to add a report.

    Attributes:
        data: The value, which becomes the task's `data`.
        summary: A short description of the result.
        output: A report in Markdown.
        quality: The agent's own rating, from 0 to 1. None counts as 1.
    """

    data: object = None
    summary: str | None = None
    output: str | None = None
    quality: float | None = None


def report(attempt: Attempt, value: object, error: BaseException | None) -> bool:
    """Ends the lease, after the running checkpoints of an unfinished step. Raises `Interrupted` if it has ended.

    Returns false if another thread has already reported the outcome.
    """
    with contextlib.suppress(Interrupted):
        attempt.guard.hold(attempt.guard.decide_deferred())
    if attempt.directory and attempt.suspension is None and error is None:
        with contextlib.suppress(Interrupted):
            attempt.directory.check()
    if attempt.suspension is None:
        _check_end(attempt, error)
    if error is not None:
        attempt.stop_admitting(error)
    attempt.settle()
    with attempt.lease.lock:
        if attempt.is_reported:
            return False
        attempt.is_reported = True
    attempt.lease.check()
    if attempt.lease.is_backtest:
        _report_backtest(attempt, value)
        return True
    if attempt.dry_replay:
        _report_dry_replay(attempt, attempt.dry_replay)
        return True
    suspension = attempt.stream.finish() or attempt.suspension
    attempt.observer.report()
    if suspension is None or (isinstance(suspension, dict) and "release" not in suspension):
        attempt.guard.report_suspicions(is_cut_short=suspension is not None and "approval" in suspension)
    try:
        _report_step(attempt, value, suspension)
    except RefusedWrite as write:
        _fail(attempt, write.failure)
    return True


def _report_step(attempt: Attempt, value: object, suspension: Suspension | None) -> None:
    try:
        if suspension is None:
            if attempt.lease.is_recorded:
                store_ending(attempt)
            _succeed(attempt, value)
        elif isinstance(suspension, BaseException):
            _fail(attempt, suspension)
        else:
            if attempt.before_completion:
                attempt.before_completion()
            _complete(attempt, suspension, "the approval request" if "approval" in suspension else "the suspension")
    except NonRetryableError as rejection:
        _fail(attempt, rejection)
    except RejectedItem as item:
        _fail(attempt, item.failure)


def _check_end(attempt: Attempt, error: BaseException | None) -> None:
    """Suspends the attempt if its replay has diverged, or if it is a dry replay."""
    guard = attempt.guard
    is_stopped = attempt.dry_replay and attempt.dry_replay.has_stopped_branch
    with contextlib.suppress(Interrupted):
        if error is None and not is_stopped:
            guard.hold(guard.check_end(attempt.top.root, "the end of the agent", may_wait=True))
            if isinstance(attempt.context, Context):
                attempt.context._operations.waits.threads.check_end()
        if attempt.dry_replay and (error is None or all(isinstance(leaf, Interrupted) for leaf in _leaves(error))):
            guard.hold(attempt.dry_replay.stop(may_wait=True))


def _report_dry_replay(attempt: Attempt, dry_replay: DryReplay) -> None:
    ending = attempt.suspension
    if not isinstance(ending, BaseException):
        _complete(attempt, RELEASE, "the release")
        return
    if isinstance(ending, PathEnded | Cancelled):
        replay = _replay(attempt, "matches", dry_replay.summary())
    else:
        replay = _unfinished_replay(attempt, ending)
    _complete(attempt, {"replay": replay}, "the outcome of the dry replay")


def _report_backtest(attempt: Attempt, value: object) -> None:
    ending = attempt.suspension
    if isinstance(ending, dict):
        _complete(attempt, RELEASE, "the release")
        return
    backtest = attempt.context._backtest if isinstance(attempt.context, Context) else None
    findings = backtest.findings(has_returned=ending is None) if backtest else {}
    subject = "the outcome of the backtest"
    try:
        if ending is None:
            _succeed(attempt, value, replay=_replay(attempt, "matches", "") | findings)
        else:
            _complete(attempt, {"replay": _unfinished_replay(attempt, ending) | findings}, subject)
    except NonRetryableError as rejection:
        _complete(attempt, {"replay": _unfinished_replay(attempt, rejection)}, subject)


def _unfinished_replay(attempt: Attempt, ending: BaseException) -> dict[str, object]:
    if isinstance(ending, Diverged):
        return _replay(attempt, "diverged", str(ending))
    log.warning("the dry replay of %s failed", attempt.lease.job["task_id"], exc_info=from_user_code(ending))
    decisive = min(_leaves(ending), key=_precedence)
    return _replay(attempt, "failed", f"{type(decisive).__name__}: {message_of(decisive)}")


def _replay(attempt: Attempt, outcome: str, message: str) -> dict[str, object]:
    return {"outcome": outcome, "message": clean(attempt.lease.redact(message), ERROR_BYTES)}


def _complete(
    attempt: Attempt,
    fields: dict[str, object],
    subject: str,
    encoded: tuple[str, bytes] | None = None,
    is_refusal: bool = False,
) -> None:
    """The report that the cluster has refused a write of the backlog is the only call that may follow that write."""
    if not attempt.lines.is_empty and (lines := attempt.lines.send(LOG_SECONDS, keeps_last=True)):
        fields = {**fields, "lines": lines}
    lease = attempt.lease
    items = attempt.stream.outbox
    if items and not encoded:
        # A rejected item must not keep the step from reporting its failure.
        items.flush()
        items = None
    if is_refusal:
        lease.post_alone("complete", lease.body_of(fields, subject, None), subject)
    else:
        run_blocking(lease.posting("complete", fields, subject, encoded, items=items))
    outcome = next((text for field, text in _OUTCOMES.items() if field in fields), "has completed")
    lease.transport.announce(f"{lease.job['agent']} {outcome}:", lease.job["task_id"])


def _succeed(attempt: Attempt, value: object, **fields: object) -> None:
    if isinstance(value, Result):
        given = {"summary": value.summary, "output": value.output, "quality": value.quality}
        fields |= {name: field for name, field in given.items() if field is not None}
        value = value.data
    if isinstance(attempt.context, Context) and attempt.context._turn:
        change = attempt.context._turn.change()
        if attempt.directory and not attempt.lease.is_dry:
            change |= attempt.directory.change_of_turn()
        fields["conversation"] = change
    _complete(attempt, fields, "the result", ("result", _encode_result(value)))


def _encode_result(value: object) -> bytes:
    if isinstance(value, History):
        value = list(value)
    try:
        try:
            encoded = encode_large(value)
        except TypeError:
            encoded = encode_large(to_plain_json(value))
    except Exception as error:
        raise NonRetryableError(f"the result cannot be stored as JSON: {message_of(error)}") from None
    check_size(encoded, "the result")
    return encoded


def _fail(attempt: Attempt, error: BaseException) -> None:
    lease = attempt.lease
    leaves = _leaves(error)
    decisive = min(leaves, key=_precedence)
    if not isinstance(decisive, Cancelled):
        log.warning("agent %s failed on %s", lease.job["agent"], lease.job["task_id"], exc_info=from_user_code(error))
    message = message_of(decisive)
    if not (message and isinstance(decisive, NonRetryableError | RetryLater | Cancelled)):
        message = f"{type(decisive).__name__}: {message}"
    if len(leaves) > 1:
        message += f" (and {len(leaves) - 1} more in the exception group)"
    trace = lease.redact(traceback_of(error))
    failure: dict[str, object] = {
        "message": clean(lease.redact(message), ERROR_BYTES),
        "retry": not isinstance(decisive, NonRetryableError | Cancelled),
        "traceback": clean(trace[-TRACEBACK_CHARACTERS:], 4 * TRACEBACK_CHARACTERS),
    }
    if (delay := _delay(decisive)) is not None:
        failure["retry_after_seconds"] = delay
    if isinstance(decisive, Rejected) and lease.supports_chats:
        failure["rejected"] = True
    with lease.lock:
        if isinstance(decisive, OutcomeUnknown) and attempt.caught.has_unknown_outcome(decisive.checkpoint):
            failure["outcome_unknown"] = decisive.checkpoint
        if isinstance(error, Diverged):
            failure |= {"diverged": True} if lease.reports_divergence else {}
        elif names := attempt.caught.to_forget(error, attempt.history.last_sequence):
            failure["forget"] = names
    is_refusal = lease.backlog is not None and error is lease.backlog.failure
    _complete(attempt, {"error": failure}, "the error", is_refusal=is_refusal)


def _leaves(error: BaseException) -> list[BaseException]:
    return [leaf for member in members_of(error) for leaf in _leaves(member)] or [_unwrapped(error)]


def _unwrapped(error: BaseException) -> BaseException:
    """Frameworks raise an error of their own from that of a tool."""
    cause = error
    for _ in range(MOST_CAUSES):
        if isinstance(cause, NonRetryableError | RetryLater | Cancelled):
            return cause
        cause = cause.__cause__ or cause
    return error


def _precedence(error: BaseException) -> tuple[bool, bool, bool, float, bool]:
    """In a group, an unknown outcome comes first, then an error that forbids a retry, and then the longest delay.

    A cancellation comes last, so that a failed compensation is retried.
    """
    is_retryable = not isinstance(error, NonRetryableError)
    is_known = not isinstance(error, OutcomeUnknown)
    return (
        is_known,
        is_retryable,
        not isinstance(error, RetryLater),
        -(_delay(error) or 0),
        isinstance(error, Cancelled),
    )


def _delay(error: BaseException) -> float | None:
    """Accepts the text of a Retry-After header. With anything that is no duration, the default backoff applies."""
    if not isinstance(error, RetryLater):
        return None
    try:
        given: Any = error.seconds
        seconds = given.total_seconds() if isinstance(given, datetime.timedelta) else float(given)
    except Exception:
        return None
    return None if math.isnan(seconds) else max(0, min(LONGEST_DELAY_SECONDS, seconds))

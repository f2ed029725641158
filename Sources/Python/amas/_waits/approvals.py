"""Requests approvals, and recognises the decided ones in a replay."""

import functools
import json
from collections.abc import Mapping
from typing import Any

from .._backtests.backtest import Backtest
from .._checkpoints import once
from .._checkpoints.attempt import Attempt
from .._checkpoints.holding import Delays
from .._checkpoints.match_checks import check_subject
from .._checkpoints.steps import Steps
from .._checkpoints.store import Store
from .._replay import cancellation
from .._replay.current import is_on_event_loop
from .._replay.history import APPROVAL_PREFIX, NAME_BYTES, invalid_name
from .._replay.matching import Matcher
from .._replay.mismatch import AmbiguousCall
from .._replay.paths import UNKNOWN
from .._replay.tree import Call
from .._transport.lease import checked_json
from ..checkpoint import Checkpoint, RecordedAs
from ..errors import Cancelled, NonRetryableError, Rejected


def request(
    attempt: Attempt,
    steps: Steps,
    name: str,
    subject: str | None,
    details: Mapping[str, object],
    terms: Mapping[str, object],
    site: tuple[str, int],
) -> dict[str, Any]:
    """Returns the granted request, raises `Rejected`, or suspends the attempt. `terms` are further fields."""
    if not name:
        raise invalid_name(name)
    details = json.loads(checked_json(dict(details), f"the approval request {name!r}"))
    branch = attempt.branch()
    once.refuse_inside(attempt, branch, "an approval request")
    if branch.is_in_race:
        attempt.suspend(NonRetryableError("request_approval would stop all contestants of a race; use ctx.approval"))
    # Without a branch only the arguments identify the request, and a subject may change between attempts.
    arguments = (details or subject,) if branch.path == UNKNOWN else (subject, details)
    # An adapter's name for the request has the ID of a tool call. The recorded details are those of the decision.
    kind = f"approval {subject if subject and branch.enclosing_run() else name}"
    recorded_as = RecordedAs(kind, () if details else (subject,))
    call = Call(Checkpoint(name), branch, request, arguments, {}, site, recorded_as=recorded_as)
    attempt.observer.note_call(call, is_request=True)
    if isinstance(steps, Backtest):
        return _granted(call, steps.decision(call, subject, details))
    call.follows_new_work = not details and attempt.guard.follows_new_work(call)
    _name(attempt, call)
    if not details:
        check_subject(attempt, call)
    decision = attempt.history.decisions.get(call.name, {})
    # Compared as text, because True == 1 in Python. The subject is not compared: the cluster may have redacted it.
    if json.dumps(decision.get("details"), sort_keys=True) == json.dumps(details, sort_keys=True):
        attempt.check()
        with attempt.lease.lock:
            attempt.caught.note_value(call)
            is_out_of_order = bool(call.entry and call.entry.identity and call.entry.identity.notes.is_out_of_order)
            attempt.guard.path.note_passed(branch, decision["sequence"], is_out_of_order)
        return _granted(call, decision)
    if attempt.lease.is_cancelling:
        # No user can decide it any more, so a replay also ends up here.
        attempt.check()
        cancellation.note_raised(branch)
        raise Cancelled
    attempt.guard.hold(_clearance(attempt, call, details))
    with attempt.lease.lock:
        if attempt.suspension is None:
            attempt.before_completion = functools.partial(_record_owner, attempt, steps.store, call)
            attempt.stream.end_before_request(call, APPROVAL_PREFIX + call.name)
        attempt.suspend({"approval": {"name": call.name, "subject": subject or call.name, "details": details, **terms}})


def _granted(call: Call, decision: dict[str, Any]) -> dict[str, Any]:
    with call.branch.level.attempt.lease.lock:
        call.precede_later_calls(APPROVAL_PREFIX)
    if "approved_by" not in decision:
        user = None if decision["timed_out"] else decision["rejected_by"]
        raise Rejected(call.name, user, decision["reason"] or "", decision["timed_out"])
    return decision


def _clearance(attempt: Attempt, call: Call, details: Mapping[str, object]) -> Delays:
    may_wait = not is_on_event_loop()
    earlier = attempt.history.open_requests.get(call.name)
    if not earlier:
        yield from attempt.guard.check_new_call(call, may_wait, ends_attempt=True)
    if attempt.dry_replay:
        if earlier and earlier["details"] != details:
            attempt.dry_replay.remark(f"The approval {call.name!r} has other details, and will be requested again.")
        yield from attempt.dry_replay.stop(may_wait)


def _name(attempt: Attempt, call: Call) -> None:
    level = call.branch.level
    try:
        with attempt.lease.lock:
            call.branch.check_not_replaced()
            attempt.stream.note_call(call, is_approval=True)
            # Asking a user again is harmless, unlike running a checkpoint again.
            level.approvals = level.approvals or Matcher(level, attempt.history.requests, guesses_across_branches=False)
            level.approvals.begin(call)
            if not call.name:
                level.approvals.resolve(call, may_wait=False)
            attempt.guard.path.reach(call, is_approval=True)
    except AmbiguousCall as error:
        attempt.suspend(attempt.guard.mismatch(error))


def _record_owner(attempt: Attempt, store: Store, call: Call) -> None:
    """Without this, the first branch to request that name in the replay would get the approval."""
    keeps_items = call.is_inside_unreserved and attempt.stream.outbox
    store.prepare(call)
    name = APPROVAL_PREFIX + call.name
    # After a cancellation, the record also shows that the enclosing checkpoint has begun.
    is_needed = call.branch.level.is_parallel or (
        call.branch.level.call and attempt.lease.job.get("cancel_grace_seconds")
    )
    notes = call.identity.notes
    # With a version, a replay compares the subject, and the request's time bounds its wait for a timeout before it.
    has_notes = notes.is_unwinding or notes.is_out_of_order or notes.version or notes.inputs
    if (is_needed or has_notes or keeps_items) and not call.entry and len(name.encode()) <= NAME_BYTES:
        fields: dict[str, object] = {"name": name, "call": call.identity.to_text(), "value": None}
        attempt.lease.post("checkpoint", fields, f"the approval request {call.name!r}")

"""Refuses a stored checkpoint that another version of the code may have meant for another call."""

from .._digests.fingerprint import MUTATED
from .._replay.stored_calls import StoredCall
from .._replay.tree import Call
from .attempt import Attempt
from .divergence import ADVICE, Diverged, is_in_run


def check_match(attempt: Attempt, call: Call) -> None:
    """Refuses the guesses of the matcher that only hold for unchanged code."""
    guard = attempt.guard
    if call.is_matched_by_chance and guard.has_moved(call.entry):
        problem = (
            f"the replay has diverged: {call.identity.describe()} is in another task or thread than before, and "
            f"cannot tell whether the stored checkpoint {call.name!r} is its own."
        )
        attempt.suspend(Diverged(f"{problem} {ADVICE}"))
    stored = guard.path.stored_call_of(call)
    if stored and stored.identity and guard.is_from_other_version(stored) and _may_be_other_call(attempt, call, stored):
        guard.refuse_match(call, stored, stored.identity)
    if stored and (stored.notes.is_inherited or guard.is_from_other_version(stored)):
        call.identity = call.identity._replace(notes=call.identity.notes._replace(is_inherited=True))


def check_subject(attempt: Attempt, call: Call) -> None:
    """For an approval without details, whose subject is all that a user has seen."""
    guard = attempt.guard
    stored = guard.path.stored_call_of(call, is_approval=True)
    if not stored or not stored.identity or not guard.is_from_other_version(stored):
        return
    if stored.identity.digests.plain != call.identity.digests.plain:
        problem = f"the request at {call.identity.site} has another subject than {stored.describe()}, and no details."
        attempt.suspend(Diverged(f"the replay has diverged: {problem} {ADVICE}"))


def _may_be_other_call(attempt: Attempt, call: Call, stored: StoredCall) -> bool:
    """If the code has lost the original call, the matcher gives its checkpoint to the next call of its name."""
    guard = attempt.guard
    if call.options.may_change or is_in_run(call.branch):
        return False
    if call.is_matched_by_name:
        return True
    if not stored.is_required or stored.is_framework or not stored.identity:
        return False
    if stored.notes.body and stored.notes.body != call.identity.notes.body:
        return True
    # The function's name or incidental data may differ, as long as the calls around it confirm its place.
    is_equal = stored.identity.digests.content in (call.identity.digests.content, MUTATED)
    with attempt.lease.lock:
        if call.identity.notes.body and not stored.notes.code:
            # Of a released lambda, only its line is known. Parallel branches may reach it in another order.
            guard.path.released_lambdas.note_match(call, stored.identity)
            is_equal &= stored.identity.site == call.identity.site
            is_equal &= bool(call.branch.path) or not call.is_beyond(stored.sequence)
        return not is_equal and not guard.path.is_in_place(call, stored)

"""Decides where `Cancelled` is raised: once in each branch, and never in the code that handles it."""

from ..errors import Cancelled
from .history import History
from .tree import Branch, Call, is_compensating

# Stored in place of an error. Unlike an error, it is never forgotten.
STORED: dict[str, object] = {"type": "Cancelled", "message": str(Cancelled()), "task_cancelled": True}


def note_raised(branch: Branch) -> None:
    branch.is_compensating = True
    branch.level.attempt.has_raised_cancelled = True


def interrupt_checkpoint(branch: Branch) -> None:
    """Outside of checkpoints it does nothing, because a replay would not find the place."""
    if branch.level.call and not is_compensating(branch):
        note_raised(branch)
        raise Cancelled


def applies_to(call: Call) -> bool:
    return call.branch.level.attempt.lease.is_cancelling and not call.is_compensation


def replaces(call: Call, history: History) -> bool:
    """A checkpoint that an earlier attempt has begun still runs, so that the agent learns what it must undo."""
    if not applies_to(call):
        return False
    with call.branch.level.attempt.lease.lock:
        has_inner_calls = call.has_key and history.has_calls_inside(call.name)
    return not has_inner_calls and not (call.entry and call.entry.identity and call.entry.identity.is_in_doubt)

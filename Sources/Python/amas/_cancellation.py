"""Decides where `Cancelled` is raised: once in each branch, and never in the code that handles it."""

import asyncio
import sys
from typing import TYPE_CHECKING

from ._exceptions import members_of
from .errors import Cancelled

if TYPE_CHECKING:
    from ._branches import Branch
    from ._call import Call

# Stored in place of an error. Unlike an error, it is never forgotten.
STORED: dict[str, object] = {"type": "Cancelled", "message": str(Cancelled()), "task_cancelled": True}
MOST_CONTEXTS: int = 16


def is_compensating(branch: "Branch") -> bool:
    """Whether the branch, which must be the caller's, has had `Cancelled` or handles that of another branch."""
    attempt = branch.level.attempt
    if attempt.has_raised_cancelled and not branch.is_compensating:
        branch.is_compensating = _stems_from_cancellation(sys.exc_info()[1], MOST_CONTEXTS)
    return branch.is_compensating


def note_raised(branch: "Branch") -> None:
    branch.is_compensating = True
    branch.level.attempt.has_raised_cancelled = True


def interrupt_checkpoint(branch: "Branch") -> None:
    """Outside of checkpoints it does nothing, because a replay would not find the place."""
    if branch.level.call and not is_compensating(branch):
        note_raised(branch)
        raise Cancelled


def applies_to(call: "Call") -> bool:
    return call.branch.level.attempt.lease.is_cancelling and not call.is_compensation


def replaces(call: "Call") -> bool:
    """A checkpoint that an earlier attempt has begun still runs, so that the agent learns what it must undo."""
    if not applies_to(call):
        return False
    attempt = call.branch.level.attempt
    with attempt.lease.lock:
        has_inner_calls = call.has_key and attempt.history.has_calls_inside(call.name)
    return not has_inner_calls and not (call.entry and call.entry.identity and call.entry.identity.is_in_doubt)


def _stems_from_cancellation(error: BaseException | None, depth: int) -> bool:
    """A task group turns the `Cancelled` of one task into a `CancelledError` in the others."""
    if error is None or not depth:
        return False
    if isinstance(error, Cancelled | asyncio.CancelledError):
        return True
    return any(_stems_from_cancellation(other, depth - 1) for other in [error.__context__, *members_of(error)])

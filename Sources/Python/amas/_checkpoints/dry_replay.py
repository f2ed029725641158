"""Ends a dry replay where the stored path ends, and describes what it has checked."""

from typing import NoReturn

from .._replay.tree import Call
from ..errors import Interrupted, NonRetryableError
from .divergence import Guard, GuardedAttempt
from .holding import Delays

MOST_REMARKS: int = 5


class PathEnded(Exception):
    """The suspension of a dry replay that has found no divergence."""


class DryReplay:
    def __init__(self, attempt: GuardedAttempt, guard: Guard) -> None:
        # True once a branch that could not wait was interrupted. The others replay while it unwinds.
        self.has_stopped_branch: bool = False
        self._attempt: GuardedAttempt = attempt
        self._guard: Guard = guard
        self._remarks: list[str] = []

    def remark(self, text: str) -> None:
        """Adds something that the result does not cover."""
        if len(self._remarks) < MOST_REMARKS and text not in self._remarks:
            self._remarks.append(text)

    def stop_before(self, call: Call, may_wait: bool) -> Delays:
        if self._guard.path.has_stored_calls_inside(call):
            self.remark(f"The calls inside the unfinished checkpoint {call.name!r} were not checked.")
        yield from self.stop(may_wait)

    def stop(self, may_wait: bool) -> Delays:
        """Ends the caller's branch with `Interrupted`, and the attempt once the other branches have ended too."""
        if not may_wait:
            self.has_stopped_branch = True
            raise Interrupted("the dry replay has reached the end of the stored path")
        yield from self._guard.await_other_branches()
        self._attempt.suspend(PathEnded())

    def stop_before_model_call(self) -> NoReturn:
        """Blocks. The call's branch is not known, so any remaining stored call may depend on its response."""
        self._guard.hold(self._guard.await_other_branches())
        if not self._guard.is_any_branch_replaying():
            self._attempt.suspend(PathEnded())
        self._attempt.suspend(
            NonRetryableError(
                "the agent makes a model call that has no stored response before it reaches its stored checkpoints. "
                "The request may have changed, or the call needs a checkpoint or replay_model_calls."
            )
        )

    def summary(self) -> str:
        stored_calls = [stored for stored in self._guard.path.stored_calls() if stored.is_required]
        reached = sum(stored.is_reached for stored in stored_calls)
        counts = f"The replay reached {reached} of {len(stored_calls)} stored checkpoints, waits and approvals."
        if left := [repr(stored.name) for stored in stored_calls if not stored.is_reached and not stored.prefix]:
            names = ", ".join(left[:MOST_REMARKS]) + (" and more" if len(left) > MOST_REMARKS else "")
            counts += f" It did not reach {names}; later code that does their work in other calls would repeat it."
        return " ".join([counts, *self._remarks])

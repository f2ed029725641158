"""Fails the step if a thread that has lost a race would take a message from a later wait.

A thread cannot be cancelled, so its wait stays open:

    wait([pool.submit(ctx.receive, "answer"), pool.submit(ctx.delay, 60)], return_when=FIRST_COMPLETED)
    ctx.step("remind", remind)
    ctx.receive("answer")  # the first `receive` would get this message
"""

from typing import NoReturn

from .._checkpoints.attempt import Attempt
from .._replay.tree import Branch, Level
from ..errors import NonRetryableError
from .parking import Wait


class ThreadWaits:
    """The waits for a message that the threads of one attempt make."""

    def __init__(self, attempt: Attempt) -> None:
        self._attempt: Attempt = attempt
        # The latest one of each branch.
        self._latest: dict[Branch, Wait] = {}
        # When the latest wait for each topic began.
        self._begun_at: dict[str, int] = {}

    def note(self, wait: Wait, is_sync: bool) -> None:
        """Takes every wait before it is replayed or stored."""
        if not wait.topics:
            return
        branch = wait.call.branch
        is_new = not wait.call.entry or wait.call.entry.is_pending
        with self._attempt.lease.lock:
            self._begun_at.update(dict.fromkeys(wait.topics, wait.call.started))
            for earlier in self._latest.values() if is_new else ():
                if (topic := _common_topic(earlier, wait.topics)) and _competes(earlier, branch):
                    self._fail(topic)
            if is_sync and any(each.fork for each in branch.lineage()) and not branch.is_in_race:
                self._latest[branch] = wait

    def take_left_inside(self, level: Level) -> list[Wait]:
        """The waits of the threads that a checkpoint's function has returned without."""
        with self._attempt.lease.lock:
            inside = [wait for wait in self._latest.values() if level.root in wait.call.branch.lineage()]
            left = [wait for wait in inside if _is_left(wait, level)]
            for wait in left:
                del self._latest[wait.call.branch]
            return left

    def check_end(self) -> None:
        """The later wait may also be in a thread, as in the next round of a loop."""
        with self._attempt.lease.lock:
            for wait in self._latest.values():
                topic = wait.outcome.get("topic") if wait.outcome and _is_unwanted(wait) else None
                if topic and self._begun_at[topic] > wait.call.started:
                    self._fail(topic)

    def _fail(self, topic: str) -> NoReturn:
        self._attempt.suspend(
            NonRetryableError(
                f"a thread that the agent no longer waits for takes the message on the topic {topic!r} from a later "
                "wait, because a thread cannot be cancelled. Use ctx.race or ctx.select in place of the threads."
            )
        )


def _common_topic(earlier: Wait, topics: list[str]) -> str | None:
    own = [earlier.outcome.get("topic")] if earlier.outcome else earlier.topics
    return next((topic for topic in topics if topic in own), None)


def _competes(earlier: Wait, starter: Branch) -> bool:
    """Whether the branch that has started the thread has gone on without it."""
    thread = earlier.call.branch.timeline_owner
    if thread is starter.timeline_owner or starter.timeline_owner not in thread.lineage():
        return False
    # A plain thread has no future that would show whether the agent still waits for it.
    return _is_unwanted(earlier) or (thread.is_shared and not earlier.call.has_returned)


def _is_left(wait: Wait, level: Level) -> bool:
    branch = wait.call.branch
    if not wait.outcome:
        return not wait.call.has_returned
    return branch.level is level and branch.is_unwanted and branch.last_call is wait.call


def _is_unwanted(wait: Wait) -> bool:
    """A thread that has made a further call has used its message."""
    branch = wait.call.branch
    return branch.last_call is wait.call and any(each.is_unwanted for each in branch.lineage())

"""Keeps a replay from taking a run further than the attempt in which the agent cancelled it.

A replay is faster than the first run, so a timeout or the reader of a stream would otherwise stop it too late.
"""

import contextlib

from .._checkpoints.attempt import Attempt, attempt_of
from .._checkpoints.steps import Steps
from .._replay.entry import Entry
from .._replay.history import ATTACHMENT_PREFIX
from .._replay.identity import digest
from .._replay.tree import Branch, Call
from ..checkpoint import Checkpoint
from ..errors import Error, Interrupted


class Cancellation:
    """It is stored like a cancelled checkpoint, so an attempt that fails because of it forgets it."""

    def __init__(self, steps: Steps, branch: Branch, run: str) -> None:
        # True while the run waits for it.
        self.is_awaited: bool = False
        # True once this attempt has cancelled the run, which may then clean up.
        self.has_arrived: bool = False
        self._steps: Steps = steps
        self._branch: Branch = branch
        self._attempt: Attempt = attempt_of(branch)
        self._run: str = run
        self._name: str = f"{ATTACHMENT_PREFIX}cancellation of {run} {digest(branch.level.prefix)}"
        self._entry: Entry | None = self._attempt.history.attachments.get(self._name)

    @property
    def is_stored(self) -> bool:
        return self._entry is not None

    async def wait(self) -> None:
        """If an earlier attempt has cancelled the run, waits until this one does, or fails the attempt."""
        if self._entry and not self.has_arrived:
            self.is_awaited = True
            try:
                await self._steps.await_cancellation(self._call(), self._entry, self._entry.attribute("seconds"))
            finally:
                self.is_awaited = False
                self.has_arrived = True

    def store(self) -> None:
        if call := self._call_to_store():
            self._write(call)

    async def store_async(self) -> None:
        if call := self._call_to_store():
            await self._steps.in_thread(call, self._write, call)

    def _call_to_store(self) -> Call | None:
        """None if it is stored already, or if the end of the attempt or of an outer checkpoint has caused it."""
        attempt = self._attempt
        if not self._run or attempt.suspension is not None or attempt.is_closed or attempt.lease.is_cancelling:
            return None
        if attempt.lease.is_dry or not self._branch.level.is_open:
            return None
        if any(outer.is_cancelled for outer in self._branch.enclosing_calls()):
            return None
        call = self._call()
        with attempt.lease.lock:
            if self._entry:
                attempt.caught.note_error(call, Error("the agent has cancelled the run"), self._entry.sequence)
                return None
            # The agent may fail meanwhile. Its attempt must wait for the write in order to forget it.
            attempt.running.add(call)
        return call

    def _write(self, call: Call) -> None:
        try:
            # The caller is handling the cancellation, and the agent's next call notices a lost lease.
            with contextlib.suppress(Interrupted):
                self._steps.store.save_abandonment(call)
        finally:
            with self._attempt.lease.lock:
                self._attempt.running.discard(call)

    def _call(self) -> Call:
        call = Call(Checkpoint(self._name), self._branch, Cancellation, (), {}, (__file__, 0))
        call.name = self._name
        call.started_seconds = self._attempt.lease.elapsed()
        return call

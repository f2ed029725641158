"""Tells a cancellation that another branch's error has caused from one that the agent has chosen, such as a timeout."""

import asyncio

from ..errors import Cancelled

# Task groups and frameworks cancel the other branches within this many iterations of the event loop.
LOOP_ITERATIONS: int = 50


class SpreadingFailures:
    def __init__(self) -> None:
        self._iterations_left: dict[asyncio.AbstractEventLoop, int] = {}

    @property
    def may_have_cancelled(self) -> bool:
        return asyncio.get_running_loop() in self._iterations_left

    def note(self, error: BaseException | None) -> None:
        """Called on the event loop when an error leaves a checkpoint or a task."""
        if not isinstance(error, Exception | Cancelled):
            return
        if isinstance(error.__cause__ or error.__context__, asyncio.CancelledError):
            # A timeout is the result of a cancellation, and others may expire at the same moment.
            return
        loop = asyncio.get_running_loop()
        if loop not in self._iterations_left:
            loop.call_soon(self._count_down, loop)
        self._iterations_left[loop] = LOOP_ITERATIONS

    def _count_down(self, loop: asyncio.AbstractEventLoop) -> None:
        self._iterations_left[loop] -= 1
        if self._iterations_left[loop]:
            loop.call_soon(self._count_down, loop)
        else:
            del self._iterations_left[loop]

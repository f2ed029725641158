"""Holds a branch back while the others replay."""

import asyncio
import time
from collections.abc import Generator
from contextlib import closing

from .._replay.current import Inside
from .._replay.stored_path import StoredPath
from .activity import Activity, current_runner

FIRST_POLL_SECONDS: float = 0.002
LAST_POLL_SECONDS: float = 0.05
# Thousands of waiting calls must not fill the event loop with their checks.
CALLS_PER_POLL: int = 100
Delays = Generator[float, None, None]


class Stall:
    """Adds up one call's delays since the replay last got further. Unlike a clock, it ignores a paused process."""

    def __init__(self, path: StoredPath, activity: Activity) -> None:
        self._path: StoredPath = path
        self._activity: Activity = activity
        self._progress: int = path.progress
        self._seconds: float = 0
        self._delay: float = FIRST_POLL_SECONDS

    @property
    def seconds(self) -> float:
        return self._seconds if self._progress == self._path.progress else 0

    @property
    def has_begun(self) -> bool:
        """By now, every other waiting call has looked at the same state."""
        return self.seconds > 2 * self._longest_delay()

    def next_delay(self) -> float:
        delay = self._delay
        self._delay = min(2 * delay, self._longest_delay())
        self._seconds = self.seconds + delay
        self._progress = self._path.progress
        return delay

    def _longest_delay(self) -> float:
        return LAST_POLL_SECONDS * (1 + self._activity.idle_count // CALLS_PER_POLL)


def hold(activity: Activity, delays: Delays) -> None:
    with closing(delays):
        if (first := next(delays, None)) is not None:
            with activity.idle(current_runner()):
                time.sleep(first)
                for delay in delays:
                    time.sleep(delay)


async def hold_async(activity: Activity, delays: Delays) -> None:
    with closing(delays):
        if (first := next(delays, None)) is not None:
            with activity.idle(current_runner()):
                await _sleep_unobserved(first)
                for delay in delays:
                    await _sleep_unobserved(delay)


async def _sleep_unobserved(seconds: float) -> None:
    """The timer is outside the agent's context, so that it does not count as the agent's own."""
    loop = asyncio.get_running_loop()
    woken = asyncio.Event()
    with Inside(None):
        loop.call_later(seconds, woken.set)
    await woken.wait()

"""Gives the races and timeouts of a backtest their recorded outcomes, without their recorded durations."""

import asyncio
import time
from collections.abc import Iterable
from typing import Any

from .._checkpoints.activity import current_runner
from .._checkpoints.attempt import Attempt
from .._checkpoints.holding import Delays
from .._replay.current import is_on_event_loop
from .._replay.identity import Ticket
from .._replay.order import Order
from .._replay.tree import Call

POLL_SECONDS: float = 0.05
# How long the agent must have made no call before its timers are expired.
QUIET_SECONDS: float = 0.25
# How long a loser waits for an agent that works or sleeps outside of checkpoints.
STALL_SECONDS: float = 20
# How long calls wait for a read-only function that had returned before them. It may need a lock that they hold.
TURN_SECONDS: float = 60


class RecordedOrder(Order):
    """A function that runs again is slower than the records beside it, but keeps its place."""

    def __init__(self, tickets: Iterable[Ticket], attempt: Attempt) -> None:
        super().__init__(tickets)
        self._attempt: Attempt = attempt
        self._unclaimed: set[Ticket] = set(self._tickets)

    def claim(self, ticket: Ticket | None) -> Ticket | None:
        """Returns a ticket of this level only once. The caller holds the attempt's lock."""
        if ticket is None or ticket not in self._unclaimed:
            return None
        self._unclaimed.remove(ticket)
        return ticket

    def _longest_stall(self) -> float:
        if self._attempt.suspension is not None:
            return 0
        is_running = any(call.identity.ticket == self._tickets[self._next] for call in self._attempt.running.copy())
        return TURN_SECONDS if is_running else super()._longest_stall()


class Losers:
    """The calls that had no outcome in the record, and wait for the agent to cancel them again."""

    def __init__(self, attempt: Attempt) -> None:
        self._attempt: Attempt = attempt
        self._waiting: set[Call] = set()
        self._expired_at: float = 0

    def wait(self, call: Call, seconds: float) -> Delays:
        """Ends if the agent is not going to cancel the call. In the record it did so within `seconds`."""
        self._waiting.add(call)
        try:
            while True:
                calls = self._attempt.calls
                for delay in self._wait_in_quiet(call, seconds):
                    yield delay
                    self._attempt.check()
                    if calls != self._attempt.calls or self._is_working():
                        break
                else:
                    return
        finally:
            self._waiting.discard(call)

    def _wait_in_quiet(self, call: Call, seconds: float) -> Delays:
        yield from _polls(QUIET_SECONDS)
        for timer in self._timers(call, seconds):
            # The agent reacts to one timer before the next expires.
            while time.monotonic() < self._expired_at + POLL_SECONDS:
                yield POLL_SECONDS
            self._expire(timer)
            yield from _polls(QUIET_SECONDS)
        for delay in _polls(STALL_SECONDS):
            if self._attempt.activity.is_idle(current_runner()):
                return
            yield delay

    def _is_working(self) -> bool:
        enclosing = {outer for call in self._waiting.copy() for outer in call.branch.enclosing_calls()}
        return bool(self._attempt.running.copy() - enclosing or self._attempt.model_calls.unfinished)

    def _timers(self, call: Call, seconds: float) -> list[asyncio.TimerHandle]:
        """Those that are short enough to have cancelled the call, starting with the ones around it."""
        if not is_on_event_loop():
            return []
        loop = asyncio.get_running_loop()
        lineage = call.branch.lineage()
        timers = sorted(self._attempt.activity.timers(loop), key=lambda pair: (pair[1] not in lineage, pair[0].when()))
        return [timer for timer, _ in timers if timer.when() <= loop.time() + seconds]

    def _expire(self, timer: Any) -> None:
        loop = asyncio.get_running_loop()
        if not timer.cancelled() and timer.when() > loop.time():
            self._expired_at = time.monotonic()
            loop.call_soon(timer._callback, *timer._args, context=timer._context)
            timer.cancel()


def _polls(seconds: float) -> list[float]:
    """Unlike a clock, counted delays ignore a paused process."""
    return [POLL_SECONDS] * round(seconds / POLL_SECONDS)

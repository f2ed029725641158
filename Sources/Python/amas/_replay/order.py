"""Lets parallel checkpoints return in the same order in every attempt, so that a race has the same winner."""

import asyncio
import contextlib
import threading
import time
from collections.abc import Callable, Iterable

from .identity import Ticket

# How long the calls wait for an earlier one that does not come, for example because the code has changed.
FIRST_STALL_SECONDS: float = 2
LATER_STALL_SECONDS: float = 0.1
CALLS_PER_CHECK: int = 50
# How long the agent gets to react to one value before it receives the next.
LOOP_ITERATIONS: int = 12
THREAD_SECONDS: float = 0.003


class Order:
    """The calls of one level: first the stored ones, then the new ones as their functions finish."""

    def __init__(self, stored: Iterable[Ticket]) -> None:
        self._lock: threading.Lock = threading.Lock()
        self._tickets: list[Ticket] = sorted(stored)
        self._next: int = 0
        self._outstanding: set[Ticket] = set(self._tickets)
        self._waiting: dict[Ticket, Callable[[], object]] = {}
        self._moved_at: float = time.monotonic()
        self._stall_seconds: float = FIRST_STALL_SECONDS

    def append(self, ticket: Ticket) -> None:
        with self._lock:
            self._tickets.append(ticket)
            self._outstanding.add(ticket)

    def wait(self, ticket: Ticket, yields: bool) -> None:
        """With `yields`, the other threads first get time to react to the previous value."""
        turn = threading.Event()
        if not self._join(ticket, turn.set):
            while not turn.wait(LATER_STALL_SECONDS):
                self._skip_if_stalled()
        if yields:
            time.sleep(THREAD_SECONDS)

    async def wait_async(self, ticket: Ticket) -> None:
        loop = asyncio.get_running_loop()
        turn: asyncio.Future[None] = loop.create_future()

        def wake() -> None:
            # The loop of a sync agent may have been closed.
            with contextlib.suppress(RuntimeError):
                loop.call_soon_threadsafe(turn.set_result, None)

        if not self._join(ticket, wake):
            while not (await asyncio.wait([turn], timeout=self._check_interval()))[0]:
                self._skip_if_stalled()
        for _ in range(LOOP_ITERATIONS):
            await asyncio.sleep(0)

    def finish(self, ticket: Ticket) -> None:
        with self._lock:
            self._outstanding.discard(ticket)
            self._waiting.pop(ticket, None)
            self._advance()

    def _check_interval(self) -> float:
        """Thousands of waiting calls must not fill the event loop with their checks."""
        return LATER_STALL_SECONDS * (1 + len(self._waiting) // CALLS_PER_CHECK)

    def _join(self, ticket: Ticket, wake: Callable[[], object]) -> bool:
        """Returns true if it is the ticket's turn, or if its turn was skipped."""
        with self._lock:
            if ticket not in self._outstanding or self._tickets[self._next] == ticket:
                self._moved_at = time.monotonic()
                return True
            if not self._waiting:
                self._moved_at = time.monotonic()
            self._waiting[ticket] = wake
            return False

    def _advance(self) -> None:
        while self._next < len(self._tickets) and self._tickets[self._next] not in self._outstanding:
            self._next += 1
            self._moved_at = time.monotonic()
        if self._next < len(self._tickets) and (wake := self._waiting.pop(self._tickets[self._next], None)):
            wake()

    def _longest_stall(self) -> float:
        return self._stall_seconds

    def _skip_if_stalled(self) -> None:
        with self._lock:
            if not self._waiting or time.monotonic() - self._moved_at < self._longest_stall():
                return
            self._stall_seconds = LATER_STALL_SECONDS
            while self._tickets[self._next] not in self._waiting:
                self._outstanding.discard(self._tickets[self._next])
                self._next += 1
            self._moved_at = time.monotonic()
            self._advance()

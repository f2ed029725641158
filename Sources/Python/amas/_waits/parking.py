"""Keeps the pending waits of an attempt in memory, and suspends the attempt when it has nothing else to do."""

import asyncio
import contextlib
import math
import threading
import time
from collections import deque
from collections.abc import Callable
from concurrent.futures import Future, InvalidStateError
from dataclasses import dataclass, field
from typing import Any

from .._checkpoints.activity import current_runner
from .._checkpoints.attempt import RELEASE, Attempt
from .._replay.current import Inside
from .._replay.tree import Call
from .._transport.endpoints import log
from ..errors import Error, Interrupted, NonRetryableError

# What one completion can name.
MOST_WAITS: int = 1_000
# Each has a thread and a connection. Further waits take turns.
MOST_POLLS: int = 32
LONG_POLL_SECONDS: int = 1
# A node that has too many waiting requests responds at once.
SHORTEST_POLL_SECONDS: float = 0.2
FIRST_REVIEW_SECONDS: float = 0.005
LAST_REVIEW_SECONDS: float = 0.25
# How long branches that work outside of checkpoints keep the slot of an agent that waits.
BUSY_SECONDS: float = 1
# A branch that has not moved for this long is taken to wait for the others, such as the reader of a queue.
STILL_SECONDS: float = 600
# A replay's time grows with the calls before it, so an agent stays in memory for `idle_seconds` per this many calls.
CALLS_PER_IDLE_PERIOD: int = 100
MOST_IDLE_PERIODS: int = 60


@dataclass(eq=False)
class Wait:
    call: Call
    # The fields of the protocol's `wait` call that say what ends it.
    conditions: dict[str, Any]
    deadline: float = math.inf
    outcome: dict[str, Any] | None = None
    # Whether the entry that sends a message may store it as the outcome.
    receives: bool = False
    # True once the agent has cancelled the call.
    is_abandoned: bool = False
    # Held during a request that stores something under the wait's name.
    writing: threading.Lock = field(default_factory=threading.Lock)

    @property
    def topics(self) -> list[str]:
        return list(self.conditions.get("topics", ()))

    @property
    def is_delay(self) -> bool:
        return self.conditions.keys() <= {"seconds", "until"}


class Parked:
    """One stay of a wait in memory, until it may be ready."""

    def __init__(self, wait: Wait) -> None:
        self.wait: Wait = wait
        self.runner: object = current_runner()
        self.woken: Future[None] = Future()
        self.awaitable: asyncio.Future[None] | None = None

    @property
    def is_over(self) -> bool:
        return self.woken.done() or bool(self.awaitable and self.awaitable.done())

    def wake(self) -> None:
        with contextlib.suppress(InvalidStateError):
            self.woken.set_result(None)


class Parking:
    def __init__(self, attempt: Attempt, is_ready: Callable[[Wait, int], bool], has_unread: Callable[[Wait], bool]):
        """`is_ready` asks the cluster, and blocks for up to the given seconds."""
        self._attempt: Attempt = attempt
        self._is_ready: Callable[[Wait, int], bool] = is_ready
        self._has_unread: Callable[[Wait], bool] = has_unread
        self._parked: set[Parked] = set()
        self._unpolled: deque[Parked] = deque()
        self._polls: int = 0
        self._is_watched: bool = False
        self._is_blocked: bool = False
        self._version: int = 0
        self._moved_at: float = 0
        self._positions: set[object] = set()

    def names(self) -> list[str]:
        with self._attempt.lease.lock:
            return sorted(parked.wait.call.name for parked in self._parked)

    def park(self, wait: Wait) -> None:
        """Returns when the wait may be ready. Raises `Interrupted` if the attempt ends first."""
        parked = Parked(wait)
        try:
            self._enter(parked)
            with self._attempt.activity.idle(parked.runner):
                parked.woken.result()
        finally:
            self._leave(parked)
        self._check()

    async def park_async(self, wait: Wait) -> None:
        parked = Parked(wait)
        parked.awaitable = asyncio.wrap_future(parked.woken)
        try:
            self._enter(parked)
            with self._attempt.activity.idle(parked.runner):
                await parked.awaitable
        finally:
            self._leave(parked)
        self._check()

    def wake_receivers(self) -> None:
        """Called when a message was put back, or a wait was given up. The caller holds the attempt's lock."""
        for parked in self._parked:
            if parked.wait.is_abandoned or self._has_unread(parked.wait):
                parked.wake()

    @property
    def _is_ending(self) -> bool:
        return self._attempt.suspension is not None or self._attempt.lease.ended.is_set()

    def _check(self) -> None:
        if self._is_ending:
            self._attempt.interrupt()

    def _enter(self, parked: Parked) -> None:
        attempt = self._attempt
        with attempt.lease.lock:
            if parked.wait.is_abandoned or self._has_unread(parked.wait):
                parked.wake()
                return
            if len(self._parked) >= MOST_WAITS:
                problem = f"the agent has more than {MOST_WAITS} waits at once; pass many children to one ctx.join"
                attempt.suspend(NonRetryableError(problem))
            self._parked.add(parked)
            self._attempt.note_work()
            if attempt.activity.is_sequential:
                self._review()
            self._check()
            self._unpolled.append(parked)
            if self._polls < MOST_POLLS:
                self._start("amas-poll", self._poll)
                self._polls += 1
            if not self._is_watched:
                self._start("amas-wait", self._watch)
                self._is_watched = True

    def _leave(self, parked: Parked) -> None:
        with self._attempt.lease.lock:
            parked.wake()
            self._parked.discard(parked)
            self._attempt.note_work()

    def _start(self, name: str, body: Callable[[], None]) -> None:
        def guarded() -> None:
            try:
                body()
            except Exception as error:
                log.exception("cannot watch the waits of %s", self._attempt.lease.job["task_id"])
                self._attempt.begin_suspension(error)
                self._wake_all()

        with Inside(None):
            threading.Thread(target=guarded, name=name, daemon=True).start()

    def _wake_all(self) -> None:
        with self._attempt.lease.lock:
            for parked in self._parked:
                parked.wake()

    def _poll(self) -> None:
        lease = self._attempt.lease
        while parked := self._next_to_poll():
            earliest = time.monotonic() + SHORTEST_POLL_SECONDS
            try:
                is_ready = self._is_ready(parked.wait, LONG_POLL_SECONDS)
            except (Interrupted, Error, NonRetryableError):
                # The wait's own request reports it.
                is_ready = True
            if is_ready:
                self._wake_with_slot(parked)
            elif not parked.is_over:
                lease.ended.wait(earliest - time.monotonic())
                self._unpolled.append(parked)

    def _next_to_poll(self) -> Parked | None:
        with self._attempt.lease.lock:
            while self._unpolled and not self._is_ending:
                parked = self._unpolled.popleft()
                if not parked.is_over:
                    return parked
            self._polls -= 1
            return None

    def _wake_with_slot(self, parked: Parked) -> None:
        attempt = self._attempt
        while not parked.is_over:
            attempt.slots.acquire(attempt.lease)
            with attempt.lease.lock:
                # A review may have given the slot up again.
                if self._is_ending or attempt.slots.is_held_by(attempt.lease):
                    parked.wake()

    def _watch(self) -> None:
        lease = self._attempt.lease
        while True:
            # The other branches usually block soon after a wait has begun, or not for a long time.
            age = time.monotonic() - self._attempt.worked_at
            is_busy = bool(self._attempt.running) and not self._is_blocked
            lease.ended.wait(min(max(age, FIRST_REVIEW_SECONDS * (10 if is_busy else 1)), LAST_REVIEW_SECONDS))
            with lease.lock:
                if self._parked and not self._is_ending:
                    self._review()
                if self._is_ending or not self._parked:
                    self._wake_all()
                    self._is_watched = False
                    return

    def _review(self) -> None:
        """Gives up the slot, or suspends the attempt. The caller holds the attempt's lock."""
        attempt = self._attempt
        enclosing = {call for parked in self._parked for call in parked.wait.call.branch.enclosing_calls()}
        if attempt.lease.should_release:
            attempt.begin_suspension(RELEASE)
        elif not attempt.running <= enclosing or attempt.model_calls.unfinished:
            self._attempt.note_work()
        elif self._observe_blocked():
            if self._is_worth_keeping():
                attempt.slots.vacate(attempt.lease)
            else:
                attempt.begin_suspension({"wait": self.names()})
        elif time.monotonic() > self._attempt.worked_at + BUSY_SECONDS and not self._has_woken():
            attempt.slots.vacate(attempt.lease)
            if self._still_seconds() > (attempt.settle_seconds if attempt.slots.is_full else STILL_SECONDS):
                attempt.begin_suspension({"wait": self.names()})

    def _has_woken(self) -> bool:
        return any(parked.is_over for parked in self._parked)

    def _observe_blocked(self) -> bool:
        activity = self._attempt.activity
        if not self._is_blocked or self._version != activity.version:
            self._version = activity.version
            runners = {parked.runner for parked in self._parked}
            # The tasks run meanwhile. One that moves without changing the version is seen by the second pass.
            self._is_blocked = activity.is_blocked(runners) and activity.is_blocked(runners)
        return self._is_blocked and not self._has_woken() and self._version == activity.version

    def _is_worth_keeping(self) -> bool:
        slots = self._attempt.slots
        periods = min(max(1, self._attempt.calls / CALLS_PER_IDLE_PERIOD), MOST_IDLE_PERIODS)
        limit = self._attempt.worked_at + periods * slots.idle_seconds
        if time.monotonic() >= limit or (slots.is_crowded and slots.is_held_by(self._attempt.lease)):
            return False
        return any(not parked.wait.is_delay or parked.wait.deadline < limit for parked in self._parked)

    def _still_seconds(self) -> float:
        activity = self._attempt.activity
        positions = activity.positions()
        if positions != self._positions or activity.has_timer():
            self._positions = positions
            self._moved_at = time.monotonic()
        return time.monotonic() - max(self._moved_at, self._attempt.worked_at)

"""Limits how many agents of a worker run at once. An agent that waits in memory gives up its slot."""

import threading
from collections.abc import Callable

from .._transport.lease import Lease

# One heartbeat renews this many.
MOST_LEASES: int = 1_024
# With more waiting agents than this in memory, the next one is suspended at once.
MOST_IDLE: int = 256
LEASE_CHECK_SECONDS: float = 0.25


class Slots:
    def __init__(self, count: int, idle_seconds: float, on_vacancy: Callable[[], object]) -> None:
        self.count: int = count
        # How long an agent that only waits stays in memory.
        self.idle_seconds: float = idle_seconds
        self._on_vacancy: Callable[[], object] = on_vacancy
        self._changed: threading.Condition = threading.Condition()
        self._running: set[Lease] = set()
        # The leases that neither have a slot nor want one.
        self._waiting: set[Lease] = set()

    @property
    def is_full(self) -> bool:
        """Whether the waiting agents keep the worker from using all its slots."""
        return len(self._waiting) + self.count > MOST_LEASES

    @property
    def is_crowded(self) -> bool:
        return len(self._waiting) >= min(MOST_IDLE, MOST_LEASES - self.count)

    def claimable(self, leases: int) -> int:
        """How many more steps a worker with this many leases may claim."""
        return max(0, min(self.count + len(self._waiting), MOST_LEASES) - leases)

    def is_held_by(self, lease: Lease) -> bool:
        return lease in self._running

    def acquire(self, lease: Lease) -> None:
        """Blocks until the lease has a slot or has ended."""
        with self._changed:
            self._waiting.discard(lease)
            while len(self._running) >= self.count and lease not in self._running and not lease.ended.is_set():
                self._changed.wait(LEASE_CHECK_SECONDS)
            self.occupy(lease)

    def occupy(self, lease: Lease) -> None:
        """Counts an agent that is already running, even if no slot is free."""
        with self._changed:
            if not lease.ended.is_set():
                self._waiting.discard(lease)
                self._running.add(lease)

    def vacate(self, lease: Lease) -> None:
        with self._changed:
            if lease not in self._running:
                return
            self._running.remove(lease)
            self._waiting.add(lease)
            self._changed.notify()
        self._on_vacancy()

    def remove(self, lease: Lease) -> None:
        """The lease must have ended."""
        with self._changed:
            self._running.discard(lease)
            self._waiting.discard(lease)
            self._changed.notify()

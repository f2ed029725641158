"""Lets parallel waits take their outcomes in the order in which they became ready.

After an outage a worker finds several waits ready at once. A message that came after a delay had ended must still lose
a race against that delay.
"""

import contextlib
import math
import threading
import time
from collections.abc import Iterator
from concurrent.futures import Future
from dataclasses import dataclass, field

# An earlier wait normally ends within one request. It may instead be held behind other polls.
LONGEST_HOLD_SECONDS: float = 5
UNKNOWN: float = -math.inf


@dataclass
class _Place:
    ready_at: float
    moved: Future[None] = field(default_factory=Future)


class Readiness:
    def __init__(self) -> None:
        self._places: dict[object, _Place] = {}
        self._lock: threading.Lock = threading.Lock()

    @contextlib.contextmanager
    def opened(self, wait: object) -> Iterator[None]:
        """Until the cluster has responded, the wait may be the earliest."""
        with self._lock:
            self._places[wait] = _Place(UNKNOWN)
        try:
            yield
        finally:
            with self._lock:
                self._places.pop(wait).moved.set_result(None)

    def note(self, wait: object, ready_at: float | None) -> None:
        """Takes the `ready_epoch_seconds` of a response."""
        moment = math.inf if ready_at is None else ready_at
        with self._lock:
            place = self._places.get(wait)
            if place and place.ready_at != moment:
                self._places[wait] = _Place(moment)
                place.moved.set_result(None)

    def earlier(self, wait: object) -> Iterator[tuple[Future[None], float]]:
        """Yields what the wait must let pass first, each with the seconds that it may still wait for that."""
        end = time.monotonic() + LONGEST_HOLD_SECONDS
        while (place := self._place_before(wait)) and (seconds := end - time.monotonic()) > 0:
            yield place.moved, seconds

    def _place_before(self, wait: object) -> _Place | None:
        with self._lock:
            own = self._places[wait].ready_at
            if own == math.inf:
                return None
            # Waiting for the nearest one wakes each wait only once.
            earlier = (place for place in reversed(self._places.values()) if place.ready_at < own)
            return max(earlier, key=lambda place: place.ready_at, default=None)

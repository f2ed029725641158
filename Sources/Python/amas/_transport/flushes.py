"""Sends the calls of all of a worker's leases in flushes of protocol 3. A lone call is sent by its own thread."""

import contextlib
import math
import threading
import time
from collections import deque
from collections.abc import Callable, Generator
from typing import Any, Protocol, TypeVar, cast

from ..errors import Error
from .endpoints import Transport, log

Value = TypeVar("Value")
FLUSHED_CALLS: frozenset[str] = frozenset({"checkpoint", "spawn", "send", "wait", "complete"})
# A larger body is sent alone, so that it delays no other.
LARGEST_BODY_BYTES: int = 32 << 10
FLUSH_BYTES: int = 256 << 10
FLUSH_OPERATIONS: int = 128
# Calls collect while a flush is in flight, until it takes several times as long as the recent ones. With a fixed
# delay, a busy cluster would get smaller flushes just when it needs larger ones.
OVERTAKE_FACTOR: int = 3
SHORTEST_OVERTAKE_SECONDS: float = 0.1
LONGEST_OVERTAKE_SECONDS: float = 2
# Each call adds this to the timeout of its flush, and a tenth of it to the time before that is overtaken.
CALL_ALLOWANCE_SECONDS: float = 0.05
MOST_SENDERS: int = 8
IDLE_SECONDS: float = 5
# After a flush of this many calls, the next one is expected within the time.
CROWDED_CALLS: int = 4
CROWDED_SECONDS: float = 0.005


class Claimant(Protocol):
    """Lets a flush also ask for steps."""

    def begin_flush(self, freed_slots: int) -> bytes | None:
        """The body of a claim, which `end_flush` must follow."""

    def end_flush(self, jobs: list[dict[str, Any]]) -> None: ...


class Operation:
    """One call, after the stream writes that must precede it."""

    __slots__ = ("count", "encoded", "flusher", "frees_slot", "on_done", "results")

    def __init__(self, flusher: "Flusher", call: str, body: bytes, writes: bytes, frees_slot: bool) -> None:
        emit = b'{"emit":{"writes":[%b]}},' % writes if writes else b""
        self.flusher: Flusher = flusher
        self.encoded: bytes = b'%b{"%b":%b}' % (emit, call.encode(), body)
        self.count: int = 2 if writes else 1
        self.frees_slot: bool = frees_slot
        # Stays empty if the whole flush has failed.
        self.results: list[dict[str, Any]] = []
        self.on_done: Callable[[], object] | None = None

    @property
    def has_succeeded(self) -> bool:
        return bool(self.results) and self.results[-1]["status"] < 300


# Work that sync and async callers share. It yields each operation that it waits for, and None before it blocks.
Writing = Generator[Operation | None, None, Value]


def run_blocking(writing: Writing[Value]) -> Value:
    while True:
        try:
            operation = next(writing)
        except StopIteration as end:
            return cast(Value, end.value)
        if operation:
            operation.flusher.run(operation)


class Flusher:
    def __init__(
        self,
        transport: Transport,
        claimant: Claimant,
        start_thread: Callable[[Callable[[], None]], object],
        timeout: float,
    ) -> None:
        self._transport: Transport = transport
        self._claimant: Claimant = claimant
        self._start_thread: Callable[[Callable[[], None]], object] = start_thread
        self._timeout: float = timeout
        self._lock: threading.RLock = threading.RLock()
        self._changed: threading.Condition = threading.Condition(self._lock)
        self._drained: threading.Condition = threading.Condition(self._lock)
        self._queue: deque[Operation] = deque()
        # The newest flush, while it is in flight. An older one has been overtaken, and holds nothing back.
        self._flight: list[Operation] | None = None
        self._overtaken_at: float = 0
        self._ended_at: float = 0
        self._recent_sizes: deque[int] = deque([0], maxlen=3)
        self._recent_seconds: deque[float] = deque([0], maxlen=3)
        self._senders: int = 0
        self._free_senders: int = 0
        self._is_closed: bool = False

    @property
    def is_crowded(self) -> bool:
        """Whether flushes follow each other closely, so that a claim can wait for the next one."""
        with self._lock:
            if max(self._recent_sizes) < CROWDED_CALLS:
                return False
            return bool(self._queue) or self._delay() > 0 or time.monotonic() < self._ended_at + CROWDED_SECONDS

    def await_pause(self) -> None:
        """Returns when `is_crowded` may have changed."""
        with self._lock:
            if self._flight or self._queue:
                self._drained.wait(SHORTEST_OVERTAKE_SECONDS)
        time.sleep(CROWDED_SECONDS)

    def run(self, operation: Operation) -> None:
        """Blocks until the operation has its results, or its flush has failed."""
        batch = [operation]
        with self._lock:
            if is_alone := not (self._flight or self._queue or self.is_crowded):
                self._begin(batch)
        if is_alone:
            self._send(batch, is_sender=False)
            return
        done = threading.Lock()
        done.acquire()
        self.submit(operation, done.release)
        done.acquire()

    def submit(self, operation: Operation, on_done: Callable[[], object]) -> None:
        """Does not block, and neither may `on_done`."""
        operation.on_done = on_done
        with self._lock:
            if not self._queue:
                self._wake_sender()
            self._queue.append(operation)

    def close(self) -> None:
        with self._lock:
            self._is_closed = True
            self._changed.notify_all()

    def _delay(self) -> float:
        return self._overtaken_at - time.monotonic() if self._flight else -math.inf

    def _begin(self, batch: list[Operation]) -> None:
        self._flight = batch
        seconds = OVERTAKE_FACTOR * max(self._recent_seconds) + len(batch) * CALL_ALLOWANCE_SECONDS / 10
        self._overtaken_at = time.monotonic() + min(max(seconds, SHORTEST_OVERTAKE_SECONDS), LONGEST_OVERTAKE_SECONDS)
        self._recent_sizes.append(len(batch))

    def _wake_sender(self) -> None:
        if self._free_senders:
            self._changed.notify()
        elif self._senders < MOST_SENDERS:
            self._start_thread(self._serve)
            self._senders += 1
            self._free_senders += 1

    def _serve(self) -> None:
        while batch := self._next_batch():
            self._send(batch, is_sender=True)

    def _next_batch(self) -> list[Operation]:
        """Empty if the thread is no longer needed."""
        with self._lock:
            while not self._queue or self._delay() > 0:
                if self._queue:
                    self._changed.wait(self._delay())
                elif self._is_closed or not (self._changed.wait(IDLE_SECONDS) or self._queue):
                    self._senders -= 1
                    self._free_senders -= 1
                    return []
            self._free_senders -= 1
            batch = []
            size = count = 0
            while self._queue and size < FLUSH_BYTES and count + self._queue[0].count <= FLUSH_OPERATIONS:
                batch.append(self._queue.popleft())
                size += len(batch[-1].encoded)
                count += batch[-1].count
            self._begin(batch)
            if self._queue:
                # Without another thread, this one sends the rest.
                with contextlib.suppress(RuntimeError):
                    self._wake_sender()
            return batch

    def _send(self, batch: list[Operation], is_sender: bool) -> None:
        claim = self._claimant.begin_flush(sum(operation.frees_slot for operation in batch))
        jobs: list[dict[str, Any]] = []
        start = time.monotonic()
        try:
            jobs = self._exchange(batch, claim)
        except (Error, ValueError, LookupError, TypeError) as error:
            # Each call is then repeated alone, with its own error and its own retries.
            log.debug("a flush failed: %s", error)
        finally:
            for operation in batch:
                if operation.on_done:
                    operation.on_done()
            with self._lock:
                self._recent_seconds.append(time.monotonic() - start)
                if self._flight is batch:
                    self._flight = None
                    self._ended_at = time.monotonic()
                if not self._queue:
                    self._drained.notify()
                if is_sender:
                    self._free_senders += 1
                elif self._queue:
                    self._changed.notify()
            if claim:
                self._claimant.end_flush(jobs)

    def _exchange(self, batch: list[Operation], claim: bytes | None) -> list[dict[str, Any]]:
        """Returns the jobs of the claim."""
        operations = b",".join(operation.encoded for operation in batch)
        body = b'{"operations":[%b]%b}' % (operations, b',"claim":' + claim if claim else b"")
        timeout = self._timeout + len(batch) * CALL_ALLOWANCE_SECONDS
        reply = self._transport.call("POST", "/work/flush", body, timeout=timeout, retry=lambda: False)
        start = 0
        for operation in batch:
            operation.results = reply["results"][start : start + operation.count]
            start += operation.count
        return list(reply["claim"]["body"]["jobs"]) if claim and reply["claim"]["status"] == 200 else []

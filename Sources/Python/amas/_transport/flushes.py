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


class Preceding(Protocol):
    """Writes of a lease that must be applied before each of its operations."""

    def uncommitted(self) -> list[Any] | None:
        """Each has the `body` of a checkpoint. None if the lease must send nothing more."""

    def settle(self, writes: list[Any], results: list[dict[str, Any]]) -> None: ...


class Operation:
    """One call, after the checkpoints and stream writes that must precede it. Without a call, it sends only those."""

    __slots__ = ("backlog", "carried", "flusher", "frees_slot", "members", "on_done", "results")

    def __init__(
        self,
        flusher: "Flusher",
        backlog: Preceding | None,
        call: str = "",
        body: bytes = b"",
        writes: bytes = b"",
        frees_slot: bool = False,
    ) -> None:
        self.flusher: Flusher = flusher
        self.backlog: Preceding | None = backlog
        # Its elements of the flush's `operations`.
        self.members: list[bytes] = [b'{"emit":{"writes":[%b]}}' % writes] if writes else []
        if call:
            self.members.append(b'{"%b":%b}' % (call.encode(), body))
        # The writes of the backlog that its flush has before it.
        self.carried: list[Any] = []
        self.frees_slot: bool = frees_slot
        # Stays empty if the whole flush has failed.
        self.results: list[dict[str, Any]] = []
        self.on_done: Callable[[], object] | None = None

    @property
    def has_succeeded(self) -> bool:
        return bool(self.results) and self.results[-1]["status"] < 300


class _Batch:
    """The operations of one flush. It reads each backlog as late as possible, and has each write once."""

    def __init__(self) -> None:
        self.operations: list[Operation] = []
        self.members: list[bytes] = []
        self.size: int = 0
        # Where each operation's own members begin.
        self._starts: dict[Operation, int] = {}
        self._places: dict[object, int] = {}

    def add(self, operation: Operation) -> bool:
        """Returns false if the flush is full."""
        carried = operation.backlog.uncommitted() if operation.backlog else []
        new = [write for write in carried or () if write not in self._places]
        is_full = self.size >= FLUSH_BYTES or len(self.members) + len(new) + len(operation.members) > FLUSH_OPERATIONS
        if is_full and self.operations:
            return False
        self.operations.append(operation)
        if carried is None:
            return True
        operation.carried = carried
        for write in new:
            self._places[write] = len(self.members)
            self.members.append(b'{"checkpoint":%b}' % write.body)
        self._starts[operation] = len(self.members)
        self.members += operation.members
        self.size += sum(len(write.body) for write in new) + sum(map(len, operation.members))
        return True

    def distribute(self, results: list[dict[str, Any]]) -> None:
        for operation, start in self._starts.items():
            if operation.backlog and operation.carried:
                operation.backlog.settle(operation.carried, [results[self._places[each]] for each in operation.carried])
            operation.results = results[start : start + len(operation.members)]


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
        self.start_thread: Callable[[Callable[[], None]], object] = start_thread
        self._timeout: float = timeout
        self._lock: threading.RLock = threading.RLock()
        self._changed: threading.Condition = threading.Condition(self._lock)
        self._drained: threading.Condition = threading.Condition(self._lock)
        self._queue: deque[Operation] = deque()
        # The newest flush, while it is in flight. An older one has been overtaken, and holds nothing back.
        self._flight: _Batch | None = None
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
        batch = _Batch()
        with self._lock:
            if is_alone := not (self._flight or self._queue or self.is_crowded):
                batch.add(operation)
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

    def _begin(self, batch: _Batch) -> None:
        self._flight = batch
        seconds = OVERTAKE_FACTOR * max(self._recent_seconds) + len(batch.members) * CALL_ALLOWANCE_SECONDS / 10
        self._overtaken_at = time.monotonic() + min(max(seconds, SHORTEST_OVERTAKE_SECONDS), LONGEST_OVERTAKE_SECONDS)
        self._recent_sizes.append(len(batch.operations))

    def _wake_sender(self) -> None:
        if self._free_senders:
            self._changed.notify()
        elif self._senders < MOST_SENDERS:
            self.start_thread(self._serve)
            self._senders += 1
            self._free_senders += 1

    def _serve(self) -> None:
        while batch := self._next_batch():
            self._send(batch, is_sender=True)

    def _next_batch(self) -> _Batch | None:
        """None if the thread is no longer needed."""
        with self._lock:
            while not self._queue or self._delay() > 0:
                if self._queue:
                    self._changed.wait(self._delay())
                elif self._is_closed or not (self._changed.wait(IDLE_SECONDS) or self._queue):
                    self._senders -= 1
                    self._free_senders -= 1
                    return None
            self._free_senders -= 1
            batch = _Batch()
            while self._queue and batch.add(self._queue[0]):
                self._queue.popleft()
            self._begin(batch)
            if self._queue:
                # Without another thread, this one sends the rest.
                with contextlib.suppress(RuntimeError):
                    self._wake_sender()
            return batch

    def _send(self, batch: _Batch, is_sender: bool) -> None:
        # An earlier flush may have carried the whole backlog that this one was to send.
        freed_slots = sum(operation.frees_slot for operation in batch.operations)
        claim = self._claimant.begin_flush(freed_slots) if batch.members else None
        jobs: list[dict[str, Any]] = []
        start = time.monotonic()
        try:
            if batch.members:
                jobs = self._exchange(batch, claim)
        except (Error, ValueError, LookupError, TypeError) as error:
            # Each call is then repeated alone, with its own error and its own retries.
            log.debug("a flush failed: %s", error)
        finally:
            for operation in batch.operations:
                if operation.on_done:
                    operation.on_done()
            with self._lock:
                if batch.members:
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

    def _exchange(self, batch: _Batch, claim: bytes | None) -> list[dict[str, Any]]:
        """Returns the jobs of the claim."""
        body = b'{"operations":[%b]%b}' % (b",".join(batch.members), b',"claim":' + claim if claim else b"")
        timeout = self._timeout + len(batch.members) * CALL_ALLOWANCE_SECONDS
        reply = self._transport.call("POST", "/work/flush", body, timeout=timeout, retry=lambda: False)
        batch.distribute(reply["results"])
        return list(reply["claim"]["body"]["jobs"]) if claim and reply["claim"]["status"] == 200 else []

"""The checkpoints of one lease that its agent has not waited for (`design/flushes.md`)."""

import contextlib
import threading
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Protocol

from ..errors import Error, Interrupted, NonRetryableError
from .flushes import Flusher, Operation, Writing, run_blocking

# With another call and its items, a full backlog still fits into one flush.
MOST_WRITES: int = 64
MOST_BYTES: int = 256 << 10


class Holder(Protocol):
    """What a backlog needs from its lease."""

    ended: threading.Event
    is_cancelling: bool

    def check(self) -> None: ...

    def post_alone(self, call: str, body: bytes, subject: str) -> Any: ...


class RefusedWrite(Interrupted):
    """The cluster has refused a checkpoint that the agent has not waited for."""

    def __init__(self, failure: Exception) -> None:
        super().__init__(str(failure))
        self.failure: Exception = failure


@dataclass(eq=False, slots=True)
class Write:
    body: bytes
    subject: str
    # Its function has run long enough to have called a model.
    is_costly: bool
    is_reservation: bool
    is_committed: bool = False


class Backlog:
    """Whatever sends one of its writes also sends all earlier ones that are not committed, so there is never a gap."""

    def __init__(self, lease: Holder, flusher: Flusher) -> None:
        self._lease: Holder = lease
        self._flusher: Flusher = flusher
        self._lock: threading.RLock = threading.RLock()
        self._writes: deque[Write] = deque()
        self._size: int = 0
        # True while a flush or a thread has the job of sending the writes.
        self._is_sending: bool = False
        self._repeating: threading.Lock = threading.Lock()
        # Once it is set, the writes are dropped, and the lease may only report this.
        self.failure: Exception | None = None
        self.on_failure: Callable[[Exception], object] = lambda _: None
        # Called when the last write is committed or has failed. It must not block.
        self.on_empty: Callable[[], object] = lambda: None

    @property
    def is_committed(self) -> bool:
        return not self._writes and not self.failure

    def add(self, write: Write) -> bool:
        """Returns false if the agent must wait for this write. Does not block."""
        with self._lock:
            is_full = len(self._writes) == MOST_WRITES or self._size + len(write.body) > MOST_BYTES
            if self.failure or is_full or (write.is_costly and any(each.is_costly for each in self._writes)):
                return False
            self._writes.append(write)
            self._size += len(write.body)
            is_idle = not self._is_sending
            self._is_sending = True
        if is_idle:
            self._send_next()
        return True

    def committing(self) -> Writing[None]:
        """Ends when the cluster has all that was added before. Raises `Interrupted` if that is impossible."""
        with self._lock:
            last = self._writes[-1] if self._writes else None
        if last:
            yield Operation(self._flusher, self)
        if last and not last.is_committed and not self.failure:
            yield None
            self._repeat_until(last)
        if self.failure:
            raise RefusedWrite(self.failure)

    def commit(self) -> None:
        run_blocking(self.committing())

    def uncommitted(self) -> list[Write] | None:
        """None after a failure, when nothing may follow the writes."""
        with self._lock:
            return None if self.failure else list(self._writes)

    def settle(self, writes: list[Write], results: list[dict[str, Any]]) -> None:
        """A write that has failed in a flush stays, and gets its own error when it is repeated alone."""
        for write, result in zip(writes, results, strict=False):
            if result["status"] != 200:
                return
            self._accept(write, result["body"])

    def _send_next(self) -> None:
        operation = Operation(self._flusher, self)
        self._flusher.submit(operation, lambda: self._continue_after(operation))

    def _continue_after(self, operation: Operation) -> None:
        with self._lock:
            self._is_sending = bool(self._writes) and not self._lease.ended.is_set()
            if not self._is_sending:
                return
        if all(write.is_committed for write in operation.carried):
            self._send_next()
        else:
            self._flusher.start_thread(lambda: self._recover(operation))

    def _recover(self, operation: Operation) -> None:
        with contextlib.suppress(Interrupted):
            self._repeat_until(operation.carried[-1])
        self._continue_after(operation)

    def _repeat_until(self, last: Write) -> None:
        with self._repeating:
            while not last.is_committed and (writes := self.uncommitted()):
                self._lease.check()
                try:
                    self._accept(writes[0], self._lease.post_alone("checkpoint", writes[0].body, writes[0].subject))
                except (Error, NonRetryableError) as error:
                    self._fail(error)

    def _accept(self, write: Write, response: dict[str, Any]) -> None:
        if not response["stored"] and not write.is_reservation:
            self._fail(Error(f"{write.subject} already has other content; the step must replay it"))
            return
        if response.get("cancelling"):
            self._lease.is_cancelling = True
        with self._lock:
            if write.is_committed or self.failure:
                return
            write.is_committed = True
            self._writes.remove(write)
            self._size -= len(write.body)
            is_empty = not self._writes
        if is_empty:
            self.on_empty()

    def _fail(self, error: Exception) -> None:
        with self._lock:
            if self.failure:
                return
            self.failure = error
            self._writes.clear()
        self.on_failure(error)
        self.on_empty()

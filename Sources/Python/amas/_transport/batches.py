"""Joins the checkpoints and completions of concurrent steps into one request. A lone call never waits."""

import threading
from collections.abc import Callable
from typing import Any

from ..errors import Error

# The member of POST /work/batch that takes each call.
MEMBERS: dict[str, str] = {"/work/checkpoint": "checkpoints", "/work/complete": "completions"}
# A larger body is sent alone, so that it delays no other.
LARGEST_BODY_BYTES: int = 16 << 10
MOST_CALLS: int = 48
# With this many requests in flight, a call waits for one of them, but not for longer than the delay.
MOST_REQUESTS: int = 2
LONGEST_DELAY_SECONDS: float = 0.025


class _Call:
    def __init__(self, path: str, body: bytes) -> None:
        self.member: str = MEMBERS[path]
        self.body: bytes = body
        self.response: dict[str, Any] | None = None
        # Set if its thread must send these calls.
        self.batch: list[_Call] = []
        # Released when it has a response or a batch, or when its batch has failed.
        self.wakeup: threading.Lock = threading.Lock()
        self.wakeup.acquire()


class Batcher:
    """It has no thread: the first caller of a batch sends it."""

    def __init__(self) -> None:
        self._lock: threading.Lock = threading.Lock()
        self._queue: list[_Call] = []
        self._requests: int = 0

    def call(self, path: str, body: bytes, send_alone: Callable[[], Any], send_batch: Callable[[bytes], Any]) -> Any:
        """A call that fails in a batch is repeated alone, and so gets its own error and its own retries."""
        if threading.current_thread() is threading.main_thread():
            # A signal handler can raise an exception here at any point, which would strand the others of a batch.
            return send_alone()
        call = _Call(path, body)
        self._await_turn(call)
        if call.batch:
            try:
                if len(call.batch) == 1:
                    return send_alone()
                _exchange(call.batch, send_batch)
            finally:
                self._end_request()
                for other in call.batch[1:]:
                    other.wakeup.release()
        if call.response and call.response["status"] < 300:
            return call.response["body"]
        return send_alone()

    def _await_turn(self, call: _Call) -> None:
        with self._lock:
            if self._requests < MOST_REQUESTS:
                self._requests += 1
                call.batch = [call]
                return
            self._queue.append(call)
        if call.wakeup.acquire(timeout=LONGEST_DELAY_SECONDS):
            return
        with self._lock:
            while call in self._queue:
                self._requests += 1
                self._start_batch()
        call.wakeup.acquire()

    def _start_batch(self) -> None:
        """The caller holds the lock."""
        batch = self._queue[:MOST_CALLS]
        del self._queue[:MOST_CALLS]
        batch[0].batch = batch
        batch[0].wakeup.release()

    def _end_request(self) -> None:
        with self._lock:
            if self._queue and self._requests <= MOST_REQUESTS:
                self._start_batch()
            else:
                self._requests -= 1


def _exchange(batch: list[_Call], send: Callable[[bytes], Any]) -> None:
    groups = {member: [call for call in batch if call.member == member] for member in MEMBERS.values()}
    arrays = (b'"%b":[%b]' % (name.encode(), b",".join(call.body for call in calls)) for name, calls in groups.items())
    try:
        reply = send(b"{%b}" % b",".join(arrays))
    except Error:
        return
    for member, calls in groups.items():
        for call, response in zip(calls, reply[member], strict=True):
            call.response = response

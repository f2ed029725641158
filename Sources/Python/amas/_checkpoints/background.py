"""Stores the outcome of an async checkpoint without a thread of its own."""

import asyncio
import contextlib
import threading
import weakref
from concurrent.futures import Executor, Future
from typing import Generic, TypeVar

from .._replay.current import Inside
from .._replay.tree import Branch
from .._transport.flushes import Writing, run_blocking

Value = TypeVar("Value")


class _Completions:
    """The finished writes that one event loop has not seen yet. Only the first of them wakes the loop.

    A wake-up releases the interpreter, which a busy loop then keeps for milliseconds. One for each write would delay
    the next flush.
    """

    def __init__(self) -> None:
        self._lock: threading.Lock = threading.Lock()
        self._waiters: list[asyncio.Future[None]] = []

    def add(self, waiter: "asyncio.Future[None]") -> None:
        with self._lock:
            self._waiters.append(waiter)
            is_first = len(self._waiters) == 1
        if is_first:
            # The loop of a sync agent may have been closed.
            with contextlib.suppress(RuntimeError):
                waiter.get_loop().call_soon_threadsafe(self._deliver)

    def _deliver(self) -> None:
        with self._lock:
            waiters = self._waiters
            self._waiters = []
        for waiter in waiters:
            if not waiter.cancelled():
                waiter.set_result(None)


# An entry lasts as long as a write of its loop refers to it.
_completions: "weakref.WeakValueDictionary[int, _Completions]" = weakref.WeakValueDictionary()


async def result_of(write: Future[Value]) -> Value:
    """The write goes on if the caller is cancelled."""
    loop = asyncio.get_running_loop()
    completions = _completions.setdefault(id(loop), _Completions())
    waiter: asyncio.Future[None] = loop.create_future()
    write.add_done_callback(lambda _: completions.add(waiter))
    await waiter
    return write.result()


class BackgroundWrite(Generic[Value]):
    """Begins on the event loop and ends in the flusher's thread. It moves to the executor only if it must block.

    It therefore runs to its end even if the caller is cancelled or its loop is closed.
    """

    def __init__(self, writing: Writing[Value], branch: Branch, executor: Executor) -> None:
        self._writing: Writing[Value] = writing
        self._branch: Branch = branch
        self._executor: Executor = executor
        self._future: Future[Value] = Future()

    def start(self) -> Future[Value]:
        # A running future cannot be cancelled.
        self._future.set_running_or_notify_cancel()
        self._advance()
        return self._future

    def _advance(self) -> None:
        try:
            with Inside(self._branch):
                operation = next(self._writing)
            if operation:
                operation.flusher.submit(operation, self._advance)
            else:
                with Inside(None):
                    self._executor.submit(self._finish_blocking)
        except StopIteration as end:
            self._future.set_result(end.value)
        except BaseException as error:
            self._writing.close()
            self._future.set_exception(error)

    def _finish_blocking(self) -> None:
        try:
            with Inside(self._branch):
                value = run_blocking(self._writing)
        except BaseException as error:
            self._future.set_exception(error)
        else:
            self._future.set_result(value)

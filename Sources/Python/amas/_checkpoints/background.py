"""Stores the outcome of an async checkpoint without a thread of its own."""

from concurrent.futures import Executor, Future
from typing import Generic, TypeVar

from .._replay.current import Inside
from .._replay.tree import Branch
from .._transport.flushes import Writing, run_blocking

Value = TypeVar("Value")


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

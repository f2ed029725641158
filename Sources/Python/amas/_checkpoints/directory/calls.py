"""Waits for the directory at the start and the end of a function, and around its inner calls.

Each method has a twin for async callers, which does no blocking work on the event loop.
"""

import asyncio
import contextlib
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from typing import Protocol

from ..._replay.current import is_on_event_loop
from ..._replay.tree import Call
from ...errors import NonRetryableError
from ..turns import pass_turn
from .commits import is_clock
from .durable import BLOCKED_LOOP, DurableDirectory, Owner
from .turn import Frame


class InThread(Protocol):
    def __call__(self, call: Call, function: Callable[..., None], *args: object) -> Awaitable[None]: ...


class DirectoryCalls:
    def __init__(
        self, attempt: Owner, directory: DurableDirectory, in_thread: InThread, prepare: Callable[[Call], None]
    ) -> None:
        """`prepare` stores what must precede a call."""
        self.directory: DurableDirectory = directory
        self._attempt: Owner = attempt
        self._in_thread: InThread = in_thread
        self._prepare: Callable[[Call], None] = prepare

    def start(self, call: Call) -> None:
        if _may_use_files(call):
            self._take_turn(self.directory.begin(call))

    async def start_async(self, call: Call) -> None:
        if _may_use_files(call):
            await self._take_turn_async(self.directory.begin(call), call)

    def end(self, call: Call, error: BaseException | None) -> BaseException | None:
        """Returns the function's error, or else what has kept its outcome from getting the turn."""
        try:
            if _may_use_files(call) and (frame := self.directory.end(call, has_returned=error is None)):
                self._take_turn(frame)
        except BaseException as interruption:
            call.is_spoiled = True
            return interruption
        return error

    async def end_async(self, call: Call, error: BaseException | None) -> BaseException | None:
        try:
            if _may_use_files(call) and (frame := self.directory.end(call, has_returned=error is None)):
                await self._take_turn_async(frame, call)
        except GeneratorExit:
            raise
        except BaseException as interruption:
            call.is_spoiled = True
            return interruption
        return error

    @contextlib.contextmanager
    def around(self, call: Call) -> Iterator[None]:
        """The function that makes the call does not hold the turn meanwhile."""
        frame = None if is_clock(call.identity) else self.directory.open_call(call)
        try:
            if self._needs_check(call):
                self.directory.check()
            if frame:
                self.directory.hand_over(frame, call, self._prepare)
            yield
        finally:
            # A `finally` clause of the function may write even if it is being unwound.
            if self.directory.close_call(frame, call) and frame:
                self._take_turn(frame)

    @contextlib.asynccontextmanager
    async def around_async(self, call: Call) -> AsyncIterator[None]:
        frame = None if is_clock(call.identity) else self.directory.open_call(call)
        try:
            await self._hand_over_async(frame, call)
            yield
        finally:
            if self.directory.close_call(frame, call) and frame:
                await self._take_turn_async(frame, call)

    async def _hand_over_async(self, frame: Frame | None, call: Call) -> None:
        try:
            if self._needs_check(call):
                await self._finish(call, self.directory.check)
            if frame:
                await self._finish(call, self.directory.hand_over, frame, call, self._prepare)
        except asyncio.CancelledError:
            pass_turn(call)
            raise

    def _needs_check(self, call: Call) -> bool:
        """A wait may end the attempt before any function would notice a change."""
        return self.directory.is_checked and not call.has_key and not call.branch.level.call

    def _take_turn(self, frame: Frame) -> None:
        if turn := self.directory.request(frame):
            if is_on_event_loop():
                self._attempt.suspend(NonRetryableError(f"ctx.directory: {BLOCKED_LOOP}"))
            turn.result()
        if not self.directory.is_ready(frame):
            self.directory.enter(frame)

    async def _take_turn_async(self, frame: Frame, call: Call) -> None:
        if turn := self.directory.request(frame):
            await asyncio.wait([asyncio.wrap_future(turn)])
        if not self.directory.is_ready(frame):
            await self._finish(call, self.directory.enter, frame)

    async def _finish(self, call: Call, function: Callable[..., None], *args: object) -> None:
        """A cancellation waits for the work, so that the agent does not go on in a directory that is half restored."""
        work = asyncio.ensure_future(self._in_thread(call, function, *args))
        try:
            await asyncio.shield(work)
        except asyncio.CancelledError:
            await asyncio.gather(work, return_exceptions=True)
            raise


def _may_use_files(call: Call) -> bool:
    """Of the package's own calls, only the upload of a child's file needs a restore."""
    return call.has_key or call.options.name == "(file)"

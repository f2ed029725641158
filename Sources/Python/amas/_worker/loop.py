"""Runs async agents on one event loop, so that they can share clients."""

import asyncio
import contextlib
import threading
import time
from collections.abc import Awaitable
from concurrent.futures import ThreadPoolExecutor

from .._checkpoints.attempt import attempt_of
from .._replay.current import Inside
from .._replay.tree import Branch
from .._transport.lease import Lease


class EventLoop:
    def __init__(self, slots: int) -> None:
        self.leases: set[Lease] = set()
        self._loop: asyncio.AbstractEventLoop = asyncio.new_event_loop()
        # The default has only a few threads.
        self._threads: int = 32 + 2 * slots
        self._is_closing: bool = False
        self._probed_at: float | None = None
        self.renew_executor()
        threading.Thread(target=self._serve, name="amas-loop", daemon=True).start()

    def run(self, pending: Awaitable[object], lease: Lease, branch: Branch) -> object:
        """Blocks until the agent ends. The end of its lease cancels it."""

        async def guarded() -> tuple[object, BaseException | None]:
            task = asyncio.current_task()
            assert task
            attempt_of(branch).activity.add_task(task)
            lease.on_end = lambda: self._loop.call_soon_threadsafe(task.cancel)
            if lease.ended.is_set():
                task.cancel()
            try:
                with Inside(branch):
                    return await pending, None
            except BaseException as error:
                return None, error
            finally:
                lease.on_end = lambda: None

        self.leases.add(lease)
        try:
            with Inside(None):
                outcome = asyncio.run_coroutine_threadsafe(guarded(), self._loop)
            value, error = outcome.result()
        finally:
            self.leases.discard(lease)
        if error is not None:
            raise error
        return value

    def blocked_seconds(self) -> float:
        """How long the loop has not run its callbacks, as far as the calls of this method have observed."""
        if (probed_at := self._probed_at) is not None:
            return time.monotonic() - probed_at
        self._probed_at = time.monotonic()
        self._loop.call_soon_threadsafe(setattr, self, "_probed_at", None)
        return 0

    def renew_executor(self) -> None:
        """Gives `to_thread` new threads. Those of the old executor exit when they have finished their jobs."""
        self._loop.set_default_executor(ThreadPoolExecutor(self._threads, "amas-async"))

    def close(self) -> None:
        self._is_closing = True
        with contextlib.suppress(RuntimeError):
            self._loop.call_soon_threadsafe(self._loop.stop)

    def _serve(self) -> None:
        while not self._is_closing:
            # asyncio stores these two in the task that raised them, but also lets them stop the loop of all agents.
            with contextlib.suppress(SystemExit, KeyboardInterrupt):
                self._loop.run_forever()
        tasks = asyncio.all_tasks(self._loop)
        for task in tasks:
            task.cancel()
        while not all(task.done() for task in tasks):
            # The request to stop may still be scheduled, and then ends this run early.
            with contextlib.suppress(SystemExit, KeyboardInterrupt, RuntimeError):
                self._loop.run_until_complete(asyncio.wait(tasks))
        self._loop.close()

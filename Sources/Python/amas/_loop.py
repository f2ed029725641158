"""Runs async agents on one event loop, so that they can share clients."""

import asyncio
import threading
from collections.abc import Awaitable
from concurrent.futures import ThreadPoolExecutor

from ._lease import Lease


class EventLoop:
    def __init__(self, slots: int) -> None:
        self._loop: asyncio.AbstractEventLoop = asyncio.new_event_loop()
        # Checkpoints are stored from these threads, and the default has only a few.
        self._loop.set_default_executor(ThreadPoolExecutor(32 + 2 * slots, "amas-async"))
        threading.Thread(target=self._serve, name="amas-loop", daemon=True).start()

    def run(self, pending: Awaitable[object], lease: Lease) -> object:
        """Blocks until the agent ends. The end of its lease cancels it."""

        async def guarded() -> tuple[object, BaseException | None]:
            task = asyncio.current_task()
            assert task
            lease.on_end = lambda: self._loop.call_soon_threadsafe(task.cancel)
            if lease.ended.is_set():
                task.cancel()
            try:
                return await pending, None
            except BaseException as error:
                # Raised here, SystemExit would stop the loop of all agents.
                return None, error
            finally:
                lease.on_end = lambda: None

        value, error = asyncio.run_coroutine_threadsafe(guarded(), self._loop).result()
        if error:
            raise error
        return value

    def close(self) -> None:
        self._loop.call_soon_threadsafe(self._loop.stop)

    def _serve(self) -> None:
        self._loop.run_forever()
        tasks = asyncio.all_tasks(self._loop)
        for task in tasks:
            task.cancel()
        if tasks:
            self._loop.run_until_complete(asyncio.wait(tasks))
        self._loop.close()

"""Finds out whether an agent can do nothing until one of its waits ends, so that a suspension stops no work.

Python does not say what a task or a thread is blocked on, so this reads the frames of the standard library's own joins.
Whatever it does not recognise counts as work, which only keeps the agent in memory.
"""

import asyncio
import contextlib
import gc
import inspect
import sys
import threading
import weakref
from collections import Counter
from collections.abc import Collection, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass
from types import FrameType
from typing import Any

from .._replay.clock import tick
from .._replay.current import branch_of_context, is_on_event_loop
from .._replay.tree import Branch, Level

# How far above a blocked thread's innermost frame the call that blocks it can be.
JOIN_DEPTH: int = 5

_frames_lock: threading.Lock = threading.Lock()


@dataclass(eq=False)
class ThreadWork:
    """A sync agent, a plain thread or an executor's job."""

    # None until it starts.
    thread: int | None = None
    pool: ThreadPoolExecutor | None = None
    future: "Future[Any] | None" = None


def current_runner() -> object:
    """The caller's asyncio task, or else the ID of its thread."""
    return asyncio.current_task() if is_on_event_loop() else threading.get_ident()


class Activity:
    """The unfinished tasks and threads of one attempt. Any thread may read it while they run."""

    def __init__(self, top: Level) -> None:
        # An observation is valid only if this has not changed meanwhile.
        self.version: int = 0
        self._top: Level = top
        self._tasks: set[asyncio.Task[Any]] = set()
        self._threads: set[ThreadWork] = set()
        self._timers: set[weakref.ref[asyncio.Handle]] = set()
        # The runners that are in a durable wait, or wait for the replay of the others.
        self._idle: set[object] = set()

    @property
    def is_sequential(self) -> bool:
        return len(self._tasks) + len(self._threads) == 1

    def note_change(self) -> None:
        self.version = tick()

    def add_task(self, task: "asyncio.Task[Any]") -> None:
        self._tasks.add(task)
        self.note_change()
        # The task counts until its other callbacks have woken the tasks that await it.
        task.add_done_callback(lambda _: task.get_loop().call_soon(self._remove_task, task))

    def add_timer(self, timer: asyncio.Handle) -> None:
        """The timer counts until it is cancelled, or has run and is freed."""
        self._timers.add(weakref.ref(timer, self._timers.discard))

    def add_thread(self, work: ThreadWork) -> None:
        self._threads.add(work)
        self.note_change()

    def remove_thread(self, work: ThreadWork) -> None:
        self.note_change()
        self._threads.discard(work)

    @contextlib.contextmanager
    def in_this_thread(self) -> Iterator[None]:
        work = ThreadWork(threading.get_ident())
        self.add_thread(work)
        try:
            yield
        finally:
            self.remove_thread(work)

    @contextlib.contextmanager
    def idle(self, runner: object) -> Iterator[None]:
        self._idle.add(runner)
        try:
            yield
        finally:
            self._idle.discard(runner)

    @property
    def idle_count(self) -> int:
        return len(self._idle)

    def is_idle(self, caller: object) -> bool:
        """Whether nothing but the caller can get further. The second pass sees a task that moved during the first."""
        version = self.version
        return all(self.is_blocked(self._idle | {caller}) for _ in range(2)) and version == self.version

    def is_blocked(self, waiting: Collection[object]) -> bool:
        """Whether every task and thread is one of the `waiting` runners, or joins others of this attempt."""
        tasks = self._live_tasks()
        if not all(task in waiting or _are_pending_in(_awaited_by(task), tasks) for task in tasks):
            return False
        return self._are_threads_blocked(waiting, tasks) and not self.has_timer()

    def has_timer(self) -> bool:
        """Whether an `asyncio.sleep` or an asyncio timeout is running, which would not survive a suspension."""
        if any(any(self.timers(loop)) for loop in {task.get_loop() for task in self._live_tasks()}):
            return True
        timers = (reference() for reference in self._timers.copy())
        return any(timer and not timer.cancelled() for timer in timers)

    def timers(self, loop: asyncio.AbstractEventLoop) -> Iterator[tuple[asyncio.TimerHandle, Branch]]:
        """The attempt's timers on a standard event loop."""
        # A timer that is due moves from the first list to the second.
        for handle in [*getattr(loop, "_scheduled", ()), *getattr(loop, "_ready", ())]:
            if isinstance(handle, asyncio.TimerHandle) and not handle.cancelled():
                branch = branch_of_context(getattr(handle, "_context", {}))
                if branch and branch.level.attempt is self._top.attempt:
                    yield handle, branch

    def positions(self) -> set[object]:
        """Differs from an earlier result if a task or a thread has moved on."""
        frames = _current_frames() if self._threads else {}
        awaited = {getattr(task, "_fut_waiter", None) or object() for task in self._live_tasks()}
        running = [frames[work.thread] for work in self._threads.copy() if work.thread in frames]
        return awaited | {(frame, frame.f_lasti) for frame in running}

    def _remove_task(self, task: "asyncio.Task[Any]") -> None:
        self.note_change()
        self._tasks.discard(task)

    def _live_tasks(self) -> "set[asyncio.Task[Any]]":
        """The loop of a sync agent may have stopped before its last task was removed."""
        return {task for task in self._tasks.copy() if task.get_loop().is_running()}

    def _are_threads_blocked(self, waiting: Collection[object], tasks: Collection[object]) -> bool:
        threads = self._threads.copy()
        others = [work for work in threads if work.thread not in waiting]
        frames = _current_frames() if others else {}
        own = {*tasks, *(work.future for work in threads)}
        started = Counter(work.pool for work in threads if work.thread)
        for work in others:
            if work.thread:
                if not _are_pending_in(_joined_by(frames.get(work.thread), threads), own):
                    return False
            elif not work.pool or started[work.pool] < work.pool._max_workers:
                return False
        return True


def _current_frames() -> dict[int, FrameType]:
    """On Python 3.11, a garbage collection inside `sys._current_frames` can deadlock the interpreter (gh-106883)."""
    if sys.version_info[:2] != (3, 11):
        return sys._current_frames()
    with _frames_lock:
        was_enabled = gc.isenabled()
        gc.disable()
        try:
            return sys._current_frames()
        finally:
            if was_enabled:
                gc.enable()


def _are_pending_in(futures: list[Any], own: Collection[object]) -> bool:
    pending = [future for future in futures if not future.done()]
    return bool(pending) and all(future in own for future in pending)


def _awaited_by(task: "asyncio.Task[Any]") -> list[Any]:
    """The futures of a plain `await`, `gather`, `asyncio.wait` or a task group."""
    future = getattr(task, "_fut_waiter", None)
    if future is None or future.done():
        return []
    coroutine: Any = task.get_coro()
    while inspect.iscoroutine(inner := getattr(coroutine, "cr_await", None)):
        coroutine = inner
    frame = getattr(coroutine, "cr_frame", None)
    if frame and _function_of(frame) == "asyncio.tasks._wait":
        return list(frame.f_locals.get("fs", ()))
    if frame and _function_of(frame) in ("asyncio.taskgroups.__aexit__", "asyncio.taskgroups._aexit"):
        return list(getattr(frame.f_locals.get("self"), "_tasks", ()))
    return list(getattr(future, "_children", [future]))


def _joined_by(frame: FrameType | None, threads: set[ThreadWork]) -> list[Any]:
    """The futures of `Future.result`, the end of an executor's `with` block, or `asyncio.run`."""
    for _ in range(JOIN_DEPTH):
        if frame is None:
            break
        match _function_of(frame):
            case "concurrent.futures._base.result" if frame.f_locals.get("timeout") is None:
                return list(filter(None, [frame.f_locals.get("self")]))
            case "concurrent.futures.thread.shutdown" if frame.f_locals.get("wait"):
                pool = frame.f_locals.get("self")
                return [work.future for work in threads if work.pool is pool and work.future]
            case "asyncio.base_events.run_until_complete":
                return list(filter(asyncio.isfuture, [frame.f_locals.get("future")]))
        frame = frame.f_back
    return []


def _function_of(frame: FrameType) -> str:
    return f"{frame.f_globals.get('__name__')}.{frame.f_code.co_name}"

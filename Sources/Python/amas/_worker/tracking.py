"""Observes the tasks, executor jobs and threads that agents start, and makes each a branch.

Python has no hook for this, so their methods are wrapped.
"""

import asyncio
import functools
import importlib
import inspect
import threading
from collections.abc import Callable, Coroutine
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

from .._checkpoints.activity import ThreadWork
from .._checkpoints.attempt import attempt_of
from .._digests.frameworks import is_library_module
from .._replay.current import Inside, is_on_event_loop
from .._replay.tree import Branch
from ..errors import Interrupted
from .wrapping import wrap


@functools.cache
def track_branches() -> None:
    wrap(asyncio.BaseEventLoop, "create_task", _create_task)
    wrap(ThreadPoolExecutor, "submit", _submit)
    wrap(threading.Thread, "start", _start)
    try:
        # An agent may import it only when it runs.
        uvloop = importlib.import_module("uvloop")
    except ImportError:
        return
    wrap(uvloop.Loop, "create_task", _create_uvloop_task)
    wrap(uvloop.Loop, "call_later", _call_later)


def _create_uvloop_task(original: Callable[..., Any], parent: Branch, /, *args: Any, **kwargs: Any) -> Any:
    attempt = attempt_of(parent)
    if attempt.untracked.continues_untracked(parent.level, attempt.history):
        return original(*args, **kwargs)
    return _create_task(original, parent, *args, **kwargs)


def _call_later(original: Callable[..., Any], branch: Branch, /, *args: Any, **kwargs: Any) -> Any:
    """Unlike the standard loop, uvloop has no readable list of its timers. Its `call_at` comes here too."""
    timer = original(*args, **kwargs)
    attempt_of(branch).activity.add_timer(timer)
    return timer


def _create_task(original: Callable[..., Any], parent: Branch, loop: object, /, coro: Any, **options: object) -> Any:
    frame = coro.cr_frame if inspect.iscoroutine(coro) else None
    if frame is None:
        task = original(loop, coro, **options)
        attempt_of(parent).activity.add_task(task)
        return task
    variables = frame.f_locals
    arguments = tuple(variables.get(name) for name in frame.f_code.co_varnames[: frame.f_code.co_argcount])
    branch = parent.spawn(coro.__qualname__, arguments)
    branch.is_task = True
    wrapper: Any = _await_as(branch, coro, may_be_main=not parent.fork and not is_on_event_loop())
    wrapper.__qualname__ = coro.__qualname__
    task = original(loop, wrapper, **options)

    def finish(_: object) -> None:
        branch.has_failed |= task.cancelled()
        branch.is_finished = True
        # A task that is cancelled before it starts never awaits its coroutine.
        coro.close()
        if branch.is_interrupted and not task.cancelled():
            # Otherwise asyncio logs that the exception was never retrieved.
            task.exception()

    task.add_done_callback(finish)
    attempt_of(parent).activity.add_task(task)
    return task


async def _await_as(branch: Branch, coroutine: Coroutine[Any, Any, object], may_be_main: bool) -> object:
    if may_be_main and branch.fork and len(asyncio.all_tasks()) == 1:
        # The main task of `asyncio.run` continues its caller's sequential code.
        branch.fork.main_tasks.append(branch)
        branch.fork = None
    try:
        with Inside(branch):
            return await coroutine
    except BaseException as error:
        branch.has_failed = True
        branch.has_error = isinstance(error, Exception)
        attempt_of(branch).failures.note(error)
        branch.is_interrupted = isinstance(error, Interrupted)
        if branch.is_interrupted:
            # The parent would cancel the other branches, and close the clients that their checkpoints use.
            await attempt_of(branch).settle_async()
        raise


def _submit(original: Callable[..., Any], parent: Branch, pool: Any, job: Any, /, *args: Any, **kwargs: Any) -> Any:
    bound = job.args if isinstance(job, functools.partial) else ()
    branch = parent.spawn(_name_of(job), bound + args)
    work = ThreadWork(pool=pool)
    # The threads that the pool starts are not branches.
    with Inside(None):
        future = original(pool, _call_as, branch, work, functools.partial(job, *args, **kwargs))
    work.future = future
    activity = attempt_of(parent).activity
    activity.add_thread(work)
    future.add_done_callback(lambda _: activity.remove_thread(work))
    if type(future) is Future:
        future.__class__ = _JobFuture
        future._waiters = _Waiters(branch)
    return future


class _JobFuture(Future[Any]):
    """Records in the job's branch whether the agent still wants its result."""

    _waiters: "_Waiters"

    def cancel(self) -> bool:
        is_cancelled = super().cancel()
        if not self.done():
            self._waiters.branch.is_unwanted = True
        return is_cancelled

    def result(self, timeout: float | None = None) -> Any:
        try:
            return super().result(timeout)
        finally:
            self._waiters.branch.is_unwanted = not self.done()


class _Waiters(list[Any]):
    """`concurrent.futures.wait` and `as_completed` add themselves to this list of a future for as long as they wait."""

    def __init__(self, branch: Branch) -> None:
        super().__init__()
        self.branch: Branch = branch

    def append(self, waiter: object) -> None:
        super().append(waiter)
        self.branch.is_unwanted = False

    def remove(self, waiter: object) -> None:
        super().remove(waiter)
        self.branch.is_unwanted = not self.branch.is_finished


def _start(original: Callable[..., Any], parent: Branch, thread: Any, /) -> Any:
    target = getattr(thread, "_target", None) or thread
    branch = parent.spawn(_name_of(target), tuple(getattr(thread, "_args", ())))
    branch.is_shared = True
    branch.is_library = _is_library(getattr(thread, "function", target), parent.level.attempt.package)
    work = ThreadWork()
    attempt_of(parent).activity.add_thread(work)
    thread.run = functools.partial(_call_as, branch, work, thread.run)
    return original(thread)


def _call_as(branch: Branch, work: ThreadWork, job: Callable[[], object]) -> object:
    work.thread = threading.get_ident()
    try:
        with Inside(branch):
            return job()
    except BaseException as error:
        branch.has_failed = True
        branch.has_error = isinstance(error, Exception)
        raise
    finally:
        branch.is_finished = True
        if not work.pool:
            attempt_of(branch).activity.remove_thread(work)


def _is_library(function: object, own_package: str) -> bool:
    module = str(getattr(getattr(function, "func", function), "__module__", ""))
    return is_library_module(module, own_package)


def _name_of(function: object) -> str:
    return str(getattr(function, "__qualname__", None) or type(function).__qualname__)

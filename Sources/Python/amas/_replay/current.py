"""Finds the branch that the running task or thread belongs to."""

import asyncio
import threading
import weakref
from collections.abc import Mapping
from contextvars import ContextVar
from typing import Any

from .tree import Branch


class _ThreadState(threading.local):
    branch: Branch | None = None


# Frameworks run their tasks and jobs in copies of another context, so the task or thread takes precedence.
_of_context: ContextVar[Branch | None] = ContextVar("amas_branch", default=None)
_of_task: "weakref.WeakKeyDictionary[asyncio.Task[Any], Branch | None]" = weakref.WeakKeyDictionary()
_of_thread: _ThreadState = _ThreadState()


def is_on_event_loop() -> bool:
    loop = asyncio._get_running_loop()
    # Under gevent, all threads are greenlets of one thread, and see the loop that any of them runs.
    return loop is not None and getattr(loop, "_thread_id", None) in (None, threading.get_ident())


def current_branch() -> Branch | None:
    """None outside of agents."""
    inherited = _of_context.get()
    if is_on_event_loop():
        task = asyncio.current_task()
        branch = _of_task.get(task) if task else None
    else:
        branch = _of_thread.branch
        if branch and branch.is_shared and inherited and inherited is not branch:
            # A pool's thread is running a job in the context of its submitter.
            branch = None
        if not branch and inherited and inherited.is_task and not inherited.is_finished:
            # The task awaits the job, as with AnyIO's threads, so the job continues its branch.
            branch = inherited
    if branch or not inherited:
        return branch
    return inherited if inherited.is_shared else inherited.level.unknown_branch()


def branch_of_context(context: Mapping[Any, Branch | None]) -> Branch | None:
    return context.get(_of_context)


class Inside:
    """Runs a block of the current task or thread as a branch. With None, the block belongs to no agent."""

    def __init__(self, branch: Branch | None) -> None:
        self._branch: Branch | None = branch
        self._task: asyncio.Task[Any] | None = asyncio.current_task() if is_on_event_loop() else None
        self._outer: Branch | None = _of_task.get(self._task) if self._task else _of_thread.branch
        self._outer_context: Branch | None = _of_context.get()

    def __enter__(self) -> None:
        self._set(self._branch)
        _of_context.set(self._branch)

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        # The garbage collector closes an abandoned coroutine in whatever thread and context it runs in.
        if kind is not GeneratorExit or not self._task:
            self._set(self._outer)
            _of_context.set(self._outer_context)

    def _set(self, branch: Branch | None) -> None:
        if self._task:
            _of_task[self._task] = branch
        else:
            _of_thread.branch = branch

"""Observes the queues that agents create, and their puts and gets, by wrapping their methods."""

import asyncio
import contextlib
import functools
import importlib
import queue
import sys
from collections.abc import Callable
from types import FrameType
from typing import Any

from .._checkpoints.attempt import attempt_of
from .._replay.tree import Branch
from .._worker import tracking
from .._worker.wrapping import wrap
from ._queues import Queues
from ._relay_detector import RelayDetector

# The packages and modules of the frames between a caller and `_calling_module`.
_PLUMBING: frozenset[str] = frozenset(
    {"anyio", "asyncio", "concurrent", "queue", "threading", "typing", __name__, wrap.__module__}
)
_ANYIO_STREAMS: str = "anyio.streams.memory"
# The key under which a branch counts the items that it has got.
_GETS: str = "queue items"


@functools.cache
def track_queues() -> None:
    for owner, put, get in (asyncio.Queue, "put_nowait", "get_nowait"), (queue.Queue, "put", "get"):
        # gevent replaces `queue.Queue` with a class that cannot be changed.
        with contextlib.suppress(TypeError):
            wrap(owner, "__init__", _create)
            wrap(owner, put, _put)
            wrap(owner, get, _get)
    try:
        streams = importlib.import_module(_ANYIO_STREAMS)
    except ImportError:
        return
    wrap(streams.MemoryObjectSendStream, "__init__", _create)
    wrap(streams.MemoryObjectSendStream, "send_nowait", _put)
    wrap(streams.MemoryObjectReceiveStream, "receive_nowait", _get)
    wrap(streams.MemoryObjectReceiveStream, "receive", _receive)


def _create(original: Callable[..., Any], branch: Branch, channel: object, /, *args: Any, **kwargs: Any) -> None:
    original(channel, *args, **kwargs)
    if queues := _queues_of(branch):
        queues.watch(_queue_of(channel), branch, _calling_module())


def _put(original: Callable[..., Any], branch: Branch, channel: object, /, item: object, *args: Any, **kw: Any) -> Any:
    if not (queues := _queues_of(branch)):
        return original(channel, item, *args, **kw)
    # Before the put, because another thread may get the item at once.
    queues.note_put(_queue_of(channel), item, branch)
    try:
        return original(channel, item, *args, **kw)
    except (queue.Full, asyncio.QueueFull):
        # After AnyIO's `WouldBlock`, the item waits for its receiver without another put.
        queues.undo_put(channel, item)
        raise


def _get(original: Callable[..., Any], branch: Branch, channel: object, /, *args: Any, **kwargs: Any) -> Any:
    item = original(channel, *args, **kwargs)
    branch.count(_GETS)
    _note_get(channel, item, branch)
    return item


async def _receive(original: Callable[..., Any], branch: Branch, channel: Any, /) -> Any:
    """If the stream has an item, the original calls `receive_nowait`. Otherwise the sender hands it over directly."""
    last_get = branch.counts.get(_GETS)
    item = await original(channel)
    if branch.counts.get(_GETS) == last_get:
        _note_get(channel, item, branch)
    return item


def _note_get(channel: object, item: object, branch: Branch) -> None:
    if not (queues := _queues_of(branch)):
        return
    source = queues.note_get(_queue_of(channel), item, branch)
    if source and branch.parent and _calling_module() == tracking.__name__:
        # The branch is only this call, as in `asyncio.wait_for(queue.get())`.
        queues.feed(branch.parent, source)


def _queues_of(branch: Branch) -> Queues | None:
    """None in a production worker that shares the process with a test."""
    observer = attempt_of(branch).observer
    return observer.queues if isinstance(observer, RelayDetector) else None


def _queue_of(channel: object) -> object:
    """The two ends of an AnyIO stream share their state."""
    return getattr(channel, "_state", channel) if type(channel).__module__ == _ANYIO_STREAMS else channel


def _calling_module() -> str:
    """The module that has called the queue's method."""
    frame: FrameType | None = sys._getframe()
    while frame:
        module = str(frame.f_globals.get("__name__", ""))
        if module not in _PLUMBING and module.partition(".")[0] not in _PLUMBING:
            return module
        frame = frame.f_back
    return ""

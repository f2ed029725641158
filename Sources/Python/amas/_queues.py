"""Notices code outside a checkpoint that gets data from inside it through a queue.

A replay skips the checkpoint, so such code would not emit the same items again.
"""

import asyncio
import importlib
import logging
import queue
import sys
import threading
import weakref
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from types import FrameType
from typing import Any

from ._branches import Branch, Source
from ._call import Call
from ._frameworks import is_framework_module, is_library_module
from ._relays import Relay
from ._wrapping import wrap

# The packages and modules of the frames between a caller and `Queues`.
_PLUMBING: frozenset[str] = frozenset(
    {"anyio", "asyncio", "concurrent", "queue", "threading", "typing", __name__, wrap.__module__}
)
_ANYIO_STREAMS: str = "anyio.streams.memory"
# The key under which a branch counts the items that it has got.
_GETS: str = "queue items"


@dataclass
class _Watched:
    queue: "weakref.ref[object]"
    # The starts of the checkpoints inside which it was created.
    owners: list[int]
    # A library's queues carry requests to its own tasks, as in an MCP session.
    is_library: bool
    # The observed puts less the gets.
    size: int = 0
    # By the ID of an item, which may be in the queue several times.
    sources: dict[int, list[Source]] = field(default_factory=dict)
    # By the ID of an item and the start of the checkpoint that has taken it. If that puts it back, the queue is a pool.
    loans: Counter[tuple[int, int]] = field(default_factory=Counter)

    def pop_source(self, item: object, index: int) -> Source | None:
        if not (sources := self.sources.get(id(item))):
            return None
        if len(sources) == 1:
            del self.sources[id(item)]
        return sources.pop(index)


class Queues:
    """Watches the queues that one attempt creates. It keeps neither them nor their items alive."""

    def __init__(self) -> None:
        self._watched: dict[int, _Watched] = {}
        # Not the attempt's lock, which a put would then take inside the locks of its caller.
        self._size_lock: threading.RLock = threading.RLock()

    def watch(self, queue: object, branch: Branch) -> None:
        """The adapters repeat a replayed checkpoint's events in their frameworks' queues."""
        module = _calling_module()
        key = id(queue)
        if key not in self._watched and not is_framework_module(module) and not module.startswith("amas.adapters."):
            owners = [call.started for call in branch.enclosing_calls()]
            reference = weakref.ref(queue, lambda _: self._watched.pop(key, None))
            self._watched[key] = _Watched(reference, owners, is_library_module(module, branch.level.attempt.package))

    def note_put(self, queue: object, item: object, branch: Branch) -> None:
        if not (watched := self._watched.get(id(queue))):
            return
        with self._size_lock:
            watched.size += 1
        if not (call := branch.level.call):
            return
        if watched.loans[loan := (id(item), call.started)]:
            watched.loans[loan] -= 1
            return
        # An adapter repeats a model's callbacks in a discarded level.
        is_repeated = getattr(getattr(call.function, "__self__", None), "repeats_callbacks", False)
        if _is_data(item) and not is_repeated and not branch.level.is_discarded:
            watched.sources.setdefault(id(item), []).append(Source(call.name, call.started))

    def undo_put(self, queue: object, item: object) -> None:
        if watched := self._watched.get(id(queue)):
            with self._size_lock:
                watched.size -= 1
            watched.pop_source(item, -1)

    def note_get(self, queue: object, item: object, branch: Branch) -> None:
        if not (watched := self._watched.get(id(queue))):
            return
        attempt = branch.level.attempt
        with self._size_lock:
            is_unobserved = watched.size == 0
            watched.size = max(0, watched.size - 1)
        source = watched.pop_source(item, 0)
        if not source:
            if branch.level.call:
                watched.loans[id(item), branch.level.call.started] += 1
            elif is_unobserved and _is_data(item) and not watched.is_library:
                attempt.relays.note(Relay.THREAD)
        elif all(call.started != source.started for call in branch.enclosing_calls()):
            branch.fed_by = source
            if branch.parent and _calling_module() == "amas._tracking":
                # The branch is only this call, as in `asyncio.wait_for(queue.get())`.
                branch.parent.fed_by = source
            if not watched.is_library:
                attempt.relays.note(Relay.QUEUE, source.name)
        attempt.relays.report()

    def has_unread_items(self, call: Call) -> bool:
        """Whether a checkpoint has put items into a queue from outside it, and they are still there."""
        outer = (watched for watched in list(self._watched.values()) if call.started not in watched.owners)
        unread = (source for watched in outer for sources in list(watched.sources.values()) for source in sources)
        return any(source.started == call.started for source in unread)


def _is_data(item: object) -> bool:
    """Libraries keep their connections in queues."""
    return item is not None and not hasattr(type(item), "close") and not isinstance(item, logging.LogRecord)


def track_queues() -> None:
    for owner, put, get in (asyncio.Queue, "put_nowait", "get_nowait"), (queue.Queue, "put", "get"):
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
    branch.level.attempt.queues.watch(_queue_of(channel), branch)


def _put(original: Callable[..., Any], branch: Branch, channel: object, /, item: object, *args: Any, **kw: Any) -> Any:
    queues = branch.level.attempt.queues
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
    branch.level.attempt.queues.note_get(_queue_of(channel), item, branch)
    return item


async def _receive(original: Callable[..., Any], branch: Branch, channel: Any, /) -> Any:
    """If the stream has an item, the original calls `receive_nowait`. Otherwise the sender hands it over directly."""
    queues = branch.level.attempt.queues
    last_get = branch.counts.get(_GETS)
    item = await original(channel)
    if branch.counts.get(_GETS) == last_get:
        queues.note_get(_queue_of(channel), item, branch)
    return item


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

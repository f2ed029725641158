"""Notices code outside a checkpoint that gets data from inside it through a queue.

A replay skips the checkpoint, so such code would not emit the same items again.
"""

import logging
import threading
import weakref
from collections import Counter
from dataclasses import dataclass, field
from typing import NamedTuple

from .._digests.frameworks import is_framework_module, is_library_module
from .._replay.clock import tick
from .._replay.paths import UNKNOWN
from .._replay.tree import Branch, Call
from ._relays import Relay, Relays


class Source(NamedTuple):
    """The checkpoint that has put an item into a queue."""

    name: str
    started: int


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

    def __init__(self, relays: Relays) -> None:
        self._relays: Relays = relays
        self._watched: dict[int, _Watched] = {}
        # When a branch first got data from a checkpoint that it is not inside, and the latest such checkpoint.
        self._fed: dict[Branch, tuple[int, Source]] = {}
        # Not the attempt's lock, which a put would then take inside the locks of its caller.
        self._size_lock: threading.RLock = threading.RLock()

    def watch(self, queue: object, branch: Branch, module: str) -> None:
        """`module` has created it. The adapters repeat a replayed checkpoint's events in their frameworks' queues."""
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

    def note_get(self, queue: object, item: object, branch: Branch) -> Source | None:
        """Returns the checkpoint that has put the item, if the branch is outside it."""
        if not (watched := self._watched.get(id(queue))):
            return None
        with self._size_lock:
            is_unobserved = watched.size == 0
            watched.size = max(0, watched.size - 1)
        source = watched.pop_source(item, 0)
        if not source:
            if branch.level.call:
                watched.loans[id(item), branch.level.call.started] += 1
            elif is_unobserved and _is_data(item) and not watched.is_library:
                self._relays.note(Relay.THREAD)
        elif any(call.started == source.started for call in branch.enclosing_calls()):
            source = None
        else:
            self.feed(branch, source)
            if not watched.is_library:
                self._relays.note(Relay.QUEUE, source.name)
        self._relays.report()
        return source

    def feed(self, branch: Branch, source: Source) -> None:
        since = self._fed[branch][0] if branch in self._fed else tick()
        self._fed[branch] = since, source

    def source_of(self, branch: Branch) -> Source | None:
        """A checkpoint whose data the branch has got, or an ancestor in its level had got before starting it."""
        before = tick()
        for each in branch.lineage():
            if each.level is not branch.level:
                break
            if (fed := self._fed.get(each)) and fed[0] < before:
                return fed[1]
            if each.path == UNKNOWN:
                break
            before = each.started
        return None

    def has_unread_items(self, call: Call) -> bool:
        """Whether a checkpoint has put items into a queue from outside it, and they are still there."""
        outer = (watched for watched in list(self._watched.values()) if call.started not in watched.owners)
        unread = (source for watched in outer for sources in list(watched.sources.values()) for source in sources)
        return any(source.started == call.started for source in unread)


def _is_data(item: object) -> bool:
    """Libraries keep their connections in queues."""
    return item is not None and not hasattr(type(item), "close") and not isinstance(item, logging.LogRecord)

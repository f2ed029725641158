"""Notices code outside a checkpoint that gets data from inside it through a queue.

A replay skips the checkpoint, so such code would not emit the same items again.
"""

import sys
import weakref
from dataclasses import dataclass, field
from types import FrameType

from ._branches import Branch, Source
from ._frameworks import is_framework_module

# The modules of the frames between a caller and a queue's method.
_PLUMBING: frozenset[str] = frozenset({"asyncio", "concurrent", "queue", "threading", "typing"})
# Two of this module, and two of `_tracking`.
_WRAPPER_FRAMES: int = 4


@dataclass
class _Watched:
    """Both dictionaries are keyed by the ID of an item."""

    queue: "weakref.ref[object]"
    sources: dict[int, Source] = field(default_factory=dict)
    # The start of the checkpoint that has taken each item. If it puts the item back, the queue is a pool.
    borrowers: dict[int, int] = field(default_factory=dict)


class Relays:
    """Watches the queues that one attempt creates. It keeps neither them nor their items alive."""

    def __init__(self) -> None:
        self._watched: dict[int, _Watched] = {}

    def watch(self, queue: object) -> None:
        """The adapters repeat a replayed checkpoint's events in their frameworks' queues."""
        module = _calling_module()
        if not is_framework_module(module) and not module.startswith("amas.adapters."):
            key = id(queue)
            self._watched[key] = _Watched(weakref.ref(queue, lambda _: self._watched.pop(key, None)))

    def note_put(self, queue: object, item: object, branch: Branch) -> None:
        call = branch.level.call
        watched = self._watched.get(id(queue))
        if not call or not watched or watched.borrowers.pop(id(item), None) == call.started:
            return
        # Libraries keep their connections in queues.
        is_data = item is not None and not hasattr(type(item), "close")
        # An adapter repeats a model's callbacks in a discarded level.
        is_repeated = getattr(getattr(call.function, "__self__", None), "repeats_callbacks", False)
        if is_data and not is_repeated and not branch.level.is_discarded:
            watched.sources[id(item)] = Source(call.name, call.started)

    def undo_put(self, queue: object, item: object) -> None:
        if watched := self._watched.get(id(queue)):
            watched.sources.pop(id(item), None)

    def note_get(self, queue: object, item: object, branch: Branch) -> None:
        if not (watched := self._watched.get(id(queue))):
            return
        source = watched.sources.pop(id(item), None)
        if not source:
            if branch.level.call:
                watched.borrowers[id(item)] = branch.level.call.started
        elif all(call.started != source.started for call in branch.enclosing_calls()):
            branch.fed_by = source
            if branch.parent and _calling_module() == "amas._tracking":
                # The branch is only this call, as in `asyncio.wait_for(queue.get())`.
                branch.parent.fed_by = source


def _calling_module() -> str:
    """The module that has called the queue's method."""
    frame: FrameType | None = sys._getframe(_WRAPPER_FRAMES)
    while frame and frame.f_globals.get("__name__", "").partition(".")[0] in _PLUMBING:
        frame = frame.f_back
    return str(frame.f_globals.get("__name__", "")) if frame else ""

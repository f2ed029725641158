"""Notices code outside a checkpoint that gets data from inside it through a queue.

A replay skips the checkpoint, so such code would not emit the same items again.
"""

import dataclasses
import sys
import weakref
from types import FrameType
from typing import TYPE_CHECKING

from ._branches import Branch
from ._frameworks import is_framework_module

if TYPE_CHECKING:
    from ._call import Call

_DATA_TYPES: tuple[type, ...] = (str, bytes, int, float, dict, list, tuple)
# The modules of the frames between a caller and a queue's method.
_PLUMBING: frozenset[str] = frozenset({"asyncio", "concurrent", "queue", "threading", "typing"})
# Two of this module, and two of `_tracking`.
_WRAPPER_FRAMES: int = 4


class Relays:
    """Watches the queues that one attempt creates."""

    def __init__(self) -> None:
        # For each queue, the checkpoint that has put each of its items, by the item's ID.
        self._sources: weakref.WeakKeyDictionary[object, dict[int, Call]] = weakref.WeakKeyDictionary()

    def watch(self, queue: object) -> None:
        """The adapters repeat a replayed checkpoint's events in their frameworks' queues."""
        module = _calling_module()
        if type(queue).__hash__ and not is_framework_module(module) and not module.startswith("amas.adapters."):
            self._sources[queue] = {}

    def note_put(self, queue: object, item: object, branch: Branch) -> None:
        if branch.level.call and _is_data(item) and (sources := self._sources_of(queue)) is not None:
            sources[id(item)] = branch.level.call

    def note_get(self, queue: object, item: object, branch: Branch) -> None:
        sources = self._sources_of(queue)
        call = sources.pop(id(item), None) if sources else None
        if call and call not in branch.enclosing_calls():
            branch.fed_by = call
            if branch.parent and _calling_module() == "amas._tracking":
                # The branch is only this call, as in `asyncio.wait_for(queue.get())`.
                branch.parent.fed_by = call

    def _sources_of(self, queue: object) -> "dict[int, Call] | None":
        return self._sources.get(queue) if type(queue).__hash__ else None


def _is_data(item: object) -> bool:
    """Pools keep their connections in queues too."""
    return isinstance(item, _DATA_TYPES) or dataclasses.is_dataclass(item) or hasattr(item, "model_dump")


def _calling_module() -> str:
    """The module that has called the queue's method."""
    frame: FrameType | None = sys._getframe(_WRAPPER_FRAMES)
    while frame and frame.f_globals.get("__name__", "").partition(".")[0] in _PLUMBING:
        frame = frame.f_back
    return str(frame.f_globals.get("__name__", "")) if frame else ""

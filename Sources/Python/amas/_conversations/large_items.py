"""Moves history items to files, so that a turn's change stays within the cluster's limit."""

from collections.abc import Callable

from .._transport.new_files import NewFile
from .._values.encoding import encode
from .._values.files import File
from .._values.moved_items import TYPE, file_of_encoded_item

# An upper bound for the JSON that takes the place of an item.
WRAPPER_BYTES: int = 256
CreateFile = Callable[[NewFile], File]


def move_largest(items: list[bytes], excess_bytes: int, create: CreateFile) -> list[bytes]:
    """Saves `excess_bytes` if that is possible. An item that looks like a wrapper always moves, which escapes it."""
    moved = {index for index, item in enumerate(items) if file_of_encoded_item(item)}
    excess_bytes -= sum(len(items[index]) - WRAPPER_BYTES for index in moved)
    largest = sorted(set(range(len(items))) - moved, key=lambda index: (-len(items[index]), index))
    for index in largest if excess_bytes > 0 else ():
        moved.add(index)
        excess_bytes -= len(items[index]) - WRAPPER_BYTES
        if excess_bytes <= 0:
            break
    if excess_bytes > 0:
        # The items are too many and too small, so the turn fails, and must leave no files behind.
        return items
    return [_wrapper(item, create) if index in moved else item for index, item in enumerate(items)]


def _wrapper(item: bytes, create: CreateFile) -> bytes:
    return encode({"type": TYPE, "file": create(NewFile(item, "history-item.json", "application/json"))})

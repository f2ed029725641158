"""Reads the wrapper that a conversation's history has in place of an item that has moved to a file."""

import json
from typing import Any

from .files import File, FileStore, file_of, is_reference, read_from, restore_files

TYPE: str = "amas.history_item"


def file_of_item(item: Any) -> File | None:
    """The file with the item's JSON, if the stored item is a wrapper."""
    is_wrapper = isinstance(item, dict) and item.get("type") == TYPE and is_reference(item.get("file"))
    return file_of(item["file"]) if is_wrapper else None


def file_of_encoded_item(encoded: bytes) -> File | None:
    return file_of_item(json.loads(encoded)) if TYPE.encode() in encoded else None


def original_item(item: object, store: FileStore) -> Any:
    """The JSON that the turn has added, with a `File` for each reference. It downloads an item that has moved."""
    file = file_of_item(item)
    return restore_files(json.loads(read_from(store, file)) if file else item, store)

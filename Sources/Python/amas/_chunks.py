"""Remembers what was read from long lists of dictionaries. A chat passes its whole history to every checkpoint."""

import marshal
from collections.abc import Hashable, Iterator, Sequence
from typing import Any

CHUNK_ITEMS: int = 8
CHUNK_BYTES: int = 64 << 10
MOST_ENTRIES: int = 256
# Later formats depend on reference counts.
MARSHAL_FORMAT: int = 2


class ChunkCache:
    """It only saves time: a digest is the same with and without it."""

    def __init__(self) -> None:
        self._entries: dict[Hashable, Any] = {}

    def get(self, key: Hashable | None) -> Any:
        return self._entries.get(key)

    def put(self, key: Hashable | None, reading: object) -> None:
        if len(self._entries) >= MOST_ENTRIES:
            self._entries.clear()
        if key is not None:
            self._entries[key] = reading

    def split(self, items: Sequence[Any], purpose: Hashable) -> Iterator[tuple[Hashable | None, Sequence[Any]]]:
        """Yields chunks, each with a key for its content, or None if it cannot be cached."""
        for start in range(0, len(items), CHUNK_ITEMS):
            chunk = items[start : start + CHUNK_ITEMS]
            yield (self._key(chunk, purpose) if len(chunk) == CHUNK_ITEMS else None), chunk

    def _key(self, chunk: Any, purpose: Hashable) -> Hashable | None:
        """`marshal` is fast, accepts only the built-in types, and runs no user code."""
        too_large = "too large", id(chunk[0])
        if type(chunk[0]) is not dict or too_large in self._entries:
            return None
        try:
            content = marshal.dumps(chunk, MARSHAL_FORMAT)
        except ValueError:
            return None
        if len(content) > CHUNK_BYTES:
            self.put(too_large, True)
            return None
        return purpose, content

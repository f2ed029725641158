"""The stream of a task in memory, as a reader has it after applying its markers."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any


@dataclass(eq=False)
class _Part:
    version: int
    count: int = 0
    # The checkpoints that it depends on, once it has ended.
    end: list[str] | None = None
    note: str = ""


class MemoryStream:
    def __init__(self) -> None:
        self._parts: dict[str, _Part] = {}
        self._items: list[tuple[_Part, object]] = []

    def values(self) -> list[Any]:
        return [value for value, is_kept in self.items() if is_kept]

    def items(self) -> list[tuple[Any, bool]]:
        """Each written value, and whether its part is still kept."""
        kept = set(self._parts.values())
        return [(value, part in kept) for part, value in self._items]

    def notes(self) -> list[dict[str, str]]:
        return [{"name": name, "note": part.note} for name, part in self._parts.items() if part.note]

    def write(self, write: dict[str, Any]) -> int:
        """Returns the number of accepted values. Those that the part already has are ignored."""
        version = write.get("version", 0)
        part = self._parts.get(write["part"])
        if part is None or (part.end is None and version > part.version):
            part = self._parts[write["part"]] = _Part(version)
        if part.end is None and version == part.version:
            values = write["values"][part.count - write["index"] :]
            self._items += [(part, value) for value in values]
            part.count += len(values)
            part.end = write.get("end")
            part.note = write.get("note", "")
        return len(write["values"])

    def discard_unfinished(self, is_stored: Callable[[str], bool]) -> None:
        parts = self._parts.items()
        self._parts = {name: part for name, part in parts if part.end is not None and all(map(is_stored, part.end))}

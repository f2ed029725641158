"""Keeps the stored fields that this version's classes lack, so that a rollback does not erase a newer version's."""

import collections
import json
from collections.abc import Iterator
from typing import Any

from .._digests.subjects import is_record
from .._values.conversion import PAIRS, TAG
from .._values.encoding import encode
from . import values


class UnknownFields:
    """Loads and dumps values. An unknown field stays with the object that was loaded from it."""

    def __init__(self, subject: str) -> None:
        self._subject: str = subject
        # By `id`. The reference keeps it from being reused.
        self._fields: dict[int, tuple[object, dict[str, object]]] = {}
        self._dumped: set[int] = set()

    def load(self, stored: bytes) -> Any:
        value = values.load(stored, self._subject)
        if TAG.encode() in stored:
            for record, fields in _records(value, json.loads(stored)):
                if unknown := {name: field for name, field in fields.items() if not hasattr(record, name)}:
                    self._fields[id(record)] = record, unknown
        return value

    def dump(self, value: object) -> bytes:
        known = values.dump(value, self._subject)
        if not self._fields:
            return known
        whole = json.loads(known)
        for record, fields in list(_records(value, whole)):
            if id(record) in self._fields:
                self._dumped.add(id(record))
                for name, field in self._fields[id(record)][1].items():
                    fields.setdefault(name, field)
        # A validator that migrates an old field must not get it a second time.
        return encode(whole) if self._reloaded(encode(whole)) == self._reloaded(known) else known

    def dropped(self) -> list[str]:
        """The names of the fields whose objects were in no dump."""
        absent = (entry for key, entry in self._fields.items() if key not in self._dumped)
        return sorted({f"{type(record).__qualname__}.{name}" for record, fields in absent for name in fields})

    def _reloaded(self, stored: bytes) -> bytes:
        return values.dump(values.load(stored, self._subject), self._subject)


def _records(value: Any, stored: Any) -> Iterator[tuple[object, dict[str, object]]]:
    """Each dataclass and model in a value, with its part of the value's JSON."""
    if isinstance(stored, dict) and stored.keys() == {TAG, "value"}:
        is_pairs = stored[TAG] == PAIRS and isinstance(value, dict)
        yield from _records(list(value.items()) if is_pairs else value, stored["value"])
    elif is_record(value) and isinstance(stored, dict):
        yield value, stored
        for name, field in stored.items():
            yield from _records(getattr(value, name, None), field)
    elif isinstance(value, dict) and isinstance(stored, dict):
        yield from _records(list(value.values()), list(stored.values()))
    elif isinstance(value, list | tuple | collections.deque) and isinstance(stored, list) and len(value) == len(stored):
        for item, part in zip(value, stored, strict=True):
            yield from _records(item, part)

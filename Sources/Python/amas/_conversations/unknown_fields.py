"""Keeps the stored fields that this version's classes lack, so that a rollback does not erase a newer version's."""

import collections
import contextlib
import json
from collections.abc import Iterator
from typing import Any

from .._digests.subjects import is_record
from .._transport.endpoints import log
from .._values.conversion import PAIRS, TAG, from_typed_json
from .._values.encoding import encode
from . import values

# A stored value, and the position of a record in it. Each read of an item gives new objects of the same origin.
Origin = tuple[bytes, int]


class UnknownFields:
    """Loads and dumps values. An unknown field stays with the object that was loaded from it."""

    def __init__(self, subject: str) -> None:
        self._subject: str = subject
        # By `id`. The reference keeps it from being reused.
        self._fields: dict[int, tuple[object, dict[str, object], Origin]] = {}
        self._names: dict[Origin, list[str]] = {}
        self._dumped: set[Origin] = set()

    def load(self, stored: bytes) -> Any:
        value = values.load(stored, self._subject)
        if TAG.encode() in stored:
            for position, (record, fields) in enumerate(_records(value, json.loads(stored))):
                if unknown := {name: field for name, field in fields.items() if not hasattr(record, name)}:
                    self._fields[id(record)] = record, unknown, (stored, position)
                    self._names[stored, position] = [f"{type(record).__qualname__}.{name}" for name in unknown]
        return value

    def dump(self, value: object) -> bytes:
        known = values.dump(value, self._subject)
        if not self._fields:
            return known
        whole = json.loads(known)
        for record, fields in list(_records(value, whole)):
            if id(record) in self._fields:
                _, unknown, origin = self._fields[id(record)]
                self._dumped.add(origin)
                for name, field in unknown.items():
                    fields.setdefault(name, field)
        # A validator that migrates an old field must not get it a second time.
        return encode(whole) if self._reloaded(encode(whole)) == self._reloaded(known) else known

    def warn_of_dropped(self, place: str) -> None:
        """Names the fields of the stored objects that were loaded, but are in no dump."""
        if names := sorted({name for origin in self._names.keys() - self._dumped for name in self._names[origin]}):
            log.warning(
                "the turn removes or copies objects in %s, without fields that this code lacks: %s", place, names
            )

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
    elif isinstance(value, set | frozenset) and isinstance(stored, list):
        members = {member: member for member in value}
        kinds = set(map(type, value))
        for part in stored:
            # A member that equals none, or only one that is already paired, is reported as dropped.
            for loaded in _loaded_members(part, kinds):
                yield from _records(members.pop(loaded, loaded), part)


def _loaded_members(part: Any, kinds: set[type]) -> Iterator[object]:
    """A set has no order, so its JSON is loaded again. In an annotated field that does not name the class."""
    if isinstance(part, dict) and TAG in part:
        yield values.load(encode(part), "a set")
    elif isinstance(part, dict):
        for kind in kinds:
            with contextlib.suppress(TypeError, ValueError):
                yield from_typed_json(part, kind)

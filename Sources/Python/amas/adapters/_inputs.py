"""Lets a run find its first checkpoint although a class in its `deps`, `context` or input has gained defaults."""

import copy
import dataclasses
import functools
import itertools
import weakref
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from pydantic import BaseModel

from .._digests.fingerprint import MOST_DEPTH, MOST_VALUES, fingerprint
from ..context import Context, current
from . import _objects

# Trying the classes of a conversation's messages would slow down every replay.
FRAMEWORKS: tuple[str, ...] = ("agents.", "langchain_core.", "openai.", "pydantic_ai.")
# For each attempt: the fields that each class has gained. Its later runs leave them out too, because the matcher takes
# an input that differs between two runs for their identity.
_gained: "weakref.WeakKeyDictionary[Context, dict[type, list[str]]]" = weakref.WeakKeyDictionary()


def as_stored(function: Callable[..., object], inputs: tuple[object, ...]) -> tuple[object, ...]:
    """Leaves out fields that have their default if that gives exactly the digest of a stored, unreached run."""
    values = _values_in(inputs)
    if not any(map(_fields_at_default, values)):
        return inputs
    attempt = current()._attempt
    with attempt.lease.lock:
        entries = attempt.history.checkpoints.identified(attempt.branch().level.prefix)
    stored = {entry.identity.digests.content for entry in entries if entry.identity and not entry.taken_by}
    gained = _gained.setdefault(current(), {})
    for omitted in _candidates(values) if stored else ():
        candidate = _without(inputs, values, omitted)
        if fingerprint(function, candidate, {}, attempt.prefixes).digests.content in stored:
            gained.update(omitted)
            return candidate
    return _without(inputs, values, gained)


def _values_in(inputs: tuple[object, ...]) -> list[object]:
    """The inputs and what is nested in them, from the outside in, and about as far as a fingerprint reads."""
    found: dict[int, object] = {}
    level = list(inputs)
    for _ in range(MOST_DEPTH):
        new = {id(value): value for value in level if id(value) not in found}
        found |= new
        members = itertools.islice((member for value in new.values() for _, member in _members(value)), MOST_VALUES)
        level = [member for member in members if not type(member).__module__.startswith(FRAMEWORKS)]
    return list(found.values())


def _members(value: Any) -> Iterable[tuple[Any, object]]:
    if isinstance(value, list | tuple):
        return enumerate(value)
    if isinstance(value, dict | BaseModel):
        return dict(value if isinstance(value, dict) else vars(value)).items()
    fields = dataclasses.fields(value) if dataclasses.is_dataclass(type(value)) else ()
    return [(field.name, getattr(value, field.name, None)) for field in fields]


def _candidates(values: list[object]) -> Iterator[dict[type, list[str]]]:
    """New fields are the last ones of one class, or a single one anywhere. All instances have them at the default."""
    yield {}
    defaults: dict[type, list[str]] = {}
    for value in values:
        names = _fields_at_default(value)
        defaults[type(value)] = [name for name in defaults.get(type(value), names) if name in names]
    for kind, names in defaults.items():
        yield from ({kind: names[start:]} for start in reversed(range(len(names))))
        yield from ({kind: [name]} for name in names[:-1])


def _fields_at_default(value: Any) -> list[str]:
    if isinstance(value, BaseModel):
        return [name for name in type(value).model_fields if name not in value.model_fields_set]
    if not dataclasses.is_dataclass(type(value)):
        return []
    return [field.name for field in dataclasses.fields(value) if _is_default(field, getattr(value, field.name, None))]


def _is_default(field: Any, value: object) -> bool:
    """Calls no factory of the user's, which may open a connection."""
    if field.default_factory in _objects.FACTORIES:
        return type(value) in _objects.FACTORIES and not value
    return value is field.default or field.default_factory is not dataclasses.MISSING


def _without(inputs: tuple[object, ...], values: list[object], omitted: dict[type, list[str]]) -> tuple[object, ...]:
    """Copies only the values that lose a field, and those that contain them."""
    unvisited = set(map(id, values))
    copies: dict[int, object] = {}

    def visit(value: object, depth: int) -> object:
        if id(value) in unvisited and depth < MOST_DEPTH:
            unvisited.remove(id(value))
            names = omitted.get(type(value), [])
            if not set(names).issubset(_fields_at_default(value)):
                names = []
            kept = {key: visit(member, depth + 1) for key, member in _members(value) if key not in names}
            if names or any(id(member) in copies for _, member in _members(value)):
                copies[id(value)] = _with_members(value, kept)
        return copies.get(id(value), value)

    return tuple(visit(value, 0) for value in inputs) if omitted else inputs


def _with_members(value: object, members: dict[Any, object]) -> object:
    if isinstance(value, list | tuple):
        return list(members.values()) if isinstance(value, list) else tuple(members.values())
    if isinstance(value, dict):
        return members
    if isinstance(value, BaseModel):
        earlier = copy.copy(value)
        vars(earlier).clear()
        vars(earlier).update(members)
        return earlier
    return _dataclass(type(value).__name__, tuple(members))(**members)


@functools.cache
def _dataclass(name: str, fields: tuple[str, ...]) -> type:
    return dataclasses.make_dataclass(name, fields)

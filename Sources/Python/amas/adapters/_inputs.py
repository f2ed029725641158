"""Lets a run find its first checkpoint although the class of its `deps`, `context` or input has gained defaults."""

import copy
import dataclasses
import weakref
from collections.abc import Callable, Iterator
from typing import Any

from pydantic import BaseModel

from .._digests.fingerprint import fingerprint
from ..context import Context, current
from . import _objects

# For each attempt: the fields that each class has gained. Its later runs leave them out too, because the matcher takes
# an input that differs between two runs for their identity.
_gained: "weakref.WeakKeyDictionary[Context, dict[type, list[str]]]" = weakref.WeakKeyDictionary()


def as_stored(function: Callable[..., object], inputs: tuple[object, ...]) -> tuple[object, ...]:
    """Leaves out fields that have their default if that gives exactly the digest of a stored, unreached run."""
    if not any(map(_fields_at_default, inputs)):
        return inputs
    attempt = current()._attempt
    with attempt.lease.lock:
        entries = attempt.history.checkpoints.identified(attempt.branch().level.prefix)
    stored = {entry.identity.digests.content for entry in entries if entry.identity and not entry.taken_by}
    gained = _gained.setdefault(current(), {})
    for omitted in _candidates(inputs) if stored else ():
        candidate = tuple(_without(value, omitted) for value in inputs)
        if fingerprint(function, candidate, {}, attempt.prefixes).digests.content in stored:
            gained.update(omitted)
            return candidate
    return tuple(_without(value, gained) for value in inputs)


def _candidates(inputs: tuple[object, ...]) -> Iterator[dict[type, list[str]]]:
    """New fields are the last ones, or a single one anywhere."""
    yield {}
    for value in inputs:
        names = _fields_at_default(value)
        yield from ({type(value): names[start:]} for start in reversed(range(len(names))))
        yield from ({type(value): [name]} for name in names[:-1])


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


def _without(value: Any, omitted: dict[type, list[str]]) -> object:
    names = omitted.get(type(value))
    if not names or not set(names).issubset(_fields_at_default(value)):
        return value
    if isinstance(value, BaseModel):
        earlier = copy.copy(value)
        for name in names:
            vars(earlier).pop(name, None)
        return earlier
    kept = [field.name for field in dataclasses.fields(value) if field.name not in names]
    return dataclasses.make_dataclass(type(value).__name__, kept)(*(getattr(value, name, None) for name in kept))

"""Converts values that JSON cannot represent, guided by an annotation.

The JSON is the natural one wherever the annotation determines the class. Elsewhere it is {"$type": NAME, "value": …},
and NAME is looked up only among the annotation's classes, their loaded subclasses and the standard types below.
"""

import base64
import collections
import contextlib
import dataclasses
import datetime
import decimal
import enum
import functools
import inspect
import json
import pathlib
import re
import uuid
from collections.abc import Callable
from typing import Any

from .annotations import Member, members
from .encoding import decode_large, is_small, long_conversion
from .files import File, file_of, is_reference, reference_of

TAG: str = "$type"
# A dictionary whose keys are not all strings is stored as a list of pairs.
PAIRS: str = "pairs"


def _format_duration(value: datetime.timedelta) -> str:
    return f"P{value.days}DT{value.seconds}.{value.microseconds:06}S"


def _parse_duration(text: str) -> datetime.timedelta:
    return datetime.timedelta(*map(int, re.findall(r"-?\d+", text)))


def _format_bytes(value: bytes) -> str:
    return base64.b64encode(value).decode()


# The classes that are stored as text, with their formatter and parser. A subclass comes before its base.
_TEXTS: dict[type, tuple[Callable[[Any], str], Callable[[str], object]]] = {
    datetime.datetime: (datetime.datetime.isoformat, datetime.datetime.fromisoformat),
    datetime.date: (datetime.date.isoformat, datetime.date.fromisoformat),
    datetime.time: (datetime.time.isoformat, datetime.time.fromisoformat),
    datetime.timedelta: (_format_duration, _parse_duration),
    decimal.Decimal: (str, decimal.Decimal),
    uuid.UUID: (str, uuid.UUID),
    bytes: (_format_bytes, base64.b64decode),
    bytearray: (_format_bytes, lambda text: bytearray(base64.b64decode(text))),
    pathlib.Path: (str, pathlib.Path),
}
_NATIVE: tuple[type, ...] = (bool, int, float, str)
_SEQUENCES: tuple[type, ...] = (list, tuple, set, frozenset, collections.deque)
_STANDARD: tuple[type, ...] = (*_NATIVE, *_TEXTS, *_SEQUENCES, dict)


def to_plain_json(value: Any) -> Any:
    """For a result, which is not converted back."""
    if value is None or type(value) in _NATIVE:
        return value
    if isinstance(value, File):
        return reference_of(value)
    if isinstance(value, enum.Enum):
        return to_plain_json(value.value)
    if _is_model(type(value)):
        return value.model_dump(mode="json")
    if dataclasses.is_dataclass(type(value)):
        return {field.name: to_plain_json(getattr(value, field.name)) for field in dataclasses.fields(value)}
    kind = _standard_class(value)
    if kind in _TEXTS:
        return _TEXTS[kind][0](value)
    if kind is dict:
        keys = [to_plain_json(key) for key in value]
        names = [json.dumps(key) if isinstance(key, list | dict) else key for key in keys]
        return dict(zip(names, map(to_plain_json, value.values()), strict=True))
    return [to_plain_json(item) for item in value] if kind in _SEQUENCES else value


def to_typed_json(value: object, annotation: object) -> Any:
    return _encode(value, members(annotation, {}))


def from_typed_json(stored: Any, annotation: object) -> Any:
    return _decode(stored, members(annotation, {}))


def subclasses(kind: type) -> list[type]:
    """The class and its loaded subclasses, without duplicates."""
    found = {kind: None}
    direct: list[type] = type.__subclasses__(kind)
    for subclass in direct:
        found.update(dict.fromkeys(subclasses(subclass)))
    return list(found)


def default_of(kind: Any, name: str) -> object:
    """For a field that a dataclass has gained since its value was stored."""
    field = kind.__dataclass_fields__[name]
    if field.default_factory is not dataclasses.MISSING:
        return field.default_factory()
    # A dataclass of pydantic can declare its default with `Field`.
    declared = getattr(kind, "__pydantic_fields__", {}).get(name)
    if field.default is dataclasses.MISSING or (declared and declared.is_required()):
        raise TypeError(f"the field {kind.__qualname__}.{name} is not stored, and has no default")
    return declared.get_default(call_default_factory=True) if declared else field.default


def _encode(value: Any, allowed: list[Member]) -> Any:
    if value is None:
        return None
    if isinstance(value, File):
        return reference_of(value)
    kind = _class_to_store(value, allowed)
    own = _narrow(allowed, kind)
    payload: Any
    if issubclass(kind, enum.Enum):
        payload = _encode(value.value, [])
    elif _is_model(kind):
        payload = _dump_model(value)
    elif dataclasses.is_dataclass(kind):
        names = [field.name for field in dataclasses.fields(kind) if hasattr(value, field.name)]
        payload = {name: _encode(getattr(value, name), _field(own, name)) for name in names}
    elif kind in _TEXTS:
        payload = _TEXTS[kind][0](value)
    elif kind is dict:
        pairs = [[_encode(key, _keys(own)), _encode(item, _field(own, key))] for key, item in value.items()]
        if not all(isinstance(key, str) and key != TAG for key, _ in pairs):
            return {TAG: PAIRS, "value": pairs}
        payload = dict(pairs)
    elif kind in _NATIVE:
        payload = value if type(value) is kind else json.loads(json.dumps(value))
    else:
        payload = [_encode(item, _item(own, index)) for index, item in enumerate(value)]
    if kind is dict and is_reference(payload):
        return payload
    is_implied = _implied_class(payload, allowed) is kind and not (isinstance(payload, dict) and TAG in payload)
    return payload if is_implied else {TAG: kind.__qualname__, "value": payload}


def _decode(stored: Any, allowed: list[Member]) -> Any:
    if stored is None:
        return None
    if isinstance(stored, File) or is_reference(stored):
        return file_of(stored)
    kind: Any
    if isinstance(stored, dict) and TAG in stored:
        kind = dict if stored[TAG] == PAIRS else _class_named(stored[TAG], allowed)
        stored = stored["value"]
    else:
        kind = _implied_class(stored, allowed)
    own = _narrow(allowed, kind)
    if issubclass(kind, enum.Enum):
        return kind(_decode(stored, []))
    if _is_model(kind):
        return _load_model(kind, stored)
    if dataclasses.is_dataclass(kind):
        return _load_dataclass(kind, {name: _decode(item, _field(own, name)) for name, item in stored.items()})
    if kind in _TEXTS:
        return _TEXTS[kind][1](stored)
    if kind is dict:
        pairs = stored.items() if isinstance(stored, dict) else stored
        keyed = [(_decode(key, _keys(own)), item) for key, item in pairs]
        return {key: _decode(item, _field(own, key)) for key, item in keyed}
    if kind in _NATIVE:
        return stored
    items = [_decode(item, _item(own, index)) for index, item in enumerate(stored)]
    return kind(*items) if hasattr(kind, "_fields") else kind(items)


def _class_to_store(value: object, allowed: list[Member]) -> type:
    kind = type(value)
    if _is_user_class(kind):
        if any(_is_user_class(member.kind) and issubclass(kind, member.kind) for member in allowed):
            return kind
        if not isinstance(value, _STANDARD):
            raise TypeError(
                f"no annotation names the class {kind.__qualname__}. Annotate the function's return type, "
                "or pass amas.Checkpoint(name, returns=TYPE)"
            )
    return _standard_class(value)


def _standard_class(value: object) -> type:
    for kind in _STANDARD:
        if isinstance(value, kind):
            return kind
    raise TypeError(f"{type(value).__qualname__} is not a JSON type, a dataclass, a pydantic model or a standard type")


def _implied_class(payload: object, allowed: list[Member]) -> type:
    """The first allowed class that is stored as this type of JSON."""
    for member in allowed:
        kind = member.kind
        if issubclass(kind, enum.Enum):
            fits = isinstance(payload, _NATIVE)
        elif _is_model(kind) or dataclasses.is_dataclass(kind):
            fits = isinstance(payload, dict)
        elif kind in _TEXTS:
            fits = isinstance(payload, str)
        elif kind in _SEQUENCES or _is_user_class(kind):
            fits = isinstance(payload, list)
        else:
            fits = type(payload) is kind
        if fits:
            return kind
    return type(payload)


def _class_named(name: str, allowed: list[Member]) -> type:
    declared = [member.kind for member in allowed if _is_user_class(member.kind)]
    for kind in (*declared, *_STANDARD):
        if kind.__qualname__ == name:
            return kind
    for kind in (subclass for base in declared for subclass in reversed(subclasses(base))):
        if kind.__qualname__ == name:
            return kind
    raise TypeError(f"the annotation does not name the stored class {name}")


def _narrow(allowed: list[Member], kind: type) -> list[Member]:
    """The members that describe the parts of a value. A list may be annotated where a tuple is returned."""
    if own := [member for member in allowed if member.kind is kind]:
        return own
    if kind in _SEQUENCES:
        return [member for member in allowed if member.kind in _SEQUENCES]
    return [Member(kind, (), {})]


def _item(own: list[Member], index: int) -> list[Member]:
    allowed = []
    for member in own:
        if fields := getattr(member.kind, "_fields", None):
            allowed += member.field(fields[index])
        else:
            is_fixed = member.kind is tuple and Ellipsis not in member.arguments
            allowed += member.argument(index if is_fixed else 0)
    return allowed


def _keys(own: list[Member]) -> list[Member]:
    return [key for member in own if not member.schema for key in member.argument(0)]


def _field(own: list[Member], key: Any) -> list[Member]:
    allowed = []
    for member in own:
        allowed += member.argument(1) if member.kind is dict and not member.schema else member.field(key)
    return allowed


def _is_user_class(kind: type) -> bool:
    is_named_tuple = issubclass(kind, tuple) and hasattr(kind, "_fields")
    return is_named_tuple or issubclass(kind, enum.Enum) or dataclasses.is_dataclass(kind) or _is_model(kind)


def _is_model(kind: type) -> bool:
    return hasattr(kind, "model_validate_json") and hasattr(kind, "model_dump_json")


def _validates_by_name(kind: Any) -> bool:
    """pydantic 2.11 and later can ignore aliases, which may differ between reading and writing."""
    return "by_name" in inspect.unwrap(kind.model_validate_json.__func__).__code__.co_varnames


def _dump_model(value: Any) -> Any:
    with long_conversion():
        encoded = value.model_dump_json(by_alias=not _validates_by_name(type(value)), round_trip=True)
    stored = decode_large(encoded)
    if field := _changed_part(value, _load_model(type(value), stored), type(value).__qualname__):
        raise TypeError(
            f"pydantic would not read {field} back as it is. It may be secret or excluded, "
            "or its annotation may not name its class"
        )
    return stored


def _changed_part(before: Any, after: Any, path: str) -> str | None:
    """The `==` of a model also compares its private attributes, which are not data."""
    parts: list[tuple[Any, Any, str]]
    if _is_model(type(before)):
        if _generic_origin(type(before)) is not _generic_origin(type(after)):
            return path
        parts = [(item, getattr(after, name, None), f"{path}.{name}") for name, item in before]
    elif isinstance(before, dict) and isinstance(after, dict) and before.keys() == after.keys():
        parts = [(item, after[key], f"{path}[…]") for key, item in before.items()]
    elif isinstance(before, list | tuple) and isinstance(after, list | tuple) and len(before) == len(after):
        parts = [(first, second, f"{path}[…]") for first, second in zip(before, after, strict=True)]
    else:
        return None if before == after else path
    return next(filter(None, (_changed_part(*part) for part in parts)), None)


def _generic_origin(kind: type) -> object:
    return getattr(kind, "__pydantic_generic_metadata__", {}).get("origin") or kind


def _load_model(kind: Any, stored: object) -> object:
    options = {"by_name": True, "by_alias": False} if _validates_by_name(kind) else {}
    with contextlib.nullcontext() if is_small(stored) else long_conversion():
        encoded = json.dumps(stored, default=reference_of)
    return decode_large(encoded, functools.partial(kind.model_validate_json, **options))


def _load_dataclass(kind: Any, stored: dict[str, object]) -> object:
    """The constructor sets defaults and derived attributes. The stored fields then replace what it has changed."""
    fields = [field for field in dataclasses.fields(kind) if field.name in stored]
    try:
        value = kind(**{field.name: stored[field.name] for field in fields if field.init})
    except TypeError:
        # It has an InitVar or a constructor of its own.
        value = kind.__new__(kind)
        for field in dataclasses.fields(kind):
            if field.name not in stored:
                object.__setattr__(value, field.name, default_of(kind, field.name))
    for field in fields:
        object.__setattr__(value, field.name, stored[field.name])
    return value

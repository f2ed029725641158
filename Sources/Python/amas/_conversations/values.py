"""Converts the values of a conversation, for which there is no annotation. JSON stays as it is.

Any other value is {"$type": NAME, "value": …}. The NAME of a user's class is `module:qualname`, and is looked up only
in loaded modules: nothing is imported or unpickled.
"""

import collections
import json
import sys
from typing import Any

from .._values.conversion import PAIRS, TAG, _is_user_class, from_typed_json, to_typed_json
from .._values.encoding import encode
from .._values.files import MARK, File, file_of, is_reference, reference_of
from ..errors import NonRetryableError

_COLLECTIONS: dict[str, Any] = {kind.__name__: kind for kind in (tuple, set, frozenset, collections.deque)}


def dump(value: object, subject: str) -> bytes:
    try:
        return encode(_to_json(value))
    except Exception as error:
        raise NonRetryableError(f"{subject} cannot be stored as JSON: {error}") from None


def load(stored: bytes, subject: str) -> Any:
    try:
        return _from_json(json.loads(stored)) if TAG.encode() in stored or MARK in stored else json.loads(stored)
    except Exception as error:
        raise NonRetryableError(f"{subject} cannot be restored: {error}") from None


def _to_json(value: Any, is_key: bool = False) -> Any:
    """As in a checkpoint, a tuple becomes a list, unless it must stay hashable."""
    kind = type(value)
    if value is None or kind in (str, int, float, bool):
        return value
    if isinstance(value, File):
        return reference_of(value)
    if _is_user_class(kind):
        name = f"{kind.__module__}:{kind.__qualname__}"
        _class_named(name)
        return {TAG: name, "value": to_typed_json(value, kind)}
    if isinstance(value, dict):
        if TAG not in value and all(type(key) is str for key in value):
            return {key: _to_json(item) for key, item in value.items()}
        return {TAG: PAIRS, "value": [[_to_json(key, is_key=True), _to_json(item)] for key, item in value.items()]}
    if isinstance(value, list | tuple) and not is_key:
        return [_to_json(item) for item in value]
    if kind in (set, frozenset):
        # Sorted, so that equal sets have equal JSON.
        return {TAG: kind.__name__, "value": sorted((_to_json(item, is_key=True) for item in value), key=encode)}
    if kind in _COLLECTIONS.values():
        return {TAG: kind.__name__, "value": [_to_json(item, is_key) for item in value]}
    return to_typed_json(value, Any)


def _from_json(stored: Any) -> Any:
    if isinstance(stored, list):
        return [_from_json(item) for item in stored]
    if not isinstance(stored, dict):
        return stored
    if is_reference(stored):
        return file_of(stored)
    if TAG not in stored:
        return {key: _from_json(item) for key, item in stored.items()}
    name = stored[TAG]
    if name == PAIRS:
        return dict(_from_json(stored["value"]))
    if name in _COLLECTIONS:
        return _COLLECTIONS[name](_from_json(stored["value"]))
    if ":" in name:
        return from_typed_json(stored["value"], _class_named(name))
    return from_typed_json(stored, Any)


def _class_named(name: str) -> type:
    module, _, path = name.partition(":")
    found: object = sys.modules.get(module)
    for part in path.split("."):
        found = getattr(found, "__dict__", {}).get(part)
    if not (isinstance(found, type) and _is_user_class(found)):
        raise TypeError(f"the class {name} is not defined at the top level of a loaded module")
    return found

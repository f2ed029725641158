"""Converts the objects that frameworks pass around, for which there is no annotation, to JSON and back.

The JSON stays readable, so that the journal's privacy policy applies to it. It can name only data classes that are
already loaded: nothing is imported or unpickled.
"""

import collections
import dataclasses
import enum
import math
import sys
from typing import Any

from pydantic import AnyUrl, BaseModel
from pydantic_core import PydanticUndefined

from .._values.conversion import _TEXTS, default_of, subclasses
from .._values.files import File, file_of, is_reference, reference_of

TAG: str = "$class"
_CONTAINERS: tuple[type, ...] = (tuple, set, frozenset, collections.deque)
_MAPPINGS: tuple[type, ...] = (collections.Counter, collections.OrderedDict)
FACTORIES: tuple[type, ...] = (list, set, dict, int, float, str)
# LangGraph's one value class that is no dataclass.
_SEND: str = "langgraph.types:Send"
# The OpenAI Agents SDK adds such attributes to stream events, for example with the number of requests.
_SDK_ATTRIBUTE: str = "_agents_"


def dump(value: Any) -> Any:
    """Raises `TypeError` for a value that `load` could not restore."""
    kind: Any = type(value)
    if isinstance(value, enum.Enum):
        return _tagged(kind, dump(value.value))
    if isinstance(value, AnyUrl) or (isinstance(value, float) and not math.isfinite(value)):
        return _tagged(kind, str(value))
    if value is None or isinstance(value, str | int | float):
        return value
    if isinstance(value, File):
        return reference_of(value)
    if isinstance(value, list):
        return [dump(item) for item in value]
    if kind in _MAPPINGS:
        return _tagged(kind, dump(dict(value)))
    if kind is collections.defaultdict:
        if value.default_factory not in FACTORIES:
            raise TypeError("the factory of a defaultdict must be list, set, dict, int, float or str")
        return _tagged(kind, dump([value.default_factory(), dict(value)]))
    if isinstance(value, dict):
        # A framework's JSON must stay JSON in a replay, also if it is a file's reference.
        if TAG not in value and not is_reference(value) and all(type(key) is str for key in value):
            return {key: dump(item) for key, item in value.items()}
        return _tagged(dict, [[dump(key), dump(item)] for key, item in value.items()])
    if kind in _CONTAINERS or _is_named_tuple(kind):
        return _tagged(kind, [dump(item) for item in value])
    if isinstance(value, BaseModel):
        return _tagged(kind, dump(_model_fields(value)))
    if (names := _field_names(kind)) is not None:
        return _tagged(kind, {name: dump(getattr(value, name)) for name in names})
    for base, (to_text, _) in _TEXTS.items():
        if isinstance(value, base):
            return _tagged(base, to_text(value))
    raise TypeError(f"{_name_of(kind)} is neither a standard type, a dataclass nor a pydantic model")


def load(stored: Any) -> Any:
    if isinstance(stored, list):
        return [load(item) for item in stored]
    if not isinstance(stored, dict):
        return stored
    if is_reference(stored):
        return file_of(stored)
    if TAG not in stored:
        return {key: load(item) for key, item in stored.items()}
    kind = _class_named(stored[TAG])
    content = load(stored["value"])
    if kind is collections.defaultdict:
        default, items = content
        return kind(type(default), items)
    if kind in (dict, float, *_CONTAINERS, *_MAPPINGS) or issubclass(kind, enum.Enum | AnyUrl):
        return kind(content)
    if kind in _TEXTS:
        return _TEXTS[kind][1](content)
    if _is_named_tuple(kind):
        return kind(*content)
    if issubclass(kind, BaseModel):
        return _model(kind, content)
    if (names := _field_names(kind)) is None:
        raise TypeError(f"{stored[TAG]} is no data class")
    value = object.__new__(kind)
    for name in names:
        object.__setattr__(value, name, content[name] if name in content else default_of(kind, name))
    return value


def _tagged(kind: type, content: object) -> dict[str, object]:
    name = _name_of(kind)
    _class_named(name)
    return {TAG: name, "value": content}


def _name_of(kind: type) -> str:
    return f"{kind.__module__}:{kind.__qualname__}"


def _class_named(name: str) -> Any:
    module, _, path = name.partition(":")
    found: object = sys.modules.get(module)
    for part in path.split("."):
        found = getattr(found, "__dict__", {}).get(part)
    if isinstance(found, type):
        return found
    # A model may be generic, or defined in the function that asks for structured output.
    for kind in subclasses(BaseModel):
        if _name_of(kind) == name:
            return kind
    raise TypeError(f"the class {name} is not defined at the top level of a loaded module")


def _is_named_tuple(kind: type) -> bool:
    return issubclass(kind, tuple) and hasattr(kind, "_fields")


def _field_names(kind: Any) -> list[str] | None:
    if _name_of(kind) == _SEND:
        return list(kind.__slots__)
    return [field.name for field in dataclasses.fields(kind)] if dataclasses.is_dataclass(kind) else None


def _model_fields(model: Any) -> dict[str, object]:
    """Leaves out unset defaults, because SDKs send only the fields that are set."""
    declared = type(model).model_fields
    fields = {
        name: value
        for name, value in vars(model).items()
        if name in declared and (name in model.model_fields_set or value != declared[name].default)
    }
    fields |= {name: value for name, value in vars(model).items() if name.startswith(_SDK_ATTRIBUTE)}
    return {**fields, **(model.model_extra or {}), **(model.__pydantic_private__ or {})}


def _model(kind: Any, content: dict[str, object]) -> object:
    """Does not validate: a validator may not accept its own output."""
    private = {}
    for name, attribute in kind.__private_attributes__.items():
        if name in content:
            private[name] = content.pop(name)
        elif attribute.default_factory or attribute.default is not PydanticUndefined:
            private[name] = attribute.default_factory() if attribute.default_factory else attribute.get_default()
    added = {name: content.pop(name) for name in list(content) if name.startswith(_SDK_ATTRIBUTE)}
    given = set(content)
    fields: dict[str, object] = {}
    for name, field in kind.model_fields.items():
        if name in content:
            fields[name] = content.pop(name)
        elif field.is_required():
            raise TypeError(f"the field {kind.__qualname__}.{name} is not stored, and has no default")
        else:
            fields[name] = field.get_default(call_default_factory=True, validated_data=fields)
    state = {
        "__dict__": fields | added,
        "__pydantic_fields_set__": given,
        "__pydantic_extra__": content if kind.model_config.get("extra") == "allow" else None,
        "__pydantic_private__": private if kind.__private_attributes__ else None,
    }
    model = object.__new__(kind)
    model.__setstate__(state)
    return model

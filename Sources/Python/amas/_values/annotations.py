"""Reads type annotations as lists of the classes that they allow."""

import collections.abc
import contextlib
import functools
import inspect
import types
import typing
from collections.abc import Callable
from typing import Any, NamedTuple

_CONCRETE: dict[object, type] = {
    collections.abc.Collection: list,
    collections.abc.Iterable: list,
    collections.abc.Mapping: dict,
    collections.abc.MutableMapping: dict,
    collections.abc.MutableSequence: list,
    collections.abc.MutableSet: set,
    collections.abc.Sequence: list,
    collections.abc.Set: set,
    collections.OrderedDict: dict,
    collections.defaultdict: dict,
}
# These only qualify their first argument.
_QUALIFIERS: frozenset[str] = frozenset({"Annotated", "Final", "NotRequired", "ReadOnly", "Required"})
Bindings = dict[object, list["Member"]]


class Member(NamedTuple):
    """One alternative of a union. An annotation that allows anything has no members."""

    kind: type
    arguments: tuple[object, ...]
    # What the type variables in `arguments` stand for.
    bindings: Bindings
    # The TypedDict, whose values are plain dictionaries.
    schema: type | None = None

    def argument(self, index: int) -> list["Member"]:
        return members(self.arguments[index], self.bindings) if index < len(self.arguments) else []

    def field(self, name: str) -> list["Member"]:
        """For a dataclass, a NamedTuple or a TypedDict."""
        owner = self.schema or self.kind
        variables = getattr(owner, "__parameters__", ())
        bindings = {variable: self.argument(index) for index, variable in enumerate(variables)}
        return members(_field_annotations(owner).get(name, Any), bindings)


def members(annotation: Any, bindings: Bindings) -> list[Member]:
    origin = typing.get_origin(annotation)
    arguments = typing.get_args(annotation)
    if isinstance(annotation, typing.TypeVar):
        return bindings.get(annotation) or members(annotation.__bound__, {})
    if origin is typing.Union or origin is types.UnionType:
        return [member for argument in arguments for member in members(argument, bindings)]
    if origin is typing.Literal:
        return [Member(type(argument), (), {}) for argument in arguments]
    if getattr(origin, "__name__", None) in _QUALIFIERS:
        return members(arguments[0], bindings)
    if origin in (collections.abc.Awaitable, collections.abc.Coroutine) and arguments:
        return members(arguments[-1], bindings)
    kind = origin or annotation
    if type(kind).__name__ == "TypeAliasType":
        pairs = zip(kind.__type_params__, arguments, strict=False)
        return members(kind.__value__, {variable: members(argument, bindings) for variable, argument in pairs})
    if hasattr(kind, "__supertype__"):
        return members(kind.__supertype__, bindings)
    if not isinstance(kind, type) or kind in (Any, object):
        return []
    if issubclass(kind, dict) and hasattr(kind, "__total__"):
        return [Member(dict, arguments, bindings, kind)]
    return [Member(_CONCRETE.get(kind, kind), arguments, bindings)]


def return_annotation(function: Callable[..., object]) -> object:
    """`Any` if there is none, or if it names something that does not exist at run time."""
    while isinstance(function, functools.partial):
        function = function.func
    if isinstance(function, type):
        return function
    target: Any = inspect.unwrap(function if inspect.isroutine(function) else type(function).__call__)
    annotation = getattr(target, "__annotations__", {}).get("return", Any)
    owner = getattr(function, "__self__", None)
    if owner is not None and (annotation == "Self" or getattr(annotation, "_name", None) == "Self"):
        return owner if isinstance(owner, type) else type(owner)
    variables: dict[str, Any] = {}
    with contextlib.suppress(TypeError, ValueError):
        variables.update(inspect.getclosurevars(target).nonlocals)
    return _resolve(annotation, getattr(target, "__globals__", {}), variables)


@functools.lru_cache(maxsize=1_024)
def _field_annotations(kind: type) -> dict[str, object]:
    """Resolves each field by itself, so that an import under TYPE_CHECKING affects only its own field."""
    fields = {}
    for base in reversed(kind.__mro__):
        module = inspect.getmodule(base)
        for name, annotation in inspect.get_annotations(base).items():
            fields[name] = _resolve(annotation, vars(module) if module else {}, {base.__name__: base})
    return fields


def _resolve(annotation: object, module_variables: dict[str, Any], local_variables: dict[str, Any]) -> object:
    holder: Any = types.SimpleNamespace(__annotations__={"value": annotation})
    try:
        return typing.get_type_hints(holder, module_variables, local_variables)["value"]
    except (NameError, AttributeError, TypeError, SyntaxError):
        return Any

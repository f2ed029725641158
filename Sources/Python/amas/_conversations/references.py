"""Finds the objects in `ctx.state` that have changed, and whether a function has a reference to one of them."""

import asyncio
import concurrent.futures
import contextvars
import gc
import logging
import operator
import sys
import threading
import types
from collections import deque
from collections.abc import Iterable
from typing import Any

from .._digests.fingerprint import attributes_of
from .._digests.frameworks import is_library_module
from .._digests.subjects import is_record

# The search for a reference ends after this many objects, the nearest first.
MOST_OBJECTS: int = 200_000
_SCALARS: tuple[type, ...] = (str, bytes, int, float, type(None))
# These lead to the variables of other branches, or to the whole process.
_BORDERS: tuple[type, ...] = (
    types.FrameType,
    types.CoroutineType,
    asyncio.Future,
    asyncio.AbstractEventLoop,
    concurrent.futures.Future,
    concurrent.futures.Executor,
    threading.Thread,
    logging.Logger,
)


class NestedValues:
    """Remembers the direct content of each container and record in the given values."""

    def __init__(self, values: Iterable[object]) -> None:
        self._contents: dict[int, tuple[object, list[object]]] = {}
        pending = list(values)
        while pending:
            value = pending.pop()
            if not isinstance(value, _SCALARS) and id(value) not in self._contents:
                content = _content(value)
                self._contents[id(value)] = value, content
                pending += content

    def changed(self) -> set[int]:
        """The `id` of each object whose content differs now."""
        return {key for key, (value, before) in self._contents.items() if not _is_same(before, _content(value))}


def _content(value: object) -> list[object]:
    """Each container is copied in one step, because another thread may be changing it."""
    if isinstance(value, list | tuple | set | deque | bytearray):
        return list(value)
    if isinstance(value, dict):
        fields = dict(value)
    elif is_record(value):
        fields = attributes_of(value)
    else:
        return []
    return [*fields, *fields.values()]


def _is_same(before: list[object], after: list[object]) -> bool:
    return len(before) == len(after) and all(map(operator.is_, before, after))


def reaches(function: object, targets: set[int], own_package: str) -> bool:
    """Follows arguments, variables, attributes and elements, and the user's own classes and modules."""
    # The references keep the `id`s from being reused.
    seen = {id(function): function}
    pending = deque([function])
    while targets and pending and len(seen) < MOST_OBJECTS:
        for value in _references(pending.popleft(), own_package):
            if id(value) in targets:
                return True
            if type(value) not in _SCALARS and id(value) not in seen:
                seen[id(value)] = value
                pending.append(value)
    return False


def _references(value: Any, own_package: str) -> list[object]:
    """Runs no code of the value, which may be a lazy proxy."""
    if type(value) is types.FunctionType:
        names = _names(value.__code__) if _is_users(value.__module__ or "", own_package) else []
        # A module may be imported inside the function.
        named = [*map(value.__globals__.get, names), *map(sys.modules.get, names)]
        return [value.__closure__, value.__defaults__, value.__kwdefaults__, value.__dict__, *named]
    kind = type(value)
    if kind is contextvars.ContextVar:
        return [value.get(None)]
    if issubclass(kind, type):
        is_users = _is_users(str(value.__module__), own_package)
        return [*list(vars(value).values()), *value.__bases__] if is_users else []
    if issubclass(kind, types.ModuleType):
        is_users = kind is types.ModuleType and _is_users(value.__name__, own_package)
        return [item for name, item in list(vars(value).items()) if not name.startswith("__")] if is_users else []
    module = str(kind.__module__)
    # Through the context, a function gets a copy of the state.
    is_internal = module.startswith("amas.") and not module.startswith("amas.adapters.") and not issubclass(kind, dict)
    return [] if is_internal or issubclass(kind, _BORDERS) else gc.get_referents(value)


def _is_users(module: str, own_package: str) -> bool:
    return module.partition(".")[0] != "amas" and not is_library_module(module, own_package)


def _names(code: types.CodeType) -> list[str]:
    """Includes those of nested functions and comprehensions."""
    nested = (constant for constant in code.co_consts if isinstance(constant, types.CodeType))
    return [*code.co_names, *(name for inner in nested for name in _names(inner))]

"""Digests of the user's own code, with which a backtest notices that it has changed."""

import datetime
import decimal
import enum
import functools
import hashlib
import itertools
import os
import sys
import sysconfig
import types
from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any

from .definitions import Namespace, Statement, import_origin, module_source, package_version

# How far a framework's object, such as a tool, may be from the user's function.
LIBRARY_DEPTH: int = 4
MOST_OBJECTS: int = 500
DATA_DEPTH: int = 12
MOST_MEMBERS: int = 10_000
_CACHED_FUNCTION: type = type(functools.cache(len))
_WRITTEN_AS_TEXT: tuple[type, ...] = (decimal.Decimal, datetime.timedelta, enum.Enum, Path)
_SCALARS: tuple[type, ...] = (str, bytes, int, float, bool, type(None))
_LIBRARY_ROOTS: tuple[str, ...] = (sysconfig.get_path("stdlib"), str(Path(__file__).parent.parent) + os.sep, "<")


@functools.cache
def _own_namespaces() -> list[Namespace]:
    """Those of the modules that are loaded at the first call, apart from installed packages."""
    namespaces = [getattr(module, "__dict__", {}) for module in list(sys.modules.values())]
    return [each for each in namespaces if isinstance(each.get("__file__"), str) and _is_own(each["__file__"])]


@functools.cache
def program_digest() -> str:
    """Covers the user's source files, and the names and versions of the installed packages."""
    digests = {path.name for directory in sys.path for path in Path(directory).glob("*.dist-info")}
    digests = {name for name in digests if not name.startswith("amas-")}
    for path in {namespace["__file__"] for namespace in _own_namespaces()}:
        try:
            digests.add(_hash([Path(path).read_bytes()]))
        except OSError:
            digests.add(os.path.basename(path))
    return _hash(sorted(digests))


def code_digest(start: object) -> str:
    """Covers the user's functions and classes that an object leads to, with their constants, defaults and closures.

    It also covers the statements that set up the global variables and objects which they use, and the versions of the
    packages which they name.
    """
    return _CodeSearch().digest(start)


class _CodeSearch:
    def __init__(self) -> None:
        self._words: set[str] = set()
        self._seen: dict[int, object] = {}
        self._seen_variables: set[tuple[int, str]] = set()
        # Each object with its distance from the user's code.
        self._queue: deque[tuple[object, int]] = deque()

    def digest(self, start: object) -> str:
        self._queue.append((start, 0))
        while self._queue and len(self._seen) < MOST_OBJECTS:
            value, depth = self._queue.popleft()
            if type(value) in _SCALARS or id(value) in self._seen:
                continue
            self._seen[id(value)] = value
            if isinstance(value, types.FunctionType) and _is_own(value.__code__.co_filename):
                self._add_function(value)
                continue
            if isinstance(value, types.MethodType) and depth == 0:
                self._add_object(value.__self__)
            methods = _own_methods(value if isinstance(value, type) else type(value))
            self._queue.extend((method, 0) for method in methods)
            if methods:
                self._add_object(value)
            if depth < LIBRARY_DEPTH:
                self._queue.extend((each, depth + 1) for each in _wrapped_by(value))
        if len(self._seen) == MOST_OBJECTS:
            # The rest may be any part of the program.
            self._words.add(program_digest())
        return _hash(sorted(self._words)) if self._words else ""

    def _add_function(self, function: types.FunctionType) -> None:
        text, names = _read(function.__code__)
        used = dict(_globals_of(function, names))
        captured = list(_captured(function))
        constants = {name: each for name, each in used.items() if name.rpartition(".")[2].isupper()}
        immutable = [each for each in captured if type(each) in (*_SCALARS, tuple, frozenset)]
        data = [constants, immutable, function.__defaults__, function.__kwdefaults__]
        self._words.add(text + _text_of(data, DATA_DEPTH))
        self._queue.extend((each, 0) for each in captured if _may_have_code(each))
        self._add_variables(function.__globals__, names)
        for each in captured:
            if not callable(each):
                self._add_constructor_calls(type(each), [function.__globals__])

    def _add_variables(self, namespace: Namespace, names: Sequence[str]) -> None:
        """`names` may be global variables, modules that a function imports, or attributes of either."""
        source = module_source(namespace.get("__file__") or "")
        for name in names:
            value = namespace.get(name, sys.modules.get(name))
            if isinstance(value, types.ModuleType):
                self._add_module(value.__name__, [each for each in names if each != name], namespace)
            if (id(namespace), name) in self._seen_variables:
                continue
            self._seen_variables.add((id(namespace), name))
            if name in namespace and _may_have_code(value):
                self._queue.append((value, 0))
            if origin := import_origin(namespace, name):
                self._add_module(origin[0], [origin[1]], namespace)
            self._add_statements(namespace, source.statements.get(name, ()))

    def _add_module(self, module: str, names: Sequence[str], importer: Namespace) -> None:
        members = getattr(sys.modules.get(module), "__dict__", {})
        if not _is_own(members.get("__file__") or "<built-in>"):
            if version := package_version(module):
                self._words.add(version)
        elif members is not importer:
            unseen = [name for name in names if name in members and (id(members), name) not in self._seen_variables]
            self._add_variables(members, unseen)

    def _add_object(self, value: object) -> None:
        """For an object that the code gets without a global name, such as the `self` of a method."""
        owner = value if isinstance(value, type) else type(value)
        for namespace in _own_namespaces():
            names = [name for name, each in namespace.copy().items() if each is value or each is owner]
            self._add_variables(namespace, names)
        self._add_constructor_calls(owner, _own_namespaces())

    def _add_constructor_calls(self, owner: type, namespaces: Iterable[Namespace]) -> None:
        if owner.__module__.partition(".")[0] in ("amas", "builtins"):
            return
        for namespace in namespaces:
            self._add_statements(
                namespace, module_source(namespace.get("__file__") or "").calls.get(owner.__name__, ())
            )

    def _add_statements(self, namespace: Namespace, statements: Iterable[Statement]) -> None:
        for statement in statements:
            self._words.add(statement.text)
            self._add_variables(namespace, statement.names)


def _may_have_code(value: object) -> bool:
    if isinstance(value, types.FunctionType | types.MethodType | functools.partial | _CACHED_FUNCTION):
        return True
    return bool(_own_methods(value if isinstance(value, type) else type(value)))


@functools.lru_cache(maxsize=1_024)
def _own_methods(owner: type) -> list[types.FunctionType]:
    members = (member for base in owner.__mro__ for member in list(vars(base).values()))
    unwrapped = (each.__func__ if isinstance(each, staticmethod | classmethod) else each for each in members)
    return [each for each in unwrapped if isinstance(each, types.FunctionType) and _is_own(each.__code__.co_filename)]


def _text_of(value: Any, depth: int) -> str:
    """Empty for anything but plain data."""
    if type(value) in _SCALARS or isinstance(value, _WRITTEN_AS_TEXT):
        return ascii(value)
    if depth == 0 or type(value) not in (dict, list, tuple, set, frozenset):
        return ""
    members = itertools.islice(value.copy().items() if type(value) is dict else tuple(value), MOST_MEMBERS)
    texts = [_text_of(member, depth - 1) for member in members]
    return _hash(sorted(texts) if isinstance(value, set | frozenset) else texts)


def _globals_of(function: types.FunctionType, names: Iterable[str]) -> Iterator[tuple[str, object]]:
    """Includes `helpers.send` for a module of the user."""
    for name in names:
        value = function.__globals__.get(name)
        if not isinstance(value, types.ModuleType):
            yield name, value
        elif _is_own(vars(value).get("__file__") or "<built-in>"):
            yield from ((f"{name}.{member}", vars(value)[member]) for member in names if member in vars(value))


def _wrapped_by(value: object) -> list[object]:
    if isinstance(value, types.MethodType):
        return [value.__func__, value.__self__]
    if isinstance(value, functools.partial):
        return [value.func]
    if isinstance(value, types.FunctionType):
        return [each for each in (*_captured(value), *vars(value).values()) if callable(each)]
    if isinstance(value, list | tuple):
        return list(value[:MOST_OBJECTS])
    if isinstance(value, type | types.ModuleType):
        return []
    return [each for each in list(getattr(value, "__dict__", {}).values()) if callable(each)]


def _captured(function: types.FunctionType) -> Iterator[object]:
    for cell in function.__closure__ or ():
        try:
            yield cell.cell_contents
        except ValueError:
            continue


@functools.lru_cache(maxsize=4_096)
def _is_own(path: str) -> bool:
    return not path.startswith(_LIBRARY_ROOTS) and {"site-packages", "dist-packages"}.isdisjoint(Path(path).parts)


@functools.lru_cache(maxsize=1_024)
def _read(code: types.CodeType) -> tuple[str, tuple[str, ...]]:
    """The digest of the instructions and constants, and the names that they use. Line numbers do not count."""
    names = list(code.co_names)
    parts: list[object] = [code.co_code, code.co_names]
    for constant in code.co_consts:
        if isinstance(constant, types.CodeType):
            text, inner = _read(constant)
            parts.append(text)
            names += inner
        else:
            # The order of a set differs between processes.
            parts.append(sorted(map(ascii, constant)) if isinstance(constant, frozenset) else constant)
    return _hash(parts), tuple(names)


def _hash(parts: Iterable[object]) -> str:
    return hashlib.blake2b(ascii(list(parts)).encode(), digest_size=5).hexdigest()

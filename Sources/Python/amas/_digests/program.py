"""Digests of the user's own code, with which a backtest notices that it has changed."""

import ast
import datetime
import decimal
import dis
import enum
import functools
import hashlib
import itertools
import os
import sys
import sysconfig
import types
from collections import deque
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from .definitions import Definitions, package_version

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
def _loaded_sources() -> dict[str, bytes]:
    """The files of the modules that are loaded at the first call, apart from installed packages."""
    paths = {getattr(module, "__dict__", {}).get("__file__") for module in list(sys.modules.values())}
    return {path: _content_of(Path(path)) for path in paths if isinstance(path, str) and _is_own(path)}


def _content_of(path: Path) -> bytes:
    try:
        return path.read_bytes()
    except OSError:
        return path.name.encode()


@functools.cache
def program_digest() -> str:
    """Covers the user's source files, and the names and versions of the installed packages."""
    packages = {path.name for directory in sys.path for path in Path(directory).glob("*.dist-info")}
    sources = sorted(_hash([content]) for content in _loaded_sources().values())
    return _hash([sources, sorted(name for name in packages if not name.startswith("amas"))])


@functools.cache
def program_definitions() -> Definitions:
    """Includes the modules that a function imports only when it runs."""
    sources = {Path(path).absolute(): content for path, content in _loaded_sources().items()}
    waiting, trees = list(sources), []
    while waiting:
        path = waiting.pop()
        try:
            trees.append(ast.parse(sources[path]))
        except (SyntaxError, ValueError):
            # Such as a compiled extension.
            trees.append(ast.parse(f"print({_hash([sources[path]])!r})"))
        for imported in set(_imported_files(trees[-1], path)) - sources.keys():
            sources[imported] = _content_of(imported)
            waiting.append(imported)
    return Definitions(trees)


def _imported_files(tree: ast.Module, importer: Path) -> Iterator[Path]:
    roots = [root for root in map(Path, map(os.path.abspath, sys.path)) if _is_own(str(root / "module.py"))]
    for node in ast.walk(tree):
        if not isinstance(node, ast.Import | ast.ImportFrom):
            continue
        level, package = (node.level, node.module or "") if isinstance(node, ast.ImportFrom) else (0, "")
        for root, alias in itertools.product(importer.parents[level - 1 : level] if level else roots, node.names):
            parts = [part for part in f"{package}.{alias.name}".split(".") if part]
            for stem in (root.joinpath(*parts[: count + 1]) for count in range(len(parts))):
                files = stem.with_suffix(".py"), stem / "__init__.py"
                yield from (file for file in files if file.is_file() and _is_own(str(file)))


def code_digest(start: object) -> str:
    """Covers the user's functions and classes that an object leads to, and the source code that may influence them.

    It has the source code of global variables and objects instead of their values. Those change while a worker runs,
    and include credentials that a worker for backtests lacks.
    """
    used_names: set[str] = set()
    words: set[str] = set()
    seen: dict[int, object] = {}
    queue: deque[tuple[object, int]] = deque([(start, 0)])
    while queue and len(seen) < MOST_OBJECTS:
        value, depth = queue.popleft()
        if type(value) in _SCALARS or id(value) in seen:
            continue
        seen[id(value)] = value
        if isinstance(value, types.FunctionType) and _is_own(value.__code__.co_filename):
            text, names = _read(value.__code__)
            used = dict(_globals_of(value, names))
            captured = list(_captured(value))
            used_names.update(type(each).__name__ for each in captured)
            used_names.update(names)
            constants = {name: each for name, each in used.items() if name.rpartition(".")[2].isupper()}
            if value.__code__.co_filename in _loaded_sources():
                constants = {}
            immutable = [each for each in captured if type(each) in (*_SCALARS, tuple, frozenset)]
            words.add(text + _text_of([constants, immutable, value.__defaults__, value.__kwdefaults__], DATA_DEPTH))
            queue.extend((each, 0) for each in (*used.values(), *captured) if _may_have_code(each))
            continue
        if isinstance(value, types.FunctionType):
            # The program itself may be installed as a package.
            words.update(filter(None, [package_version(value.__module__ or "")]))
        owner = value if isinstance(value, type) else type(value)
        if methods := _own_methods(owner):
            used_names.add(owner.__name__)
            queue.extend((method, 0) for method in methods)
        if isinstance(value, types.MethodType) and depth == 0:
            used_names.update(_variables_with(value.__self__), [type(value.__self__).__name__])
        if depth < LIBRARY_DEPTH:
            queue.extend((each, depth + 1) for each in _wrapped_by(value))
    return _hash([*sorted(words), program_definitions().digest(frozenset(used_names))]) if words or used_names else ""


def _variables_with(value: object) -> list[str]:
    """For the `self` of a method, which the function does not name."""
    modules = [getattr(module, "__dict__", {}) for module in list(sys.modules.values())]
    own = [names.copy() for names in modules if names.get("__file__") in _loaded_sources()]
    return [name for names in own for name, each in names.items() if each is value]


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
    # A first constant that no instruction loads is the docstring.
    is_loaded = any(each.opcode in dis.hasconst and each.arg == 0 for each in dis.get_instructions(code))
    for constant in code.co_consts if is_loaded else code.co_consts[1:]:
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

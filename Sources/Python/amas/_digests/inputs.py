"""A digest of all that a call passes to its function, which only recorded tasks store.

The other digests read a bounded part of a call, and tolerate generated text. A backtest must notice any change.
"""

import collections
import contextlib
import functools
import hashlib
import pathlib
import sys
import types
from collections.abc import Collection, Iterable, Mapping
from typing import Any

from .details import is_clock_reading, parts_of
from .fingerprint import scalar
from .frameworks import is_framework_object
from .functions import function_digests

# A bit mask in the stored digest names the captured variables that it leaves out. Later ones always count.
MOST_IGNORED: int = 64
# By position or name.
Variables = dict[int | str, object]


class Inputs:
    """Reads the variables before the function runs. `volatile` has texts that are new in each attempt."""

    def __init__(
        self, function: object, args: tuple[object, ...], kwargs: Mapping[str, object], volatile: Collection[str]
    ) -> None:
        while isinstance(function, functools.partial):
            args = function.args + args
            kwargs = {**function.keywords, **kwargs}
            function = function.func
        self.function: object = function
        self.arguments: Variables = dict(enumerate(args))
        self.arguments.update(sorted(kwargs.items()))
        self._volatile: Collection[str] = volatile
        # These also occur as a part of a longer path or a command.
        self._directories: list[str] = [text for text in list(volatile) if text.startswith("/")]
        self._passed: list[str] = [f"{name} {self._read(value)}" for name, value in self.arguments.items()]
        self._captured: list[str] = self._read_captured()

    def digest(self, ignored: int = 0) -> str:
        captured = [token for index, token in enumerate(self._captured) if not ignored >> index & 1]
        return f"{_hash([*function_digests(self.function), *self._passed, *captured])}.{ignored:x}"

    def digest_after_call(self) -> str:
        """Leaves out the captured variables that the function has changed, such as a counter. A backtest skips it."""
        pairs = zip(self._captured[:MOST_IGNORED], self._read_captured(), strict=False)
        return self.digest(sum(1 << index for index, (before, after) in enumerate(pairs) if before != after))

    def _read_captured(self) -> list[str]:
        return [self._read(value) for value in captured_by(self.function).values()]

    def _read(self, value: object) -> str:
        try:
            return self._token(value, {})
        except Exception:
            # Another thread has changed a container, or an object has a faulty attribute.
            return "unreadable"

    def _token(self, value: Any, seen: dict[int, tuple[object, str]]) -> str:
        if type(value) is str or isinstance(value, pathlib.PurePath):
            for directory in self._directories:
                value = type(value)(str(value).replace(directory, "ctx.directory"))
        if (text := scalar(value)) is not None:
            return "volatile" if type(value) is str and value in self._volatile else text
        if id(value) not in seen:
            seen[id(value)] = value, "cycle"
            tokens = [self._token(member, seen) for member in _members(value)]
            seen[id(value)] = value, _hash(sorted(tokens) if isinstance(value, set | frozenset) else tokens)
        return seen[id(value)][1]


def ignored_by(digest: str) -> int:
    return int(digest.partition(".")[2], 16)


def captured_by(function: object) -> Variables:
    """The defaults and the closure of a function, or the object of a method."""
    if not isinstance(function, types.FunctionType):
        owner = getattr(function, "__self__", function)
        return {} if isinstance(owner, types.ModuleType | None) else {"self": owner}
    code = function.__code__
    parameters = reversed(code.co_varnames[: code.co_argcount])
    variables: Variables = dict(zip(parameters, reversed(function.__defaults__ or ()), strict=False))
    variables.update((function.__kwdefaults__ or {}).items())
    for name, cell in zip(code.co_freevars, function.__closure__ or (), strict=True):
        try:
            variables[name] = cell.cell_contents
        except ValueError:
            variables[name] = None
    return variables


def is_lambda(value: object) -> bool:
    return isinstance(value, types.FunctionType) and value.__name__ == "<lambda>"


def _members(value: Any) -> Iterable[object]:
    if isinstance(value, list | tuple | set | frozenset | collections.deque):
        return value
    if isinstance(value, dict | types.MappingProxyType):
        return ["dict", *parts_of(dict(value), sys.maxsize)]
    if isinstance(value, functools.partial):
        return value.func, value.args, value.keywords
    if is_lambda(value):
        return captured_by(value).values()
    if is_framework_object(value):
        return [part for part in parts_of(value, sys.maxsize) if not is_clock_reading(part)]
    if isinstance(value, BaseException):
        return type(value).__name__, value.args
    with contextlib.suppress(TypeError, ValueError):
        return [memoryview(value).tobytes()]
    return parts_of(value, sys.maxsize)


def _hash(tokens: list[str]) -> str:
    return hashlib.blake2b("\0".join(tokens).encode(errors="replace"), digest_size=8).hexdigest()

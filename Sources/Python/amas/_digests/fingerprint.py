"""Digests of a call's function and arguments that are the same in every process. No `repr` of user code is used."""

import dataclasses
import datetime
import decimal
import enum
import functools
import hashlib
import itertools
import pathlib
import types
import uuid
import zlib
from collections.abc import Mapping
from typing import Any, NamedTuple

from .._values.files import File
from .frameworks import is_run_config
from .prefixes import PrefixCache, is_history, is_text_record, plain_items

# The parts of a call, from the one that a replay is most likely to repeat exactly.
PLAIN, CONTENT, CAPTURED = range(3)
# How much of each argument or variable is read for each part.
MOST_VALUES: int = 2_000
MOST_CAPTURED_VALUES: int = 200
MOST_DEPTH: int = 12
# Longer text is represented by its checksum.
MOST_CHARACTERS: int = 1_024
# Takes the place of a stored digest that says nothing, because the function has changed its own input.
MUTATED: str = ""
_NUMBERS: frozenset[type] = frozenset({int, float, bool, type(None)})
_CONTAINERS: frozenset[type] = frozenset({dict, list, tuple})
# A field of a dictionary is read as a pair, a name and a value.
_VALUES_PER_FIELD: int = 3
_PRINTABLE: tuple[type, ...] = (
    datetime.date,
    datetime.time,
    datetime.timedelta,
    decimal.Decimal,
    uuid.UUID,
    pathlib.PurePath,
)


class Fingerprint(NamedTuple):
    """Each digest includes the ones before it."""

    # Arguments that are plain data, and the strings and integers that a lambda captures.
    plain: str
    # The function's name, and the fields of dataclasses and pydantic models, where frameworks put times and random IDs.
    content: str
    # Captured variables and the attributes of other objects, which may be state that changes between attempts.
    captured: str


class Opaque:
    """The attributes of a subclass are left out of fingerprints."""


class Implementation(Opaque):
    """Runs one of the package's own checkpoints. Unlike a user's object, it is no variable of a call to its method.

    Calls of one name are compared variable by variable, so it would make the state of a user's object look identifying.
    """


class Reading(NamedTuple):
    digests: Fingerprint
    # Whether the call has any data that could distinguish it from another call of its function.
    has_data: bool
    is_mutable: bool
    # The arguments and the captured variables.
    variables: list[object]
    # The plain data of each of them.
    tokens: list[list[str]]


# For a call that its key identifies.
UNREAD: Reading = Reading(Fingerprint(MUTATED, MUTATED, MUTATED), True, False, [], [])


def fingerprint(
    function: object, args: tuple[object, ...], kwargs: Mapping[str, object], prefixes: PrefixCache
) -> Reading:
    if (
        not args
        and not kwargs
        and type(function) is types.FunctionType
        and not (function.__closure__ or function.__defaults__)
    ):
        return Reading(_digests_of_name(function.__qualname__), False, False, [], [])
    reader = _Reader(prefixes)
    reader.read_call(function, args, kwargs)
    is_mutable = reader.is_mutable or bool(reader.tokens[CAPTURED])
    return Reading(_digests(*reader.tokens), reader.has_data, is_mutable, reader.variables, reader.variable_tokens)


def _digests(*parts: list[str]) -> Fingerprint:
    state = hashlib.blake2b(digest_size=8)
    digests = []
    for tokens in parts:
        state.update("\0".join(tokens).encode(errors="replace"))
        digests.append(state.hexdigest())
    return Fingerprint(*digests)


@functools.lru_cache(maxsize=256)
def _digests_of_name(name: str) -> Fingerprint:
    """For a call without any data, such as each wait of a chat."""
    return _digests([], [name], [])


def attributes_of(value: object) -> dict[str, object]:
    """The attributes of an instance, from its dictionary and its slots. No property is read."""
    if isinstance(value, type | types.ModuleType | types.FunctionType):
        return {}
    own = getattr(value, "__dict__", None)
    attributes = dict(own) if isinstance(own, dict) else {}
    for kind in type(value).__mro__:
        if "__slots__" in vars(kind):
            slots = (name for name, member in vars(kind).items() if isinstance(member, types.MemberDescriptorType))
            attributes.update((name, getattr(value, name, None)) for name in slots)
    return attributes


class _Reader:
    def __init__(self, prefixes: PrefixCache) -> None:
        self._prefixes: PrefixCache = prefixes
        self.tokens: tuple[list[str], list[str], list[str]] = ([], [], [])
        self.has_data: bool = False
        self.is_mutable: bool = False
        self.variables: list[object] = []
        self.variable_tokens: list[list[str]] = []
        self._budgets: list[int] = []

    def read_call(self, function: object, args: tuple[object, ...], kwargs: Mapping[str, object]) -> None:
        while isinstance(function, functools.partial):
            args = function.args + args
            kwargs = {**function.keywords, **kwargs}
            function = function.func
        self.tokens[CONTENT].append(str(getattr(function, "__qualname__", None) or type(function).__qualname__))
        for value in args:
            self._read_variable(value, PLAIN)
        for name in sorted(kwargs):
            self.tokens[PLAIN].append(name)
            self._read_variable(kwargs[name], PLAIN)
        if isinstance(function, types.FunctionType):
            self._read_closure(function)
        elif not isinstance(owner := getattr(function, "__self__", function), types.ModuleType | Implementation | None):
            self._read_variable(owner, CAPTURED)

    def _read_closure(self, function: types.FunctionType) -> None:
        values = list(function.__defaults__ or ())
        for cell in function.__closure__ or ():
            try:
                values.append(cell.cell_contents)
            except ValueError:
                values.append(None)
        # A lambda only passes arguments on, whereas a nested function may keep counters in its variables.
        is_lambda = function.__name__ == "<lambda>"
        for value in values:
            self._read_variable(value, PLAIN if is_lambda and type(value) in (str, int) else CAPTURED)

    def _read_variable(self, value: object, part: int) -> None:
        self.variables.append(value)
        start = len(self.tokens[PLAIN])
        self._budgets = [MOST_VALUES, MOST_VALUES, MOST_CAPTURED_VALUES]
        try:
            self._read(value, part, 0)
        except Exception:
            # Another thread has changed a container, or an object has a faulty attribute.
            self.tokens[CAPTURED].append("unreadable")
        self.variable_tokens.append(self.tokens[PLAIN][start:])

    def _read(self, value: Any, part: int, depth: int) -> None:
        self._budgets[part] -= 1
        tokens = self.tokens[part]
        if (text := scalar(value)) is not None:
            self.has_data = True
            tokens.append(text)
            return
        self.is_mutable = True
        if depth >= MOST_DEPTH:
            tokens.append("deep")
        elif isinstance(value, dict):
            self._read_dictionary(value, part, depth)
        elif isinstance(value, list | tuple):
            tokens.append(f"list {len(value)}")
            (self._read_history if is_history(value) else self._read_each)(value, part, depth)
        elif isinstance(value, set | frozenset):
            tokens.append(f"set {len(value)}")
            if len(value) <= self._budgets[part]:
                self._read_each(sorted(scalar(item) or "" for item in value), part, depth)
        else:
            tokens.append("object")
            self._read_object(value, part, depth)

    def _read_dictionary(self, fields: dict[Any, Any], part: int, depth: int) -> None:
        tokens = self.tokens[part]
        if is_run_config(fields):
            tokens.append("config")
            return
        tokens.append(f"dict {len(fields)}")
        cost = _VALUES_PER_FIELD * len(fields)
        if cost <= self._budgets[part] and depth + 1 < MOST_DEPTH and is_text_record(fields):
            self._budgets[part] -= cost
            self.has_data = True
            for name, field in sorted(fields.items()):
                tokens += "list 2", text_token(name), text_token(field)
            return
        is_sortable = len(fields) <= MOST_VALUES and all(type(key) is str for key in fields)
        self._read_each(sorted(fields.items()) if is_sortable else fields.items(), part, depth)

    def _read_each(self, values: Any, part: int, depth: int) -> None:
        for value in values:
            if self._budgets[part] <= 0:
                return
            self._read(value, part, depth + 1)

    def _read_history(self, values: Any, part: int, depth: int) -> None:
        tokens = self.tokens[part]
        start = len(tokens)
        # Where the budget ends depends on what came before, so it is part of the purpose.
        known = self._prefixes.find(values, (part, depth, self._budgets[part], self.has_data))
        if known.items:
            text, self._budgets[part], self.has_data = known.reading
            tokens.append(text)
        copies = []
        unread = plain_items(values, len(known.items))
        while self._budgets[part] > 0 and (pair := next(unread, None)):
            value, copy = pair
            self._read(value, part, depth + 1)
            copies.append(copy)
        if copies:
            self._prefixes.extend(known, copies, ("\0".join(tokens[start:]), self._budgets[part], self.has_data))
        if self._budgets[part] > 0:
            self._read_each(itertools.islice(values, len(known.items) + len(copies), None), part, depth)

    def _read_object(self, value: Any, part: int, depth: int) -> None:
        if isinstance(value, Opaque | type | types.ModuleType | types.FunctionType):
            return
        if dataclasses.is_dataclass(value):
            fields = (getattr(value, field.name, None) for field in dataclasses.fields(value))
            self._read_each(fields, max(part, CONTENT), depth)
        elif hasattr(type(value), "__pydantic_fields__"):
            self._read_each(vars(value).values(), max(part, CONTENT), depth)
        else:
            simple = (item for item in attributes_of(value).values() if type(item) in (str, int))
            self._read_each(simple, CAPTURED, depth)


def scalar(value: Any) -> str | None:
    kind = type(value)
    if kind is str:
        return text_token(value)
    if kind in _CONTAINERS:
        return None
    if kind in _NUMBERS:
        return hex(value) if kind is int else repr(value)
    if isinstance(value, enum.Enum):
        return f"enum {value.name}"
    if isinstance(value, str):
        return text_token(value)
    if isinstance(value, bytes):
        return _bytes_token(value)
    if isinstance(value, File):
        return f"file {value.id}"
    return f"value {value}" if isinstance(value, _PRINTABLE) else None


def text_token(text: str) -> str:
    return f"text {len(text)} {text}" if len(text) <= MOST_CHARACTERS else _bytes_token(text.encode(errors="replace"))


def _bytes_token(data: bytes) -> str:
    return f"checksum {len(data)} {zlib.crc32(data)}"

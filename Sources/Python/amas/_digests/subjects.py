"""Digests of what each argument or captured variable of a call stands for, such as one document or one order.

A fingerprint covers all of a call's data, so it also changes with the times and random IDs that frameworks add.
A subject leaves those out. Two calls with different subjects are therefore not the same call.
"""

import dataclasses
import re
import string
import zlib
from collections.abc import Iterable, Iterator
from itertools import islice
from typing import Any

from .._values.files import File
from .fingerprint import MUTATED, Opaque, attributes_of, scalar, text_token
from .frameworks import has_message_id
from .prefixes import PrefixCache, is_history, is_text_record, plain_items

# Their subjects and details fit in the 1,024 bytes of a stored call.
MOST_VARIABLES: int = 12
MOST_ITEMS: int = 100
MOST_CHARACTERS: int = 1_000
_ID_NAMES: tuple[str, ...] = ("id", "pk")
# A UUID, a time, or a long word with a digit, such as the ID of a tool call.
GENERATED: re.Pattern[str] = re.compile(
    r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|\d\d:\d\d:\d\d[.\d]*|(?<![^\W_])(?=[^\W_]*\d)[^\W_]{16,}"
)
# For a quick test: in ASCII text with letters, digits and hyphens replaced by "x", each match contains one of these.
_LONG_WORD: bytes = b"x" * 16
_TIME: bytes = b"xx:xx:xx"
_WORD_BYTES: bytes = f"{string.ascii_letters}{string.digits}-".encode()
_MASK: bytes = bytes.maketrans(_WORD_BYTES, b"x" * len(_WORD_BYTES))

Subjects = tuple[str, ...]


def subjects_of(variables: Iterable[object], prefixes: PrefixCache) -> Subjects:
    return tuple(_digest(variable, prefixes) for variable in islice(variables, MOST_VARIABLES))


def are_compatible(stored: Subjects, current: Subjects) -> bool:
    """Variables are paired by position, which means nothing once new code has added or removed one."""
    if len(stored) != len(current):
        return True
    return all(MUTATED in pair or pair[0] == pair[1] for pair in zip(stored, current, strict=True))


def is_record(value: object) -> bool:
    return dataclasses.is_dataclass(type(value)) or hasattr(type(value), "__pydantic_fields__")


def may_be_generated(text: str) -> bool:
    """False for most prose, in which a search for `GENERATED` takes many times as long."""
    if not text.isascii():
        return ":" in text or max(map(len, text.split()), default=0) >= len(_LONG_WORD)
    masked = text.encode().translate(_MASK)
    return _LONG_WORD in masked or _TIME in masked


def _digest(variable: object, prefixes: PrefixCache) -> str:
    try:
        if isinstance(variable, list | tuple):
            tokens = _tokens_of_items(variable[:MOST_ITEMS], prefixes)
        else:
            tokens = list(_tokens(variable, is_whole=True))
    except Exception:
        # Another thread has changed a container, or an object has a faulty attribute.
        return MUTATED
    text = "\0".join([str(len(tokens)), *tokens])
    return format(zlib.crc32(text.encode(errors="replace")) >> 8, "x")


def _tokens_of_items(items: Any, prefixes: PrefixCache) -> list[str]:
    tokens: list[str] = []
    if is_history(items):
        known = prefixes.find(items, "subject")
        tokens += known.reading or ()
        copies = []
        for item, copy in plain_items(items, len(known.items)):
            tokens += _tokens(item, is_whole=False)
            copies.append(copy)
        if copies:
            prefixes.extend(known, copies, tokens)
        items = items[len(known.items) + len(copies) :]
    return tokens + [token for item in items for token in _tokens(item, is_whole=False)]


def _tokens(value: Any, is_whole: bool) -> Iterator[str]:
    """The ID of an argument counts even if it looks generated, unless the argument is a chat message."""
    if is_text_record(value):
        fields = {name: value[name] for name in sorted(value, key=text_token)}
    else:
        fields = dict(islice(_fields(value), MOST_ITEMS))
    if has_message_id(value, fields):
        fields.pop("id", None)
    for name, field in fields.items():
        if is_whole and name in _ID_NAMES:
            yield scalar(field) or ""
        elif isinstance(field, str):
            text = field[:MOST_CHARACTERS]
            yield GENERATED.sub("", text) if may_be_generated(text) else text
        elif isinstance(field, int):
            yield hex(field)


def _fields(value: Any) -> Iterator[tuple[object, object]]:
    if isinstance(value, str | int):
        yield "", value
    elif isinstance(value, File):
        yield "id", value.id
    elif isinstance(value, dict):
        yield from sorted(islice(value.items(), MOST_ITEMS), key=lambda item: scalar(item[0]) or "")
    elif is_record(value):
        yield from attributes_of(value).items()
    elif not isinstance(value, Opaque):
        # The other attributes of a client or a connection change between attempts.
        names = ((name.rpartition("_")[2], name.strip("_"), item) for name, item in attributes_of(value).items())
        yield from ((name, item) for last, name, item in names if last in _ID_NAMES)

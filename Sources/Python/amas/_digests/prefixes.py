"""Remembers what was read from long lists of dictionaries. A chat passes its whole history to every checkpoint."""

import contextlib
from collections.abc import Hashable, Iterator, Sequence
from typing import Any, NamedTuple

LEAST_ITEMS: int = 8
MOST_PREFIXES: int = 16
# A larger item ends a prefix.
MOST_VALUES: int = 500
MOST_FIELDS: int = 100
MOST_CHARACTERS: int = 64 << 10


class Prefix(NamedTuple):
    """Copies of the first items of a list. They share their strings with the items, so comparing them is fast."""

    purpose: Hashable
    items: list[object]
    reading: Any


class PrefixCache:
    """It only saves time. Threads can share it: a race at most loses an entry."""

    def __init__(self) -> None:
        self._prefixes: list[Prefix] = []

    def find(self, items: list[Any], purpose: Hashable) -> Prefix:
        """The remembered start of the list, or an empty one without a reading."""
        for prefix in self._prefixes:
            if prefix.purpose == purpose:
                # An array, for example, has no truth value.
                with contextlib.suppress(Exception):
                    if prefix.items == items[: len(prefix.items)]:
                        return prefix
        return Prefix(purpose, [], None)

    def extend(self, prefix: Prefix, copies: list[object], reading: object) -> None:
        others = [each for each in self._prefixes if each is not prefix]
        self._prefixes = [Prefix(prefix.purpose, prefix.items + copies, reading), *others][:MOST_PREFIXES]


def is_history(items: Sequence[object]) -> bool:
    return type(items) is list and len(items) >= LEAST_ITEMS and type(items[0]) is dict


def is_text_record(value: Any) -> bool:
    """Whether it is a small dictionary of strings, as most chat messages are. The readers have a fast path for it."""
    if type(value) is not dict or not 0 < len(value) <= MOST_FIELDS:
        return False
    for name, field in value.items():
        if type(name) is not str or type(field) is not str or len(field) > MOST_CHARACTERS:
            return False
    return True


def plain_items(items: Sequence[Any], start: int) -> Iterator[tuple[object, object]]:
    """Yields items with their copies, up to the first one that is large or is not JSON data."""
    for index in range(start, len(items)):
        item = items[index]
        try:
            copy = item.copy() if is_text_record(item) else _copy(item, iter(range(MOST_VALUES)))
        except (ValueError, RecursionError):
            return
        yield item, copy


class _Number:
    """Tells 1 from 1.0 and True, as the digests do."""

    def __init__(self, value: object) -> None:
        self._value: object = value

    def __eq__(self, other: object) -> bool:
        return other is self._value or (type(other) is type(self._value) and repr(other) == repr(self._value))

    def __hash__(self) -> int:
        return hash(self._value)


def _copy(value: Any, budget: Iterator[int]) -> object:
    kind = type(value)
    if next(budget, None) is None:
        raise ValueError("too many values")
    if value is None or (kind is str and len(value) <= MOST_CHARACTERS):
        return value
    if kind is dict and len(value) <= MOST_FIELDS and all(type(name) is str for name in value):
        return {name: _copy(field, budget) for name, field in value.items()}
    if kind in (list, tuple):
        return kind(_copy(item, budget) for item in value)
    if kind in (int, float, bool):
        return _Number(value)
    raise ValueError("not plain data")

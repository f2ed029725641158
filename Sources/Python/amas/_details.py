"""Digests of all the data in each argument or captured variable of a call, including nested values and random IDs.

Details may differ between attempts for harmless reasons: a client has another key, or a run has another ID. Such a
variable is the same in all calls of one attempt. A variable that differs from call to call is what tells those calls
apart, so its details must be equal in a replay.
"""

import datetime
import re
import zlib
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from itertools import islice, takewhile
from typing import Any

from ._fingerprint import MOST_DEPTH, MOST_VALUES, Opaque, attributes_of, scalar
from ._frameworks import has_message_id, without_run_data
from ._subjects import GENERATED, MOST_VARIABLES, is_record

Details = tuple[str, ...]
# The digest of each object by its `id`. The reference keeps another object from getting that `id`.
Containers = dict[int, tuple[object, str]]

# Takes the place of the digest of a variable that cannot identify a call.
IGNORED: str = ""
# For this many calls, an object is remembered to notice that it changes.
_RECENT_CALLS: int = 8
_CREDENTIAL_FIELDS: frozenset[str] = frozenset({"api_key", "Authorization", "authorization"})
_RESOURCE_METHODS: tuple[str, ...] = ("close", "__exit__", "__aexit__")
# A float with more significant digits is taken for a clock reading or a random number.
_EXACT_DIGITS: int = 10
_CLOCK_TEXT: re.Pattern[str] = re.compile(r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d\.\d{6}\S*")


class DetailIndex:
    """Learns which variables tell apart the calls of one name."""

    def __init__(self) -> None:
        self._previous: list[Containers] = []
        # By attempt, number of variables and position.
        self._first: dict[tuple[int | None, int, int], str] = {}
        # By number of variables. Positions mean nothing once new code has added or removed a variable.
        self._identifying: defaultdict[int, set[int]] = defaultdict(set)
        self._stateful: set[tuple[int, int]] = set()

    def read(self, variables: Sequence[object]) -> Details:
        reader = _Reader(self._previous)
        self._previous = [reader.containers, *self._previous][:_RECENT_CALLS]
        return tuple(digest for variable in variables[:MOST_VARIABLES] for digest in reader.digests(variable))

    def release_objects(self) -> None:
        self._previous = []

    def add(self, details: Details, attempt: int | None) -> bool:
        """Returns whether the call shows another variable to be identifying. The current attempt is None."""
        identifying = self._identifying[len(details)]
        known = len(identifying)
        for position, digest in enumerate(details):
            variable = len(details), position
            if digest == IGNORED:
                self._stateful.add(variable)
            elif attempt is None and variable in self._stateful:
                # The state only looks unchanged, because the replay has skipped the functions.
                continue
            elif self._first.setdefault((attempt, *variable), digest) != digest:
                identifying.add(position)
        return len(identifying) > known

    def are_compatible(self, stored: Details, current: Details) -> bool:
        if len(stored) != len(current):
            return True
        pairs = ((stored[position], current[position]) for position in self._identifying[len(stored)])
        return all(IGNORED in pair or pair[0] == pair[1] for pair in pairs)


class _Reader:
    """Reads the variables of one call."""

    def __init__(self, previous: list[Containers]) -> None:
        self.containers: Containers = {}
        self._previous: list[Containers] = previous
        self._budget: int = 0
        self._generated: list[str] = []

    def digests(self, variable: object) -> tuple[str, str]:
        """Its own generated fields have a separate digest, because all calls may share them, such as a session's ID."""
        self._budget = MOST_VALUES
        self._generated = []
        try:
            rest = _checksum([self._token(variable, depth=0)])
        except Exception:
            # Another thread has changed a container, or an object has a faulty attribute.
            rest = IGNORED
        return rest, IGNORED if rest == IGNORED else _checksum(self._generated)

    def _token(self, value: object, depth: int) -> str:
        self._budget -= 1
        if _is_clock_reading(value):
            return "clock"
        if (text := scalar(value)) is not None:
            if depth == 1 and GENERATED.search(text):
                self._generated.append(text)
                return "generated"
            return text
        if known := self.containers.get(id(value)):
            return known[1]
        # A reference cycle ends here.
        self.containers[id(value)] = value, "cycle"
        parts = _parts(value) if depth < MOST_DEPTH else ()
        token = _checksum([self._token(part, depth + 1) for part in takewhile(lambda _: self._budget > 0, parts)])
        if any(id(value) in earlier and earlier[id(value)][1] != token for earlier in self._previous):
            # The object is state that outlives a call. A replay skips the functions that may have changed it.
            token = IGNORED
        self.containers[id(value)] = value, token
        return token


def _checksum(tokens: list[str]) -> str:
    if IGNORED in tokens:
        return IGNORED
    return format(zlib.crc32("\0".join(tokens).encode(errors="replace")) >> 8, "x")


def _is_clock_reading(value: object) -> bool:
    if isinstance(value, float):
        return float(f"{value:.{_EXACT_DIGITS}g}") != value
    if isinstance(value, datetime.datetime):
        return value.microsecond != 0
    return isinstance(value, str) and bool(_CLOCK_TEXT.fullmatch(value))


def _parts(value: Any) -> Iterable[object]:
    if isinstance(value, list | tuple):
        return value
    if isinstance(value, set | frozenset):
        return sorted(scalar(item) or "" for item in value) if len(value) <= MOST_VALUES else ()
    fields = without_run_data(value, _fields(value))
    skipped = _CREDENTIAL_FIELDS | {"id"} if has_message_id(value, fields) else _CREDENTIAL_FIELDS
    names = sorted((name for name in islice(fields, MOST_VALUES) if name not in skipped), key=_sort_key)
    return (part for name in names for part in (name, fields[name]))


def _sort_key(name: object) -> str:
    return scalar(name) or ""


def _fields(value: Any) -> Mapping[Any, object]:
    if isinstance(value, dict):
        return value
    if is_record(value):
        return {name: field for name, field in attributes_of(value).items() if name != "__pydantic_fields_set__"}
    if isinstance(value, Opaque) or any(hasattr(type(value), method) for method in _RESOURCE_METHODS):
        return {}
    # Private attributes that hold other objects lead to caches, sessions and event loops.
    attributes = attributes_of(value).items()
    return {name: item for name, item in attributes if not name.startswith("_") or scalar(item) is not None}

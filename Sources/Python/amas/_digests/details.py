"""Digests of all the data in each argument or captured variable of a call, including nested values and random IDs.

Details may differ between attempts for harmless reasons: a client has another key, or a run has another ID. Such a
variable is the same in all calls of one attempt. A variable that differs from call to call is what tells those calls
apart, so its details must be equal in a replay.

Each variable has three digests: of its data, of its own generated fields, and of its whole content if the first one
leaves something out. The third includes what look like clock readings, so it counts only where nothing else tells two
calls apart.
"""

import datetime
import functools
import re
import sys
import zlib
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from itertools import islice, takewhile
from typing import Any

from .fingerprint import MOST_DEPTH, MOST_VALUES, Opaque, attributes_of, scalar, text_token
from .frameworks import has_message_id, is_framework_object, without_run_data
from .prefixes import is_text_record
from .subjects import GENERATED, MOST_VARIABLES, is_record, may_be_generated

Details = tuple[str, ...]
# The digest of each object by its `id`. The reference keeps another object from getting that `id`.
Containers = dict[int, tuple[object, str]]

# Takes the place of the digest of a variable that cannot identify a call.
IGNORED: str = ""
# Takes the place of the digest of the whole content where the other two digests cover it.
_COVERED: str = "0"
DIGESTS_PER_VARIABLE: int = 3
_REMEMBERED_OBJECTS: int = 32
# For this many calls, an object is remembered to notice that it changes.
_RECENT_CALLS: int = 8
# The latest call with each combination of types is remembered too, since calls of other kinds can come between.
_RECENT_KINDS: int = 16
_CREDENTIAL_FIELDS: frozenset[str] = frozenset({"api_key", "Authorization", "authorization"})
_RESOURCE_METHODS: tuple[str, ...] = ("close", "__exit__", "__aexit__")
# A float with more significant digits is taken for a clock reading or a random number.
_EXACT_DIGITS: int = 10
_CLOCK_TEXT: re.Pattern[str] = re.compile(r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d\.\d{6}\S*")


class ContentReader:
    """Reads the whole content of variables. A large object that many calls share is read once."""

    def __init__(self) -> None:
        self._large: Containers = {}
        self._count: int = 0

    def digest(self, variable: object) -> str:
        return self._token(variable, {}, skips_clocks=False)

    def _token(self, value: object, seen: Containers, skips_clocks: bool) -> str:
        self._count += 1
        if (text := scalar(value)) is not None:
            return "clock" if skips_clocks and is_clock_reading(value) else text
        if known := seen.get(id(value)) or self._large.get(id(value)):
            return known[1]
        seen[id(value)] = value, "cycle"
        start = self._count
        # The times in a framework's own fields are always clock readings.
        is_framework = is_framework_object(value)
        token = _checksum([self._token(part, seen, is_framework) for part in parts_of(value, sys.maxsize)])
        seen[id(value)] = value, token
        if self._count - start > MOST_VALUES:
            self._large[id(value)] = value, token
            if len(self._large) > _REMEMBERED_OBJECTS:
                del self._large[next(iter(self._large))]
        return token


class DetailIndex:
    """Learns which variables tell apart the calls of one name."""

    def __init__(self) -> None:
        self._previous: list[Containers] = []
        self._latest_by_types: dict[tuple[type, ...], Containers] = {}
        # By attempt, number of variables and position.
        self._first: dict[tuple[int | None, int, int], str] = {}
        # By number of variables. Positions mean nothing once new code has added or removed a variable.
        self._identifying: defaultdict[int, set[int]] = defaultdict(set)
        self._stateful: set[tuple[int, int]] = set()
        # By attempt and plain digest: the latest call for each combination of the first two digests.
        self._similar: defaultdict[tuple[int | None, str], dict[Details, Details]] = defaultdict(dict)

    def read(self, variables: Sequence[object], content: ContentReader) -> Details:
        types = tuple(map(type, variables))
        reader = _Reader([*self._previous, self._latest_by_types.pop(types, {})], content)
        self._latest_by_types[types] = reader.containers
        if len(self._latest_by_types) > _RECENT_KINDS:
            del self._latest_by_types[next(iter(self._latest_by_types))]
        self._previous = [reader.containers, *self._previous][:_RECENT_CALLS]
        if len(variables) > MOST_VARIABLES:
            variables = [*variables[:MOST_VARIABLES], variables[MOST_VARIABLES:]]
        return tuple(digest for variable in variables for digest in reader.digests(variable))

    def release_objects(self) -> None:
        self._previous = []
        self._latest_by_types = {}

    def add(self, details: Details, plain: str, attempt: int | None) -> bool:
        """Returns whether the call shows another variable to be identifying. The current attempt is None."""
        if not details:
            return False
        identifying = self._identifying[len(details)]
        known = len(identifying)
        for position, digest in enumerate(details):
            variable = len(details), position
            if digest == IGNORED:
                self._stateful.add(variable)
            elif attempt is None and variable in self._stateful:
                # The state only looks unchanged, because the replay has skipped the functions.
                continue
            elif not _is_content(position) and self._first.setdefault((attempt, *variable), digest) != digest:
                identifying.add(position)
        if any(_is_content(position) and digest not in (_COVERED, IGNORED) for position, digest in enumerate(details)):
            identifying.update(_sole_differences(details, self._similar[attempt, plain]))
        return len(identifying) > known

    def are_compatible(self, stored: Details, current: Details) -> bool:
        if len(stored) != len(current):
            return True
        pairs = ((stored[position], current[position]) for position in self._identifying[len(stored)])
        return all(IGNORED in pair or pair[0] == pair[1] for pair in pairs)


class _Reader:
    """Reads the variables of one call."""

    def __init__(self, previous: list[Containers], content: ContentReader) -> None:
        self.containers: Containers = {}
        self._previous: list[Containers] = previous
        self._content: ContentReader = content
        self._budget: int = 0
        self._is_incomplete: bool = False
        self._generated: list[str] = []

    def digests(self, variable: object) -> tuple[str, str, str]:
        """Its own generated fields have a separate digest, because all calls may share them, such as a session's ID."""
        self._budget = MOST_VALUES
        self._generated = []
        self._is_incomplete = False
        try:
            rest = _checksum([self._token(variable, depth=0)])
        except Exception:
            # Another thread has changed a container, or an object has a faulty attribute.
            rest = IGNORED
        if rest == IGNORED:
            return IGNORED, IGNORED, IGNORED
        return rest, _checksum(self._generated), self._whole_content(variable)

    def _whole_content(self, variable: object) -> str:
        if self._budget > 0 and not self._is_incomplete:
            return _COVERED
        try:
            return _checksum([self._content.digest(variable)])
        except Exception:
            return IGNORED

    def _is_known_state(self, value: object) -> bool:
        return any(id(value) in earlier and earlier[id(value)][1] == IGNORED for earlier in self._previous)

    def _token(self, value: object, depth: int) -> str:
        self._budget -= 1
        if is_clock_reading(value):
            self._is_incomplete = True
            return "clock"
        if (text := scalar(value)) is not None:
            if depth == 1 and may_be_generated(text) and GENERATED.search(text):
                self._generated.append(text)
                return "generated"
            return text
        if known := self.containers.get(id(value)):
            return known[1]
        if type(value) is list and self._is_known_state(value):
            # Reading a chat's history again would not change the result.
            self.containers[id(value)] = value, IGNORED
            return IGNORED
        # A reference cycle ends here.
        self.containers[id(value)] = value, "cycle"
        token = _checksum(self._tokens_of_parts(value, depth))
        if any(id(value) in earlier and earlier[id(value)][1] != token for earlier in self._previous):
            # The object is state that outlives a call. A replay skips the functions that may have changed it.
            token = IGNORED
        self.containers[id(value)] = value, token
        return token

    def _tokens_of_parts(self, value: Any, depth: int) -> list[str]:
        if 0 < depth < MOST_DEPTH and is_text_record(value) and 2 * len(value) <= self._budget:
            texts = [text for name in _read_names(tuple(value)) for text in (name, value[name])]
            if not any(map(_CLOCK_TEXT.fullmatch, texts)):
                self._budget -= len(texts)
                return list(map(text_token, texts))
        is_unread = depth >= MOST_DEPTH or (isinstance(value, set | frozenset) and len(value) > MOST_VALUES)
        self._is_incomplete |= is_unread
        parts = () if is_unread else parts_of(value, MOST_VALUES)
        return [self._token(part, depth + 1) for part in takewhile(lambda _: self._budget > 0, parts)]


def _is_content(position: int) -> bool:
    return position % DIGESTS_PER_VARIABLE == DIGESTS_PER_VARIABLE - 1


def _sole_differences(details: Details, earlier: dict[Details, Details]) -> list[int]:
    """Adds a call to `earlier`, and returns the content digests that alone tell it from one of those."""
    key = tuple(digest for position, digest in enumerate(details) if not _is_content(position))
    # The previous call has another key if a variable has just turned out to be state.
    other = earlier.pop(key, None) or next(reversed(earlier.values()), ())
    earlier[key] = details
    if len(other) != len(details):
        return []
    pairs = enumerate(zip(other, details, strict=True))
    differing = [position for position, pair in pairs if IGNORED not in pair and pair[0] != pair[1]]
    return differing if all(map(_is_content, differing)) else []


def _checksum(tokens: list[str]) -> str:
    if IGNORED in tokens:
        return IGNORED
    return format(zlib.crc32("\0".join(tokens).encode(errors="replace")) >> 8, "x")


def is_clock_reading(value: object) -> bool:
    if isinstance(value, float):
        return float(f"{value:.{_EXACT_DIGITS}g}") != value
    if isinstance(value, datetime.datetime):
        return value.microsecond != 0
    return isinstance(value, str) and bool(_CLOCK_TEXT.fullmatch(value))


def parts_of(value: Any, most_fields: int) -> Iterable[object]:
    if isinstance(value, list | tuple):
        return value
    if isinstance(value, set | frozenset):
        return sorted(scalar(item) or "" for item in value)
    fields = without_run_data(value, _fields(value))
    return (part for name in _sorted_names(value, fields, most_fields) for part in (name, fields[name]))


def _sorted_names(value: object, fields: Mapping[Any, object], most_fields: int) -> list[Any]:
    skipped = _CREDENTIAL_FIELDS | {"id"} if has_message_id(value, fields) else _CREDENTIAL_FIELDS
    return sorted((name for name in islice(fields, most_fields) if name not in skipped), key=_sort_key)


@functools.lru_cache(maxsize=16)
def _read_names(names: tuple[str, ...]) -> list[str]:
    """The fields that `parts_of` reads from any dictionary with these names, in its order."""
    fields = dict.fromkeys(names)
    return _sorted_names(fields, without_run_data(fields, fields), MOST_VALUES)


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

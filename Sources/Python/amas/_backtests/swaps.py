"""Finds two effects that a run makes one after the other, and that its record has in the opposite order."""

from collections import defaultdict
from collections.abc import Iterable

from .._replay.history import APPROVAL_PREFIX
from .._replay.identity import Role, digest
from .._replay.predecessors import MOST_PREDECESSORS
from .._replay.stored_calls import starts_of
from .._replay.tree import Call
from .record import RecordedCall


class Swaps:
    """A set of records is an integer with one bit for each. The caller holds the attempt's lock."""

    def __init__(self, records: Iterable[RecordedCall]) -> None:
        # The names of the first such pair, in the order of the run.
        self.first: list[str] = []
        self._bits: dict[RecordedCall, int] = {}
        self._before: dict[RecordedCall, int] = {}
        self._with_inner_effects: set[str] = set()
        self._effects: list[RecordedCall] = []
        # By the digest of a record's name: itself, what it contains, and what precedes these.
        through: defaultdict[str, int] = defaultdict(int)
        for place, recorded in enumerate(sorted(records, key=lambda each: each.entry.sequence)):
            self._bits[recorded] = 1 << place
            predecessors = [through[name] for name in recorded.identity.notes.after.split()]
            if len(predecessors) == MOST_PREDECESSORS:
                predecessors.append((1 << predecessors[0].bit_length()) - 1)
            self._before[recorded] = _union(predecessors)
            enclosing = list(starts_of(recorded.identity.prefix, "/"))
            for name in _stored_name(recorded), *enclosing:
                through[digest(name)] |= self._bits[recorded] | self._before[recorded]
            if _is_effect(recorded):
                self._with_inner_effects.update(enclosing)

    def add(self, call: Call, reused: RecordedCall | None) -> None:
        """Takes every call of the run once it has its name, with the record whose outcome it gets."""
        overtaken = _union(each.overtaken for each in call.predecessors)
        if reused and ((_is_effect(reused) and not call.is_read_only) or call.name in self._with_inner_effects):
            if overtaken & self._bits[reused] and not self.first:
                early = next(each for each in self._effects if self._before[each] & self._bits[reused])
                self.first = [early.entry.name, reused.entry.name]
            self._effects.append(reused)
            overtaken |= self._before[reused]
        call.overtaken = overtaken
        for outer in call.branch.enclosing_calls():
            outer.overtaken |= overtaken


def _is_effect(recorded: RecordedCall) -> bool:
    return recorded.identity.notes.role == Role.EFFECT and recorded.has_outcome and not recorded.is_left_over


def _stored_name(recorded: RecordedCall) -> str:
    """An approval request may have the name of a checkpoint."""
    return (APPROVAL_PREFIX if recorded.details else "") + recorded.entry.name


def _union(sets: Iterable[int]) -> int:
    union = 0
    for each in sets:
        union |= each
    return union

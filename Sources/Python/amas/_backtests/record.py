"""Finds the recorded checkpoint or approval of a call. Unlike the matcher of a replay, it never guesses."""

import bisect
import json
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass

from .._digests.inputs import ignored_by
from .._replay.entry import Entry
from .._replay.history import History
from .._replay.identity import Identity, Role, Ticket, digest
from .._replay.stored_calls import starts_of
from .._replay.tree import Call
from ..errors import NonRetryableError

# What a call is, apart from its arguments.
Kind = tuple[str, ...]
# Which code has made a call. It chooses between records with equal arguments.
Caller = tuple[str, ...]


@dataclass(eq=False)
class RecordedCall:
    entry: Entry
    identity: Identity
    # True if only a failed attempt has made the call.
    is_left_over: bool
    has_called_model: bool = False
    # Those of an approval request, as text.
    details: str = ""
    taken_by: Call | None = None
    # True once a read-only function has run in its place.
    is_replaced: bool = False

    @property
    def has_outcome(self) -> bool:
        """False for the loser of a race, and for a call that the agent left running."""
        return not self.entry.is_pending and not self.entry.was_abandoned

    @property
    def rank(self) -> tuple[bool, int, int]:
        return self.is_left_over, self.identity.position, self.entry.sequence


class Record:
    """The caller holds the attempt's lock."""

    def __init__(self, history: History, model_checkpoints: Iterable[str], left_over: Collection[str]) -> None:
        self._checkpoints: dict[str, RecordedCall] = {}
        self._by_kind: defaultdict[Kind, list[RecordedCall]] = defaultdict(list)
        self._free: defaultdict[tuple[Kind, str], dict[Caller, list[RecordedCall]]] = defaultdict(dict)
        # The sets of captured variables that the digests of a kind leave out.
        self._masks: defaultdict[Kind, set[int]] = defaultdict(set)
        self._read_only_kinds: set[Kind] = set()
        self._errors: set[str] = {digest(name) for name, entry in history.checkpoints.entries.items() if entry.error}
        for name, entry in history.checkpoints.entries.items():
            if not entry.content.get("discarded"):
                self._checkpoints[name] = self._add(entry, name in left_over)
        for name, request in history.requests.entries.items():
            if decision := history.decisions.get(name):
                entry = Entry(name, request.identity, decision["sequence"], {"value": decision})
                self._add(entry, name in left_over, canonical(decision["details"]))
        turns = [name for name, each in self._checkpoints.items() if each.identity.notes.role == Role.MODEL_TURN]
        for name in self._checkpoints.keys() & {*model_checkpoints, *turns}:
            for recorded in self._checkpoints[name], *self._enclosing(self._checkpoints[name]):
                recorded.has_called_model = True

    def calls(self) -> Iterator[RecordedCall]:
        return (recorded for calls in self._by_kind.values() for recorded in calls)

    def take(self, call: Call, details: str = "") -> RecordedCall | None:
        """The first free record with the call's key or arguments, preferably that of the same branch."""
        assert call.inputs
        kind = _kind_of(call.identity)
        if call.is_read_only:
            self._read_only_kinds.add(kind)
        caller = _caller_of(call.identity)
        equal = [self._free[kind, call.inputs.digest(mask) + details] for mask in self._masks[kind]]
        if call.recorded_as.all_arguments is not None and call.keyed_inputs:
            # The record may be older than the tool's key.
            equal.append(self._free[kind, call.keyed_inputs.digest()])
        queues = [callers[caller] for callers in equal if callers.get(caller)]
        if not any(queue[0].has_outcome and not queue[0].is_left_over for queue in queues):
            queues = [queue for callers in equal for queue in callers.values() if queue]
        if not queues:
            return None
        recorded = min(queues, key=lambda queue: _distance(queue[0], call)).pop(0)
        recorded.taken_by = call
        return recorded

    def counterpart(self, call: Call) -> RecordedCall | None:
        """The record that a call with other arguments stands for. It lends its name, but never its value."""
        free = (each for each in self._by_kind[_kind_of(call.identity)] if not each.taken_by and not each.is_replaced)
        return min(free, key=lambda recorded: _distance(recorded, call), default=None)

    def rewind(self, outer: Call) -> None:
        """Frees the records that a read-only function has used, before its next try."""
        for recorded in self.calls():
            if recorded.taken_by and outer in recorded.taken_by.branch.enclosing_calls():
                recorded.taken_by = None
                self._offer(recorded)
            if recorded.identity.prefix.startswith(f"{outer.name}/"):
                recorded.is_replaced = False

    def ticket_of(self, entry: Entry) -> Ticket | None:
        """None for a call that the others need not wait for."""
        recorded = self._checkpoints.get(entry.name)
        return recorded.identity.ticket if recorded and recorded.has_outcome and not recorded.is_left_over else None

    def hidden(self) -> list[str]:
        return _names(each for each in self.calls() if each.has_called_model and each.taken_by and not each.is_replaced)

    def skipped(self) -> list[str]:
        return _names(filter(self._is_skipped, self.calls()))

    def _is_skipped(self, recorded: RecordedCall) -> bool:
        if recorded.taken_by or recorded.is_left_over or not recorded.has_outcome or self._is_read_only(recorded):
            return False
        return all(self._shows_inside(outer) for outer in self._enclosing(recorded))

    def _shows_inside(self, outer: RecordedCall) -> bool:
        """An effect and a reused record stand for their inner calls. Those of a model turn are its stream handler's."""
        if outer.is_left_over or not outer.has_outcome or outer.identity.notes.role == Role.MODEL_TURN:
            return False
        return outer.is_replaced or (not outer.taken_by and self._is_read_only(outer))

    def _is_read_only(self, recorded: RecordedCall) -> bool:
        """The declaration may be newer than the record."""
        return recorded.identity.notes.role != Role.EFFECT or _kind_of(recorded.identity) in self._read_only_kinds

    def _add(self, entry: Entry, is_left_over: bool, details: str = "") -> RecordedCall:
        if not entry.identity or not entry.identity.notes.inputs:
            raise NonRetryableError(
                f"the record lacks the arguments of {entry.name!r}: the task began before its agent had record_days, "
                "or on a package without backtests. Choose newer tasks."
            )
        recorded = RecordedCall(entry, entry.identity, is_left_over, details=details)
        notes = entry.identity.notes
        # The last attempt may have skipped the enclosing checkpoint, and then does not know what is left in it.
        recorded.is_left_over |= bool(
            entry.identity.prefix and notes.error_source and notes.error_source not in self._errors
        )
        self._by_kind[_kind_of(entry.identity)].append(recorded)
        self._masks[_kind_of(entry.identity)].add(ignored_by(notes.inputs))
        self._offer(recorded)
        return recorded

    def _offer(self, recorded: RecordedCall) -> None:
        callers = self._free[_kind_of(recorded.identity), recorded.identity.notes.inputs + recorded.details]
        bisect.insort(callers.setdefault(_caller_of(recorded.identity), []), recorded, key=lambda each: each.rank)

    def _enclosing(self, recorded: RecordedCall) -> Iterator[RecordedCall]:
        return filter(None, map(self._checkpoints.get, starts_of(recorded.identity.prefix, "/")))


def canonical(value: object) -> str:
    """JSON values are compared as text, because True == 1 in Python."""
    return json.dumps(value, sort_keys=True)


def _kind_of(identity: Identity) -> Kind:
    return (identity.notes.kind,) if identity.notes.kind else (identity.prefix, identity.base)


def _caller_of(identity: Identity) -> Caller:
    return identity.notes.code, identity.prefix, identity.base, identity.path


def _distance(recorded: RecordedCall, call: Call) -> tuple[int, ...]:
    # A crash can leave a reservation behind, whereas a pending wait has lost a race.
    is_stale = recorded.is_left_over or (recorded.entry.is_pending and call.has_key)
    pairs = zip(_caller_of(recorded.identity), _caller_of(call.identity), strict=True)
    return is_stale, *(old != new for old, new in pairs), *recorded.rank


def _names(calls: Iterable[RecordedCall]) -> list[str]:
    return [recorded.entry.name for recorded in sorted(calls, key=lambda recorded: recorded.entry.sequence)]

"""How far each branch has followed the stored path, and which stored calls are still ahead of it.

The stored calls of a level are divided into timelines: one for each branch that stored some, and one for each run of a
framework. A stored call is ahead if no call has reached it, and if it follows everything that the branch has passed.
"""

import enum
import functools
import math
import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

from .history import History
from .paths import RUN_TIMELINE
from .released_lambdas import ReleasedLambdas
from .stored_calls import StoredCall, StoredCalls, starts_of
from .tree import Branch, Call, Level, handled_error


class Place(NamedTuple):
    """Where a branch was when it began a call, or ended."""

    branch: Branch
    passed: float
    # Which of the required stored calls count here.
    counts: Callable[[StoredCall], bool]

    def only(self, condition: Callable[[StoredCall], bool]) -> "Place":
        return self._replace(counts=lambda stored: self.counts(stored) and condition(stored))


class Relation(enum.Enum):
    """How a timeline belongs to a running branch."""

    OWN = enum.auto()
    # The timeline of a descendant that has returned, or has not started.
    INHERITED = enum.auto()
    # The timeline of a descendant that has raised an error.
    FAILED = enum.auto()
    # The timeline of a framework's run, which checks it by itself.
    RUN = enum.auto()


class Timeline:
    def __init__(self) -> None:
        self.stored_calls: list[StoredCall] = []
        # The branches that have reached one of its stored calls. Their paths may differ from the stored one.
        self.replayed_by: set[Branch] = set()

    def after(self, passed: float) -> Iterator[StoredCall]:
        """The unreached stored calls, from the latest."""
        while self.stored_calls and self.stored_calls[-1].is_reached:
            self.stored_calls.pop()
        for stored in reversed(self.stored_calls):
            if stored.sequence <= passed:
                return
            if not stored.is_reached:
                yield stored


class Survey:
    """The timelines of one level at one moment, by the running branch that they belong to."""

    def __init__(self, level: Level, timelines: dict[str, Timeline]) -> None:
        self._timelines: dict[str, Timeline] = timelines
        self._owned: defaultdict[Branch, list[tuple[Relation, Timeline]]] = defaultdict(list)
        # False once every branch has reached or passed all that it has stored.
        self.is_replaying: bool = False
        for name, timeline in list(timelines.items()):
            if not any(timeline.after(0)):
                del timelines[name]
                continue
            for start in timeline.replayed_by or [_branch_or_ancestor(level, name)]:
                self._assign(name, timeline, start)
                if not timeline.replayed_by and start.replays_other_timeline and start.parent:
                    # Branches of one function have exchanged their work, so any of them may need these stored calls.
                    self._assign(name, timeline, start.parent.timeline_owner)

    def own(self, place: Place) -> Iterator[StoredCall]:
        """The stored calls ahead on the timelines that the branch itself follows."""
        branch = place.branch
        if branch.timeline.startswith(RUN_TIMELINE):
            return filter(place.counts, self._timelines.get(branch.timeline, Timeline()).after(place.passed))
        return self._ahead(branch, [Relation.OWN], place.passed, place)

    def expected(self, place: Place) -> Iterator[StoredCall]:
        """What the branch must reach first. A branch that has passed no call stands in its parent's place."""
        branch = place.branch
        yield from self.own(place)
        yield from self._ahead(branch, [Relation.INHERITED, Relation.FAILED], place.passed, place)
        passed = max(place.passed, branch.cursor.inherited)
        for ancestor in _ancestors(branch):
            if branch.cursor.has_advanced:
                return
            yield from self._ahead(ancestor, [Relation.OWN], max(passed, ancestor.cursor.subtree), place)
            yield from self._ahead(ancestor, [Relation.INHERITED], passed, place)
            branch = ancestor

    def of_ancestors(self, place: Place) -> Iterator[StoredCall]:
        """What the branch's ancestors stored later, either beside it or after they had joined it."""
        for ancestor in _ancestors(place.branch):
            passed = max(place.passed, place.branch.cursor.inherited, ancestor.cursor.subtree)
            yield from self._ahead(ancestor, [Relation.OWN, Relation.INHERITED], passed, place)

    def _ahead(self, branch: Branch, relations: list[Relation], passed: float, place: Place) -> Iterator[StoredCall]:
        for relation, timeline in self._owned.get(branch, ()):
            if relation in relations:
                yield from filter(place.counts, timeline.after(passed))

    def _assign(self, name: str, timeline: Timeline, start: Branch) -> None:
        relation = Relation.OWN if timeline.replayed_by or start.timeline == name else Relation.INHERITED
        owner = start
        # What a finished branch has gone beyond counts as removed, as it did for that branch's own new calls.
        passed: float = 0
        while owner.is_finished and owner.parent:
            if owner.has_failed and not owner.has_error:
                # It was cancelled, as the loser of a race is.
                return
            relation = Relation.FAILED if owner.has_error or relation is Relation.FAILED else Relation.INHERITED
            passed = max(passed, owner.cursor.joined)
            owner = owner.parent.timeline_owner
        if any(timeline.after(passed)):
            self._owned[owner].append((Relation.RUN if name.startswith(RUN_TIMELINE) else relation, timeline))
        self.is_replaying |= any(not stored.is_unwinding for stored in timeline.after(owner.cursor.joined))


class StoredPath:
    """The caller holds the attempt's lock."""

    def __init__(self, history: History) -> None:
        # Increases whenever the replay gets further.
        self.progress: int = 0
        self._stored_calls: StoredCalls = StoredCalls(history)
        # Both are by the prefix of the level. The timelines have only the required stored calls.
        self._timelines: defaultdict[str, dict[str, Timeline]] = defaultdict(dict)
        self._levels: defaultdict[str, Timeline] = defaultdict(Timeline)
        self._unreached: int = sum(stored.is_required for stored in self.stored_calls())
        # The calls of unfinished checkpoints that have stored calls inside.
        self._reopened: set[Call] = set()
        # The digest of the version that has last begun a call.
        self.last_version: str | None = None
        for stored in sorted(self.stored_calls(), key=lambda stored: stored.sequence):
            if stored.identity and not stored.notes.is_inherited and f"{stored.name}/" not in self._levels:
                self.last_version = stored.notes.version
            self._levels[stored.prefix].stored_calls.append(stored)
            if stored.is_required:
                self._timelines[stored.prefix].setdefault(stored.timeline, Timeline()).stored_calls.append(stored)

    @functools.cached_property
    def released_lambdas(self) -> ReleasedLambdas:
        return ReleasedLambdas(self._stored_calls.checkpoints.values())

    def stored_calls(self) -> list[StoredCall]:
        return [*self._stored_calls.checkpoints.values(), *self._stored_calls.approvals.values()]

    @property
    def is_exhausted(self) -> bool:
        return not self._unreached

    def is_entering_checkpoint(self) -> bool:
        """Whether a function that has stored calls inside is about to run again."""
        self._reopened = {call for call in self._reopened if not call.level and not call.has_returned}
        return bool(self._reopened)

    def has_name(self, name: str) -> bool:
        """Whether a stored call has this name, with any key and in any block."""
        pattern = re.compile(rf"(^|:){re.escape(name)}(\[|$)")
        return any(stored.identity and pattern.search(stored.identity.base) for stored in self.stored_calls())

    def unreached_twins(self, call: Call) -> Iterator[StoredCall]:
        """The stored calls of any branch with the call's name and arguments, which may have been stored beside it."""
        passed = call.branch.timeline_owner.cursor.at_start if call.branch.path else call.passed
        for timeline in self._timelines.get(call.identity.prefix, {}).values():
            for stored in timeline.after(passed):
                identity = stored.identity
                if identity and identity.base == call.identity.base and identity.digests == call.identity.digests:
                    yield stored

    def has_timelines(self, level: Level) -> bool:
        return bool(self._timelines.get(level.prefix))

    def survey(self, level: Level) -> Survey:
        return Survey(level, self._timelines.get(level.prefix, {}))

    def has_stored_calls_inside(self, call: Call) -> bool:
        return f"{call.name}/" in self._levels

    def is_replaying(self, branch: Branch) -> bool:
        """Whether an earlier attempt got further in this level than the caller's branch has."""
        level = self._levels.get(branch.level.prefix)
        owner = branch.timeline_owner
        stored_calls = level.after(max(owner.cursor.joined, owner.cursor.inherited)) if level else ()
        return any(not stored.is_unwinding or handled_error(branch) is not None for stored in stored_calls)

    def stored_call_of(self, call: Call, is_approval: bool = False) -> StoredCall | None:
        return (self._stored_calls.approvals if is_approval else self._stored_calls.checkpoints).get(call.name)

    def is_in_place(self, call: Call, stored: StoredCall) -> bool:
        """Whether the branch has not got beyond the call's stored call, and the replay has yet to reach a later one."""
        if call.is_beyond(stored.sequence) and not stored.is_unwinding:
            return False
        later = self._levels[stored.prefix].after(stored.sequence)
        return self.has_stored_calls_inside(call) or any(each.is_required for each in later)

    def reach(self, call: Call, is_approval: bool = False) -> None:
        """Call it as soon as the call has its name."""
        stored = self.stored_call_of(call, is_approval)
        if not stored or stored.is_reached:
            return
        stored.is_reached = True
        self._unreached -= stored.is_required
        self.progress += 1
        if not is_approval and self.has_stored_calls_inside(call):
            self._reopened.add(call)
        owner = call.branch.timeline_owner
        if timeline := self._timelines[stored.prefix].get(stored.timeline):
            timeline.replayed_by.add(owner)
        owner.replays_other_timeline |= bool(call.branch.path) and stored.timeline != owner.timeline
        if not stored.identity:
            # The slashes in the call's own name were taken for nesting.
            for start in starts_of(call.name.removeprefix(call.identity.prefix), "/"):
                if outer := self._stored_calls.checkpoints.get(call.identity.prefix + start):
                    outer.is_reached = True

    def note_return(self, call: Call) -> None:
        entry = call.entry
        if not entry or entry.is_pending:
            if call.is_stored or call.identity.ticket:
                self.note_passed(call.branch, math.inf, call.identity.notes.is_out_of_order)
        elif not entry.identity:
            self.note_passed(call.branch, entry.sequence)
        elif not entry.was_abandoned:
            # What an earlier try has stored in this attempt has no sequence.
            self.note_passed(call.branch, entry.sequence or math.inf, entry.identity.notes.is_out_of_order)

    def note_passed(self, branch: Branch, sequence: float, is_out_of_order: bool = False) -> None:
        """A call that ran despite a divergence was stored out of order, so it passes nothing."""
        self.progress += sequence < math.inf
        branch.timeline_owner.is_out_of_order = is_out_of_order
        if not is_out_of_order:
            branch.timeline_owner.cursor.own = max(branch.timeline_owner.cursor.own, sequence)
            branch.timeline_owner.advance_cursor(sequence)


def place_of(branch: Branch, passed: float, is_unwinding: bool) -> Place:
    is_out_of_order = branch.timeline_owner.is_out_of_order

    def counts(stored: StoredCall) -> bool:
        if stored.is_unwinding and not is_unwinding:
            # An error led to it, and this attempt has not had that error.
            return False
        return not is_out_of_order or stored.is_message or stored.is_framework

    return Place(branch.timeline_owner, passed, counts)


def earliest(stored_calls: Iterable[StoredCall]) -> StoredCall | None:
    return min(stored_calls, key=lambda stored: stored.sequence, default=None)


def _ancestors(branch: Branch) -> Iterator[Branch]:
    """Within its level. Only a run's own checkpoints count for it, so it has none."""
    while branch.parent and branch.parent.level is branch.level and not branch.timeline.startswith(RUN_TIMELINE):
        branch = branch.parent.timeline_owner
        yield branch


def _branch_or_ancestor(level: Level, timeline: str) -> Branch:
    paths = [timeline] if timeline.startswith(RUN_TIMELINE) else [timeline, *starts_of(timeline, ".")]
    return next((level.timeline_owners[path] for path in paths if path in level.timeline_owners), level.root)

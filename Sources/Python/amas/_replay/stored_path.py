"""How far each branch has followed the stored path, and which marks are still ahead of it.

The marks of a level are divided into tracks: one for each branch that stored some, and one for each run of a framework.
A mark is ahead if no call has reached it, and if it was stored after everything that the branch has passed.
"""

import enum
import functools
import math
import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

from .history import History
from .released_lambdas import ReleasedLambdas
from .stored_calls import Mark, Marks, starts_of
from .tree import RUN_TRACK, Branch, Call, Level, handled_error


class Place(NamedTuple):
    """Where a branch was when it began a call, or ended."""

    branch: Branch
    passed: float
    # Which of the required marks count here.
    counts: Callable[[Mark], bool]

    def only(self, condition: Callable[[Mark], bool]) -> "Place":
        return self._replace(counts=lambda mark: self.counts(mark) and condition(mark))


class Relation(enum.Enum):
    """How a track belongs to a running branch."""

    OWN = enum.auto()
    # The track of a descendant that has returned, or has not started.
    INHERITED = enum.auto()
    # The track of a descendant that has raised an error.
    FAILED = enum.auto()
    # The track of a framework's run, which checks it by itself.
    RUN = enum.auto()


class Track:
    def __init__(self) -> None:
        self.marks: list[Mark] = []
        # The branches that have reached one of its marks. They may have other paths than the one that stored them.
        self.followers: set[Branch] = set()

    def after(self, passed: float) -> Iterator[Mark]:
        """The unreached marks, from the latest."""
        while self.marks and self.marks[-1].is_reached:
            self.marks.pop()
        for mark in reversed(self.marks):
            if mark.sequence <= passed:
                return
            if not mark.is_reached:
                yield mark


class Survey:
    """The tracks of one level at one moment, by the running branch that they belong to."""

    def __init__(self, level: Level, tracks: dict[str, Track]) -> None:
        self._tracks: dict[str, Track] = tracks
        self._owned: defaultdict[Branch, list[tuple[Relation, Track]]] = defaultdict(list)
        # False once every branch has reached or passed all that it has stored.
        self.is_replaying: bool = False
        for name, track in list(tracks.items()):
            if not any(track.after(0)):
                del tracks[name]
                continue
            for start in track.followers or [_branch_or_ancestor(level, name)]:
                self._assign(name, track, start)
                if not track.followers and start.follows_other_track and start.parent:
                    # Branches of one function have exchanged their work, so any of them may need these marks.
                    self._assign(name, track, start.parent.follower)

    def own(self, place: Place) -> Iterator[Mark]:
        """The marks ahead on the tracks that the branch itself follows."""
        branch = place.branch
        if branch.track.startswith(RUN_TRACK):
            return filter(place.counts, self._tracks.get(branch.track, Track()).after(place.passed))
        return self._ahead(branch, [Relation.OWN], place.passed, place)

    def expected(self, place: Place) -> Iterator[Mark]:
        """The marks that the branch must reach first. One that has passed no call stands in its parent's place."""
        branch = place.branch
        yield from self.own(place)
        yield from self._ahead(branch, [Relation.INHERITED, Relation.FAILED], place.passed, place)
        passed = max(place.passed, branch.passed_above)
        for ancestor in _ancestors(branch):
            if branch.has_passed_call:
                return
            yield from self._ahead(ancestor, [Relation.OWN], max(passed, ancestor.passed_below), place)
            yield from self._ahead(ancestor, [Relation.INHERITED], passed, place)
            branch = ancestor

    def of_ancestors(self, place: Place) -> Iterator[Mark]:
        """What the branch's ancestors stored later, either beside it or after they had joined it."""
        for ancestor in _ancestors(place.branch):
            passed = max(place.passed, place.branch.passed_above, ancestor.passed_below)
            yield from self._ahead(ancestor, [Relation.OWN, Relation.INHERITED], passed, place)

    def _ahead(self, branch: Branch, relations: list[Relation], passed: float, place: Place) -> Iterator[Mark]:
        for relation, track in self._owned.get(branch, ()):
            if relation in relations:
                yield from filter(place.counts, track.after(passed))

    def _assign(self, name: str, track: Track, start: Branch) -> None:
        relation = Relation.OWN if track.followers or start.track == name else Relation.INHERITED
        owner = start
        while owner.is_finished and owner.parent:
            if owner.has_failed and not owner.has_error:
                # It was cancelled, as the loser of a race is.
                return
            relation = Relation.FAILED if owner.has_error or relation is Relation.FAILED else Relation.INHERITED
            owner = owner.parent.follower
        if any(track.after(start.passed if start.is_finished else 0)):
            self._owned[owner].append((Relation.RUN if name.startswith(RUN_TRACK) else relation, track))
        self.is_replaying |= any(not mark.is_unwinding for mark in track.after(owner.passed))


class StoredPath:
    """The caller holds the attempt's lock."""

    def __init__(self, history: History) -> None:
        # Increases whenever the replay gets further.
        self.progress: int = 0
        self._marks: Marks = Marks(history)
        # Both are by the prefix of the level. The tracks have only the required marks.
        self._tracks: defaultdict[str, dict[str, Track]] = defaultdict(dict)
        self._levels: defaultdict[str, Track] = defaultdict(Track)
        self._unreached: int = sum(mark.is_required for mark in self.marks())
        # The calls of unfinished checkpoints that have marks inside.
        self._reopened: set[Call] = set()
        # The digest of the version that has last begun a call.
        self.last_version: str | None = None
        for mark in sorted(self.marks(), key=lambda mark: mark.sequence):
            if mark.identity and not mark.notes.is_inherited and f"{mark.name}/" not in self._levels:
                self.last_version = mark.notes.version
            self._levels[mark.prefix].marks.append(mark)
            if mark.is_required:
                self._tracks[mark.prefix].setdefault(mark.track, Track()).marks.append(mark)

    @functools.cached_property
    def released_lambdas(self) -> ReleasedLambdas:
        return ReleasedLambdas(self._marks.checkpoints.values())

    def marks(self) -> list[Mark]:
        return [*self._marks.checkpoints.values(), *self._marks.approvals.values()]

    @property
    def is_exhausted(self) -> bool:
        return not self._unreached

    def is_entering_checkpoint(self) -> bool:
        """Whether a function that has marks inside is about to run again."""
        self._reopened = {call for call in self._reopened if not call.level and not call.has_returned}
        return bool(self._reopened)

    def has_name(self, name: str) -> bool:
        """Whether a stored call has this name, with any key and in any block."""
        pattern = re.compile(rf"(^|:){re.escape(name)}(\[|$)")
        return any(mark.identity and pattern.search(mark.identity.base) for mark in self.marks())

    def unreached_twins(self, call: Call) -> Iterator[Mark]:
        """The marks of any branch with the call's name and arguments, which may have been stored beside it."""
        for track in self._tracks.get(call.identity.prefix, {}).values():
            for mark in track.after(call.branch.follower.passed_above if call.branch.path else call.passed):
                stored = mark.identity
                if stored and stored.base == call.identity.base and stored.digests == call.identity.digests:
                    yield mark

    def has_tracks(self, level: Level) -> bool:
        return bool(self._tracks.get(level.prefix))

    def survey(self, level: Level) -> Survey:
        return Survey(level, self._tracks.get(level.prefix, {}))

    def has_marks_inside(self, call: Call) -> bool:
        return f"{call.name}/" in self._levels

    def is_replaying(self, branch: Branch) -> bool:
        """Whether an earlier attempt got further in this level than the caller's branch has."""
        level = self._levels.get(branch.level.prefix)
        marks = level.after(max(branch.follower.passed, branch.follower.passed_above)) if level else ()
        return any(not mark.is_unwinding or handled_error(branch) is not None for mark in marks)

    def mark_of(self, call: Call, is_approval: bool = False) -> Mark | None:
        return (self._marks.approvals if is_approval else self._marks.checkpoints).get(call.name)

    def is_in_place(self, call: Call, mark: Mark) -> bool:
        """Whether the branch has not got beyond the call's mark, and the replay has yet to reach a later one."""
        if call.is_beyond(mark.sequence) and not mark.is_unwinding:
            return False
        later = self._levels[mark.prefix].after(mark.sequence)
        return self.has_marks_inside(call) or any(each.is_required for each in later)

    def reach(self, call: Call, is_approval: bool = False) -> None:
        """Call it as soon as the call has its name."""
        mark = self.mark_of(call, is_approval)
        if not mark or mark.is_reached:
            return
        mark.is_reached = True
        self._unreached -= mark.is_required
        self.progress += 1
        if not is_approval and self.has_marks_inside(call):
            self._reopened.add(call)
        if track := self._tracks[mark.prefix].get(mark.track):
            track.followers.add(call.branch.follower)
        call.branch.follower.follows_other_track |= bool(call.branch.path) and mark.track != call.branch.follower.track
        if not mark.identity:
            # The slashes in the call's own name were taken for nesting.
            for start in starts_of(call.name.removeprefix(call.identity.prefix), "/"):
                if outer := self._marks.checkpoints.get(call.identity.prefix + start):
                    outer.is_reached = True

    def note_return(self, call: Call) -> None:
        entry = call.entry
        if not entry or entry.is_pending:
            if call.is_stored or call.identity.ticket:
                self.note_passed(call.branch, math.inf, call.identity.notes.is_stray)
        elif not entry.identity:
            self.note_passed(call.branch, entry.sequence)
        elif not entry.was_abandoned:
            # What an earlier try has stored in this attempt has no sequence.
            self.note_passed(call.branch, entry.sequence or math.inf, entry.identity.notes.is_stray)

    def note_passed(self, branch: Branch, sequence: float, is_stray: bool = False) -> None:
        """A call that ran despite a divergence was stored out of order, so it passes nothing."""
        self.progress += sequence < math.inf
        branch.follower.has_strayed = is_stray
        if not is_stray:
            branch.follower.passed_alone = max(branch.follower.passed_alone, sequence)
            branch.follower.note_passed(sequence)


def place_of(branch: Branch, passed: float, is_unwinding: bool) -> Place:
    has_strayed = branch.follower.has_strayed

    def counts(mark: Mark) -> bool:
        if mark.is_unwinding and not is_unwinding:
            # An error led to it, and this attempt has not had that error.
            return False
        return not has_strayed or mark.is_message or mark.is_framework

    return Place(branch.follower, passed, counts)


def earliest(marks: Iterable[Mark]) -> Mark | None:
    return min(marks, key=lambda mark: mark.sequence, default=None)


def _ancestors(branch: Branch) -> Iterator[Branch]:
    """Within its level. Only a run's own checkpoints count for it, so it has none."""
    while branch.parent and branch.parent.level is branch.level and not branch.track.startswith(RUN_TRACK):
        branch = branch.parent.follower
        yield branch


def _branch_or_ancestor(level: Level, track: str) -> Branch:
    paths = [track] if track.startswith(RUN_TRACK) else [track, *starts_of(track, ".")]
    return next((level.followers[path] for path in paths if path in level.followers), level.root)

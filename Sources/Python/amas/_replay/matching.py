"""Decides which stored checkpoint, if any, belongs to a call.

The evidence, from the strongest:

1. The same branch has stored a call with the same arguments.
2. Another branch has stored one, and does not need it. Workers that share a queue divide its items anew in a replay.
3. The same branch has stored a call at this position, and its plain arguments, subjects and identifying details are
   equal or the name is used once.

The third is a guess. The step fails if the call that really stored the checkpoint arrives later, or if a name that
seemed to be used once is used again.
"""

from collections import Counter, defaultdict, deque
from collections.abc import Hashable, Iterable
from typing import cast

from .._digests.arguments import argument_digests
from .._digests.details import IGNORED, ContentReader, DetailIndex, Details
from .._digests.fingerprint import MUTATED
from .._digests.subjects import are_compatible
from .entry import Entry
from .history import Names
from .identity import Identity
from .mismatch import AmbiguousCall
from .paths import UNKNOWN
from .tree import Branch, Call, Level

# The arguments of a name that was used once stay in memory until this many other names have been used.
RECENT_NAMES: int = 16


class Matcher:
    """Serves one level. The caller holds the attempt's lock."""

    def __init__(self, level: Level, names: Names, guesses_across_branches: bool = True) -> None:
        # True once a call has matched out of order, after which the position does not determine a call's name.
        self.is_reordered: bool = False
        self._level: Level = level
        self._names: Names = names
        self._guesses_across_branches: bool = guesses_across_branches
        self._uses: Counter[str] = Counter()
        self._by_base: defaultdict[str, list[Entry]] = defaultdict(list)
        # The entries that no call has taken, by name and path.
        self._free: defaultdict[str, dict[str, set[Entry]]] = defaultdict(dict)
        self._index: defaultdict[Hashable, list[Entry]] = defaultdict(list)
        self._guesses: dict[Hashable, Entry] = {}
        # What the calls of this attempt have asked for, including those that still wait for their names.
        self._arrived: set[Hashable] = set()
        # By name: the calls that got a checkpoint of other arguments only because no second call had that name.
        self._matched_by_name: dict[str, Call] = {}
        self._details: defaultdict[str, DetailIndex] = defaultdict(DetailIndex)
        self._content: ContentReader = ContentReader()
        self._new_names: deque[str] = deque()
        # What was discarded with a dropped message, by name and path, the oldest first.
        self._after_drop: defaultdict[tuple[str, str], deque[Entry]] = defaultdict(deque)
        for entry in sorted(names.identified(level.prefix), key=lambda entry: (entry.is_pending, -entry.sequence)):
            stored = _identity(entry)
            self._by_base[stored.base].append(entry)
            if _follows_dropped_message(entry):
                self._after_drop[stored.base, stored.path].appendleft(entry)
            if stored.ticket:
                self._details[stored.base].add(stored.details, stored.digests.plain, attempt=stored.ticket[0])
            self._free[stored.base].setdefault(stored.path, set()).add(entry)
            for key in _content_key(stored), _position_key(stored), _exact_key(stored), _arguments_key(stored):
                self._index[key].append(entry)

    def begin(self, call: Call) -> None:
        """Counts the call in the order of the program, and names it if the case is clear."""
        base = call.identity.base
        position = call.branch.count(("name", id(self), base))
        occurrence = call.branch.count(("arguments", id(self), base, call.identity.digests.content))
        details = self._read_details(call) if call.variables else ()
        call.identity = call.identity._replace(position=position, occurrence=occurrence, details=details)
        tokens = call.tokens
        call.tokens = []
        own = self._own(call) if base in self._by_base else None
        exact = own if own and _identity(own).digests == call.identity.digests else None
        if tokens and (not exact or exact.is_pending or not _is_same_code(exact, call)):
            notes = call.identity.notes._replace(arguments=argument_digests(tokens))
            call.identity = call.identity._replace(notes=notes)
        self._uses[base] += 1
        call.is_first_of_name = self._uses[base] == 1
        if base not in self._by_base:
            self._allocate(call)
            return
        self._arrived.add(_content_key(call.identity))
        if self._details[base].add(details, call.identity.digests.plain, attempt=None):
            self._check_earlier_matches(base)
        if exact:
            self._take(call, exact)

    def _read_details(self, call: Call) -> Details:
        base = call.identity.base
        if not self._uses[base]:
            self._new_names.append(base)
        if len(self._new_names) > RECENT_NAMES and self._uses[oldest := self._new_names.popleft()] == 1:
            self._details[oldest].release_objects()
        details = self._details[base].read(call.variables, self._content)
        call.variables = []
        return details

    def _check_earlier_matches(self, base: str) -> None:
        """A variable in which an earlier call differed from its checkpoint may now be known as identifying."""
        for entry in self._by_base[base]:
            call = entry.taken_by
            if call and _is_bound(entry) and not self._may_be_same(_identity(entry), call.identity):
                raise AmbiguousCall(call, entry)

    def resolve(self, call: Call, may_wait: bool) -> bool:
        """Names the call. Returns false if other branches should first take their checkpoints."""
        if guessed := self._guesses.get(_exact_key(call.identity)):
            raise AmbiguousCall(call, guessed)
        if first := self._matched_by_name.get(call.identity.base):
            raise AmbiguousCall(first, cast(Entry, first.entry))
        if own := self._own(call):
            return self._resolve_own(call, own, may_wait)
        if guessed := self._guesses.get(_arguments_key(call.identity)):
            was_same = guessed.taken_by and _arguments_key(guessed.taken_by.identity) == _arguments_key(call.identity)
            if not was_same:
                raise AmbiguousCall(call, guessed)
        twins = self._elsewhere(call, _exact_key(call.identity))
        if twins := twins or self._elsewhere(call, _arguments_key(call.identity)):
            return self._resolve_twins(call, twins, may_wait)
        if call.branch.path == UNKNOWN and not self._guesses_across_branches:
            return self._allocate(call)
        slot = _first_free(self._index.get(_position_key(call.identity), ()))
        if slot and _content_key(_identity(slot)) not in self._arrived:
            return self._resolve_position(call, slot, may_wait)
        return self._resolve_unmatched(call, may_wait)

    def _own(self, call: Call) -> Entry | None:
        """What this branch has stored for the same arguments."""
        entries = [entry for entry in self._index.get(_content_key(call.identity), ()) if not entry.taken_by]
        # A removed lambda has the same digests as the one that has taken its place.
        entries = [entry for entry in entries if _is_same_code(entry, call)] or entries
        for entry in entries:
            if _identity(entry).digests == call.identity.digests:
                return entry
        # The second try of a retry loop must not leave its key to the next item, which only looks the same.
        is_stale = call.branch.has_rerun_call and call.identity.occurrence > 1
        return next((entry for entry in entries if not (is_stale and entry.is_pending)), None)

    def _resolve_own(self, call: Call, own: Entry, may_wait: bool) -> bool:
        """Only the captured variables differ."""
        if _identity(own).digests.captured == MUTATED:
            return self._take(call, own)
        if twins := self._elsewhere(call, _exact_key(call.identity)):
            if any(not self._is_expected(twin) for twin in twins):
                return self._resolve_twins(call, twins, may_wait)
        elif exact := _first_free(self._index.get(_exact_key(call.identity), ())):
            if call.branch.path == UNKNOWN:
                return self._take(call, exact)
            if not exact.is_pending and not own.is_pending:
                raise AmbiguousCall(call, own)
        if may_wait and self._is_contested(own, call):
            return False
        return self._take(call, own, is_guess=True)

    def _resolve_twins(self, call: Call, twins: list[Entry], may_wait: bool) -> bool:
        for twin in twins:
            if not self._is_expected(twin):
                return self._take(call, twin)
        if may_wait:
            return False
        # A branch whose path has changed must get its equal calls, such as a chat's waits, in their order.
        in_place = [twin for twin in twins if _identity(twin).occurrence == call.identity.occurrence]
        for twin in in_place + twins:
            if call.has_data or not self._is_running(_identity(twin).path, call.branch):
                call.is_matched_by_chance = in_place != [twin] and _identity(twin).path not in self._level.branches
                return self._take(call, twin)
        return self._allocate(call)

    def _resolve_position(self, call: Call, slot: Entry, may_wait: bool) -> bool:
        if slot.is_pending and call.branch.has_rerun_call and not self._is_only(slot):
            return self._allocate(call)
        if may_wait and (self._is_contested(slot, call) or self._may_belong_to_later_branch(slot, call)):
            return False
        return self._take(call, slot, is_guess=True)

    def _may_belong_to_later_branch(self, slot: Entry, call: Call) -> bool:
        """Taking it would fail the step, so it is better to wait for a branch that has not started yet."""
        if not call.branch.fork or not _is_bound(slot) or self._is_only(slot):
            return False
        return not self._may_be_same(_identity(slot), call.identity)

    def _resolve_unmatched(self, call: Call, may_wait: bool) -> bool:
        """The call is new, unless it has stored a checkpoint under a path that its branch no longer has."""
        if not self._guesses_across_branches:
            return self._allocate(call)
        entries = self._by_base[call.identity.base]
        may_be_only = call.is_first_of_name and self._is_only(entries[0])
        free = self._free[call.identity.base]
        if not may_be_only and (call.branch.path in free or not call.branch.path):
            return self._allocate(call)
        orphans = [
            entry
            for path, stored in free.items()
            if stored and path != call.branch.path and not self._is_running(path, call.branch)
            for entry in stored
            if (may_be_only or not entry.is_pending) and (call.has_key or not entry.was_abandoned)
            if not self._was_cut_off(entry) and not self._was_removed(entry, call)
        ]
        if not orphans:
            return self._allocate(call)
        if may_wait:
            return False
        similar = [entry for entry in orphans if _identity(entry).digests.plain == call.identity.digests.plain]
        if may_be_only or len(similar) == 1:
            return self._take(call, (similar or orphans)[0], is_guess=True)
        raise AmbiguousCall(call, min(similar or orphans, key=lambda entry: entry.sequence))

    def _elsewhere(self, call: Call, key: Hashable) -> list[Entry]:
        entries = self._index.get(key, ())
        if self._free[call.identity.base].keys() <= {call.branch.path}:
            return []
        others = (entry for entry in entries if not entry.taken_by and _identity(entry).path != call.branch.path)
        others = (entry for entry in others if self._has_same_data(_identity(entry), call.identity))
        if call.has_data:
            return list(others)
        others = (entry for entry in others if not self._was_cut_off(entry))
        # A name that another branch has reserved and left is no evidence for a call without data.
        return [entry for entry in others if _has_returned(entry) or self._may_have_moved(entry, call)]

    def _may_have_moved(self, entry: Entry, call: Call) -> bool:
        """A replay can cancel a branch before it reaches the wait in which its first run was cancelled."""
        return call.has_key if entry.was_abandoned else self._is_only(entry)

    def _is_only(self, entry: Entry) -> bool:
        stored = _identity(entry)
        return len(self._by_base[stored.base]) == 1 and entry.name == stored.prefix + stored.base

    def _is_expected(self, entry: Entry) -> bool:
        """Whether the branch that stored it may still reach that call."""
        stored = _identity(entry)
        owner = self._level.branches.get(stored.path)
        if owner is None:
            return True
        return not owner.is_finished and owner.counts.get(("name", id(self), stored.base), 0) < stored.position

    def _is_running(self, path: str, asking: Branch) -> bool:
        """Whether that branch is running, or a branch that will start it and is not an ancestor of the asking one."""
        branch = self._branch_or_ancestor(path)
        return not branch.is_finished and (branch.path == path or branch not in asking.lineage())

    def _was_cut_off(self, entry: Entry) -> bool:
        """Whether its branch has failed or was cancelled before reaching it, and may need it in the next attempt."""
        return not entry.was_abandoned and self._branch_or_ancestor(_identity(entry).path).has_failed

    def _branch_or_ancestor(self, path: str) -> Branch:
        """The ancestor stands for a branch that has not started in this attempt."""
        while path and path not in self._level.branches:
            path = path.rpartition(".")[0]
        return self._level.branches[path]

    def _is_contested(self, entry: Entry, call: Call) -> bool:
        """Whether a branch that runs the same code may yet arrive with the entry's arguments, or has arrived."""
        stored = _identity(entry)
        key = _exact_key if stored.digests.content == call.identity.digests.content else _arguments_key
        for other in list(self._level.branches.values()):
            if other.shape == call.branch.shape and other is not call.branch and not other.is_finished:
                waiting = other.waiting
                if not waiting or (not waiting.name and key(waiting.identity) == key(stored)):
                    return True
        return call.branch.path == UNKNOWN

    def _take(self, call: Call, entry: Entry, is_guess: bool = False) -> bool:
        stored = _identity(entry)
        if self._was_removed(entry, call):
            call.removed_call = stored
            return self._allocate(call)
        if self._was_for_other_message(entry, call):
            return self._allocate(call)
        if _is_bound(entry) and not self._may_be_same(stored, call.identity):
            if self._uses[stored.base] == 1 and self._is_only(entry):
                self._matched_by_name[stored.base] = call
                call.is_matched_by_name = True
            elif entry.is_pending and any(branch.has_rerun_call for branch in call.branch.lineage()):
                # An earlier function has run again, so this call may rightly be another one.
                return self._allocate(call)
            else:
                raise AmbiguousCall(call, entry)
        call.name = entry.name
        call.entry = entry
        entry.taken_by = call
        self._free[stored.base][stored.path].discard(entry)
        self.is_reordered |= _position_key(stored) != _position_key(call.identity)
        if is_guess and stored.digests != call.identity.digests:
            self._guesses[_exact_key(stored)] = entry
            self._guesses[_arguments_key(stored)] = entry
        return True

    def _was_for_other_message(self, entry: Entry, call: Call) -> bool:
        """The call for the next message must not get the idempotency key of a dropped one."""
        if not _follows_dropped_message(entry):
            return False
        stored = _identity(entry)
        # A single call does not show which of its variables identify it, so all of them count.
        if self._is_only(entry) and not _has_equal_details(entry, call):
            return True
        return not self._may_be_same(stored, call.identity)

    def _redelivered(self, call: Call) -> Entry | None:
        """The calls for the messages after a dropped one have moved forward, and keep their idempotency keys."""
        for entry in self._after_drop.get((call.identity.base, call.branch.path), ()):
            if not entry.taken_by and _has_equal_details(entry, call) and not self._was_for_other_message(entry, call):
                return entry
        return None

    def _was_removed(self, entry: Entry, call: Call) -> bool:
        """Whether it is another version's, whose code has a call that this one lacks."""
        stored = _identity(entry)
        if not call.follows_new_work or stored.notes.version == call.identity.notes.version:
            return False
        if not _is_bound(entry) and self._level.approvals is not self:
            return False
        return not self._may_be_same(stored, call.identity) or self._has_other_function(entry, call)

    def _has_other_function(self, entry: Entry, call: Call) -> bool:
        """In the entry's own place, the function may only have been renamed."""
        notes = _identity(entry).notes
        if not notes.code or _is_same_code(entry, call) or notes.is_unwinding or not call.is_beyond(entry.sequence):
            return False
        # The call may have moved here, and have stored another of these entries.
        others = self._by_base[call.identity.base]
        return not any(
            _is_same_code(other, call) and self._may_be_same(_identity(other), call.identity)
            for other in others
            if not other.taken_by
        )

    def _may_be_same(self, stored: Identity, current: Identity) -> bool:
        return stored.digests.plain in (current.digests.plain, MUTATED) and self._has_same_data(stored, current)

    def _has_same_data(self, stored: Identity, current: Identity) -> bool:
        if stored.details == current.details and stored.subjects == current.subjects:
            return True
        has_same_details = self._details[stored.base].are_compatible(stored.details, current.details)
        return has_same_details and are_compatible(stored.subjects, current.subjects)

    def _allocate(self, call: Call) -> bool:
        moved = self._redelivered(call)
        if moved and not self._was_removed(moved, call):
            return self._take(call, moved)
        call.name = self._names.allocate(call.identity.prefix + call.identity.base)
        call.entry = self._names.entries.get(call.name)
        return True


def _identity(entry: Entry) -> Identity:
    return cast(Identity, entry.identity)


def _is_same_code(entry: Entry, call: Call) -> bool:
    return _identity(entry).notes.code == call.identity.notes.code


def _follows_dropped_message(entry: Entry) -> bool:
    return bool(entry.content.get("follows_dropped_message"))


def _has_equal_details(entry: Entry, call: Call) -> bool:
    pairs = zip(_identity(entry).details, call.identity.details, strict=False)
    return all(IGNORED in pair or pair[0] == pair[1] for pair in pairs)


def _has_returned(entry: Entry) -> bool:
    return not entry.is_pending and not entry.was_abandoned


def _is_bound(entry: Entry) -> bool:
    """Whether another call would get a wrong value from the entry, or an idempotency key that is already used."""
    return not entry.is_pending or _identity(entry).is_in_doubt


def _first_free(entries: Iterable[Entry]) -> Entry | None:
    return next((entry for entry in entries if not entry.taken_by), None)


def _content_key(identity: Identity) -> Hashable:
    return "content", identity.base, identity.path, identity.digests.content, identity.occurrence


def _position_key(identity: Identity) -> Hashable:
    return "position", identity.base, identity.path, identity.position


def _exact_key(identity: Identity) -> Hashable:
    return "exact", identity.base, identity.digests.captured


def _arguments_key(identity: Identity) -> Hashable:
    return "arguments", identity.base, identity.digests.content

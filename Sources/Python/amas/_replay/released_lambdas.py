"""Release 34e0ce8 stored nothing of a lambda's code, so two lambdas of one name differ only in their places."""

from collections import defaultdict
from collections.abc import Hashable, Iterable

from .identity import Identity
from .stored_calls import Mark
from .tree import Branch, Call


class ReleasedLambdas:
    """If a branch skips one of several marks that look the same, its calls may have got each other's values."""

    def __init__(self, marks: Iterable[Mark]) -> None:
        self._groups: defaultdict[Hashable, list[Mark]] = defaultdict(list)
        # The marks that must still be reached, each with the first call of its group.
        self._expected: dict[Mark, Call] = {}
        for mark in marks:
            if mark.identity and mark.is_required and not mark.notes.code:
                self._groups[_group_of(mark.identity)].append(mark)

    def note_match(self, call: Call, stored: Identity) -> None:
        group = self._groups.pop(_group_of(stored), [])
        if len({mark.identity.site for mark in group if mark.identity}) > 1:
            self._expected.update(dict.fromkeys(group, call))

    def doubtful_call(self, branch: Branch, passed: float) -> Call | None:
        """A call whose match is in doubt now that the branch has got this far."""
        self._expected = {mark: call for mark, call in self._expected.items() if not mark.is_reached}
        for mark, call in self._expected.items():
            owner = call.branch.follower
            has_returned = owner.is_finished and not owner.has_failed
            if mark.sequence < passed and (has_returned or owner is branch.follower or mark.sequence < owner.passed):
                return call
        return None


def _group_of(identity: Identity) -> Hashable:
    return identity.prefix, identity.base, identity.path, identity.digests.plain

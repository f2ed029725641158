"""Release 34e0ce8 stored nothing of a lambda's code, so two lambdas of one name differ only in their places."""

from collections import defaultdict
from collections.abc import Hashable, Iterable

from .identity import Identity
from .stored_calls import StoredCall
from .tree import Branch, Call


class ReleasedLambdas:
    """If a branch skips one of several stored calls that look the same, its calls may have got each other's values."""

    def __init__(self, stored_calls: Iterable[StoredCall]) -> None:
        self._groups: defaultdict[Hashable, list[StoredCall]] = defaultdict(list)
        # The stored calls that must still be reached, each with the first call of its group.
        self._expected: dict[StoredCall, Call] = {}
        for stored in stored_calls:
            if stored.identity and stored.is_required and not stored.notes.code:
                self._groups[_group_of(stored.identity)].append(stored)

    def note_match(self, call: Call, identity: Identity) -> None:
        group = self._groups.pop(_group_of(identity), [])
        if len({stored.identity.site for stored in group if stored.identity}) > 1:
            self._expected.update(dict.fromkeys(group, call))

    def doubtful_call(self, branch: Branch, passed: float) -> Call | None:
        """A call whose match is in doubt now that the branch has got this far."""
        self._expected = {stored: call for stored, call in self._expected.items() if not stored.is_reached}
        for stored, call in self._expected.items():
            owner = call.branch.timeline_owner
            has_returned = owner.is_finished and not owner.has_failed
            if stored.sequence < passed and (
                has_returned or owner is branch.timeline_owner or stored.sequence < owner.cursor.joined
            ):
                return call
        return None


def _group_of(identity: Identity) -> Hashable:
    return identity.prefix, identity.base, identity.path, identity.digests.plain

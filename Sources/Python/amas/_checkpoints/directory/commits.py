"""The stored checkpoints of a step in their order, with the snapshot that each leaves."""

from collections import defaultdict
from dataclasses import dataclass, field
from enum import Enum
from typing import Any

from ..._replay.entry import Entry
from ..._replay.history import History
from ..._replay.identity import Identity
from .trees import Snapshot


class Kind(str, Enum):
    FINISHED = "finished"
    PENDING = "pending"
    # The others are checkpoints of the package inside a function, and their names are a stored format.
    # What the function had changed when it made an inner call.
    CHANGES = "changes"
    # The function has raised, and this undoes all that was stored inside it.
    ROLLBACK = "rollback"
    # It runs again, and this undoes its rollback.
    RERUN = "rerun"


@dataclass(eq=False)
class Commit:
    name: str
    # The name of the enclosing checkpoint. Empty at the top.
    parent: str
    kind: Kind
    position: int
    before: Snapshot
    after: Snapshot
    # For changes: `call` names the inner call, and `replaces` the earlier changes that this run has not repeated.
    details: dict[str, Any] = field(default_factory=dict)


class Commits:
    """The caller holds the attempt's lock."""

    def __init__(self, base: Snapshot, history: History) -> None:
        self.base: Snapshot = base
        self.all: list[Commit] = []
        self.by_name: dict[str, Commit] = {}
        self._inside: defaultdict[str, list[Commit]] = defaultdict(list)
        self._replaced: set[str] = set()
        self._sequences: dict[str, int] = {}
        self._discarded: dict[str, int] = {}
        for entry in sorted([*history.checkpoints.entries.values(), *history.directory], key=lambda e: e.sequence):
            self._load(entry)

    @property
    def head(self) -> Snapshot:
        return self.all[-1].after if self.all else self.base

    def add(
        self, name: str, parent: str, kind: Kind, snapshot: Snapshot | None, details: dict[str, Any] | None = None
    ) -> None:
        after = self.head if snapshot is None else snapshot
        commit = Commit(name, parent, kind, len(self.all), self.head, after, details or {})
        self.all.append(commit)
        self.by_name[name] = commit
        self._replaced.update(commit.details.get("replaces", ()))
        while parent:
            self._inside[parent].append(commit)
            parent = parent.rpartition("/")[0]

    def has_changes_inside(self, name: str) -> bool:
        return any(commit.before != commit.after for commit in self._inside.get(name, ()))

    def ahead(self, name: str, passed: float) -> list[Commit]:
        """What a replay of the function has yet to pass."""
        inside = self._inside.get(name, ())
        return [each for each in inside if each.position > passed and not _is_reversal_of(each, name)]

    def changes_before(self, name: str, passed: float, call: str | None = None) -> Commit | None:
        """The function's own changes that were stored before that inner call, or else before its next one."""
        own = [each for each in self._inside.get(name, ()) if each.parent == name and each.kind is Kind.CHANGES]
        valid = [each for each in own if each.name not in self._replaced]
        if call is None:
            return next((each for each in valid if each.position > passed), None)
        return next((each for each in reversed(valid) if each.details.get("call") == call), None)

    def replaceable(self, name: str, passed: float) -> list[Commit]:
        """The function's own changes that are ahead, if nothing that was stored later depends on them."""
        ahead = self.ahead(name, passed)
        own = [each for each in ahead if each.parent == name and each.kind is Kind.CHANGES]
        if not own or any(each.kind is Kind.FINISHED for each in ahead):
            return []
        later = (each for each in self.all[ahead[0].position :] if each.before != each.after)
        return own if all(each in own or _is_reversal_of(each, name) for each in later) else []

    def rollback_of(self, name: str) -> Commit | None:
        """The rollback that a new run of the function must undo."""
        reversals = [each for each in self._inside.get(name, ()) if _is_reversal_of(each, name)]
        return reversals[-1] if reversals and reversals[-1].kind is Kind.ROLLBACK else None

    def reversals(self, name: str) -> list[tuple[Snapshot, Snapshot]]:
        """The changes from one snapshot to another that undo all that is stored inside the function, newest first."""
        changes: list[tuple[Snapshot, Snapshot]] = []
        for commit in reversed(self._inside.get(name, ())):
            if commit.before == commit.after:
                continue
            if changes and changes[-1][1] == commit.after:
                changes[-1] = changes[-1][0], commit.before
            else:
                changes.append((commit.after, commit.before))
        return changes

    def holder_of_discarded(self, name: str) -> Commit | None:
        """A snapshot that may have the changes of inner checkpoints which a resume from this function has discarded."""
        if name not in self._discarded:
            return None
        inner = (sequence for other, sequence in self._discarded.items() if other.startswith(f"{name}/"))
        start = min(inner, default=self._discarded[name])
        between = (each for each in self.all if start < self._sequences.get(each.name, 0) < self._discarded[name])
        return next((each for each in between if each.before != each.after and each not in self._inside[name]), None)

    def _load(self, entry: Entry) -> None:
        if entry.content.get("discarded"):
            self._discarded[entry.name] = entry.sequence
            return
        self._sequences[entry.name] = entry.sequence
        snapshot = tuple(stored["packs"]) if (stored := entry.content.get("directory")) else None
        if entry.identity and snapshot is None and is_clock(entry.identity):
            return
        if entry.identity:
            kind = Kind.PENDING if entry.is_pending else Kind.FINISHED
            self.add(entry.name, entry.identity.prefix[:-1], kind, snapshot)
        elif snapshot is not None:
            details = entry.content["value"]
            self.add(entry.name, entry.name.rpartition("/")[0], Kind(details["kind"]), snapshot, details)


def is_clock(identity: Identity) -> bool:
    """`ctx.now` has no function of the agent. Its caller keeps the turn, so it is no place in a replay."""
    return identity.base.rpartition(":")[2] == "now" and not identity.notes.code and not identity.notes.is_framework


def _is_reversal_of(commit: Commit, name: str) -> bool:
    return commit.parent == name and commit.kind in (Kind.ROLLBACK, Kind.RERUN)

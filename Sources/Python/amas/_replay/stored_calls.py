"""Turns a step's history into stored calls: the checkpoints, waits and approvals that a replay is expected to reach."""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from .entry import Entry
from .history import History
from .identity import NO_NOTES, Identity, Notes, digest
from .paths import RUN_TIMELINE

# The path of a part of a framework's run is a digest without a number.
_PART_PATH: re.Pattern[str] = re.compile(r"\.[0-9a-f]{10}")
_MESSAGE_WAIT: re.Pattern[str] = re.compile(r"(^|:)\((receive|select)\)")
_WAIT: re.Pattern[str] = re.compile(r"(^|:)\((receive|select|delay|join|decision)\)")


@dataclass(eq=False, slots=True)
class StoredCall:
    name: str
    identity: Identity | None
    sequence: int
    # The level that it belongs to, and its timeline there.
    prefix: str
    timeline: str
    # False if leaving it can repeat no effect, as for a checkpoint that has failed without using its key.
    is_required: bool = False
    is_approval: bool = False
    # True for a wait that may have taken a message.
    is_message: bool = False
    # True for a model turn, a tool or the start of a run.
    is_framework: bool = False
    # True if an error led to it that a replay need not raise again.
    is_unwinding: bool = False
    is_reached: bool = False

    @property
    def notes(self) -> Notes:
        return self.identity.notes if self.identity else NO_NOTES

    def describe(self) -> str:
        kind = "approval" if self.is_approval else "checkpoint"
        site = f" ({self.identity.site})" if self.identity and not self.is_framework else ""
        return f"the stored {kind} {self.name!r}{site}"


class StoredCalls:
    """Leaves out what is nested in a finished checkpoint, because no replay calls that function."""

    def __init__(self, history: History) -> None:
        self.checkpoints: dict[str, StoredCall] = {}
        self.approvals: dict[str, StoredCall] = {}
        self._entries: dict[str, Entry] = history.checkpoints.entries
        self._stored_errors: set[str] = {digest(entry.name) for entry in self._entries.values() if entry.error}
        for entry in self._entries.values():
            self._add_entry(entry)
        for name, request in (history.decisions | history.open_requests).items():
            owner = history.requests.entries.get(name)
            self._add_approval(name, owner.identity if owner else None, request["sequence"])

    def _add_entry(self, entry: Entry) -> None:
        if entry.content.get("discarded") or self._is_in_finished_checkpoint(entry.name, entry.identity):
            return
        stored = self._checkpoint(entry.name)
        stored.is_message = not entry.is_pending and bool(entry.identity and _MESSAGE_WAIT.search(entry.identity.base))
        self._extend(stored, entry.sequence, _is_required(entry))

    def _add_approval(self, name: str, identity: Identity | None, sequence: int) -> None:
        if not self._is_in_finished_checkpoint(name, identity):
            stored = self.approvals[name] = self._new_stored_call(name, identity)
            stored.is_approval = True
            self._extend(stored, sequence, is_required=True)

    def _extend(self, stored: StoredCall, sequence: int, is_required: bool) -> None:
        """An unfinished checkpoint stands for all that is stored inside it, even if it has no entry itself."""
        stored.sequence = max(stored.sequence, sequence)
        stored.is_required |= is_required
        if stored.prefix:
            self._extend(self._checkpoint(stored.prefix[:-1]), sequence, is_required)

    def _checkpoint(self, name: str) -> StoredCall:
        if name not in self.checkpoints:
            entry = self._entries.get(name)
            self.checkpoints[name] = self._new_stored_call(name, entry.identity if entry else None)
        return self.checkpoints[name]

    def _new_stored_call(self, name: str, identity: Identity | None) -> StoredCall:
        if not identity:
            return StoredCall(name, None, 0, prefix=name[: name.rfind("/") + 1], timeline="")
        stored = StoredCall(
            name, identity, 0, identity.prefix, identity.timeline, is_framework=identity.notes.is_framework
        )
        stored.is_unwinding = identity.notes.is_unwinding and identity.notes.error_source not in self._stored_errors
        if _PART_PATH.fullmatch(identity.path):
            stored.timeline = RUN_TIMELINE + self._run_of(identity)
            stored.is_framework = True
        return stored

    def _run_of(self, part: Identity) -> str:
        """A part's name starts with that of its run, whose first checkpoint has its own name as its value."""
        for name in starts_of(part.base, " "):
            entry = self._entries.get(part.prefix + name)
            if entry and entry.content.get("value") == name:
                self._checkpoint(entry.name).is_framework = True
                return name
        return part.base.partition(" ")[0]

    def _is_in_finished_checkpoint(self, name: str, identity: Identity | None) -> bool:
        outer = (self._entries.get(each) for each in starts_of(identity.prefix if identity else name, "/"))
        return any(entry and not entry.is_pending for entry in outer)


def starts_of(text: str, separator: str) -> Iterator[str]:
    """The text before each separator, from the longest."""
    while text := text.rpartition(separator)[0]:
        yield text


def _is_required(entry: Entry) -> bool:
    if not entry.is_pending:
        return not entry.was_abandoned
    return bool(entry.identity and (entry.identity.is_in_doubt or _WAIT.search(entry.identity.base)))

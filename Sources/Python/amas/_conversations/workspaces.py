"""Tells the next turn what the frameworks have changed in workspaces outside of `ctx.directory`.

A turn cannot read the notes of a completed one. So the stored state has a summary of them, which `ctx.state` lacks.
"""

import contextlib
import os
import secrets
import sys
from typing import Any

from .._checkpoints.attempt import Attempt
from .._checkpoints.file_notes import Note, first_loss, has_entries, identity, stored_notes
from .._checkpoints.file_versions import ABSENT, version_of
from .._checkpoints.store import Store
from .._replay.history import ATTACHMENT_PREFIX
from .._transport.endpoints import log
from .._values.encoding import encode
from .._values.stored_state import WORKSPACES
from ..errors import NonRetryableError

# A disk is lost as a whole, so the newest changes are enough.
MOST_PATHS: int = 10
SUMMARY_BYTES: int = 8 << 10
# The topic of the attachment that has the turn's summary.
TOPIC: str = "workspaces"
# An extended attribute of a workspace.
MARK: str = "user.amas.workspace"


class Workspaces:
    """Its methods block."""

    def __init__(self, attempt: Attempt, turn: int, summary: list[Note]) -> None:
        self._attempt: Attempt = attempt
        self._turn: int = turn
        # One note for each root, the most recently used first.
        self.earlier: dict[str, Note] = {note["root"]: note for note in summary}
        # The roots that this attempt has checked and used.
        self.used: set[str] = set()
        # Found before the agent runs, because it may empty a scratch directory or restore the files itself.
        self._intact: set[str] = {note["root"] for note in summary if not attempt.lease.is_dry and not _loss(note)}

    def loss(self, root: str, notes: list[Note]) -> tuple[str, Note] | None:
        """A change of an earlier turn that the disk lacks. `notes` are those of this turn, and match the disk."""
        changes = (change for note in notes if note["is_finished"] for change in note["files"].values())
        if root in self._intact or root not in self.earlier or any(change["after"] != ABSENT for change in changes):
            return None
        return _loss(self.earlier[root])

    def member(self, room_bytes: int) -> dict[str, object]:
        """What to add to the stored state."""
        summary = self._summary()
        while summary and len(encode({WORKSPACES: summary})) > min(room_bytes, SUMMARY_BYTES):
            *summary, dropped = summary
            if not summary:
                log.warning("ctx.state is too large for later turns to check the workspace %s", dropped["root"])
        return {WORKSPACES: summary} if summary else {}

    def _summary(self) -> list[Note]:
        """It depends on the disk, so it is stored for a backtest or another replay, which must leave the same state."""
        with self._attempt.lease.lock:
            entries = self._attempt.history.attachments_of(TOPIC)
        stored: list[Any] = [Store(self._attempt).read_attachment(entry) for entry in entries]
        summary = max(stored, key=lambda each: each["attempt"])["notes"] if stored else list(self.earlier.values())
        if self._attempt.lease.is_dry or (stored and not self.used):
            return list(summary)
        notes = stored_notes(self._attempt)
        roots = dict.fromkeys([*(note["root"] for note in reversed(notes)), *sorted(self.used), *self.earlier])
        merged = (self._merged(root, [note for note in notes if note["root"] == root]) for root in roots)
        if (new := [note for note in merged if note]) != summary:
            value = {"attempt": self._attempt.lease.job["attempt"], "notes": new}
            fields: dict[str, object] = {"name": f"{ATTACHMENT_PREFIX}{TOPIC} {secrets.token_hex(8)}", "value": value}
            # A turn at its checkpoint limit must still complete.
            with contextlib.suppress(NonRetryableError):
                self._attempt.lease.post("checkpoint", fields, "the summary of the workspaces")
        return new

    def _merged(self, root: str, notes: list[Note]) -> Note | None:
        note = self.earlier.get(root)
        for own in notes:
            files = [*own["files"].items(), *(note["files"].items() if note else ())]
            # A copy that has all the work may lack a cache, or have another `.git`.
            files = [(path, change) for path, change in files if not _is_in_hidden_directory(path)] or files
            newest: dict[str, object] = {}
            for path, change in files:
                if len(newest) < MOST_PATHS:
                    newest.setdefault(path, change)
            note = {name: own[name] for name in ("root", "identity", "witnesses")}
            note |= {"turn": self._turn, "files": newest}
        if note and (root in self.used or (not _loss(note) if notes else root in self._intact)):
            return _as_left(note)
        return note


def _as_left(note: Note) -> Note | None:
    """For a disk that has had all changes. The agent's own code may have changed or removed the files since."""
    root = note["root"]
    files = {}
    for path, change in note["files"].items():
        version = version_of(os.path.join(root, path))
        if version == change["after"] or version not in (ABSENT, change["before"]):
            files[path] = change | {"after": version}
    return note | {"files": files, "mark": _mark(root, creates=True)} if files and has_entries(root) else None


def _loss(note: Note) -> tuple[str, Note] | None:
    """Days may pass between turns. In the very same directory, a user or another task may have changed anything."""
    if note.get("mark") and note["mark"] == _mark(note["root"]):
        return None
    return first_loss(note["root"], [note | {"is_finished": True}])


def _mark(root: str, creates: bool = False) -> str | None:
    """A new disk may have the same inode, and a copy the same attribute. None if the file system has no attributes."""
    if sys.platform == "linux":
        with contextlib.suppress(OSError):
            if creates and MARK not in os.listxattr(root):
                os.setxattr(root, MARK, secrets.token_bytes(8), os.XATTR_CREATE)
            return f"{identity(root)} {os.getxattr(root, MARK).hex()}"
    return None


def _is_in_hidden_directory(path: str) -> bool:
    return any(name.startswith(".") or name == "__pycache__" for name in path.split(os.sep)[:-1])

"""Compares a disk with the notes of what checkpoints have changed in a framework's workspace. All of it blocks."""

import contextlib
import os
from typing import Any

from .attempt import Attempt
from .file_versions import ABSENT, version_of
from .store import Store

TOPIC: str = "outside files"
Note = dict[str, Any]


def stored_notes(attempt: Attempt) -> list[Note]:
    """Oldest first."""
    with attempt.lease.lock:
        entries = attempt.history.attachments_of(TOPIC)
    notes: list[Note] = []
    for entry in entries:
        note: Any = Store(attempt).read_attachment(entry)
        checkpoint = attempt.history.checkpoints.entries.get(note["checkpoint"])
        notes.append(note | {"is_finished": bool(checkpoint and not checkpoint.is_pending)})
    return sorted(notes, key=lambda note: note["order"])


def first_loss(root: str, notes: list[Note]) -> tuple[str, Note] | None:
    """A path that lacks a finished change, and the note of that change."""
    by_path: dict[str, list[Note]] = {}
    for note in notes:
        for path in note["files"]:
            by_path.setdefault(path, []).append(note)
    # A later tool may have changed the witnesses of an earlier note.
    is_same_disk = bool(notes) and _is_same_disk(root, notes[-1])
    for path in sorted(by_path):
        if lost := _lost_change(root, path, by_path[path], is_same_disk):
            return path, lost
    return None


def _lost_change(root: str, path: str, notes: list[Note], is_same_disk: bool) -> Note | None:
    """The last note of a finished checkpoint, unless the disk has that version of the file or a later one."""
    finished = [index for index, note in enumerate(notes) if note["is_finished"]]
    if not finished:
        return None
    last = notes[finished[-1]]
    file = os.path.join(root, path)
    version = version_of(file)
    if any(version == note["files"][path]["after"] for note in notes[finished[-1] :]):
        return None
    if version == ABSENT or any(version == note["files"][path]["before"] for note in notes):
        return last
    # An interrupted tool or another program may have changed it since, but only on the same disk.
    with contextlib.suppress(OSError):
        is_newer = os.lstat(file).st_ctime >= last["files"][path]["changed_at"]
        if is_newer and is_same_disk:
            return None
    return last


def _is_same_disk(root: str, note: Note) -> bool:
    """A new checkout may get the inode of the old one, but not the change times of its files."""
    witnesses = note["witnesses"]
    has_witness = any(change_time(root, path) == changed for path, changed in witnesses.items())
    return identity(root) == note["identity"] and (has_witness or not witnesses)


def change_time(root: str, path: str) -> str | None:
    with contextlib.suppress(OSError):
        return str(os.lstat(os.path.join(root, path)).st_ctime_ns)
    return None


def has_entries(root: str) -> bool:
    with contextlib.suppress(OSError), os.scandir(root) as entries:
        return any(entries)
    return False


def identity(root: str) -> str | None:
    """The machines that mount a disk agree on its inodes, but not on its device number."""
    with contextlib.suppress(OSError):
        return str(os.stat(root).st_ino)
    return None

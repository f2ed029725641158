"""Fails a replay that lacks the changes which its finished tools have made outside of `ctx.directory`.

Such a directory works if all workers share it. So a checkpoint stores a note with the versions of the files that it has
changed, and a later attempt compares them with its disk.
"""

import contextlib
import functools
import os
from collections import defaultdict
from collections.abc import AsyncIterator, Iterator
from pathlib import Path
from typing import Any
from weakref import WeakKeyDictionary, WeakSet

from .._checkpoints.attempt import Attempt, attempt_of
from .._checkpoints.store import Store
from .._replay.current import current_branch
from .._replay.tree import Call
from ..checkpoint import FrameworkCheckpoint
from ..context import current
from ..errors import NonRetryableError
from ._file_versions import ABSENT, Scan, Scanner, version_of

TOPIC: str = "outside files"
# For each note. A command may install thousands of files.
MOST_NEW_PATHS: int = 200
# Unchanged files by which a later attempt recognizes the disk.
WITNESSES: int = 3
Note = dict[str, Any]

# For each root that an attempt has checked.
_scanners: WeakKeyDictionary[Attempt, dict[str, Scanner]] = WeakKeyDictionary()
_watched: WeakSet[Attempt] = WeakSet()


def watch_own_checkpoints(remedy: str) -> None:
    """The agent's own checkpoints may use the files after the last tool, for example to push them."""
    if not (branch := current_branch()) or (attempt := attempt_of(branch)).lease.is_dry:
        return
    with attempt.lease.lock:
        if attempt in _watched:
            return
        _watched.add(attempt)
        enclosing = attempt.around_function
        stored_roots = functools.cache(lambda: {note["root"] for note in _stored_notes(attempt)})

        @contextlib.contextmanager
        def around_function(call: Call) -> Iterator[None]:
            with enclosing(call), contextlib.ExitStack() as uses:
                if call.has_key and not isinstance(call.options, FrameworkCheckpoint):
                    # A scratch directory may be gone or empty once its run has ended.
                    for root in filter(_has_entries, stored_roots() | _scanners.get(attempt, {}).keys()):
                        uses.enter_context(OutsideFiles(root, remedy).using_noted_files(call))
                yield

        attempt.around_function = around_function


class OutsideFiles:
    """One use of a framework's directory. `remedy` says what to pass to the framework instead."""

    def __init__(self, root: str | os.PathLike[str], remedy: str) -> None:
        self._root: str = os.fspath(root)
        self._remedy: str = remedy
        self._before: Scan = {}

    @contextlib.contextmanager
    def using(self, may_write: bool) -> Iterator[None]:
        call = self._call()
        if call:
            self._begin(call, may_write)
        try:
            yield
        finally:
            if call and may_write:
                self._note(call)

    @contextlib.asynccontextmanager
    async def using_async(self) -> AsyncIterator[None]:
        if not (call := self._call()):
            yield
            return
        in_thread = current()._steps.in_thread
        await in_thread(call, self._begin, call, True)
        try:
            yield
        except Exception:
            await in_thread(call, self._note, call)
            raise
        await in_thread(call, self._note, call)

    @contextlib.contextmanager
    def using_noted_files(self, call: Call) -> Iterator[None]:
        """For a function that may have nothing to do with the directory. It costs no walk through it."""
        self._begin(call, may_write=False)
        try:
            yield
        finally:
            self._note(call, only_noted=True)

    def _call(self) -> Call | None:
        """The running checkpoint, if the directory needs a check."""
        if not (branch := current_branch()) or (attempt := attempt_of(branch)).lease.is_dry:
            return None
        if attempt.directory and Path(self._root).resolve().is_relative_to(attempt.directory.path.resolve()):
            return None
        return branch.level.call

    def _begin(self, call: Call, may_write: bool) -> None:
        scanners = _scanners.setdefault(attempt_of(call.branch), {})
        if self._root not in scanners:
            scanners.setdefault(self._root, Scanner(self._root, noted=self._check(call)))
        if may_write:
            self._before = scanners[self._root].scan()[1]

    def _check(self, call: Call) -> dict[str, str]:
        """Returns the version of each path that has a note."""
        attempt = attempt_of(call.branch)
        by_path: defaultdict[str, list[Note]] = defaultdict(list)
        all_notes = self._notes(attempt, call.branch.enclosing_run())
        # A later tool may have changed the witnesses of an earlier note.
        is_same_disk = bool(all_notes) and self._is_same_disk(all_notes[-1])
        for note in all_notes:
            for path in note["files"]:
                by_path[path].append(note)
        for path, notes in sorted(by_path.items()):
            if lost := self._lost_change(path, notes, is_same_disk):
                # This may be a thread beside the function, and the suspension must not wait for that.
                call.is_spoiled = True
                attempt.suspend(
                    NonRetryableError(
                        f"the workspace {self._root} lacks changes that the finished checkpoint {lost['checkpoint']!r} "
                        f"has made to files, such as {path!r}. Resume the task on a worker that has them, or from that "
                        "checkpoint. To keep files with the task, register the agent with directory=True, and "
                        f"{self._remedy}."
                    )
                )
        return {path: version_of(os.path.join(self._root, path)) for path in by_path}

    def _notes(self, attempt: Attempt, run: str) -> list[Note]:
        """Oldest first. A run may have another root in each attempt, such as a temporary directory."""
        notes = _stored_notes(attempt)
        return [note for note in notes if note["root"] == self._root] or [note for note in notes if note["run"] == run]

    def _lost_change(self, path: str, notes: list[Note], is_same_disk: bool) -> Note | None:
        """The last note of a finished checkpoint, unless the disk has that version of the file or a later one."""
        finished = [index for index, note in enumerate(notes) if note["is_finished"]]
        if not finished:
            return None
        last = notes[finished[-1]]
        file = os.path.join(self._root, path)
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

    def _is_same_disk(self, note: Note) -> bool:
        """A new checkout may get the inode of the old one, but not the change times of its files."""
        witnesses = note["witnesses"]
        has_witness = any(self._change_time(path) == changed for path, changed in witnesses.items())
        return _identity(self._root) == note["identity"] and (has_witness or not witnesses)

    def _change_time(self, path: str) -> str | None:
        with contextlib.suppress(OSError):
            return str(os.lstat(os.path.join(self._root, path)).st_ctime_ns)
        return None

    def _note(self, call: Call, only_noted: bool = False) -> None:
        attempt = attempt_of(call.branch)
        scanner = _scanners[attempt][self._root]
        with scanner.lock:
            number, after = scanner.scan(only_noted)
            if only_noted:
                self._before = after
            files = self._changes(scanner.noted, after)
            scanner.noted.update((path, change["after"]) for path, change in files.items())
            witnesses = scanner.oldest_other_paths(WITNESSES) if files else []
        if files:
            note = {
                "root": self._root,
                "identity": _identity(self._root),
                "witnesses": {path: changed for path in witnesses if (changed := self._change_time(path))},
                "run": call.branch.enclosing_run(),
                "checkpoint": call.name,
                # Parallel checkpoints may be stored in another order than that of their scans.
                "order": [attempt.lease.job["attempt"], number],
                "files": files,
            }
            call.attachments += ((TOPIC, note),)

    def _changes(self, noted: dict[str, str], after: Scan) -> dict[str, dict[str, Any]]:
        """Includes noted files that other work has changed, such as the temporary file of a parallel tool."""
        changes: dict[str, dict[str, Any]] = {}
        touched = {path for path in self._before.keys() | after.keys() if self._before.get(path) is not after.get(path)}
        added = sorted(touched - noted.keys(), key=lambda path: (path.count(os.sep), path))
        new_paths = 0
        for path in [*noted, *added]:
            old, new = self._before.get(path), after.get(path)
            previous = old.version if old else ABSENT
            version = new.version if new else version_of(os.path.join(self._root, path))
            before = noted.get(path, previous) if previous == version else previous
            if before != version:
                changes[path] = {"before": before, "after": version, "changed_at": new.changed_seconds if new else 0}
                new_paths += path not in noted
                if new_paths == MOST_NEW_PATHS:
                    break
        return changes


def _stored_notes(attempt: Attempt) -> list[Note]:
    with attempt.lease.lock:
        entries = attempt.history.attachments_of(TOPIC)
    notes: list[Note] = []
    for entry in entries:
        note: Any = Store(attempt).read_attachment(entry)
        checkpoint = attempt.history.checkpoints.entries.get(note["checkpoint"])
        notes.append(note | {"is_finished": bool(checkpoint and not checkpoint.is_pending)})
    return sorted(notes, key=lambda note: note["order"])


def _has_entries(root: str) -> bool:
    with contextlib.suppress(OSError), os.scandir(root) as entries:
        return any(entries)
    return False


def _identity(root: str) -> str | None:
    """The machines that mount a disk agree on its inodes, but not on its device number."""
    with contextlib.suppress(OSError):
        return str(os.stat(root).st_ino)
    return None

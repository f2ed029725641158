"""Fails a replay that lacks the files which its finished tools have written outside of `ctx.directory`.

Such a directory works if all workers share it. So a checkpoint stores the names of some files that it has changed, and
a later attempt fails only if it finds none of them.
"""

import contextlib
import itertools
import os
import time
from collections.abc import AsyncIterator, Iterator
from pathlib import Path
from typing import Any
from weakref import WeakKeyDictionary

from .._checkpoints.attempt import Attempt, attempt_of
from .._checkpoints.store import Store
from .._replay.current import current_branch
from .._replay.tree import Call
from ..context import current
from ..errors import NonRetryableError

TOPIC: str = "outside files"
MOST_WITNESSES: int = 20
# The directory may be as large as a home directory.
MOST_SCANNED: int = 10_000
# The times of files lag the clock.
TICK_SECONDS: float = 0.02
# The modification time of each file, by its relative path.
Witnesses = dict[str, int]

# For each root that an attempt has checked.
_witnesses: WeakKeyDictionary[Attempt, dict[str, Witnesses]] = WeakKeyDictionary()


class OutsideFiles:
    """One use of a framework's directory. `remedy` says what to pass to the framework instead."""

    def __init__(self, root: str | os.PathLike[str], remedy: str) -> None:
        self._root: str = os.fspath(root)
        self._remedy: str = remedy
        self._started: float = 0

    @contextlib.contextmanager
    def using(self, may_write: bool) -> Iterator[None]:
        call = self._call()
        if call:
            self._check(call)
        yield
        if call and may_write:
            self._note(call)

    @contextlib.asynccontextmanager
    async def using_async(self) -> AsyncIterator[None]:
        call = self._call()
        if call:
            await current()._steps.in_thread(call, self._check, call)
        yield
        if call:
            await current()._steps.in_thread(call, self._note, call)

    def _call(self) -> Call | None:
        """The running checkpoint, if the directory needs a check."""
        if not (branch := current_branch()) or (attempt := attempt_of(branch)).lease.is_dry:
            return None
        if attempt.directory and Path(self._root).resolve().is_relative_to(attempt.directory.path.resolve()):
            return None
        return branch.level.call

    def _check(self, call: Call) -> None:
        self._started = time.time() - TICK_SECONDS
        attempt = attempt_of(call.branch)
        known = _witnesses.setdefault(attempt, {})
        if self._root in known:
            return
        note = self._last_note(attempt, call.branch.enclosing_run())
        if note and note["files"] and not self._has_any(note["files"]):
            # This may be a thread beside the function, and the suspension must not wait for that.
            call.is_spoiled = True
            attempt.suspend(
                NonRetryableError(
                    f"the workspace {self._root} lacks the files that the finished checkpoint {note['checkpoint']!r} "
                    f"has written, such as {min(note['files'])!r}. Resume the task on a worker that has them. "
                    f"To keep files with the task, register the agent with directory=True, and {self._remedy}."
                )
            )
        known.setdefault(self._root, note["files"] if note else {})

    def _last_note(self, attempt: Attempt, run: str) -> dict[str, Any] | None:
        """A run may have another root in each attempt, such as a temporary directory."""
        with attempt.lease.lock:
            entries = sorted(attempt.history.attachments_of(TOPIC), key=lambda entry: -entry.sequence)
        for entry in entries:
            note: Any = Store(attempt).read_attachment(entry)
            checkpoint = attempt.history.checkpoints.entries.get(note["checkpoint"])
            if checkpoint and not checkpoint.is_pending and (note["root"] == self._root or note["run"] == run):
                return dict(note)
        return None

    def _note(self, call: Call) -> None:
        known = _witnesses[attempt_of(call.branch)]
        if self._has_any(known[self._root]):
            return
        files = dict(itertools.islice(self._changed_files(), MOST_WITNESSES))
        if files != known[self._root]:
            known[self._root] = files
            note = {"root": self._root, "run": call.branch.enclosing_run(), "checkpoint": call.name, "files": files}
            call.attachments += ((TOPIC, note),)

    def _has_any(self, files: Witnesses) -> bool:
        for path, modified in files.items():
            with contextlib.suppress(OSError):
                if os.lstat(os.path.join(self._root, path)).st_mtime >= modified:
                    return True
        return False

    def _changed_files(self) -> Iterator[tuple[str, int]]:
        paths = (os.path.join(parent, name) for parent, _, names in os.walk(self._root) for name in names)
        for path in itertools.islice(paths, MOST_SCANNED):
            with contextlib.suppress(OSError):
                if (status := os.lstat(path)).st_ctime >= self._started and path.isprintable():
                    yield os.path.relpath(path, self._root), int(status.st_mtime)

"""Fails a replay that lacks the changes which its finished tools have made outside of `ctx.directory`.

Such a directory works if all workers share it. So a checkpoint stores a note with the versions of the files that it has
changed, and a later attempt or turn compares them with its disk.
"""

import contextlib
import functools
import os
from collections.abc import AsyncIterator, Iterator
from pathlib import Path
from typing import Any
from weakref import WeakKeyDictionary, WeakSet

from .._checkpoints.attempt import Attempt, attempt_of
from .._checkpoints.file_notes import TOPIC, Note, change_time, first_loss, has_entries, identity, stored_notes
from .._checkpoints.file_versions import ABSENT, Scan, Scanner, version_of
from .._conversations.workspaces import Workspaces
from .._replay.current import current_branch
from .._replay.tree import Call
from .._values.stored_state import WORKSPACES
from ..checkpoint import FrameworkCheckpoint
from ..context import Context, current
from ..errors import NonRetryableError

# For each note. A command may install thousands of files.
MOST_NEW_PATHS: int = 200
# Unchanged files by which a later attempt recognizes the disk.
WITNESSES: int = 3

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
        # An agent that has moved to `ctx.directory` no longer needs the workspaces of its earlier turns.
        earlier_roots = set(turns.earlier if (turns := _turns(attempt)) and not attempt.directory else ())
        stored_roots = functools.cache(lambda: {note["root"] for note in stored_notes(attempt)} | earlier_roots)

        @contextlib.contextmanager
        def around_function(call: Call) -> Iterator[None]:
            with enclosing(call), contextlib.ExitStack() as uses:
                if call.has_key and not isinstance(call.options, FrameworkCheckpoint):
                    # A scratch directory may be gone or empty once its run has ended.
                    for root in filter(has_entries, stored_roots() | _scanners.get(attempt, {}).keys()):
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
        notes = self._notes(attempt, call.branch.enclosing_run())
        turns = _turns(attempt)
        if loss := first_loss(self._root, notes) or (turns and turns.loss(self._root, notes)):
            # This may be a thread beside the function, and the suspension must not wait for that.
            call.is_spoiled = True
            attempt.suspend(self._error(*loss))
        if turns:
            turns.used.add(self._root)
        paths = dict.fromkeys(path for note in notes for path in note["files"])
        return {path: version_of(os.path.join(self._root, path)) for path in paths}

    def _error(self, path: str, note: Note) -> NonRetryableError:
        if "checkpoint" in note:
            author = f"the finished checkpoint {note['checkpoint']!r}"
            otherwise = "from that checkpoint"
        else:
            author = f"turn {note['turn']} or an earlier one"
            otherwise = (
                f"remove {WORKSPACES!r} from the conversation's state to go on without them. A scratch directory "
                "needs a new path in each turn"
            )
        return NonRetryableError(
            f"the workspace {self._root} lacks changes that {author} has made to files, such as {path!r}. Resume the "
            f"task on a worker that has them, or {otherwise}. To keep files with the task, register the agent with "
            f"directory=True, and {self._remedy}."
        )

    def _notes(self, attempt: Attempt, run: str) -> list[Note]:
        """Oldest first. A run may have another root in each attempt, such as a temporary directory."""
        notes = stored_notes(attempt)
        return [note for note in notes if note["root"] == self._root] or [note for note in notes if note["run"] == run]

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
                "identity": identity(self._root),
                "witnesses": {path: changed for path in witnesses if (changed := change_time(self._root, path))},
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


def _turns(attempt: Attempt) -> Workspaces | None:
    context = attempt.context
    return context._turn.workspaces if isinstance(context, Context) and context._turn else None

"""Keeps the directory of one attempt in step with its checkpoints. `calls.py` says when each method is called."""

import contextlib
import math
import secrets
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from pathlib import Path
from typing import Any, NoReturn, Protocol

from ..._replay.current import Inside, is_on_event_loop
from ..._replay.history import DIRECTORY_PREFIX, History
from ..._replay.tree import Call
from ..._transport.lease import Lease
from ..._values.encoding import encode
from ...errors import Error, NonRetryableError
from .commits import Commits, Kind, is_clock
from .location import Location
from .options import Directory
from .trees import FILES, HOME, DirectoryError, Snapshot
from .turn import Frame, Turn
from .working_copy import SHOWN_PATHS, WorkingCopy

# What the journal shows of a checkpoint's changes.
MOST_LISTED_PATHS: int = 50
LISTED_BYTES: int = 2_048
READER_POLL_SECONDS: float = 0.01
BLOCKED_LOOP: str = "a checkpoint would block the event loop until another has finished; use await ctx.astep(...)"


class Owner(Protocol):
    """What the directory needs from its attempt."""

    lease: Lease
    history: History

    def suspend(self, suspension: BaseException) -> NoReturn: ...


class DurableDirectory:
    """Methods block only where noted. A failure of the disk or the store suspends the attempt."""

    def __init__(self, attempt: Owner, options: Directory, key: str, base: Snapshot) -> None:
        self.lease: Lease = attempt.lease
        self._attempt: Owner = attempt
        self._location: Location = Location(f"backtest-{secrets.token_hex(8)}" if self.lease.is_backtest else key)
        self.path: Path = Path(self._location.path, FILES)
        # Stored like the directory, for the state of a program that an adapter runs.
        self.home: Path = Path(self._location.path, HOME)
        # A backtest has another path, and must find the records of the calls that have it as an argument.
        self.lease.volatile_texts |= {str(self.path), f"{Location(key).path}/{FILES}"}
        self.is_checked: bool = self.lease.transport.checks_directories and not self.lease.is_dry
        self._copy: WorkingCopy = WorkingCopy(self.lease, self._location, options)
        self._commits: Commits = Commits(base, attempt.history)
        self._turn: Turn = Turn()
        self._frames: dict[Call, Frame] = {}
        # The snapshots that are being stored with the values of these calls.
        self._storing: dict[Call, Snapshot] = {}
        # In a backtest: the position of the last commit whose record it has used.
        self._reused: int = -1
        # Held while the package works on the disk. The attempt's lock may be taken inside it.
        self._disk_lock: threading.RLock = threading.RLock()
        self._is_closed: bool = False

    def open(self) -> None:
        """Blocks. The packs are read only when a function is about to run."""
        if self.lease.is_backtest or not self.lease.is_dry:
            with self._working():
                self._location.claim(self.lease)

    def exclude_from_home(self, *patterns: str) -> None:
        """For an adapter, before its checkpoint. The patterns are those of `Directory.exclude`."""
        self._copy.exclusions.add(HOME, patterns)

    def change_of_turn(self) -> dict[str, object]:
        """A member of the completion's `conversation`."""
        with self.lease.lock:
            return {} if self._head == self._commits.base else {"directory": list(self._head)}

    def begin(self, call: Call) -> Frame:
        """Registers a try of the call's function."""
        with self.lease.lock:
            is_effect = call.has_key and not call.is_read_only and not call.recorded_as.is_model_turn
            if is_effect and call.branch.is_in_race:
                self._refuse_race(f"checkpoint {call.name!r} is inside a race; give it read_only=True")
            is_writer = not self.lease.is_backtest and (is_effect or self._commits.has_changes_inside(call.name))
            frame = self._frames[call] = Frame(call, is_writer)
            return frame

    def request(self, frame: Frame) -> Future[None] | None:
        """Asks for the turn. `enter` must follow once the future is done."""
        with self.lease.lock:
            self.lease.check()
            return self._turn.request(frame)

    def is_ready(self, frame: Frame) -> bool:
        """Whether `enter` has nothing to do."""
        with self.lease.lock:
            self.lease.check()
            return self._turn.holder is not frame or self._turn.writer is frame

    def enter(self, frame: Frame) -> None:
        """Blocks until the disk has what the function must see."""
        with self._working():
            if self.is_ready(frame):
                return
            self._check_unchanged()
            if frame.is_writer and not frame.has_ended:
                self._prepare_rerun(frame.call)
            with self.lease.lock:
                ahead = self._commits.ahead(frame.call.name, frame.passed) if frame.is_writer else []
            self._show(ahead[0].before if ahead and not frame.has_ended else self._head)
            with self.lease.lock:
                if self._turn.holder is frame and frame.is_writer:
                    self._turn.writer = frame
                elif self._turn.holder is frame:
                    self._turn.leave(frame)
                    self._turn.readers.add(frame)

    def open_call(self, call: Call) -> Frame | None:
        """Returns the running function that makes the call, which must then `hand_over`."""
        with self.lease.lock:
            outer = call.branch.level.call
            frame = self._frames.get(outer) if outer else None
            if not frame or frame.has_ended:
                return None
            frame.open_calls += 1
            return frame

    def hand_over(self, frame: Frame, call: Call, before_storing: Callable[[Call], None]) -> None:
        """Stores or drops the function's changes, and gives up its turn. Blocks for a writer."""
        with self._working() if frame.is_writer else contextlib.nullcontext():
            if frame.is_writer:
                self._settle_changes(frame, call, before_storing)
            with self.lease.lock:
                if not frame.has_ended:
                    self._turn.leave(frame)

    def close_call(self, frame: Frame | None, call: Call) -> bool:
        """Returns whether the function that has made the call needs its turn again."""
        with self.lease.lock:
            is_replay = bool(call.entry and not call.entry.is_pending)
            commit = self._commits.by_name.get(call.name) if is_replay else None
            if commit and self.lease.is_backtest:
                self._reused = max(self._reused, commit.position)
                self._publish()
            if not frame:
                return False
            frame.advance(commit.position if commit else math.inf)
            frame.open_calls -= 1
            return not (frame.open_calls or frame.has_ended or self.lease.ended.is_set())

    def end(self, call: Call, has_returned: bool) -> Frame | None:
        """The function has ended. Returns its frame if the turn is needed to store the outcome."""
        with self.lease.lock:
            if not (frame := self._frames.get(call)):
                frame = self._frames[call] = Frame(call, is_writer=False)
            frame.has_ended = True
            if frame is self._turn.writer:
                return None
            self._turn.leave(frame)
            frame.advance()
            has_inner_changes = not self.lease.is_backtest and self._commits.has_changes_inside(call.name)
            frame.is_writer = frame.is_writer if has_returned else has_inner_changes
            if self.is_checked and not self._turn.holder:
                # A read-only function must be checked before its outcome is stored.
                self._turn.holder = frame
            return frame if not call.is_spoiled and (frame.is_writer or self._turn.holder is frame) else None

    def writes(self, call: Call) -> bool:
        return self._turn.writer is not None and self._turn.writer.call is call

    def fields_for_value(self, call: Call) -> dict[str, object]:
        """Blocks. Returns the members of the request that stores the value of a function that `writes`."""
        with self._working():
            if (snapshot := self._capture(self._frames[call])) == self._head:
                return {}
            self._storing[call] = snapshot
            return {"directory": self._description(snapshot)}

    def note_stored(self, call: Call, has_value: bool) -> None:
        with self.lease.lock:
            snapshot = self._storing.pop(call, None) if has_value else None
            if snapshot is not None or not is_clock(call.identity):
                self._commits.add(call.name, call.identity.prefix[:-1], Kind.FINISHED, snapshot)
            if has_value and self.writes(call):
                self._publish()
                self._turn.leave(self._frames[call])

    def roll_back(self, call: Call) -> None:
        """Blocks. Undoes the changes of a function that has raised, and those that are stored inside it."""
        if not self.writes(call):
            return
        with self._working():
            with self.lease.lock:
                self._copy.snapshot = None
                reversals = [] if self._commits.rollback_of(call.name) else self._commits.reversals(call.name)
            if reversals:
                self._transfer(reversals)
                self._store(call, Kind.ROLLBACK, {})
            self._show(self._head)
            with self.lease.lock:
                self._turn.leave(self._frames[call])

    def release(self, call: Call) -> None:
        """Ends a try. Changes that it has not stored are dropped before the next function runs."""
        with self.lease.lock:
            self._storing.pop(call, None)
            if not (frame := self._frames.pop(call, None)):
                return
            frame.has_ended = True
            if frame is self._turn.writer:
                self._copy.snapshot = None
                self._publish()
            self._turn.leave(frame)
            if self._is_closed and not self._frames:
                with Inside(None):
                    threading.Thread(target=self._remove, name="amas-directory", daemon=True).start()

    def check(self) -> None:
        """Blocks if it `is_checked`."""
        if self.is_checked:
            with self._working():
                if not self._turn.holder:
                    self._check_unchanged()

    def stop(self) -> None:
        """The lease has ended, so that no function may go on."""
        with self.lease.lock:
            self._turn.wake_all()
        self._location.stop_processes()

    def close(self) -> None:
        """Blocks. A function that still runs keeps the path from the next attempt on this machine."""
        with self.lease.lock:
            was_closed = self._is_closed
            self._is_closed = True
            is_used = bool(self._frames)
        if is_used:
            self.stop()
        elif not was_closed:
            self._remove()

    @property
    def _head(self) -> Snapshot:
        if not self.lease.is_backtest:
            return self._commits.head
        return self._commits.all[self._reused].after if self._reused >= 0 else self._commits.base

    @contextlib.contextmanager
    def _working(self) -> Iterator[None]:
        with self._disk_lock:
            try:
                self.lease.check()
                yield
            except (DirectoryError, NonRetryableError) as error:
                self._attempt.suspend(NonRetryableError(f"ctx.directory: {error}"))
            except (OSError, Error) as error:
                self._attempt.suspend(Error(f"ctx.directory: {error}"))

    def _remove(self) -> None:
        with self._disk_lock:
            self._location.release()

    def _publish(self) -> None:
        with self.lease.lock:
            self._turn.set_readable(self._copy.snapshot == self._head)

    def _show(self, snapshot: Snapshot) -> None:
        if snapshot != self._copy.snapshot:
            with self.lease.lock:
                self._turn.set_readable(False)
            # A reader must not lose what its branch has been given.
            while snapshot != self._head and self._turn.readers and not self.lease.is_backtest:
                if is_on_event_loop():
                    raise DirectoryError(BLOCKED_LOOP)
                self.lease.ended.wait(READER_POLL_SECONDS)
                self.lease.check()
            self._copy.checkout(snapshot)
        self._publish()

    def _check_unchanged(self) -> None:
        if self.is_checked and self._copy.snapshot is not None:
            changed = _visible(self._copy.changed_paths())
            if changed:
                raise DirectoryError(
                    f"{_listed(changed)} changed outside a checkpoint, in a read_only one, or while the function had "
                    "an unfinished inner call. A replay would lack that change; make it in a checkpoint of its own."
                )

    def _prepare_rerun(self, call: Call) -> None:
        with self.lease.lock:
            rollback = self._commits.rollback_of(call.name)
            holder = self._commits.holder_of_discarded(call.name)
        if holder:
            raise DirectoryError(
                f"checkpoint {holder.name!r} was stored while {call.name!r} ran, and its snapshot may have changes "
                f"that the resume has discarded. Resume the task from {holder.name!r} or an earlier checkpoint."
            )
        if rollback:
            _check_conflicts(call, self._transfer([(rollback.after, rollback.before)]))
            self._store(call, Kind.RERUN, {})

    def _transfer(self, changes: list[tuple[Snapshot, Snapshot]]) -> list[str]:
        """Makes the changes to the head on the disk, and returns the conflicts."""
        with self.lease.lock:
            self._turn.set_readable(False)
        if len(changes) == 1 and changes[0][0] == self._head:
            self._copy.checkout(changes[0][1])
            return []
        return self._copy.transfer(changes, self._head)

    def _settle_changes(self, frame: Frame, call: Call, before_storing: Callable[[Call], None]) -> None:
        name = frame.call.name
        has_turn = frame is self._turn.writer and not frame.has_ended
        with self.lease.lock:
            is_replay = bool(call.entry and not call.entry.is_pending)
            stored = self._commits.changes_before(name, frame.passed, call.name)
            if not (stored or is_replay) and frame.call.level and frame.call.level.is_parallel:
                # Another branch may have made the first call in the earlier run.
                stored = self._commits.changes_before(name, frame.passed)
            if has_turn and not is_replay and self._commits.replaceable(name, frame.passed):
                stored = None
        if stored:
            frame.advance(stored.position)
        if not has_turn:
            return
        if stored or is_replay:
            # The function has repeated changes that are already stored.
            self._copy.snapshot = None
            self._publish()
        else:
            self._store_changes(frame, {"call": call.name}, lambda: before_storing(call))

    def _store_changes(self, frame: Frame, details: dict[str, Any], before_storing: Callable[[], None]) -> None:
        with self.lease.lock:
            replaced = [commit.name for commit in self._commits.replaceable(frame.call.name, frame.passed)]
        if self._capture(frame) != self._head or replaced:
            before_storing()
            self._store(frame.call, Kind.CHANGES, details | ({"replaces": replaced} if replaced else {}))
            frame.advance()

    def _capture(self, frame: Frame) -> Snapshot:
        """Returns the head with the function's changes."""
        call = frame.call
        seen = self._copy.snapshot
        own = self._copy.capture()
        if own != seen and call.level and any(branch.is_contestant for branch in call.level.branches.values()):
            self._refuse_race(f"a contestant of {call.name!r} has changed it")
        with self.lease.lock:
            if seen == self._head or self._commits.replaceable(call.name, frame.passed):
                return own
        if seen is None or own == seen:
            return self._head
        # The function has left the path of its earlier run.
        _check_conflicts(call, self._transfer([(seen, own)]))
        return self._copy.capture()

    def _store(self, call: Call, kind: Kind, details: dict[str, Any]) -> None:
        """Stores the snapshot of the disk in a checkpoint inside the call's, which no call is matched with."""
        snapshot = self._copy.snapshot
        assert snapshot is not None
        name = f"{call.name}/{DIRECTORY_PREFIX}{secrets.token_hex(4)}"
        fields: dict[str, object] = {"name": name, "call": DIRECTORY_PREFIX, "directory": self._description(snapshot)}
        self.lease.post("checkpoint", fields, f"checkpoint {name!r}", ("value", encode({"kind": kind.value} | details)))
        with self.lease.lock:
            self._commits.add(name, call.name, kind, snapshot, details)
            self._publish()

    def _description(self, snapshot: Snapshot) -> dict[str, object]:
        changed = _visible(self._copy.paths_between(self._head, snapshot))
        listed = [
            path.encode(errors="surrogateescape").decode(errors="replace") for path in changed[:MOST_LISTED_PATHS]
        ]
        while sum(len(path.encode()) for path in listed) > LISTED_BYTES:
            listed.pop()
        return {"packs": list(snapshot), "changed": listed, "changed_count": len(changed)}

    def _refuse_race(self, problem: str) -> NoReturn:
        self._attempt.suspend(NonRetryableError(f"ctx.directory cannot roll back the loser of a race, and {problem}"))


def _visible(paths: list[str]) -> list[str]:
    return [path.removeprefix(f"{FILES}/") for path in paths if path.startswith(f"{FILES}/")]


def _listed(paths: list[str]) -> str:
    return ", ".join(map(repr, paths[:SHOWN_PATHS])) + (" and more" if len(paths) > SHOWN_PATHS else "")


def _check_conflicts(call: Call, conflicts: list[str]) -> None:
    if conflicts:
        raise DirectoryError(
            f"checkpoint {call.name!r} runs again, but {_listed(_visible(conflicts) or conflicts)} has also been "
            "changed since its earlier run. Resume the task from an earlier checkpoint."
        )

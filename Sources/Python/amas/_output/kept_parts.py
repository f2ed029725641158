"""The parts of a stream that earlier runs have ended, and whether a replay of concurrent branches agrees with them.

A part is known by its place in its branch. Branches that share a queue or have random arguments put their items in
other places in a replay. That is harmless if the stream has all the items of their fork, which an empty part records.
Otherwise each part's digest shows it, and the step fails.
"""

import hashlib
from collections import defaultdict
from dataclasses import dataclass, field
from typing import NamedTuple

from .._replay.identity import digest
from .._replay.tree import Branch, Call, Fork, Level
from ..errors import NonRetryableError

# The note of a part that no concurrent branch can affect.
SEQUENTIAL: str = "sequential"
# Starts the note of the empty part that says how many parts a finished fork has.
COMPLETE: str = "complete"
# These start the note of a part of a concurrent branch, and of sequential code that runs beside one.
INSIDE: str = "inside"
BESIDE: str = "beside"


class _Note(NamedTuple):
    kind: str
    # The attempt, and the try of the enclosing checkpoint.
    run: str
    items: int
    digest: str


class Content:
    """What this run emits in the place of one part."""

    def __init__(self, kind: str, origin: str, level: Level) -> None:
        self.items: int = 0
        self._start: str = f"{kind} {origin} {level.attempt.lease.job['attempt']}.{level.root.started}"
        self._hash: hashlib.blake2b = hashlib.blake2b(digest_size=8)

    def add(self, encoded: bytes) -> None:
        """Strings count as one text, because a framework replays a model's tokens in one piece."""
        self.items += 1
        self._hash.update(encoded[1:-1] if encoded.startswith(b'"') else b"\0%b\0" % encoded)

    @property
    def digest(self) -> str:
        return self._hash.hexdigest()

    @property
    def note(self) -> str:
        return f"{self._start} {self.items} {self.digest}"


@dataclass
class _Replay:
    """One run of a fork, and the parts that it had before."""

    kept: dict[str, _Note]
    is_complete: bool
    # Whether a concurrent branch has emitted, in any run.
    is_concurrent: bool
    ignored: dict[str, Content] = field(default_factory=dict)
    has_new_parts: bool = False

    def is_consistent(self, is_cut_short: bool = False) -> bool:
        if not self.is_concurrent or (self.is_complete and not self.has_new_parts):
            return True
        same = {
            name for name, each in self.ignored.items() if name in self.kept and self.kept[name].digest == each.digest
        }
        missing = sum(note.items for name, note in self.kept.items() if name not in same)
        extra = sum(content.items for name, content in self.ignored.items() if name not in same)
        if is_cut_short and not self.has_new_parts and not extra:
            return True
        if self.has_new_parts or len({note.run for note in self.kept.values()}) > 1:
            return missing == extra == 0
        # Readers have the items of a single run, and the replay has not got any further than that.
        return extra <= missing


class KeptParts:
    """The attempt's lock guards it."""

    def __init__(self) -> None:
        # The origin of each part's fork, or None.
        self._origins: dict[str, str | None] = {}
        self._notes: defaultdict[str, dict[str, _Note]] = defaultdict(dict)
        self._completions: set[str] = set()
        # By the enclosing checkpoint and the origin.
        self._replays: dict[Call | None, dict[str, _Replay]] = {}
        # By the enclosing checkpoint: one that has raised an error, and whose items may be wrong.
        self._distrusted: dict[Call | None, Call] = {}

    def add(self, name: str, note: str) -> None:
        kind, *fields = note.split(" ")
        self._origins[name] = None
        if kind == COMPLETE:
            self._completions.add(note)
        elif kind in (INSIDE, BESIDE):
            origin, run, items, digest = fields
            self._origins[name] = origin
            self._notes[origin][name] = _Note(kind, run, int(items), digest)

    def open(self, name: str, branch: Branch) -> tuple[bool, Content | None]:
        """Returns whether readers already have a part's items, and what must record them if they are checked."""
        level = branch.level
        if name in self._origins:
            origin = self._origins[name]
            return True, self._ignore(name, origin, level) if origin else None
        if branch.fork:
            if self._replay(level, branch.origin).is_complete:
                return True, self._ignore(name, branch.origin, level)
            # Which branches overlap, and so share a fork, can differ between runs.
            for origin in branch.origin, branch.fork.origin:
                replay = self._replay(level, origin)
                replay.has_new_parts = True
                replay.is_concurrent = True
            return False, Content(INSIDE, branch.fork.origin, level)
        if branch.last_fork and branch.last_fork.is_running:
            self._replay(level, branch.last_fork.origin).has_new_parts = True
            return False, Content(BESIDE, branch.last_fork.origin, level)
        return False, None

    def open_callbacks(self, name: str, level: Level, is_kept: bool) -> Content:
        """The callbacks of a level count as one fork that never finishes."""
        origin = digest(f"callbacks {level.prefix}")
        replay = self._replay(level, origin)
        replay.is_concurrent = True
        if is_kept or name in self._origins:
            return self._ignore(name, origin, level)
        replay.has_new_parts = True
        return Content(INSIDE, origin, level)

    def distrust(self, call: Call) -> None:
        """Fails the code around the checkpoint, unless that ends in an error too."""
        call.has_doubtful_stream = True
        self._distrusted.setdefault(call.branch.level.call, call)

    def note_progress(self, branch: Branch) -> None:
        """A fork that stores something, as it may after a resume, can also emit something new."""
        if branch.fork and branch.origin in self._notes:
            self._replay(branch.level, branch.origin).is_complete = False

    def completion(self, level: Level, fork: Fork) -> str | None:
        """The note to store for a finished fork whose parts have all ended, if it needs one."""
        replay = self._replays.get(level.call, {}).get(fork.origin)
        if not replay or not replay.is_concurrent:
            return None
        note = self._completion(fork.origin)
        return note if note not in self._completions and replay.is_consistent() else None

    def forget_run(self, call: Call | None) -> None:
        self._replays.pop(call, None)
        self._distrusted.pop(call, None)

    def problem(self, call: Call | None, is_cut_short: bool = False) -> NonRetryableError | None:
        """Checks the run of a checkpoint's function, or of the agent, once it has passed all that it replays."""
        failed = self._distrusted.get(call)
        if not failed and all(replay.is_consistent(is_cut_short) for replay in self._replays.get(call, {}).values()):
            return None
        checkpoint = failed or call
        place = f" in checkpoint {checkpoint.name!r}" if checkpoint else ""
        return NonRetryableError(
            f"concurrent branches or callbacks{place} have emitted other items than in an earlier run, so the stream "
            "may lack or repeat some. If they share a queue, start with random arguments, or emit at times or values "
            "that vary, they must emit inside their checkpoints."
        )

    def _completion(self, origin: str) -> str:
        """With the number of parts, it no longer applies once one of them has been discarded."""
        return f"{COMPLETE} {origin} {len(self._notes.get(origin, ()))}"

    def _ignore(self, name: str, origin: str, level: Level) -> Content:
        content = self._replay(level, origin).ignored[name] = Content(INSIDE, origin, level)
        return content

    def _replay(self, level: Level, origin: str) -> _Replay:
        replays = self._replays.setdefault(level.call, {})
        if origin not in replays:
            kept = dict(self._notes.get(origin, {}))
            is_concurrent = any(note.kind == INSIDE for note in kept.values())
            replays[origin] = _Replay(kept, self._completion(origin) in self._completions, is_concurrent)
        return replays[origin]

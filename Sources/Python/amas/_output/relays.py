"""Warns of data that leaves a checkpoint other than as its value, and that a replay would therefore lack.

A correct agent can look the same, such as one with a cache or a task that shows progress, so none of these is an error.
"""

import contextlib
import logging
from collections import defaultdict, deque
from enum import Enum

from .._replay.containers import collections_in
from .._replay.current import Inside
from .._replay.tree import Branch, Call, Level, digest
from .._transport.lease import Lease
from .log_buffer import LogBuffer

# Starts the note of the empty part that says that a branch was emitting when another one's checkpoint was stored.
EXPECTED: str = "expected"
_log: logging.Logger = logging.getLogger("amas.replay")


class Relay(Enum):
    COLLECTION = (
        "a list, dictionary or set that checkpoint {name!r} shares with other code has grown while it ran. If the "
        "checkpoint has added those items, a replay lacks them: return them instead."
    )
    UNREAD_QUEUE = (
        "checkpoint {name!r} has left items in a queue that was created outside it. A replay skips the checkpoint, so "
        "they would be missing: return them instead."
    )
    QUEUE = (
        "code outside checkpoint {name!r} has got data from it through a queue. A replay skips the checkpoint, so the "
        "data would be missing: return it instead."
    )
    THREAD = (
        "code outside checkpoints has got data from a library's thread through a queue. A replay may not get it "
        "again: read the queue inside a checkpoint."
    )
    OVERLAP = (
        "a task or thread has emitted outside checkpoint {name!r} while it ran. If those items come from the "
        "checkpoint, a replay loses them: start the task or thread inside it."
    )
    NOT_REPEATED = (
        "a task or thread was emitting when a checkpoint beside it finished, and has not emitted again in this replay. "
        "If its items came from that checkpoint, the stream lacks them: start the task or thread inside it."
    )


class Relays:
    """Reports each kind of relay once in an attempt, in the worker's log and in the task's journal."""

    def __init__(self, lease: Lease, lines: LogBuffer) -> None:
        self._lease: Lease = lease
        self._lines: LogBuffer = lines
        self._noted: set[Relay] = set()
        self._unreported: deque[str] = deque()
        # By level: the places at which an earlier attempt was emitting, and at which this one has not yet emitted.
        self._expected: defaultdict[str, set[str]] = defaultdict(set)

    def note(self, relay: Relay, checkpoint: str = "") -> None:
        if relay not in self._noted:
            self._noted.add(relay)
            self._unreported.append(relay.value.format(name=checkpoint))

    def report(self) -> None:
        """The caller must not hold the attempt's lock, which a handler of the log may be waiting for."""
        while self._unreported and _log.isEnabledFor(logging.WARNING):
            with contextlib.suppress(IndexError), Inside(None):
                message = self._unreported.popleft()
                self._lines.add(logging.LogRecord(_log.name, logging.WARNING, "", 0, message, None, None), None)
                _log.warning("%s: %s", self._lease.job["task_id"], message)

    def check_function(self, call: Call, value: object, has_unread_items: bool) -> None:
        """Call it when a checkpoint's function has ended."""
        if grown := {id(collection) for collection, size in call.collections if len(collection) > size}:
            returned = value if type(value) is tuple else (value,)
            if grown - set(map(id, collections_in(returned, call.branch.level.attempt.package))):
                self.note(Relay.COLLECTION, call.name)
        if has_unread_items:
            self.note(Relay.UNREAD_QUEUE, call.name)
        self.report()

    def check_overlap(self, branch: Branch, call: Call) -> None:
        """For a branch that has emitted outside a checkpoint while that ran."""
        # A branch with calls of its own is doing other work. A distant ancestor reads a framework's events.
        is_bystander = branch.place is None and branch not in call.branch.lineage()
        if branch.level is call.branch.level and (is_bystander or call.branch.parent is branch):
            self.note(Relay.OVERLAP, call.name)

    def note_part(self, branch: Branch) -> None:
        if self._expected:
            self._expected[digest(branch.level.prefix)].discard(expectation(branch))

    def expect(self, note: str) -> None:
        self._expected[note.split(" ")[1]].add(note)

    def check_replay(self, level: Level) -> None:
        """Call it once the level has passed all that it replays."""
        if self._expected and self._expected.pop(digest(level.prefix), set()):
            self.note(Relay.NOT_REPEATED)


def expectation(branch: Branch) -> str:
    """The note for the place at which a branch emits. It leaves out the arguments, which may be a model's tokens."""
    return f"{EXPECTED} {digest(branch.level.prefix)} {digest(repr((branch.shape, branch.place)))}"

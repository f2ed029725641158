"""Warns of data that leaves a checkpoint other than as its value, and that a replay would therefore lack.

A correct agent can look the same, such as one with a cache or a task that shows progress, so none of these is an error.
"""

import logging
from collections import defaultdict
from enum import Enum
from typing import TYPE_CHECKING

from ._branches import Branch, Inside, Level, digest
from ._call import Call

if TYPE_CHECKING:
    from ._attempt import Attempt

# Starts the note of the empty part that says that a branch was emitting when another one's checkpoint was stored.
EXPECTED: str = "expected"
# Unlike the package's own logger, it also writes to the journal.
_log: logging.Logger = logging.getLogger("amas.replay")


class Relay(Enum):
    COLLECTION = (
        "a list, dictionary or set that checkpoint {name!r} shares with other code has grown while it ran. A replay "
        "skips the checkpoint, so what it has added would be missing: return it instead."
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
    def __init__(self, attempt: "Attempt") -> None:
        self._attempt: Attempt = attempt
        self._reported: set[Relay] = set()
        # By level: the places at which an earlier attempt was emitting, and at which this one has not yet emitted.
        self._expected: defaultdict[str, set[str]] = defaultdict(set)

    def warn(self, relay: Relay, checkpoint: str = "") -> None:
        """Reports each kind once in an attempt."""
        if relay not in self._reported:
            self._reported.add(relay)
            with Inside(self._attempt.top.root):
                _log.warning("%s: %s", self._attempt.lease.job["task_id"], relay.value.format(name=checkpoint))

    def check_function(self, call: Call) -> None:
        """Call it when a checkpoint's function has ended."""
        if any(len(collection) > size for collection, size in call.collections):
            self.warn(Relay.COLLECTION, call.name)
        if self._attempt.queues.has_unread_items(call):
            self.warn(Relay.UNREAD_QUEUE, call.name)

    def check_overlap(self, branch: Branch, call: Call) -> None:
        """For a branch that has emitted outside a checkpoint while that ran."""
        # A branch with calls of its own is doing other work. A distant ancestor reads a framework's events.
        is_bystander = branch.place is None and branch not in call.branch.lineage()
        if branch.level is call.branch.level and (is_bystander or call.branch.parent is branch):
            self.warn(Relay.OVERLAP, call.name)

    def note_part(self, branch: Branch) -> None:
        if self._expected:
            self._expected[digest(branch.level.prefix)].discard(expectation(branch))

    def expect(self, note: str) -> None:
        self._expected[note.split(" ")[1]].add(note)

    def check_replay(self, level: Level) -> None:
        """Call it once the level has passed all that it replays."""
        if self._expected and self._expected.pop(digest(level.prefix), None):
            self.warn(Relay.NOT_REPEATED)


def expectation(branch: Branch) -> str:
    """The note for the place at which a branch emits. It leaves out the arguments, which may be a model's tokens."""
    return f"{EXPECTED} {digest(branch.level.prefix)} {digest(repr((branch.shape, branch.place)))}"

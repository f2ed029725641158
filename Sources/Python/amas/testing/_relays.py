"""Warns of data that leaves a checkpoint other than as its value, and that a replay would therefore lack.

A correct agent can look the same, such as one with a cache or a task that shows progress, so none of these is an error.
"""

import contextlib
import logging
from collections import deque
from enum import Enum

from .._replay.current import Inside
from .._transport.lease import Lease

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
    """Reports each kind of relay once in an attempt."""

    def __init__(self, lease: Lease) -> None:
        self._lease: Lease = lease
        self._noted: set[Relay] = set()
        self._unreported: deque[str] = deque()

    def note(self, relay: Relay, checkpoint: str = "") -> None:
        if relay not in self._noted:
            self._noted.add(relay)
            self._unreported.append(relay.value.format(name=checkpoint))

    def report(self) -> None:
        """The caller must not hold the attempt's lock, which a handler of the log may be waiting for."""
        while self._unreported and _log.isEnabledFor(logging.WARNING):
            with contextlib.suppress(IndexError), Inside(None):
                message = self._unreported.popleft()
                _log.warning("%s: %s", self._lease.job["task_id"], message)

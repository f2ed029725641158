"""What a recorded task stores before its result, because only its last attempt knows it."""

import contextlib
from typing import Any

from .._checkpoints.attempt import Attempt
from .._checkpoints.store import Store
from .._digests.program import program_digest
from .._replay.history import ATTACHMENT_PREFIX
from ..errors import NonRetryableError

# The stored calls that the attempt did not make, so that a backtest does not expect them.
LEFT_OVER: str = "left over"
# `lines` is the agent's transcript. `program` is the digest of the code of a worker without a version.
SUMMARY: str = "summary"


def store_ending(attempt: Attempt) -> None:
    with attempt.lease.lock:
        names = [stored.name for stored in attempt.guard.path.stored_calls() if not stored.is_reached]
        lines = attempt.stream.transcripts.lines_of(attempt.top)
    if names:
        _store(attempt, LEFT_OVER, names)
    _store(attempt, SUMMARY, {"lines": lines, "program": None if attempt.lease.version else program_digest()})


def read_ending(attempt: Attempt, store: Store, topic: str) -> Any:
    """None if the record lacks it."""
    entry = attempt.history.attachments.get(_name(attempt, topic))
    return store.read_attachment(entry) if entry else None


def _store(attempt: Attempt, topic: str, value: object) -> None:
    # A task at its checkpoint limit must still complete.
    with contextlib.suppress(NonRetryableError):
        attempt.lease.post("checkpoint", {"name": _name(attempt, topic), "value": value}, "the record for backtests")


def _name(attempt: Attempt, topic: str) -> str:
    return f"{ATTACHMENT_PREFIX}{topic} {attempt.lease.job['attempt']}"

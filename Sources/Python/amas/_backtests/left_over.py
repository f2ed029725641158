"""Records which stored calls a task's last attempt did not make, so that a backtest does not expect them."""

import contextlib
from typing import cast

from .._checkpoints.attempt import Attempt
from .._checkpoints.store import Store
from .._replay.history import ATTACHMENT_PREFIX
from ..errors import NonRetryableError

TOPIC: str = "left over"


def store_left_over(attempt: Attempt) -> None:
    with attempt.lease.lock:
        names = [stored.name for stored in attempt.guard.path.stored_calls() if not stored.is_reached]
    if names:
        # A task at its checkpoint limit must still complete.
        with contextlib.suppress(NonRetryableError):
            attempt.lease.post("checkpoint", {"name": _name(attempt), "value": names}, "the unreached checkpoints")


def read_left_over(attempt: Attempt, store: Store) -> set[str]:
    entry = attempt.history.attachments.get(_name(attempt))
    return set(cast(list[str], store.read_attachment(entry))) if entry else set()


def _name(attempt: Attempt) -> str:
    return f"{ATTACHMENT_PREFIX}{TOPIC} {attempt.lease.job['attempt']}"

"""Collects what agents write to `logging`, for the journal, and drops the lines that a replay repeats."""

import contextlib
import functools
import logging
import os

from .._checkpoints.attempt import attempt_of
from .._replay.current import current_branch


@functools.cache
def capture_logging() -> None:
    """A root handler would disable `basicConfig` and `lastResort`, and miss the loggers that do not propagate.

    `callHandlers` gets each record that has passed its logger's level and filters.
    """
    original = logging.Logger.callHandlers

    @functools.wraps(original)
    def call_handlers(logger: logging.Logger, record: logging.LogRecord) -> None:
        if _is_repeated(record):
            return
        try:
            original(logger, record)
        finally:
            # This comes second, because the filters of handlers may redact the record.
            _capture(record)

    logging.Logger.callHandlers = call_handlers  # type: ignore[method-assign, assignment]


def _is_repeated(record: logging.LogRecord) -> bool:
    branch = current_branch()
    if not branch or branch.is_shared or record.name.partition(".")[0] == "amas":
        return False
    attempt = attempt_of(branch)
    # A forked process may have inherited the attempt's lock in the locked state.
    if os.getpid() != attempt.lease.pid or (attempt.lease.is_dry and attempt.lease.transport.logs_dry_replays):
        return False
    return attempt.is_replaying(branch)


def _capture(record: logging.LogRecord) -> None:
    branch = current_branch()
    # A plain thread may be working for another task by now.
    if branch and not branch.is_shared and record.name != "amas":
        # A faulty format string is the handlers' to report.
        with contextlib.suppress(Exception):
            attempt_of(branch).lines.add(record, branch.level.call.name if branch.level.call else None)

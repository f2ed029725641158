"""Guards the calls of asyncio tasks that are no branches, because the worker has not observed their start.

A replay matches such calls by their arguments and their order of arrival, so equal ones could exchange their values.
"""

import asyncio
import logging
import weakref
from collections.abc import Hashable

from .._replay.current import is_on_event_loop
from .._replay.history import History
from .._replay.paths import UNKNOWN
from .._replay.tree import Call, Level
from ..errors import NonRetryableError

_log: logging.Logger = logging.getLogger("amas.replay")


class UntrackedTasks:
    """Serves one attempt."""

    def __init__(self) -> None:
        self._untracked_levels: weakref.WeakKeyDictionary[Level, bool] = weakref.WeakKeyDictionary()
        # The task that has first made each call.
        self._callers: dict[Hashable, weakref.ref[object]] = {}
        self._has_warned: bool = False

    def continues_untracked(self, level: Level, history: History) -> bool:
        """Whether the level's parallel calls were all stored without a branch, as earlier packages did under uvloop.

        Its tasks then stay untracked, so that they find their approvals, stream parts and model responses.
        """
        with level.attempt.lease.lock:
            if level not in self._untracked_levels:
                entries = history.checkpoints.identified(level.prefix) + history.requests.identified(level.prefix)
                paths = {entry.identity.path for entry in entries if entry.identity}
                self._untracked_levels[level] = paths - {""} == {UNKNOWN}
            return self._untracked_levels[level]

    def check(self, call: Call) -> NonRetryableError | None:
        """Returns an error for a new call that equals one of another task. The caller must not hold the lock."""
        level = call.branch.level
        if call.branch is not level.branches.get(UNKNOWN) or not is_on_event_loop():
            return None
        if not (task := asyncio.current_task()):
            return None
        key = level.root.started, call.identity.base, call.identity.digests
        if self._callers.setdefault(key, weakref.ref(task))() is task:
            return None
        problem = (
            f"{call.identity.describe()} has the same name and arguments as a call of another asyncio task. The worker "
            "has not observed the start of these tasks, so a replay may exchange their values."
        )
        if not call.entry and not self._untracked_levels.get(level):
            return NonRetryableError(
                f"{problem} Give each call its own name or key, or start the tasks with asyncio.create_task on the "
                "standard event loop or uvloop."
            )
        # An earlier package has accepted these calls, so its task must be able to finish.
        if not self._has_warned:
            self._has_warned = True
            _log.warning("%s: %s", level.attempt.lease.job["task_id"], problem)
        return None

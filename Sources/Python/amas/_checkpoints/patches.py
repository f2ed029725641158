"""Decides `ctx.patched`, and stores the decision so that every replay repeats it."""

import itertools
import threading

from .._replay.history import PATCH_PREFIX
from .._replay.identity import digest
from .._replay.stored_path import place_of
from .._replay.tree import Branch, handled_error
from .._values.encoding import clean
from ..errors import Error, NonRetryableError
from .attempt import Attempt

NAME_BYTES: int = 128


class Patches:
    """A record has the number of the first call that returned true, either for the whole step or for one branch."""

    def __init__(self, attempt: Attempt) -> None:
        self._attempt: Attempt = attempt
        # Held while a record is stored, so that no branch acts on a decision that a crash would lose.
        self._deciding: threading.Lock = threading.Lock()
        # The names that have returned false in this attempt.
        self._declined: set[str] = set()

    def is_patched(self, name: str) -> bool:
        if not isinstance(name, str) or not name or name != clean(name, NAME_BYTES):
            raise NonRetryableError(f"the patch name {name!r} must be 1 to {NAME_BYTES} bytes of text")
        self._attempt.check()
        with self._deciding:
            is_patched = self._decide(name, self._attempt.branch())
            if not is_patched:
                self._declined.add(name)
            return is_patched

    def _decide(self, name: str, branch: Branch) -> bool:
        records = self._attempt.history.patches
        number = branch.count(("patch", name))
        for_step = PATCH_PREFIX + name
        for_branch = f"{for_step} {digest(f'{branch.level.prefix} {branch.position}')}"
        if for_branch in records:
            return number >= records[for_branch]
        if for_step in records:
            return True
        if self.is_on_stored_path(branch):
            return False
        if name in self._declined or self._attempt.guard.is_any_branch_replaying():
            self._store(for_branch, number)
        else:
            self._store(for_step, 1)
        return True

    def is_on_stored_path(self, branch: Branch) -> bool:
        place = place_of(branch, branch.timeline_owner.cursor.joined, is_unwinding=handled_error(branch) is not None)
        with self._attempt.lease.lock:
            survey = self._attempt.guard.path.survey(branch.level)
            return any(itertools.chain(survey.expected(place), survey.of_ancestors(place)))

    def _store(self, record: str, number: int) -> None:
        lease = self._attempt.lease
        if not lease.is_dry:
            try:
                lease.post("checkpoint", {"name": record, "call": PATCH_PREFIX, "value": number}, repr(record))
            except (NonRetryableError, Error) as error:
                self._attempt.suspend(error)
        self._attempt.history.patches[record] = number

"""Decides which stored errors a failed attempt forgets, so that their functions are called again."""

import itertools
from dataclasses import dataclass

from .._values.exceptions import members_of
from ..errors import OutcomeUnknown, RetryLater
from .clock import tick
from .tree import Branch, Call

MOST_FORGOTTEN: int = 1_000
# A member of a stored error: the inner checkpoints that are forgotten with it, by their names below its own.
INNER_ERRORS: str = "inner_errors"
INNER_ERRORS_BYTES: int = 8_192


@dataclass(frozen=True, eq=False)
class Raised:
    call: Call
    error: BaseException
    at: int
    # None unless an earlier attempt has stored the error.
    sequence: int | None


class CaughtErrors:
    """An error is history if the agent went on from it. The caller holds the attempt's lock."""

    def __init__(self) -> None:
        self._raised: list[Raised] = []
        # When each branch started its latest call that has a value or an approval.
        self._progress: dict[Branch, int] = {}
        self._last_start: int = 0
        # The errors whose `except` clause has stored a value, such as a refund. Raising them again does not undo that.
        self._answered: list[BaseException] = []

    def note_start(self, call: Call) -> None:
        self._last_start = max(self._last_start, call.started)

    def note_value(self, call: Call) -> None:
        if self._raised:
            self._progress[call.branch] = max(call.started, self._progress.get(call.branch, 0))
            if call.reacts_to is not None:
                self._answered.append(call.reacts_to)

    def note_error(self, call: Call, error: BaseException, sequence: int | None) -> None:
        self._raised.append(Raised(call, error, tick(), sequence))

    def source_of(self, error: BaseException) -> Call | None:
        """The checkpoint that has raised the error, or its cause."""
        causes = _causes(error)
        return next((raised.call for raised in reversed(self._raised) if id(raised.error) in causes), None)

    def has_unknown_outcome(self, name: str) -> bool:
        """False for an `OutcomeUnknown` that the agent has created itself."""
        return any(raised.call.name == name and isinstance(raised.error, OutcomeUnknown) for raised in self._raised)

    def to_forget(self, final: BaseException, last_sequence: int) -> list[str]:
        causes = _causes(final)
        effects = [raised.call for raised in self._raised if raised.call.has_read_key]
        answered = set() if isinstance(final, RetryLater) else set().union(*map(_causes, self._answered))
        # The checkpoints around an unknown outcome must run again to get the user's decision.
        retried = causes - (answered - {id(raised.error) for raised in self._raised if _is_unknown(raised.error)})
        fatal = [raised for raised in self._raised if id(raised.error) in retried]
        others = [
            raised
            for raised in self._raised[: -MOST_FORGOTTEN - 1 : -1]
            if id(raised.error) not in causes and not self._is_history(raised, effects, last_sequence)
        ]
        failed = {raised.call for raised in self._raised}
        forgotten = [raised for raised in fatal + others if not _is_final(raised, failed)]
        names = [raised.call.name for raised in forgotten]
        return (names + [name for raised in forgotten for name in _skipped_inside(raised)])[:MOST_FORGOTTEN]

    def inner_errors(self, call: Call, error: BaseException, last_sequence: int) -> list[str]:
        """What is forgotten inside a checkpoint if its error ends the attempt. A replay of that error skips them."""
        prefix = f"{call.name}/"
        names = [name.removeprefix(prefix) for name in self.to_forget(error, last_sequence) if name.startswith(prefix)]
        sizes = itertools.accumulate(len(name.encode()) for name in names)
        return [name for name, size in zip(names, sizes, strict=True) if size <= INNER_ERRORS_BYTES]

    def _is_history(self, raised: Raised, effects: list[Call], last_sequence: int) -> bool:
        if raised.sequence is not None:
            # This attempt may have failed before it reached what an earlier one did after the error.
            return raised.sequence < last_sequence or self._last_start > raised.at
        if any(follows(raised, branch, started) for branch, started in self._progress.items()):
            return True
        # A fallback or a second try that has failed may still have had its effect, so only its own key is safe.
        return any(follows(raised, call.branch, call.started) for call in effects)


def _skipped_inside(raised: Raised) -> list[str]:
    entry = raised.call.entry
    stored = entry.error if entry and raised.sequence is not None else None
    return [f"{raised.call.name}/{name}" for name in (stored or {}).get(INNER_ERRORS, ())]


def _is_unknown(error: BaseException) -> bool:
    return isinstance(error, OutcomeUnknown) or isinstance(error.__cause__, OutcomeUnknown)


def _is_final(raised: Raised, failed: set[Call]) -> bool:
    """Whether no later attempt may call the function: it must not run twice, or an outer checkpoint has a value."""
    if raised.call.options.once:
        return not isinstance(raised.error, RetryLater)
    return any(outer.is_stored and outer not in failed for outer in raised.call.branch.enclosing_calls())


def follows(raised: Raised, branch: Branch, started: int) -> bool:
    """Whether a call can be a reaction to the error. A sibling that merely continues beside a failed branch is not."""
    if started < raised.at:
        return False
    origin = raised.call.branch
    was_handled = origin.is_finished and not origin.has_failed
    if was_handled or branch in origin.lineage() or any(outer.started > raised.at for outer in _spawned(branch)):
        return True
    # What happens inside a reaction is part of it, even if that checkpoint then fails.
    return any(call.started > raised.at and call.branch in origin.lineage() for call in branch.enclosing_calls())


def _spawned(branch: Branch) -> list[Branch]:
    """The branch and its ancestors, without those that are only the inside of a checkpoint."""
    return [outer for outer in branch.lineage() if outer.path]


def _causes(final: BaseException) -> set[int]:
    """The IDs of the error, its explicit causes and its members. Its implicit context may have been handled."""
    found: set[int] = set()
    remaining = [final]
    while remaining:
        error = remaining.pop()
        if id(error) not in found:
            found.add(id(error))
            remaining += members_of(error)
            remaining += [error.__cause__] if error.__cause__ else []
    return found

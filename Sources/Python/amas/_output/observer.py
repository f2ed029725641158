"""The events of an attempt from which `amas.testing` finds data that a replay would lack."""

from collections.abc import Callable

from .._replay.tree import Branch, Call, Level
from .sender import Outbox


class Observer:
    """Ignores all events. A production worker has no other observer."""

    def note_call(self, call: Call, is_request: bool = False) -> None:
        """The agent makes a call. `is_request` is true for one of `request_approval`."""

    def note_abandonment(self, call: Call) -> None:
        """The agent has cancelled the call."""

    def note_function_start(self, call: Call, function: Callable[[], object]) -> None:
        """A checkpoint's function is about to run. `function` is bound to its arguments."""

    def note_function_end(self, call: Call, value: object) -> None:
        """A checkpoint's function has ended, and its outcome is not yet stored."""

    def note_item(self, branch: Branch) -> None:
        """The branch is about to emit an item."""

    def note_part(self, branch: Branch) -> None:
        """The branch has started a part. The caller holds the attempt's lock."""

    def note_stored_part(self, note: str) -> None:
        """An earlier attempt has ended a part with this note."""

    def note_overlap(self, branch: Branch, call: Call, outbox: Outbox, is_emitting: bool) -> None:
        """The branch has emitted outside a checkpoint while that ran. The caller holds the attempt's lock."""

    def note_replayed(self, level: Level) -> None:
        """The level has passed all that it replays. The caller holds the attempt's lock."""

    def report(self) -> None:
        """The caller does not hold the attempt's lock, so the observer may log."""

"""Records what a checkpoint's function streams or counts, so that a replay can repeat that without the function."""

import asyncio
import contextlib
from collections.abc import Iterator
from typing import Any

from .._replay.current import current_branch
from .._replay.entry import Entry
from ..context import current
from . import _objects
from ._runs import finished_checkpoint


class Recording:
    """The caller stores the items with the checkpoint's value. With an error or a cancellation, the package does."""

    def __init__(self, subject: object = None) -> None:
        """Create it inside the function. It gets the items that are recorded for `subject` there."""
        self.subject: object = subject
        self.items: list[Any] = []
        current()._attempt.branch().enclosing_calls()[0].recording = self

    def __call__(self) -> list[object]:
        """The items as JSON. One that cannot be stored must not replace the function's own error."""
        stored = []
        for item in list(self.items):
            with contextlib.suppress(TypeError, RecursionError):
                stored.append(_objects.dump(item))
        return stored


def recordings_of(subject: object) -> Iterator[Recording]:
    """Those of the checkpoints that the caller is inside. Parallel checkpoints thus get only their own items."""
    branch = current_branch()
    for call in branch.enclosing_calls() if branch else ():
        if isinstance(call.recording, Recording) and call.recording.subject is subject:
            yield call.recording


def record(subject: object, item: object) -> None:
    for recording in recordings_of(subject):
        recording.items.append(item)


def items_before_failure(name: str) -> Any:
    """What a part of a run had recorded when it raised or was cancelled in an earlier attempt."""
    entry = _attachment_of(name)
    return _objects.load(current()._steps.store.read_attachment(entry)) if entry else []


async def items_before_failure_async(name: str) -> Any:
    entry = _attachment_of(name)
    if entry and "value_bytes" in entry.content:
        return await asyncio.to_thread(items_before_failure, name)
    return items_before_failure(name)


def _attachment_of(name: str) -> Entry | None:
    attempt = current()._attempt
    entry = finished_checkpoint(attempt.branch(), name)
    return attempt.history.attachments.get(entry.error.get("attachment", "")) if entry and entry.error else None

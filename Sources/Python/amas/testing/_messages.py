"""Lists and drops the messages of a task in memory. The caller holds the cluster's lock."""

import math
from collections.abc import Iterable

from ._task import Json, Mail, MemoryTask

_MESSAGE_FIELDS: set[str] = {"kind", "topic", "value", "sent_by"}


def messages_of(task: MemoryTask) -> list[Json]:
    """The received messages in order, and then the unread ones."""
    return [entry["value"] for entry in _receipts(task)] + [mail.message for mail in task.mailbox]


def drop(task: MemoryTask, positions: Iterable[int]) -> None:
    """Discards the first wait that has received one of these messages, and everything that was stored later."""
    messages = messages_of(task)
    dropped = {range(len(messages))[position] for position in positions}
    receipts = _receipts(task)
    first = min([*dropped, len(receipts)])
    start = receipts[first]["sequence"] if first < len(receipts) else math.inf
    task.mailbox = [Mail(messages[position]) for position in range(first, len(messages)) if position not in dropped]
    for name, entry in task.checkpoints.items():
        if entry["sequence"] >= start:
            kept = {field: entry[field] for field in ("name", "call", "sequence")}
            task.checkpoints[name] = kept | {"pending": True, "discarded": True, "follows_dropped_message": True}
    task.approvals = {name: each for name, each in task.approvals.items() if each["sequence"] < start}
    task.rejections = {name: each for name, each in task.rejections.items() if each["sequence"] < start}


def _receipts(task: MemoryTask) -> list[Json]:
    entries = sorted(task.checkpoints.values(), key=lambda entry: entry["sequence"])
    return [each for each in entries if isinstance(each.get("value"), dict) and each["value"].keys() >= _MESSAGE_FIELDS]

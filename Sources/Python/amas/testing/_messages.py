"""Lists the messages of a task in memory, and discards what a resume removes. The caller holds the cluster's lock."""

import math
from collections.abc import Iterable

from ._model_responses import is_inside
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
    later = [entry for entry in task.checkpoints.values() if entry["sequence"] >= start]
    _discard(task, later, start, {"follows_dropped_message": True})


def discard_from(task: MemoryTask, name: str) -> None:
    """Discards this checkpoint, those inside it and all later ones. Their messages return to the mailbox."""
    start = task.checkpoints[name]["sequence"]

    def is_discarded(entry: Json) -> bool:
        return bool(entry["sequence"] >= start or entry["name"].startswith(f"{name}/"))

    task.mailbox[:0] = [Mail(entry["value"]) for entry in _receipts(task) if is_discarded(entry)]
    entries = list(filter(is_discarded, task.checkpoints.values()))
    task.model_responses = [each for each in task.model_responses if not is_inside(each, entries)]
    _discard(task, entries, start, {})
    task.checkpoints[name].pop("once", None)


def _discard(task: MemoryTask, entries: list[Json], start: float, flags: Json) -> None:
    for entry in entries:
        kept: Json = {
            field: entry[field] for field in ("name", "call", "sequence", "follows_dropped_message") if field in entry
        }
        if "once" in entry:
            # Only a resume from this very checkpoint calls its function again.
            kept["once"] = "started"
        task.checkpoints[entry["name"]] = kept | {"pending": True, "discarded": True} | flags
    task.model_responses = [each for each in task.model_responses if each.get("sequence", 0) < start]
    task.approvals = {name: each for name, each in task.approvals.items() if each["sequence"] < start}
    task.rejections = {name: each for name, each in task.rejections.items() if each["sequence"] < start}


def _receipts(task: MemoryTask) -> list[Json]:
    entries = sorted(task.checkpoints.values(), key=lambda entry: entry["sequence"])
    return [each for each in entries if isinstance(each.get("value"), dict) and each["value"].keys() >= _MESSAGE_FIELDS]

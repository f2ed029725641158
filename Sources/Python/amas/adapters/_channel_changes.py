"""The items with which a conversation's history records changes to the JSON of LangGraph's channels."""

import difflib
import json
from collections.abc import Iterator
from typing import Any

Json = dict[str, Any]
# The values by thread and channel.
Threads = dict[str, Json]


def is_change(item: object) -> bool:
    return isinstance(item, dict) and {"langgraph_thread", "channel"} <= item.keys()


def apply(threads: Threads, change: Json) -> None:
    values = threads.setdefault(change["langgraph_thread"], {})
    channel = change["channel"]
    if "append" in change:
        values[channel] += change["append"]
    elif "splice" in change:
        start, end = change["splice"]
        values[channel][start:end] = change["items"]
    elif "update" in change:
        values[channel].update(change["update"])
        for key in change["remove"]:
            values[channel].pop(key, None)
    elif "value" in change:
        values[channel] = change["value"]
    else:
        values.pop(channel, None)


def between(thread: str, before: Json, after: Json) -> Iterator[Json]:
    for channel in {**before, **after}:
        place = {"langgraph_thread": thread, "channel": channel}
        if channel not in after:
            yield {**place, "deleted": True}
        elif channel not in before:
            yield {**place, "value": after[channel]}
        elif before[channel] != after[channel]:
            yield from (place | edit for edit in _edits(before[channel], after[channel]))


def _edits(before: Any, after: Any) -> Iterator[Json]:
    if isinstance(before, dict) and isinstance(after, dict):
        changed = {key: value for key, value in after.items() if key not in before or before[key] != value}
        yield {"update": changed, "remove": [key for key in before if key not in after]}
    elif not (isinstance(before, list) and isinstance(after, list)):
        yield {"value": after}
    elif after[: len(before)] == before:
        yield {"append": after[len(before) :]}
    else:
        matcher = difflib.SequenceMatcher(None, list(map(json.dumps, before)), list(map(json.dumps, after)))
        # From the end, so that no edit moves the indexes of the next.
        for kind, start, end, first, last in reversed(matcher.get_opcodes()):
            if kind != "equal":
                yield {"splice": [start, end], "items": after[first:last]}

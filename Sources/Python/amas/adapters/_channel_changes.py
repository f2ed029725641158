"""The items with which a conversation's history records changes to the JSON of LangGraph's channels."""

import difflib
import json
from collections.abc import Iterator
from typing import Any

from ._objects import TAG

Json = dict[str, Any]
# The values by thread and channel.
Threads = dict[str, Json]


def is_change(item: object) -> bool:
    return isinstance(item, dict) and {"langgraph_thread", "channel", "edits"} <= item.keys()


def apply(threads: Threads, change: Json) -> None:
    for edit in change["edits"]:
        parent = threads.setdefault(change["langgraph_thread"], {})
        key = change["channel"]
        for step in edit["path"]:
            parent = parent[key]
            key = step
        if "append" in edit:
            parent[key] += edit["append"]
        elif "splice" in edit:
            start, end = edit["splice"]
            parent[key][start:end] = edit["items"]
        elif "value" in edit:
            parent[key] = edit["value"]
        else:
            parent.pop(key, None)


def between(thread: str, stored: Json, before: Json, after: Json) -> Iterator[Json]:
    """`before` is `stored` as this code writes it. They differ in the order of a set, or if a class has changed."""
    for channel in {**before, **after}:
        if edits := _edits_of_member(stored, before, after, channel, []):
            yield {"langgraph_thread": thread, "channel": channel, "edits": edits}


def _edits_of_member(stored: Json, before: Json, after: Json, key: str, path: list[object]) -> list[Json]:
    if key not in after:
        return [{"path": path, "deleted": True}]
    if key not in before:
        return [{"path": path, "value": after[key]}]
    return _edits(stored.get(key), before[key], after[key], path)


def _edits(stored: Any, before: Any, after: Any, path: list[object]) -> list[Json]:
    if before == after:
        return []
    whole = [{"path": path, "value": after}]
    if not type(stored) is type(before) is type(after):
        return whole
    if isinstance(after, str | list) and len(stored) == len(before) and after[: len(before)] == before:
        return [{"path": path, "append": after[len(before) :]}]
    if isinstance(after, list) and len(stored) == len(before):
        edits = list(_edits_of_list(stored, before, after, path))
    elif isinstance(after, dict) and before.get(TAG) == after.get(TAG) and not _is_reordered(stored, before):
        keys = {**before, **after}
        edits = [edit for key in keys for edit in _edits_of_member(stored, before, after, key, [*path, key])]
    else:
        return whole
    return min(edits, whole, key=lambda candidate: len(json.dumps(candidate)))


def _is_reordered(stored: Json, before: Json) -> bool:
    return before.get(TAG) in ("builtins:set", "builtins:frozenset") and stored != before


def _edits_of_list(stored: list[Any], before: list[Any], after: list[Any], path: list[object]) -> Iterator[Json]:
    matcher = difflib.SequenceMatcher(None, list(map(json.dumps, before)), list(map(json.dumps, after)))
    # From the end, so that no edit moves the indexes of the next.
    for kind, start, end, first, last in reversed(matcher.get_opcodes()):
        if kind == "replace" and end - start == last - first and stored[start:end] == before[start:end]:
            for index, item in enumerate(after[first:last], start):
                yield from _edits(stored[index], before[index], item, [*path, index])
        elif kind != "equal":
            yield {"path": path, "splice": [start, end], "items": after[first:last]}

"""What the adapters share to keep a framework's memory in a conversation."""

import contextlib
import json
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from .._conversations.unfinished_runs import PARTIAL, UNFINISHED, Json
from ..context import current
from ._runs import digest

ENDING: str = "(This turn ended before its reply was complete.)"
OMISSION: str = "(More tool calls may have finished than are shown. Check before repeating one that has effects.)"
# Starts a history that was cut inside a turn. Some providers need a user's message before any response.
BEGINNING: str = "(Earlier messages were removed.)"


@dataclass(frozen=True)
class ToolCall:
    id: str
    tool: str
    arguments: dict[str, Any]
    output: str


def calls_of(run: Json) -> list[ToolCall]:
    """The finished tool calls in the item of an unfinished run."""
    return [
        ToolCall(f"call_{digest(run[UNFINISHED], index)}", call["tool"], _arguments(call["arguments"]), call["output"])
        for index, call in enumerate(run["calls"])
    ]


def ending_of(run: Json) -> str:
    return f"{ENDING} {OMISSION}" if run.get(PARTIAL) else ENDING


def text_in(content: object) -> str:
    """The text of a message's content, without its images and files."""
    parts = content if isinstance(content, list | tuple) else [content]
    texts = (part.get("text") if isinstance(part, dict) else part for part in parts)
    return "\n".join(text for text in texts if isinstance(text, str))


def foreign_item(item: object, reader: str, remedy: str = "Convert it with ctx.history.replace(...)") -> str:
    kind = f"a dict with the keys {list(item)[:8]}" if isinstance(item, dict) else f"a {type(item).__name__}"
    return f"ctx.history has an item that {reader} cannot read: {kind}. {remedy}, or call ctx.history.clear()."


def check_limit(name: str, limit: int | None) -> None:
    if limit is not None and (type(limit) is not int or limit < 1):
        raise ValueError(f"{name} is {limit!r}; it must be None or an integer of at least 1")


async def newest_items(
    limit: int | None, read: Callable[[list[Any]], list[Any]], starts_turn: Callable[[Any], bool]
) -> list[Any]:
    """`read` converts the end of the history to the framework's items. A limit leaves out whole turns only.

    A provider rejects a tool's result without its call, so the last turn may exceed the limit.
    """
    history = current().history
    count = limit or len(history)
    while True:
        items = read(await history.alast(count))
        is_whole = count >= len(history)
        if limit is None or (is_whole and len(items) <= limit):
            return items
        starts = [index for index, item in enumerate(items) if starts_turn(item)]
        if starts and len(items) >= limit:
            return items[next((start for start in starts if len(items) - start <= limit), starts[-1]) :]
        if is_whole:
            return items
        count *= 2


def _arguments(text: str) -> dict[str, Any]:
    with contextlib.suppress(ValueError):
        if isinstance(arguments := json.loads(text, parse_constant=str), dict):
            return arguments
    return {"input": text}

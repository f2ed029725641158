"""A session of the OpenAI Agents SDK in a conversation's history."""

import json
from typing import Any

from .._conversations.history import History
from ..context import current
from ._memory import ENDING, RecoveredTurn, check_limit, newest_items, take_unfinished_turns


class ConversationSession:
    """Keeps its items in the `ctx.history` of whichever turn uses it. A run reads the newest `limit`, or all.

    It needs no checkpoints: every attempt starts from the same history.
    """

    session_settings: Any = None

    def __init__(self, *, limit: int | None = None) -> None:
        check_limit("limit", limit)
        self.session_id: str = "amas-conversation"
        self._limit: int | None = limit

    async def get_items(self, limit: int | None = None) -> list[Any]:
        history = _history()
        if limit is not None:
            return await history.alast(limit)
        return await newest_items(self._limit, lambda item: item.get("role") == "user")

    async def add_items(self, items: list[Any]) -> None:
        _history().extend(items)

    async def pop_item(self) -> Any:
        history = _history()
        return history.pop() if history else None

    async def clear_session(self) -> None:
        _history().clear()


def _history() -> History:
    history = current().history
    for turn in take_unfinished_turns():
        history.extend(_items_of(turn))
    return history


def _items_of(turn: RecoveredTurn) -> list[dict[str, str]]:
    items = [{"role": "user", "content": turn.message}]
    for call in turn.calls:
        arguments = json.dumps(call.arguments, ensure_ascii=False)
        items.append({"type": "function_call", "call_id": call.id, "name": call.tool, "arguments": arguments})
        items.append({"type": "function_call_output", "call_id": call.id, "output": call.output})
    return [*items, {"role": "assistant", "content": ENDING}]

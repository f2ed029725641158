"""A session of the OpenAI Agents SDK in a conversation's history."""

import itertools
import json
from typing import Any

from .._conversations.unfinished_runs import Json, is_unfinished_run
from ..context import current
from ._files import extract_blocks
from ._memory import BEGINNING, calls_of, check_limit, ending_of, foreign_item, newest_items, text_in
from ._run_notes import RunNotes
from ._runs import refuse
from ._steering import check_option

# This item hides the newest one before it. Removing that from the history would store all the others again.
POPPED: Json = {"popped_item": True}


class ConversationSession:
    """A `Session` that keeps its items in the `ctx.history` of whichever turn uses it.

    It needs no checkpoints: every attempt starts from the same history.

    Args:
        limit: How many of the newest items a run reads. The default is all.
        steering: A run takes `ctx.new_messages()` before each model call. They pass the input guardrails.

    Attributes:
        session_id: A constant, because the turn selects the conversation.
        session_settings: None. The SDK reads it.
    """

    session_settings: Any = None

    def __init__(self, *, limit: int | None = None, steering: bool = False) -> None:
        check_limit("limit", limit)
        check_option(steering)
        self.steering: bool = steering
        self.session_id: str = "amas-conversation"
        self._limit: int | None = limit

    async def get_items(self, limit: int | None = None) -> list[Any]:
        """Returns the newest items, oldest first.

        Args:
            limit: The most items to return. The default is the session's.
        """
        if limit is not None:
            return await newest_items(limit, _read, lambda _: True) if limit > 0 else []
        return await newest_items(self._limit, _read, _is_from_user)

    async def add_items(self, items: list[Any]) -> None:
        """Adds items to `ctx.history`.

        Args:
            items: The SDK's items, oldest first.
        """
        current().history._add_memory(items, extract_blocks)

    async def pop_item(self) -> Any:
        """Removes the newest item and returns it, or None."""
        if not (newest := await self.get_items(1)):
            return None
        current().history.append(POPPED)
        return newest[0]

    async def clear_session(self) -> None:
        """Clears `ctx.history`."""
        current().history.clear()


class RunSession:
    """Holds back a run's items until it has a result. The SDK adds the input even if a guardrail rejects it."""

    def __init__(self, session: ConversationSession, guardrail_count: int) -> None:
        self.session_id: str = session.session_id
        self.session_settings: object = session.session_settings
        self.notes: RunNotes = RunNotes(session.steering)
        self._session: ConversationSession = session
        self._items: list[Any] = []
        self._open_guardrails: int = guardrail_count
        self._is_rejected: bool = False
        self._message: str | None = None
        # The steered messages that were taken before the first model turn.
        self._early: list[Json] = []

    async def get_items(self, limit: int | None = None) -> list[Any]:
        items = [*await self._session.get_items(limit), *self._items]
        return _repaired(items if limit is None else items[max(0, len(items) - limit) :])

    async def add_items(self, items: list[Any]) -> None:
        # A streamed run saves its input only after these.
        is_late_input = self._early and self._items == self._early and any(map(_is_from_user, items))
        self._items = [*items, *self._items] if is_late_input else [*self._items, *items]

    async def pop_item(self) -> Any:
        return self._items.pop() if self._items else await self._session.pop_item()

    async def clear_session(self) -> None:
        self._items.clear()
        await self._session.clear_session()

    async def take_messages(self, step: int, guardrail_count: int) -> list[Json]:
        """The input items for the steered messages, on which that many guardrails are about to run."""
        steered = await self.notes.steering.take_async(step) if self.notes.steering else []
        self._open_guardrails += guardrail_count if steered else 0
        items = [{"role": "user", "content": each.text} for each in steered]
        if step == 1:
            self._early = items
        return items

    def prepare_request(self, items: list[Any]) -> None:
        """Call it in a replay too, because a parallel guardrail may finish only there."""
        if self._message is None:
            newest = list(itertools.takewhile(_is_from_user, reversed(items)))[len(self._early) :]
            self._message = "\n".join(text_in(item["content"]) for item in reversed(newest))

    async def note_request(self, items: list[Any]) -> None:
        results = {item["call_id"]: item["output"] for item in items if item.get("type") == "function_call_output"}
        await self.notes.note_prompt_async(self._message if self._has_passed else None, results)

    async def note_guardrail(self, is_rejected: bool) -> None:
        self._open_guardrails -= 1
        self._is_rejected |= is_rejected
        await (self.notes.note_rejection() if is_rejected else self.note_request([]))

    async def commit(self) -> None:
        if self._has_passed:
            await self._session.add_items(self._items)
            self.notes.is_remembered = True

    @property
    def _has_passed(self) -> bool:
        return self._open_guardrails <= 0 and not self._is_rejected


def _is_from_user(item: Json) -> bool:
    return item.get("role") == "user"


def _repaired(items: list[Json]) -> list[Json]:
    """Leaves out the results whose calls the agent has trimmed away. The SDK does that for calls without results."""
    if items and "type" in items[0] and items[0].get("role") in (None, "assistant"):
        items = [{"role": "user", "content": BEGINNING}, *items]
    calls = {item["call_id"] for item in items if item.get("type") == "function_call"}
    return [item for item in items if item.get("type") != "function_call_output" or item["call_id"] in calls]


def _read(stored: list[Any]) -> list[Any]:
    items: list[Any] = []
    for item in stored:
        if item == POPPED:
            del items[-1:]
        elif is_unfinished_run(item):
            items += _items_of(item)
        elif isinstance(item, str):
            items.append({"role": "user", "content": item})
        elif isinstance(item, dict) and ("type" in item or _is_plain_message(item)):
            items.append(item)
        else:
            refuse(foreign_item(item, "the OpenAI Agents SDK"))
    return items


def _is_plain_message(item: Json) -> bool:
    has_role = item.get("role") in ("user", "assistant", "system", "developer")
    return has_role and "content" in item and not item.get("tool_calls")


def _items_of(run: Json) -> list[Json]:
    items = [{"role": "user", "content": run["message"]}]
    for call in calls_of(run):
        arguments = json.dumps(call.arguments, ensure_ascii=False)
        items.append({"type": "function_call", "call_id": call.id, "name": call.tool, "arguments": arguments})
        items.append({"type": "function_call_output", "call_id": call.id, "output": call.output})
    return [*items, {"role": "assistant", "content": ending_of(run)}]

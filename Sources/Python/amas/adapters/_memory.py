"""What the adapters share to keep a framework's memory in a conversation."""

import contextlib
import json
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from .._conversations.turn import UnfinishedTurn
from .._values.conversion import to_plain_json
from .._values.encoding import clean, encode
from ..context import current
from ._runs import digest

# The member of a tool's checkpoint that describes the call.
CALL: str = "$tool_call"
# Without these limits, one large unfinished turn would make every later turn fail too.
TEXT_BYTES: int = 8 << 10
RECOVERED_BYTES: int = 128 << 10
# About what a framework adds to a pair of messages.
OVERHEAD_BYTES: int = 512
ENDING: str = "(This turn ended before its reply was complete.)"


@dataclass(frozen=True)
class ToolCall:
    id: str
    tool: str
    arguments: dict[str, Any]
    output: str


@dataclass(frozen=True)
class RecoveredTurn:
    id: str
    message: str
    calls: list[ToolCall]


def describe_call(tool: str, arguments: object, output: object) -> dict[str, object]:
    """More members for a tool's checkpoint. They are text, so that later code can read them whatever its classes."""
    if not current()._turn:
        return {}
    return {CALL: {"tool": tool, "arguments": _text(arguments), "output": _text(output)}}


def take_unfinished_turns() -> list[RecoveredTurn]:
    """Only an attempt's first caller outside of checkpoints gets them. The newest take precedence."""
    context = current()
    turn = context._require_turn()
    if turn.has_recovered or context._attempt.branch().level.call:
        return []
    turn.has_recovered = True
    recovered: list[RecoveredTurn] = []
    room = RECOVERED_BYTES
    for unfinished in reversed(turn.unfinished):
        calls = _calls_of(unfinished)
        # The message itself may be what a guardrail or the provider has rejected.
        if unfinished.status == "failed" and not calls:
            continue
        message = _text(unfinished.message)
        room -= len(encode(message)) + OVERHEAD_BYTES
        if room < 0:
            break
        recovered.insert(0, RecoveredTurn(unfinished.task_id, message, []))
        for call in reversed(calls):
            room -= len(encode(vars(call))) + OVERHEAD_BYTES
            if room >= 0:
                recovered[0].calls.insert(0, call)
    return recovered


def check_limit(name: str, limit: int | None) -> None:
    if limit is not None and (type(limit) is not int or limit < 1):
        raise ValueError(f"{name} is {limit!r}; it must be None or an integer of at least 1")


async def newest_items(limit: int | None, starts_turn: Callable[[Any], bool]) -> list[Any]:
    """Whole turns only, because a provider rejects a tool's result without its call. The last may exceed the limit."""
    history = current().history
    count = limit or len(history)
    while True:
        items = await history.alast(count)
        if limit is None or len(history) <= limit:
            return items
        if starts := [index for index, item in enumerate(items) if starts_turn(item)]:
            return items[starts[0] if count == limit else starts[-1] :]
        if count >= len(history):
            return items
        count *= 2


def _calls_of(turn: UnfinishedTurn) -> list[ToolCall]:
    """A finished tool stands for the tools of its sub-agent."""
    described = {name: value[CALL] for name, value in turn.checkpoints.items() if _has_call(value)}
    prefixes = tuple(f"{name}/" for name in described)
    return [
        ToolCall(f"call_{digest(turn.task_id, name)}", call["tool"], _arguments(call["arguments"]), call["output"])
        for name, call in described.items()
        if not name.startswith(prefixes)
    ]


def _has_call(value: object) -> bool:
    call = value.get(CALL) if isinstance(value, dict) else None
    return isinstance(call, dict) and all(isinstance(call.get(name), str) for name in ("tool", "arguments", "output"))


def _arguments(text: str) -> dict[str, Any]:
    with contextlib.suppress(ValueError):
        if isinstance(arguments := json.loads(text, parse_constant=str), dict):
            return arguments
    return {"input": text}


def _text(value: object) -> str:
    try:
        text = value if isinstance(value, str) else encode(to_plain_json(value)).decode()
    except (TypeError, ValueError, RecursionError):
        text = str(value)
    kept = clean(text, TEXT_BYTES)
    return kept if len(kept) == len(text) else f"{kept} (truncated)"

"""PydanticAI's message history in a conversation's history, one message for each item."""

# mypy: disable-error-code="import-not-found, misc, no-any-return"

import contextlib
import json
from collections.abc import AsyncIterator, Callable
from typing import Any

from pydantic_ai.messages import (
    ModelMessagesTypeAdapter,
    ModelRequest,
    ModelResponse,
    SystemPromptPart,
    TextPart,
    ToolCallPart,
    ToolReturnPart,
    UserPromptPart,
)

from ..context import current
from ._memory import ENDING, RecoveredTurn, describe_call, newest_items, take_unfinished_turns


@contextlib.asynccontextmanager
async def remembering(
    iterate: Callable[..., Any], agent: Any, prompt: object, options: dict[str, Any], limit: int | None
) -> AsyncIterator[Any]:
    """Takes the place of `Agent.iter`, through which all runs go."""
    for turn in take_unfinished_turns():
        _append(_messages_of(turn))
    messages = ModelMessagesTypeAdapter.validate_json(json.dumps(await newest_items(limit, _starts_turn)))
    if messages and not any(isinstance(part, SystemPromptPart) for part in messages[0].parts):
        # PydanticAI adds the system prompts only to an empty history.
        given = {name: options.get(name) for name in ("deps", "model")}
        if parts := await agent.system_prompt_parts(prompt=prompt, message_history=messages, **given):
            messages.insert(0, ModelRequest(parts))
    async with iterate(agent, prompt, **{**options, "message_history": messages}) as run:
        yield run
    if run.result:
        _append(run.result.new_messages())


def describe_tool_call(tool: str, ctx: Any, stored: Any) -> dict[str, object]:
    """`stored` is PydanticAI's JSON for the outcome, which may also be a retry or a request for an approval."""
    if not (current()._turn and isinstance(stored, dict) and "result" in stored):
        return {}
    output = stored["result"]
    if stored.get("kind") != "tool_content_result" and isinstance(output, dict):
        is_wrapped = output.get("kind") == "tool-return" or stored.get("kind") == "tool_return_with_raw_content"
        # The metadata of a `ToolReturn` is not for the model.
        output = output.get("return_value") if is_wrapped else output
    return describe_call(tool, arguments_of_call(ctx), output)


def arguments_of_call(ctx: Any) -> object:
    parts = (part for message in reversed(ctx.messages) for part in message.parts if isinstance(part, ToolCallPart))
    return next((part.args for part in parts if part.tool_call_id == ctx.tool_call_id), None) or {}


def _append(messages: list[Any]) -> None:
    current().history.extend(json.loads(ModelMessagesTypeAdapter.dump_json(messages)))


def _starts_turn(message: dict[str, Any]) -> bool:
    kinds = {part["part_kind"] for part in message["parts"]}
    return "user-prompt" in kinds and kinds.isdisjoint({"tool-return", "retry-prompt"})


def _messages_of(turn: RecoveredTurn) -> list[Any]:
    messages = [ModelRequest([UserPromptPart(turn.message)])]
    for call in turn.calls:
        messages.append(ModelResponse([ToolCallPart(call.tool, call.arguments, call.id)]))
        messages.append(ModelRequest([ToolReturnPart(call.tool, call.output, call.id)]))
    return [*messages, ModelResponse([TextPart(ENDING)])]

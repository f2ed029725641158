"""PydanticAI's message history in a conversation's history, one message for each item."""

# mypy: disable-error-code="import-not-found, misc, no-any-return"

import contextlib
import json
from collections.abc import AsyncIterator, Callable
from contextvars import ContextVar
from typing import Any

from pydantic import ValidationError
from pydantic_ai.capabilities import AbstractCapability, Hooks, WrapperCapability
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

from .._conversations.unfinished_runs import Json, is_unfinished_run
from .._values.files import reference_of
from ..context import current
from ._memory import BEGINNING, calls_of, ending_of, foreign_item, newest_items, text_in
from ._pydantic_files import extract_binaries
from ._run_notes import RunNotes, finish_call
from ._runs import Run, refuse

# With these a capability can change or reject a tool's result.
RESULT_HOOKS: tuple[str, ...] = ("after_tool_execute", "wrap_tool_execute")
# With these it can check the message while the model runs.
PARALLEL_HOOKS: tuple[str, ...] = ("wrap_run", "wrap_node_run", "wrap_model_request")
# The agent of the innermost run that uses the memory, and that run's notes.
_remembering: ContextVar[tuple[object, RunNotes] | None] = ContextVar("amas_pydantic_ai_memory", default=None)


class _Notes(RunNotes):
    def __init__(self, has_steering: bool) -> None:
        super().__init__(has_steering)
        # For each step whose request has steered messages: the number of the user's parts before them.
        self.own_parts: dict[int, int] = {}


@contextlib.asynccontextmanager
async def remembering(
    iterate: Callable[..., Any], agent: Any, prompt: object, options: dict[str, Any], limit: int | None, steers: bool
) -> AsyncIterator[Any]:
    """Takes the place of `Agent.iter`, through which all runs go."""
    messages = await newest_items(limit, _read, _starts_turn)
    if messages:
        _repair(messages)
        # PydanticAI adds the system prompts only to an empty history.
        given = {name: options.get(name) for name in ("deps", "model")}
        if parts := await agent.system_prompt_parts(prompt=prompt, message_history=messages, **given):
            messages.insert(0, ModelRequest(parts))
    notes = _Notes(steers)
    outer = _remembering.get()
    _remembering.set((agent, notes))
    try:
        with notes.running():
            async with iterate(agent, prompt, **{**options, "message_history": messages}) as run:
                yield run
            if run.result:
                _append(run.result.new_messages(), is_first=not messages)
                notes.is_remembered = True
    finally:
        _remembering.set(outer)


def begin_notes(run: Run, agent: object) -> None:
    """A guardrail may run another agent before the one that uses the memory has begun."""
    if (pending := _remembering.get()) and pending[0] is agent and not pending[1].has_begun:
        pending[1].begin(run)


async def steer(run: Run, ctx: Any, node: Any) -> None:
    """Adds the new messages to a model's request, before the hooks and history processors get that."""
    turn = run.context._turn
    notes = turn.runs.get(run.branch) if turn else None
    # The continuation of a suspended response sends no request.
    if not isinstance(notes, _Notes) or not notes.steering or getattr(node, "_resume_suspended", None):
        return
    step = ctx.run_step + 1
    if steered := await notes.steering.take_async(step):
        parts = node.request.parts
        notes.own_parts.setdefault(step, sum(isinstance(part, UserPromptPart) for part in parts))
        node.request.parts = [*parts, *(UserPromptPart(each.text) for each in steered)]


async def note_request(run: Run, ctx: Any) -> None:
    """The hooks and history processors have run by now."""
    turn = run.context._turn
    if turn and isinstance(notes := turn.runs.get(run.branch), _Notes):
        parts = ctx.messages[-1].parts
        texts = [text_in(part.content) for part in parts if isinstance(part, UserPromptPart)]
        message = "\n".join(texts[: notes.own_parts.get(ctx.run_step)])
        results = {part.tool_call_id: part.content for part in parts if isinstance(part, ToolReturnPart)}
        await notes.note_prompt_async(None if _has_hook(ctx, PARALLEL_HOOKS) else message, results)


def finish_tool_call(tool: str, ctx: Any, stored: Any) -> dict[str, object]:
    """`stored` is PydanticAI's JSON for the outcome, which may also be a retry or a request for an approval."""
    if not (current()._turn and isinstance(stored, dict) and "result" in stored):
        return {}
    output = stored["result"]
    if stored.get("kind") != "tool_content_result" and isinstance(output, dict):
        is_wrapped = output.get("kind") == "tool-return" or stored.get("kind") == "tool_return_with_raw_content"
        # The metadata of a `ToolReturn` is not for the model.
        output = output.get("return_value") if is_wrapped else output
    return finish_call(tool, ctx.tool_call_id, arguments_of_call(ctx), output, _has_hook(ctx, RESULT_HOOKS))


def arguments_of_call(ctx: Any) -> object:
    parts = (part for message in reversed(ctx.messages) for part in message.parts if isinstance(part, ToolCallPart))
    return next((part.args for part in parts if part.tool_call_id == ctx.tool_call_id), None) or {}


def _repair(messages: list[Any]) -> None:
    """The agent may have cut the history inside a turn. PydanticAI itself leaves out a result without its call."""
    if getattr(messages[0], "model_name", None) or any(isinstance(part, ToolReturnPart) for part in messages[0].parts):
        messages.insert(0, ModelRequest([UserPromptPart(BEGINNING)]))
    if isinstance(messages[-1], ModelResponse) and messages[-1].tool_calls:
        # PydanticAI adds the missing results of such a response.
        messages[-1].state = "interrupted"


def _append(messages: list[Any], is_first: bool) -> None:
    items = json.loads(ModelMessagesTypeAdapter.dump_json(messages))
    if items and is_first:
        # Each run gets the system prompts of its own code.
        items[0]["parts"] = [part for part in items[0]["parts"] if part["part_kind"] != "system-prompt"]
    current().history._add_memory(items, extract_binaries)


def _has_hook(ctx: Any, hooks: tuple[str, ...]) -> bool:
    capabilities: list[object] = []
    ctx.root_capability.apply(capabilities.append)
    return any(_implements(capability, hooks) for capability in capabilities)


def _implements(capability: Any, hooks: tuple[str, ...]) -> bool:
    # `apply` skips a single capability inside a wrapper, such as that of `prefix_tools`.
    if isinstance(capability, WrapperCapability) and _implements(capability.wrapped, hooks):
        return True
    kind = type(capability)
    if kind is Hooks:
        return any(capability._get(hook) for hook in hooks)
    if kind.__module__.startswith(("pydantic_ai.", "amas.")):
        return False
    return any(getattr(kind, hook) is not getattr(AbstractCapability, hook) for hook in hooks)


def _starts_turn(message: Any) -> bool:
    kinds = {part.part_kind for part in message.parts}
    return "user-prompt" in kinds and kinds.isdisjoint({"tool-return", "retry-prompt"})


def _read(items: list[Any]) -> list[Any]:
    return [message for item in items for message in (_messages_of(item) if is_unfinished_run(item) else [_load(item)])]


def _load(item: object) -> Any:
    match item:
        case str(text) | {"role": "user", "content": str(text)}:
            return ModelRequest([UserPromptPart(text)])
        case {"role": "system" | "developer", "content": str(text)}:
            return ModelRequest([SystemPromptPart(text)])
        case {"role": "assistant", "content": str(text), **others} if not others.get("tool_calls"):
            return ModelResponse([TextPart(text)])
    try:
        return ModelMessagesTypeAdapter.validate_json(json.dumps([item], default=reference_of))[0]
    except (TypeError, ValidationError):
        refuse(foreign_item(item, "PydanticAI"))


def _messages_of(run: Json) -> list[Any]:
    messages = [ModelRequest([UserPromptPart(run["message"])])]
    for call in calls_of(run):
        messages.append(ModelResponse([ToolCallPart(call.tool, call.arguments, call.id)]))
        messages.append(ModelRequest([ToolReturnPart(call.tool, call.output, call.id)]))
    return [*messages, ModelResponse([TextPart(ending_of(run))])]

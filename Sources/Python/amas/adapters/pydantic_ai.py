"""Makes a PydanticAI agent durable: `Agent(..., capabilities=[Durability()])`."""

# mypy: disable-error-code="import-not-found, misc, no-any-return"

import dataclasses
import functools
import uuid
from collections.abc import AsyncIterable, Awaitable, Callable
from contextvars import ContextVar
from decimal import Decimal
from typing import Any

from .._values.files import restore_files
from ..checkpoint import AS_CALLED, RecordedAs
from ..context import current
from ..errors import Interrupted, NonRetryableError
from ._versions import importing, requiring

PACKAGE: str = "pydantic-ai-slim"

with importing(PACKAGE):
    from pydantic_ai import (
        Agent,
        DeferredToolRequests,
        DeferredToolResults,
        RunContext,
        TextPart,
        ToolDenied,
        UserPromptPart,
    )
    from pydantic_ai.durable_exec import (
        JSON_CODEC,
        BaseDurabilityCapability,
        CapabilityOperationId,
        DurabilityEngineSpec,
        DurableOperationId,
        EventStreamHandlerId,
        JournalCallableOperationBackend,
        ModelCompactMessagesId,
        ModelCountTokensId,
        ModelRequestId,
        RoleBasedOperationConfig,
        ToolsetCallToolId,
        ToolsetGetInstructionsId,
        ToolsetGetToolsId,
        ToolsetValidateToolArgumentsId,
        conversation_id_from_run_id,
    )
    from pydantic_ai.exceptions import UnexpectedModelBehavior, UsageLimitExceeded
    from pydantic_ai.models import Model
    from pydantic_ai.tool_manager import ToolManager
    from pydantic_ai.toolsets import AbstractToolset
    from pydantic_ai.usage import RunUsage

    from ._backtests import CALLBACK, INTERNAL, model_turn, response, running_backtest
    from ._files import is_gateway
    from ._memory import check_limit
    from ._public import showing_tool
    from ._pydantic_files import messages_for_model, result_with_files, with_files
    from ._pydantic_memory import arguments_of_call, begin_notes, finish_tool_call, note_request, remembering, steer
    from ._pydantic_workspaces import DirectoryWorkspace, in_workspace, recorded_operation
    from ._recordings import record
    from ._runs import Run, Tool, Unit, before_unrecorded_tool, digest, is_in_agent, label, refuse, wrap
    from ._shared_state import tool_step
    from ._steering import check_option

__all__ = ["DirectoryWorkspace", "Durability", "gateway_model", "with_files"]

# An attribute of the models that `gateway_model` returns.
IS_GATEWAY: str = "_amas_is_gateway"
# The innermost run, with its capability.
_running: ContextVar[tuple[Run, "Durability"] | None] = ContextVar("amas_pydantic_ai_run", default=None)


def gateway_model(name: str = "auto") -> Model:
    """A model of the cluster, at the cost of whichever task calls it.

    Args:
        name: The model's name. With "auto", the cluster selects one.
    """
    from pydantic_ai.models.openai import OpenAIChatModel
    from pydantic_ai.providers.openai import OpenAIProvider

    from ._gateway import openai_client

    _wrap_framework()
    model = OpenAIChatModel(name, provider=OpenAIProvider(openai_client=openai_client()))
    setattr(model, IS_GATEWAY, True)
    return model


class Durability(BaseDurabilityCapability[Any]):
    """Stores model calls and tool calls as checkpoints. Outside of a worker's agent it does nothing.

    Args:
        memory: A run in a conversation's turn continues the messages in `ctx.history`, and adds its own.
        memory_limit: How many of the newest messages it reads. The default is all.
        steering: Adds `ctx.new_messages()` to each model call. It needs `memory`.
        options: Those of PydanticAI's `BaseDurabilityCapability`, such as `name`.
    """

    engine_spec = DurabilityEngineSpec(
        engine_name="AMAS",
        durable_unit_noun="checkpoint",
        durable_container_noun="step",
        codec=JSON_CODEC,
        serialization_failure=lambda error: NonRetryableError(f"a value cannot be stored as JSON: {error}"),
        unsupported_runtime_toolset_kinds=frozenset({"function", "mcp", "dynamic"}),
        control_flow_error_types=(Interrupted,),
        _records_unit_failures=True,
    )

    def __init__(
        self, *, memory: bool = False, memory_limit: int | None = None, steering: bool = False, **options: Any
    ) -> None:
        check_limit("memory_limit", memory_limit)
        check_option(steering)
        if steering and not memory:
            raise ValueError("steering needs memory=True")
        if memory_limit and not memory:
            raise ValueError("memory_limit needs memory=True")
        super().__init__(**options)
        self.memory: bool = memory
        self.memory_limit: int | None = memory_limit
        self.steering: bool = steering

    @property
    def in_durable_context(self) -> bool:
        return is_in_agent()

    def for_agent(self, agent: Any) -> Any:
        _wrap_framework()
        if not agent.name:
            self.name: str = self.name or "agent"
        return super().for_agent(agent)

    def get_durable_operation_backend(self) -> "_Backend":
        return _Backend(self)

    def get_default_run_id(self) -> str | None:
        if not is_in_agent():
            return None
        attempt = current()._attempt
        branch = attempt.branch()
        place = (attempt.lease.job["idempotency_key"], branch.level.prefix, branch.position, branch.count(Durability))
        return str(uuid.uuid5(uuid.NAMESPACE_URL, ascii(place)))

    def get_default_conversation_id(self, run_id: str) -> str | None:
        return conversation_id_from_run_id(run_id) if is_in_agent() else None

    def get_wrapper_toolset(self, toolset: AbstractToolset[Any]) -> AbstractToolset[Any] | None:
        if is_in_agent():
            toolset.apply(_refuse_custom_toolset)
        return super().get_wrapper_toolset(toolset)

    async def wrap_run(self, ctx: RunContext[Any], *, handler: Any) -> Any:
        if not is_in_agent():
            return await handler()
        if self.memory and not Durability.from_agent(ctx.agent):
            refuse("Durability(memory=True) must be a capability of the agent, not of one run")
        run = Run()
        await run.begin_async(self.name, ctx.prompt, ctx.deps, _digest_of_history(ctx))
        begin_notes(run, ctx.agent)
        outer = _running.get()
        _running.set((run, self))
        try:
            async with run.running(UnexpectedModelBehavior, UsageLimitExceeded):
                return await super().wrap_run(ctx, handler=handler)
        finally:
            _running.set(outer)

    async def before_node_run(self, ctx: RunContext[Any], *, node: Any) -> Any:
        if self.steering and Agent.is_model_request_node(node) and (run := _run_of(self)):
            await steer(run, ctx, node)
        return await super().before_node_run(ctx, node=node)

    async def durable_sleep(self, seconds: float) -> None:
        await current().adelay(max(0, seconds))

    async def handle_deferred_tool_calls(
        self, ctx: RunContext[Any], *, requests: DeferredToolRequests
    ) -> DeferredToolResults | None:
        run = _run_of(self)
        if not run or not requests.approvals:
            return None
        results = DeferredToolResults()
        for call in requests.approvals:
            title = _tool_title(call.tool_name, ctx.run_step, call.tool_call_id)
            details = {"arguments": call.args_as_dict()}
            rejection = await run.rejection_of_tool(f"{title} approval", call.tool_name, details)
            results.approvals[call.tool_call_id] = ToolDenied(rejection) if rejection else True
        return results


class _Backend(JournalCallableOperationBackend[Any]):
    def __init__(self, durability: Durability) -> None:
        config: RoleBasedOperationConfig[Any] = RoleBasedOperationConfig(model={}, event={}, capability={}, tool={})
        super().__init__(agent_name=durability.name, default_model_id=durability.default_model_id, config=config)
        self._durability: Durability = durability

    def execution_attempt(self) -> int:
        return current().attempt

    async def execute(
        self,
        *,
        operation_id: DurableOperationId,
        name: str,
        body: Callable[[], Awaitable[object]],
        cache_key: tuple[Any, ...],
        config: object,
    ) -> object:
        if not is_in_agent():
            return await body()
        run = _run_of(self._durability)
        body = in_workspace(body, operation_id, cache_key)
        title = name.removeprefix(f"{self._durability.name}__")
        if isinstance(operation_id, CapabilityOperationId):
            # Hooks call these from any task and in any order, so their arguments identify them.
            _, arguments, _ = cache_key
            name = f"{run.name} {title}" if run else name
            recorded_as = recorded_operation(operation_id, cache_key)
            return await Unit(name, body, arguments, recorded_as=recorded_as).run_async()
        if not run:
            return await Unit(name, body).run_async()
        if isinstance(operation_id, EventStreamHandlerId):
            (event,) = cache_key
            title = f"event {digest(type(event).__name__, getattr(event, 'tool_call_id', None))}"
            recorded_as = self._with_handler(INTERNAL._replace(kind=f"event {type(event).__name__}"))
            return await run.step(title, body, recorded_as)
        ctx = next((part for part in cache_key if isinstance(part, RunContext)), None)
        if ctx is None:
            return await run.step(title, body)
        if isinstance(operation_id, ToolsetCallToolId):
            # A tool of an MCP server or a dynamic toolset has no function.
            function = getattr(cache_key[-1], "call_func", None)
            return await _call_tool(run, cache_key[0], cache_key[1], function, body, ctx)
        if isinstance(operation_id, ModelRequestId):
            title = "turn"
            body = functools.partial(_request, run, body, ctx)
        title = f"{title} {digest(ctx.tool_call_id) if ctx.tool_call_id else ctx.run_step}"
        return await run.step(title, body, await self._recorded_as(operation_id, cache_key, ctx))

    def _with_handler(self, recorded_as: RecordedAs) -> RecordedAs:
        handler = getattr(self._durability, "_event_stream_handler", None)
        return recorded_as._replace(code=handler, has_handler=True, has_no_effect=False) if handler else recorded_as

    async def _recorded_as(self, operation: object, cache_key: tuple[Any, ...], ctx: RunContext[Any]) -> RecordedAs:
        if isinstance(operation, ModelRequestId | ModelCompactMessagesId | ModelCountTokensId):
            # A capability can choose another model than the run's for one request.
            model = await self._durability._resolve_model_for_request(cache_key[0], ctx) if running_backtest() else None
            return self._with_handler(model_turn(lambda: _urls_of(model), ctx.prompt, _response))
        if isinstance(operation, ToolsetValidateToolArgumentsId):
            return CALLBACK._replace(kind=f"validation {cache_key[0]}", arguments=(cache_key[1],))
        return CALLBACK if isinstance(operation, ToolsetGetToolsId | ToolsetGetInstructionsId) else AS_CALLED


def _urls_of(model: Any) -> list[object]:
    """A fallback model may call any of its members."""
    members = getattr(model, "models", None)
    return [url for member in members for url in _urls_of(member)] if members else [model.base_url]


def _response(stored: Any) -> str:
    parts = stored.get("response", stored)["parts"]
    texts = (part["content"] for part in parts if part["part_kind"] == "text")
    return response(texts, ((part["tool_name"], part["args"]) for part in parts if part["part_kind"] == "tool-call"))


def _stream_handler(original: Callable[..., Any], durability: Durability) -> Any:
    """A backtest replaces the handler, which may have effects. Without one, the request would not be streamed."""
    handler = original(durability)
    return _discard_events if handler and running_backtest() else handler


async def _discard_events(_: object, events: AsyncIterable[object]) -> None:
    async for _ in events:
        pass


async def _request(run: Run, body: Callable[[], Awaitable[object]], ctx: RunContext[Any]) -> object:
    await note_request(run, ctx)
    return await body()


async def _call_tool(
    run: Run, tool: str, arguments: object, code: object, body: Callable[[], Awaitable[object]], ctx: RunContext[Any]
) -> object:
    async def call() -> dict[str, object]:
        with showing_tool(tool, arguments_of_call(ctx)) as described:
            result = await body()
            described.update(finish_tool_call(tool, ctx, result))
        # PydanticAI has turned the files in the result into JSON.
        return {"result": restore_files(result)}

    title = _tool_title(tool, ctx.run_step, ctx.tool_call_id)
    called = Tool(tool, ctx.tool_call_id, lambda output: {"result": {"kind": "tool_content_result", "result": output}})
    called = called._replace(code=code)
    return (await tool_step(run, called, arguments, title, call, ctx.deps, ctx.usage, _add_usage))["result"]


def _run_of(durability: Durability) -> Run | None:
    running = _running.get()
    return running[0] if running and running[1].agent is durability.agent else None


def _digest_of_history(ctx: RunContext[Any]) -> str:
    """Parallel runs may continue different conversations with the same prompt."""
    parts = (part for message in ctx.messages for part in message.parts if isinstance(part, TextPart | UserPromptPart))
    return digest([part.content for part in parts if isinstance(part.content, str)])


def _tool_title(tool: str, run_step: int, call_id: str | None) -> str:
    return f"{label(tool)} {digest(tool, run_step, call_id)}"


def _refuse_custom_toolset(toolset: AbstractToolset[Any]) -> None:
    """PydanticAI passes only the calls of its own toolsets to a durable engine."""
    bases = (base for base in type(toolset).__mro__ if base is not AbstractToolset)
    if not any(base.__module__.startswith("pydantic_ai") for base in bases):
        refuse(f"the tools of {type(toolset).__name__} are not durable; use a FunctionToolset or an MCPToolset")


@functools.cache
def _wrap_framework() -> None:
    with requiring(PACKAGE):
        wrap(Agent, "iter", _iterate, "user_prompt", "message_history")
        wrap(Durability, "_effective_event_stream_handler", _stream_handler)
        for operation in "_model_request_operation", "_model_request_stream_operation", "_count_tokens_operation":
            wrap(Durability, operation, _send_messages, "params")
        wrap(ToolManager, "_raw_execute", _execute_tool, "validated")
        wrap(RunUsage, "__setattr__", _record_counter)
        wrap(RunUsage, "incr", _record_details, "incr_usage")


def _iterate(original: Callable[..., Any], agent: Any, user_prompt: object = None, **options: Any) -> Any:
    """A run with a history of its own, or inside a checkpoint as a sub-agent is, does not use the memory."""
    durability = Durability.from_agent(agent)
    wants_memory = durability and durability.memory and options.get("message_history") is None
    if wants_memory and not current()._attempt.branch().level.call:
        return remembering(original, agent, user_prompt, options, durability.memory_limit, durability.steering)
    return original(agent, user_prompt, **options)


async def _execute_tool(original: Callable[..., Any], manager: Any, validated: Any, **options: object) -> Any:
    is_durable = bool(Durability.from_run_context(manager.ctx))
    if _running.get() and not is_durable:
        refuse("the tools of a sub-agent are not durable; give it capabilities=[Durability()] too")
    if hasattr(manager.ctx.model, IS_GATEWAY) and not is_durable:
        refuse("the agent's tools are not durable; give it capabilities=[Durability()]")
    if not is_durable or validated.tool.tool_def.durable is False:
        await before_unrecorded_tool(validated.call.tool_name)
    return result_with_files(await original(manager, validated, **options))


async def _send_messages(original: Callable[..., Any], durability: Durability, params: Any) -> Any:
    """It runs inside the request's checkpoint, so a replay downloads no file."""

    async def uses_gateway() -> bool:
        model = await durability._resolve_model_for_request(params.model_id, params.run_context)
        return all(map(is_gateway, _urls_of(model)))

    messages = await messages_for_model(params.messages, uses_gateway)
    return await original(
        durability, params if messages is params.messages else dataclasses.replace(params, messages=messages)
    )


def _record_counter(original: Callable[..., None], usage: Any, name: str, value: Any) -> None:
    """Parallel sub-agents share their run's usage, so its difference after a tool would include the other tools'."""
    earlier = getattr(usage, name, None)
    original(usage, name, value)
    if isinstance(value, int | float | Decimal) and value != earlier:
        record(usage, {name: value - (earlier or 0)})


def _record_details(original: Callable[..., None], usage: Any, incr_usage: Any) -> None:
    original(usage, incr_usage)
    if incr_usage.details:
        record(usage, {"details": dict(incr_usage.details)})


def _add_usage(usage: Any, increase: dict[str, Any]) -> None:
    usage.incr(RunUsage(**increase))

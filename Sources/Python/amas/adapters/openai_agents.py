"""Makes the OpenAI Agents SDK durable: after `install()`, so is every `Runner` call inside a worker's agent.

The SDK has no interface for this, so the functions through which all runs reach models and tools are wrapped. That also
covers handoffs, agents as tools, guardrails' agents and MCP tools.
"""

# mypy: disable-error-code="import-not-found, misc, no-any-return"

import asyncio
import contextlib
import copy
import dataclasses
import functools
import json
from collections.abc import AsyncIterator, Callable, Iterator
from contextvars import ContextVar
from typing import Any

import agents
from agents.run import AgentRunner
from agents.run_internal import run_loop, tool_execution

from ..context import current
from ..errors import NonRetryableError, RetryLater
from . import _gateway, _objects
from ._runs import Run, Unit, digest, label, refuse, wrap
from ._shared_state import tool_step

__all__ = ["install"]

Original = Callable[..., Any]
# Those after the first run at the provider, as a part of the model's turn.
DURABLE_TOOLS: tuple[type, ...] = (
    agents.FunctionTool,
    agents.CodeInterpreterTool,
    agents.FileSearchTool,
    agents.ImageGenerationTool,
    agents.ToolSearchTool,
    agents.WebSearchTool,
)
_running: ContextVar["_AgentRun"] = ContextVar("amas_openai_agents_run")
_uses_gateway: bool = True


def install(*, use_gateway: bool = True) -> None:
    """With `use_gateway`, an agent's model name is one of the cluster's, and the default is `ctx.model`."""
    global _uses_gateway
    _uses_gateway = use_gateway
    _wrap_sdk()


@functools.cache
def _wrap_sdk() -> None:
    wrap(AgentRunner, "run", _run)
    wrap(AgentRunner, "run_streamed", _run_streamed)
    wrap(run_loop, "get_model", _get_model)
    wrap(run_loop, "get_all_tools", _get_tools)
    wrap(run_loop, "get_handoffs", _get_handoffs)
    wrap(tool_execution, "_invoke_function_tool_with_metadata", _invoke_tool)
    wrap(tool_execution._FunctionToolBatchExecutor, "_maybe_execute_tool_approval", _approve_tool)
    wrap(agents.tool, "maybe_invoke_function_tool_failure_error_function", _describe_error)


class _AgentRun(Run):
    def __init__(self, name: str, *inputs: object) -> None:
        super().__init__()
        self.turn: int = 0
        # `run_streamed` is not async, so the run's first checkpoint is awaited later.
        self.begun: asyncio.Task[None] = asyncio.create_task(self.begin_async(name, *inputs))

    def next_turn(self) -> str:
        self.turn += 1
        return f"turn {self.turn}"

    def tool_title(self, tool: str, call_id: str, arguments: str) -> str:
        return f"{label(tool)} {digest(tool, self.turn, call_id, arguments)}"


class _GatewayProvider(agents.ModelProvider):
    def get_model(self, model_name: str | None) -> agents.Model:
        return agents.OpenAIResponsesModel(model_name or current().model, _gateway.openai_client())


@contextlib.contextmanager
def _durable_options(agent: Any, given: object, options: dict[str, Any]) -> Iterator[dict[str, Any]]:
    config = options.get("run_config") or {}
    config = agents.RunConfig(**config) if isinstance(config, dict) else copy.copy(config)
    if isinstance(given, agents.RunState):
        refuse("a run from a RunState is not durable; pass the input, and AMAS requests the approvals")
    if config.sandbox:
        refuse("the sandbox of the OpenAI Agents SDK is not durable; use function tools")
    if _uses_gateway and type(config.model_provider) is agents.MultiProvider:
        config.model_provider = _GatewayProvider()
    run = _AgentRun(agent.name, given, options.get("context"))
    session = options.get("session")
    token = _running.set(run)
    try:
        yield {**options, "run_config": config, "session": None if session is None else _Session(session, run)}
    finally:
        _running.reset(token)


async def _run(original: Original, runner: object, starting_agent: object, input: object, **options: Any) -> Any:
    with _durable_options(starting_agent, input, options) as durable:
        await _running.get().begun
        return await original(runner, starting_agent, input, **durable)


def _run_streamed(original: Original, runner: object, starting_agent: object, input: object, **options: Any) -> Any:
    with _durable_options(starting_agent, input, options) as durable:
        return original(runner, starting_agent, input, **durable)


def _get_model(original: Original, *args: object) -> Any:
    model = original(*args)
    run = _running.get()

    async def get_response(*args: object, **kwargs: object) -> Any:
        return await run.step(run.next_turn(), lambda: model.get_response(*args, **kwargs))

    durable = copy.copy(model)
    durable.get_response = get_response
    durable.stream_response = lambda *args, **kwargs: _stream(run, lambda: model.stream_response(*args, **kwargs))
    durable._cleanup_on_run_end = model._cleanup_on_run_end
    return durable


async def _stream(run: _AgentRun, open_stream: Callable[[], AsyncIterator[Any]]) -> AsyncIterator[Any]:
    """Yields the events as they arrive, but the last one only when the turn is stored. A replay yields the same."""
    live: asyncio.Queue[Any] = asyncio.Queue()

    async def read() -> list[Any]:
        stored = []
        previous = None
        has_ended = False
        async for event in open_stream():
            has_ended |= event.type in ("response.completed", "response.incomplete")
            if not has_ended:
                live.put_nowait(event)
            stored.append(_difference(previous, event))
            previous = event
        return stored

    turn = asyncio.create_task(run.step(run.next_turn(), read))
    turn.add_done_callback(lambda _: live.put_nowait(None))
    sent = 0
    try:
        while (event := await live.get()) is not None:
            sent += 1
            yield event
    finally:
        turn.cancel()
    events: list[Any] = []
    for stored in turn.result():
        events.append(events[-1].model_copy(update=stored) if isinstance(stored, dict) else stored)
    for event in events[sent:]:
        yield event


def _difference(previous: Any, event: Any) -> Any:
    """Most events differ from the previous one only in their text and their number."""
    if type(event) is not type(previous) or event.model_fields_set != previous.model_fields_set:
        return event
    return {name: value for name, value in event if value != getattr(previous, name, None)}


async def _get_tools(original: Original, *args: object) -> Any:
    """Every turn starts with this."""
    await _running.get().begun
    tools = await original(*args)
    for tool in tools:
        is_hosted = isinstance(tool, agents.HostedMCPTool) and tool.tool_config.get("require_approval") == "never"
        if not is_hosted and not isinstance(tool, DURABLE_TOOLS):
            refuse(f"the {type(tool).__name__} {tool.name!r} is not durable; use a function tool or mcp_servers")
    return tools


async def _invoke_tool(original: Original, *, function_tool: Any, context: Any, arguments: str) -> Any:
    async def invoke() -> Any:
        result = await original(function_tool=function_tool, context=context, arguments=arguments)
        try:
            _objects.dump(result.output)
        except TypeError:
            if function_tool.output_json_schema is None:
                # This is all that the model gets of such an object.
                return dataclasses.replace(result, output=str(result.output))
        return result

    run = _running.get()
    title = run.tool_title(function_tool.name, context.tool_call_id, arguments)
    return await tool_step(run, title, invoke, context.context)


async def _describe_error(original: Original, *, error: BaseException, **options: object) -> Any:
    """With None the SDK raises the error, and does not pass it to the model."""
    if any(isinstance(cause, NonRetryableError | RetryLater) for cause in (error, error.__cause__)):
        return None
    return await original(error=error, **options)


async def _approve_tool(original: Original, executor: Any, **options: Any) -> Any:
    result = await original(executor, **options)
    if result is None or not isinstance(result.run_item, agents.ToolApprovalItem):
        return result
    run = _running.get()
    call = options["tool_call"]
    arguments = call.arguments
    with contextlib.suppress(ValueError):
        arguments = json.loads(arguments)
    title = run.tool_title(call.name, call.call_id, call.arguments)
    if rejection := run.rejection_of_tool(f"{title} approval", call.name, {"arguments": arguments}):
        executor.context_wrapper.reject_tool(result.run_item, rejection_message=rejection)
    else:
        executor.context_wrapper.approve_tool(result.run_item)
    return await original(executor, **options)


async def _get_handoffs(original: Original, *args: object) -> list[Any]:
    return [_durable_handoff(_running.get(), handoff) for handoff in await original(*args)]


def _durable_handoff(run: _AgentRun, handoff: Any) -> Any:
    problem = f"the handoff {handoff.tool_name!r} chooses its agent itself, which is not durable; use handoff(agent)"
    if not (target := handoff._agent_ref and handoff._agent_ref()):
        refuse(problem)

    async def invoke(context: Any, arguments: str) -> Any:
        async def notify() -> None:
            if await handoff.on_invoke_handoff(context, arguments) is not target:
                refuse(problem)

        await tool_step(run, run.tool_title(handoff.tool_name, "", arguments), notify, context.context)
        return target

    durable = copy.copy(handoff)
    durable.on_invoke_handoff = invoke
    return durable


class _Session:
    """Otherwise a replay would read its own earlier messages as history, and add them again."""

    def __init__(self, session: Any, run: _AgentRun) -> None:
        if hasattr(session, "run_compaction") or agents.memory.session._session_accepts_wrapper(session):
            refuse(f"a {type(session).__name__} is not durable; pass the history as the run's input")
        self.session_id: str = getattr(session, "session_id", "")
        self.session_settings: object = getattr(session, "session_settings", None)
        self._session: Any = session
        self._run: _AgentRun = run

    async def get_items(self, limit: int | None = None) -> Any:
        await self._run.begun
        return await self._run.step("session read", lambda: self._session.get_items(limit))

    async def add_items(self, items: list[Any]) -> None:
        await self._run.begun
        before = await self._run.step("session state", self._state)
        with self._run.part("session write") as name:
            unit = Unit(name, lambda: self._add_once(items, before))
            await unit.run_async()
        # A session in memory has lost what an earlier attempt added.
        if not unit.has_run and await self._state() == before:
            await self._session.add_items(items)

    async def pop_item(self) -> None:
        refuse("removing items from a session during a run is not durable")

    async def clear_session(self) -> None:
        await self.pop_item()

    async def _state(self) -> str:
        return digest(json.dumps(await self._session.get_items(), sort_keys=True, default=str))

    async def _add_once(self, items: list[Any], before: str) -> None:
        """A worker may have died between this write and its checkpoint."""
        if await self._state() == before or await self._session.get_items(len(items)) != items:
            await self._session.add_items(items)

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
import itertools
import json
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextvars import ContextVar
from typing import Any

from ..checkpoint import RecordedAs
from ..context import current
from ..errors import NonRetryableError, RetryLater
from ._versions import importing, requiring

PACKAGE: str = "openai-agents"

with importing(PACKAGE):
    import agents
    from agents.run import AgentRunner
    from agents.run_internal import guardrails, run_loop, run_steps, tool_execution

    from . import _gateway, _objects
    from ._backtests import model_turn, parsed, response
    from ._memory import text_in
    from ._openai_files import arguments_for_model, described_output, output_with_files, text_or_files, with_files
    from ._openai_memory import ConversationSession, RunSession
    from ._openai_sessions import DurableSession, watch_sessions
    from ._public import showing_tool
    from ._recordings import Recording, items_before_failure_async, recordings_of
    from ._run_notes import finish_call
    from ._runs import Run, Tool, Unit, digest, label, refuse, wrap
    from ._shared_state import tool_step

__all__ = ["ConversationSession", "install", "with_files"]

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
# With these the SDK ends a run by itself, for example if a stored turn calls a tool that no longer exists.
FINAL_ERRORS: tuple[type[Exception], ...] = (agents.MaxTurnsExceeded, agents.ModelBehaviorError)
_running: ContextVar["_AgentRun"] = ContextVar("amas_openai_agents_run")
_uses_gateway: bool = True


def install(*, use_gateway: bool = True) -> None:
    """Makes every `Runner` call inside a worker's agent durable.

    Args:
        use_gateway: An agent's model name is one of the cluster's, and the default is `ctx.model`.
    """
    global _uses_gateway
    _uses_gateway = use_gateway
    with requiring(PACKAGE):
        _wrap_sdk()


@functools.cache
def _wrap_sdk() -> None:
    wrap(AgentRunner, "run", _run, "starting_agent", "input")
    wrap(AgentRunner, "run_streamed", _run_streamed, "starting_agent", "input")
    wrap(agents.run, "start_streaming", _start_streaming, "streamed_result", "starting_agent", "run_config")
    wrap(agents.RunState, "__init__", _create_state)
    wrap(agents.run, "run_single_turn", _run_turn, "bindings", "run_config")
    wrap(run_loop, "run_single_turn_streamed", _run_streamed_turn, "bindings", "run_config")
    wrap(run_loop, "get_model", _get_model)
    wrap(run_loop, "get_all_tools", _get_tools)
    wrap(run_loop, "get_handoffs", _get_handoffs)
    wrap(tool_execution, "_invoke_function_tool_with_metadata", _invoke_tool, "function_tool", "context", "arguments")
    wrap(tool_execution._FunctionToolBatchExecutor, "_maybe_execute_tool_approval", _approve_tool, "tool_call")
    wrap(agents.tool, "maybe_invoke_function_tool_failure_error_function", _describe_error, "error")
    wrap(agents.ItemHelpers, "_convert_tool_output", _text_of_output)
    wrap(guardrails, "run_single_input_guardrail", _run_guardrail)
    wrap(agents.Usage, "add", _record_usage, "other")
    watch_sessions()


class _AgentRun(Run):
    def __init__(self, name: str, given: object, context: object) -> None:
        super().__init__()
        self.input: object = given
        self.turn: int = 0
        self.memory: RunSession | None = None
        # The SDK's `RunState`, whose pending input it checks and admits before a turn.
        self.state: Any = None
        # Steered messages that were taken before the state existed.
        self.early_input: list[Any] = []
        # By the `id` of a tool's output: the output, and the text that the model got for it in an earlier attempt.
        self.texts: dict[int, tuple[object, str]] = {}
        self._cancel_later: Callable[[], None] | None = None
        # `run_streamed` is not async, so the run's first checkpoint is awaited later.
        self.begun: asyncio.Task[None] = asyncio.create_task(self.begin_async(name, given, context))

    def _set_name(self, name: str) -> None:
        super()._set_name(name)
        if name and self.memory:
            self.memory.notes.begin(self)

    def remembering(self) -> contextlib.AbstractContextManager[None]:
        return self.memory.notes.running() if self.memory else contextlib.nullcontext()

    def noting(self, items: list[Any], request: Callable[[], Awaitable[object]]) -> Callable[[], Awaitable[object]]:
        """Returns the function for the checkpoint of a model's turn with these input items."""
        if not (memory := self.memory):
            return request
        memory.prepare_request(items)

        async def note_and_request() -> object:
            await memory.note_request(items)
            return await request()

        return note_and_request

    async def steer(self, agent: Any, config: Any) -> None:
        """Call it before each model turn, with the agent that takes it."""
        if self.memory and self.memory.notes.steering:
            items = await self.memory.take_messages(self.turn + 1, _guardrail_count(agent, config))
            (self.state._pending_input if self.state else self.early_input).extend(items)

    def next_turn(self) -> str:
        self.turn += 1
        if self._cancel_later:
            self._cancel_later()
        return f"turn {self.turn}"

    def cancel(self, original: Callable[[str], None], mode: str = "immediate") -> None:
        """With `after_turn`, a replay stops after the same turn, however early or late the agent calls this."""
        if mode == "immediate" or self.cancellation.is_awaited:
            self.cancellation.has_arrived = True
            original("immediate")
        elif not self.begun.done():
            self.begun.add_done_callback(lambda _: self.cancel(original, mode))
        elif self.stored_part(f"{self.name} turn {self.turn + 1}"):
            self._cancel_later = functools.partial(self.cancel, original, mode)
        else:
            self.cancellation.has_arrived = True
            original(mode)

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
    if getattr(config, "input_queue", None) is not None:
        refuse("the input_queue of a run is not durable; receive the message with ctx.areceive, and start another run")
    if _uses_gateway and type(config.model_provider) is agents.MultiProvider:
        config.model_provider = _GatewayProvider()
    run = _AgentRun(agent.name, given, options.get("context"))
    session = options.get("session")
    if session is not None and not isinstance(session, ConversationSession):
        session = DurableSession(session, run, run.begun)
    elif session is not None and not run.branch.level.call:
        session = run.memory = RunSession(session, _guardrail_count(agent, config))
    token = _running.set(run)
    try:
        yield {**options, "run_config": config, "session": session}
    finally:
        _running.reset(token)


def _guardrail_count(agent: Any, config: Any) -> int:
    return len(agent.input_guardrails) + len(config.input_guardrails or ())


async def _run(original: Original, runner: object, starting_agent: object, input: object, **options: Any) -> Any:
    with _durable_options(starting_agent, input, options) as durable:
        run = _running.get()
        await run.begun
        with run.remembering():
            async with run.running(*FINAL_ERRORS):
                await run.steer(starting_agent, durable["run_config"])
                result = await original(runner, starting_agent, input, **durable)
            if run.memory:
                await run.memory.commit()
        return result


def _run_streamed(original: Original, runner: object, starting_agent: object, input: object, **options: Any) -> Any:
    with _durable_options(starting_agent, input, options) as durable:
        result = original(runner, starting_agent, input, **durable)
        result.cancel = functools.partial(_running.get().cancel, result.cancel)
        return result


async def _start_streaming(original: Original, **options: Any) -> None:
    run = _running.get()
    # Its error is raised inside the SDK's loop, which passes it to the reader.
    await asyncio.wait([run.begun])
    async with run.running(*FINAL_ERRORS, may_wait_at_end=False):
        with run.remembering():
            await run.steer(options["starting_agent"], options["run_config"])
            await original(**options)
            if run.memory and options["streamed_result"].final_output is not None:
                await run.memory.commit()


def _create_state(original: Original, state: Any, /, *args: object, **kwargs: object) -> None:
    original(state, *args, **kwargs)
    if (run := _running.get(None)) and run.state is None:
        run.state = state
        if run.early_input:
            state._pending_input.extend(run.early_input)


async def _run_turn(original: Original, **options: Any) -> Any:
    return await _steer_next_turn(await original(**options), options["bindings"], options["run_config"])


async def _run_streamed_turn(
    original: Original,
    result: object,
    bindings: Any,
    hooks: object,
    context: object,
    config: Any,
    *args: object,
    **kwargs: object,
) -> Any:
    return await _steer_next_turn(
        await original(result, bindings, hooks, context, config, *args, **kwargs), bindings, config
    )


async def _steer_next_turn(result: Any, bindings: Any, config: Any) -> Any:
    if isinstance(result.next_step, run_steps.NextStepRunAgain | run_steps.NextStepHandoff):
        await _running.get().steer(getattr(result.next_step, "new_agent", bindings.public_agent), config)
    return result


async def _run_guardrail(original: Original, *args: object, **kwargs: object) -> Any:
    result = await original(*args, **kwargs)
    if (run := _running.get(None)) and run.memory:
        await run.memory.note_guardrail(result.output.tripwire_triggered)
    return result


def _record_usage(original: Original, usage: Any, other: Any) -> None:
    original(usage, other)
    for recording in recordings_of(usage):
        recording.items.append(copy.deepcopy(other))


def _get_model(original: Original, *args: object) -> Any:
    model = original(*args)
    run = _running.get()
    recorded_as = model_turn(lambda: [_url_of(model)], run.input, _response)

    async def get_response(*args: object, **kwargs: object) -> Any:
        async def request() -> object:
            positional, keywords = await arguments_for_model(model, _url_of(model), args, kwargs)
            return await model.get_response(*positional, **keywords)

        return await run.step(run.next_turn(), run.noting(_input_of(*args, **kwargs), request), recorded_as)

    def stream_response(*args: object, **kwargs: object) -> AsyncIterator[Any]:
        async def open_stream() -> AsyncIterator[Any]:
            positional, keywords = await arguments_for_model(model, _url_of(model), args, kwargs)
            return model.stream_response(*positional, **keywords)

        return _stream(run, _input_of(*args, **kwargs), open_stream, recorded_as)

    durable = copy.copy(model)
    durable.get_response = get_response
    durable.stream_response = stream_response
    durable._cleanup_on_run_end = model._cleanup_on_run_end
    # A replayed turn sends no request that could report it.
    durable._reports_dispatch = lambda **_: False
    return durable


def _url_of(model: object) -> object:
    return getattr(getattr(model, "_client", None), "base_url", None)


def _response(stored: Any) -> str:
    """`stored` is a response, or the events of a streamed one."""
    items = (stored[-1]["response"] if isinstance(stored, list) else stored)["output"]
    texts = (text_in(item["content"]) for item in items if item["type"] == "message")
    return response(texts, ((item["name"], item["arguments"]) for item in items if item["type"] == "function_call"))


def _input_of(system_instructions: object, input: object, *_: object, **__: object) -> list[Any]:
    return input if isinstance(input, list) else [{"role": "user", "content": input}]


async def _stream(
    run: _AgentRun, items: list[Any], open_stream: Callable[[], Awaitable[AsyncIterator[Any]]], recorded_as: RecordedAs
) -> AsyncIterator[Any]:
    """Yields the events as they arrive, but the last one only when the turn is stored. A replay yields the same."""
    live: asyncio.Queue[Any] = asyncio.Queue()

    async def read() -> list[Any]:
        stored = Recording().items
        previous = None
        has_ended = False
        async for event in await open_stream():
            has_ended |= not _is_partial(event)
            if not has_ended:
                live.put_nowait(event)
            stored.append(_difference(previous, event))
            previous = event
        return stored

    async def take_turn(title: str) -> Any:
        async with run.part_async(title) as name:
            # The agent may have cancelled the turn because of these events.
            for event in itertools.takewhile(_is_partial, _events(await items_before_failure_async(name))):
                live.put_nowait(event)
            return await Unit(name, run.noting(items, read), recorded_as=recorded_as).run_async()

    turn = asyncio.create_task(take_turn(run.next_turn()))
    turn.add_done_callback(lambda _: live.put_nowait(None))
    sent = 0
    try:
        while (event := await live.get()) is not None:
            sent += 1
            yield event
    finally:
        if turn.cancel():
            # The cancellation must be stored before the agent goes on.
            await asyncio.wait([turn])
    for event in _events(turn.result())[sent:]:
        yield event
        # The reader gets each event before the run goes on, as with a live stream.
        await asyncio.sleep(0)


def _is_partial(event: Any) -> bool:
    return event.type not in ("response.completed", "response.incomplete")


def _events(differences: list[Any]) -> list[Any]:
    events: list[Any] = []
    for stored in differences:
        events.append(events[-1].model_copy(update=stored) if isinstance(stored, dict) else stored)
    return events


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


async def _invoke_tool(
    original: Original, *, function_tool: Any, context: Any, arguments: str, **options: object
) -> Any:
    async def invoke() -> Any:
        with showing_tool(function_tool.name, arguments) as call:
            result = await original(function_tool=function_tool, context=context, arguments=arguments, **options)
            if current()._turn:
                output = described_output(result.output)
                is_filtered = bool(function_tool.tool_output_guardrails)
                call.update(finish_call(function_tool.name, context.tool_call_id, arguments, output, is_filtered))
        try:
            if _objects.TAG in json.dumps(_objects.dump(result.output)):
                # The text of an object changes when its class gains a field, and may be the input of the next run.
                return {"result": result, "text": str(result.output)}
        except TypeError:
            if function_tool.output_json_schema is None:
                # This is all that the model gets of such an object.
                result = dataclasses.replace(result, output=text_or_files(result.output))
        return {"result": result}

    run = _running.get()
    title = run.tool_title(function_tool.name, context.tool_call_id, arguments)
    tool = Tool(function_tool.name, context.tool_call_id, _settled_result, function_tool.on_invoke_tool)
    outcome = await tool_step(
        run, tool, parsed(arguments), title, invoke, context.context, context.usage, agents.Usage.add
    )
    result = outcome["result"]
    if "text" in outcome:
        run.texts[id(result.output)] = result.output, outcome["text"]
    return result


def _settled_result(output: object) -> dict[str, object]:
    """The model gets the text of an output, which for JSON would be Python's notation."""
    text = output if isinstance(output, str) else json.dumps(output, ensure_ascii=False)
    return {"result": agents.tool._FunctionToolInvocationResult(text)}


def _text_of_output(original: Original, output: object) -> Any:
    converted = output_with_files(output, original) or original(output)
    run = _running.get(None)
    return run.texts[id(output)][1] if run and id(output) in run.texts and isinstance(converted, str) else converted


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
    if rejection := await run.rejection_of_tool(f"{title} approval", call.name, {"arguments": arguments}):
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
        async def notify() -> dict[str, object]:
            if await handoff.on_invoke_handoff(context, arguments) is not target:
                refuse(problem)
            return {"result": None}

        title = run.tool_title(handoff.tool_name, "", arguments)
        tool = Tool(handoff.tool_name, None, lambda _: {"result": None}, handoff.on_invoke_handoff)
        await tool_step(run, tool, parsed(arguments), title, notify, context.context, context.usage, agents.Usage.add)
        return target

    durable = copy.copy(handoff)
    durable.on_invoke_handoff = invoke
    return durable

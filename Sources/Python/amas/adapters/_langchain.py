"""LangChain's model calls and tools as checkpoints."""

# mypy: disable-error-code="import-not-found, misc, no-any-return"

import contextlib
import dataclasses
import functools
import json
from collections.abc import Callable, Iterator
from typing import Any

from langchain_core.messages import ToolMessage
from langchain_core.runnables import ensure_config
from langgraph._internal._constants import CONF, CONFIG_KEY_RUNTIME
from langgraph.config import get_config
from langgraph.errors import ParentCommand
from langgraph.types import Command

from ..context import current
from ._backtests import is_cluster, running_backtest, tool_call
from ._files import read_files, read_files_async
from ._langchain_files import files_to_read, messages_with
from ._langchain_outputs import OUTPUT, ResponseRecorder, StoredModel, count_again, muted, usage_in
from ._langgraph_backtests import readdress, recorded_model_call, url_of
from ._langgraph_notes import GraphNotes, filters_results
from ._public import showing_tool
from ._recordings import Recording
from ._run_notes import enclosing_notes, finish_call
from ._runs import Tool, Unit, digest, label, refuse
from ._shared_state import unchanged

Original = Callable[..., Any]
MODEL_CALL: str = "model"
# An attribute of the errors that tools have raised.
FROM_TOOL: str = "_amas_from_tool"


def generate(original: Original, model: object, messages: list[Any], /, *args: object, **kwargs: Any) -> Any:
    def request() -> object:
        if isinstance(notes := enclosing_notes(), GraphNotes):
            notes.note_prompt(*notes.prompt_of_model(ensure_config(), messages))
        contents = read_files(files_to_read(model, messages))
        return original(model, messages_with(messages, contents), *args, **kwargs)

    unit = _model_call(request, model, messages)
    if not (callbacks := kwargs.get("run_manager")):
        return unit.run()
    recorder = ResponseRecorder(callbacks)
    result = unit.run()
    chunk = recorder.finish(result)
    if not unit.has_run:
        with muted():
            callbacks.on_llm_new_token(chunk.text, chunk=chunk)
    return result


async def generate_async(
    original: Original, model: object, messages: list[Any], /, *args: object, **kwargs: Any
) -> Any:
    async def request() -> object:
        if isinstance(notes := enclosing_notes(), GraphNotes):
            await notes.note_prompt_async(*notes.prompt_of_model(ensure_config(), messages))
        contents = await read_files_async(files_to_read(model, messages))
        return await original(model, messages_with(messages, contents), *args, **kwargs)

    unit = _model_call(request, model, messages)
    if not (callbacks := kwargs.get("run_manager")):
        return await unit.run_async()
    recorder = ResponseRecorder(callbacks)
    result = await unit.run_async()
    chunk = recorder.finish(result)
    if not unit.has_run:
        with muted():
            await callbacks.on_llm_new_token(chunk.text, chunk=chunk)
    return result


def stream(original: Original, model: Any, /, *args: object, **kwargs: object) -> Any:
    # A model that cannot stream calls `invoke`.
    if model._should_stream(async_api=original.__name__ == "astream", stream=True):
        _check_direct_stream(model)
    return original(model, *args, **kwargs)


def stream_events(original: Original, model: Any, /, *args: object, **kwargs: object) -> Any:
    _check_direct_stream(model)
    return original(model, *args, **kwargs)


def _check_direct_stream(model: object) -> None:
    """It is durable inside the agent's own checkpoint or another model's `invoke`, or if the cluster stores it."""
    attempt = current()._attempt
    if isinstance(model, StoredModel):
        return
    if (backtest := running_backtest()) and not is_cluster(url_of(model)):
        backtest.diverge(f"a stream of {type(model).__name__} bypasses the cluster, so the budget does not cover it")
    if attempt.lease.job["replay_model_calls"]:
        return
    call = attempt.branch().level.call
    if not call or (isinstance(getattr(call.function, "__self__", None), Unit) and call.options.name != MODEL_CALL):
        refuse(
            f"a direct stream of {type(model).__name__} is not durable; call invoke(), whose tokens the graph streams, "
            "or read the stream inside ctx.step, or use gateway_model() with replay_model_calls=True"
        )


def _model_call(request: Callable[[], object], model: object, messages: list[Any]) -> Unit:
    contents = [message.content for message in messages]
    unit = Unit(MODEL_CALL, request, digest(contents), recorded_as=recorded_model_call(model, contents))
    unit.repeats_callbacks = True
    return unit


def context_unchanged(config: Any) -> contextlib.AbstractContextManager[None]:
    return unchanged(getattr(config[CONF].get(CONFIG_KEY_RUNTIME), "context", None), "the graph's context")


def run_tool(original: Original, tool: Any, tool_input: object, *args: object, **kwargs: object) -> Any:
    def execute() -> object:
        arguments = _declared_arguments(tool, tool_input)
        with showing_tool(tool.name, arguments) as described:
            with _recording_tool() as outcome:
                outcome["result"] = original(tool, tool_input, *args, **kwargs)
            described.update(_finish(tool, kwargs.get("tool_call_id"), arguments, outcome))
        return outcome

    unit = _tool_call(tool, tool_input, kwargs.get("tool_call_id"), execute)
    return _tool_result(unit, unit.run(), kwargs.get("tool_call_id"))


async def run_tool_async(original: Original, tool: Any, tool_input: object, *args: object, **kwargs: object) -> Any:
    async def execute() -> object:
        arguments = _declared_arguments(tool, tool_input)
        with showing_tool(tool.name, arguments) as described:
            with _recording_tool() as outcome:
                outcome["result"] = await original(tool, tool_input, *args, **kwargs)
            described.update(_finish(tool, kwargs.get("tool_call_id"), arguments, outcome))
        return outcome

    unit = _tool_call(tool, tool_input, kwargs.get("tool_call_id"), execute)
    return _tool_result(unit, await unit.run_async(), kwargs.get("tool_call_id"))


@contextlib.contextmanager
def _recording_tool() -> Iterator[dict[str, Any]]:
    """Yields the value of the checkpoint, which is complete at the end of the block."""
    recording = Recording(OUTPUT)
    try:
        with context_unchanged(ensure_config()), _marking_errors(), catching_commands() as outcome:
            yield outcome
        outcome.update(usage_in(recording, without=[]))
    finally:
        # After an error, the node stores these items.
        recording.items.clear()


def _declared_arguments(tool: Any, arguments: object) -> object:
    """Leaves out the injected ones, which are neither for the model nor for the public."""
    if not current()._turn or not isinstance(arguments, dict):
        return arguments
    declared = tool.args
    return {name: value for name, value in arguments.items() if name in declared}


def _recorded_arguments(tool: Any, arguments: object) -> object:
    """Leaves out the injected ones, but keeps those that a schema admits without naming them."""
    is_needed = current()._lease.is_recorded or tool.name in current()._once_tools
    if not is_needed or not isinstance(arguments, dict):
        return arguments
    injected = {*getattr(tool.args_schema, "model_fields", ()), *tool._injected_args_keys} - tool.args.keys()
    return {name: value for name, value in arguments.items() if name not in injected}


def _finish(tool: Any, call_id: object, arguments: object, outcome: dict[str, Any]) -> dict[str, object]:
    """Leaves out what is not for the model: artifacts and updates of the state."""
    if not current()._turn:
        return {}
    result = outcome.get("result", outcome.get("command"))
    if isinstance(result, Command):
        messages = result.update.get("messages") if isinstance(result.update, dict) else None
        result = messages[-1] if messages and isinstance(messages, list) else ""
    config = ensure_config()
    message = notes.message_at_tool(config, call_id) if isinstance(notes := enclosing_notes(), GraphNotes) else None
    output = getattr(result, "content", result)
    return finish_call(tool.name, call_id, arguments, output, filters_results(config), message)


def _tool_call(tool: Any, arguments: object, call_id: object, execute: Callable[[], object]) -> Unit:
    recorded_as = tool_call(tool.name, _recorded_arguments(tool, arguments) if call_id else arguments, tool)
    called = Tool(tool.name, str(call_id) if call_id else None, functools.partial(_settled_result, tool.name, call_id))
    if call_id:
        return Unit(f"{label(tool.name)} {digest(tool.name, call_id)}", execute, tool=called, recorded_as=recorded_as)
    return Unit(label(tool.name), execute, arguments, tool=called, recorded_as=recorded_as)


def _settled_result(tool: str, call_id: object, output: object) -> dict[str, object]:
    """A call with an ID returns a message."""
    if not call_id:
        return {"result": output}
    text = output if isinstance(output, str) else json.dumps(output, ensure_ascii=False)
    return {"result": ToolMessage(text, tool_call_id=call_id, name=tool)}


def _tool_result(unit: Unit, outcome: dict[str, Any], call_id: object) -> Any:
    if not unit.has_run:
        count_again(outcome)
        if call_id and running_backtest():
            readdress(outcome.get("result", outcome.get("command")), call_id)
    if "command" in outcome:
        raise_command(outcome, get_config()[CONF]["checkpoint_ns"])
    return outcome["result"]


@contextlib.contextmanager
def _marking_errors() -> Iterator[None]:
    try:
        yield
    except Exception as error:
        vars(error)[FROM_TOOL] = True
        raise


@contextlib.contextmanager
def catching_commands() -> Iterator[dict[str, Any]]:
    """A handoff to the parent graph is raised, but it is a result."""
    outcome: dict[str, Any] = {}
    try:
        yield outcome
    except ParentCommand as raised:
        outcome["command"] = raised.args[0]


def raise_command(outcome: dict[str, Any], namespace: str) -> None:
    """The namespace in a stored command has the random task IDs of an earlier attempt."""
    if (command := outcome.get("command")) is None:
        return
    if command.graph != Command.PARENT and ":" in command.graph:
        command = dataclasses.replace(command, graph=namespace)
    raise ParentCommand(command)

"""Decides which of a graph's nodes and model calls a backtest runs again."""

# mypy: disable-error-code="import-not-found, misc, no-any-return"

from typing import Any

from langchain_core.messages import BaseMessage, ToolMessage
from langgraph.constants import START
from langgraph.prebuilt import ToolNode
from langgraph.pregel import Pregel
from langgraph.types import Command

from ..checkpoint import RecordedAs
from ..context import current
from ._backtests import model_turn, response, untagged
from ._memory import text_in
from ._objects import TAG

# The nodes of these modules act only through models, tools and approvals. Other middleware may start a shell.
READ_ONLY_MODULES: frozenset[str] = frozenset(
    {
        "langchain.agents.factory",
        "langchain.agents.middleware.human_in_the_loop",
        "langchain.agents.middleware.model_call_limit",
        "langchain.agents.middleware.pii",
        "langchain.agents.middleware.summarization",
        "langchain.agents.middleware.todo",
        "langchain.agents.middleware.tool_call_limit",
        "langgraph.prebuilt.chat_agent_executor",
    }
)
# The depth to which messages are looked for in a node's input.
MESSAGE_DEPTH: int = 4


def recorded_node(task: Any) -> RecordedAs:
    context = current()
    if not context._lease.is_recorded and not context._lease.backlog:
        return RecordedAs()
    # The further steps are the node's edges.
    steps = getattr(task.proc, "steps", [task.proc])
    is_built_in = task.name == START or all(_is_built_in(step) for step in steps[: len(steps) - len(task.writers) or 1])
    is_read_only = is_built_in or task.name in context._read_only_nodes
    if not context._lease.is_recorded:
        return RecordedAs(has_no_effect=is_read_only)
    return RecordedAs(
        kind=f"node {task.name}",
        arguments=() if is_built_in else (_without_metadata(task.input, MESSAGE_DEPTH),),
        code=steps[: len(steps) - len(task.writers) or 1],
        is_read_only=is_read_only,
        has_no_effect=is_read_only,
        always_runs=is_built_in,
        is_reported=not is_built_in,
        comparable=_writes,
        # The records of later nodes may refer to its messages by their IDs.
        keeps_equal_record=True,
    )


def recorded_model_call(model: Any, contents: list[object]) -> RecordedAs:
    return model_turn(lambda: [url_of(model)], contents, _response)


def url_of(model: Any) -> object:
    client = getattr(model, "root_async_client", None)
    return getattr(client, "base_url", None) or getattr(model, "anthropic_api_url", None)


def readdress(result: object, call_id: object) -> None:
    """Makes a recorded result the response to a new tool call. A command may have earlier messages before it."""
    if isinstance(result, ToolMessage):
        result.tool_call_id = call_id
    elif isinstance(result, list):
        for item in result:
            readdress(item, call_id)
    elif isinstance(result, Command):
        for value in result.update.values() if isinstance(result.update, dict) else [result.update]:
            last = value[-1] if isinstance(value, list) and value else value
            if isinstance(last, dict) and "tool_call_id" in last:
                last["tool_call_id"] = call_id
            else:
                readdress(last, call_id)


def _is_built_in(runnable: Any) -> bool:
    if type(runnable) is ToolNode or isinstance(runnable, Pregel):
        return True
    functions = [function for name in ("func", "afunc") if (function := getattr(runnable, name, None))]
    # A subclass of a middleware inherits its hooks, and may override what they call.
    owners = [getattr(function, "__self__", function) for function in functions]
    return bool(owners) and all(getattr(owner, "__module__", None) in READ_ONLY_MODULES for owner in owners)


def _without_metadata(value: object, depth: int) -> object:
    """The IDs of tool calls stay, because what the node has written may refer to them."""
    if isinstance(value, BaseMessage):
        fields = ("type", "name", "content", "tool_calls", "tool_call_id", "artifact")
        return {name: field for name in fields if (field := getattr(value, name, None))}
    if depth and isinstance(value, dict):
        return {name: _without_metadata(item, depth - 1) for name, item in value.items()}
    if depth and isinstance(value, list | tuple):
        return [_without_metadata(item, depth - 1) for item in value]
    return value


def _writes(stored: Any) -> object:
    return untagged(_without_message_ids(stored.get("command") or stored["writes"]))


def _without_message_ids(stored: Any, is_message: bool = False) -> Any:
    if isinstance(stored, list):
        return [_without_message_ids(item) for item in stored]
    if not isinstance(stored, dict):
        return stored
    kind = stored.get(TAG, "")
    has_message = kind.startswith("langchain_core.messages.") and not kind.endswith(":RemoveMessage")
    ignored = "id" if is_message or {"role", "content"} <= stored.keys() else None
    return {name: _without_message_ids(item, has_message) for name, item in stored.items() if name != ignored}


def _response(stored: Any) -> str:
    messages = [generation["message"] for generation in stored["generations"]]
    calls = ((call["name"], call["args"]) for message in messages for call in message.get("tool_calls", ()))
    return response((text_in(message["content"]) for message in messages), calls)

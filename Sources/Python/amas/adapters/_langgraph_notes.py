"""What a thread in a conversation keeps of a graph's run that has ended without a result."""

# mypy: disable-error-code="import-not-found, misc, no-any-return"

import contextlib
import inspect
import json
from typing import Any

from langchain_core.messages import AIMessage, BaseMessage, HumanMessage, ToolMessage, convert_to_messages
from langgraph._internal._constants import CONF
from langgraph.constants import START
from langgraph.graph.message import add_messages

from .._conversations.unfinished_runs import UNFINISHED, Json
from .._transport.endpoints import log
from ._memory import calls_of, ending_of, text_in
from ._run_notes import RunNotes, enclosing_notes, finish_call

MESSAGES: str = "messages"
RUN_KEY: str = "__amas_run"
# Starts the ID of a steered message.
STEERED_PREFIX: str = "amas-steered-"
ROLES: dict[str, str] = {"human": "user", "ai": "assistant"}
TOOL_WRAPPERS: tuple[str, ...] = ("_wrap_tool_call", "_awrap_tool_call")
MODEL_WRAPPERS: tuple[str, ...] = ("wrap_model_call_handler", "awrap_model_call_handler")


class GraphNotes(RunNotes):
    """Any node may be a guardrail, so the input counts as accepted only once the agent's model has got it."""

    def __init__(self, loop: Any, thread: str, before: Json) -> None:
        super().__init__()
        self.place = {"langgraph_thread": thread}
        # The thread's values before the run, and at its end if it had no result.
        self.before: Json = before
        self.after: Json | None = None
        # The channels that the input has written, and no node since.
        self.inputs: set[str] = set()
        self._loop: Any = loop

    def write_history(self) -> None:
        """The saver does that, because the agent may still resume the run."""

    def prompt_of_model(self, config: Any, messages: list[Any]) -> tuple[str | None, dict[str, object]]:
        """The arguments for `note_prompt`. Only in `create_agent` is it known which model is no classifier."""
        node = config["metadata"].get("ls_integration"), config["metadata"].get("langgraph_node")
        if node != ("langchain_create_agent", "model"):
            return None, {}
        results = {message.tool_call_id: message.content for message in messages if isinstance(message, ToolMessage)}
        if _loop_of(config) is not self._loop or _wraps_model(self._loop):
            return None, results
        return self._message_in(messages) or None, results

    def message_at_tool(self, config: Any, call_id: object) -> str | None:
        """Reads the innermost graph, which may have masked it. A guardrail may call a tool too, but without a model."""
        message = self._message_in(_messages_in(_loop_of(config) or self._loop)[1])
        has_response = any(_parts_of(added)[0] == "assistant" for added in self._added())
        is_undecided = any(_runs_several_nodes(loop) for loop in (self._loop, _loop_of(config)) if loop)
        return message if (call_id or has_response) and not is_undecided else None

    def _message_in(self, messages: list[Any]) -> str:
        own = (message for message in self._added() if not _is_steered(message))
        added = [_identity(message) for message in own if _parts_of(message)[0] == "user"]
        return next((_parts_of(message)[1] for message in reversed(messages) if _identity(message) in added), "")

    def _added(self) -> list[Any]:
        """The messages that the run has added. Also updates `place`."""
        channel, messages = _messages_in(self._loop)
        if messages:
            self.place = self.place | {"channel": channel, "form": _form_of(messages[-1])}
        elif getattr(self._loop.specs.get(channel), "operator", None) is add_messages:
            self.place = self.place | {"channel": channel, "form": "object"}
        return _added_to(self.before.get(channel), messages)


def note_results_of_node(task: Any) -> None:
    """Call it in the checkpoint of a node, which may have served a model's calls with plain functions."""
    notes = enclosing_notes()
    loop = _loop_of(task.config)
    if not loop or task.name == START or not isinstance(notes, GraphNotes) or notes.has_calls_inside():
        return
    channel, messages = _messages_in(loop)
    written = [message for name, value in task.writes if name == channel for message in _as_objects(value)]
    if not (results := [message for message in written if isinstance(message, ToolMessage)]):
        return
    earlier = _as_objects(messages)
    calls = {call["id"]: call for message in earlier + written for call in getattr(message, "tool_calls", ())}
    served = {message.tool_call_id for message in earlier if isinstance(message, ToolMessage)}
    for result in results:
        if (call := calls.get(result.tool_call_id)) and call["id"] not in served:
            message = notes.message_at_tool(task.config, call["id"])
            finish_call(call["name"], call["id"], call["args"], result.content, filters_results(task.config), message)


def filters_results(config: Any) -> bool:
    """Whether middleware can change a tool's result before the model gets it."""
    loop = _loop_of(config)
    nodes = loop.nodes if loop else {}
    has_wrapper = any(getattr(node.bound, name, None) for node in nodes.values() for name in TOOL_WRAPPERS)
    return has_wrapper or any(name.endswith(".before_model") for name in nodes)


def _runs_several_nodes(loop: Any) -> bool:
    """One of them may be a guardrail."""
    return len({task.name for task in list(loop.tasks.values())}) > 1


def warn_if_not_added(run: Json) -> None:
    if run["calls"] and not messages_of(run):
        log.warning(
            "the graph's state has no list of messages, so it does not show that an unfinished run has called %s. "
            "Read ctx.unfinished_turns, or add the key 'messages'.",
            sorted({call["tool"] for call in run["calls"]}),
        )


def _wraps_model(loop: Any) -> bool:
    """Whether `create_agent` has middleware inside its model's node, which may call a classifier there."""
    node = loop.nodes["model"].bound
    captured = {**inspect.getclosurevars(node.func).nonlocals, **inspect.getclosurevars(node.afunc).nonlocals}
    return any(captured.get(name, True) for name in MODEL_WRAPPERS)


def without_runs(values: Json, runs: list[GraphNotes]) -> Json:
    """Replaces the messages and the input of an unfinished run, and of those that have resumed it, with their notes."""
    before = runs[0].before
    after = values if runs[-1].after is None else runs[-1].after
    channels = [name for name, value in values.items() if _has_messages(name, value)]
    undone = {name for name in runs[-1].inputs if values.get(name) == after.get(name)}.union(channels)
    kept = {name: value for name, value in values.items() if name not in undone}
    kept |= {name: value for name, value in before.items() if name in undone}
    for item in (item for run in runs for item in run.take_items()):
        warn_if_not_added(item)
        add_run(kept, item, messages_of(item))
    for name in channels:
        # The agent may have reacted to the error with `update_state`.
        removed = list(map(_identity, _added_to(values[name], after.get(name) or [])))
        added = [message for message in _added_to(after.get(name), values[name]) if _parts_of(message)[0] != "tool"]
        kept[name] = [message for message in kept.get(name) or () if _identity(message) not in removed] + added
    return kept


def add_run(values: Json, run: Json, messages: list[Any]) -> None:
    if messages and isinstance(earlier := values.get(run["channel"]) or [], list):
        values[run["channel"]] = earlier + messages


def messages_of(run: Json) -> list[Any]:
    """In the form of the graph's own messages. Stored changes and nodes depend on their number, fields and IDs."""
    if run.get("form") == "object":
        messages = [HumanMessage(run["message"], id=run[UNFINISHED])]
        for call in calls_of(run):
            request = {"id": call.id, "name": call.tool, "args": call.arguments}
            messages.append(AIMessage("", tool_calls=[request], id=call.id))
            messages.append(ToolMessage(call.output, tool_call_id=call.id, name=call.tool, id=f"{call.id}-result"))
        return [*messages, AIMessage(ending_of(run), id=f"{run[UNFINISHED]}-end")]
    # Each provider has its own form of a tool call, but all accept text.
    lines = [
        f"(Called {call.tool} with {json.dumps(call.arguments, ensure_ascii=False)}. Result: {call.output})"
        for call in calls_of(run)
    ]
    pairs = [("user", run["message"]), ("assistant", "\n".join([*lines, ending_of(run)]))]
    forms: dict[object, list[Any]] = {
        "dict": [{"role": role, "content": text} for role, text in pairs],
        "pair": pairs,
        "text": [text for _, text in pairs],
    }
    return forms.get(run.get("form"), [])


def _as_objects(value: object) -> list[Any]:
    """Leaves out what LangChain does not recognise as a message."""
    messages = []
    for item in value if isinstance(value, list) else [value]:
        with contextlib.suppress(Exception):
            messages += convert_to_messages([item])
    return messages


def _loop_of(config: Any) -> Any:
    run = config[CONF].get(RUN_KEY)
    return run and run.loop()


def _has_messages(channel: str, value: object) -> bool:
    if not isinstance(value, list):
        return False
    return channel == MESSAGES or any(_form_of(item) in ("object", "dict") for item in value[-1:])


def _messages_in(loop: Any) -> tuple[str, list[Any]]:
    for name in sorted(loop.channels, key=lambda name: name != MESSAGES):
        if loop.channels[name].is_available() and _has_messages(name, value := loop.channels[name].get()):
            return name, value
    return MESSAGES, []


def _added_to(earlier: Any, messages: list[Any]) -> list[Any]:
    known = list(map(_identity, earlier or ()))
    if list(map(_identity, messages[: len(known)])) == known:
        return messages[len(known) :]
    return [message for message in messages if _identity(message) not in known]


def _is_steered(message: object) -> bool:
    return str(getattr(message, "id", "")).startswith(STEERED_PREFIX)


def _identity(message: object) -> object:
    return getattr(message, "id", None) or message


def _form_of(message: object) -> str | None:
    match message:
        case {"role": str(), "content": _}:
            return "dict"
        case [str(), str()]:
            return "pair"
        case str():
            return "text"
    return "object" if isinstance(message, BaseMessage) else None


def _parts_of(message: Any) -> tuple[str, str]:
    """The role and the text."""
    if isinstance(message, BaseMessage):
        message = message.type, message.content
    match message:
        case {"role": str(role), "content": content} | [str(role), content]:
            return ROLES.get(role, role), text_in(content)
        case str():
            return "user", message
    return "", ""

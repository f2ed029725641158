"""Fails a replay whose stored nodes do not fit the graph any more.

LangGraph would follow their old edges, ignore a write to an unknown node or key, and report a missing tool only to the
model. So each node is stored with what it has relied on.
"""

# mypy: disable-error-code="import-not-found, misc, no-any-return"

import logging
from collections.abc import Iterator
from typing import Any, NamedTuple

from langchain_core.messages import AIMessage, ToolMessage
from langgraph._internal._constants import RESERVED, RETURN, TASKS
from langgraph.prebuilt import ToolNode
from langgraph.pregel._write import ChannelWrite, ChannelWriteEntry

from ..context import current
from ._runs import diverge, label

# An edge is a write to a channel whose name starts with one of these, and ends with the target.
EDGE_PREFIX: str = "branch:to:"
JOIN_PREFIX: str = "join:"

_log: logging.Logger = logging.getLogger("amas.replay")


class _Exits(NamedTuple):
    """The outgoing edges of a node, as channels."""

    static: set[str]
    # The number of its conditional edges, and their targets if all of them declare those.
    routers: int
    routes: set[str] | None


class GraphShape:
    def __init__(self, loop: Any) -> None:
        self._channels: Any = loop.specs
        self._nodes: Any = loop.nodes
        # `with_fallbacks` keeps the original in `runnable`.
        runnables = (getattr(node.bound, "runnable", node.bound) for node in loop.nodes.values())
        self._tools: set[str] = {
            name for runnable in runnables if isinstance(runnable, ToolNode) for name in runnable.tools_by_name
        }
        # The tools that the graph has lost, by the IDs of the replayed calls that have no result yet.
        self._lost_tools: dict[str, str] = {}
        # The IDs of the tool calls that an earlier release has stored, without the graph's shape.
        self._unchecked_calls: set[str] = set()

    def describe(self, task: Any, writes: list[Any]) -> dict[str, object]:
        """The result is a stored format."""
        exits = _exits_of(task)
        called = {call["name"] for message in _messages_in(writes) for call in _calls_of(message)}
        shape = {
            "edges": sorted(exits.static),
            "routers": exits.routers,
            "routes": sorted((exits.routes or set()).intersection(_edges_in(writes))),
            "ignored": sorted(self._unknown_channels(writes)),
            "tools": sorted(called & self._tools),
        }
        return {key: value for key, value in shape.items() if value}

    def check_node(self, name: str, task: Any, outcome: dict[str, Any]) -> None:
        for problem in self._problems(task, outcome):
            diverge(f"the stored checkpoint {name!r} {problem}.")
        if "shape" not in outcome and "command" not in outcome:
            _warn_of_undeclared_edges(name, task, outcome["writes"])
        for message in _messages_in(outcome["writes"]):
            if isinstance(message, ToolMessage):
                self._lost_tools.pop(message.tool_call_id, None)
            for call in _calls_of(message):
                if "shape" not in outcome:
                    self._unchecked_calls.add(call["id"])
                elif call["name"] in outcome["shape"].get("tools", ()) and call["name"] not in self._tools:
                    self._lost_tools[call["id"]] = call["name"]

    def check_tools(self) -> None:
        """Call it before a node runs."""
        for tool in list(self._lost_tools.values()):
            diverge(f"it has an unfinished call of the tool {tool!r}, which the graph lacks.")

    def check_unknown_tool(self, call: dict[str, Any]) -> None:
        """Without a stored shape, only an approval shows that the model has not invented the tool."""
        requests = (name.rpartition("/")[2] for name in current()._attempt.history.decisions)
        if call["id"] in self._unchecked_calls and label(call["name"]) in requests:
            diverge(f"it has an approved call of the tool {call['name']!r}, which the graph lacks.")

    def _problems(self, task: Any, outcome: dict[str, Any]) -> Iterator[str]:
        # A handoff to the parent graph takes none of the node's edges.
        if "command" in outcome:
            return
        exits = _exits_of(task)
        shape = outcome["shape"] if "shape" in outcome else _infer_shape(exits, outcome["writes"])
        edges = set(shape.get("edges", ()))
        lost = self._unknown_channels(outcome["writes"]).difference(shape.get("ignored", ())) | (edges - exits.static)
        if exits.routes is not None:
            lost |= set(shape.get("routes", ())) - exits.routes - exits.static
        for channel in sorted(lost):
            yield f"has {_describe(channel)}, which the graph lacks"
        for channel in sorted(exits.static - edges):
            yield f"lacks {_describe(channel)}, which the graph now has"
        if exits.routers != shape.get("routers", 0):
            yield "is that of a node that has gained or lost a conditional edge"

    def _unknown_channels(self, writes: list[Any]) -> set[str]:
        unknown = {channel for channel, _ in writes if channel not in self._channels} - {*RESERVED, RETURN, TASKS}
        targets = (value.node for channel, value in writes if channel == TASKS)
        return unknown | {EDGE_PREFIX + target for target in targets if target not in self._nodes}


def _exits_of(task: Any) -> _Exits:
    entries = [entry for writer in task.writers if isinstance(writer, ChannelWrite) for entry in writer.writes]
    static = set(_edges_in([entry for entry in entries if isinstance(entry, ChannelWriteEntry)]))
    routers = [ChannelWrite.get_static_writes(each) for each in task.writers if not isinstance(each, ChannelWrite)]
    routes = {edge for declared in routers for edge in _edges_in(declared)} if all(routers) else None
    return _Exits(static, len(routers), routes)


def _infer_shape(exits: _Exits, writes: list[Any]) -> dict[str, Any]:
    """For a node of an earlier release. It has written the edges of its command, static ones, then conditional ones."""
    edges = _edges_in(writes)
    static = exits.static.intersection(edges)
    if static and not exits.routers:
        static.update(edges[-len(static) :])
    return {"edges": static, "routers": exits.routers}


def _warn_of_undeclared_edges(name: str, task: Any, writes: list[Any]) -> None:
    """Without a stored shape, a removed edge looks like a command's `goto`, whose task must be able to finish."""
    exits = _exits_of(task)
    if exits.routes is None:
        return
    for channel in sorted(set(_edges_in(writes)) - exits.static - exits.routes):
        _log.warning(
            "%s: the stored checkpoint %r has %s, which the graph does not declare. The replay follows it. Unless the "
            "node has returned it in a Command, the graph has changed.",
            current().task_id,
            name,
            _describe(channel),
        )


def _edges_in(writes: Any) -> list[str]:
    return [channel for channel, *_ in writes if channel.startswith((EDGE_PREFIX, JOIN_PREFIX))]


def _describe(channel: str) -> str:
    if channel.startswith(EDGE_PREFIX):
        return f"an edge to the node {channel.removeprefix(EDGE_PREFIX)!r}"
    if channel.startswith(JOIN_PREFIX):
        sources, _, target = channel.removeprefix(JOIN_PREFIX).rpartition(":")
        return f"a join of {sources!r} at the node {target!r}"
    return f"a write to the state key {channel!r}"


def _messages_in(writes: list[Any]) -> Iterator[Any]:
    for _, value in writes:
        items = value if isinstance(value, list | tuple) else [value]
        yield from (item for item in items if isinstance(item, AIMessage | ToolMessage))


def _calls_of(message: Any) -> list[Any]:
    return message.tool_calls if isinstance(message, AIMessage) else []

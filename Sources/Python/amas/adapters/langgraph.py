"""Makes LangGraph durable: after `install()`, so is every graph that runs inside a worker's agent.

A node's checkpoint has what the node and its edges wrote, so a replay rebuilds the state without calling either. Model
calls and tools are checkpoints inside their node's. A LangGraph checkpointer could not do that: it repeats the finished
tools of an unfinished node.
"""

# mypy: disable-error-code="import-not-found, misc, no-any-return"

import asyncio
import contextlib
import dataclasses
import functools
import itertools
import math
import sys
from collections.abc import Callable, Iterator
from typing import Any

from .._replay.identity import Identity
from ..checkpoint import RecordedAs, RetryPolicy
from ..context import current
from ._deepagents import watch_backends
from ._versions import importing, requiring

PACKAGE: str = "langgraph"

with importing(PACKAGE):
    from langchain_core.language_models import BaseChatModel
    from langchain_core.runnables import RunnableLambda
    from langchain_core.runnables.config import set_config_context
    from langchain_core.tools import BaseTool
    from langchain_core.tools import base as tools_base
    from langgraph._internal._config import patch_configurable
    from langgraph._internal._constants import (
        CONF,
        CONFIG_KEY_RUNTIME,
        CONFIG_KEY_SCRATCHPAD,
        CONFIG_KEY_STREAM,
        RESUME,
        RETURN,
    )
    from langgraph.constants import TAG_HIDDEN
    from langgraph.errors import GraphInterrupt
    from langgraph.pregel import _runner
    from langgraph.pregel._messages import ensure_message_ids
    from langgraph.pregel._retry import _checkpoint_ns_for_parent_command, _should_retry_on
    from langgraph.pregel.protocol import StreamProtocol
    from langgraph.store.memory import InMemoryStore

    from ._langchain import (
        FROM_TOOL,
        Original,
        catching_commands,
        context_unchanged,
        generate,
        generate_async,
        raise_command,
        run_tool,
        run_tool_async,
        stream,
        stream_events,
    )
    from ._langchain_files import format_output, with_files
    from ._langchain_outputs import OUTPUT, RESPONSES_KEY, count_again, has_output, stream_again, usage_in
    from ._langgraph_backtests import recorded_node
    from ._langgraph_interrupts import answering
    from ._langgraph_memory import ConversationBacked
    from ._langgraph_notes import RUN_KEY, note_results_of_node
    from ._langgraph_runs import GraphRun, title_of, watch_loops
    from ._langgraph_steering import as_messages, steering_of, step_of, with_input, with_writes
    from ._langgraph_threads import watch_savers
    from ._recordings import Recording, items_before_failure, items_before_failure_async
    from ._runs import Run, Unit, diverge, refuse, wrap
    from ._shared_state import public_fields, unchanged

__all__ = ["ConversationSaver", "gateway_model", "install", "with_files"]

_on_interrupt: Callable[[Any], object] | None = None


def install(*, on_interrupt: Callable[[Any], object] | None = None) -> None:
    """Makes every graph that runs inside a worker's agent durable.

    Args:
        on_interrupt: Gets the argument of `interrupt()`, and returns its result. The default requests an approval.
    """
    global _on_interrupt
    _on_interrupt = on_interrupt
    with requiring(PACKAGE):
        _wrap_framework()


class ConversationSaver(ConversationBacked):
    """A checkpointer that keeps its threads in the `ctx.history` of whichever turn runs the graph.

    Creating one installs the adapter. Outside of a worker's agent it is an `InMemorySaver`.

    Args:
        serde: The serializer, as for `InMemorySaver`.
        steering: A run adds `ctx.new_messages()` to the state's `messages` before each model call. It is True for
            `create_agent`, and otherwise the name of the node that calls the model.
    """

    def __init__(self, *, serde: Any = None, steering: bool | str = False) -> None:
        if not isinstance(steering, bool | str) or steering == "":
            raise TypeError(f"steering is {steering!r}; it must be True, False or the name of a node")
        super().__init__(serde=serde)
        self.steering = steering
        install(on_interrupt=_on_interrupt)


def gateway_model(name: str = "auto", **options: Any) -> BaseChatModel:
    """A model of the cluster, at the cost of whichever task calls it.

    Args:
        name: The model's name. With "auto", the cluster selects one.
        options: Those of `ChatOpenAI`.
    """
    from langchain_openai import ChatOpenAI

    from . import _gateway

    client, async_client = _gateway.http_clients()
    options |= {"base_url": _gateway.BASE_URL, "api_key": _gateway.API_KEY}
    return ChatOpenAI(model=name, http_client=client, http_async_client=async_client, **options)


@functools.cache
def _wrap_framework() -> None:
    watch_loops()
    wrap(_runner, "run_with_retry", _run_node, "task", "retry_policy")
    wrap(_runner, "arun_with_retry", _run_node_async, "task", "retry_policy")
    wrap(BaseTool, "run", run_tool, "tool_call_id")
    wrap(BaseTool, "arun", run_tool_async, "tool_call_id")
    wrap(tools_base, "_format_output", format_output, "content", "artifact", "tool_call_id")
    wrap(BaseChatModel, "_generate_with_cache", generate, "messages", "run_manager")
    wrap(BaseChatModel, "_agenerate_with_cache", generate_async, "messages", "run_manager")
    wrap(BaseChatModel, "stream", stream)
    wrap(BaseChatModel, "astream", stream)
    wrap(BaseChatModel, "_chat_model_stream_v3", stream_events)
    wrap(BaseChatModel, "_achat_model_stream_v3", stream_events)
    wrap(InMemoryStore, "_apply_put_ops", _write_to_memory)
    watch_savers()


def _write_to_memory(original: Original, store: Any, writes: object) -> Any:
    if writes and current()._attempt.branch().level.call:
        refuse("what a node writes to an InMemoryStore is not durable; use a store in a database")
    return original(store, writes)


class _Node:
    """One execution of a node or a `@task`."""

    def __init__(self, task: Any, default_policies: Any) -> None:
        watch_backends()
        scratchpad = answering(task.config[CONF][CONFIG_KEY_SCRATCHPAD], _on_interrupt)
        runtime = task.config[CONF][CONFIG_KEY_RUNTIME]
        self._stream_writer: Callable[[object], None] = runtime.stream_writer
        self._events: list[object] = []
        self._responses: list[Any] = []
        # All that the running node has streamed, in order.
        self._output: list[Any] = []
        self._subgraph_stream: Any = task.config[CONF].get(CONFIG_KEY_STREAM)
        changes = {
            CONFIG_KEY_SCRATCHPAD: scratchpad,
            CONFIG_KEY_RUNTIME: runtime.override(stream_writer=self._write_event),
            RESPONSES_KEY: self._responses,
        }
        if self._subgraph_stream:
            changes[CONFIG_KEY_STREAM] = StreamProtocol(self._write_chunk, self._subgraph_stream.modes)
        policies = task.retry_policy or default_policies or ()
        self.retry: RetryPolicy | None = _retry_of_tools(policies)
        others = [
            policy._replace(retry_on=functools.partial(_applies, policy, is_from_tool=False)) for policy in policies
        ]
        self.task: Any = dataclasses.replace(task, retry_policy=others, config=patch_configurable(task.config, changes))
        self.run: GraphRun = task.config[CONF][RUN_KEY]
        self.recorded_as: RecordedAs = recorded_node(task)
        self.owner: Run = self.run.open_nodes.get(task.path[1], self.run)
        self.cache: Any = self.run.cache if task.cache_key else None
        # An earlier release stored no checkpoint for a cache hit, so in its runs a cached node may only seem new.
        self._released_start: Identity | None = None if self.cache is None else self.run.released_start()

    @contextlib.contextmanager
    def place(self) -> Iterator[str]:
        """Yields the name of the checkpoint."""
        with self.owner.part(title_of(self.task)) as name:
            if self._released_start and not self.owner.stored_part(name):
                self.owner.branch.cursor.joined = math.inf
            self._pass_breakpoint("before", name)
            yield name
            self._pass_breakpoint("after", name)

    def _pass_breakpoint(self, side: str, name: str) -> None:
        nodes = self.run.breakpoints[side] or ()
        if TAG_HIDDEN not in self.task.config.get("tags", ()) if nodes == "*" else self.task.name in nodes:
            current().request_approval(f"{name} {side}", f"Continue {side} {self.task.name}", {"node": self.task.name})

    @contextlib.contextmanager
    def recording(self) -> Iterator[dict[str, Any]]:
        """Yields the value of the checkpoint, which is complete at the end of the block."""
        self.run.open_nodes[self.task.path] = Run("task")
        if self._released_start:
            # With a new ticket, the node would wait for the stored ones that follow it.
            call = current()._attempt.branch().enclosing_calls()[0]
            call.identity = call.identity._replace(ticket=self._released_start.ticket)
        recording = Recording(OUTPUT)
        self._output = recording.items
        try:
            with catching_commands() as outcome, context_unchanged(self.task.config), self._state_unchanged():
                yield outcome
        except GraphInterrupt:
            refuse(f"the node {self.task.name!r} has raised an interrupt that is not durable; call interrupt()")
        finally:
            del self.run.open_nodes[self.task.path]
        _check_approvals_reached(self.task.name)
        # Later nodes refer to messages by their IDs, which would otherwise be new in each replay.
        ensure_message_ids(self.run.channels, self.task.writes)
        note_results_of_node(self.task)
        outcome["writes"] = [list(write) for write in self.task.writes if write[0] != RESUME]
        outcome["shape"] = self.run.shape.describe(self.task, outcome["writes"])
        if self._responses:
            outcome["responses"] = self._responses
            # The reader may have left already, but a suspension lets the node finish and stores no cancellation.
            outcome["may_be_unread"] = current()._attempt.suspension is not None
        if self._events:
            outcome["events"] = self._events
        outcome.update(usage_in(recording, without=self._responses))

    def take_cached(self, found: dict[object, Any]) -> bool:
        for writes in found.values():
            self.task.writes.extend(writes)
        return bool(found)

    def cache_entries(self) -> dict[object, object]:
        key = self.task.cache_key
        return {(key.ns, key.key): (self.task.writes, key.ttl)}

    def _state_unchanged(self) -> contextlib.AbstractContextManager[None]:
        """The input shares its values with the channels, but a replay restores only what the node has written."""
        shared = {name: value for name, value in public_fields(self.task.input).items() if name in self.run.channels}
        return unchanged(shared, "the graph's state", lambda name: name in dict(self.task.writes))

    def echo(self, outcome: dict[str, Any]) -> Any:
        """A runnable that repeats a replayed node's output in the graph's streams."""

        def repeat(_: object) -> object:
            for event in outcome.get("events", ()):
                self._stream_writer(event)
            for response in outcome.get("responses", ()):
                # The reader may have stopped the run at a certain token.
                stream_again(response, in_chunks=self.run.cancellation.is_stored or outcome.get("may_be_unread", False))
            count_again(outcome)
            return dict(outcome["writes"])

        return RunnableLambda(repeat)

    def echo_unfinished(self, items: list[Any]) -> None:
        """Repeats what the node had streamed when it raised or was cancelled."""
        with set_config_context(self.task.config) as context:
            for item in items:
                if "event" in item:
                    context.run(self._stream_writer, item["event"])
                elif "chunk" in item and self._subgraph_stream:
                    self._subgraph_stream(item["chunk"])
                elif "response" in item and has_output(item["response"]):
                    context.run(stream_again, item["response"], in_chunks=True, metadata=item["metadata"])

    def _write_chunk(self, chunk: object) -> None:
        self._output.append({"chunk": chunk})
        self._subgraph_stream(chunk)

    def _write_event(self, event: object) -> None:
        self._output.append({"event": event})
        self._events.append(event)
        self._stream_writer(event)

    def finish(self, outcome: dict[str, Any], steered: list[Any]) -> Any:
        self.task.writes.clear()
        self.task.writes.extend(map(tuple, with_writes(outcome["writes"], steered)))
        raise_command(outcome, _checkpoint_ns_for_parent_command(self.task.config[CONF]["checkpoint_ns"]))
        return dict(outcome["writes"]).get(RETURN)


def _check_approvals_reached(node: str) -> None:
    """Once the node is stored, no replay would act on the decision for which it has waited."""
    attempt = current()._attempt
    level = attempt.branch().level
    with attempt.lease.lock:
        stored_calls = attempt.guard.path.stored_calls() if attempt.guard.path.has_timelines(level) else []
    inside = [stored for stored in stored_calls if stored.name.startswith(level.prefix) and stored.is_required]
    last = max(inside, key=lambda stored: (stored.sequence, stored.is_approval), default=None)
    if last and last.is_approval and not last.is_reached and not last.is_unwinding:
        diverge(f"it got to the end of the node {node!r} without reaching {last.describe()}.")


def _retry_of_tools(policies: Any) -> RetryPolicy | None:
    """LangGraph's own retry would repeat the node's finished tools, and give the failed one a new idempotency key."""
    if not policies:
        return None
    failures = itertools.count(1)

    def may_retry(error: Exception) -> bool:
        limits = (policy.max_attempts for policy in policies if _applies(policy, error, is_from_tool=True))
        return next(failures) < next(limits, 0)

    return RetryPolicy(sys.maxsize, policies[0].initial_interval, policies[0].max_interval, may_retry)


def _applies(policy: Any, error: Exception, is_from_tool: bool) -> bool:
    return hasattr(error, FROM_TOOL) == is_from_tool and _should_retry_on(policy, error)


def _run_node(original: Original, task: Any, retry_policy: Any, *args: object, **kwargs: object) -> Any:
    steered = as_messages(task, steering.take(step_of(task))) if (steering := steering_of(task)) else []
    task = with_input(task, steered)
    node = _Node(task, retry_policy)

    def execute() -> object:
        with node.recording() as outcome:
            if node.cache is None or not node.take_cached(node.cache.get(list(node.cache_entries()))):
                original(node.task, None, *args, **kwargs)
                if node.cache is not None:
                    node.cache.set(node.cache_entries())
        return outcome

    with node.place() as name:
        unit = Unit(name, execute, retry=node.retry, recorded_as=node.recorded_as)
        node.run.check_before_node(name)
        if items := items_before_failure(name):
            node.echo_unfinished(items)
        outcome = unit.run()
        if not unit.has_run:
            node.run.shape.check_node(name, task, outcome)
    if not unit.has_run:
        node.echo(outcome).invoke(task.input, task.config)
    return node.finish(outcome, steered)


async def _run_node_async(original: Original, task: Any, retry_policy: Any, *args: object, **kwargs: object) -> Any:
    steered = as_messages(task, await steering.take_async(step_of(task))) if (steering := steering_of(task)) else []
    task = with_input(task, steered)
    node = _Node(task, retry_policy)

    async def execute() -> object:
        with node.recording() as outcome:
            if node.cache is None or not node.take_cached(await node.cache.aget(list(node.cache_entries()))):
                await original(node.task, None, *args, **kwargs)
                if node.cache is not None:
                    await node.cache.aset(node.cache_entries())
        return outcome

    with node.place() as name:
        unit = Unit(name, execute, retry=node.retry, recorded_as=node.recorded_as)
        await node.owner.stop_if_cancelled(name)
        await node.run.check_before_node_async(name)
        if items := await items_before_failure_async(name):
            # Sync callbacks must not run on the event loop.
            await asyncio.to_thread(node.echo_unfinished, items)
        outcome = await unit.run_async()
        if not unit.has_run:
            node.run.shape.check_node(name, task, outcome)
    if not unit.has_run:
        await node.echo(outcome).ainvoke(task.input, task.config)
    return node.finish(outcome, steered)

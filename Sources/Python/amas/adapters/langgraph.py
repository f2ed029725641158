"""Makes LangGraph durable: after `install()`, so is every graph that runs inside a worker's agent.

A node's checkpoint has what the node and its edges wrote, so a replay rebuilds the state without calling either. Model
calls and tools are checkpoints inside their node's. A LangGraph checkpointer could not do that: it repeats the finished
tools of an unfinished node.
"""

# mypy: disable-error-code="import-not-found, misc, no-any-return"

import contextlib
import dataclasses
import functools
import itertools
import sys
import weakref
from collections.abc import Callable, Iterator
from typing import Any

from langchain_core.language_models import BaseChatModel
from langchain_core.runnables import RunnableLambda
from langchain_core.tools import BaseTool
from langgraph._internal._config import patch_configurable
from langgraph._internal._constants import CONF, CONFIG_KEY_RUNTIME, CONFIG_KEY_SCRATCHPAD, RESUME, RETURN
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.constants import TAG_HIDDEN
from langgraph.errors import GraphInterrupt
from langgraph.pregel import _loop, _runner
from langgraph.pregel._messages import ensure_message_ids
from langgraph.pregel._retry import _checkpoint_ns_for_parent_command, _should_retry_on
from langgraph.store.memory import InMemoryStore

from .._replay.current import Inside
from ..checkpoint import RetryPolicy
from ..context import current
from ._langchain import (
    FROM_TOOL,
    RESPONSES_KEY,
    Original,
    catching_commands,
    context_unchanged,
    generate,
    generate_async,
    raise_command,
    run_tool,
    run_tool_async,
    stream,
    stream_again,
    stream_events,
)
from ._langgraph_interrupts import answering
from ._runs import Run, Unit, digest, label, refuse, wrap
from ._shared_state import public_fields, unchanged

__all__ = ["gateway_model", "install"]

RUN_KEY: str = "__amas_run"
_on_interrupt: Callable[[Any], object] | None = None
# For each thread of an `InMemorySaver`: the task, the step and the lease that have written it.
_thread_owners: "weakref.WeakKeyDictionary[Any, dict[str, tuple[str, ...]]]" = weakref.WeakKeyDictionary()


def install(*, on_interrupt: Callable[[Any], object] | None = None) -> None:
    """`on_interrupt` gets the argument of `interrupt()` and returns its result. The default requests an approval."""
    global _on_interrupt
    _on_interrupt = on_interrupt
    _wrap_framework()


def gateway_model(name: str = "auto", **options: Any) -> BaseChatModel:
    """A model of the cluster, at the cost of whichever task calls it. The options are those of `ChatOpenAI`."""
    from langchain_openai import ChatOpenAI

    from . import _gateway

    client, async_client = _gateway.http_clients()
    options |= {"base_url": _gateway.BASE_URL, "api_key": _gateway.API_KEY}
    return ChatOpenAI(model=name, http_client=client, http_async_client=async_client, **options)


@functools.cache
def _wrap_framework() -> None:
    wrap(_loop.SyncPregelLoop, "__enter__", _enter)
    wrap(_loop.AsyncPregelLoop, "__aenter__", _enter_async)
    wrap(_runner, "run_with_retry", _run_node)
    wrap(_runner, "arun_with_retry", _run_node_async)
    wrap(BaseTool, "run", run_tool)
    wrap(BaseTool, "arun", run_tool_async)
    wrap(BaseChatModel, "_generate_with_cache", generate)
    wrap(BaseChatModel, "_agenerate_with_cache", generate_async)
    wrap(BaseChatModel, "stream", stream)
    wrap(BaseChatModel, "astream", stream)
    wrap(BaseChatModel, "_chat_model_stream_v3", stream_events)
    wrap(BaseChatModel, "_achat_model_stream_v3", stream_events)
    wrap(InMemoryStore, "_apply_put_ops", _write_to_memory)


def _write_to_memory(original: Original, store: Any, writes: object) -> Any:
    if writes and current()._attempt.branch().level.call:
        refuse("what a node writes to an InMemoryStore is not durable; use a store in a database")
    return original(store, writes)


class _GraphRun(Run):
    def __init__(self, loop: Any) -> None:
        super().__init__()
        self.channels: Any = loop.specs
        self.breakpoints: dict[str, Any] = {"before": loop.interrupt_before, "after": loop.interrupt_after}
        # The insides of the running nodes, by their paths. A `@task` belongs to the node that calls it.
        self.open_nodes: dict[object, Run] = {}
        if loop.checkpointer and not loop.is_nested:
            self._claim_thread(loop.checkpointer, str(loop.config[CONF]["thread_id"]))
        loop.interrupt_before = ()
        loop.interrupt_after = ()
        loop.config = patch_configurable(loop.config, {RUN_KEY: self})

    def take_over_jobs(self, loop: Any) -> None:
        """A graph submits a job whenever its reader waits. As the reader's own, they would vary in a replay."""
        self._submit: Original = loop.submit
        loop.submit = self._submit_inside

    def _submit_inside(self, /, *args: object, **kwargs: object) -> object:
        with Inside(self.branch):
            return self._submit(*args, **kwargs)

    def _claim_thread(self, saver: Any, thread: str) -> None:
        """A replay writes the thread again, so it must start as empty as it did at first."""
        if not isinstance(saver, InMemorySaver):
            refuse(f"a replay would write to the {type(saver).__name__} again; compile the graph without it")
        owners = _thread_owners.setdefault(saver, {})
        owner = (self.context.task_id, self.context.step_id, digest(self.context.api_key))
        last = owners.get(thread, ())
        if last != owner and saver.get_tuple({"configurable": {"thread_id": thread}}):
            if last[:2] != owner[:2]:
                refuse(f"the thread {thread!r} has state that is not durable; use ctx.task_id as the thread_id")
            saver.delete_thread(thread)
        owners[thread] = owner


def _enter(original: Original, loop: Any) -> Any:
    run = _GraphRun(loop)
    run.begin("graph", loop.input)
    original(loop)
    run.take_over_jobs(loop)
    return loop


async def _enter_async(original: Original, loop: Any) -> Any:
    await _GraphRun(loop).begin_async("graph", loop.input)
    return await original(loop)


class _Node:
    """One execution of a node or a `@task`."""

    def __init__(self, task: Any, default_policies: Any) -> None:
        scratchpad = answering(task.config[CONF][CONFIG_KEY_SCRATCHPAD], _on_interrupt)
        runtime = task.config[CONF][CONFIG_KEY_RUNTIME]
        self._stream_writer: Callable[[object], None] = runtime.stream_writer
        self._events: list[object] = []
        self._responses: list[Any] = []
        changes = {
            CONFIG_KEY_SCRATCHPAD: scratchpad,
            CONFIG_KEY_RUNTIME: runtime.override(stream_writer=self._write_event),
            RESPONSES_KEY: self._responses,
        }
        policies = task.retry_policy or default_policies or ()
        self.retry: RetryPolicy | None = _retry_of_tools(policies)
        others = [
            policy._replace(retry_on=functools.partial(_applies, policy, is_from_tool=False)) for policy in policies
        ]
        self.task: Any = dataclasses.replace(task, retry_policy=others, config=patch_configurable(task.config, changes))
        self._run: _GraphRun = task.config[CONF][RUN_KEY]

    @contextlib.contextmanager
    def place(self) -> Iterator[str]:
        """Yields the name of the checkpoint."""
        task = self.task
        title = f"{task.config['metadata']['langgraph_step']} {label(task.name)}"
        if task.path[1:] != (label(task.name),):
            title += f" {digest(task.name, task.path)}"
        with self._run.open_nodes.get(task.path[1], self._run).part(title) as name:
            self._pass_breakpoint("before", name)
            yield name
            self._pass_breakpoint("after", name)

    def _pass_breakpoint(self, side: str, name: str) -> None:
        nodes = self._run.breakpoints[side] or ()
        if TAG_HIDDEN not in self.task.config.get("tags", ()) if nodes == "*" else self.task.name in nodes:
            current().request_approval(f"{name} {side}", f"Continue {side} {self.task.name}", {"node": self.task.name})

    @contextlib.contextmanager
    def recording(self) -> Iterator[dict[str, Any]]:
        """Yields the value of the checkpoint, which is complete at the end of the block."""
        self._run.open_nodes[self.task.path] = Run("task")
        try:
            with catching_commands() as outcome, context_unchanged(self.task.config), self._state_unchanged():
                yield outcome
        except GraphInterrupt:
            refuse(f"the node {self.task.name!r} has raised an interrupt that is not durable; call interrupt()")
        finally:
            del self._run.open_nodes[self.task.path]
        # Later nodes refer to messages by their IDs, which would otherwise be new in each replay.
        ensure_message_ids(self._run.channels, self.task.writes)
        outcome["writes"] = [list(write) for write in self.task.writes if write[0] != RESUME]
        if self._responses:
            outcome["responses"] = self._responses
        if self._events:
            outcome["events"] = self._events

    def _state_unchanged(self) -> contextlib.AbstractContextManager[None]:
        """The input shares its values with the channels, but a replay restores only what the node has written."""
        shared = {name: value for name, value in public_fields(self.task.input).items() if name in self._run.channels}
        return unchanged(shared, "the graph's state", lambda name: name in dict(self.task.writes))

    def echo(self, outcome: dict[str, Any]) -> Any:
        """A runnable that repeats a replayed node's output in the graph's streams."""

        def repeat(_: object) -> object:
            for event in outcome.get("events", ()):
                self._stream_writer(event)
            for response in outcome.get("responses", ()):
                stream_again(response)
            return dict(outcome["writes"])

        return RunnableLambda(repeat)

    def _write_event(self, event: object) -> None:
        self._events.append(event)
        self._stream_writer(event)

    def finish(self, outcome: dict[str, Any]) -> Any:
        self.task.writes.clear()
        self.task.writes.extend(map(tuple, outcome["writes"]))
        raise_command(outcome, _checkpoint_ns_for_parent_command(self.task.config[CONF]["checkpoint_ns"]))
        return dict(outcome["writes"]).get(RETURN)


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
    node = _Node(task, retry_policy)

    def execute() -> object:
        with node.recording() as outcome:
            original(node.task, None, *args, **kwargs)
        return outcome

    with node.place() as name:
        unit = Unit(name, execute, retry=node.retry)
        outcome = unit.run()
    if not unit.has_run:
        node.echo(outcome).invoke(task.input, task.config)
    return node.finish(outcome)


async def _run_node_async(original: Original, task: Any, retry_policy: Any, *args: object, **kwargs: object) -> Any:
    node = _Node(task, retry_policy)

    async def execute() -> object:
        with node.recording() as outcome:
            await original(node.task, None, *args, **kwargs)
        return outcome

    with node.place() as name:
        unit = Unit(name, execute, retry=node.retry)
        outcome = await unit.run_async()
    if not unit.has_run:
        await node.echo(outcome).ainvoke(task.input, task.config)
    return node.finish(outcome)

"""One run of a LangGraph graph, from the start of its loop to the end."""

# mypy: disable-error-code="import-not-found, misc, no-any-return"

import asyncio
import dataclasses
import threading
import weakref
from typing import Any

from langchain_core.runnables import ensure_config
from langgraph._internal._config import patch_configurable
from langgraph._internal._constants import CONF
from langgraph.constants import START
from langgraph.prebuilt import ToolNode
from langgraph.pregel import _loop

from .._replay.current import Inside
from .._replay.entry import Entry
from .._replay.identity import Identity
from ..context import current
from ._langchain import Original
from ._langgraph_changes import GraphShape
from ._langgraph_memory import ConversationBacked, turn_saver
from ._langgraph_notes import RUN_KEY, GraphNotes
from ._langgraph_steering import GraphSteering
from ._langgraph_threads import begin_conversation_run, claim_thread
from ._runs import Run, digest, finished_checkpoint, label, restore, wrap

FINAL_STATES: tuple[str, ...] = ("done", "out_of_steps")


class GraphRun(Run):
    def __init__(self, loop: Any) -> None:
        super().__init__()
        self.loop: weakref.ref[Any] = weakref.ref(loop)
        self.notes: GraphNotes | None = None
        self.steering: GraphSteering | None = None
        self.channels: Any = loop.specs
        self.shape: GraphShape = GraphShape(loop)
        self._unchecked: list[tuple[Any, Entry]] = []
        self._check_lock: threading.Lock = threading.Lock()
        # Only a node's function uses the cache, so that a replay has the same checkpoints whatever is cached by then.
        self.cache: Any = None if self.context._backtest else loop.cache
        loop.cache = None
        self.breakpoints: dict[str, Any] = {"before": loop.interrupt_before, "after": loop.interrupt_after}
        # The insides of the running nodes, by their paths. A `@task` belongs to the node that calls it.
        self.open_nodes: dict[object, Run] = {}
        if isinstance(loop.checkpointer, ConversationBacked):
            self.notes = begin_conversation_run(loop)
            if self.notes and loop.checkpointer.steering:
                self.steering = GraphSteering(self, loop, loop.checkpointer.steering)
        elif loop.checkpointer and not loop.is_nested:
            claim_thread(loop.checkpointer, str(loop.config[CONF]["thread_id"]))
        loop.interrupt_before = ()
        loop.interrupt_after = ()
        loop.config = patch_configurable(loop.config, {RUN_KEY: self})

    def _set_name(self, name: str) -> None:
        super()._set_name(name)
        if name and self.notes:
            self.notes.begin(self)

    def end_step(self, loop: Any) -> None:
        for task in getattr(loop, "tasks", {}).values():
            if self.notes and task.name == START:
                self.notes.inputs.update(dict(task.writes))
            elif self.notes:
                self.notes.inputs.difference_update(dict(task.writes))

    def note_exit(self, loop: Any, kind: type[BaseException] | None) -> None:
        if self.notes:
            self.notes.has_failed = bool(kind and issubclass(kind, Exception))
            turn_saver(loop.checkpointer).end_run(self.notes, has_result=loop.status == "done")
        if self.steering:
            self.steering.end(loop)

    def take_over_jobs(self, loop: Any) -> None:
        """A graph submits a job whenever its reader waits. As the reader's own, they would vary in a replay."""
        self._submit: Original = loop.submit
        loop.submit = self._submit_inside

    def _submit_inside(self, /, *args: object, **kwargs: object) -> object:
        with Inside(self.branch):
            return self._submit(*args, **kwargs)

    def begin_step(self, loop: Any) -> None:
        """In a step that has partly finished, the stored nodes must be checked before the others go on."""
        parts = [(task, self.stored_part(f"{self.name} {title_of(task)}")) for task in loop.tasks.values()]
        if not all(entry for _, entry in parts) and not self.context._backtest:
            # The replay of a node takes the value out of its entry.
            self._unchecked = [
                (task, dataclasses.replace(entry, content=dict(entry.content)))
                for task, entry in parts
                if entry and not entry.error
            ]

    def check_before_node(self, name: str) -> None:
        if finished_checkpoint(current()._attempt.branch(), name):
            return
        with self._check_lock:
            for task, entry in self._unchecked:
                stored = (
                    entry.content["value"] if "value" in entry.content else self.context._steps.store.fetch(entry.name)
                )
                self.shape.check_node(entry.name, task, restore(entry.name, stored))
            self._unchecked = []
        self.shape.check_tools()

    async def check_before_node_async(self, name: str) -> None:
        if any("value" not in entry.content for _, entry in self._unchecked):
            await asyncio.to_thread(self.check_before_node, name)
        else:
            self.check_before_node(name)

    def released_start(self) -> Identity | None:
        """The identity of the run's first checkpoint, if an earlier release has stored it."""
        entry = self.stored_part(self.name)
        return entry.identity if entry and entry.identity and not entry.identity.notes.is_framework else None


def title_of(task: Any) -> str:
    title = f"{task.config['metadata']['langgraph_step']} {label(task.name)}"
    return title if task.path[1:] == (label(task.name),) else f"{title} {digest(task.name, task.path)}"


def watch_loops() -> None:
    wrap(_loop.SyncPregelLoop, "__enter__", _enter)
    wrap(_loop.AsyncPregelLoop, "__aenter__", _enter_async)
    wrap(_loop.SyncPregelLoop, "__exit__", _exit)
    wrap(_loop.AsyncPregelLoop, "__aexit__", _exit_async)
    wrap(_loop.PregelLoop, "tick", _tick)
    wrap(ToolNode, "_validate_tool_call", _validate_tool_call, "call")


def _tick(original: Original, loop: Any) -> Any:
    if run := loop.config[CONF].get(RUN_KEY):
        run.end_step(loop)
    has_step = original(loop)
    if has_step and run:
        run.begin_step(loop)
    return has_step


def _validate_tool_call(original: Original, node: Any, call: Any) -> Any:
    error = original(node, call)
    if error and (run := ensure_config()[CONF].get(RUN_KEY)):
        run.shape.check_unknown_tool(call)
    return error


def _enter(original: Original, loop: Any) -> Any:
    run = GraphRun(loop)
    run.begin("graph", loop.input)
    original(loop)
    run.take_over_jobs(loop)
    return loop


async def _enter_async(original: Original, loop: Any) -> Any:
    if isinstance(loop.checkpointer, ConversationBacked) and not loop.is_nested:
        # Otherwise the saver would download the history on the event loop.
        await current().history.alast(len(current().history))
    await GraphRun(loop).begin_async("graph", loop.input)
    return await original(loop)


def _exit(original: Original, loop: Any, kind: type[BaseException] | None, *details: object) -> Any:
    run = loop.config[CONF].get(RUN_KEY)
    try:
        is_suppressed = original(loop, kind, *details)
    finally:
        if run:
            run.note_exit(loop, kind)
    if run and kind is GeneratorExit:
        run.cancellation.store()
    elif run and loop.status in FINAL_STATES:
        run.end()
    return is_suppressed


async def _exit_async(original: Original, loop: Any, kind: type[BaseException] | None, *details: object) -> Any:
    run = loop.config[CONF].get(RUN_KEY)
    try:
        is_suppressed = await original(loop, kind, *details)
    finally:
        if run:
            run.note_exit(loop, kind)
    if run and kind in (GeneratorExit, asyncio.CancelledError):
        await run.cancellation.store_async()
    elif run and loop.status in FINAL_STATES:
        await run.end_async()
    return is_suppressed

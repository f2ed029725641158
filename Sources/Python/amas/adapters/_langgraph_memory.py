"""LangGraph's threads in a conversation's history.

Each attempt has a saver in memory that starts with the threads' values. What differs at the end of the turn is stored.
"""

# mypy: disable-error-code="import-not-found, misc, no-any-return"

from typing import Any

from langgraph.channels.delta import DeltaChannel
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.pregel._checkpoint import TranscriptChannel, channels_from_checkpoint, empty_checkpoint
from langgraph.types import Command

from .._conversations.history import POSITION, History
from .._conversations.turn import CHANGE_ITEMS
from .._conversations.unfinished_runs import is_unfinished_run
from .._values.encoding import encode
from ..context import current
from ..errors import NonRetryableError
from . import _channel_changes, _objects
from ._channel_changes import Json, Threads
from ._files import extract_blocks
from ._langgraph_notes import GraphNotes, add_run, messages_of, warn_if_not_added, without_runs
from ._memory import foreign_item
from ._runs import refuse

# These say which nodes run next. Every turn starts at the graph's entry point.
CONTROL_CHANNELS: tuple[str, ...] = ("branch:", "join:", "__start__", "__end__", "__pregel_")
# A history of this many changes is replaced by the current values, if they are small and at most half its size.
COMPACTION_ITEMS: int = 100
COMPACTED_BYTES: int = 512 << 10


class ConversationBacked(InMemorySaver):
    """Inside an agent, its calls go to the `TurnSaver`."""

    steering: bool | str = False


class TurnSaver(InMemorySaver):
    def __init__(self, history: History, serde: Any) -> None:
        super().__init__(serde=serde)
        self._history: History = history
        # The channels of the graphs that have written each thread in this turn.
        self._specs: dict[str, Json] = {}
        # For each thread: a run without a result so far, and the runs that have resumed it.
        self._unfinished: dict[str, list[GraphNotes]] = {}
        # For each thread: why this code cannot restore a channel. It stays stored, because a rollback may need it.
        self._unreadable: dict[str, dict[str, Exception]] = {}
        self._length: int = len(history)
        self._times_cleared: int = history._times_cleared
        self._stored: Threads = {}
        for item in history:
            self._read(item)
        for run in filter(is_unfinished_run, history[history._stored_length :]):
            warn_if_not_added(run)
        for thread in self._stored:
            self._restore(thread)
        self._first: Threads = {thread: self._dump(thread) for thread in self._stored}

    @property
    def is_outdated(self) -> bool:
        return len(self._history) < self._length or self._history._times_cleared != self._times_cleared

    def note_graph(self, thread: str, specs: Json) -> None:
        for channel, error in self._unreadable.get(thread, {}).items():
            if channel in specs:
                refuse(
                    f"the state key {channel!r} of the thread {thread!r} cannot be restored: {error}. "
                    "Restore the class, rename the key, or call the checkpointer's delete_thread."
                )
        self._specs.setdefault(thread, {}).update(specs)

    def forget(self, thread: str) -> None:
        self._unreadable.pop(thread, None)
        self._unfinished.pop(thread, None)

    def begin_run(self, thread: str, loop: Any) -> GraphNotes:
        self.note_graph(thread, loop.specs)
        if loop.input is not None and not isinstance(loop.input, Command):
            self._settle(thread)
        notes = GraphNotes(loop, thread, self._values(thread))
        if runs := self._unfinished.setdefault(thread, []):
            notes.inputs = runs[-1].inputs
        runs.append(notes)
        return notes

    def end_run(self, notes: GraphNotes, has_result: bool) -> None:
        thread = notes.place["langgraph_thread"]
        if not has_result:
            notes.after = self._values(thread)
        elif notes in self._unfinished.get(thread, ()):
            del self._unfinished[thread]

    def write_history(self) -> None:
        if self.is_outdated:
            return
        if len(self._history) > self._length:
            raise NonRetryableError(foreign_item(self._history[-1], "LangGraph", "Keep it in the graph's state"))
        try:
            for thread in list(self._unfinished):
                self._settle(thread)
            last = {thread: self._dump(thread) for thread in {**self._first, **self._specs}}
            self._history._add_memory(_changes(self._stored, self._first, last, self._length), extract_blocks)
            if len(self._history) >= COMPACTION_ITEMS:
                self._compact(last)
        except Exception as error:
            raise NonRetryableError(f"the graph's state cannot be stored in the conversation: {error}") from error

    def _read(self, item: Any) -> None:
        if is_unfinished_run(item) and "langgraph_thread" in item:
            add_run(self._stored.setdefault(item["langgraph_thread"], {}), item, _objects.dump(messages_of(item)))
        elif _channel_changes.is_change(item):
            _channel_changes.apply(self._stored, item)
        else:
            refuse(foreign_item(item, "LangGraph", "Remove such items and pass them to graph.update_state"))

    def _restore(self, thread: str) -> None:
        values = {}
        for channel, stored in self._stored[thread].items():
            try:
                values[channel] = _objects.load(stored)
            except Exception as error:
                self._unreadable.setdefault(thread, {})[channel] = error
        if values:
            self._reset(thread, values)

    def _dump(self, thread: str) -> Json:
        unreadable = {channel: self._stored[thread][channel] for channel in self._unreadable.get(thread, ())}
        return unreadable | _objects.dump(self._values(thread))

    def _settle(self, thread: str) -> None:
        if runs := self._unfinished.pop(thread, None):
            self._reset(thread, without_runs(self._values(thread), runs))

    def _compact(self, threads: Threads) -> None:
        compacted = _changes({}, {}, threads, 0)
        room = min(COMPACTED_BYTES, len(encode(list(self._history))) // 2)
        if len(compacted) <= CHANGE_ITEMS and len(encode(compacted)) <= room:
            self._history.replace([])
            self._history._add_memory(compacted, extract_blocks)

    def _reset(self, thread: str, values: Json) -> None:
        """Adds a checkpoint without a parent and without pending nodes."""
        versions = dict.fromkeys(values, self.get_next_version(None, None))
        checkpoint = {**empty_checkpoint(), "channel_values": values, "channel_versions": versions}
        self.put(_config(thread), checkpoint, {"source": "loop", "step": -1, "parents": {}}, versions)

    def _values(self, thread: str) -> Json:
        saved = self.get_tuple(_config(thread))
        if not saved:
            return {}
        # A checkpoint does not contain the values of these channels.
        specs = self._specs.get(thread, {})
        indirect = {name: spec for name, spec in specs.items() if isinstance(spec, DeltaChannel | TranscriptChannel)}
        channels, _ = channels_from_checkpoint(indirect, saved.checkpoint, saver=self, config=saved.config)
        values = saved.checkpoint["channel_values"] | {name: channel.get() for name, channel in channels.items()}
        return {name: value for name, value in values.items() if not name.startswith(CONTROL_CHANNELS)}


def turn_saver(saver: ConversationBacked) -> TurnSaver:
    turn = current()._require_turn()
    with turn.memory_lock:
        if not isinstance(turn.memory, TurnSaver) or turn.memory.is_outdated:
            turn.memory = TurnSaver(turn.history, saver.serde)
        return turn.memory


def _changes(stored: Threads, before: Threads, after: Threads, start: int) -> list[Json]:
    changes: list[Json] = []
    for thread, values in after.items():
        changes += _channel_changes.between(thread, stored.get(thread, {}), before.get(thread, {}), values)
    return [change | {POSITION: index} for index, change in enumerate(changes, start)]


def _config(thread: str) -> Json:
    return {"configurable": {"thread_id": thread, "checkpoint_ns": ""}}

"""LangGraph's threads in a conversation's history.

Each attempt has a saver in memory that starts with the threads' values. What differs at the end of the turn is stored.
"""

# mypy: disable-error-code="import-not-found, misc, no-any-return"

from typing import Any

from langchain_core.messages import AIMessage, HumanMessage, ToolMessage
from langgraph.channels.delta import DeltaChannel
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.pregel._checkpoint import TranscriptChannel, channels_from_checkpoint, empty_checkpoint

from .._conversations.history import History
from .._conversations.turn import CHANGE_ITEMS
from .._values.encoding import encode
from ..context import current
from ..errors import NonRetryableError
from . import _channel_changes, _objects
from ._channel_changes import Json, Threads
from ._memory import ENDING, RecoveredTurn, take_unfinished_turns

MESSAGES: str = "messages"
# These say which nodes run next. Every turn starts at the graph's entry point.
CONTROL_CHANNELS: tuple[str, ...] = ("branch:", "join:", "__start__", "__end__", "__pregel_")
# A history of this many changes is replaced by the current values, if they are small and at most half its size.
COMPACTION_ITEMS: int = 100
COMPACTED_BYTES: int = 512 << 10


class ConversationBacked(InMemorySaver):
    """Inside an agent, its calls go to the `TurnSaver`."""


class TurnSaver(InMemorySaver):
    def __init__(self, history: History, serde: Any) -> None:
        super().__init__(serde=serde)
        self._history: History = history
        # The channels of the graphs that have written each thread in this turn.
        self._specs: dict[str, Json] = {}
        stored: Threads = {}
        for change in filter(_channel_changes.is_change, history):
            _channel_changes.apply(stored, change)
        for thread, values in stored.items():
            self._reset(thread, _objects.load(values))
        self._first: Threads = {thread: _objects.dump(self._values(thread)) for thread in stored}

    def note_graph(self, thread: str, specs: Json) -> None:
        self._specs.setdefault(thread, {}).update(specs)

    def begin_run(self, thread: str, specs: Json) -> None:
        self.note_graph(thread, specs)
        if MESSAGES in specs and (turns := take_unfinished_turns()):
            values = self._values(thread)
            recovered = [message for turn in turns for message in _messages_of(turn)]
            self._reset(thread, {**values, MESSAGES: [*values.get(MESSAGES, ()), *recovered]})

    def write_history(self) -> None:
        try:
            last = {thread: _objects.dump(self._values(thread)) for thread in {**self._first, **self._specs}}
            self._history.extend(_changes(self._first, last))
            if len(self._history) >= COMPACTION_ITEMS:
                self._compact(last)
        except Exception as error:
            raise NonRetryableError(f"the graph's state cannot be stored in the conversation: {error}") from error

    def _compact(self, threads: Threads) -> None:
        items = list(self._history)
        compacted = [item for item in items if not _channel_changes.is_change(item)] + _changes({}, threads)
        room = min(COMPACTED_BYTES, len(encode(items)) // 2)
        if len(compacted) <= CHANGE_ITEMS and len(encode(compacted)) <= room:
            self._history.replace(compacted)

    def _reset(self, thread: str, values: Json) -> None:
        self.delete_thread(thread)
        if values:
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
        if not isinstance(turn.memory, TurnSaver):
            turn.memory = TurnSaver(turn.history, saver.serde)
        return turn.memory


def _changes(before: Threads, after: Threads) -> list[Json]:
    return [
        change for thread in after for change in _channel_changes.between(thread, before.get(thread, {}), after[thread])
    ]


def _config(thread: str) -> Json:
    return {"configurable": {"thread_id": thread, "checkpoint_ns": ""}}


def _messages_of(turn: RecoveredTurn) -> list[Any]:
    """Stored nodes may refer to the IDs, so they are the same in every attempt."""
    messages = [HumanMessage(turn.message, id=turn.id)]
    for call in turn.calls:
        request = {"id": call.id, "name": call.tool, "args": call.arguments}
        messages.append(AIMessage("", tool_calls=[request], id=call.id))
        messages.append(ToolMessage(call.output, tool_call_id=call.id, name=call.tool, id=f"{call.id}-result"))
    return [*messages, AIMessage(ENDING, id=f"{turn.id}-end")]

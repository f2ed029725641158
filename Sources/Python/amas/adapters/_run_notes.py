"""Records what a conversation must remember of a run if that ends without a result."""

import asyncio
import contextlib
import threading
from collections.abc import Iterator, Mapping
from typing import Any

from .._conversations.unfinished_runs import (
    TOPIC,
    WITHHELD,
    Json,
    items_of,
    key_of,
    message_in,
    shortened,
    within_limit,
)
from .._replay.current import Inside
from .._replay.tree import Branch
from .._values.conversion import to_plain_json
from .._values.encoding import encode
from ..context import Context, current
from ._runs import Run, digest
from ._steering import Steering


class RunNotes:
    """The notes are attachments, so a replay has those of the functions that it skips, and so has the next turn."""

    def __init__(self, has_steering: bool = False) -> None:
        # More members for the history's item, which say where the framework keeps its messages.
        self.place: Json = {}
        self.has_begun: bool = False
        self.has_failed: bool = False
        # True once the memory has the run, in the framework's form or as an unfinished one.
        self.is_remembered: bool = False
        # Set when a run with steering begins. Its messages must not get into a note: if the turn fails, each is a turn.
        self.steering: Steering | None = None
        self._has_steering: bool = has_steering
        self._context: Context = current()
        self._withholds_message: bool = self._context._require_turn().withholds_message
        self._run: str = ""
        self._notes: list[Json] = []
        self._lock: threading.Lock = threading.Lock()

    def begin(self, run: Run) -> None:
        """Call it once the run has its name."""
        self.has_begun = True
        self.steering = Steering(run) if self._has_steering else None
        self._run = digest(run.name)
        with self._context._lease.lock:
            entries = self._context._attempt.history.attachments_of(self._topic)
        stored: list[Any] = [self._context._steps.store.read_attachment(entry) for entry in entries]
        self._notes = sorted(stored, key=lambda note: note["number"])
        self._context._require_turn().runs[run.branch] = self

    def note_prompt(self, message: str | None, results: Mapping[str, object]) -> None:
        """Call it before a model gets the user's message, and the results by the IDs of their calls.

        `message` is None until it has passed the guardrails. Only the first one counts.
        """
        if note := self._add(self._news(message, results)):
            self._store(note)

    async def note_prompt_async(self, message: str | None, results: Mapping[str, object]) -> None:
        await self._add_async(self._news(message, results))

    async def note_rejection(self) -> None:
        if message_in(self._notes) is not None:
            await self._add_async({"message": None})

    def note_call(self, call_id: object, described: Json, is_filtered: bool, message: str | None = None) -> None:
        """Call it in the tool's checkpoint. With `is_filtered`, the output counts only once a model has got it."""
        call = self._context._attempt.branch().enclosing_calls()[0]
        finished = {**described, "checkpoint": call.name, "id": str(call_id)}
        if is_filtered:
            finished["output"] = WITHHELD
        call.attachments += ((self._topic, self._add({"call": finished, **self._news(message, {})})),)

    def has_calls_inside(self) -> bool:
        """Whether a tool has finished inside the running checkpoint."""
        prefix = self._context._attempt.branch().level.prefix
        return any(note["call"]["checkpoint"].startswith(prefix) for note in list(self._notes) if "call" in note)

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        """Adds the run to the history as an unfinished one, unless the block sets `is_remembered`."""
        try:
            yield
        except Exception:
            self.has_failed = True
            raise
        finally:
            if self.steering and not self.is_remembered:
                self.steering.put_back()
            self.write_history()

    def take_items(self) -> list[Json]:
        if self.is_remembered:
            return []
        self.is_remembered = True
        return within_limit(items_of(self._context.task_id, list(self._notes), self.has_failed))

    def write_history(self) -> None:
        self._context.history._add_json(self.take_items())

    @property
    def _topic(self) -> str:
        return f"{TOPIC} {self._run}"

    def _news(self, message: str | None, results: Mapping[str, object]) -> Json:
        notes = list(self._notes)
        news: Json = {}
        earlier = {note["message"] for note in notes if "message" in note}
        if message is not None and not self._withholds_message and message not in earlier and earlier <= {""}:
            news["message"] = shortened(message)
        corrected = {name for note in notes for name in note.get("outputs", ())}
        calls = {note["call"]["id"]: note["call"] for note in notes if "call" in note}
        for call in calls.values():
            is_open = call["id"] in results and key_of(call) not in corrected
            if is_open and (output := as_text(results[call["id"]])) != call["output"]:
                news.setdefault("outputs", {})[key_of(call)] = output
        return news

    def _add(self, content: Json) -> Json | None:
        if not content:
            return None
        with self._lock:
            number = self._notes[-1]["number"] + 1 if self._notes else 0
            self._notes.append({"run": self._run, "number": number, "place": self.place, **content})
            return self._notes[-1]

    async def _add_async(self, content: Json) -> None:
        if note := self._add(content):
            with Inside(None):
                write = self._context._steps._executor.submit(self._store, note)
            await asyncio.shield(asyncio.wrap_future(write))

    def _store(self, note: Json) -> None:
        if not self._context._lease.is_dry:
            self._context._steps.store._attach(self._topic, note)


def enclosing_notes() -> RunNotes | None:
    """Those of the run that the running checkpoint belongs to, also through a sub-agent."""
    context = current()
    calls = context._attempt.branch().enclosing_calls()
    branch: Branch | None = calls[-1].branch if calls else None
    while context._turn and branch:
        if isinstance(notes := context._turn.runs.get(branch), RunNotes):
            return notes
        branch = branch.parent
    return None


def finish_call(
    tool: str, call_id: object, arguments: object, output: object, is_filtered: bool, message: str | None = None
) -> Json:
    """Notes a finished tool call, and returns its description. That is text, which needs none of the user's classes."""
    described = {"tool": tool, "arguments": as_text(arguments), "output": as_text(output)}
    if notes := enclosing_notes():
        notes.note_call(call_id, described, is_filtered, message)
    return described


def as_text(value: object) -> str:
    try:
        return shortened(value if isinstance(value, str) else encode(to_plain_json(value)).decode())
    except (TypeError, ValueError, RecursionError):
        return shortened(str(value))

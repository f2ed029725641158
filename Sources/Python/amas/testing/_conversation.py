"""What the cluster in memory knows about one conversation."""

import uuid
from dataclasses import dataclass, field
from typing import Any

from .._conversations.turn import UNFINISHED_TURNS
from ..errors import APIError
from ._task import Json, MemoryTask

OTHER_CUSTOMER: str = (
    "the conversation has another customer or none; it keeps its first one, and an agent reaches one without a "
    "customer only as shared"
)


@dataclass(eq=False)
class MemoryConversation:
    key: str
    state: Json | None = None
    history: list[Any] = field(default_factory=list)
    # The packs of its directory.
    directory: list[str] = field(default_factory=list)
    # The sender, the message, the files and the context of each turn, in the order of acceptance.
    turns: dict[MemoryTask, Json] = field(default_factory=dict)
    # The owner of its files. After a deletion, the same key has another.
    id: str = field(default_factory=lambda: uuid.uuid4().hex)
    customer: str | None = None
    # How often its state and history were written.
    changes: int = 0
    # Whether the last turn that has run has failed.
    ends_with_failure: bool = False

    @property
    def current(self) -> MemoryTask | None:
        return next((task for task in self.turns if not task.finished_sequence), None)

    @property
    def revision(self) -> str:
        return f"{self.id}-{self.changes}"

    @property
    def own_turns(self) -> list[MemoryTask]:
        """Leaves out the messages that another turn has taken."""
        return [task for task in self.turns if not task.taker]

    def offered_to(self, task: MemoryTask) -> list[MemoryTask]:
        """The steered messages that still wait for this turn, oldest first. It may have taken some."""
        return [other for other in self.turns if other.offered_to is task and not other.finished_sequence]

    def offer(self, task: MemoryTask) -> None:
        """A message that may not steer the running turn only queues."""
        running = self.current
        if not running or running is task or running.is_cancelling or "files" in self.turns[task]:
            return
        assert running.turn and task.turn
        is_trusted = not self._is_from_token(task) or self._is_from_token(running)
        if is_trusted and running.turn["public"] == task.turn["public"]:
            task.offered_to = running

    def take(self, task: MemoryTask) -> list[Json]:
        """The value of POST /work/new_messages."""
        taken = [other for other in self.offered_to(task) if not other.taker]
        for other in taken:
            other.taker = task
        return [{"task_id": other.id, **self.turns[other]} for other in taken]

    def release(self, task: MemoryTask) -> None:
        """The messages of a turn that has not completed become ordinary turns, or can be retried if they have ended."""
        for other in self.turns:
            if other.offered_to is task:
                other.offered_to = other.taker = None

    def check_customer(self, customer: str | None) -> None:
        if self.customer and customer not in (None, self.customer):
            raise conflict(OTHER_CUSTOMER)

    def check_retry(self, task: MemoryTask) -> None:
        if not task.finished_sequence or task.status == "completed":
            raise conflict("only a failed or cancelled turn can be retried")
        if task.taker:
            raise conflict("another turn has taken this message, so it would be handled twice")
        if any(later.status == "completed" for later in self.own_turns[self.own_turns.index(task) :]):
            raise conflict("a later turn has completed")
        started = (name for name, entry in task.checkpoints.items() if "once" in entry and "pending" in entry)
        if name := task.unknown_checkpoint or next(started, None):
            raise conflict(f"the outcome of checkpoint {name!r} is unknown; settle it, or send a new message")

    def start_of(self, task: MemoryTask) -> Json:
        """The response of POST /work/conversation."""
        unfinished: list[Json] = []
        for earlier in self.own_turns[: self.own_turns.index(task)][-UNFINISHED_TURNS:]:
            unfinished = [] if earlier.status == "completed" else [*unfinished, self._describe(earlier)]
        return {
            **(task.turn or {}),
            "state": self.state,
            "directory": {"key": f"conversation-{self.id}", "packs": self.directory},
            "history_length": len(self.history),
            "unfinished_turns": unfinished,
            # An exported turn has its own unfinished turns.
            **self.turns[task],
        }

    def page(self, start: int, limit: int) -> Json:
        return {"items": self.history[start : start + limit], "start": start, "length": len(self.history)}

    def commit(self, change: Json) -> None:
        self.state = change.get("state", self.state)
        self.directory = change.get("directory", self.directory)
        if change.get("replace"):
            self.history = []
        self.history += change["append"]
        self.changes += 1

    def _is_from_token(self, task: MemoryTask) -> bool:
        return bool(self.turns[task]["sender"].startswith("token:"))

    def _describe(self, task: MemoryTask) -> Json:
        entries = sorted(task.checkpoints.values(), key=lambda entry: entry["sequence"])
        checkpoints = [{"name": entry["name"], "value": entry["value"]} for entry in entries if "value" in entry]
        return {
            "task_id": task.id,
            "status": task.status,
            **self.turns[task],
            "checkpoints": checkpoints,
            "omitted_checkpoints": 0,
        }


def conflict(detail: str) -> APIError:
    return APIError(409, {"type": "wrong_state", "detail": detail})

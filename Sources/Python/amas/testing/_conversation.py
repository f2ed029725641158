"""What the cluster in memory knows about one conversation."""

import uuid
from dataclasses import dataclass, field
from typing import Any

from .._conversations.turn import UNFINISHED_TURNS
from ._task import Json, MemoryTask


@dataclass(eq=False)
class MemoryConversation:
    key: str
    state: Json | None = None
    history: list[Any] = field(default_factory=list)
    # The packs of its directory.
    directory: list[str] = field(default_factory=list)
    # The sender, the message and the files of each turn, in the order of acceptance.
    turns: dict[MemoryTask, Json] = field(default_factory=dict)
    # The owner of its files. After a deletion, the same key has another.
    id: str = field(default_factory=lambda: uuid.uuid4().hex)

    @property
    def current(self) -> MemoryTask | None:
        return next((task for task in self.turns if not task.finished_sequence), None)

    def start_of(self, task: MemoryTask) -> Json:
        """The response of POST /work/conversation."""
        unfinished: list[Json] = []
        for earlier in list(self.turns)[: list(self.turns).index(task)][-UNFINISHED_TURNS:]:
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

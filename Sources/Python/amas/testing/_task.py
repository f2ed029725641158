"""What the cluster in memory knows about one task."""

import json
import math
import threading
import uuid
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from ._stream import MemoryStream

Json = dict[str, Any]


class Mail(NamedTuple):
    message: Json
    sent_at: float = 0


@dataclass
class PendingWait:
    topics: list[str]
    children: list["MemoryTask"]
    needs_all: bool
    deadline: float
    approval: Json | None = None
    decision: Json | None = None
    decided_at: float = 0
    # The last end among the children that a join has removed from `children`.
    children_finished_at: float = 0

    def decide(self, is_approved: bool, user: str, reason: str, now: float) -> None:
        self.decided_at = now
        self.decision = {"kind": "approval", "approved": is_approved, "decided_by": user, "reason": reason}


@dataclass(eq=False)
class MemoryTask:
    agent: str
    # The body of POST /api/v1/tasks.
    fields: Json
    definition: Json
    parent: "MemoryTask | None" = None
    is_detached: bool = False
    id: str = field(default_factory=lambda: f"task_{uuid.uuid4().hex}")
    # The key and the number of a turn, which is held until the earlier ones have finished.
    turn: Json | None = None
    customer: str | None = None
    # For a steered message: the running turn that may take it.
    offered_to: "MemoryTask | None" = None
    # The running or completed turn that has taken it, even if its own task has been cancelled.
    taker: "MemoryTask | None" = None
    # The turn whose cancellation has cancelled it.
    stopped_with: "MemoryTask | None" = None
    # The ID of the turn whose message this one has again.
    retries: str | None = None
    # One of: held, queued, running, waiting, waiting_approval, replayed, completed, failed, cancelled.
    status: str = "queued"
    lease: str = ""
    claims: int = 0
    # The worker's calls for this task, without heartbeats and stream items.
    calls: list[str] = field(default_factory=list)
    lines: list[Json] = field(default_factory=list)
    # The `percent` and `message` of its last heartbeat that had them.
    progress: Json = field(default_factory=dict)
    failures: int = 0
    retry_after_seconds: float | None = None
    # The end of that delay, during which the task is waiting.
    retry_deadline: float = math.inf
    checkpoints: dict[str, Json] = field(default_factory=dict)
    # The packs of its conversation's directory when it began.
    base_directory: list[str] = field(default_factory=list)
    waits: dict[str, PendingWait] = field(default_factory=dict)
    # The waits that end its suspension.
    awaited: list[str] = field(default_factory=list)
    mailbox: list[Mail] = field(default_factory=list)
    children: dict[str, "MemoryTask"] = field(default_factory=dict)
    stream: MemoryStream = field(default_factory=MemoryStream)
    request: Json | None = None
    request_deadline: float = math.inf
    approvals: dict[str, Json] = field(default_factory=dict)
    rejections: dict[str, Json] = field(default_factory=dict)
    grace_deadline: float = math.inf
    cancel_deadline: float = math.inf
    data: Any = None
    summary: str | None = None
    output: str | None = None
    error: str | None = None
    traceback: str = ""
    finished: threading.Event = field(default_factory=threading.Event)
    # Orders the ends of tasks.
    finished_sequence: int = 0
    finished_at: float = 0
    # The prompt and the model of its first claim.
    instructions: Json | None = None
    # The `reason` of its `error_details` if it has failed.
    failure_reason: str = ""
    # The checkpoint whose unknown outcome has failed it.
    unknown_checkpoint: str | None = None
    # True if its next claim is a dry replay, whose outcome is then in `replay`.
    is_dry: bool = False
    replay: Json = field(default_factory=dict)
    # These come from an export.
    exported_job: Json = field(default_factory=dict)
    open_approval: Json | None = None
    # From an export, or stored for `replay_model_calls`.
    model_responses: list[Json] = field(default_factory=list)
    # Those that the current attempt has not had.
    unused_responses: list[Json] = field(default_factory=list)
    # Those that it has had, by the call's name and idempotency key.
    used_responses: dict[tuple[str, str], Json] = field(default_factory=dict)

    @property
    def is_cancelling(self) -> bool:
        return self.grace_deadline < math.inf

    @property
    def taken_by(self) -> str | None:
        """The ID of the turn with which it has completed."""
        return self.taker.id if self.taker and self.status == "completed" else None

    @property
    def has_diverged(self) -> bool:
        return self.failure_reason == "diverged"

    @property
    def root(self) -> "MemoryTask":
        """A turn belongs to its conversation, whichever task has sent it."""
        return self.parent.root if self.parent and not self.turn else self

    def names(self, upload: str) -> bool:
        """A task may read only such an upload."""
        job = self.job()
        return upload in json.dumps([job["target"], job["parameters"]])

    def deadlines(self) -> list[float]:
        own = [self.request_deadline, self.grace_deadline, self.cancel_deadline, self.retry_deadline]
        return own + [wait.deadline for wait in self.waits.values()]

    def start_deadline(self, now: float) -> None:
        if self.fields.get("on_deadline") == "cancel":
            self.cancel_deadline = now + self.fields["deadline_seconds"]

    def open_approval_waits(self, now: float) -> list[PendingWait]:
        if self.finished_sequence:
            return []
        return [wait for wait in self.waits.values() if wait.approval and not self.outcome_of(wait, now)]

    def outcome_of(self, wait: PendingWait, now: float) -> Json | None:
        if self.is_cancelling:
            return {"kind": "cancelled"}
        if wait.decision:
            return wait.decision
        if mail := self.mail_for(wait):
            return mail.message
        if wait.children and wait.needs_all:
            # Forgetting the finished ones keeps a large join linear.
            while len(wait.children) > 1 and wait.children[-1].finished_sequence:
                wait.children_finished_at = max(wait.children_finished_at, wait.children.pop().finished_at)
            if wait.children[-1].finished_sequence:
                return {"kind": "children"}
        elif finished := [child for child in wait.children if child.finished_sequence]:
            return {"kind": "children", "task_id": min(finished, key=lambda child: child.finished_sequence).id}
        return {"kind": "timeout"} if wait.deadline <= now else None

    def mail_for(self, wait: PendingWait) -> Mail | None:
        """A message that came after the timeout is left for the next wait."""
        matching = (mail for mail in self.mailbox if mail.message["topic"] in wait.topics)
        return next((mail for mail in matching if mail.sent_at <= wait.deadline), None)

    def ready_at(self, wait: PendingWait, now: float) -> float:
        """When the wait became ready, or else when it times out."""
        outcome = self.outcome_of(wait, now)
        if not outcome or outcome["kind"] == "timeout":
            return wait.deadline
        if outcome["kind"] == "cancelled":
            return now
        if wait.decision:
            return wait.decided_at
        if mail := self.mail_for(wait):
            return mail.sent_at
        ends = [child.finished_at for child in wait.children if child.finished_sequence]
        return max(wait.children_finished_at, *ends) if wait.needs_all else min(ends)

    def is_stored(self, name: str) -> bool:
        return name in self.checkpoints and "pending" not in self.checkpoints[name]

    def is_ready(self, name: str, now: float) -> bool:
        return name not in self.waits or self.outcome_of(self.waits[name], now) is not None

    def can_continue(self, now: float) -> bool:
        return self.retry_deadline <= now or any(self.is_ready(name, now) for name in self.awaited)

    def job(self) -> Json:
        return {
            "lease": self.lease,
            "task_id": self.id,
            "parent_id": self.parent.id if self.parent else None,
            "step": self.agent,
            "agent": self.agent,
            "task_type": self.agent,
            "attempt": self.claims,
            "idempotency_key": self.id,
            "title": self.fields.get("title", self.agent),
            "description": self.fields.get("description", ""),
            "target": self.fields.get("target"),
            "parameters": self.fields["parameters"],
            "files": self.fields.get("files", []),
            "inputs": self.fields.get("inputs", {}),
            "budget_left_usd": self.fields.get("budget_usd"),
            "created_by": "test",
            "customer": self.customer,
            "prompt": "",
            "model": "auto",
            **(self.instructions or {}),
            "replay_model_calls": self.definition.get("replay_model_calls", False),
            "cancel_grace_seconds": self.definition.get("cancel_grace_seconds", 0),
            "cancelling": self.is_cancelling,
            "deadline": None,
            "traceparent": None,
            "deferred": False,
            "conversation": self.turn,
            "has_checkpoints": bool(self.checkpoints or self.approvals or self.rejections or self.stream.notes()),
            "dry_replay": self.is_dry,
            **self.exported_job,
            "features": ["chats", "directories", "divergence", "files", "flush", "once"],
        }

    def document(self) -> Json:
        """The task as a join returns it."""
        reason = self.failure_reason if self.status == "failed" else self.status
        subject = {"subject": self.unknown_checkpoint} if self.unknown_checkpoint else {}
        metadata = {"customer": self.customer, "taken_by": self.taken_by}
        return {
            "task_id": self.id,
            "title": self.fields.get("title", self.agent),
            "task_type": self.agent,
            "status": self.status,
            "result": {"data": self.data} if self.status == "completed" and not self.taken_by else None,
            "summary": self.summary,
            "error_details": {"reason": reason, "message": self.error, **subject} if self.error else None,
            "cost_usd": 0,
            "execution_metadata": {name: value for name, value in metadata.items() if value},
        }

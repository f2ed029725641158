"""Runs tasks in memory, on a virtual clock."""

import functools
import itertools
import json
import math
import threading
import time
import uuid
from collections import deque
from collections.abc import Iterable, Mapping
from typing import Any

from .._transport.new_files import Attachment, NewFile, Stored, files_field
from .._values.encoding import encode
from ._conversation import MemoryConversation
from ._files import TEST, MemoryFiles
from ._task import Json, Mail, MemoryTask


class MemoryCluster:
    """Retries without a backoff. `changed` guards all its state."""

    def __init__(self, approves_all: bool = False, delays_retries: bool = False) -> None:
        self.changed: threading.Condition = threading.Condition()
        self.now: float = time.time()
        self.definitions: dict[str, Json] = {}
        self.tasks: list[MemoryTask] = []
        # By agent and key.
        self.conversations: dict[tuple[str, str], MemoryConversation] = {}
        self.conversation_of: dict[MemoryTask, MemoryConversation] = {}
        # By `upload:ID`.
        self.uploads: dict[str, bytes] = {}
        self.upload_names: dict[str, str] = {}
        self.upload_customers: dict[str, str] = {}
        self.files: MemoryFiles = MemoryFiles()
        self.queue: deque[MemoryTask] = deque()
        self.leases: dict[str, MemoryTask] = {}
        self.sequence: itertools.count[int] = itertools.count(1)
        self.approves_all: bool = approves_all
        self.delays_retries: bool = delays_retries

    def submit(self, agent: str, parameters: Mapping[str, object] | None = None, /, **fields: Any) -> MemoryTask:
        return self.add_task(agent, {"parameters": dict(parameters or {}), **fields})

    def add_task(self, agent: str, fields: Json, parent: MemoryTask | None = None) -> MemoryTask:
        """Without a parent, the test is the sender."""
        files = fields.pop("files", None)
        body = json.loads(encode(fields))
        with self.changed:
            task = MemoryTask(agent, body, self.definitions.get(agent, {}), parent)
            task.customer = parent.customer if parent else body.get("customer")
            body |= self._give_files(self.owner_of(task), files, body, parent)
            task.start_deadline(self.now)
            self.tasks.append(task)
            self.move(task, "queued")
            return task

    def add_turn(
        self, agent: str, key: str, sender: str, message: object, fields: Json, parent: MemoryTask | None = None
    ) -> MemoryTask:
        files = fields.pop("files", None)
        context = {} if (given := fields.pop("context", None)) is None else {"context": given}
        turn = json.loads(encode({"sender": sender, "message": message, **context}))
        body = json.loads(encode({"parameters": {}, **fields}))
        with self.changed:
            conversation = self.conversations.get((agent, key)) or MemoryConversation(key)
            conversation.check_customer(body.get("customer"))
            turn |= self._give_files(conversation.id, files, [turn, body], parent)
            self.conversations[agent, key] = conversation
            conversation.customer = body.get("customer") or conversation.customer
            task = MemoryTask(agent, body, self.definitions[agent], parent, status="held")
            task.customer = conversation.customer
            task.turn = {"key": key, "turn": len(conversation.turns) + 1}
            task.turn["public"] = bool(task.fields.get("public")) or sender.startswith("token:")
            conversation.turns[task] = turn
            task.start_deadline(self.now)
            self.conversation_of[task] = conversation
            self.tasks.append(task)
            self._start_next_turn(conversation)
            return task

    def retry_turn(self, conversation: MemoryConversation, named: MemoryTask) -> MemoryTask:
        """A turn and the steered messages that were stopped with it are retried together, whichever is named."""
        with self.changed:
            task = named.stopped_with if named.stopped_with and named.stopped_with.status != "completed" else named
            if repeated := next((later for later in conversation.turns if later.retries == task.id), None):
                return repeated
            conversation.check_retry(task)
            new = self._resend(conversation, task)
            for message in [other for other in conversation.turns if other.stopped_with is task]:
                conversation.offer(self._resend(conversation, message))
            return new

    def _resend(self, conversation: MemoryConversation, task: MemoryTask) -> MemoryTask:
        fields = {**task.fields, "idempotency_key": None, **conversation.turns[task]}
        new = self.add_turn(task.agent, conversation.key, fields.pop("sender"), fields.pop("message"), fields)
        new.retries = task.id
        return new

    def owner_of(self, task: MemoryTask) -> str:
        """The ID of the conversation or the root task that has the task's files."""
        return self.conversation_of.get(task.root, task.root).id

    def _give_files(
        self, owner: str, files: Iterable[Attachment] | None, value: object, parent: MemoryTask | None
    ) -> Json:
        """Returns the member `files` of a new task or turn, whose owner also gets the files in `value`."""
        sender = self.owner_of(parent) if parent else TEST
        given = files_field(files, functools.partial(self.files.create, owner)).get("files", [])
        stored = [self._file_of_upload(owner, each, parent) for each in given]
        references = self.files.attach(owner, stored, sender)
        self.files.copy_references(owner, value, sender)
        return {"files": references} if references else {}

    def _file_of_upload(self, owner: str, given: Stored, sender: MemoryTask | None) -> Stored:
        if isinstance(given, str) and given in self.uploads and (not sender or sender.names(given)):
            return self.files.create(owner, NewFile(self.uploads[given], self.upload_names.get(given, ""), None))
        return given

    def _start_next_turn(self, conversation: MemoryConversation) -> None:
        if (task := conversation.current) and task.status == "held":
            self.move(task, "queued")

    def send(self, task: MemoryTask, topic: str, value: object, user: str = "test") -> None:
        with self.changed:
            message = {"kind": "message", "topic": topic, "value": json.loads(encode(value)), "sent_by": user}
            self.files.copy_references(self.owner_of(task), message)
            task.mailbox.append(Mail(message, self.now))
            self.review(task)

    def expire(self, lease: str) -> None:
        """As if the worker had died."""
        with self.changed:
            if task := self.leases.get(lease):
                self.move(task, "queued")

    def retry(self, task: MemoryTask, seconds: float) -> None:
        task.awaited = []
        self.move(task, "waiting")
        task.retry_deadline = self.now + (seconds if self.delays_retries else 0)
        self.review(task)

    def advance_to(self, moment: float) -> None:
        with self.changed:
            self.now = max(self.now, moment)
            for task in self.tasks:
                self.review(task)

    def next_deadline(self) -> float:
        deadlines = (moment for task in self.tasks if not task.finished_sequence for moment in task.deadlines())
        return min((moment for moment in deadlines if moment > self.now), default=math.inf)

    def stop(self, task: MemoryTask) -> None:
        """A user's cancellation, which also ends the messages that steer the task."""
        with self.changed:
            for steered in self.conversation_of[task].offered_to(task) if task.turn and not task.is_cancelling else ():
                steered.stopped_with = task
                self.cancel(steered)
            self.cancel(task)

    def cancel(self, task: MemoryTask) -> None:
        """Also cancels the children of a task that has finished."""
        with self.changed:
            if not task.finished_sequence and not task.is_cancelling:
                self._start_cancellation(task)
            for child in task.children.values():
                if not child.is_detached:
                    self.cancel(child)

    def _start_cancellation(self, task: MemoryTask) -> None:
        if task.claims and (grace := task.definition.get("cancel_grace_seconds")):
            task.grace_deadline = self.now + grace
            if task.retry_deadline < math.inf:
                task.retry_deadline = self.now
            self.review(task)
        else:
            self.finish(task, "cancelled", "the task was cancelled")

    def claim(self) -> MemoryTask:
        task = self.queue.popleft()
        task.status = "running"
        task.claims += 1
        task.calls.append("claim")
        task.stream.discard_unfinished(task.is_stored)
        task.lease = uuid.uuid4().hex
        task.definition = self.definitions.get(task.agent, {})
        if task.instructions is None:
            task.instructions = {name: task.definition[name] for name in ("prompt", "model") if name in task.definition}
        if conversation := self.conversation_of.get(task):
            task.base_directory = conversation.directory
        task.unused_responses = list(task.model_responses)
        task.used_responses = {}
        self.leases[task.lease] = task
        return task

    def resume(self, task: MemoryTask) -> None:
        with self.changed:
            task.error = None
            task.instructions = None
            task.failure_reason = ""
            task.unknown_checkpoint = None
            task.failures = 0
            task.finished_sequence = 0
            task.start_deadline(self.now)
            task.finished.clear()
            self.move(task, "queued")

    def settle(self, task: MemoryTask, name: str, has_happened: bool, value: object = None) -> None:
        """Decides an unknown outcome, and resumes the task."""
        with self.changed:
            entry = task.checkpoints.get(name, {})
            if entry.get("once") not in ("unknown", "settled"):
                raise ValueError(f"{task.agent} has no checkpoint {name!r} whose outcome is unknown")
            settled = {"sequence": next(self.sequence), "value": json.loads(encode(value)), "once": "settled"}
            self.files.copy_references(self.owner_of(task), settled)
            again = {"sequence": entry["sequence"], "pending": True, "discarded": True}
            task.checkpoints[name] = {"name": name, "call": entry["call"], **(settled if has_happened else again)}
            self.resume(task)

    def request_approval(self, task: MemoryTask, request: Json) -> None:
        self.move(task, "waiting_approval")
        task.request = request
        task.request_deadline = self.now + request.get("timeout_seconds", math.inf)
        self.review(task)
        if self.approves_all and task.request:
            self.approve(task, "test", request["subject"])

    def approve(self, task: MemoryTask, user: str, reason: str) -> None:
        self._decide(task, task.approvals, {"approved_by": user, "reason": reason})

    def reject(self, task: MemoryTask, user: str | None, reason: str) -> None:
        """Without a user, the request has timed out."""
        assert task.request
        if task.request.get("return_rejection"):
            self._decide(task, task.rejections, {"rejected_by": user, "reason": reason, "timed_out": user is None})
        else:
            self.finish(task, "failed", f"the request {task.request['name']} was rejected: {reason}", "rejected")

    def review(self, task: MemoryTask) -> None:
        """Acts on a message, the end of a child, a cancellation or the time."""
        if task.finished_sequence:
            return
        if task.grace_deadline <= self.now:
            self.finish(task, "cancelled", "the task was cancelled")
        elif task.cancel_deadline <= self.now and not task.is_cancelling:
            self.cancel(task)
        elif task.request and task.is_cancelling:
            self.move(task, "queued")
        elif task.request_deadline <= self.now:
            self.reject(task, None, "timed out")
        elif task.status == "waiting" and task.can_continue(self.now):
            self.move(task, "queued")
        self.changed.notify_all()

    def finish(self, task: MemoryTask, status: str, error: str | None = None, reason: str = "agents_failed") -> None:
        conversation = self.conversation_of.get(task)
        if conversation and conversation.current is task:
            conversation.ends_with_failure = status == "failed"
        self._end(task, status, error, reason)
        if conversation:
            if status != "completed":
                conversation.release(task)
            for steered in conversation.offered_to(task):
                steered.offered_to = None
                if steered.taker:
                    self._end(steered, status, None, reason)
            self._start_next_turn(conversation)
        if task.parent:
            self.review(task.parent)

    def _end(self, task: MemoryTask, status: str, error: str | None, reason: str) -> None:
        if task.status == "queued":
            self.queue.remove(task)
        self.move(task, status)
        task.error = error
        task.failure_reason = reason if status == "failed" else ""
        task.finished_sequence = next(self.sequence)
        task.finished_at = self.now
        task.finished.set()

    def move(self, task: MemoryTask, status: str) -> None:
        """Ends the task's lease, its approval request and its retry delay."""
        self.leases.pop(task.lease, None)
        task.status = status
        task.request = None
        task.request_deadline = math.inf
        task.retry_deadline = math.inf
        if status == "queued":
            self.queue.append(task)
        self.changed.notify_all()

    def _decide(self, task: MemoryTask, decisions: dict[str, Json], decision: Json) -> None:
        assert task.request
        decisions[task.request["name"]] = task.request | decision | {"sequence": next(self.sequence)}
        self.move(task, "queued")

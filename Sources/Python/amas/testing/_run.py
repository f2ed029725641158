"""The handle with which a test drives a task."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any, Protocol

from .._replay.history import DIRECTORY_PREFIX
from .._values.files import File, restore_files
from ..client import Task, TaskFailed
from ._cluster import MemoryCluster
from ._directories import files_of
from ._messages import discard_from, drop, messages_of
from ._task import MemoryTask


class Driver(Protocol):
    """What a handle needs from its `Environment`."""

    _cluster: MemoryCluster

    def _settle(self) -> None: ...

    def _finish(self, task: MemoryTask) -> None: ...


@dataclass(frozen=True)
class ApprovalRequest:
    """A request that awaits a decision.

    Attributes:
        name: The name that the agent gave it.
        subject: What a user would read.
        details: Its details.
    """

    name: str
    subject: str
    details: dict[str, Any]


class Run:
    """One task of an `Environment`.

    Attributes:
        id: The task's ID.
        task_type: The agent's ID.
        parameters: What the task was submitted with.
        files: The files that it was submitted with.
    """

    def __init__(self, environment: Driver, task: MemoryTask) -> None:
        self.id: str = task.id
        self.task_type: str = task.agent
        self.parameters: dict[str, Any] = restore_files(task.fields["parameters"], environment._cluster.files)
        self.files: list[File] = restore_files(task.fields.get("files", []), environment._cluster.files)
        self._environment: Driver = environment
        self._cluster: MemoryCluster = environment._cluster
        self._task: MemoryTask = task

    @property
    def status(self) -> str:
        """`waiting`, `waiting_approval`, `replayed`, `completed`, `failed` or `cancelled`."""
        if self._task.status in ("waiting", "running") and self.approvals:
            return "waiting_approval"
        return "waiting" if self._task.status in ("held", "queued", "running") else self._task.status

    @property
    def error(self) -> str | None:
        """The message of the task's error, or None."""
        return self._task.error

    @property
    def taken_by(self) -> str | None:
        """The ID of the turn that has taken this steered message and has completed."""
        return self._task.taken_by

    @property
    def replay_summary(self) -> str | None:
        """After `Environment.replay`: how much it has checked."""
        return self._task.replay.get("message")

    @property
    def attempts(self) -> int:
        """How often the agent has run from its first line."""
        return self._task.claims

    @property
    def checkpoints(self) -> dict[str, Any]:
        """The JSON of the stored values, by name."""
        with self._cluster.changed:
            entries = (entry for entry in self._task.checkpoints.values() if entry.get("call") != DIRECTORY_PREFIX)
            return {entry["name"]: self._with_files(entry["value"]) for entry in entries if "value" in entry}

    def directory(self, at: str | None = None) -> dict[str, bytes]:
        """The content of each regular file that `ctx.directory` has stored, by its relative path.

        Args:
            at: The checkpoint after which the directory is read. The default is the latest.
        """
        with self._cluster.changed:
            entries = sorted(self._task.checkpoints.values(), key=lambda entry: entry["sequence"])
            if at is not None:
                if not self._task.is_stored(at):
                    raise ValueError(f"{self.task_type} has no checkpoint {at!r}; it has {list(self.checkpoints)}")
                entries = entries[: entries.index(self._task.checkpoints[at]) + 1]
            snapshots = [
                self._task.base_directory,
                *(each["directory"]["packs"] for each in entries if "directory" in each),
            ]
            return files_of(self._cluster.files, self._cluster.owner_of(self._task), snapshots[-1])

    @property
    def emitted(self) -> list[Any]:
        """The values of its stream, without those that a later attempt has discarded."""
        with self._cluster.changed:
            return list(self._with_files(self._task.stream.values()))

    @property
    def children(self) -> list["Run"]:
        """The tasks that it has started."""
        with self._cluster.changed:
            return [Run(self._environment, child) for child in self._task.children.values()]

    @property
    def approval(self) -> ApprovalRequest | None:
        """The first request that awaits a decision."""
        return next(iter(self.approvals), None)

    @property
    def approvals(self) -> list[ApprovalRequest]:
        """All requests that await a decision."""
        with self._cluster.changed:
            waits = self._task.open_approval_waits(self._cluster.now)
            requests = [*(wait.approval for wait in waits), self._task.request]
            return [
                ApprovalRequest(each["name"], each["subject"], self._with_files(each["details"]))
                for each in requests
                if each
            ]

    @property
    def messages(self) -> list[tuple[str, Any]]:
        """The topic and the value of each received message, and then of each unread one."""
        with self._cluster.changed:
            return [(message["topic"], self._with_files(message["value"])) for message in messages_of(self._task)]

    def send(self, topic: str, value: object, *, user: str = "test") -> None:
        """Adds a message to the task's mailbox.

        Args:
            topic: The topic of the agent's `ctx.receive` or `ctx.select`.
            value: Any JSON.
            user: The sender.
        """
        if self._task.finished.is_set():
            raise self._wrong_state("get a message")
        self._cluster.send(self._task, topic, value, user)
        self._environment._settle()

    def approve(self, request: ApprovalRequest | str | None = None, *, reason: str = "", user: str = "test") -> None:
        """Approves an open request.

        Args:
            request: One of `approvals`, or its name. It is needed if several are open.
            reason: The agent gets it with the decision.
            user: Who decides.
        """
        self._decide(request, user, reason, is_approved=True)

    def reject(self, request: ApprovalRequest | str | None = None, *, reason: str = "", user: str = "test") -> None:
        """Rejects an open request.

        Args:
            request: One of `approvals`, or its name. It is needed if several are open.
            reason: The agent gets it with the decision.
            user: Who decides.
        """
        self._decide(request, user, reason, is_approved=False)

    def cancel(self) -> None:
        """Cancels the task, as a user would."""
        self._cluster.stop(self._task)
        self._environment._settle()

    def resume(self, *, from_checkpoint: str | None = None, drop_messages: Iterable[int] = ()) -> None:
        """Continues a failed or replayed task from its checkpoints.

        Args:
            from_checkpoint: Discards this checkpoint and the later ones.
            drop_messages: Removes the messages at these indexes of `messages`.
        """
        self._check_resumable()
        if self._task.unknown_checkpoint:
            raise self._wrong_state("be resumed without settle()")
        with self._cluster.changed:
            if from_checkpoint is not None and from_checkpoint not in self._task.checkpoints:
                names = list(self._task.checkpoints)
                raise ValueError(f"{self.task_type} has no checkpoint {from_checkpoint!r}; it has {names}")
            drop(self._task, drop_messages)
            if from_checkpoint is not None:
                discard_from(self._task, from_checkpoint)
        self._cluster.resume(self._task)
        self._environment._settle()

    def settle(self, checkpoint: str, *, happened: bool, value: object = None) -> None:
        """Resumes a task that has failed with an unknown outcome.

        Args:
            checkpoint: The checkpoint's name.
            happened: Whether the effect took place. If not, the function runs again.
            value: The JSON that the checkpoint returns if it has happened.
        """
        self._check_resumable()
        self._cluster.settle(self._task, checkpoint, happened, value)
        self._environment._settle()

    def result(self) -> Any:
        """Skips time until the task has finished, and returns its data. Raises `TaskFailed` unless it completes."""
        self._environment._finish(self._task)
        if self._task.status != "completed":
            cause = Exception(f"in the agent:\n{self._task.traceback}") if self._task.traceback else None
            raise TaskFailed(Task(self._task.document())) from cause
        return self._with_files(self._task.data)

    def _with_files(self, value: object) -> Any:
        return restore_files(value, self._cluster.files)

    def _decide(self, request: ApprovalRequest | str | None, user: str, reason: str, is_approved: bool) -> None:
        with self._cluster.changed:
            requests = self.approvals
            if not requests:
                raise self._wrong_state("be approved or rejected")
            named = [each for each in requests if request in (None, each, each.name)]
            if not named or any(each != named[0] for each in named):
                raise AssertionError(f"{request!r} must select one of the open requests: {requests}")
            waits = self._task.open_approval_waits(self._cluster.now)
            position = requests.index(named[0])
            if position < len(waits):
                waits[position].decide(is_approved, user, reason, self._cluster.now)
                self._cluster.review(self._task)
            elif is_approved:
                self._cluster.approve(self._task, user, reason)
            else:
                self._cluster.reject(self._task, user, reason)
        self._environment._settle()

    def _check_resumable(self) -> None:
        if self.status not in ("failed", "replayed"):
            raise self._wrong_state("be resumed")
        if self._task.turn and list(self._cluster.conversation_of[self._task].turns)[-1] is not self._task:
            raise AssertionError(f"{self.task_type} cannot be resumed: its conversation has a later turn")

    def _wrong_state(self, action: str) -> AssertionError:
        error = f" ({self.error})" if self.error else ""
        return AssertionError(f"{self.task_type} cannot {action}: its status is {self.status}{error}")

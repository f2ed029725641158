"""A worker and a cluster in memory, and the handle with which a test drives a task."""

import copy
import datetime
import json
import math
import threading
import time
import uuid
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Literal, get_args

from .._checkpoints.attempt import Attempt
from .._client.conversations import replacement
from .._client.customers import check_customer, customer_field
from .._replay.history import DIRECTORY_PREFIX
from .._transport.new_files import Attachment, Source, new_file
from .._values.encoding import encode
from .._values.files import File, file_of, read_from, restore_files
from .._values.moved_items import original_item
from .._values.stored_state import agents_part
from .._worker.definitions import with_local_options
from ..client import IfBusy, Task, TaskFailed, check_conversation_key
from ..context import Context
from ..errors import APIError
from ..worker import Worker
from ._cluster import MemoryCluster
from ._conversation import MemoryConversation, conflict
from ._directories import files_of
from ._erasure import delete_conversation, erase_customer, file_owner
from ._explicit import ExplicitRules
from ._export import Export, read_step, restore
from ._files import TEST
from ._interruptions import InterruptingTransport
from ._messages import discard_from, drop, messages_of
from ._outside_effects import watch_effects
from ._queue_tracking import track_queues
from ._relay_detector import RelayDetector
from ._task import MemoryTask
from ._transport import NO_MODELS_URL, MemoryTransport

POLL_SECONDS: float = 0.02


class ReplayError(AssertionError):
    """A replay of an agent did not do what its earlier run did."""


@dataclass(frozen=True)
class ApprovalRequest:
    name: str
    subject: str
    details: dict[str, Any]


class Environment:
    """Runs the given functions, and the agents of the given workers. Use it in a `with` statement.

    Every action returns when all tasks have finished or wait, or raises `TimeoutError` after `timeout` real seconds.
    With `interrupt`, each agent loses its lease after every checkpoint and before its result. With "end", it loses
    it only before its result, so that the replay is compared with an uninterrupted run.
    `lose_outcomes` names checkpoints whose first outcome is lost, as if the worker had died inside them.
    `models_url` is a server of your own that gets the calls to `ctx.base_url` under /v1.
    With a `version`, which defaults to that of the workers, a replay that diverges fails.
    With `delay_retries`, a task waits for the delay of a `RetryLater`, as on a cluster.
    With `explicit`, an action raises `ReplayError` if a replay of the agent would rely on an inferred rule.
    """

    def __init__(
        self,
        *agents: Worker | Callable[[Context], object],
        interrupt: bool | Literal["end"] = False,
        approve_all: bool = False,
        timeout: float = 60,
        models_url: str = NO_MODELS_URL,
        version: str | None = None,
        delay_retries: bool = False,
        explicit: bool = False,
        lose_outcomes: Iterable[str] = (),
    ) -> None:
        if interrupt not in (False, True, "end"):
            raise ValueError(f"interrupt is {interrupt!r}; it must be False, True or 'end'")
        self._cluster: MemoryCluster = MemoryCluster(approve_all, delay_retries)
        self._started_at: float = self._cluster.now
        self._timeout: float = timeout
        version = version or next((each.version for each in agents if isinstance(each, Worker) and each.version), None)
        idle_seconds = math.inf if interrupt == "end" else 0
        self._worker: Worker = Worker("test", version=version, grace_seconds=0, idle_seconds=idle_seconds)
        self._thread: threading.Thread = threading.Thread(target=self._worker.run, name="amas-test", daemon=True)
        self._problems: list[str] = []
        transport = MemoryTransport(self._cluster, models_url)
        if interrupt:
            transport = InterruptingTransport(
                self._cluster, models_url, self._worker._runner.attempts, interrupt == "end"
            )
            self._problems = transport.problems
        transport.lose_outcomes = {lose_outcomes} if isinstance(lose_outcomes, str) else set(lose_outcomes)
        self._worker._connect = lambda: transport
        self._worker._runner.create_observer = RelayDetector
        if explicit:
            self._worker._runner.create_observer = lambda attempt: ExplicitRules(attempt, self._problems.append)
        track_queues()
        watch_effects()
        for agent in agents:
            if isinstance(agent, Worker):
                for definition in agent._definitions:
                    agent_id = str(definition["agent_id"])
                    self.add(agent._agents[agent_id], agent_id, **definition)
            else:
                self.add(agent)

    def __enter__(self) -> "Environment":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        # The second request ends the wait for running checkpoints.
        self._worker.stop()
        self._worker.stop()

    def add(self, function: Callable[[Context], object], agent_id: str | None = None, /, **definition: object) -> None:
        """Registers or replaces an agent, also a built-in one that children use. `definition` as in `Worker.agent`."""
        agent_id = agent_id or function.__name__
        self._worker._agents[agent_id] = with_local_options(function, definition)
        self._cluster.definitions[agent_id] = definition

    @property
    def elapsed(self) -> datetime.timedelta:
        """The simulated time since the environment was created."""
        return datetime.timedelta(seconds=round(self._cluster.now - self._started_at, 3))

    def submit(
        self,
        task_type: str,
        parameters: Mapping[str, object] | None = None,
        *,
        files: Iterable[Attachment] | None = None,
        customer: str | None = None,
        **fields: object,
    ) -> "Run":
        """`files` and `customer` are as for `amas.Client.submit`."""
        self._start_for(task_type)
        if self._cluster.definitions[task_type].get("conversation"):
            raise ValueError(f"the agent {task_type} takes only messages; use conversation({task_type!r}, KEY)")
        task = self._cluster.submit(task_type, parameters, files=files, **customer_field(customer), **fields)
        self._settle()
        return Run(self, task)

    def upload(self, source: Source, *, name: str | None = None, customer: str | None = None) -> str:
        """Stores a file or bytes, and returns `upload:ID` for a task's `target`, parameters or `files`."""
        upload = f"upload:{uuid.uuid4().hex}"
        if customer_field(customer):
            self._cluster.upload_customers[upload] = str(customer)
        self._cluster.uploads[upload] = _content_of(source)
        self._cluster.upload_names[upload] = name or ("" if isinstance(source, bytes) else Path(source).name)
        return upload

    def create_file(
        self, source: Source, *, name: str | None = None, media_type: str | None = None, customer: str | None = None
    ) -> File:
        """Stores a file for a task's parameters or a message. The arguments are as for `amas.Client.create_file`."""
        owner = file_owner(str(customer)) if customer_field(customer) else TEST
        with self._cluster.changed:
            return file_of(self._cluster.files.create(owner, new_file(source, name, media_type)), self._cluster.files)

    def download(self, file: File | Mapping[str, Any]) -> bytes:
        """Returns the content of a file of any task or conversation."""
        return read_from(self._cluster.files, file_of(file))

    def conversation(self, agent: str, key: str, *, customer: str | None = None) -> "Conversation":
        check_conversation_key(key)
        self._start_for(agent)
        if not self._cluster.definitions[agent].get("conversation"):
            raise ValueError(f"the agent {agent} has no conversations; register it with conversation=True")
        return Conversation(self, agent, key, customer)

    def erase_customer(self, customer: str) -> dict[str, Any]:
        """Erases the customer's conversations, tasks, files and uploads, and returns what `amas.Client` does."""
        check_customer(customer)
        with self._cluster.changed:
            erasure = erase_customer(self._cluster, customer)
        self._settle()
        return erasure

    def replay(self, export: Export, *, step: str | None = None, files: Iterable[Source] = ()) -> "Run":
        """Runs a dry replay of a file from `amas task export`, or of the value of `Client.export`.

        It calls no checkpoint's function, and raises `ReplayError` if the agent diverges or fails. `Run.resume` then
        continues the task in this environment. A plan of several steps needs `step`.
        An export has only the references of files. `files` has paths or bytes for those that the agent reads.
        """
        exported = read_step(export, step)
        self._start_for(exported["job"]["agent"])
        task = restore(self._cluster, exported, [_content_of(source) for source in files])
        self._settle()
        if task.replay["outcome"] != "matches":
            raise ReplayError(f"{task.agent} cannot replay {task.id}: {task.replay['message']}")
        return Run(self, task)

    def _start_for(self, agent: str) -> None:
        if agent not in self._cluster.definitions:
            raise ValueError(f"the test has no agent {agent}; it has {sorted(self._cluster.definitions)}")
        if self._thread.ident is None:
            self._thread.start()

    def advance(self, duration: float | datetime.timedelta) -> None:
        """Lets simulated time pass. The agents run at each deadline on the way."""
        seconds = duration.total_seconds() if isinstance(duration, datetime.timedelta) else duration
        end = self._cluster.now + seconds
        while self._cluster.now < end:
            with self._cluster.changed:
                self._cluster.advance_to(min(end, self._cluster.next_deadline()))
            self._settle()

    def _finish(self, task: MemoryTask) -> None:
        cluster = self._cluster
        deadline = time.monotonic() + self._timeout
        while not task.finished.is_set():
            with cluster.changed:
                if (moment := cluster.next_deadline()) < math.inf:
                    cluster.advance_to(moment)
                elif cluster.leases or cluster.queue:
                    cluster.changed.wait(POLL_SECONDS)
                elif not task.finished.is_set():
                    raise AssertionError(f"{task.agent} cannot finish: {self._describe_waits()}")
            self._settle()
            if time.monotonic() > deadline and not task.finished.is_set():
                raise TimeoutError(f"{task.agent} has not finished after {self.elapsed} of simulated time")

    def _describe_waits(self) -> str:
        waits = set()
        for task in self._cluster.tasks:
            if task.request:
                waits.add(f"{task.agent} waits for the approval {task.request['name']}")
            elif task.status == "held":
                waits.add(f"{task.agent} waits for an earlier turn")
            elif task.status == "replayed":
                waits.add(f"{task.agent} has had its dry replay, and waits for resume()")
            elif not task.finished.is_set():
                waits.add(f"{task.agent} waits in {', '.join(task.awaited)}")
        return "; ".join(sorted(waits))

    def _settle(self) -> None:
        cluster = self._cluster
        deadline = time.monotonic() + self._timeout
        while True:
            # Read before the cluster's lock is taken, which a thread with an attempt's lock may be waiting for.
            parked = {attempt.lease.token: _parked_names(attempt) for attempt in self._worker._runner.attempts()}
            with cluster.changed:
                if self._problems:
                    raise ReplayError(self._problems[0])
                busy = [task for lease, task in cluster.leases.items() if self._can_go_on(task, parked.get(lease))]
                if not busy and not cluster.queue:
                    return
                if time.monotonic() > deadline:
                    raise TimeoutError(f"{(busy or cluster.queue)[0].agent} still runs after {self._timeout} s")
                cluster.changed.wait(POLL_SECONDS)

    def _can_go_on(self, task: MemoryTask, parked: list[str] | None) -> bool:
        return not parked or any(task.is_ready(name, self._cluster.now) for name in parked)


def _content_of(source: Source) -> bytes:
    return source if isinstance(source, bytes) else Path(source).read_bytes()


def _parked_names(attempt: Attempt) -> list[str]:
    """The waits of an agent that stays in memory without a slot."""
    with attempt.lease.lock:
        if not isinstance(attempt.context, Context) or attempt.slots.is_held_by(attempt.lease):
            return []
        return attempt.context._operations.waits.parking.names()


class Conversation:
    """One conversation of an `Environment`, with the methods of `amas.Conversation`."""

    def __init__(self, environment: Environment, agent: str, key: str, customer: str | None = None) -> None:
        self.agent: str = agent
        self.key: str = key
        self._label: dict[str, str] = customer_field(customer)
        self._environment: Environment = environment
        self._cluster: MemoryCluster = environment._cluster

    def send(
        self,
        value: object,
        *,
        files: Iterable[Attachment] | None = None,
        if_busy: IfBusy = "queue",
        context: object = None,
        user: str = "test",
        **fields: Any,
    ) -> "Run":
        """`user` becomes `ctx.sender`. `files` are as for `amas.Client.submit`."""
        if if_busy not in get_args(IfBusy):
            raise ValueError(f"if_busy is {if_busy!r}; it must be one of {get_args(IfBusy)}")
        with self._cluster.changed:
            stored = self._stored()
            for task in stored.turns if (key := fields.get("idempotency_key")) else ():
                if task.fields.get("idempotency_key") == key:
                    return Run(self._environment, task)
            running = stored.current
            if running and if_busy == "reject":
                raise APIError(409, {"type": "conflict", "detail": "the conversation has an unfinished turn"})
            label = self._label | customer_field(fields.pop("customer", None))
            fields = {**label, **fields, "files": files, "context": context}
            task = self._cluster.add_turn(self.agent, self.key, user, value, fields)
            if if_busy == "steer":
                stored.offer(task)
            if running and if_busy == "interrupt":
                self._cluster.cancel(running)
        self._environment._settle()
        return Run(self._environment, task)

    def ask(self, value: object, **options: Any) -> Any:
        run = self.send(value, **options)
        result = run.result()
        return Run(self._environment, self._turn(run.taken_by)).result() if run.taken_by else result

    def retry(self, task_id: str | None = None) -> "Run":
        """Starts a new turn with the message of a failed or cancelled one, by default the newest."""
        with self._cluster.changed:
            stored = self._existing()
            task = self._cluster.retry_turn(stored, self._turn(task_id) if task_id else list(stored.turns)[-1])
        self._environment._settle()
        return Run(self._environment, task)

    def get(self) -> dict[str, Any] | None:
        """Its `agent`, `key`, `customer`, `status`, `revision` and `state`. None if it does not exist."""
        with self._cluster.changed:
            return self._document(stored) if (stored := self._stored()).turns else None

    def set(
        self, revision: str, *, state: Mapping[str, object] | None = None, history: Iterable[object] | None = None
    ) -> dict[str, Any]:
        """Replaces the state, the history or both between two turns. `revision` is that of `get`."""
        change = json.loads(encode(replacement(state, history)))
        with self._cluster.changed:
            stored = self._existing()
            if stored.current or revision != stored.revision:
                raise conflict("a turn is unfinished" if stored.current else "the revision is not the current one")
            stored.commit(change | {"replace": "history" in change, "append": change.get("history", [])})
            return self._document(stored)

    def state(self) -> dict[str, Any]:
        return dict(restore_files(copy.deepcopy(agents_part(self._stored().state or {})), self._cluster.files))

    def history(self, last: int | None = None) -> list[Any]:
        items = self._stored().history
        newest = copy.deepcopy(items if last is None else items[max(0, len(items) - last) :])
        return [original_item(item, self._cluster.files) for item in newest]

    def directory(self) -> dict[str, bytes]:
        """The files of `ctx.directory` after the last completed turn, as in `Run.directory`."""
        with self._cluster.changed:
            return files_of(self._cluster.files, self._stored().id, self._stored().directory)

    def turns(self, limit: int = 100) -> list[dict[str, Any]]:
        with self._cluster.changed:
            turns = [
                {
                    "number": number,
                    "task_id": task.id,
                    "status": task.status if task.finished_sequence else None,
                    "taken_by": task.taker and task.taker.id,
                    "retries": task.retries,
                    "files": [],
                    "context": None,
                    **turn,
                }
                for number, (task, turn) in enumerate(self._stored().turns.items(), 1)
            ]
        return list(restore_files(copy.deepcopy(turns[::-1][:limit]), self._cluster.files))

    def delete(self) -> None:
        with self._cluster.changed:
            delete_conversation(self._cluster, self.agent, self.key)
        self._environment._settle()

    def _document(self, stored: MemoryConversation) -> dict[str, Any]:
        if stored.current:
            status = "waiting_approval" if Run(self._environment, stored.current).approvals else "running"
        else:
            status = "failed" if stored.ends_with_failure else "idle"
        name = {"agent": self.agent, "key": self.key, "customer": stored.customer}
        return {**name, "status": status, "revision": stored.revision, "state": self.state()}

    def _existing(self) -> MemoryConversation:
        if not self._stored().turns:
            raise APIError(404, {"type": "not_found", "detail": "conversation not found"})
        return self._stored()

    def _turn(self, task_id: str) -> MemoryTask:
        for task in list(self._stored().turns):
            if task.id == task_id:
                return task
        raise APIError(404, {"type": "not_found", "detail": f"the conversation has no turn {task_id}"})

    def _stored(self) -> MemoryConversation:
        return self._cluster.conversations.get((self.agent, self.key)) or MemoryConversation(self.key)


class Run:
    """One task of an `Environment`."""

    def __init__(self, environment: Environment, task: MemoryTask) -> None:
        self.id: str = task.id
        self.task_type: str = task.agent
        self.parameters: dict[str, Any] = restore_files(task.fields["parameters"], environment._cluster.files)
        self.files: list[File] = restore_files(task.fields.get("files", []), environment._cluster.files)
        self._environment: Environment = environment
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
        if self._task.finished.is_set():
            raise self._wrong_state("get a message")
        self._cluster.send(self._task, topic, value, user)
        self._environment._settle()

    def approve(self, request: ApprovalRequest | str | None = None, *, reason: str = "", user: str = "test") -> None:
        self._decide(request, user, reason, is_approved=True)

    def reject(self, request: ApprovalRequest | str | None = None, *, reason: str = "", user: str = "test") -> None:
        self._decide(request, user, reason, is_approved=False)

    def cancel(self) -> None:
        self._cluster.stop(self._task)
        self._environment._settle()

    def resume(self, *, from_checkpoint: str | None = None, drop_messages: Iterable[int] = ()) -> None:
        """Continues a failed or replayed task from its checkpoints, without these positions of `messages`.

        `from_checkpoint` discards that checkpoint and the later ones.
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
        """Resumes a task whose checkpoint has an unknown outcome: with `value`, or by calling its function again."""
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

"""A worker and a cluster in memory."""

import datetime
import math
import threading
import time
import uuid
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import Any, Literal

from .._checkpoints.attempt import Attempt
from .._client.customers import check_customer, customer_field
from .._transport.new_files import Attachment, Source, new_file
from .._values.files import File, file_of, read_from
from .._worker.definitions import with_local_options
from ..client import check_conversation_key
from ..context import Context
from ..worker import Worker
from ._chat import Conversation
from ._cluster import MemoryCluster
from ._erasure import erase_customer, file_owner
from ._explicit import ExplicitRules
from ._export import Export, read_step, restore
from ._files import TEST
from ._interruptions import InterruptingTransport
from ._outside_effects import watch_effects
from ._queue_tracking import track_queues
from ._relay_detector import RelayDetector
from ._run import Run
from ._task import MemoryTask
from ._transport import NO_MODELS_URL, MemoryTransport

POLL_SECONDS: float = 0.02


class ReplayError(AssertionError):
    """A replay of an agent did not do what its earlier run did."""


class Environment:
    """Runs agents against a cluster in memory. Use it in a `with` statement.

    Every action returns when all tasks have finished or wait.

    Args:
        agents: Functions, and workers whose agents it runs.
        interrupt: With True, each agent loses its lease after every checkpoint and before its result. With "end", it
            loses it only before its result, so that the replay is compared with an uninterrupted run.
        approve_all: Grants every approval request.
        timeout: The real seconds after which an action raises `TimeoutError`.
        models_url: A server of your own that gets the calls to `ctx.base_url` under /v1. By default there is none.
        version: With one, a replay that diverges fails. The default is that of the workers.
        delay_retries: A task waits for the delay of a `RetryLater`, as on a cluster.
        explicit: An action raises `ReplayError` if a replay of the agent would rely on an inferred rule.
        lose_outcomes: The checkpoints whose first outcome is lost, as if the worker had died inside them.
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
        """Stops the worker. The end of a `with` block calls it."""
        # The second request ends the wait for running checkpoints.
        self._worker.stop()
        self._worker.stop()

    def add(self, function: Callable[[Context], object], agent_id: str | None = None, /, **definition: object) -> None:
        """Registers or replaces an agent, also a built-in one that children use.

        Args:
            function: The agent's function.
            agent_id: The default is the function's name.
            definition: As for `amas.Worker.agent`.
        """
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
    ) -> Run:
        """Creates a task, and runs it until it finishes or waits.

        Args:
            task_type: The agent's ID.
            parameters: The agent's `ctx.parameters`.
            files: As for `amas.Client.submit`.
            customer: The agent's `ctx.customer`.
            fields: It reads `title`, `description`, `target`, `inputs`, `budget_usd` and `max_attempts`.
        """
        self._start_for(task_type)
        if self._cluster.definitions[task_type].get("conversation"):
            raise ValueError(f"the agent {task_type} takes only messages; use conversation({task_type!r}, KEY)")
        task = self._cluster.submit(task_type, parameters, files=files, **customer_field(customer), **fields)
        self._settle()
        return Run(self, task)

    def upload(self, source: Source, *, name: str | None = None, customer: str | None = None) -> str:
        """Stores a file or bytes, and returns `upload:ID` for a task's `target`, parameters or `files`.

        Args:
            source: A path or bytes.
            name: The default is that of the path.
            customer: The upload is erased with this customer.
        """
        upload = f"upload:{uuid.uuid4().hex}"
        if customer_field(customer):
            self._cluster.upload_customers[upload] = str(customer)
        self._cluster.uploads[upload] = _content_of(source)
        self._cluster.upload_names[upload] = name or ("" if isinstance(source, bytes) else Path(source).name)
        return upload

    def create_file(
        self, source: Source, *, name: str | None = None, media_type: str | None = None, customer: str | None = None
    ) -> File:
        """Stores a file for a task's parameters or a message.

        Args:
            source: A path or bytes.
            name: The default is that of the path. Bytes need one.
            media_type: The default follows from the first bytes or the name.
            customer: The file is erased with this customer.
        """
        owner = file_owner(str(customer)) if customer_field(customer) else TEST
        with self._cluster.changed:
            return file_of(self._cluster.files.create(owner, new_file(source, name, media_type)), self._cluster.files)

    def download(self, file: File | Mapping[str, Any]) -> bytes:
        """Returns the content of a file of any task or conversation.

        Args:
            file: The file, or its JSON reference.
        """
        return read_from(self._cluster.files, file_of(file))

    def conversation(self, agent: str, key: str, *, customer: str | None = None) -> Conversation:
        """Returns a handle to a conversation, which its first message creates.

        Args:
            agent: An agent with `conversation=True`.
            key: Names the conversation, in 1 to 256 bytes.
            customer: Its `ctx.customer`.
        """
        check_conversation_key(key)
        self._start_for(agent)
        if not self._cluster.definitions[agent].get("conversation"):
            raise ValueError(f"the agent {agent} has no conversations; register it with conversation=True")
        return Conversation(self, agent, key, customer)

    def erase_customer(self, customer: str) -> dict[str, Any]:
        """Erases the customer's conversations, tasks, files and uploads, and returns what `amas.Client` does.

        Args:
            customer: The label that the test has given them.
        """
        check_customer(customer)
        with self._cluster.changed:
            erasure = erase_customer(self._cluster, customer)
        self._settle()
        return erasure

    def replay(self, export: Export, *, step: str | None = None, files: Iterable[Source] = ()) -> Run:
        """Runs a dry replay of a real task. `Run.resume` then continues the task in this environment.

        It calls no checkpoint's function, and raises `ReplayError` if the agent diverges or fails.

        Args:
            export: The path of a file from `amas task export`, or the value of `Client.export`.
            step: The step, if the plan has several.
            files: Paths or bytes for the files that the agent reads, because an export has only their references.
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
        """Lets simulated time pass. The agents run at each deadline on the way.

        Args:
            duration: Seconds or a `timedelta`.
        """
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

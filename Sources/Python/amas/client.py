"""The client, with its methods for tasks and turns. It inherits those for the other resources from `_client`.

Stored values and errors name a class by its module, so `Task` and the code that creates one stay here.
"""

import functools
import json
import math
import time
import uuid
from collections.abc import Callable, Iterable, Mapping
from typing import Any, Literal, cast

from ._client import backtests, conversations, customers, events, messages, scores, stored_data, uploads
from ._client import files as stored_files
from ._client.base import FINISHED as FINISHED
from ._client.base import REQUEST_SECONDS, SHORTEST_POLL_SECONDS, UPLOAD_SECONDS, task_path, with_query
from ._client.conversations import check_conversation_key as check_conversation_key
from ._client.customers import customer_field, customer_query
from ._transport.endpoints import within
from ._transport.new_files import Attachment
from ._values.encoding import encode
from ._values.files import MARK, File, FileStore, file_of, restore_files
from .errors import Error

LONG_POLL_SECONDS: int = 10
# A move waits for a worker's dry replay.
MOVE_SECONDS: float = 90
TASKS_PER_PAGE: int = 100
IfBusy = Literal["queue", "reject", "interrupt", "steer"]


class Task(dict[str, Any]):
    """A task as the API returns it, with its most used fields as properties."""

    # Set by the client if the value is in the file store.
    _fetch_data: Callable[[], Any] | None = None
    _data: Any = None
    # Set by the client, so that the task's files can be read.
    _store: FileStore | None = None
    # The JSON of the result's data, and the same with a `File` for each reference.
    _restored: tuple[object, object] = (None, None)

    def __reduce__(self) -> tuple[Any, ...]:
        """A copy has no connection, so it takes a large value with it."""
        state = {"_data": self.data} if self._has_file else {}
        return Task, (dict(self),), state

    @property
    def id(self) -> str:
        """The `task_id`, which the methods of the client take."""
        return str(self["task_id"])

    @property
    def status(self) -> str:
        """The status when the task was read. It is not updated."""
        return str(self["status"])

    @property
    def finished(self) -> bool:
        """Whether the task has completed, has failed or was cancelled."""
        return self.status in FINISHED

    @property
    def data(self) -> Any:
        """What the agent returned. The results of a plan's steps are in `agent_results`.

        A large value is downloaded when it is first read.
        """
        if not self._has_file:
            stored = (self["result"] or {}).get("data")
            if stored is not self._restored[0]:
                self._restored = stored, restore_files(stored, self._store)
            return self._restored[1]
        if self._fetch_data:
            self._data = self._fetch_data()
            self._fetch_data = None
        return self._data

    @property
    def files(self) -> list[File]:
        """The files that the task was submitted with. A turn has none here, because its message is private."""
        return [file_of(reference, self._store) for reference in self.get("files") or ()]

    @property
    def taken_by(self) -> str | None:
        """The ID of the turn that has taken this steered message and has completed. That turn has the result."""
        return (self.get("execution_metadata") or {}).get("taken_by")

    @property
    def _has_file(self) -> bool:
        return bool((self.get("result") or {}).get("data_file"))

    @property
    def error(self) -> str | None:
        """The message of the task's error, or its reason if there is no message. None without an error."""
        details = self.get("error_details")
        return str(details["message"] or details["reason"]) if details else None


class TaskFailed(Error):
    """The task of `Client.run` or of an `ask` failed or was cancelled.

    Args:
        task: The finished task.
    """

    def __init__(self, task: Task) -> None:
        super().__init__(task)
        self.task = task

    @property
    def task(self) -> Task:
        """The finished task."""
        return cast(Task, vars(self)["task"])

    @task.setter
    def task(self, task: Task) -> None:
        # The replay of a checkpoint that has raised this error restores a plain dictionary.
        vars(self)["task"] = Task(task) if type(task) is dict else task

    def __str__(self) -> str:
        return f"{self.task.id} {self.task.status}: {self.task.error}"


class Client(
    backtests.Client,
    customers.Client,
    events.Client,
    stored_files.Client,
    messages.Client,
    scores.Client,
    stored_data.Client,
    uploads.Client,
):
    """Submits and follows tasks. It is safe to share between threads.

    Args:
        url: One endpoint, a comma-separated list or a sequence. The default is AMAS_URL, or a running `amas dev`.
        token: The key. The default is AMAS_TOKEN, or that of `amas dev`.
        retry_seconds: How long a failed call is repeated, also on other endpoints, before it raises `Unavailable`.
        tls: The default trusts the system's authorities.
        minimal: Lets a task lack `output`, and the entry of `agent_results` that repeats `result`.
    """

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def submit(
        self,
        /,
        task_type: str,
        parameters: Mapping[str, object] | None = None,
        *,
        files: Iterable[Attachment] | None = None,
        idempotency_key: str | None = None,
        customer: str | None = None,
        **fields: object,
    ) -> Task:
        """Creates a task once, however often the request is repeated.

        Args:
            task_type: The agent or the type of task.
            parameters: The agent's `ctx.parameters`.
            files: The agent's `ctx.files`. Each is a path, a `File`, `upload:ID`, `(name, content)` or
                `(name, content, media_type)`. The content is bytes or a path.
            idempotency_key: With the same key, a later call returns the same task.
            customer: The agent's `ctx.customer`. The task, its children and its files are erased with that customer.
            fields: The other fields of POST /api/v1/tasks.
        """
        fields |= self._belongings(files, customer, fields.get("team"))
        return self._submit(task_type, parameters, fields, idempotency_key, wait=0)

    def run(
        self,
        /,
        task_type: str,
        parameters: Mapping[str, object] | None = None,
        *,
        files: Iterable[Attachment] | None = None,
        timeout: float = math.inf,
        idempotency_key: str | None = None,
        customer: str | None = None,
        **fields: object,
    ) -> Task:
        """Submits a task as `submit` does, and waits for it. Raises `TaskFailed` unless it completes.

        Args:
            task_type: The agent or the type of task.
            parameters: The agent's `ctx.parameters`.
            files: As for `submit`.
            timeout: Seconds until `TimeoutError`, which ends only the wait.
            idempotency_key: With the same key, a later call returns the same task.
            customer: As for `submit`.
            fields: The other fields of POST /api/v1/tasks.
        """
        deadline = time.monotonic() + timeout
        fields |= self._belongings(files, customer, fields.get("team"))
        task = self._submit(task_type, parameters, fields, idempotency_key, wait=_poll_seconds(deadline))
        return self._completed(task, deadline)

    def conversation(
        self, agent: str, key: str, *, team: str | None = None, user: str | None = None, customer: str | None = None
    ) -> "Conversation":
        """Returns a handle to a conversation, which its first message creates.

        Args:
            agent: An agent with `conversation=True`.
            key: Names the conversation, in 1 to 256 bytes.
            team: The owner, if that is a team. The default owner is the caller.
            user: The owner, if that is another user.
            customer: Labels its messages, files and tokens. A conversation keeps its first label, and refuses another.
        """
        return Conversation(self, agent, key, team, user, customer)

    def get(self, task_id: str) -> Task:
        """Returns the task as it is now, without waiting for it to finish.

        Args:
            task_id: The task's ID.
        """
        return self._get(task_id, wait=0)

    def tasks(self, /, *, tags: Iterable[str] = (), limit: int = 100, **filters: object) -> list[Task]:
        """The tasks that match all filters, newest first.

        Args:
            tags: A task must have all of them.
            limit: The most tasks to return.
            filters: Those of GET /api/v1/tasks, such as `status` or `customer`.
        """
        query = {name: _query_text(value) for name, value in filters.items() if value is not None}
        if wanted := ",".join([tags] if isinstance(tags, str) else tags):
            query["tag"] = wanted
        tasks: list[Task] = []
        while len(tasks) < limit:
            count = min(limit - len(tasks), TASKS_PER_PAGE)
            page = self._read(with_query("/tasks", **{"consistency": "strong", "limit": count, **query}))
            tasks += map(self._task_of, page["tasks"])
            if not page["next_cursor"]:
                break
            query.pop("offset", None)
            query["cursor"] = page["next_cursor"]
        return tasks

    def wait(self, task_id: str, *, timeout: float = math.inf) -> Task:
        """Returns the finished task, whatever its status.

        Args:
            task_id: The task's ID.
            timeout: Seconds until `TimeoutError`, which ends only the wait.
        """
        deadline = time.monotonic() + timeout
        while True:
            next_poll = time.monotonic() + SHORTEST_POLL_SECONDS
            task = self._get(task_id, wait=_poll_seconds(deadline))
            if task.finished:
                return task
            if time.monotonic() >= deadline:
                raise TimeoutError(f"{task_id} is still {task.status}")
            time.sleep(max(0, next_poll - time.monotonic()))

    def cancel(self, task_id: str, *, reason: str | None = None) -> Task:
        """Requests the cancellation, and does not wait for it. A result that commits first takes precedence.

        Args:
            task_id: The task's ID.
            reason: Stored with the cancellation.
        """
        return self._control(task_id, "cancel", reason=reason)

    def approve(
        self,
        task_id: str,
        *,
        request: str | None = None,
        step: str | None = None,
        reason: str | None = None,
        budget_usd: float | None = None,
    ) -> Task:
        """Approves an approval request.

        Args:
            task_id: The task's ID.
            request: The one that you have reviewed (see the task's progress), so that no later one is decided.
            step: The step, if the plan has several.
            reason: The agent gets it with the decision.
            budget_usd: Replaces the amount of a request for a higher budget.
        """
        return self._control(task_id, "approve", request=request, step=step, reason=reason, budget_usd=budget_usd)

    def reject(
        self, task_id: str, *, request: str | None = None, step: str | None = None, reason: str | None = None
    ) -> Task:
        """Rejects an approval request. `ctx.approval` then raises `Rejected`.

        Args:
            task_id: The task's ID.
            request: The one that you have reviewed (see the task's progress), so that no later one is decided.
            step: The step, if the plan has several.
            reason: The agent gets it with the decision.
        """
        return self._control(task_id, "reject", request=request, step=step, reason=reason)

    def resume(
        self,
        task_id: str,
        *,
        from_checkpoint: str | None = None,
        step: str | None = None,
        version: str | None = None,
        budget_usd: float | None = None,
        drop_messages: Iterable[str] = (),
    ) -> Task:
        """Continues a failed task or a dead letter from its checkpoints, with the same idempotency keys.

        Args:
            task_id: The task's ID.
            from_checkpoint: Discards this checkpoint and the later ones.
            step: That checkpoint's step, if the plan has several.
            version: Continues on the workers of this version, without a dry replay.
            budget_usd: The new total budget.
            drop_messages: Removes the messages with these journal IDs, and discards what followed a received one.
        """
        dropped = [drop_messages] if isinstance(drop_messages, str) else list(drop_messages)
        return self._control(
            task_id,
            "resume",
            step=step,
            version=version,
            budget_usd=budget_usd,
            drop_messages=dropped or None,
            **{"from": from_checkpoint},
        )

    def settle(
        self, task_id: str, checkpoint: str, *, happened: bool, value: object = None, step: str | None = None
    ) -> Task:
        """Resumes a task that has failed with `outcome_unknown`.

        Args:
            task_id: The task's ID.
            checkpoint: The task's `error_details.subject`.
            happened: Whether the effect took place. If not, the function runs again.
            value: The JSON that the checkpoint returns if it has happened.
            step: The step, if the plan has several.
        """
        settlement: dict[str, object] = {"checkpoint": checkpoint, "outcome": "happened" if happened else "run_again"}
        if value is not None:
            settlement["value"] = value
        return self._control(task_id, "resume", settle=settlement, step=step)

    def move(
        self, task_id: str, version: str, *, step: str | None = None, force: bool = False, dry_run: bool = False
    ) -> dict[str, Any]:
        """Moves a waiting task to another version. Raises `APIError` with the code `diverged` if its dry replay does.

        Args:
            task_id: The task's ID.
            version: The new worker version.
            step: The step, if the plan has several.
            force: Skips the dry replay.
            dry_run: Only returns the outcome of the dry replay.
        """
        body = encode({"version": version, "force": force, "dry_run": dry_run} | ({"step": step} if step else {}))
        retry = within(self._retry_seconds)
        return dict(self._transport.call("POST", f"{task_path(task_id)}/move", body, timeout=MOVE_SECONDS, retry=retry))

    def _belongings(self, files: Iterable[Attachment] | None, customer: str | None, team: object) -> dict[str, object]:
        """The members `files` and `customer` of a task. The files get the label too."""
        query = {} if customer is None else customer_query(customer, team)
        return {**customer_field(customer), **self._attach(with_query("/files", **query), files)}

    def _submit(
        self,
        task_type: str,
        parameters: Mapping[str, object] | None,
        fields: Mapping[str, object],
        key: str | None,
        wait: int,
    ) -> Task:
        body = encode({"title": task_type, "task_type": task_type, "parameters": dict(parameters or {}), **fields})
        return self._call("POST", "/tasks", body, {"Idempotency-Key": key or uuid.uuid4().hex}, wait, "files" in fields)

    def _completed(self, task: Task, deadline: float) -> Task:
        if not task.finished:
            task = self.wait(task.id, timeout=deadline - time.monotonic())
        if task.status != "completed":
            raise TaskFailed(task)
        return task

    def _get(self, task_id: str, wait: int) -> Task:
        # The node may not be the one that accepted the task.
        return self._call("GET", f"{task_path(task_id)}?consistency=strong", b"", {}, wait)

    def _control(self, task_id: str, action: str, **fields: object) -> Task:
        body = encode({name: value for name, value in fields.items() if value is not None})
        return self._call("POST", f"{task_path(task_id)}/{action}", body, {"Idempotency-Key": uuid.uuid4().hex}, 0)

    def _call(
        self, method: str, path: str, body: bytes, headers: dict[str, str], wait: int, has_files: bool = False
    ) -> Task:
        # The node may copy files. A load balancer allows a request with `wait` the time for that.
        names_files = has_files or MARK in body
        if preferences := self._preferences + ([f"wait={wait}"] if wait or names_files else []):
            headers["Prefer"] = ", ".join(preferences)
        retry = within(self._retry_seconds + wait)
        timeout = (UPLOAD_SECONDS if names_files else REQUEST_SECONDS) + wait
        response = self._transport.call(method, path, body, headers, timeout=timeout, retry=retry)
        if not isinstance(response, dict) or "task_id" not in response:
            raise Error("the response is not a task; check that the URL is that of an AMAS cluster")
        return self._task_of(response)

    def _task_of(self, document: dict[str, Any]) -> Task:
        task = Task(document)
        task._store = self._files
        if task._has_file:
            task._fetch_data = functools.partial(self.data, task.id)
        return task


class Conversation(conversations.Conversation):
    """A handle from `Client.conversation`. It holds no state, and is safe to share between threads.

    Attributes:
        agent: Its agent's ID.
        key: Its key.
    """

    _client: Client

    def send(
        self,
        /,
        value: object,
        *,
        files: Iterable[Attachment] | None = None,
        if_busy: IfBusy = "queue",
        context: object = None,
        idempotency_key: str | None = None,
        **fields: object,
    ) -> Task:
        """Adds a turn once, however often the request is repeated.

        Args:
            value: The agent's `ctx.message`.
            files: The agent's `ctx.files`, as for `Client.submit`. They belong to the conversation.
            if_busy: What happens if an earlier turn has not finished. "steer" offers the message to that turn.
            context: The agent's `ctx.message_context`, such as the page that the user sees. It is any JSON.
            idempotency_key: With the same key, a later call returns the same turn.
            fields: A task's optional fields.
        """
        message = self._message(files, context, {"value": value, "if_busy": if_busy, **fields})
        return self._send(message, idempotency_key, wait=0)

    def ask(
        self,
        /,
        value: object,
        *,
        files: Iterable[Attachment] | None = None,
        timeout: float = math.inf,
        if_busy: IfBusy = "queue",
        context: object = None,
        idempotency_key: str | None = None,
        **fields: object,
    ) -> Any:
        """Sends a message, and returns what the agent returns. Raises `TaskFailed` unless the turn completes.

        For a steered message that the running turn has taken, it returns that turn's result.

        Args:
            value: The agent's `ctx.message`.
            files: As for `send`.
            timeout: Seconds until `TimeoutError`, which ends only the wait.
            if_busy: As for `send`.
            context: The agent's `ctx.message_context`.
            idempotency_key: With the same key, a later call waits for the same turn.
            fields: A task's optional fields.
        """
        deadline = time.monotonic() + timeout
        message = self._message(files, context, {"value": value, "if_busy": if_busy, **fields})
        task = self._client._completed(self._send(message, idempotency_key, _poll_seconds(deadline)), deadline)
        return (self._client.get(task.taken_by) if task.taken_by else task).data

    def retry(self, task_id: str | None = None) -> Task:
        """Starts a new turn with the message of a failed or cancelled one, and returns its task at once.

        It raises `APIError` with the status 409 if that turn or a later one has completed. A turn and the steered
        messages that were stopped with it are retried together, and the result is the turn's retry.

        Args:
            task_id: The default is the newest turn. With the same ID, a later call returns the same new turn.
        """
        if task_id is None:
            # Without the ID, a repeated request could retry the new turn.
            task_id = next((turn["task_id"] for turn in self.turns(1)), None)
        body = encode({} if task_id is None else {"task_id": task_id})
        return self._client._call("POST", self._path("/retry"), body, {}, wait=0)

    def _message(self, files: Iterable[Attachment] | None, context: object, fields: dict[str, Any]) -> dict[str, Any]:
        label = self._label | customer_field(fields.pop("customer", None))
        message = fields | label | self._client._attach(self._path("/files", **label), files)
        return message if context is None else message | {"context": context}

    def _send(self, message: dict[str, object], key: str | None, wait: int) -> Task:
        headers = {"Idempotency-Key": key or uuid.uuid4().hex}
        return self._client._call("POST", self._path("/messages"), encode(message), headers, wait, "files" in message)


def _query_text(value: object) -> str:
    return json.dumps(value) if isinstance(value, bool) else str(value)


def _poll_seconds(deadline: float) -> int:
    return int(max(0, min(LONG_POLL_SECONDS, deadline - time.monotonic())))

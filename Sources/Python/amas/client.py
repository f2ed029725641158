"""Submits and follows tasks."""

import asyncio
import contextlib
import functools
import json
import math
import os
import ssl
import time
import uuid
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, Literal
from urllib.parse import quote, urlencode

from ._transport.abandonment import check_not_abandoned
from ._transport.endpoints import CONNECTION_ERRORS, Transport, within
from ._transport.events import parse_events, read_lines
from ._values.encoding import encode
from .errors import APIError, Error
from .streams import AsyncStream, Pages, Stream

FINISHED: frozenset[str] = frozenset({"completed", "failed", "cancelled"})
FINAL_EVENTS: frozenset[str] = frozenset(f"task_{status}" for status in FINISHED)
# A node holds a request for up to 5 s during an election.
REQUEST_SECONDS: float = 7
LONG_POLL_SECONDS: int = 10
# A node that has too many waiting requests responds at once.
SHORTEST_POLL_SECONDS: float = 0.2
BACKTEST_POLL_SECONDS: float = 1
STREAM_IDLE_SECONDS: float = 45
# A node sends a heartbeat every 2 s in a task's stream.
ITEMS_IDLE_SECONDS: float = 7
# A move waits for a worker's dry replay.
MOVE_SECONDS: float = 90
UPLOAD_SECONDS: float = 70
HISTORY_PAGE_ITEMS: int = 500
TASKS_PER_PAGE: int = 100
CONVERSATION_KEY_BYTES: int = 256
IfBusy = Literal["queue", "reject", "interrupt"]


class Task(dict[str, Any]):
    """A task as the API returns it, with its most used fields as properties."""

    # Set by the client if the value is in the file store.
    _fetch_data: Callable[[], Any] | None = None
    _data: Any = None

    def __reduce__(self) -> tuple[Any, ...]:
        """A copy has no connection, so it takes a large value with it."""
        state = {"_data": self.data} if self._has_file else {}
        return Task, (dict(self),), state

    @property
    def id(self) -> str:
        return str(self["task_id"])

    @property
    def status(self) -> str:
        return str(self["status"])

    @property
    def finished(self) -> bool:
        return self.status in FINISHED

    @property
    def data(self) -> Any:
        """What the agent returned. The results of a plan's steps are in `agent_results`.

        A large value is downloaded when it is first read.
        """
        if not self._has_file:
            return (self["result"] or {}).get("data")
        if self._fetch_data:
            self._data = self._fetch_data()
            self._fetch_data = None
        return self._data

    @property
    def _has_file(self) -> bool:
        return bool((self.get("result") or {}).get("data_file"))

    @property
    def error(self) -> str | None:
        details = self.get("error_details")
        return str(details["message"] or details["reason"]) if details else None


class TaskFailed(Error):
    """The task of `Client.run` or `Conversation.ask` failed or was cancelled."""

    def __init__(self, task: Task) -> None:
        super().__init__(task)
        self.task: Task = task

    def __str__(self) -> str:
        return f"{self.task.id} {self.task.status}: {self.task.error}"


class Client:
    """Safe to share between threads.

    `url` is one endpoint, a comma-separated list or a sequence; the default is AMAS_URL. `token` defaults to
    AMAS_TOKEN. A call is repeated on other endpoints for `retry_seconds`, and then raises `Unavailable`.

    With `minimal`, a task may lack `output` and the entry of `agent_results` that repeats `result`.
    """

    def __init__(
        self,
        url: str | Sequence[str] | None = None,
        token: str | None = None,
        *,
        retry_seconds: float = 30,
        tls: ssl.SSLContext | None = None,
        minimal: bool = False,
    ) -> None:
        self._transport: Transport = Transport(url, token, tls)
        self._retry_seconds: float = retry_seconds
        self._preferences: list[str] = ["return=minimal"] if minimal else []

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self._transport.close()

    def submit(
        self,
        /,
        task_type: str,
        parameters: Mapping[str, object] | None = None,
        *,
        idempotency_key: str | None = None,
        **fields: object,
    ) -> Task:
        """Creates a task once, however often the request is repeated. `fields` are those of POST /api/v1/tasks."""
        return self._submit(task_type, parameters, fields, idempotency_key, wait=0)

    def run(
        self,
        /,
        task_type: str,
        parameters: Mapping[str, object] | None = None,
        *,
        timeout: float = math.inf,
        idempotency_key: str | None = None,
        **fields: object,
    ) -> Task:
        """Submits a task and waits for it. Raises `TaskFailed` unless it completes."""
        deadline = time.monotonic() + timeout
        task = self._submit(task_type, parameters, fields, idempotency_key, wait=_poll_seconds(deadline))
        return self._completed(task, deadline)

    def conversation(self, agent: str, key: str, *, team: str | None = None, user: str | None = None) -> "Conversation":
        """The caller's conversation with this key, or that of a team or another user. Its first message creates it."""
        return Conversation(self, agent, key, team, user)

    def get(self, task_id: str) -> Task:
        return self._get(task_id, wait=0)

    def tasks(self, /, *, tags: Iterable[str] = (), limit: int = 100, **filters: object) -> list[dict[str, Any]]:
        """The newest tasks that have all the `tags`. `filters` are those of GET /api/v1/tasks, such as `agent`."""
        query = {name: _query_text(value) for name, value in filters.items() if value is not None}
        if wanted := ",".join([tags] if isinstance(tags, str) else tags):
            query["tag"] = wanted
        tasks: list[dict[str, Any]] = []
        while len(tasks) < limit:
            count = min(limit - len(tasks), TASKS_PER_PAGE)
            page = self._read(f"/tasks?{urlencode({'consistency': 'strong', 'limit': count, **query})}")
            tasks += page["tasks"]
            if not page["next_cursor"]:
                break
            query.pop("offset", None)
            query["cursor"] = page["next_cursor"]
        return tasks

    def wait(self, task_id: str, *, timeout: float = math.inf) -> Task:
        """Returns the finished task, whatever its status. After a `TimeoutError` the task continues."""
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
        """Pass the `request` that you have reviewed (see the task's progress), so that no later one is approved.

        `budget_usd` replaces the amount of a request for a higher budget.
        """
        return self._control(task_id, "approve", request=request, step=step, reason=reason, budget_usd=budget_usd)

    def reject(
        self, task_id: str, *, request: str | None = None, step: str | None = None, reason: str | None = None
    ) -> Task:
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

        `from_checkpoint` discards that checkpoint and the later ones. In a plan, `step` says whose it is.
        With `version`, it continues on the workers of that version. `budget_usd` is its new total budget.
        `drop_messages` removes the messages with these journal IDs, and discards what followed a received one.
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

    def move(
        self, task_id: str, version: str, *, step: str | None = None, force: bool = False, dry_run: bool = False
    ) -> dict[str, Any]:
        """Moves a waiting task to another version. Raises `APIError` with the code `diverged` if its dry replay does.

        `force` skips the dry replay, and `dry_run` only returns its outcome.
        """
        body = encode({"version": version, "force": force, "dry_run": dry_run} | ({"step": step} if step else {}))
        retry = within(self._retry_seconds)
        return dict(self._transport.call("POST", f"{_path(task_id)}/move", body, timeout=MOVE_SECONDS, retry=retry))

    def export(self, task_id: str) -> dict[str, Any]:
        """All that an unfinished or failed task has stored, unredacted, for `amas.testing.Environment.replay`."""
        return dict(self._read(f"{_path(task_id)}/export"))

    def score(self, task_id: str, score: float | bool, *, name: str | None = None, comment: str = "") -> None:
        """Gives a finished task a score from 0 to 1. A task can have several, under different names."""
        self._post(f"{_path(task_id)}/feedback", {"score": float(score), "name": name, "comment": comment})

    def scores(self, task_id: str) -> list[dict[str, Any]]:
        return list(self._read(f"{_path(task_id)}/scores")["scores"])

    def backtest(self, /, agent: str, *, budget_usd: float, timeout: float = math.inf, **fields: Any) -> dict[str, Any]:
        """Starts a backtest, and returns it with its `outcomes` and `runs` once it has ended."""
        started = self.start_backtest(agent, budget_usd=budget_usd, **fields)
        return self.wait_backtest(started["backtest_id"], timeout=timeout)

    def start_backtest(
        self, /, agent: str, *, budget_usd: float, idempotency_key: str | None = None, **fields: object
    ) -> dict[str, Any]:
        """`fields` are those of POST /api/v1/backtests, such as `since="7d"` or `task_ids`, and `prompt` or `model`."""
        key = idempotency_key or uuid.uuid4().hex
        return dict(self._post("/backtests", {"agent": agent, "budget_usd": budget_usd, **fields}, key))

    def get_backtest(self, backtest_id: str) -> dict[str, Any]:
        return dict(self._read(_backtest_path(backtest_id)))

    def wait_backtest(self, backtest_id: str, *, timeout: float = math.inf) -> dict[str, Any]:
        """Returns the completed or cancelled backtest. After a `TimeoutError` it continues."""
        deadline = time.monotonic() + timeout
        delay = SHORTEST_POLL_SECONDS / 4
        while (backtest := self.get_backtest(backtest_id))["status"] == "running":
            if time.monotonic() >= deadline:
                raise TimeoutError(f"{backtest_id} has finished {backtest['finished']} of {backtest['total']} runs")
            time.sleep(delay)
            delay = min(1.5 * delay, BACKTEST_POLL_SECONDS)
        return backtest

    def backtests(self, agent: str | None = None) -> list[dict[str, Any]]:
        """The backtests without their runs, newest first."""
        query = f"?{urlencode({'agent': agent})}" if agent else ""
        return list(self._read(f"/backtests{query}")["backtests"])

    def backtest_run(self, backtest_id: str, number: int) -> dict[str, Any]:
        """One run beside its record, from the first difference."""
        return dict(self._read(f"{_backtest_path(backtest_id)}/runs/{number:d}"))

    def cancel_backtest(self, backtest_id: str) -> dict[str, Any]:
        return dict(self._post(f"{_backtest_path(backtest_id)}/cancel", {}))

    def delete_backtest(self, backtest_id: str) -> None:
        retry = within(self._retry_seconds)
        self._transport.call("DELETE", _backtest_path(backtest_id), timeout=REQUEST_SECONDS, retry=retry)

    def data(self, task_id: str, *, step: str | None = None) -> Any:
        """What a worker's agent returned, whatever its size. A plan of several steps needs `step`."""
        query = urlencode({"consistency": "strong"} | ({"step": step} if step else {}))
        return self._read(f"{_path(task_id)}/data?{query}")

    def journal(self, task_id: str, *, kinds: Iterable[str] = ()) -> list[dict[str, Any]]:
        """The entries of the task's journal, oldest first. A model call has its `prompt` and its `tools` in place."""
        query = {"kind": ",".join([kinds] if isinstance(kinds, str) else kinds)} if kinds else {}
        entries = []
        while True:
            page = self._read(f"{_path(task_id)}/journal?{urlencode({'consistency': 'strong', **query})}")
            for entry in page["entries"]:
                if entry.get("prompt"):
                    entry["prompt"] = [page["messages"].get(message) for message in entry["prompt"]]
                if entry.get("tools"):
                    entry["tools"] = [page["tools"].get(tool) for tool in entry["tools"]]
                entries.append(entry)
            if not page["next_cursor"]:
                return entries
            query["cursor"] = page["next_cursor"]

    def events(self, task_id: str) -> Iterator[dict[str, Any]]:
        """Yields the task's events from its first to its last. A broken stream resumes where it stopped."""
        headers, name = {"Accept": "text/event-stream"}, ""
        while True:
            path, retry = f"{_path(task_id)}/events?consistency=strong", within(self._retry_seconds)
            with self._transport.stream(path, headers, timeout=STREAM_IDLE_SECONDS, retry=retry) as response:
                if response.status == 204:
                    return
                with contextlib.suppress(*CONNECTION_ERRORS):
                    for message in parse_events(response):
                        check_not_abandoned()
                        if "id" in message:
                            headers["Last-Event-ID"] = message["id"]
                        event = json.loads(message.get("data", "{}"))
                        if "event" in event:
                            name = event["event"]
                            yield event
            if name in FINAL_EVENTS:
                return
            time.sleep(SHORTEST_POLL_SECONDS)

    def stream(self, task_id: str, offset: int = 0) -> Stream:
        """What the task's agents emit, from this offset until the task finishes. It reconnects by itself."""
        return Stream(self._pages(task_id, offset))

    def astream(self, task_id: str, offset: int = 0) -> AsyncStream:
        """`stream` for `async for`."""
        return AsyncStream(self._pages(task_id, offset))

    def send(self, task_id: str, topic: str, value: object, idempotency_key: str | None = None) -> None:
        """Adds a message to the task's mailbox once, however often the request is repeated."""
        path = f"{_path(task_id)}/messages"
        body = encode({"topic": topic, "value": value})
        headers = {"Idempotency-Key": idempotency_key or uuid.uuid4().hex}
        self._transport.call("POST", path, body, headers, timeout=REQUEST_SECONDS, retry=within(self._retry_seconds))

    async def asend(self, task_id: str, topic: str, value: object, idempotency_key: str | None = None) -> None:
        await asyncio.to_thread(self.send, task_id, topic, value, idempotency_key)

    def upload(self, source: str | os.PathLike[str] | bytes, *, name: str | None = None) -> str:
        """Uploads a file or bytes, and returns `upload:ID` for a task's `target`."""
        body = source if isinstance(source, bytes) else Path(source)
        if isinstance(body, Path):
            # The transport would take an unreadable file for a connection error.
            body.open("rb").close()
            name = name or body.name
        if not name:
            raise ValueError("an upload of bytes needs a name, such as sales.csv")
        path, headers = f"/uploads?name={quote(name, safe='')}", {"Content-Type": "application/octet-stream"}
        retry = within(self._retry_seconds)
        upload = self._transport.call("POST", path, body, headers, timeout=UPLOAD_SECONDS, retry=retry)
        return f"upload:{upload['upload_id']}"

    def _pages(self, task_id: str, offset: int) -> Pages:
        """Yields an empty page for a heartbeat, so that no read blocks for long."""
        cursor = str(offset)
        headers = {"Accept": "text/event-stream"}
        while True:
            path = f"{_path(task_id)}/stream?{urlencode({'consistency': 'strong', 'from': cursor})}"
            retry = within(self._retry_seconds)
            response = self._transport.stream(path, headers, timeout=ITEMS_IDLE_SECONDS, retry=retry)
            with response, contextlib.suppress(*CONNECTION_ERRORS):
                for message in parse_events(read_lines(response)):
                    page = json.loads(message.get("data", "{}"))
                    cursor = page.get("cursor", cursor)
                    yield page
                    if "status" in page:
                        response.keep_connection()
                        return
            time.sleep(SHORTEST_POLL_SECONDS)

    def _submit(
        self,
        task_type: str,
        parameters: Mapping[str, object] | None,
        fields: Mapping[str, object],
        key: str | None,
        wait: int,
    ) -> Task:
        body = encode({"title": task_type, "task_type": task_type, "parameters": dict(parameters or {}), **fields})
        return self._call("POST", "/tasks", body, {"Idempotency-Key": key or uuid.uuid4().hex}, wait)

    def _completed(self, task: Task, deadline: float) -> Task:
        if not task.finished:
            task = self.wait(task.id, timeout=deadline - time.monotonic())
        if task.status != "completed":
            raise TaskFailed(task)
        return task

    def _get(self, task_id: str, wait: int) -> Task:
        # The node may not be the one that accepted the task.
        return self._call("GET", f"{_path(task_id)}?consistency=strong", b"", {}, wait)

    def _control(self, task_id: str, action: str, **fields: object) -> Task:
        body = encode({name: value for name, value in fields.items() if value is not None})
        return self._call("POST", f"{_path(task_id)}/{action}", body, {"Idempotency-Key": uuid.uuid4().hex}, 0)

    def _call(self, method: str, path: str, body: bytes, headers: dict[str, str], wait: int) -> Task:
        if preferences := self._preferences + ([f"wait={wait}"] if wait else []):
            headers["Prefer"] = ", ".join(preferences)
        retry = within(self._retry_seconds + wait)
        response = self._transport.call(method, path, body, headers, timeout=REQUEST_SECONDS + wait, retry=retry)
        if not isinstance(response, dict) or "task_id" not in response:
            raise Error("the response is not a task; check that the URL is that of an AMAS cluster")
        task = Task(response)
        if task._has_file:
            task._fetch_data = functools.partial(self.data, task.id)
        return task

    def _post(self, path: str, fields: Mapping[str, object], key: str | None = None) -> Any:
        body = encode({name: value for name, value in fields.items() if value is not None})
        headers = {"Idempotency-Key": key} if key else {}
        retry = within(self._retry_seconds)
        return self._transport.call("POST", path, body, headers, timeout=UPLOAD_SECONDS, retry=retry)

    def _read(self, path: str) -> Any:
        return self._transport.call("GET", path, timeout=UPLOAD_SECONDS, retry=within(self._retry_seconds))


class Conversation:
    """A handle from `Client.conversation`. It holds no state, and is safe to share between threads."""

    def __init__(self, client: Client, agent: str, key: str, team: str | None, user: str | None) -> None:
        check_conversation_key(key)
        self.agent: str = agent
        self.key: str = key
        self._client: Client = client
        owner = {"team": team, "user": user}
        self._owner: dict[str, str] = {name: value for name, value in owner.items() if value is not None}

    def send(
        self, /, value: object, *, if_busy: IfBusy = "queue", idempotency_key: str | None = None, **fields: object
    ) -> Task:
        """Adds a turn once, however often the request is repeated. `fields` are a task's optional fields."""
        return self._send({"value": value, "if_busy": if_busy, **fields}, idempotency_key, wait=0)

    def ask(
        self,
        /,
        value: object,
        *,
        timeout: float = math.inf,
        if_busy: IfBusy = "queue",
        idempotency_key: str | None = None,
        **fields: object,
    ) -> Any:
        """Sends a message, and returns what the agent returns. Raises `TaskFailed` unless the turn completes."""
        deadline = time.monotonic() + timeout
        task = self._send({"value": value, "if_busy": if_busy, **fields}, idempotency_key, _poll_seconds(deadline))
        return self._client._completed(task, deadline).data

    def state(self) -> dict[str, Any]:
        """The JSON of the state after the last completed turn. It is empty if the conversation does not exist."""
        return dict(self._read("").get("state") or {})

    def history(self, last: int | None = None) -> list[Any]:
        """The JSON of all items or of the `last` ones, oldest first. It is empty if the conversation does not exist."""
        if last is not None and last < 0:
            raise ValueError(f"last is {last}; it must be at least 0")
        items: list[Any] = []
        start = -(last or 0)
        while last is None or len(items) < last:
            page = self._read("/history", start=start, limit=HISTORY_PAGE_ITEMS)
            if not page.get("items"):
                break
            items += page["items"]
            start = page["start"] + len(page["items"])
            if start >= page["length"]:
                break
        return items[:last]

    def accept_loss(self) -> None:
        """Lets a conversation whose turns fail with `state_lost` continue from the state that is left."""
        self._request("POST", self._path("/accept-loss"))

    def delete(self) -> None:
        """Erases the state, the history and the turns, if there are any. The key then starts empty."""
        self._request("DELETE", self._path(""))

    def token(self, /, seconds: int = 3_600, **limits: float) -> str:
        """Creates a token with which a web page uses this conversation. `limits` are such as `budget_usd`."""
        return str(self._post_name("/auth/conversation-tokens", seconds=seconds, **limits)["token"])

    def revoke_tokens(self) -> None:
        """Ends all tokens of this conversation, and their open streams. Their turns go on."""
        self._post_name("/auth/conversation-tokens/revoke")

    def _post_name(self, path: str, **fields: object) -> Any:
        body = encode({"agent": self.agent, "key": self.key, **self._owner, **fields})
        retry = within(self._client._retry_seconds)
        return self._client._transport.call("POST", path, body, timeout=REQUEST_SECONDS, retry=retry)

    def _send(self, message: dict[str, object], key: str | None, wait: int) -> Task:
        headers = {"Idempotency-Key": key or uuid.uuid4().hex}
        return self._client._call("POST", self._path("/messages"), encode(message), headers, wait)

    def _read(self, suffix: str, **query: object) -> Any:
        return self._request("GET", self._path(suffix, **query))

    def _request(self, method: str, path: str) -> Any:
        retry = within(self._client._retry_seconds)
        try:
            return self._client._transport.call(method, path, timeout=REQUEST_SECONDS, retry=retry)
        except APIError as error:
            # An owner that the caller cannot see is not found either, but may have the conversation.
            if error.code != "not_found" or error.problem.get("detail") != "conversation not found":
                raise
            return {}

    def _path(self, suffix: str, **query: object) -> str:
        path = f"/agents/{quote(self.agent, safe='')}/conversations/{quote(self.key, safe='')}{suffix}"
        return f"{path}?{urlencode({**self._owner, **query})}".removesuffix("?")


def check_conversation_key(key: object) -> None:
    if not isinstance(key, str):
        raise TypeError(f"the key of a conversation is of type {type(key).__name__}; it must be text")
    if not 1 <= (size := len(key.encode())) <= CONVERSATION_KEY_BYTES:
        raise ValueError(f"the key of a conversation has {size} bytes; it must have 1 to {CONVERSATION_KEY_BYTES}")


def _path(task_id: str) -> str:
    return f"/tasks/{quote(task_id, safe='')}"


def _backtest_path(backtest_id: str) -> str:
    return f"/backtests/{quote(backtest_id, safe='')}"


def _query_text(value: object) -> str:
    return json.dumps(value) if isinstance(value, bool) else str(value)


def _poll_seconds(deadline: float) -> int:
    return int(max(0, min(LONG_POLL_SECONDS, deadline - time.monotonic())))

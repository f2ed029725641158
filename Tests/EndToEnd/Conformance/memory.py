"""A queue on a cluster in memory. It gives a scenario the same client, journal and workers as one on the server."""

import base64
import json
import re
from collections.abc import Iterable
from datetime import UTC, datetime
from typing import Any
from urllib.parse import parse_qs, urlsplit

import amas
import pytest
from harness import typescript
from queues import TIMEOUT, Queue

# The journal's status of an attempt, by the field with which the worker has completed its lease.
ATTEMPT_STATUSES = {"result": "completed", "error": "failed", "wait": "waiting", "release": "released"}
WAIT_NAME = re.compile(r"\((delay|receive|select|join)\)")
APPROVAL_NAME = re.compile(r"\(decision\)")


class MemoryQueue(Queue):
    def call(self, command: str, *arguments: object) -> Any:
        return self._host.send(self.name, command, arguments).result(TIMEOUT)

    def _connect(self) -> None:
        self._host = self.suite.hosts.get(self.sdk) or pytest.skip(typescript.MISSING)
        self._output = self._host.output
        self.cluster = self.client = MemoryClient(self)
        self.call("open", f"http://127.0.0.1:{self.suite.provider.server_port}")
        self.stack.callback(self.call, "close")

    def _launch(self, settings: dict[str, Any], version: str, url: str, sdk: str) -> "MemoryWorker":
        assert not url and not sdk, "mark this test with needs_server"
        worker = MemoryWorker(self, len(self.workers))
        self.call("start", settings, version or None)
        self.workers.append(worker)
        return worker

    def _kill_workers(self) -> None:
        for worker in self.workers:
            worker.crash()


class MemoryWorker:
    def __init__(self, queue: MemoryQueue, number: int) -> None:
        self._queue = queue
        self._number = number

    def poll(self) -> None:
        """It has no exit code."""

    def crash(self) -> None:
        """Its leases expire at once. Its held reports return, as a running function keeps its directory."""
        self._queue.call("crash", self._number)
        self._queue.crashed_workers.add(self._number)
        for run in list(self._queue.runs.values()):
            run.release(self._number)

    def stop(self) -> None:
        self._queue.call("stop", self._number)


class MemoryStream(list):
    def values(self) -> list[Any]:
        return amas.Transcript(self).values


class MemoryConversation:
    def __init__(self, queue: MemoryQueue, agent: str, key: str, customer: str | None) -> None:
        self._call = queue.call
        self._name = agent, key
        self._customer = customer

    def send(self, value: object, **fields: object) -> amas.Task:
        return amas.Task(task_id=self._call("say", *self._name, value, fields, self._customer))

    def retry(self, task_id: str | None = None) -> amas.Task:
        return amas.Task(task_id=self._call("retry", *self._name, task_id))

    def get(self) -> dict:
        return self._call("describe", *self._name)

    def set(self, revision: str, **changes: object) -> dict:
        return self._call("set", *self._name, revision, changes)

    def turns(self) -> list[dict]:
        return self._call("turns", *self._name)

    def state(self) -> dict:
        return self._call("conversation", *self._name)["state"]

    def history(self) -> list:
        return self._call("conversation", *self._name)["history"]


class MemoryClient:
    """What the scenarios use of `amas.Client` and of `Cluster.api`. It only translates."""

    def __init__(self, queue: MemoryQueue) -> None:
        self._queue = queue
        self._call = queue.call

    def submit(self, task_type: str, parameters: dict | None, **fields: object) -> amas.Task:
        return amas.Task(task_id=self._call("submit", task_type, parameters or {}, fields))

    def conversation(self, agent: str, key: str, customer: str | None = None) -> MemoryConversation:
        return MemoryConversation(self._queue, agent, key, customer)

    def erase_customer(self, customer: str) -> dict:
        return self._call("erase", customer)

    def upload(self, content: bytes, name: str) -> str:
        return self._call("upload", base64.b64encode(content).decode())

    def get(self, task_id: str) -> amas.Task:
        return amas.Task(self._call("document", task_id, 0))

    def wait(self, task_id: str, timeout: float) -> amas.Task:
        task = amas.Task(self._call("document", task_id, timeout))
        if not task.finished:
            raise TimeoutError(f"{task_id} is still {task.status}")
        return task

    def send(self, task_id: str, topic: str, value: object) -> None:
        self._call("send", task_id, topic, value)

    def cancel(self, task_id: str) -> None:
        self._call("cancel", task_id)

    def approve(self, task_id: str, request: dict | None = None, reason: str = "") -> None:
        self._call("decide", task_id, True, request, reason)

    def reject(self, task_id: str, request: dict | None = None, reason: str = "") -> None:
        self._call("decide", task_id, False, request, reason)

    def resume(
        self, task_id: str, from_checkpoint: str | None = None, version: str = "", drop_messages: Iterable[int] = ()
    ) -> None:
        if version:
            self._call("pin", task_id, version)
        self._call("resume", task_id, from_checkpoint, list(drop_messages))

    def settle(self, task_id: str, checkpoint: str, happened: bool, value: object = None) -> None:
        self._call("settle", task_id, checkpoint, happened, value)

    def move(self, task_id: str, version: str, force: bool = False, dry_run: bool = False) -> dict:
        divergence = None if force else self._call("replay", task_id, version)
        if not dry_run:
            if divergence:
                raise amas.APIError(409, {"type": "diverged", "detail": divergence})
            self._call("pin", task_id, version)
        step = {"outcome": "diverged" if divergence else "matches", "message": divergence}
        return {"moved": not dry_run, "steps": [step]}

    def stream(self, task_id: str) -> MemoryStream:
        """Each value is a part of its own, and a marker follows each discarded one."""
        stream = MemoryStream()
        for part, (value, is_kept) in enumerate(self._call("inspect", task_id)["items"]):
            stream.append(amas.StreamItem(len(stream), value, "value", part))
            if not is_kept:
                stream.append(amas.StreamItem(len(stream), "", "discard", part))
        return stream

    def journal(self, task_id: str, kinds: list[str]) -> list[dict]:
        task = self._call("inspect", task_id)
        match kinds:
            case ["attempt"]:
                return [attempt_entry(**attempt) for attempt in task["attempts"]]
            case ["message"]:
                received = len(task["messages"]) - task["unread"]
                return [
                    {"id": position, "value": value, "status": "received" if position < received else "unread"}
                    for position, value in enumerate(task["messages"])
                ]
            case ["wait"]:
                return [{"name": name} for name in filter(WAIT_NAME.search, task["names"])]
            case ["approval"]:
                return [{"name": name} for name in filter(APPROVAL_NAME.search, task["names"])]
            case ["child"]:
                return [{"task_id": child} for child in task["children"]]
            case ["log"]:
                return [{"checkpoint": None, **line} for line in task["lines"]]
        raise NotImplementedError(f"the journal of {json.dumps(kinds)} in memory")

    def api(self, method: str, path: str, body: dict | None = None) -> Any:
        url = urlsplit(path)
        match method, url.path.split("/")[1:]:
            case "GET", ["tasks"]:
                (parent,) = parse_qs(url.query)["parent_id"]
                return {"tasks": self.journal(parent, ["child"])}
            case "GET", ["tasks", task_id, "stream"]:
                return {"items": self.stream(task_id)}
            case "GET", ["tasks", task_id, "progress"]:
                task = self._call("inspect", task_id)
                requests = [{**each, "request": each, "parameters": each["details"]} for each in task["approvals"]]
                return {"steps": [{**task["progress"], "open_approvals": requests}]}
            case "PUT", ["queues", _, "deployment"]:
                return self._call("deploy", body["version"])
        raise NotImplementedError(f"{method} {path} in memory")


def attempt_entry(number: int, started_at: float, completion: list[str], has_lease: bool) -> dict:
    statuses = [status for field, status in ATTEMPT_STATUSES.items() if field in completion]
    status = statuses[0] if statuses else "running" if has_lease else "lost"
    return {"attempt": number, "status": status, "started_at": datetime.fromtimestamp(started_at, UTC).isoformat()}

"""Serves the worker protocol from a cluster in memory."""

import contextlib
import datetime
import functools
import json
import math
import re
from collections.abc import Callable, Mapping
from typing import Any
from urllib.parse import parse_qsl

from .._transport.endpoints import CONNECTION_ERRORS, Body, Transport
from .._transport.new_files import NewFile
from .._transport.responses import StreamedResponse
from ..errors import APIError
from ._cluster import MemoryCluster
from ._conversation import OTHER_CUSTOMER, MemoryConversation
from ._model_files import with_files
from ._model_responses import identify, store_response, take_response
from ._task import Json, MemoryTask, PendingWait
from ._uploads import response_with

PAGE_ENTRIES: int = 500
TAIL_ITEMS: int = 200
CLAIM_SECONDS: float = 0.3
POLL_SECONDS: float = 1
DEFAULT_ATTEMPTS: int = 3
MOST_ANCESTORS: int = 16
# Nothing listens on the discard port, so a model call fails at once.
NO_MODELS_URL: str = "http://127.0.0.1:9"
DRY_REFUSAL: bytes = b'{"error": {"code": "dry_replay", "message": "a dry replay makes no new model call"}}'


class MemoryTransport(Transport):
    logs_dry_replays = True
    checks_directories = True

    def __init__(self, cluster: MemoryCluster, models_url: str = NO_MODELS_URL) -> None:
        super().__init__(models_url, "memory-key", None)
        self.cluster: MemoryCluster = cluster
        # The checkpoints whose first outcome in each task is lost with the lease.
        self.lose_outcomes: set[str] = set()
        self._lost: set[tuple[MemoryTask, str]] = set()
        self._calls: dict[str, Callable[[MemoryTask, Json], object]] = {
            "/work/checkpoint": self._checkpoint,
            "/work/checkpoints": self._checkpoints,
            "/work/wait": self._wait,
            "/work/spawn": self._spawn,
            "/work/send": self._send,
            "/work/children": self._children,
            "/work/complete": self.complete,
            "/work/log": self._log,
            "/work/conversation": self._conversation,
            "/work/conversation_state": self._conversation_state,
            "/work/new_messages": self._new_messages,
            "/work/history": self._history,
        }

    def call(
        self, method: str, path: str, body: Body = b"", headers: Mapping[str, str] | None = None, **_: object
    ) -> Any:
        if path.startswith("/work/create_file?"):
            return self._create_file(path, body, headers or {})
        assert isinstance(body, bytes)
        if path == "/work/flush":
            return self._flush(json.loads(body))
        with self.cluster.changed:
            return json.loads(json.dumps(self._serve(path, json.loads(body), "Prefer" in (headers or {}))))

    @property
    def needs_model_proxy(self) -> bool:
        """The test's own server cannot replace placeholders, and a file may be created after the model's client."""
        return super().needs_model_proxy or self.url != NO_MODELS_URL

    def now(self) -> float:
        return self.cluster.now

    def announce(self, message: str, task_id: str = "") -> None:
        """A test has no dashboard to link to."""

    def local_model_response(
        self, lease: str, path: str, headers: Mapping[str, str], body: bytes
    ) -> tuple[int, str, bytes] | None:
        with self.cluster.changed:
            task = self.leased(lease)
            replays = task.job()["replay_model_calls"] and self.url != NO_MODELS_URL
            call = identify(path, headers, body) if replays or task.model_responses else None
            if call and (response := take_response(task, call)):
                return 200, response["content_type"], response["body"].encode()
            if task.is_dry:
                return 409, "application/json", DRY_REFUSAL
            find = functools.partial(self.cluster.files.get, self.cluster.owner_of(task))
        try:
            resolved = with_files(path, body, find)
        except APIError as error:
            failure = {"code": "bad_request", "message": error.problem["detail"]}
            return 400, "application/json", json.dumps({"error": failure}).encode()
        if not (resolved or (call and replays)):
            return None
        status, content_type, content = self._call_model(path, headers, resolved or body)
        with self.cluster.changed:
            if call and replays and status == 200 and lease in self.cluster.leases:
                store_response(task, call, content_type, content.decode(), next(self.cluster.sequence))
        return status, content_type, content

    def stream(self, path: str, headers: Mapping[str, str], body: bytes = b"", **_: object) -> StreamedResponse:
        if path not in ("/work/upload", "/work/file"):
            raise _refusal(f"amas.testing does not serve {path}")
        request = json.loads(body)
        if path == "/work/file":
            with self.cluster.changed:
                owner = self.cluster.owner_of(self.leased(request["lease"]))
                return response_with(self.cluster.files.get(owner, request["file_id"]).content)
        upload = f"upload:{request['upload_id']}"
        with self.cluster.changed:
            task = self.leased(request["lease"])
            if upload not in self.cluster.uploads or not task.names(upload):
                detail = f"the task's target or parameters must name {upload}, from Environment.upload"
                raise APIError(404, {"type": "not_found", "detail": detail})
            return response_with(self.cluster.uploads[upload])

    def store(self, task: MemoryTask, request: Json, content: Json) -> None:
        name = request["name"]
        task.waits.pop(name, None)
        task.checkpoints[name] = {"name": name, "call": request.get("call"), "sequence": next(self.cluster.sequence)}
        task.checkpoints[name].update(content)
        self.cluster.changed.notify_all()

    def complete(self, task: MemoryTask, request: Json) -> None:
        self._log(task, request)
        if "result" in request:
            task.data = request["result"]
            task.summary = request.get("summary")
            task.output = request.get("output")
            if task.turn:
                self.cluster.conversation_of[task].commit(request["conversation"])
            self.cluster.finish(task, "completed")
        elif "error" in request:
            self._fail(task, request["error"])
        elif "replay" in request:
            task.replay = request["replay"]
            task.is_dry = False
            self.cluster.move(task, "replayed")
        elif "approval" in request:
            self.cluster.request_approval(task, request["approval"])
        elif "wait" in request:
            task.awaited = request["wait"]
            task.failures = 0
            self.cluster.move(task, "waiting")
            self.cluster.review(task)
        else:
            self.cluster.move(task, "queued")

    def leased(self, lease: str) -> MemoryTask:
        if lease not in self.cluster.leases:
            raise APIError(409, {"type": "stale_lease", "title": "the lease has ended"})
        return self.cluster.leases[lease]

    def _create_file(self, path: str, body: Body, headers: Mapping[str, str]) -> Json:
        query = dict(parse_qsl(path.partition("?")[2]))
        with self.cluster.changed:
            owner = self.cluster.owner_of(self.leased(headers["X-Amas-Lease"]))
            return self.cluster.files.create(owner, NewFile(body, query["name"], query.get("media_type")))

    def _call_model(self, path: str, headers: Mapping[str, str], body: bytes) -> tuple[int, str, bytes]:
        """Reads the whole response, which must be stored before its end reaches the agent."""
        endpoint = self._endpoints[0]
        try:
            with contextlib.closing(endpoint.open()) as connection:
                connection.request("POST", endpoint.root + path, body, {**headers, "accept-encoding": "identity"})
                with connection.getresponse() as response:
                    return response.status, response.getheader("Content-Type", "application/json"), response.read()
        except CONNECTION_ERRORS as error:
            failure = {"code": "bad_gateway", "message": f"the call to models_url {self.url} failed: {error}"}
            return 502, "application/json", json.dumps({"error": failure}).encode()

    def _flush(self, request: Json) -> Json:
        results: list[Json] = []
        failed: set[str] = set()
        for operation in request["operations"]:
            [(name, body)] = operation.items()
            lease = (body["writes"][0] if name == "emit" else body)["lease"]
            results.append({"status": 424, "body": {}} if lease in failed else self._result_of(name, body))
            if results[-1]["status"] not in (200, 204, 409):
                failed.add(lease)
        return {"results": results, "claim": self._result_of("claim", request["claim"]) if "claim" in request else None}

    def _result_of(self, name: str, body: Json) -> Json:
        try:
            response = self.call("POST", f"/work/{name}", json.dumps(body).encode())
        except APIError as error:
            return {"status": error.status, "body": error.problem}
        return {"status": 204 if response is None else 200, "body": response}

    def _job(self, task: MemoryTask) -> Json:
        job = task.job()
        if task.turn and (conversation := self.cluster.conversation_of.get(task)):
            opening = {"start": conversation.start_of(task), "history_tail": conversation.history[-TAIL_ITEMS:]}
            job["conversation"] = job["conversation"] | opening
        return job

    def _serve(self, path: str, request: Json, may_block: bool) -> object:
        if path == "/agents":
            self.cluster.definitions.setdefault(request["agent_id"], request)
            return request
        if path == "/work/claim":
            has_task = self.cluster.changed.wait_for(lambda: self.cluster.queue, CLAIM_SECONDS if may_block else 0)
            return {"jobs": [self._job(self.cluster.claim())]} if has_task else None
        if path == "/work/heartbeat":
            return self._heartbeat(request["leases"])
        if path == "/work/emit":
            _check_continuity(request["writes"])
            return {"accepted": [self._emit(write) for write in request["writes"]]}
        if path not in self._calls:
            raise _refusal(f"amas.testing does not serve {path}")
        task = self.leased(request["lease"])
        task.calls.append(path.removeprefix("/work/"))
        if may_block:
            self._poll(task, request["lease"], request["name"])
        return self._calls[path](self.leased(request["lease"]), request)

    def _heartbeat(self, entries: list[Json]) -> Json:
        held = self.cluster.leases
        leases = [entry.pop("lease") for entry in entries]
        for lease, progress in zip(leases, entries, strict=True):
            if progress and lease in held:
                held[lease].progress = progress
        if stale := [index for index, lease in enumerate(leases) if lease not in held]:
            errors = [{"field": f"leases[{index}]", "message": "the lease has ended"} for index in stale]
            raise APIError(409, {"type": "stale_lease", "errors": errors})
        return {"cancelling": [index for index, lease in enumerate(leases) if held[lease].is_cancelling]}

    def _log(self, task: MemoryTask, request: Json) -> None:
        """The completion may repeat the lines that are being sent."""
        last = task.lines[-1]["number"] if task.lines and task.lines[-1]["attempt"] == task.claims else 0
        task.lines += [line | {"attempt": task.claims} for line in request.get("lines", []) if line["number"] > last]

    def _conversation(self, task: MemoryTask, request: Json) -> Json:
        return self.cluster.conversation_of[task].start_of(task)

    def _conversation_state(self, task: MemoryTask, request: Json) -> Json:
        conversation = self._reach(task, request)
        return {"state": conversation and conversation.state}

    def _reach(self, task: MemoryTask, address: Json) -> MemoryConversation | None:
        """Refuses a conversation that the task may not use. Returns None for one that does not exist yet."""
        agent = address["agent"]
        if agent not in task.definition.get("conversation_agents", ()):
            raise _refusal(f"the agent {agent} is not among the conversation_agents of {task.agent}")
        if not self.cluster.definitions.get(agent, {}).get("conversation"):
            raise _refusal(f"the test has no agent {agent} with conversation=True; register one with Environment.add")
        conversation = self.cluster.conversations.get((agent, address["key"]))
        if conversation and conversation.customer != _customer_at(task, address):
            raise _refusal(OTHER_CUSTOMER)
        return conversation

    def _new_messages(self, task: MemoryTask, request: Json) -> Json:
        if not task.is_stored(request["name"]):
            self.store(task, request, {"value": self.cluster.conversation_of[task].take(task)})
        return task.checkpoints[request["name"]]

    def _history(self, task: MemoryTask, request: Json) -> Json:
        return self.cluster.conversation_of[task].page(request["start"], min(request["limit"], PAGE_ENTRIES))

    def _emit(self, write: Json) -> int | None:
        task = self.cluster.leases.get(write["lease"])
        return task.stream.write(write) if task else None

    def _child_to_cancel(self, task: MemoryTask, task_id: str) -> MemoryTask:
        """A turn may also cancel the work that earlier turns have started."""
        if task_id in task.children:
            return task.children[task_id]
        other = next((other for other in self.cluster.tasks if other.id == task_id and not other.turn), None)
        conversation_of = self.cluster.conversation_of
        if not (other and task.turn and conversation_of.get(other.root) is conversation_of[task]):
            raise _refusal(f"{task_id} is not a child of this task")
        return other

    def _checkpoint(self, task: MemoryTask, request: Json) -> Json:
        name = request["name"]
        # The name may be given without its branches, key and count.
        is_named = not self.lose_outcomes.isdisjoint([name, re.sub(r"\[[^\]]*]|#\d+|^.*[:/]", "", name)])
        if is_named and "pending" not in request and (task, name) not in self._lost:
            self._lost.add((task, name))
            self.cluster.expire(task.lease)
            self.leased(task.lease)
        known = task.checkpoints.get(name)
        starts_once = request.get("once") == "started" and "once" not in (known or {})
        is_free = not known or ("pending" in known and ("pending" not in request or starts_once))
        if is_free:
            if (child := request.get("cancel_child")) is not None:
                self.cluster.cancel(self._child_to_cancel(task, child))
            content: Json = {key: request[key] for key in ("value", "error", "pending", "once") if key in request}
            if "directory" in request:
                content["directory"] = {"packs": request["directory"]["packs"]}
            self.store(task, request, {"once": known["once"], **content} if known and "once" in known else content)
        is_repeated = known and "value" in request and known.get("value", ...) == request["value"]
        return {"stored": bool(is_free or is_repeated), "cancelling": task.is_cancelling}

    def _checkpoints(self, task: MemoryTask, request: Json) -> Json:
        names = sorted(name for name in task.checkpoints if name > request.get("cursor", ""))
        parts = task.stream.notes()[request["parts_from"] :]
        return {
            "checkpoints": [task.checkpoints[name] for name in names[:PAGE_ENTRIES]],
            "approvals": task.approvals,
            "rejections": task.rejections,
            "open_approval": task.open_approval if task.is_dry else None,
            "next_cursor": names[PAGE_ENTRIES - 1] if len(names) > PAGE_ENTRIES else None,
            "parts": parts[:PAGE_ENTRIES],
            "more_parts": len(parts) > PAGE_ENTRIES,
        }

    def _poll(self, task: MemoryTask, lease: str, name: str) -> None:
        """Time passes while an agent works beside a wait, so that a delay can end a race with a hung checkpoint."""
        cluster = self.cluster
        start = cluster.now
        if not cluster.changed.wait_for(
            lambda: lease not in cluster.leases or task.is_ready(name, cluster.now), POLL_SECONDS
        ):
            cluster.advance_to(start + POLL_SECONDS)

    def _wait(self, task: MemoryTask, request: Json) -> Json:
        name = request["name"]
        known = task.checkpoints.get(name)
        if known and "pending" not in known:
            return {"ready": True, "value": known.get("value"), "seconds_left": None}
        if name not in task.waits:
            self.store(task, request, {"pending": True})
            task.waits[name] = self._new_wait(task, request)
        wait = task.waits[name]
        outcome = task.outcome_of(wait, self.cluster.now)
        response = {"ready": bool(outcome), "value": outcome, "seconds_left": _finite(wait.deadline - self.cluster.now)}
        if not (outcome and request["take"]):
            return response | {"ready_epoch_seconds": _finite(task.ready_at(wait, self.cluster.now))}
        if outcome["kind"] == "message":
            task.mailbox = [mail for mail in task.mailbox if mail.message is not outcome]
            task.failures = 0
        self.store(task, request, {"value": outcome})
        return response

    def _new_wait(self, task: MemoryTask, request: Json) -> PendingWait:
        deadline = self.cluster.now + request.get("seconds", math.inf)
        if "until" in request:
            deadline = datetime.datetime.fromisoformat(request["until"].replace("Z", "+00:00")).timestamp()
        ids = request.get("children", [])
        if unknown := set(ids) - task.children.keys():
            raise _refusal(f"{min(unknown)} is not a child of this task")
        children = [task.children[task_id] for task_id in ids]
        wait = PendingWait(
            request.get("topics", []), children, not request.get("any"), deadline, request.get("approval")
        )
        if wait.approval and self.cluster.approves_all:
            wait.decide(True, "test", wait.approval["subject"], self.cluster.now)
        return wait

    def _spawn(self, task: MemoryTask, request: Json) -> Json:
        agent = request["task"]["task_type"]
        if agent not in self.cluster.definitions:
            raise _refusal(f"the test has no agent {agent}; register one with Environment.add")
        if self.cluster.definitions[agent].get("conversation"):
            raise _refusal(f"the agent {agent} takes only the messages of conversations")
        if task.is_cancelling and not request["detached"]:
            raise _refusal("a cancelled task can start only detached children")
        if "customer" in request["task"]:
            raise _refusal("a child has the customer of its parent")
        _check_depth(task)
        return self._adopt(task, self.cluster.add_task(agent, request["task"], task), request)

    def _send(self, task: MemoryTask, request: Json) -> Json:
        fields = dict(request["message"])
        if unknown := fields.keys() & {"customer", "if_busy"}:
            raise _refusal(f"an agent's message cannot have {min(unknown)}")
        if address := request.get("to"):
            conversation = self._reach(task, address)
            if address["waits"] and conversation and conversation is self.cluster.conversation_of.get(task.root):
                raise _refusal("a task cannot ask its own conversation, because its turns run one at a time; use send")
            agent, key = address["agent"], address["key"]
            fields["customer"] = _customer_at(task, address)
        else:
            agent, key = self._origin(task)
        _check_depth(task)
        value = fields.pop("value")
        turn = self.cluster.add_turn(agent, key, f"task:{task.id}", value, fields, task)
        return self._adopt(task, turn, request | {"detached": True})

    def _origin(self, task: MemoryTask) -> tuple[str, str]:
        """The agent and the key of the conversation that the task descends from."""
        root = task.root
        if task.turn or not root.turn:
            raise _refusal("only a child of a turn, or its descendant, can send to the conversation")
        conversation = self.cluster.conversation_of[root]
        if self.cluster.conversations.get((root.agent, conversation.key)) is not conversation:
            raise _refusal("the conversation was deleted")
        return root.agent, conversation.key

    def _adopt(self, task: MemoryTask, child: MemoryTask, request: Json) -> Json:
        child.is_detached = request["detached"]
        task.children[child.id] = child
        self.store(task, request, {"value": {"task_id": child.id}})
        return task.checkpoints[request["name"]]

    def _children(self, task: MemoryTask, request: Json) -> Json:
        return {"tasks": [task.children[task_id].document() for task_id in request["task_ids"]]}

    def _fail(self, task: MemoryTask, error: Json) -> None:
        for name in error.get("forget", []):
            entry = task.checkpoints.get(name, {})
            if entry.get("once") != "unknown" and entry.pop("error", None):
                entry.pop("once", None)
                entry.pop("directory", None)
                entry["pending"] = True
        task.unknown_checkpoint = error.get("outcome_unknown")
        task.failures += 1
        task.traceback = error["traceback"]
        task.retry_after_seconds = error.get("retry_after_seconds")
        if error["retry"] and task.failures < task.fields.get("max_attempts", DEFAULT_ATTEMPTS):
            self.cluster.retry(task, task.retry_after_seconds or 0)
        else:
            reason = "diverged" if error.get("diverged") else "max_attempts" if error["retry"] else "agents_failed"
            reason = "rejected" if error.get("rejected") else reason
            reason = "outcome_unknown" if task.unknown_checkpoint else reason
            self.cluster.finish(task, "cancelled" if task.is_cancelling else "failed", error["message"], reason)


def _customer_at(sender: MemoryTask, address: Json) -> str | None:
    return None if address["shared"] else sender.customer


def _finite(seconds: float) -> float | None:
    return seconds if seconds < math.inf else None


def _lineage(task: MemoryTask) -> list[MemoryTask]:
    return [task, *(_lineage(task.parent) if task.parent else ())]


def _check_depth(parent: MemoryTask) -> None:
    if len(_lineage(parent)) > MOST_ANCESTORS:
        raise _refusal(f"a task can have {MOST_ANCESTORS} ancestors")


def _check_continuity(writes: list[Json]) -> None:
    """A node refuses the same requests."""
    latest: dict[tuple[str, str], Json] = {}
    for place, write in enumerate(writes):
        part = write["lease"], write["part"]
        if previous := latest.get(part):
            is_next = write["index"] == previous["index"] + len(previous["values"])
            if not is_next or write.get("version") != previous.get("version") or "end" in previous:
                raise _refusal(f"writes[{place}]: must continue the previous write of its part")
        latest[part] = write


def _refusal(detail: str) -> APIError:
    return APIError(422, {"type": "validation", "detail": detail})

"""The worker protocol in memory, in place of the package's transport. It lets a test replay thousands of attempts."""

import itertools
import json
import queue
import threading
import uuid
from dataclasses import dataclass, field

import amas

PAGE_ENTRIES = 7


@dataclass
class MemoryTask:
    agent: str
    parameters: dict
    max_attempts: int
    id: str = field(default_factory=lambda: uuid.uuid4().hex)
    claims: int = 0
    failures: int = 0
    checkpoints: dict = field(default_factory=dict)
    approvals: dict = field(default_factory=dict)
    calls: list = field(default_factory=list)
    lines: list = field(default_factory=list)
    retry_after_seconds: float | None = None
    data: object = None
    error: str | None = None
    finished: threading.Event = field(default_factory=threading.Event)


class MemoryCluster:
    """Grants every approval at once, and retries without a backoff."""

    url = "http://127.0.0.1:9"
    token = "memory-key"

    def __init__(self):
        self.tasks = []
        self._lock = threading.Lock()
        self._ready = queue.SimpleQueue()
        self._leases = {}
        self._sequence = itertools.count(1)

    def submit(self, agent, parameters=None, max_attempts=3):
        task = MemoryTask(agent, parameters or {}, max_attempts)
        self.tasks.append(task)
        self._ready.put(task)
        return task

    def expire(self, lease):
        with self._lock:
            if task := self._leases.pop(lease, None):
                self._ready.put(task)

    def close(self):
        pass

    def call(self, method, path, body=b"", headers=None, **_):
        name, request = path.rpartition("/")[2], json.loads(body)
        if name == "agents":
            return None
        if name == "claim":
            return self._claim()
        with self._lock:
            if name == "heartbeat":
                return self._heartbeat(request["leases"])
            if request["lease"] not in self._leases:
                raise amas.APIError(409, {"type": "stale_lease"})
            task = self._leases[request["lease"]]
            task.calls.append(name)
            return json.loads(json.dumps(getattr(self, f"_{name}")(task, request)))

    def _claim(self):
        try:
            task = self._ready.get(timeout=0.3)
        except queue.Empty:
            return None
        with self._lock:
            lease = uuid.uuid4().hex
            self._leases[lease] = task
            task.claims += 1
            task.calls.append("claim")
            job = dict.fromkeys(["target", "deadline", "budget_left_usd", "traceparent"])
            job |= dict.fromkeys(["step", "title", "description", "task_type", "created_by", "prompt", "model"], "")
            job |= {"lease": lease, "task_id": task.id, "agent": task.agent, "attempt": task.claims, "inputs": {}}
            job |= {"parameters": task.parameters, "idempotency_key": task.id, "deferred": False}
            return {"jobs": [job | {"has_checkpoints": bool(task.checkpoints or task.approvals)}]}

    def _heartbeat(self, entries):
        stale = [index for index, entry in enumerate(entries) if entry["lease"] not in self._leases]
        if stale:
            errors = [{"field": f"leases[{index}]", "message": "the lease has ended"} for index in stale]
            raise amas.APIError(409, {"type": "stale_lease", "errors": errors})

    def _checkpoint(self, task, request):
        known = task.checkpoints.get(request["name"])
        if known and ("pending" in request or "pending" not in known):
            return {"stored": False}
        fields = {name: request[name] for name in ("name", "call", "value", "error", "pending") if name in request}
        task.checkpoints[request["name"]] = fields | {"sequence": next(self._sequence)}
        return {"stored": True}

    def _checkpoints(self, task, request):
        start = int(request.get("cursor", 0))
        end = start + PAGE_ENTRIES
        entries = [task.checkpoints[name] for name in sorted(task.checkpoints)]
        cursor = str(end) if end < len(entries) else None
        return {"checkpoints": entries[start:end], "approvals": {} if start else task.approvals, "next_cursor": cursor}

    def _log(self, task, request):
        task.lines += [line for line in request.get("lines", []) if line["number"] > len(task.lines)]

    def _complete(self, task, request):
        del self._leases[request["lease"]]
        self._log(task, request)
        if "result" in request:
            task.data = request["result"]
            return task.finished.set()
        if approval := request.get("approval"):
            decision = {"approved_by": "memory", "reason": approval["subject"], "sequence": next(self._sequence)}
            task.approvals[approval["name"]] = approval | decision
        if error := request.get("error"):
            for name in error.get("forget", []):
                if task.checkpoints[name].pop("error", None):
                    task.checkpoints[name]["pending"] = True
            task.failures += 1
            task.retry_after_seconds = error.get("retry_after_seconds")
            if not error["retry"] or task.failures >= task.max_attempts:
                task.error = f"{error['message']}\n{error['traceback']}"
                return task.finished.set()
        self._ready.put(task)

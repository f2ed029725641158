"""What an agent's function receives."""

import asyncio
import contextlib
import inspect
import json
import threading
import uuid
from collections import Counter
from collections.abc import Awaitable, Callable, Coroutine, Iterator, Mapping
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any, ParamSpec, TypeVar, cast

from ._json import clean
from ._lease import Lease, checked_json
from .errors import NonRetryableError

Arguments = ParamSpec("Arguments")
Value = TypeVar("Value")
NAME_BYTES: int = 256
PROGRESS_BYTES: int = 500
# The full name of the checkpoint whose function is running.
_running: ContextVar[str] = ContextVar("amas_checkpoint", default="")


@dataclass(frozen=True)
class Approval:
    approved_by: str
    reason: str


class _Names:
    """Numbers repeated names, and puts nested ones under their checkpoint, whose replay skips them."""

    def __init__(self, separator: str) -> None:
        self._separator: str = separator
        self._uses: Counter[str] = Counter()
        self._lock: threading.Lock = threading.Lock()

    def take(self, name: str) -> str:
        base = full = f"{outer}/{name}" if (outer := _running.get()) else name
        with self._lock:
            while self._uses[full]:
                self._uses[base] += 1
                full = f"{base}{self._separator}{self._uses[base]}"
            self._uses[full] = 1
        if not name or full != clean(full, NAME_BYTES):
            raise NonRetryableError(f"the name {full[:40]!r} must be 1 to {NAME_BYTES} bytes of text")
        return full


class Context:
    """One claim of one step of a task."""

    def __init__(self, lease: Lease) -> None:
        job = lease.job
        self._lease: Lease = lease
        self._steps: _Names = _Names("#")
        # The cluster itself appends "#2" to a request that is made again with other details.
        self._requests: _Names = _Names(".")
        self.task_id: str = job["task_id"]
        self.step_id: str = job["step"]
        self.agent: str = job["agent"]
        self.attempt: int = job["attempt"]
        self.title: str = job["title"]
        self.description: str = job["description"]
        self.task_type: str = job["task_type"]
        self.target: str | None = job["target"]
        self.created_by: str = job["created_by"]
        self.parameters: dict[str, Any] = job["parameters"]
        self.inputs: dict[str, Any] = job["inputs"]
        self.prompt: str = job["prompt"]
        self.model: str = job["model"]
        self.deadline: str | None = job["deadline"]
        self.budget_left_usd: float | None = job["budget_left_usd"]
        self.traceparent: str | None = job["traceparent"]

    @property
    def base_url(self) -> str:
        """The cluster's OpenAI-compatible API."""
        return f"{self._lease.transport.url}/v1"

    @property
    def api_key(self) -> str:
        """A key for `base_url` that spends this task's budget and ends with the lease."""
        return self._lease.token

    @property
    def idempotency_key(self) -> str:
        """A UUID that is the same in every attempt. Inside the function of a checkpoint, it is that checkpoint's."""
        return str(uuid.uuid5(uuid.NAMESPACE_URL, f"amas:{self._lease.job['idempotency_key']}/{_running.get()}"))

    @property
    def cancelled(self) -> bool:
        """Whether the lease has ended, so that nothing more will be stored."""
        return self._lease.ended.is_set()

    def sleep(self, seconds: float) -> None:
        """Like `time.sleep`, but raises `Interrupted` as soon as the lease ends."""
        self._lease.ended.wait(seconds)
        self._lease.check()

    def progress(self, percent: float, message: str = "") -> None:
        """Does not block: the next heartbeat carries the latest report."""
        text = {"message": clean(message, PROGRESS_BYTES)} if message else {}
        self._lease.progress = {"percent": int(max(0, min(100, percent))), **text}

    def step(
        self, name: str, function: Callable[Arguments, Value], /, *args: Arguments.args, **kwargs: Arguments.kwargs
    ) -> Value:
        """Calls the function and stores its value, or returns the value that an earlier attempt has stored.

        Either way the value has been through JSON, so a tuple comes back as a list.
        """
        name = self._steps.take(name)
        if name in self._lease.job["checkpoints"]:
            return cast(Value, self._lease.job["checkpoints"].pop(name))
        with self._computing(name):
            value = function(*args, **kwargs)
        if inspect.iscoroutine(value):
            value.close()
            raise NonRetryableError(f"the function of checkpoint {name!r} is async; use await ctx.astep(...)")
        return cast(Value, self._store(name, value))

    def astep(
        self,
        name: str,
        function: Callable[Arguments, Awaitable[Value]],
        /,
        *args: Arguments.args,
        **kwargs: Arguments.kwargs,
    ) -> Coroutine[Any, Any, Value]:
        """`step` for an async function."""
        # Numbered in the order of the calls, not in that of the event loop.
        name = self._steps.take(name)

        async def run() -> Value:
            if name in self._lease.job["checkpoints"]:
                return cast(Value, self._lease.job["checkpoints"].pop(name))
            with self._computing(name):
                pending = function(*args, **kwargs)
                value = await pending if inspect.isawaitable(pending) else pending
            return cast(Value, await asyncio.to_thread(self._store, name, value))

        return run()

    def request_approval(
        self, name: str, subject: str | None = None, details: Mapping[str, object] | None = None
    ) -> Approval:
        """Returns if a user has approved this request with these details. A rejection fails the step.

        Otherwise it raises `Interrupted` and frees the slot. After the approval, the agent runs again from its start.
        """
        name = self._requests.take(name)
        details = json.loads(checked_json(dict(details or {}), f"the approval request {name!r}"))
        granted = self._lease.job["approvals"].get(name, {})
        # Compared as text, because True == 1 in Python. The subject is not compared: the cluster may have redacted it.
        if json.dumps(granted.get("details"), sort_keys=True) != json.dumps(details, sort_keys=True):
            self._lease.suspend({"approval": {"name": name, "subject": subject or name, "details": details}})
        self._lease.check()
        return Approval(granted["approved_by"], granted["reason"])

    @contextlib.contextmanager
    def _computing(self, name: str) -> Iterator[None]:
        if self._lease.should_release:
            self._lease.suspend({"release": True})
        self._lease.check()
        token = _running.set(name)
        try:
            yield
        finally:
            _running.reset(token)

    def _store(self, name: str, value: object) -> Any:
        # A function that has caught the interruption has not computed its real value.
        self._lease.check()
        return self._lease.post("checkpoint", {"name": name, "value": value}, f"checkpoint {name!r}")["value"]

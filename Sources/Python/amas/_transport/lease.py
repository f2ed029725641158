"""A worker's hold on one step, and the calls that it makes under it."""

import http.client
import math
import os
import re
import threading
import time
from collections.abc import Callable, Sequence
from typing import Any, NoReturn, Protocol

from .._values.encoding import encode
from ..errors import AccessDenied, APIError, Error, Interrupted, NonRetryableError, Unavailable
from .backlog import Backlog
from .endpoints import LONGEST_BACKOFF_SECONDS, RETRIED_STATUSES, Transport, log, within
from .flushes import FLUSHED_CALLS, LARGEST_BODY_BYTES, Flusher, Operation, Writing, run_blocking

# Both are a little longer than the load balancer's, so that it tries another node first.
CALL_SECONDS: float = 4
HEARTBEAT_TIMEOUT_SECONDS: float = 1.25
# For calls whose response the node reads from the file store.
DOWNLOAD_SECONDS: float = 30
# How long a parent keeps its slot while the cluster has no room for its child.
REFUSED_CHILD_SECONDS: float = 5
VALUE_BYTES: int = 32 << 20
REJECTED_STATUSES: frozenset[int] = frozenset({400, 404, 410, 413, 422})
# An operation of a flush with one of these is sent again by itself. 424 means that it was skipped.
REPEATED_STATUSES: frozenset[int] = RETRIED_STATUSES | {424}


# When this process has last forked, on the monotonic clock.
_forked_at: float = -math.inf


def _note_fork() -> None:
    global _forked_at
    _forked_at = time.monotonic()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_note_fork)


class NoRoomForChild(Exception):
    """The parent must give up its slot, which the steps that would free the room may need."""


class Items(Protocol):
    """Stream items that the cluster must have before a call."""

    def begin_carrying(self) -> bytes | None:
        """The writes for the call's flush; None if they need `commit`. `end_carrying` follows unless they are empty."""

    def end_carrying(self, is_accepted: bool) -> None: ...

    def commit(self) -> None:
        """Blocks until the cluster has them."""


class Lease:
    def __init__(
        self,
        transport: Transport,
        job: dict[str, Any],
        version: str | None = None,
        flusher: Flusher | None = None,
        runs_ahead: bool = False,
    ) -> None:
        self.transport: Transport = transport
        # None in a cluster without protocol 3.
        self.flusher: Flusher | None = flusher if "flush" in job.get("features", ()) else None
        self.job: dict[str, Any] = job
        self.token: str = job["lease"]
        # The version of the worker's code.
        self.version: str | None = version
        self.is_dry: bool = bool(job.get("dry_replay"))
        # A backtest is a dry replay of a finished task.
        self.is_backtest: bool = bool(job.get("backtest"))
        # True if the agent has `record_days`.
        self.is_recorded: bool = bool(job.get("recorded"))
        # The key and the address for model calls, which are new in each attempt.
        self.volatile_texts: set[str] = {self.token}
        # False in a cluster that would reject the fields for a divergence.
        self.reports_divergence: bool = "divergence" in job.get("features", ())
        self.reports_tools: bool = "tool_spans" in job.get("features", ())
        self.reports_tool_call_ids: bool = "tool_call_ids" in job.get("features", ())
        self.supports_once: bool = "once" in job.get("features", ())
        self.supports_verdicts: bool = "verdicts" in job.get("features", ())
        self.supports_files: bool = "files" in job.get("features", ())
        self.supports_directories: bool = "directories" in job.get("features", ())
        self.supports_chats: bool = "chats" in job.get("features", ())
        self.pid: int = os.getpid()
        # Guards the state of the attempt. A finalizer that logs may run while its thread holds the lock.
        self.lock: threading.RLock = threading.RLock()
        self.ended: threading.Event = threading.Event()
        self.end_reason: str = ""
        self.ended_at: float = 0
        self.on_end: Callable[[], object] = lambda: None
        # Set at shutdown, and after `NoRoomForChild`: the step goes back to its queue at its next checkpoint.
        self.should_release: bool = False
        # Set once the task is cancelled, while its agent may still run compensating checkpoints.
        self.is_cancelling: bool = bool(job.get("cancelling"))
        self.progress: dict[str, object] = {}
        self.sent_progress: dict[str, object] = self.progress
        self._claimed_at: float = time.monotonic()
        self.backlog: Backlog | None = None
        if runs_ahead and self.flusher and not self.is_dry:
            self.backlog = Backlog(self, self.flusher)

    @property
    def stores_model_calls(self) -> bool:
        return self.is_recorded or bool(self.job.get("replay_model_calls"))

    @property
    def is_forked(self) -> bool:
        """A process that the agent has forked lacks the flusher's threads."""
        return os.getpid() != self.pid

    @property
    def may_be_shared(self) -> bool:
        """Whether another process has a copy of this lease, and could store a checkpoint under the same name."""
        return _forked_at >= self._claimed_at

    def elapsed(self) -> float:
        """The seconds since the claim, in which the protocol expresses times."""
        return round(time.monotonic() - self._claimed_at, 6)

    def redact(self, text: str) -> str:
        return text.replace(self.token, "[lease]").replace(self.transport.token, "[key]")

    def end(self, reason: str) -> None:
        if not self.ended.is_set():
            self.end_reason = reason
            self.ended_at = time.monotonic()
            self.ended.set()
            self.on_end()

    def check(self) -> None:
        if self.ended.is_set():
            raise Interrupted(self.end_reason)

    def post(
        self,
        call: str,
        fields: dict[str, object],
        subject: str,
        encoded: tuple[str, bytes] | None = None,
        timeout: float = CALL_SECONDS,
        headers: dict[str, str] | None = None,
    ) -> Any:
        """Repeats the call until the cluster responds or the lease ends.

        `subject` names the value in errors. `encoded` is one more field, whose value is already JSON.
        """
        return run_blocking(self.posting(call, fields, subject, encoded, timeout, headers))

    def posting(
        self,
        call: str,
        fields: dict[str, object],
        subject: str,
        encoded: tuple[str, bytes] | None = None,
        timeout: float = CALL_SECONDS,
        headers: dict[str, str] | None = None,
        items: Items | None = None,
    ) -> Writing[Any]:
        """`post` for a caller that may be unable to block, or that has items."""
        body = self.body_of(fields, subject, encoded)
        fits_flush = call in FLUSHED_CALLS and not headers and len(body) <= LARGEST_BODY_BYTES
        is_forked = self.is_forked
        backlog = None if is_forked else self.backlog
        if self.flusher and fits_flush and not is_forked:
            writes = items.begin_carrying() if items else b""
            if items and writes is None:
                yield None
                items.commit()
            frees_slot = call == "complete" and encoded is not None
            operation = Operation(self.flusher, backlog, call, body, writes or b"", frees_slot)
            try:
                yield operation
            finally:
                if items and writes:
                    items.end_carrying(operation.has_succeeded)
            if operation.has_succeeded:
                return operation.results[-1]["body"]
            if operation.results and (status := operation.results[-1]["status"]) not in REPEATED_STATUSES:
                kind = AccessDenied if status in (401, 403) else APIError
                self._raise(kind(status, operation.results[-1]["body"]), subject)
        yield None
        if backlog:
            backlog.commit()
        if items:
            items.commit()
        return self.post_alone(call, body, subject, timeout, headers)

    def body_of(self, fields: dict[str, object], subject: str, encoded: tuple[str, bytes] | None) -> bytes:
        body = checked_json({"lease": self.token, **fields}, subject)
        if not encoded:
            return body
        # Unlike formatting, `join` releases the GIL while it copies a large value.
        return b"".join((body[:-1], b',"%b":' % encoded[0].encode(), encoded[1], b"}"))

    def post_alone(
        self, call: str, body: bytes, subject: str, timeout: float = CALL_SECONDS, headers: dict[str, str] | None = None
    ) -> Any:
        try:
            if call == "spawn" and self.flusher:
                return self._spawn(body)
            return self.transport.call("POST", f"/work/{call}", body, headers, timeout=timeout, retry=self._is_held)
        except Error as error:
            self._raise(error, subject)

    def stream(self, call: str, fields: dict[str, object], subject: str) -> http.client.HTTPResponse:
        body = encode({"lease": self.token, **fields})
        headers = {"Content-Type": "application/json"}
        try:
            return self.transport.stream(f"/work/{call}", headers, body, timeout=DOWNLOAD_SECONDS, retry=self._is_held)
        except Error as error:
            self._raise(error, subject)

    def offer(self, call: str, fields: dict[str, object]) -> bool:
        """Tries each endpoint once. Returns false if the call is worth repeating."""
        body = encode({"lease": self.token, **fields})
        try:
            self.transport.call("POST", f"/work/{call}", body, timeout=CALL_SECONDS, retry=lambda: False)
        except Error as error:
            log.debug("the %s call of %s failed: %s", call, self.job["task_id"], error)
            return isinstance(error, APIError)
        return True

    def _spawn(self, body: bytes) -> Any:
        """A cluster with protocol 3 runs the waiting children before a released parent."""
        is_early = within(REFUSED_CHILD_SECONDS)

        def retry() -> bool:
            return self._is_held() and is_early() and not self.should_release

        while True:
            try:
                return self.transport.call("POST", "/work/spawn", body, timeout=CALL_SECONDS, retry=retry)
            except Unavailable as error:
                if isinstance(error.__cause__, APIError) and error.__cause__.code == "overloaded":
                    if not self.should_release:
                        log.warning("releasing the step of %s: no room for its child: %s", self.job["task_id"], error)
                    self.should_release = True
                    raise NoRoomForChild from None
                if self.ended.wait(LONGEST_BACKOFF_SECONDS):
                    raise

    def _is_held(self) -> bool:
        return not self.ended.is_set()

    def _raise(self, error: Error, subject: str) -> NoReturn:
        if isinstance(error, APIError) and error.status in REJECTED_STATUSES:
            raise NonRetryableError(f"{subject} was rejected: {error}") from None
        is_stale = isinstance(error, APIError) and error.code == "stale_lease"
        if not is_stale and not isinstance(error, AccessDenied | Unavailable):
            raise error
        self.end(str(error))
        raise Interrupted(self.end_reason) from None


def checked_json(value: object, subject: str) -> bytes:
    try:
        return encode(value)
    except (TypeError, ValueError, RecursionError) as error:
        raise NonRetryableError(f"{subject} cannot be stored as JSON: {error}") from None


def check_size(value: bytes, subject: str) -> None:
    if len(value) > VALUE_BYTES:
        raise NonRetryableError(
            f"{subject} is too large: {len(value)} bytes of JSON; the limit is {VALUE_BYTES >> 20} MiB. "
            "Store large data elsewhere and pass a reference."
        )


def renew(transport: Transport, leases: Sequence[Lease]) -> None:
    """Sends one heartbeat with any new progress, and ends the leases that the cluster no longer accepts."""
    reports = [(lease, lease.progress) for lease in leases]
    entries = [{"lease": lease.token, **({} if new is lease.sent_progress else new)} for lease, new in reports]
    body = encode({"leases": entries})
    try:
        reply = transport.call("POST", "/work/heartbeat", body, timeout=HEARTBEAT_TIMEOUT_SECONDS, retry=lambda: False)
        for index in reply["cancelling"] if reply else ():
            leases[index].is_cancelling = True
    except APIError as error:
        if error.code != "stale_lease":
            raise
        for entry in error.problem.get("errors", []):
            if place := re.fullmatch(r"leases\[(\d+)]", entry["field"]):
                lease = leases[int(place[1])]
                log.debug("lease of %s ended: %s", lease.job["task_id"], entry["message"])
                lease.end(entry["message"])
    for lease, progress in reports:
        lease.sent_progress = progress

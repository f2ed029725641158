"""A worker's hold on one step, and the calls that it makes under it."""

import http.client
import os
import re
import threading
import time
from collections.abc import Callable, Sequence
from typing import Any, NoReturn

from .._values.encoding import encode
from ..errors import AccessDenied, APIError, Error, Interrupted, NonRetryableError, Unavailable
from .endpoints import Transport, log

# Both are a little longer than the load balancer's, so that it tries another node first.
CALL_SECONDS: float = 4
HEARTBEAT_TIMEOUT_SECONDS: float = 1.25
# For calls whose response the node reads from the file store.
DOWNLOAD_SECONDS: float = 30
VALUE_BYTES: int = 32 << 20
REJECTED_STATUSES: frozenset[int] = frozenset({400, 404, 410, 413, 422})


class Lease:
    def __init__(self, transport: Transport, job: dict[str, Any], version: str | None = None) -> None:
        self.transport: Transport = transport
        self.job: dict[str, Any] = job
        self.token: str = job["lease"]
        # The version of the worker's code.
        self.version: str | None = version
        self.is_dry: bool = bool(job.get("dry_replay"))
        # False in a cluster that would reject the fields for a divergence.
        self.reports_divergence: bool = "divergence" in job.get("features", ())
        self.reports_tools: bool = "tool_spans" in job.get("features", ())
        self.pid: int = os.getpid()
        # Guards the state of the attempt. A finalizer that logs may run while its thread holds the lock.
        self.lock: threading.RLock = threading.RLock()
        self.ended: threading.Event = threading.Event()
        self.end_reason: str = ""
        self.ended_at: float = 0
        self.on_end: Callable[[], object] = lambda: None
        # Set at shutdown: the step goes back to its queue instead of starting another checkpoint.
        self.should_release: bool = False
        # Set once the task is cancelled, while its agent may still run compensating checkpoints.
        self.is_cancelling: bool = bool(job.get("cancelling"))
        self.progress: dict[str, object] = {}
        self.sent_progress: dict[str, object] = self.progress
        self._claimed_at: float = time.monotonic()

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
        body = checked_json({"lease": self.token, **fields}, subject)
        if encoded:
            body = b'%b,"%b":%b}' % (body[:-1], encoded[0].encode(), encoded[1])
        try:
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

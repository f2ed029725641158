"""A worker's hold on one step, and the calls that it makes under it."""

import re
import threading
from collections.abc import Callable, Sequence
from typing import Any

from ._json import encode
from ._transport import Transport, log
from .errors import AccessDenied, APIError, Interrupted, NonRetryableError, Unavailable

# Both are a little longer than the load balancer's, so that it tries another node first.
CALL_SECONDS: float = 4
HEARTBEAT_TIMEOUT_SECONDS: float = 1.25
BODY_BYTES: int = 1 << 20


class Lease:
    def __init__(self, transport: Transport, job: dict[str, Any]) -> None:
        self.transport: Transport = transport
        self.job: dict[str, Any] = job
        self.token: str = job["lease"]
        self.ended: threading.Event = threading.Event()
        self.end_reason: str = ""
        self.on_end: Callable[[], object] = lambda: None
        # Set at shutdown: the step goes back to its queue instead of starting another checkpoint.
        self.should_release: bool = False
        # The completion that an interrupted agent has asked for. It counts even if the agent catches the exception.
        self.suspension: dict[str, object] | None = None
        self.progress: dict[str, object] = {}
        self.sent_progress: dict[str, object] = self.progress

    def end(self, reason: str) -> None:
        if not self.ended.is_set():
            self.end_reason = reason
            self.ended.set()
            self.on_end()

    def check(self) -> None:
        if self.ended.is_set():
            raise Interrupted(self.end_reason)
        if self.suspension:
            raise Interrupted("the step continues in a later claim")

    def suspend(self, completion: dict[str, object]) -> None:
        """Always raises `Interrupted`."""
        self.suspension = self.suspension or completion
        self.check()

    def post(self, call: str, fields: dict[str, object], subject: str) -> Any:
        """Repeats the call until the cluster responds or the lease ends. `subject` names the value in errors."""
        body = checked_json({"lease": self.token, **fields}, subject)
        if len(body) > BODY_BYTES:
            raise NonRetryableError(
                f"{subject} is too large: {len(body)} bytes of JSON. Store large data elsewhere and pass a reference."
            )
        try:
            return self.transport.call(
                "POST", f"/work/{call}", body, timeout=CALL_SECONDS, retry=lambda: not self.ended.is_set()
            )
        except APIError as error:
            if error.status in (400, 413, 422):
                raise NonRetryableError(f"{subject} was rejected: {error}") from None
            if error.code != "stale_lease" and not isinstance(error, AccessDenied):
                raise
            self.end(str(error))
        except Unavailable as error:
            self.end(str(error))
        raise Interrupted(self.end_reason)


def checked_json(value: object, subject: str) -> bytes:
    try:
        return encode(value)
    except (TypeError, ValueError, RecursionError) as error:
        raise NonRetryableError(f"{subject} cannot be stored as JSON: {error}") from None


def renew(transport: Transport, leases: Sequence[Lease]) -> None:
    """Sends one heartbeat with any new progress, and ends the leases that the cluster no longer accepts."""
    reports = [(lease, lease.progress) for lease in leases]
    entries = [{"lease": lease.token, **({} if new is lease.sent_progress else new)} for lease, new in reports]
    body = encode({"leases": entries})
    try:
        transport.call("POST", "/work/heartbeat", body, timeout=HEARTBEAT_TIMEOUT_SECONDS, retry=lambda: False)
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

"""Tells the cluster where in an agent a model call is made, so that `replay_model_calls` finds its own response.

A client is usually created once and used in many checkpoints, so its URL cannot say that. The send methods of the HTTP
libraries are wrapped instead. They add headers only to requests for the worker's loopback server.
"""

import contextlib
import functools
import hashlib
import http.client
import sys
import uuid
from collections.abc import Iterator
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any
from urllib.parse import quote

from ._branches import current_branch, is_on_event_loop

if TYPE_CHECKING:
    from ._attempt import Attempt

CHECKPOINT: str = "x-amas-checkpoint"
BRANCH: str = "x-amas-branch"
KEY: str = "idempotency-key"


@dataclass(eq=False)
class ModelCall:
    headers: dict[str, str]
    body: bytes
    is_delivered: bool = False


class ModelCalls:
    """The replayable calls of one attempt."""

    def __init__(self) -> None:
        self.unfinished: set[ModelCall] = set()
        # The cluster may have stored a response that its client never got. The client's retry must get that one,
        # because a replay will.
        self._undelivered_keys: dict[tuple[object, ...], list[str]] = {}

    @contextlib.contextmanager
    def running(self, attempt: "Attempt", headers: dict[str, str], body: bytes) -> Iterator[ModelCall]:
        call = ModelCall(headers, body)
        if not attempt.lease.job.get("replay_model_calls"):
            yield call
            return
        digest = hashlib.sha256(body).digest()
        with attempt.lease.lock:
            if CHECKPOINT not in headers:
                headers[CHECKPOINT] = quote(_running_checkpoint(attempt))
            request = (headers[CHECKPOINT], headers.get(BRANCH), digest)
            keys = self._undelivered_keys.get(request)
            headers.setdefault(KEY, keys.pop(0) if keys else uuid.uuid4().hex)
            self.unfinished.add(call)
        try:
            yield call
        finally:
            with attempt.lease.lock:
                self.unfinished.discard(call)
                if not call.is_delivered:
                    self._undelivered_keys.setdefault(request, []).append(headers[KEY])


def _running_checkpoint(attempt: "Attempt") -> str:
    """For an unknown caller, such as a subprocess. If several checkpoints run, it replays only while all of them do."""
    outer = {call.branch.level.call for call in attempt.running}
    names = sorted(call.name for call in attempt.running if call not in outer)
    return hashlib.sha256(repr(names).encode()).hexdigest() if len(names) > 1 else "".join(names)


def label_requests(host: str, port: int) -> None:
    """Wraps the libraries that are loaded. urllib and requests use http.client."""
    _wrap_http_client(host, port)
    for module in "httpx", "httpx2":
        for name in "Client", "AsyncClient":
            if client := getattr(sys.modules.get(module), name, None):
                _wrap_httpx(client, host, port)


def labels() -> dict[str, str]:
    branch = current_branch()
    if branch is None:
        return {}
    attempt = branch.level.attempt
    context = attempt.context
    if not context or not attempt.lease.job.get("replay_model_calls") or branch.is_shared:
        return {}
    # A suspension waits for the running calls, so no further one may start.
    attempt.check()
    call = branch.level.call
    if call and not is_on_event_loop():
        # Otherwise a replay could give the checkpoint's name to a parallel call. An async one has reserved it.
        context._steps.store.reserve(call)
    return {CHECKPOINT: quote(call.name if call else ""), BRANCH: branch.position}


@functools.cache
def _wrap_httpx(client: Any, host: str, port: int) -> None:
    original = client.send

    def label(request: Any) -> None:
        if request.url.port == port and request.url.host == host:
            request.headers.update(labels())

    def send(self: object, request: Any, *args: object, **kwargs: object) -> object:
        label(request)
        return original(self, request, *args, **kwargs)

    async def send_async(self: object, request: Any, *args: object, **kwargs: object) -> object:
        label(request)
        return await original(self, request, *args, **kwargs)

    client.send = functools.wraps(original)(send_async if hasattr(client, "aclose") else send)


@functools.cache
def _wrap_http_client(host: str, port: int) -> None:
    connection: Any = http.client.HTTPConnection
    original = connection.endheaders

    @functools.wraps(original)
    def endheaders(self: http.client.HTTPConnection, *args: object, **kwargs: object) -> object:
        if self.port == port and self.host == host:
            for name, value in labels().items():
                self.putheader(name, value)
        return original(self, *args, **kwargs)

    connection.endheaders = endheaders

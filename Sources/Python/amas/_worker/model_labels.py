"""Tells the cluster where in an agent a model call is made, so that `replay_model_calls` finds its own response.

A client is usually created once and used in many checkpoints, so its URL cannot say that. The send methods of the HTTP
libraries are wrapped instead. They add headers only to requests for the worker's loopback server.
"""

import functools
import http.client
import sys
from typing import Any
from urllib.parse import quote

from .._checkpoints.attempt import attempt_of
from .._checkpoints.model_calls import BRANCH, CHECKPOINT
from .._replay.current import current_branch, is_on_event_loop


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
    attempt = attempt_of(branch)
    context = attempt.context
    if not context or not attempt.lease.stores_model_calls or branch.is_shared:
        return {}
    # A suspension waits for the running calls, so no further one may start.
    attempt.check(only_replays=False)
    call = branch.level.call
    if call and not is_on_event_loop():
        # Otherwise a replay could give the checkpoint's name to a parallel call. An async one has reserved it.
        context._reserve(call)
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

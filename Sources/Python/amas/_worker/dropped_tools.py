"""Warns when the gateway has sent a model call without some of its tools.

Model clients hide the headers of a response, so the methods of the HTTP libraries are wrapped.
"""

import functools
import http.client
import sys
from typing import Any

from .._checkpoints.attempt import attempt_of
from .._replay.current import current_branch
from .._transport.endpoints import log

HEADER: str = "X-Amas-Dropped-Parameters"


def watch_responses() -> None:
    """Wraps the libraries that are loaded. urllib and requests use http.client."""
    _wrap(http.client.HTTPConnection, "getresponse", is_async=False)
    for module in "httpx", "httpx2":
        for name in "Client", "AsyncClient":
            if client := getattr(sys.modules.get(module), name, None):
                _wrap(client, "send", is_async=name == "AsyncClient")


@functools.cache
def _wrap(owner: Any, name: str, is_async: bool) -> None:
    original = getattr(owner, name)

    def method(*args: object, **kwargs: object) -> object:
        return _checked(original(*args, **kwargs))

    async def method_async(*args: object, **kwargs: object) -> object:
        return _checked(await original(*args, **kwargs))

    setattr(owner, name, functools.wraps(original)(method_async if is_async else method))


def _checked(response: Any) -> object:
    if (branch := current_branch()) and (header := getattr(response, "headers", {}).get(HEADER)):
        names = (name.strip() for name in header.split(","))
        if tools := [name for name in names if name.partition(".")[0] in ("tools", "mcp_servers")]:
            job = attempt_of(branch).lease.job
            log.warning("%s %s: a model call was sent without %s", job["agent"], job["task_id"], ", ".join(tools))
    return response

"""What all resources share: the connection and its retries."""

import ssl
from collections.abc import Mapping, Sequence
from typing import Any
from urllib.parse import quote, urlencode

from .._transport.client_files import ClientFiles
from .._transport.endpoints import Transport, within
from .._values.encoding import encode

FINISHED: frozenset[str] = frozenset({"completed", "failed", "cancelled"})
# A node holds a request for up to 5 s during an election.
REQUEST_SECONDS: float = 7
UPLOAD_SECONDS: float = 70
# A node that has too many waiting requests responds at once.
SHORTEST_POLL_SECONDS: float = 0.2


class Client:
    def __init__(
        self,
        url: str | Sequence[str] | None = None,
        token: str | None = None,
        *,
        retry_seconds: float = 30,
        tls: ssl.SSLContext | None = None,
        minimal: bool = False,
    ) -> None:
        self._transport: Transport = Transport(url, token, tls)
        self._retry_seconds: float = retry_seconds
        self._files: ClientFiles = ClientFiles(self._transport, retry_seconds)
        self._preferences: list[str] = ["return=minimal"] if minimal else []

    def close(self) -> None:
        """Closes the idle connections. The end of a `with` block calls it."""
        self._transport.close()

    def _post(self, path: str, fields: Mapping[str, object], key: str | None = None) -> Any:
        body = encode({name: value for name, value in fields.items() if value is not None})
        headers = {"Idempotency-Key": key} if key else {}
        retry = within(self._retry_seconds)
        return self._transport.call("POST", path, body, headers, timeout=UPLOAD_SECONDS, retry=retry)

    def _read(self, path: str) -> Any:
        return self._transport.call("GET", path, timeout=UPLOAD_SECONDS, retry=within(self._retry_seconds))


def task_path(task_id: str) -> str:
    return f"/tasks/{quote(task_id, safe='')}"


def with_query(path: str, /, **query: object) -> str:
    """Leaves out the parameters that are None."""
    given = {name: value for name, value in query.items() if value is not None}
    return f"{path}?{urlencode(given, quote_via=quote)}" if given else path

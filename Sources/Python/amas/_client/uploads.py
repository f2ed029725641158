"""Files for tasks."""

import os
from pathlib import Path

from .._transport.endpoints import within
from . import base
from .base import UPLOAD_SECONDS, with_query
from .customers import customer_query


class Client(base.Client):
    def upload(
        self,
        source: str | os.PathLike[str] | bytes,
        *,
        name: str | None = None,
        customer: str | None = None,
        team: str | None = None,
    ) -> str:
        """Uploads a file or bytes, and returns `upload:ID` for a task's `target`.

        With `customer`, it is erased with that customer of the caller, or of `team`.
        """
        body = source if isinstance(source, bytes) else Path(source)
        if isinstance(body, Path):
            # The transport would take an unreadable file for a connection error.
            body.open("rb").close()
            name = name or body.name
        if not name:
            raise ValueError("an upload of bytes needs a name, such as sales.csv")
        path = with_query("/uploads", name=name, **customer_query(customer, team))
        headers = {"Content-Type": "application/octet-stream"}
        retry = within(self._retry_seconds)
        upload = self._transport.call("POST", path, body, headers, timeout=UPLOAD_SECONDS, retry=retry)
        return f"upload:{upload['upload_id']}"

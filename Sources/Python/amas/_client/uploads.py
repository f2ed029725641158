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

        Args:
            source: A path or bytes.
            name: The default is that of the path. Bytes need one.
            customer: The upload is erased with this customer.
            team: The owner of that label. The default is the caller.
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

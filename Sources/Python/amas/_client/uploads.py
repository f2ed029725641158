"""Files for tasks."""

import os
from pathlib import Path
from urllib.parse import quote

from .._transport.endpoints import within
from . import base
from .base import UPLOAD_SECONDS


class Client(base.Client):
    def upload(self, source: str | os.PathLike[str] | bytes, *, name: str | None = None) -> str:
        """Uploads a file or bytes, and returns `upload:ID` for a task's `target`."""
        body = source if isinstance(source, bytes) else Path(source)
        if isinstance(body, Path):
            # The transport would take an unreadable file for a connection error.
            body.open("rb").close()
            name = name or body.name
        if not name:
            raise ValueError("an upload of bytes needs a name, such as sales.csv")
        path, headers = f"/uploads?name={quote(name, safe='')}", {"Content-Type": "application/octet-stream"}
        retry = within(self._retry_seconds)
        upload = self._transport.call("POST", path, body, headers, timeout=UPLOAD_SECONDS, retry=retry)
        return f"upload:{upload['upload_id']}"

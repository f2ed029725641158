"""HTTP requests that never use a proxy."""

import json
import urllib.error
import urllib.request
from dataclasses import dataclass
from typing import Any

from .failure import Failure

_OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


@dataclass
class Reply:
    status: int
    text: str

    @property
    def json(self) -> Any:
        return json.loads(self.text or "null")

    def require_success(self, what: str) -> "Reply":
        if not 200 <= self.status < 300:
            raise Failure(f"{what}: {self.status} {self.text}")
        return self


def send(
    method: str, url: str, body: object = None, headers: dict[str, str] | None = None, seconds: float = 60
) -> Reply:
    """Sends bytes as they are, and any other body as JSON. The status is 0 if no response arrives."""
    headers = headers or {}
    if not isinstance(body, bytes):
        headers = {"Content-Type": "application/json", **headers}
    data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
    try:
        with _OPENER.open(urllib.request.Request(url, data, headers, method=method), timeout=seconds) as response:
            return Reply(response.status, response.read().decode())
    except urllib.error.HTTPError as error:
        return Reply(error.code, error.read().decode())
    except OSError as error:
        return Reply(0, str(error))


def request(method: str, url: str, body: object = None, headers: dict[str, str] | None = None) -> Any:
    """Returns the JSON of a successful response."""
    return send(method, url, body, headers).require_success(f"{method} {url}").json


def fetch(url: str, headers: dict[str, str] | None = None) -> tuple[int, bytes]:
    """Returns the status and the body of a GET whose response need not be text."""
    try:
        with _OPENER.open(urllib.request.Request(url, headers=headers or {}), timeout=60) as response:
            return response.status, response.read()
    except urllib.error.HTTPError as error:
        return error.code, error.read()

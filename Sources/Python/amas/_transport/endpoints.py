"""HTTP calls over pooled connections, with failover between endpoints. Every call must be safe to repeat."""

import contextlib
import http.client
import json
import logging
import os
import random
import re
import socket
import ssl
import sys
import time
from collections import deque
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any, TypeVar
from urllib.parse import urlsplit

from .._values.encoding import decode_large
from ..errors import AccessDenied, APIError, Unavailable
from .abandonment import check_not_abandoned
from .batches import LARGEST_BODY_BYTES, MEMBERS, Batcher
from .dev_node import running_node
from .responses import FIRST_READ_BYTES, StreamedResponse, begin_response, plain_content

log: logging.Logger = logging.getLogger("amas")
Value = TypeVar("Value")
Body = bytes | Path
CONNECTION_ERRORS: tuple[type[Exception], ...] = (OSError, http.client.HTTPException)
# Their responses must not wait to be decoded: a new lease gets no heartbeat until then.
LEASING_PATHS: frozenset[str] = frozenset({"/work/claim", "/work/flush"})
RETRIED_STATUSES: frozenset[int] = frozenset({408, 429, 502, 503, 504})
FIRST_BACKOFF_SECONDS: float = 0.05
LONGEST_BACKOFF_SECONDS: float = 1
CONNECT_SECONDS: float = 3
# A node holds a request for up to 5 s during an election.
REQUEST_SECONDS: float = 7
# An endpoint that has been silent for this long is probed, with the same timeout.
SILENCE_SECONDS: float = 5
# The timeout of sendall covers the whole body, so it grows at this rate.
SLOWEST_BYTES_PER_SECOND: int = 100_000
_JSON_HEADER: str = "Content-Type: application/json\r\n"


def within(seconds: float) -> Callable[[], bool]:
    deadline = time.monotonic() + seconds
    return lambda: time.monotonic() < deadline


def _header_lines(headers: Mapping[str, str]) -> str:
    for name, value in headers.items():
        if not (value.isascii() and value.isprintable()):
            raise ValueError(f"the value of the header {name} must be printable ASCII")
    return "".join(f"{name}: {value}\r\n" for name, value in headers.items())


class Refusal(Exception):
    """An error response, with the delay that it asks for."""

    def __init__(self, response: http.client.HTTPResponse, body: bytes) -> None:
        problem = {"title": response.reason}
        # A proxy may respond with a web page.
        with contextlib.suppress(ValueError, TypeError):
            problem.update(json.loads(body))
        self.error: APIError = (AccessDenied if response.status in (401, 403) else APIError)(response.status, problem)
        delay = response.getheader("Retry-After", "")
        self.delay: int = int(delay) if delay.isdecimal() else 0


class Endpoint:
    def __init__(self, url: str, token: str, tls: ssl.SSLContext | None) -> None:
        parts = urlsplit(url)
        if parts.scheme not in ("http", "https") or not parts.hostname or "@" in parts.netloc:
            raise ValueError("an endpoint must be a URL without credentials, such as https://amas.example.org")
        self.url: str = url.rstrip("/")
        self._host: str = parts.netloc
        self.root: str = parts.path.rstrip("/")
        self._prefix: str = f"{self.root}/api/v1"
        self._responded_at: float = 0
        self._tls: ssl.SSLContext | None = (tls or ssl.create_default_context()) if parts.scheme == "https" else None
        self._headers: str = _header_lines(
            {"Host": parts.netloc, "Authorization": f"Bearer {token}", "User-Agent": "amas-python"}
        )
        self._idle: deque[socket.socket] = deque()
        self._pid: int = os.getpid()

    def close(self) -> None:
        with contextlib.suppress(IndexError):
            while True:
                self._idle.pop().close()

    def __del__(self) -> None:
        if hasattr(self, "_idle"):
            self.close()

    def exchange(self, method: str, path: str, headers: str, body: Body, timeout: float) -> bytes:
        return self._use_connection(lambda each: self._exchange(each, method, path, headers, body, timeout), timeout)

    def stream(self, path: str, headers: str, body: bytes, timeout: float) -> StreamedResponse:
        return self._use_connection(lambda each: self._stream(each, path, headers, body, timeout), timeout)

    def open(self) -> http.client.HTTPConnection:
        """A connection without the key and without a timeout, for a call that may take minutes."""
        connection = http.client.HTTPConnection(self._host)
        connection.sock = self._connect(CONNECT_SECONDS)
        connection.sock.settimeout(None)
        return connection

    def is_alive(self) -> bool:
        """A paused or unreachable node closes no connections."""
        try:
            if time.monotonic() > self._responded_at + SILENCE_SECONDS:
                self.exchange("GET", "/ready", "", b"", SILENCE_SECONDS)
        except (Refusal, ConnectionError):
            # A node that shuts down finishes its calls, and those of a dead one fail by themselves.
            return True
        except CONNECTION_ERRORS:
            return False
        return True

    def _use_connection(self, request: Callable[[socket.socket], Value], timeout: float) -> Value:
        if self._pid != os.getpid():
            # A forked process must not share its parent's connections.
            self.close()
            self._pid = os.getpid()
        # Without an idle connection, or if the server has closed it, use a new one.
        try:
            return request(self._idle.pop())
        except (IndexError, ConnectionError, ssl.SSLEOFError):
            pass
        return request(self._connect(timeout))

    def _connect(self, timeout: float) -> socket.socket:
        """http.client sets TCP_NODELAY, and verifies the certificate."""
        timeout = min(timeout, CONNECT_SECONDS)
        connection = (
            http.client.HTTPSConnection(self._host, timeout=timeout, context=self._tls)
            if self._tls
            else http.client.HTTPConnection(self._host, timeout=timeout)
        )
        connection.connect()
        connected: socket.socket = connection.sock
        return connected

    def _exchange(
        self, connection: socket.socket, method: str, path: str, headers: str, body: Body, timeout: float
    ) -> bytes:
        try:
            self._send(connection, method, path, headers, body, timeout)
            received = connection.recv(FIRST_READ_BYTES)
            self._responded_at = time.monotonic()
            if (content := plain_content(received)) is not None:
                self._idle.append(connection)
                return content
            with begin_response(connection, received) as response:
                content = response.read()
        except BaseException:
            connection.close()
            raise
        if response.will_close:
            connection.close()
        else:
            self._idle.append(connection)
        if response.status >= 300:
            raise Refusal(response, content)
        return content

    def _stream(
        self, connection: socket.socket, path: str, headers: str, body: bytes, timeout: float
    ) -> StreamedResponse:
        response = StreamedResponse(connection, self._idle.append)
        try:
            self._send(connection, "POST" if body else "GET", path, headers, body, timeout)
            response.begin()
            if response.status >= 300:
                raise Refusal(response, response.read())
        except BaseException:
            response.close()
            raise
        return response

    def _send(
        self, connection: socket.socket, method: str, path: str, headers: str, body: Body, timeout: float
    ) -> None:
        size = len(body) if isinstance(body, bytes) else body.stat().st_size
        head = f"{method} {self._prefix}{path} HTTP/1.1\r\n{self._headers}{headers}Content-Length: {size}\r\n\r\n"
        timeout += size // SLOWEST_BYTES_PER_SECOND if isinstance(body, bytes) else 0
        # Setting it is a system call, during which another thread takes the interpreter.
        if connection.gettimeout() != timeout:
            connection.settimeout(timeout)
        # A server that rejects a large body responds and closes before it has read all of it.
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):
            if isinstance(body, bytes):
                # One write: http.client's own request() would send two packets. `join` releases the GIL.
                connection.sendall(b"".join((head.encode(), body)))
            else:
                with body.open("rb") as file:
                    connection.sendall(head.encode())
                    if size:
                        connection.sendfile(file, count=size)


class Transport:
    """Uses one endpoint until it fails, then the next. Safe to share between threads."""

    # True for `amas.testing`, where a dry replay serves to debug.
    logs_dry_replays: bool = False
    # True for `amas.testing`, which fails an agent that changes its directory where a replay would not.
    checks_directories: bool = False

    def __init__(self, url: str | Sequence[str] | None, token: str | None, tls: ssl.SSLContext | None) -> None:
        url = url or os.environ.get("AMAS_URL", "")
        urls = [part.strip() for part in (url.split(",") if isinstance(url, str) else url) if part.strip()]
        token = (token or os.environ.get("AMAS_TOKEN", "")).strip()
        # A link to a page of the dashboard names its cluster too.
        urls = [re.sub(r"^(\w+://.+?)/ui(/.*)?$", r"\1", each) for each in urls]
        if not (urls and token) and (dev := running_node()) and [each.rstrip("/") for each in urls] in ([], [dev.url]):
            urls = [dev.url]
            token = token or dev.key
        if not urls:
            raise ValueError("no endpoint: start amas dev, set AMAS_URL or pass url")
        if not token:
            raise ValueError("no API key: set AMAS_TOKEN or pass token")
        self.token: str = token
        self._endpoints: list[Endpoint] = [Endpoint(url, token, tls) for url in urls]
        self._current: int = 0
        self._batcher: Batcher = Batcher()

    @property
    def url(self) -> str:
        return self._endpoints[self._current].url

    def now(self) -> float:
        """Seconds since the epoch. `amas.testing` has its own clock."""
        return time.time()

    def local_model_response(
        self, lease: str, path: str, headers: Mapping[str, str], body: bytes
    ) -> tuple[int, str, bytes] | None:
        """For `amas.testing`: the status, content type and body for a model call that needs no endpoint."""
        return None

    def announce(self, message: str, task_id: str = "") -> None:
        """Logs a worker's progress at INFO, or writes it to the standard error if logging is not configured."""
        if task_id:
            message += f" {self.url}/ui/tasks/{task_id}"
        if log.level or log.disabled or log.hasHandlers():
            log.info("%s", message)
        elif sys.stderr:
            with contextlib.suppress(OSError, ValueError):
                sys.stderr.write(f"{time.strftime('%H:%M:%S')} {message}\n")

    def report_lost_step(self, task_id: str, problem: BaseException) -> None:
        log.warning("gave up the step of %s: %s", task_id, problem)

    @property
    def has_alternatives(self) -> bool:
        return len(self._endpoints) > 1

    @property
    def needs_model_proxy(self) -> bool:
        """Whether all model calls must pass the worker's loopback server."""
        return self.has_alternatives

    def close(self) -> None:
        for endpoint in self._endpoints:
            endpoint.close()

    def call(
        self,
        method: str,
        path: str,
        body: Body = b"",
        headers: Mapping[str, str] | None = None,
        *,
        timeout: float,
        retry: Callable[[], bool],
    ) -> Any:
        """Returns the decoded response. Tries each endpoint once, and then for as long as `retry` returns true."""
        lines = _header_lines({"Content-Type": "application/json", **headers}) if headers else _JSON_HEADER

        def send(path: str, body: Body, retry: Callable[[], bool]) -> Any:
            content = self.fail_over(lambda endpoint: endpoint.exchange(method, path, lines, body, timeout), retry)
            if not content:
                return None
            return json.loads(content) if path in LEASING_PATHS else decode_large(content)

        if path not in MEMBERS or not isinstance(body, bytes) or len(body) > LARGEST_BODY_BYTES:
            return send(path, body, retry)
        return self._batcher.call(
            path, body, lambda: send(path, body, retry), lambda batch: send("/work/batch", batch, lambda: False)
        )

    def stream(
        self, path: str, headers: Mapping[str, str], body: bytes = b"", *, timeout: float, retry: Callable[[], bool]
    ) -> StreamedResponse:
        """A request with a body is a POST. The caller reads and closes the response."""
        lines = _header_lines(headers)
        return self.fail_over(lambda endpoint: endpoint.stream(path, lines, body, timeout), retry)

    def fail_over(self, attempt: Callable[[Endpoint], Value], retry: Callable[[], bool]) -> Value:
        backoff, count = FIRST_BACKOFF_SECONDS, len(self._endpoints)
        while True:
            first, delay = self._current, 0
            for number in range(first, first + count):
                check_not_abandoned()
                index = number % count
                failure: Exception
                try:
                    value = attempt(self._endpoints[index])
                except Refusal as refusal:
                    if refusal.error.status not in RETRIED_STATUSES:
                        raise refusal.error from None
                    failure, delay = refusal.error, refusal.delay
                except CONNECTION_ERRORS as error:
                    failure = error
                else:
                    return value
                reason = f"{self._endpoints[index].url}: {str(failure) or type(failure).__name__}"
                log.debug("call failed: %s", reason)
                if self._current == index:
                    self._current = (index + 1) % count
            waiting = within(max(delay, backoff * random.uniform(0.5, 1)))
            while waiting() and retry():
                time.sleep(FIRST_BACKOFF_SECONDS / 2)
            if not retry():
                raise Unavailable(f"no endpoint served the call; the last was {reason}") from failure
            backoff = min(2 * backoff, LONGEST_BACKOFF_SECONDS)

"""The model API of one process. It holds the requests for turns and compactions, and forwards the others at once.

The program gets a random key for it, so the lease is in no environment, settings file or transcript.
"""

import contextlib
import http.client
import queue
import secrets
import socket
import socketserver
import threading
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from enum import Enum, auto
from http.server import BaseHTTPRequestHandler
from urllib.parse import urlsplit

from ..._replay.current import Inside
from ..._transport.endpoints import CONNECTION_ERRORS, log
from ..._worker.proxy import BODY_BYTES, HOP_HEADERS, HOST, PIECE_BYTES
from .process import json_object
from .program import Program, Purpose

KEEP_ALIVE: bytes = b": keep-alive\n\n"
KEEP_ALIVE_SECONDS: float = 5
SHUTDOWN_POLL_SECONDS: float = 0.05
REPLACED_HEADERS: frozenset[str] = HOP_HEADERS | {"accept-encoding", "authorization", "x-api-key"}


class Order(Enum):
    FORWARD = auto()
    DROP = auto()


@dataclass(eq=False)
class HeldRequest:
    purpose: Purpose
    session: str
    body: bytes
    # Bytes are the response for the program. It gets none before the response is stored, because it acts on parts.
    orders: "queue.SimpleQueue[Order | bytes]" = field(default_factory=queue.SimpleQueue)


@dataclass(frozen=True)
class Text:
    request: HeldRequest
    text: str


@dataclass(frozen=True)
class Response:
    request: HeldRequest
    # None if the stream has broken off.
    body: bytes | None


@dataclass(frozen=True)
class BudgetSpent:
    message: str


ModelEvent = HeldRequest | Text | Response | BudgetSpent


class Relay(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = socket.SOMAXCONN

    def __init__(self, program: Program, base_url: str, lease: str, report: Callable[[ModelEvent], None]) -> None:
        super().__init__((HOST, 0), _Handler)
        self.url: str = f"http://{HOST}:{self.server_address[1]}"
        self.key: str = secrets.token_hex(16)
        self.program: Program = program
        self.report: Callable[[ModelEvent], None] = report
        self._upstream: str = urlsplit(base_url).netloc
        self._lease: str = lease
        self._lock: threading.Lock = threading.Lock()
        # The session of the first turn. A command may start the program again, with another one.
        self._session: str | None = None
        self._aborts: set[Callable[[], object]] = set()
        self._is_closed: bool = False
        with Inside(None):
            arguments = (SHUTDOWN_POLL_SECONDS,)
            threading.Thread(target=self.serve_forever, args=arguments, name="amas-relay", daemon=True).start()

    def close(self) -> None:
        """Also closes the running model calls, which stops their cost."""
        with self._lock:
            self._is_closed = True
            for abort in self._aborts:
                with contextlib.suppress(OSError):
                    abort()
        self.shutdown()
        self.server_close()

    def is_own_turn(self, purpose: Purpose, session: str) -> bool:
        with self._lock:
            if purpose is Purpose.TURN and self._session is None:
                self._session = session
            return purpose is Purpose.TURN and session == self._session

    @contextlib.contextmanager
    def until_closed(self, abort: Callable[[], object]) -> Iterator[None]:
        with self._lock:
            if self._is_closed:
                raise ConnectionAbortedError
            self._aborts.add(abort)
        try:
            yield
        finally:
            with self._lock:
                self._aborts.discard(abort)

    @contextlib.contextmanager
    def forwarding(
        self, method: str, path: str, headers: dict[str, str], body: bytes
    ) -> Iterator[http.client.HTTPResponse]:
        kept = {name: value for name, value in headers.items() if name not in REPLACED_HEADERS}
        with contextlib.closing(http.client.HTTPConnection(self._upstream)) as connection:
            connection.connect()
            upstream = connection.sock
            with self.until_closed(lambda: upstream.shutdown(socket.SHUT_RDWR)):
                connection.request(method, path, body, kept | {"authorization": f"Bearer {self._lease}"})
                with connection.getresponse() as response:
                    yield response

    def handle_error(self, request: object, client_address: object) -> None:
        log.debug("a model call of %s was closed", self.program.title, exc_info=True)


class _Handler(BaseHTTPRequestHandler):
    """The end of the connection ends each response."""

    server: Relay
    disable_nagle_algorithm = True

    def do_POST(self) -> None:
        relay = self.server
        headers = {name.lower(): value for name, value in self.headers.items()}
        length = int(headers.get("content-length", 0))
        if not secrets.compare_digest(headers.get("authorization", "").encode(), f"Bearer {relay.key}".encode()):
            self.send_error(http.HTTPStatus.UNAUTHORIZED)
        elif not 0 <= length <= BODY_BYTES or "transfer-encoding" in headers:
            self.send_error(http.HTTPStatus.BAD_REQUEST, f"the body must have a length of at most {BODY_BYTES} bytes")
        elif len(body := self.rfile.read(length)) == length:
            purpose, session = relay.program.classify(urlsplit(self.path).path, headers)
            request = HeldRequest(purpose, session, body)
            with relay.until_closed(lambda: request.orders.put(Order.DROP)):
                if relay.is_own_turn(purpose, session):
                    self._serve_turn(request, headers)
                elif purpose is not Purpose.COMPACTION or self._hold(request) is Order.FORWARD:
                    with relay.forwarding(self.command, self.path, headers, body) as response:
                        self._pass_on(response)

    def do_GET(self) -> None:
        self.do_POST()

    def log_message(self, format: str, *args: object) -> None:
        pass

    def _hold(self, request: HeldRequest) -> Order | bytes:
        self.server.report(request)
        return request.orders.get()

    def _serve_turn(self, request: HeldRequest, headers: dict[str, str]) -> None:
        order = self._hold(request)
        if isinstance(order, bytes):
            self._begin_stream()
        elif order is Order.FORWARD and self._call_model(request, headers):
            order = self._next_order(request)
        if isinstance(order, bytes):
            self.wfile.write(order)

    def _call_model(self, request: HeldRequest, headers: dict[str, str]) -> bool:
        """Returns false if the program has got an error, to which it may react with a retry or a compaction."""
        relay = self.server
        lines = []
        is_complete = False
        with (
            contextlib.suppress(*CONNECTION_ERRORS),
            relay.forwarding(self.command, self.path, headers, request.body) as response,
        ):
            if response.status != http.HTTPStatus.OK:
                self._pass_on(response)
                return False
            self._begin_stream()
            for line in response:
                lines.append(line)
                if line.startswith(b"data:"):
                    event = json_object(line.removeprefix(b"data:"))
                    is_complete |= relay.program.ends_response(event)
                    if text := relay.program.text_in(event):
                        relay.report(Text(request, text))
                elif line.isspace():
                    self._keep_alive()
        relay.report(Response(request, b"".join(lines) if is_complete else None))
        return True

    def _next_order(self, request: HeldRequest) -> Order | bytes:
        while True:
            try:
                return request.orders.get(timeout=KEEP_ALIVE_SECONDS)
            except queue.Empty:
                self._keep_alive()

    def _begin_stream(self) -> None:
        # The response is worth storing even if the program has closed the connection.
        with contextlib.suppress(OSError):
            self.send_response_only(http.HTTPStatus.OK)
            self.send_header("Content-Type", "text/event-stream")
            self.end_headers()

    def _keep_alive(self) -> None:
        with contextlib.suppress(OSError):
            self.wfile.write(KEEP_ALIVE)

    def _pass_on(self, response: http.client.HTTPResponse) -> None:
        if response.status == http.HTTPStatus.TOO_MANY_REQUESTS and response.getheader("X-Should-Retry") == "false":
            # The program would retry for minutes, or hand the error to its model as the result of a sub-agent.
            error = json_object(response.read()).get("error", {})
            self.server.report(BudgetSpent(error.get("message", response.reason)))
            return
        self.send_response_only(response.status)
        for name, value in response.getheaders():
            if name.lower() not in HOP_HEADERS:
                self.send_header(name, value)
        self.end_headers()
        while piece := response.read1(PIECE_BYTES):
            self.wfile.write(piece)

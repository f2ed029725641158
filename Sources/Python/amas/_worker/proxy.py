"""A loopback server for `ctx.base_url`, which passes each model call to a node that is alive."""

import contextlib
import http.client
import json
import os
import selectors
import socket
import socketserver
import threading
import urllib.request
import weakref
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler

from .._checkpoints.attempt import Attempt
from .._checkpoints.divergence import Diverged
from .._checkpoints.model_calls import ModelCall
from .._replay.current import Inside
from .._transport.endpoints import CONNECTION_ERRORS, Endpoint, Refusal, log, within
from ..errors import Interrupted, Unavailable
from .dropped_tools import watch_responses
from .model_labels import label_requests

HOST: str = "127.0.0.1"
BODY_BYTES: int = 256 << 20
PIECE_BYTES: int = 64 << 10
CLIENT_TIMEOUT_SECONDS: float = 600
# How long a call looks for a node after its first failure.
FAILOVER_SECONDS: float = 30
WATCH_SECONDS: float = 0.25
# With these, another node may serve the call. Other errors are those of the request or of the providers.
NODE_FAULTS: frozenset[str] = frozenset(
    {"no_quorum", "not_ready", "outcome_unknown", "outcome_forgotten", "read_timeout"}
)
HOP_HEADERS: frozenset[str] = frozenset(
    {"connection", "content-length", "expect", "host", "keep-alive", "te", "transfer-encoding", "upgrade"}
)

_lock: threading.Lock = threading.Lock()
_server: "_Server | None" = None
_attempts: "weakref.WeakValueDictionary[str, Attempt]" = weakref.WeakValueDictionary()


def base_url(attempt: Attempt) -> str:
    watch_responses()
    lease = attempt.lease
    if not lease.transport.needs_model_proxy and not lease.stores_model_calls and not lease.is_dry:
        return f"{lease.transport.url}/v1"
    url = loopback_url()
    lease.volatile_texts.add(url)
    return url


def loopback_url() -> str:
    global _server
    with _lock:
        _server = _server or _start()
        port = _server.server_address[1]
        label_requests(HOST, port)
    return f"http://{HOST}:{port}/v1"


def admit(attempt: Attempt) -> str:
    """Returns the attempt's API key, which the server accepts until the lease ends."""
    _attempts[attempt.lease.token] = attempt
    return attempt.lease.token


def _start() -> "_Server":
    server = _Server((HOST, 0), _Handler)
    proxies = urllib.request.getproxies_environment()
    if proxies.keys() & {"http", "all"} and proxies.get("no") != "*":
        # HTTP clients would send even a loopback call, with its lease, to that proxy.
        os.environ["no_proxy"] = ",".join(filter(None, [proxies.get("no"), HOST]))
    with Inside(None):
        threading.Thread(target=server.serve_forever, args=(None,), name="amas-models", daemon=True).start()
    return server


def _stop_if_refused(attempt: Attempt, status: int) -> None:
    """A dry replay gets 409 for a call without a stored response, and a backtest for one that may have effects."""
    if status == 409 and attempt.lease.is_backtest:
        attempt.begin_suspension(Diverged("the cluster has refused a model call that has no record"))
    elif status == 409 and attempt.dry_replay:
        with contextlib.suppress(Interrupted):
            attempt.dry_replay.stop_before_model_call()


class _Server(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = socket.SOMAXCONN

    def handle_error(self, request: object, client_address: object) -> None:
        log.debug("a model call was closed", exc_info=True)


class _ClientGone(Exception):
    pass


class _Handler(BaseHTTPRequestHandler):
    """Serves one call per connection, so an idle client holds no thread, and has nothing bound to an event loop."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    timeout = CLIENT_TIMEOUT_SECONDS
    _is_client_gone: bool = False

    def do_POST(self) -> None:
        token = self.headers.get("Authorization", "").partition(" ")[2] or self.headers.get("X-Api-Key", "")
        attempt = _attempts.get(token)
        try:
            # Without a lease the body is discarded. If it stayed unread, the client would get a reset.
            body = b"".join(piece for piece in self._body_pieces() if attempt)
        except ValueError:
            self._refuse(400, "bad_request", f"the body must have a valid length of at most {BODY_BYTES} bytes")
            return
        if not attempt or attempt.lease.ended.is_set():
            self._refuse(401, "unauthenticated", "ctx.base_url accepts only the ctx.api_key of a running step")
        elif not self.path.startswith("/v1/"):
            self._refuse(404, "not_found", "ctx.base_url serves only the model API under /v1")
        else:
            headers = {name.lower(): value for name, value in self.headers.items() if name.lower() not in HOP_HEADERS}
            with attempt.model_calls.running(headers, body) as call:
                if local := attempt.lease.transport.local_model_response(token, self.path, headers, body):
                    status, content_type, content = local
                    _stop_if_refused(attempt, status)
                    self._respond(status, [("Content-Type", content_type)], content)
                else:
                    self._fail_over(attempt, call)

    def do_GET(self) -> None:
        self.do_POST()

    def log_message(self, format: str, *args: object) -> None:
        pass

    def _body_pieces(self) -> Iterator[bytes]:
        is_chunked = self.headers.get("Transfer-Encoding", "").lower() == "chunked"
        total = 0
        while True:
            size = int(self.rfile.readline(64), 16) if is_chunked else int(self.headers.get("Content-Length", 0))
            total += size
            if size < 0 or total > BODY_BYTES:
                raise ValueError(size)
            for start in range(0, size, PIECE_BYTES):
                yield self.rfile.read(min(PIECE_BYTES, size - start))
            if is_chunked:
                self.rfile.readline(2)
            if not is_chunked or not size:
                return

    def _fail_over(self, attempt: Attempt, call: ModelCall) -> None:
        lease = attempt.lease
        has_time = None

        def retry() -> bool:
            nonlocal has_time
            has_time = has_time or within(FAILOVER_SECONDS)
            return has_time() and not lease.ended.is_set()

        try:
            lease.transport.fail_over(lambda endpoint: self._forward(endpoint, attempt, call), retry)
        except Unavailable as error:
            self._refuse(503, "not_ready", str(error))

    def _forward(self, endpoint: Endpoint, attempt: Attempt, call: ModelCall) -> None:
        """Raises a connection error only while the client has received nothing."""
        with contextlib.closing(endpoint.open()) as upstream, self._watching(upstream.sock, endpoint, attempt):
            # A node that rejects a large body responds and closes before it has read all of it.
            with contextlib.suppress(BrokenPipeError, ConnectionResetError):
                upstream.request(self.command, endpoint.root + self.path, call.body, call.headers)
            with upstream.getresponse() as response:
                first = response.read1(PIECE_BYTES) if response.length is None else response.read()
                if response.status == 503 and (refusal := Refusal(response, first)).error.code in NODE_FAULTS:
                    raise refusal
                _stop_if_refused(attempt, response.status)
                call.is_delivered = response.status == 200 and not self._is_client_gone
                with contextlib.suppress(OSError):
                    self._relay(response, first, call)

    def _relay(self, response: http.client.HTTPResponse, piece: bytes, call: ModelCall) -> None:
        headers = [header for header in response.getheaders() if header[0].lower() not in HOP_HEADERS]
        if response.length is not None:
            self._respond(response.status, headers, piece)
            return
        self._send_head(response.status, [*headers, ("Transfer-Encoding", "chunked")])
        while piece:
            self.wfile.write(b"%x\r\n%b\r\n" % (len(piece), piece))
            try:
                piece = response.read1(PIECE_BYTES)
            except CONNECTION_ERRORS:
                # Without its last chunk, the stream is an error in the client. One that has left had what it wanted.
                call.is_delivered = self._is_client_gone
                return
        self.wfile.write(b"0\r\n\r\n")

    @contextlib.contextmanager
    def _watching(self, upstream: socket.socket, endpoint: Endpoint, attempt: Attempt) -> Iterator[None]:
        """Closes the call if its client leaves, which stops the cost, or if its node stops responding."""
        done = threading.Event()

        def watch() -> None:
            with contextlib.suppress(OSError, ValueError), selectors.DefaultSelector() as selector:
                selector.register(self.connection, selectors.EVENT_READ)
                while not done.is_set():
                    self._is_client_gone = bool(selector.select(WATCH_SECONDS))
                    if self._is_client_gone or (attempt.lease.transport.has_alternatives and not endpoint.is_alive()):
                        # The method of a TLS socket would also discard the state that the reading thread uses.
                        socket.socket.shutdown(upstream, socket.SHUT_RDWR)
                        return

        threading.Thread(target=watch, name="amas-model-call", daemon=True).start()
        try:
            yield
        except Exception:
            if self._is_client_gone:
                raise _ClientGone from None
            raise
        finally:
            done.set()

    def _refuse(self, status: int, code: str, message: str) -> None:
        body = json.dumps({"error": {"message": message, "type": code, "code": code}}).encode()
        self._respond(status, [("Content-Type", "application/json")], body)

    def _respond(self, status: int, headers: list[tuple[str, str]], body: bytes) -> None:
        self._send_head(status, [*headers, ("Content-Length", str(len(body)))])
        self.wfile.write(body)

    def _send_head(self, status: int, headers: list[tuple[str, str]]) -> None:
        self.send_response_only(status)
        for name, value in [*headers, ("Connection", "close")]:
            self.send_header(name, value)
        self.end_headers()

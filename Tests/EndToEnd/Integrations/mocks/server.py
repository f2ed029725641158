"""What all mocks share: a loopback server, routes, scripted faults and a record of invalid requests."""

import contextlib
import json
import re
import secrets
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import UTC, datetime
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qsl, unquote, urlsplit

from harness import eventually

CREDENTIALS: set[str] = set()


def credential(value: str | None = None) -> str:
    """A value that must never leak. By default it has no vendor's format, so no pattern can redact it."""
    value = value or "k" + secrets.token_hex(14)
    CREDENTIALS.add(value)
    return value


def now() -> str:
    return datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


@dataclass
class Request:
    method: str
    path: str
    query: dict[str, str]
    headers: Message
    body: bytes
    time: float = field(default_factory=time.time)

    @property
    def json(self) -> Any:
        assert self.headers.get_content_type() == "application/json", "the body is not declared as JSON"
        return json.loads(self.body)

    @property
    def arguments(self) -> dict[str, Any]:
        """The query and the body, which is JSON or a form."""
        if self.headers.get_content_type() == "application/json" and self.body:
            return {**self.query, **self.json}
        return {**self.query, **dict(parse_qsl(self.body.decode()))}

    @property
    def bearer(self) -> str:
        scheme, _, token = self.headers.get("Authorization", "").partition(" ")
        return token if scheme == "Bearer" else ""

    def __str__(self) -> str:
        return f"{self.method} {self.path} {self.body.decode(errors='replace')}"


@dataclass
class Response:
    status: int
    body: Any = None
    headers: dict[str, str] = field(default_factory=dict)


UNAVAILABLE = Response(503, {"message": "Service Unavailable"})
DISCONNECT = Response(0)


@dataclass
class Fault:
    pattern: str
    response: Response
    applied: bool
    skip: int


def route(method: str, path: str) -> Callable:
    def mark(handler: Callable) -> Callable:
        handler.route = (method, re.compile(path))
        return handler

    return mark


class Server(ThreadingHTTPServer):
    request_queue_size = 256


class Mock:
    """A handler rejects a request by a failed assertion, which also fails the test."""

    port: int = 0

    def __init__(self) -> None:
        self.requests: list[Request] = []
        self.violations: list[str] = []
        self.faults: list[Fault] = []
        self.response_delay: float = 0
        self.lock = threading.RLock()
        self.validations: list[tuple[Callable[[Any], object], Any]] = []
        self.handlers = [getattr(self, name) for name in dir(type(self)) if hasattr(getattr(type(self), name), "route")]
        self.server = Server(("127.0.0.1", self.port), self.handler_class())
        self.url: str = f"http://localhost:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, args=(0.02,), daemon=True).start()

    def fail(self, pattern: str, response: Response = UNAVAILABLE, *, applied: bool = False, skip: int = 0) -> None:
        """Gives one request that matches "METHOD PATH BODY" this response, after performing it if `applied`."""
        with self.lock:
            self.faults.append(Fault(pattern, response, applied, skip))

    def received(self, pattern: str) -> list[Request]:
        return [request for request in list(self.requests) if re.search(pattern, str(request), re.S)]

    def wait_for(self, pattern: str, count: int = 1) -> list[Request]:
        eventually(lambda: len(self.received(pattern)) >= count, f"{count} requests that match {pattern}")
        return self.received(pattern)

    def validate(self, validator: Callable[[Any], object], value: Any) -> None:
        """Schemas are slow, so they run in `close`, where they cannot make a request time out."""
        self.validations.append((validator, value))

    def close(self) -> None:
        self.server.shutdown()
        self.server.server_close()
        assert not self.violations, "\n".join(self.violations)
        assert not self.faults, f"no request met these faults: {self.faults}"
        for validator, value in self.validations:
            validator(value)

    def authorize(self, request: Request) -> Response | None:
        """Returns the refusal, if there is one."""
        return None

    def perform(self, request: Request) -> Response:
        try:
            if refusal := self.authorize(request):
                return refusal
            for handler in self.handlers:
                method, path = handler.route
                if method == request.method and (match := path.fullmatch(request.path)):
                    result = handler(request, *match.groups())
                    return result if isinstance(result, Response) else Response(200, result)
            raise AssertionError("no such route")
        except Exception as error:
            self.violations.append(f"{error!r} in {str(request)[:600]} {request.query}")
            return Response(400, {"message": repr(error)})

    def respond(self, request: Request) -> Response:
        with self.lock:
            self.requests.append(request)
            fault = next((fault for fault in self.faults if re.search(fault.pattern, str(request), re.S)), None)
            if fault is None:
                return self.perform(request)
            if fault.skip:
                fault.skip -= 1
                return self.perform(request)
            self.faults.remove(fault)
            if fault.applied:
                self.perform(request)
            return fault.response

    def handler_class(self) -> type[BaseHTTPRequestHandler]:
        mock = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def handle(self) -> None:
                with contextlib.suppress(ConnectionError):
                    super().handle()

            def do_GET(self) -> None:
                url, length = urlsplit(self.path), int(self.headers.get("Content-Length", 0))
                body = self.rfile.read(length)
                if len(body) < length:
                    raise ConnectionError
                request = Request(self.command, unquote(url.path), dict(parse_qsl(url.query)), self.headers, body)
                with mock.lock:
                    response = mock.respond(request)
                    content = response.body if isinstance(response.body, str) else json.dumps(response.body)
                if response is DISCONNECT:
                    raise ConnectionError
                time.sleep(mock.response_delay)
                data = b"" if response.body is None else content.encode()
                self.send_response(response.status)
                headers = {"Content-Type": "application/json", "Content-Length": str(len(data)), **response.headers}
                for name, value in headers.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(data)

            do_POST = do_PUT = do_PATCH = do_DELETE = do_GET

            def log_message(self, *_: object) -> None:
                pass

        return Handler

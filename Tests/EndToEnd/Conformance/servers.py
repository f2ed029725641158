"""The receiver of the agents' reports, and a proxy that loses responses."""

import contextlib
import http.client
import itertools
import json
import sys
import threading
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlsplit

from harness import Reply, send

# Without a reply, the connection is closed.
Respond = Callable[[BaseHTTPRequestHandler, bytes], Reply | None]


@dataclass
class Download(Reply):
    content: bytes
    sha256: str


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        length = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(length)
        # A killed worker leaves half a request.
        if len(body) == length and (reply := self.server.respond(self, body)):
            content = reply.content if isinstance(reply, Download) else reply.text.encode()
            self.send_response(reply.status)
            if isinstance(reply, Download):
                self.send_header("X-Amas-Sha256", reply.sha256)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(content)))
            self.send_header("Connection", "close")
            self.end_headers()
            self.wfile.write(content)

    do_GET = do_POST

    def log_message(self, *_: object) -> None:
        pass


class Server(ThreadingHTTPServer):
    request_queue_size = 1024
    respond: Respond

    def handle_error(self, *arguments: object) -> None:
        if not isinstance(sys.exception(), ConnectionError):
            super().handle_error(*arguments)


@contextlib.contextmanager
def serving(respond: Respond) -> Iterator[str]:
    """Yields the server's URL."""
    with Server(("127.0.0.1", 0), Handler) as server:
        server.respond = respond
        threading.Thread(target=server.serve_forever, args=(0.1,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


class LossyProxy:
    """Forwards all requests, and loses the response to every other call of each route that stores something."""

    ROUTES = "flush", "batch", "checkpoint", "complete", "emit", "spawn", "send", "wait", "join", "create_file"
    HEADERS = "authorization", "content-type", "prefer", "idempotency-key"

    def __init__(self, url: str) -> None:
        self.url = url
        self.has_lost = False
        self._losses = {f"/api/v1/work/{route}": itertools.cycle([True, False]) for route in self.ROUTES}

    def __call__(self, request: BaseHTTPRequestHandler, body: bytes) -> Reply | None:
        names = (name.lower() for name in request.headers)
        headers = {name: request.headers[name] for name in names if name in self.HEADERS or name.startswith("x-amas-")}
        route = urlsplit(request.path).path
        if route == "/api/v1/work/file":
            return self._download(route, body, headers)
        reply = send(request.command, self.url + request.path, body, headers)
        if not reply.status:
            return None
        # A lost job would only make the test wait for its lease to expire.
        if route in self._losses and '"jobs"' not in reply.text and next(self._losses[route]):
            self.has_lost = True
            return None
        return reply

    def _download(self, route: str, body: bytes, headers: dict[str, str]) -> Download:
        with contextlib.closing(http.client.HTTPConnection(urlsplit(self.url).netloc)) as connection:
            connection.request("POST", route, body, headers)
            response = connection.getresponse()
            return Download(response.status, "", response.read(), response.getheader("X-Amas-Sha256", ""))


def json_reply(value: object) -> Reply:
    return Reply(200, json.dumps(value))

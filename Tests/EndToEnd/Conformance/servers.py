"""The receiver of the agents' reports, and a proxy that loses responses."""

import contextlib
import itertools
import json
import sys
import threading
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from harness import Reply, send

# Without a reply, the connection is closed.
Respond = Callable[[BaseHTTPRequestHandler, bytes], Reply | None]


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        length = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(length)
        # A killed worker leaves half a request.
        if len(body) == length and (reply := self.server.respond(self, body)):
            content = reply.text.encode()
            self.send_response(reply.status)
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

    ROUTES = "flush", "batch", "checkpoint", "complete", "emit", "spawn", "send", "wait", "join"
    HEADERS = "authorization", "content-type", "prefer", "idempotency-key", "x-amas-checkpoint", "x-amas-branch"

    def __init__(self, url: str) -> None:
        self.url = url
        self.has_lost = False
        self._losses = {f"/api/v1/work/{route}": itertools.cycle([True, False]) for route in self.ROUTES}

    def __call__(self, request: BaseHTTPRequestHandler, body: bytes) -> Reply | None:
        headers = {name: request.headers[name] for name in self.HEADERS if name in request.headers}
        reply = send(request.command, self.url + request.path, body, headers)
        if not reply.status:
            return None
        # A lost job would only make the test wait for its lease to expire.
        if request.path in self._losses and '"jobs"' not in reply.text and next(self._losses[request.path]):
            self.has_lost = True
            return None
        return reply


def json_reply(value: object) -> Reply:
    return Reply(200, json.dumps(value))

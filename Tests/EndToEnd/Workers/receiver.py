"""The outside system on which the agents of drill_worker.py have their effects."""

import json
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from harness import eventually


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        call = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path == "/effect":
            with self.server.lock:
                self.server.calls.append(call | {"time": time.monotonic()})
                self.server.effects.setdefault(call["key"], (call["task"], call["step"]))
        self.send_response(200 if call["task"] in self.server.may_finish else 202)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


class Receiver(ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.lock = threading.Lock()
        self.calls: list[dict] = []
        # What remains after de-duplication by idempotency key.
        self.effects: dict[str, tuple[str, str]] = {}
        # Tasks whose long step may end, or that may pass their gate.
        self.may_finish: set[str] = set()

    def handle_error(self, *args: object) -> None:
        # A killed worker leaves half a request.
        if not isinstance(sys.exception(), ConnectionError | json.JSONDecodeError):
            super().handle_error(*args)

    def matching(self, **fields: object) -> list[dict]:
        return [call for call in self.calls if fields.items() <= call.items()]

    def await_call(self, index: int = 0, **fields: object) -> dict:
        return eventually(lambda: self.matching(**fields)[index:], f"a call with {fields}")[0]

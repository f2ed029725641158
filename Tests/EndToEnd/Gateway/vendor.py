"""A mock provider with three dialects. Each test sets how it responds."""

import json
import threading
from dataclasses import dataclass
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from dialects import PATHS, RENDERERS, Turn


@dataclass
class Request:
    dialect: str
    headers: Message
    text: str

    @property
    def body(self):
        return json.loads(self.text)


class Rejection(Exception):
    """Becomes a response with status 400."""


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        dialect = {path: name for name, path in PATHS.items()}[self.path.partition("?")[0]]
        request = Request(dialect, self.headers, self.rfile.read(int(self.headers["Content-Length"])).decode())
        self.server.requests.append(request)
        try:
            result = self.server.respond(request)
        except Rejection as rejection:
            self.server.rejections.append(str(rejection))
            return self.send_json(400, {"error": {"type": "invalid_request_error", "message": str(rejection)}})
        whole, events = RENDERERS[dialect](result) if isinstance(result, Turn) else result
        return self.send_events(events) if request.body.get("stream") else self.send_json(200, whole)

    def send_json(self, status, body):
        data = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def send_events(self, events):
        """Waits at each threading.Event among the events."""
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream")
        self.end_headers()
        for event in events:
            if isinstance(event, threading.Event):
                event.wait()
            elif isinstance(event, str):
                self.wfile.write(f"data: {event}\n\n".encode())
            else:
                name = f"event: {event['type']}\n" if "type" in event else ""
                self.wfile.write(f"{name}data: {json.dumps(event)}\n\n".encode())

    def log_message(self, *_):
        pass


class Vendor(ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.reset()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def reset(self):
        self.requests = []
        self.rejections = []
        # Returns a Turn, or a pair of a whole response and its events.
        self.respond = lambda request: Turn("ok")

"""A mock provider that records its calls, and responds in the format that the path asks for."""

import base64
import json
import struct
import threading
import zlib
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

USAGE = {"input_tokens": 1000, "output_tokens": 100}
MESSAGE = {"id": "msg_1", "type": "message", "role": "assistant", "model": "m", "content": [], "usage": USAGE}
EVENTS = [
    {"type": "message_start", "message": MESSAGE},
    {"type": "content_block_start", "index": 0, "content_block": {"type": "text", "text": ""}},
    {"type": "content_block_delta", "index": 0, "delta": {"type": "text_delta", "text": "grüß dich"}},
    {"type": "content_block_stop", "index": 0},
    {"type": "message_delta", "delta": {"stop_reason": "end_turn"}, "usage": {"output_tokens": 100}},
    {"type": "message_stop"},
]
TEXT = EVENTS[2]["delta"]["text"]


def aws_frame(kind, name, payload):
    fields = {":message-type": kind, f":{kind}-type": name, ":content-type": "application/json"}
    string_type = 7
    headers = b"".join(
        bytes([len(key)]) + key.encode() + struct.pack(">BH", string_type, len(value)) + value.encode()
        for key, value in fields.items()
    )
    body = json.dumps(payload).encode()
    frame = struct.pack(">II", 16 + len(headers) + len(body), len(headers))
    frame += struct.pack(">I", zlib.crc32(frame)) + headers + body
    return frame + struct.pack(">I", zlib.crc32(frame))


def aws_chunks(events):
    encoded = (base64.b64encode(json.dumps(event).encode()).decode() for event in events)
    return b"".join(aws_frame("event", "chunk", {"bytes": text}) for text in encoded)


class Call(BaseHTTPRequestHandler):
    def do_POST(self):
        self.raw = self.rfile.read(int(self.headers["Content-Length"]))
        self.body = json.loads(self.raw)
        self.is_probe = b"Say ok." in self.raw
        self.key = self.headers.get("Authorization", "").removeprefix("Bearer ")
        self.server.calls.append(self)
        self.server.respond(self)

    def reply(self, status, body, headers=None):
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.send_response(status)
        for name, value in {"Content-Type": "application/json", "Content-Length": len(data), **(headers or {})}.items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(data)

    def fail(self, status, message="no", headers=None, **fields):
        self.reply(status, {"error": {"message": message, **fields}}, headers)

    def succeed(self):
        if "/chat/completions" in self.path:
            choice = {"index": 0, "message": {"role": "assistant", "content": TEXT}, "finish_reason": "stop"}
            self.reply(200, {"choices": [choice], "usage": {"prompt_tokens": 1000, "completion_tokens": 100}})
        elif "/embeddings" in self.path:
            self.reply(200, {"data": [{"index": 0, "embedding": [0.5]}], "usage": {"prompt_tokens": 1000}})
        elif self.path.endswith("/responses"):
            item = {"type": "message", "role": "assistant", "content": [{"type": "output_text", "text": TEXT}]}
            self.reply(200, {"status": "completed", "output": [item], "usage": USAGE})
        elif self.path.endswith("/api/chat"):
            self.reply(200, {"message": {"content": TEXT}, "done": True, "done_reason": "stop"})
        elif self.path.endswith("/chat"):
            self.reply(200, {"message": {"content": [{"type": "text", "text": TEXT}]}, "finish_reason": "COMPLETE"})
        elif self.path.endswith(":generateContent"):
            self.reply(200, {"candidates": [{"content": {"parts": [{"text": TEXT}]}, "finishReason": "STOP"}]})
        elif self.path.endswith("/invoke-with-response-stream"):
            self.reply(200, aws_chunks(EVENTS), {"Content-Type": "application/vnd.amazon.eventstream"})
        elif self.body.get("stream"):
            text = "".join(f"event: {event['type']}\ndata: {json.dumps(event)}\n\n" for event in EVENTS)
            self.reply(200, text.encode(), {"Content-Type": "text/event-stream"})
        else:
            self.reply(200, {**MESSAGE, "content": [{"type": "text", "text": TEXT}], "stop_reason": "end_turn"})

    def log_message(self, *_):
        pass


class Vendor(ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Call)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.calls = []
        self.respond = Call.succeed
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

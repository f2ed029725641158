"""A web server that gives each visitor a page and a token for their own conversation with worker.py.

usage: python server.py PORT

The page calls the cluster itself, so browsers must be able to reach AMAS_URL.
"""

import json
import os
import re
import secrets
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import amas

# The default is the address of amas dev, whose key the client then finds itself.
URLS = os.environ.get("AMAS_URL", "http://127.0.0.1:8000").split(",")
client = amas.Client(URLS)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.respond(Path(__file__).with_name("index.html").read_bytes(), {"Content-Type": "text/html; charset=utf-8"})

    def do_POST(self) -> None:
        # Each token has a budget of its own. A real application checks a login here, and limits how many a user gets.
        known = re.search(r"\bvisitor=([0-9a-f]{32})\.([0-9a-f]{8})", self.headers.get("Cookie", ""))
        visitor = known[1] if known else secrets.token_hex(16)
        # The token selects the conversation, so a new chat is a token for another key.
        number = known[2] if known and self.path != "/new-chat" else secrets.token_hex(4)
        chat = client.conversation("chat", f"visitor:{visitor}:{number}", customer=visitor)
        token = chat.token(seconds=900, budget_usd=0.25, file_megabytes=50)
        cookie = f"visitor={visitor}.{number}; HttpOnly; SameSite=Strict"
        headers = {"Content-Type": "application/json", "Set-Cookie": cookie}
        self.respond(json.dumps({"token": token, "urls": URLS}).encode(), headers)

    def respond(self, body: bytes, headers: dict[str, str]) -> None:
        self.send_response(200)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)


if __name__ == "__main__":
    ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()

"""A worker made of plain HTTP calls, and a small MCP server."""

import contextlib
import json
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from harness import eventually, request


class Worker:
    def __init__(self, cluster, queue, name, key=None):
        self.cluster, self.queue, self.name, self.key = cluster, queue, name, key or cluster.key

    def call(self, name, body):
        headers = {"Authorization": f"Bearer {self.key}"}
        return request("POST", f"{self.cluster.url}/api/v1/work/{name}", body, headers)

    def claim(self, **fields):
        """The lease outlasts any test, so it needs no heartbeat."""
        body = {"queues": [self.queue], "worker": self.name, "lease_seconds": 3600, **fields}
        return eventually(lambda: self.call("claim", body), f"a step in {self.queue}")["jobs"][0]

    def complete(self, job, **outcome):
        self.call("complete", {"lease": job["lease"], **outcome})


class MCPHandler(BaseHTTPRequestHandler):
    def do_POST(self):
        message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.requests.append((self.path, self.headers))
        tools = [
            {"name": name, "description": description, "inputSchema": {"type": "object"}}
            for name, description in self.server.tools.items()
        ]
        result = {
            "server/discover": {"supportedVersions": ["2026-07-28"], "capabilities": {"tools": {}}},
            "tools/list": {"tools": tools},
        }[message["method"]]
        body = json.dumps({"jsonrpc": "2.0", "id": message["id"], "result": result | {"resultType": "complete"}})
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def mcp_server(tools):
    """`tools` are descriptions by name. The server notes each request's path and headers in `requests`."""
    with ThreadingHTTPServer(("127.0.0.1", 0), MCPHandler) as server:
        server.tools, server.requests, server.url = tools, [], f"http://127.0.0.1:{server.server_port}/mcp"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()

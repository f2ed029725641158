"""Users of teams, and one mock server for everything that their objects call."""

import contextlib
import copy
import json
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from harness import execute, unique

CODE = {"task_type": "code_analysis", "parameters": {"code": "eval(input())\n"}}


class Member:
    def __init__(self, cluster, *teams, role="manager"):
        self.cluster = cluster
        self.team = teams[0]
        self.name = unique("user")
        cluster.create_user(self.name, role, teams=teams)
        self.token = cluster.token(self.name)

    def api(self, method, path, body=None):
        return self.cluster.api(method, path, body, self.token)

    def send(self, method, path, body=None, **headers):
        return self.cluster.send(method, f"/api/v1{path}", body, self.token, headers)

    def with_key(self, **fields):
        key = self.api("POST", "/auth/api-keys", {"title": "program", **fields})
        program = copy.copy(self)
        program.token = key["key"]
        program.key_id = key["key_id"]
        return program

    def agent(self, **fields):
        """Creates an agent with a queue of the same name."""
        name = unique("agent")
        self.api("POST", "/agents", {"name": name, "queue": name, **fields})
        catch_up(self.cluster)
        return name

    def submit(self, task_type, **fields):
        return self.api("POST", "/tasks", {"title": "a task", "task_type": task_type, **fields})["task_id"]

    def claim(self, queue, wait=0, **fields):
        catch_up(self.cluster)
        body = {"queues": [queue], "worker": "w", "lease_seconds": 600, **fields}
        reply = self.send("POST", "/work/claim", body, Prefer=f"wait={wait}").require_success("claim")
        return reply.json["jobs"] if reply.status == 200 else []

    def complete(self, job, result="done"):
        return self.send("POST", "/work/complete", {"lease": job["lease"], "result": {"summary": result}})


def amas(cluster, *words):
    return execute(cluster.amas, *words, env={"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key})


def waiting(cluster, task):
    return (cluster.api("GET", f"/tasks/{task}/progress?consistency=strong")["waiting"] or {}).get("message", "")


def catch_up(cluster):
    """Returns when every node has applied all acknowledged writes."""
    for url in cluster.variables["AMAS_NODES"].replace(",", " ").strip("\"'").split():
        cluster.send("GET", "/api/v1/cluster/settings?consistency=strong", url=url).require_success(url)


@contextlib.contextmanager
def settings(cluster, **values):
    old = cluster.api("GET", "/cluster/settings?consistency=strong")
    cluster.api("PATCH", "/cluster/settings", values)
    try:
        yield
    finally:
        cluster.api("PATCH", "/cluster/settings", {name: old[name] for name in values})
        catch_up(cluster)


class OutsideServer(ThreadingHTTPServer):
    """Receives callbacks and workflows, lists one MCP tool, and is a policy that gives users only their own objects."""

    request_queue_size = 128

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if question := request.get("input"):
            caller = question["subject"]["id"]
            response = {"result": caller == "operator" or question["resource"].get("owner") in (None, caller)}
        else:
            result = {
                "initialize": {"protocolVersion": "2025-06-18", "capabilities": {"tools": {}}},
                "tools/list": {"tools": [{"name": "lookup", "inputSchema": {"type": "object"}}]},
            }.get(request.get("method"))
            outcome = {"result": result} if result else {"error": {"code": -32601, "message": "unknown method"}}
            response = {"jsonrpc": "2.0", "id": request.get("id"), **outcome}
        body = json.dumps(response).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass

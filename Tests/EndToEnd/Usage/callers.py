"""Users who call models, and providers at which every call costs the same."""

import copy
import json
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlencode

from harness import NODES, eventually, execute, unique

BUFFER_CALLS = 100
USAGE = {"prompt_tokens": 1000, "completion_tokens": 100, "prompt_tokens_details": {"cached_tokens": 200}}
PRICES = {"input_usd_per_million_tokens": 900, "output_usd_per_million_tokens": 1000}
COST = 1
CODE = {"title": "a task", "budget_usd": 1000, "task_type": "code_analysis", "parameters": {"code": "eval(input())\n"}}


class Caller:
    def __init__(self, cluster, *teams, role="manager"):
        self.cluster = cluster
        self.team = teams[0] if teams else None
        self.name = unique("user")
        cluster.create_user(self.name, role, teams=teams)
        self.token = cluster.token(self.name)

    def api(self, method, path, body=None):
        return self.cluster.api(method, path, body, self.token)

    def send(self, method, path, body=None, headers=None, node="node1"):
        return self.cluster.send(method, path, body, self.token, headers or {}, url=self.cluster.node_url(node))

    def with_token(self, token):
        other = copy.copy(self)
        other.token = token
        return other

    def with_key(self, **fields):
        key = self.api("POST", "/auth/api-keys", {"title": "program", **fields})
        program = self.with_token(key["key"])
        program.id = key["key_id"]
        return program

    def chat(self, model="large-1", text="Hello", headers=None, node="node1", **fields):
        body = {"model": model, "messages": [{"role": "user", "content": text}], "max_tokens": 100, **fields}
        return self.send("POST", "/v1/chat/completions", body, headers, node)

    def run(self, **fields):
        task = self.api("POST", "/tasks", {**CODE, **fields})["task_id"]
        self.cluster.wait_for(task)
        return task

    def calls(self, at_least=1, **filters):
        def read():
            calls = self.api("GET", f"/usage/calls?limit=1000&{urlencode(filters)}")["calls"]
            return len(calls) >= at_least and calls

        return eventually(read, f"{at_least} calls in the ledger")

    def groups(self, attribute, **filters):
        groups = self.api("GET", f"/usage?group_by={attribute}&{urlencode(filters)}")["groups"]
        return {group[attribute]: (group["calls"], group["cost_usd"]) for group in groups}

    def limit(self, **limits):
        return set_limits(self.cluster, f"keys/{self.id}", limits)

    def limit_team(self, **limits):
        return set_limits(self.cluster, f"teams/{self.team}", limits)

    def await_spending(self, dollars):
        """Returns when all nodes count at least this amount against the caller's only limits."""
        eventually(lambda: self.api("GET", "/usage/limits")["limits"][0]["spent_today_usd"] >= dollars, "the report")
        catch_up(self.cluster)


def set_limits(cluster, holder, limits):
    result = cluster.api("PATCH", f"/usage/limits/{holder}", limits)
    catch_up(cluster)
    return result


def catch_up(cluster):
    for node in NODES:
        path = "/api/v1/cluster/settings?consistency=strong"
        cluster.send("GET", path, url=cluster.node_url(node)).require_success(node)


def amas(cluster, *words):
    return execute(cluster.amas, *words, env={"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key})


class MockProviders(ThreadingHTTPServer):
    """The prompt "fail" fails at the first provider, and "hold" waits for `released`."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.calls_to_hold = 0
        self.lock = threading.Lock()
        self.held = threading.Event()
        self.released = threading.Event()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    @property
    def setting(self):
        common = {"dialect": "openai", "base_url": f"http://127.0.0.1:{self.server_port}/v1", **PRICES}
        first = {"id": "first", "tier": 1, "model": "large-1", "embedding_model": "vectors", **common}
        first["allow_parameters"] = ["web_search_options", "cached_content"]
        return json.dumps([first, {"id": "second", "tier": 2, "model": "small-1", **common}])


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if "input" in request:
            return self.respond(json.dumps({"data": [{"index": 0, "embedding": [0.5]}], "usage": {"prompt_tokens": 7}}))
        text = request["messages"][-1]["content"]
        if text == "fail" and request["model"] == "large-1":
            return self.send_error(500)
        with self.server.lock:
            # A built-in agent objects to the first response, so its second call is its last.
            is_held = self.server.calls_to_hold > 0 and "not the JSON object" in text
            self.server.calls_to_hold -= is_held
        if text == "hold" or is_held:
            self.server.held.set()
            self.server.released.wait()
        field = "delta" if request.get("stream") else "message"
        choice = {"index": 0, field: {"role": "assistant", "content": "ok"}, "finish_reason": "stop"}
        usage = USAGE
        if text == "long input":
            usage = {**USAGE, "prompt_tokens": 30_000}
            time.sleep(0.5)
        body = json.dumps({"choices": [choice], "usage": usage})
        if request.get("stream"):
            return self.respond(f"data: {body}\n\ndata: [DONE]\n\n", "text/event-stream")
        return self.respond(body)

    def respond(self, text, media_type="application/json"):
        self.send_response(200)
        self.send_header("Content-Type", media_type)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_):
        pass

"""Uses a worker queue and MCP once each, so that their series exist."""

import json
import urllib.request
from collections.abc import Callable
from typing import Any

# Sends a path, a body, headers and a method to the cluster, and returns the response's text.
Request = Callable[..., str]


def submit(request: Request, task_type: str, wait_seconds: int) -> Any:
    headers = {"Idempotency-Key": task_type, "Prefer": f"wait={wait_seconds}"}
    return json.loads(request("/api/v1/tasks", {"title": "Observed", "task_type": task_type}, headers))


def run_worker_step(request: Request) -> None:
    request("/api/v1/agents", {"name": "outside", "queue": "observed"})
    task = submit(request, "outside", wait_seconds=0)
    request(f"/api/v1/tasks/{task['task_id']}/move", {"version": "v1", "force": True})
    request("/api/v1/queues/observed/deployment", {"version": "v1", "force": True}, method="PUT")
    claim = {"queues": ["observed"], "worker": "check", "lease_seconds": 600, "version": "v1"}
    lease = json.loads(request("/api/v1/work/claim", claim, {"Prefer": "wait=30"}))["jobs"][0]["lease"]
    request("/api/v1/work/checkpoint", {"lease": lease, "name": "first", "value": 1})
    line = {"number": 1, "at": 0, "level": "WARNING", "logger": "check", "message": "diverged", "divergence": True}
    request("/api/v1/work/complete", {"lease": lease, "result": 1, "lines": [line]})


def call_mcp_tool(request: Request, url: str, authorization: dict[str, str], simulator_url: str) -> None:
    """An agent calls the cluster's own /mcp, which counts on both the client's and the server's side."""
    request("/api/v1/mcp/servers", {"name": "amas", "url": f"{url}/mcp", "headers": authorization})
    request("/api/v1/mcp/servers/amas/tools/list_agents", {"policy": "read_only"}, method="PATCH")
    agent = {"name": "lister", "prompt": "List the agents.", "tools": ["amas/list_agents"], "task_types": ["lister"]}
    request("/api/v1/agents", agent | {"model": "openai"})
    script = json.dumps({"replies": [{"tool": "amas__list_agents", "arguments": {}}, {"text": "Listed."}]})
    control = urllib.request.Request(f"{simulator_url}/control/openai", script.encode(), method="PUT")
    urllib.request.urlopen(control, timeout=60).close()
    submit(request, "lister", wait_seconds=30)

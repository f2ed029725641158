"""The cluster as its users see it. All that it returns is kept, to be searched for credentials."""

import contextlib
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import httpx2
from harness import FINISHED, Cluster, eventually, is_listening, running_server, unique
from harness.provider import Provider, Script, Turn
from sdk_server import SDKServer


@contextlib.contextmanager
def listening(port: int, *command: object) -> Iterator[str]:
    """Runs an MCP server whose last argument is its port, and yields its URL."""
    with running_server([*map(str, command), str(port)], lambda: is_listening(port)):
        yield f"http://localhost:{port}/mcp"


@dataclass
class Run:
    amas: "Amas"
    task_id: str
    script: Script

    def read(self, path: str = "") -> dict:
        return self.amas.api("GET", f"/tasks/{self.task_id}{path}?consistency=strong")

    def ended(self, expected: str = "completed") -> dict:
        task = eventually(lambda: (task := self.read())["status"] in FINISHED and task, "the task to end")
        assert task["status"] == expected, task["error_details"]
        return task

    def approval(self) -> dict:
        """Waits for the step to request an approval."""
        statuses = {"waiting_approval", *FINISHED}
        progress = eventually(lambda: (read := self.read("/progress"))["status"] in statuses and read, "an approval")
        assert progress["status"] == "waiting_approval", self.read()
        return progress["steps"][0]["approval"]

    def decide(self, decision: str, request: str, status: int = 202) -> None:
        self.amas.api("POST", f"/tasks/{self.task_id}/{decision}", {"request": request}, status)


class Amas:
    def __init__(self, cluster: Cluster, provider: Provider, http: httpx2.Client) -> None:
        self.cluster, self.provider, self.http = cluster, provider, http
        self.outputs: list[str] = []

    def api(self, method: str, path: str, body: object = None, status: int = 0, token: str = "") -> Any:
        """Expects `status`, or success. A read is repeated while the cluster elects a leader."""
        headers = {"Authorization": f"Bearer {token or self.cluster.key}"}

        def send() -> httpx2.Response | None:
            response = self.http.request(method, f"{self.cluster.url}/api/v1{path}", json=body, headers=headers)
            return None if method == "GET" and response.status_code == 503 else response

        response = eventually(send, f"{method} {path}")
        self.outputs.append(response.text)
        assert response.status_code == status if status else response.is_success, f"{method} {path}: {response.text}"
        return response.json() if response.content else None

    def register(self, server: SDKServer | str, policy: str = "", **fields: object) -> str:
        """Returns the server's name. `policy` is set for all its tools."""
        url = server if isinstance(server, str) else server.url
        name = self.api("POST", "/mcp/servers", {"name": unique("s"), "url": url, **fields})["name"]
        for tool in self.tools(name) if policy else []:
            self.change(name, tool, policy=policy)
        return name

    def tools(self, server: str) -> dict[str, dict]:
        return {tool["name"]: tool for tool in self.api("GET", f"/mcp/servers/{server}")["tools"]}

    def change(self, server: str, tool: str, status: int = 200, **fields: str) -> None:
        self.api("PATCH", f"/mcp/servers/{server}/tools/{tool}", fields, status)

    def agent(self, tools: list[str], script: Script, **fields: object) -> str:
        """Returns the agent's ID, which is also its task type."""
        name = unique("agent_")
        self.provider.scripts[name] = script
        self.api("POST", "/agents", {"name": name, "prompt": name, "task_types": [name], "tools": tools, **fields})
        return name

    def submit(self, agent: str, **fields: object) -> Run:
        task = self.api("POST", "/tasks", {"title": "Use the tools", "task_type": agent, **fields})
        return Run(self, task["task_id"], self.provider.scripts[agent])

    def run(self, server: str, *turns: Turn, **fields: object) -> Run:
        """Starts an agent with all tools of a server. Its model follows `turns` and then says "Done."."""
        return self.submit(self.agent([f"{server}/*"], Script([*turns, "Done."])), **fields)

"""The API of a node or a cluster."""

import uuid
from abc import ABC, abstractmethod
from typing import Any

from .transport import Reply, send
from .waiting import eventually

PASSWORD: str = "sample-password-1234"
FINISHED: set[str] = {"completed", "failed", "cancelled"}


def unique(prefix: str) -> str:
    return f"{prefix}{uuid.uuid4().hex[:8]}"


class Endpoint(ABC):
    def __init__(self, port: int) -> None:
        self.port: int = port
        self.url: str = f"http://127.0.0.1:{port}"

    @property
    @abstractmethod
    def key(self) -> str:
        """The operator's API key."""

    def send(
        self,
        method: str,
        path: str,
        body: object = None,
        token: str | None = None,
        headers: dict[str, str] | None = None,
        url: str | None = None,
    ) -> Reply:
        """Sends an authenticated request for any path. `url` addresses one node of a cluster."""
        headers = {"Authorization": f"Bearer {token or self.key}", **(headers or {})}
        return send(method, f"{url or self.url}{path}", body, headers)

    def api(self, method: str, path: str, body: object = None, token: str | None = None) -> Any:
        """Returns the JSON of a successful response. The path is relative to /api/v1."""
        headers = {"Idempotency-Key": uuid.uuid4().hex} if (method, path) == ("POST", "/tasks") else {}
        return self.send(method, f"/api/v1{path}", body, token, headers).require_success(f"{method} {path}").json

    def token(self, name: str, password: str = PASSWORD) -> str:
        return str(self.api("POST", "/auth/login", {"name": name, "password": password})["access_token"])

    def create_user(self, name: str, role: str, **fields: str) -> None:
        self.api("POST", "/users", {"name": name, "roles": [role], "password": PASSWORD, **fields})

    def submit(self, title: str, token: str | None = None, **fields: object) -> str:
        task = {"title": title, "task_type": "code_analysis", **fields}
        if "target" not in task and "parameters" not in task:
            task["target"] = "Sources/Base/TextEncoding"
        return str(self.api("POST", "/tasks", task, token)["task_id"])

    def wait_for(self, task_id: str, statuses: set[str] = FINISHED) -> Any:
        def read() -> Any:
            task = self.api("GET", f"/tasks/{task_id}?consistency=strong")
            return task if task["status"] in statuses else None

        return eventually(read, f"{task_id} to be {' or '.join(statuses)}")

    def leader(self) -> str:
        return str(eventually(lambda: self.api("GET", "/cluster")["leader"], "a leader"))

"""A real three-node cluster behind HAProxy, for the dashboard's tests, benchmark and screenshots."""

import contextlib
import json
import os
import random
import socket
import subprocess
import tempfile
import time
import urllib.error
import urllib.request
import uuid
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, TypeVar

PROJECT: Path = Path(__file__).resolve().parents[3]
PASSWORD: str = "sample-password-1234"
FINISHED: set[str] = {"completed", "failed", "cancelled"}
Value = TypeVar("Value")


def eventually(read: Callable[[], Value | None], what: str) -> Value:
    """Returns the first truthy result. The timeout only turns a hang into a failure."""
    end = time.monotonic() + 60
    while not (value := read()):
        if time.monotonic() > end:
            raise TimeoutError(f"timed out waiting for {what}")
        time.sleep(0.05)
    return value


def request(method: str, url: str, body: object = None, headers: dict[str, str] | None = None) -> Any:
    data = None if body is None else json.dumps(body).encode()
    sent = urllib.request.Request(url, data, {"Content-Type": "application/json", **(headers or {})}, method=method)
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(sent, timeout=60) as response:
            return json.loads(response.read() or "null")
    except urllib.error.HTTPError as error:
        raise RuntimeError(f"{method} {url}: {error.code} {error.read().decode()}") from None


def free_port_range() -> int:
    """The first of 100 free ports below the ephemeral range."""
    for first in random.sample(range(20000, 32000, 100), 120):
        with contextlib.suppress(OSError):
            for port in range(first, first + 100):
                socket.create_server(("127.0.0.1", port)).close()
            return first
    raise RuntimeError("no 100 consecutive ports are free")


class Cluster:
    def __init__(self, amas: Path, directory: Path, port: int, environment: dict[str, str]) -> None:
        self.amas: Path = amas
        self.data: Path = directory / "cluster"
        self.port: int = port
        self.url: str = f"http://127.0.0.1:{port}"
        self.simulator_url: str = f"http://127.0.0.1:{port + 80}"
        self.environment: dict[str, str] = environment

    @property
    def key(self) -> str:
        return (self.data / "api-key").read_text().strip()

    def script(self, name: str, *arguments: str) -> None:
        command = [str(PROJECT / "cluster" / name), *arguments, "--data", str(self.data)]
        result = subprocess.run(command, env=self.environment, capture_output=True, text=True)
        if result.returncode != 0:
            raise RuntimeError(f"{' '.join(command)} failed:\n{result.stderr}")

    def up(self) -> None:
        """Starts whatever is not running."""
        self.script("up", "--amas", str(self.amas), "--port", str(self.port), "--no-demo")

    def api(self, method: str, path: str, body: object = None, token: str | None = None) -> Any:
        headers = {"Authorization": f"Bearer {token or self.key}"}
        if (method, path) == ("POST", "/tasks"):
            headers["Idempotency-Key"] = uuid.uuid4().hex
        return request(method, f"{self.url}/api/v1{path}", body, headers)

    def token(self, name: str) -> str:
        return str(self.api("POST", "/auth/login", {"name": name, "password": PASSWORD})["access_token"])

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

    def simulate(self, provider: str, **behaviour: object) -> None:
        """Sets a provider's behaviour and resets its counters; see provider-sim --help."""
        request("DELETE", f"{self.simulator_url}/control/{provider}")
        request("PUT", f"{self.simulator_url}/control/{provider}", behaviour)

    def start_on_leader(self, title: str, **fields: object) -> tuple[str, str]:
        """Starts a task whose model call hangs, and makes its node the leader. Returns the task and the node."""
        self.simulate("groq", faults=[{"kind": "hang", "first": 1}])
        task_id = self.submit(title, None, **fields)
        eventually(lambda: request("GET", f"{self.simulator_url}/control/groq")["calls"], "the model call")
        node = str(self.api("GET", f"/tasks/{task_id}?consistency=strong")["execution_metadata"]["node"])
        if self.api("GET", "/cluster")["leader"] != node:
            self.api("POST", "/cluster/transfer-leadership", {"member_id": int(node.removeprefix("node"))})
        eventually(lambda: self.api("GET", "/cluster")["leader"] == node, f"{node} to lead")
        return task_id, node


@contextlib.contextmanager
def running_cluster(amas: Path, simulator: Path | None, port: int, **settings: str) -> Iterator[Cluster]:
    """Uses 100 ports. With a simulator, the providers groq and openai are configured and point at it."""
    with contextlib.ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="amas-dashboard-")))
        (directory / "password").write_text(PASSWORD)
        inherited = {name: value for name, value in os.environ.items() if not name.startswith("AMAS_")}
        environment = {**inherited, "AMAS_ADMIN_PASSWORD_FILE": str(directory / "password"), **settings}
        cluster = Cluster(amas, directory, port, environment)
        if simulator:
            process = stack.enter_context(subprocess.Popen([simulator, f"--port={port + 80}"], stdout=subprocess.PIPE))
            stack.callback(process.terminate)
            paths = {"groq": "groq/openai/v1", "openai": "openai/v1"}
            environment["SIMULATOR_KEY"] = "sk-simulator"
            environment["AMAS_ROUTER_HEDGE_PERCENT"] = "0"
            environment["AMAS_PROVIDERS"] = "\n".join(
                f'- {{id: {name}, base_url: "{cluster.simulator_url}/{path}", api_key_env: SIMULATOR_KEY}}'
                for name, path in paths.items()
            )
        # PostgreSQL runs as another user if this process is root.
        directory.chmod(0o711)
        stack.callback(cluster.script, "down", "--purge")
        cluster.up()
        eventually(lambda: cluster.api("GET", "/users")["users"], "the first user")
        yield cluster

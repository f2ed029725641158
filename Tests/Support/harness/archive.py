"""What the cache drill and the cache and query benchmarks share: a small HTTP client, and archived tasks."""

import contextlib
import json
import re
import socket
import time
import uuid
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from .cluster import Cluster
from .waiting import eventually

NODES: tuple[int, ...] = (1, 2, 3)
TASK: dict[str, Any] = {
    "title": "Archived",
    "task_type": "code_analysis",
    "parameters": {"code": "def twice(x):\n    return eval(x) * 2\n"},
}


@dataclass
class Reply:
    status: int
    headers: dict[str, str]
    body: bytes

    @property
    def json(self) -> Any:
        return json.loads(self.body)

    @property
    def level(self) -> str | None:
        """memory, redis or miss; None for a task that is still in the replicated state."""
        return self.headers.get("x-amas-cache")


class Connection:
    """A keep-alive connection to one node. It never retries, and costs less time per request than http.client."""

    def __init__(self, cluster: Cluster, node: int) -> None:
        self.key: str = cluster.key
        self.socket: socket.socket = socket.create_connection(("127.0.0.1", cluster.port + node), timeout=60)
        self.stream = self.socket.makefile("rb")

    def close(self) -> None:
        self.stream.close()
        self.socket.close()

    def send(self, method: str, path: str, body: object = None, headers: dict[str, str] | None = None) -> Reply:
        data = b"" if body is None else json.dumps(body).encode()
        fields = {"Host": "127.0.0.1", "Authorization": f"Bearer {self.key}"}
        if method != "GET":
            fields |= {"Content-Type": "application/json", "Content-Length": str(len(data))}
        head = "".join(f"{name}: {value}\r\n" for name, value in (fields | (headers or {})).items())
        self.socket.sendall(f"{method} {path} HTTP/1.1\r\n{head}\r\n".encode() + data)
        if not (status := self.stream.readline()):
            raise ConnectionError("the node closed the connection")
        received: dict[str, str] = {}
        while line := self.stream.readline().strip():
            name, _, value = line.decode().partition(":")
            received[name.lower()] = value.strip()
        return Reply(int(status.split()[1]), received, self.stream.read(int(received.get("content-length", 0))))

    def read_task(self, task_id: str, headers: dict[str, str] | None = None) -> Reply:
        return self.send("GET", f"/api/v1/tasks/{task_id}?consistency=strong", None, headers)

    def run_task(self) -> str:
        """Submits a task and waits until it has finished."""
        reply = self.send("POST", "/api/v1/tasks", TASK, {"Idempotency-Key": uuid.uuid4().hex, "Prefer": "wait=30"})
        if reply.status != 201:
            raise RuntimeError(f"a submission failed: {reply}")
        return str(reply.json["task_id"])

    def metric(self, name: str, *labels: str) -> float:
        """The sum of the series that have all these labels, such as `level="redis"`."""
        series = re.findall(rf"^{name}(\{{.*\}})? (\S+)", self.send("GET", "/metrics").body.decode(), re.M)
        if not series:
            raise RuntimeError(f"the node does not export {name}")
        return sum(float(value) for found, value in series if all(label in found for label in labels))


@contextlib.contextmanager
def connections(cluster: Cluster) -> Iterator[list[Connection]]:
    """One connection to each node."""
    with contextlib.ExitStack() as stack:
        yield [
            stack.enter_context(contextlib.closing(Connection(cluster, node))) for node in NODES[: len(cluster.nodes)]
        ]


def settle(cluster: Cluster) -> None:
    """Waits for the background work on rows that were stored by SQL, which would slow a measurement."""
    for table in cluster.psql("-c", "VALUES (to_regclass('rollup_changes')), (to_regclass('trend_changes'))").split():
        while cluster.psql("-c", f"SELECT 1 FROM {table} LIMIT 1"):
            time.sleep(2)
    cluster.psql("-c", "VACUUM ANALYZE", "-c", "CHECKPOINT")


def archive_early(cluster: Cluster) -> None:
    """From now on a finished task leaves the replicated state with the first log entry after PostgreSQL has it."""
    cluster.api("PATCH", "/cluster/settings", {"retained_limit_bytes": 1})


def await_archived(cluster: Cluster, nodes: list[Connection], task_id: str) -> None:
    def is_archived() -> bool:
        if nodes[0].read_task(task_id).level:
            return True
        # An idle cluster writes no entry by itself.
        archive_early(cluster)
        return False

    eventually(is_archived, f"{task_id} to be archived")


def await_redis(nodes: list[Connection], is_connected: bool = True) -> None:
    eventually(
        lambda: all(node.metric("amas_cache_redis_breaker_open") == (not is_connected) for node in nodes),
        f"every node's Redis breaker to {'close' if is_connected else 'open'}",
    )

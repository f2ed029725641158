"""The operations whose cost is counted, and the clients that repeat them."""

import contextlib
import os
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from harness import Cluster, Failure, running_server
from harness.archive import Connection
from small_task import TASK

# Clients call a follower, as two thirds of those behind a load balancer do.
CLIENT_NODE: int = 1
LEADER_NODE: int = 2


@dataclass
class Operation:
    name: str
    path: str
    body: dict[str, object]
    # Text that every response must contain.
    expected: bytes
    # By how much one operation increases these metrics. Any other amount means that work was repeated or skipped.
    increments: dict[str, int]


SMALL_TASK: Operation = Operation(
    name="task",
    path="/api/v1/tasks",
    body=TASK,
    expected=b'"status":"completed"',
    increments={"amas_task_starts_total": 1, "amas_agent_tool_runs_total": 1},
)
WORKER_TASK: Operation = Operation(
    name="worker_task",
    path="/api/v1/tasks",
    body={"title": "Three steps", "task_type": "three_steps", "parameters": {"number": 0}},
    expected=b'"data":3',
    increments={"amas_worker_checkpoints_total": 3, "amas_worker_leases_expired_total": 0},
)
MODEL_CALL: Operation = Operation(
    name="model_call",
    path="/v1/chat/completions",
    body={"model": "auto", "messages": [{"role": "user", "content": "Which member may fail?"}]},
    expected=b'"choices"',
    increments={"amas_ai_provider_calls_total": 1},
)


@contextlib.contextmanager
def connected_clients(cluster: Cluster, count: int) -> Iterator[list[Connection]]:
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(contextlib.closing(Connection(cluster, CLIENT_NODE))) for _ in range(count)]


def repeat(operation: Operation, count: int, clients: list[Connection]) -> None:
    """Each client waits for a result before it sends its next request."""

    def run_client(number: int) -> None:
        for _ in range(number, count, len(clients)):
            reply = clients[number].send("POST", operation.path, operation.body, {"Prefer": "wait=30"})
            if reply.status >= 300 or operation.expected not in reply.body:
                raise Failure(f"{operation.name} returned {reply.status}: {reply.body[:1_000]!r}")

    with ThreadPoolExecutor(len(clients)) as pool:
        list(pool.map(run_client, range(len(clients))))


@contextlib.contextmanager
def running_worker(cluster: Cluster) -> Iterator[None]:
    """Runs the worker of `bench workers`, so that the counts include the calls of the Python package."""
    cluster.api("POST", "/agents", {"name": "three_steps", "queue": "bench", "task_types": ["three_steps"]})
    command = [sys.executable, "-B", str(Path(__file__).parents[1] / "workers/with_amas.py"), "worker"]
    settings = {"AMAS_URL": cluster.node_url(f"node{CLIENT_NODE}"), "AMAS_TOKEN": cluster.key, "no_proxy": "127.0.0.1"}
    with running_server(command, lambda: cluster.api("GET", "/workers")["workers"], env=os.environ | settings):
        yield

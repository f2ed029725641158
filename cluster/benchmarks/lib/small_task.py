"""The task of `bench tasks`, and what the capacity benchmarks read of a cluster."""

import json
import os
import subprocess
from pathlib import Path

from harness import Cluster

NODES: tuple[int, ...] = (1, 2, 3)
CODE: str = """// What the things in the basket cost.
func total(_ items: [Item]) -> Int {
    // TODO: discounts
    var sum = 0
    for item in items {
        // FIXME: many expensive things overflow
        sum += item.price * item.count
    }
    return sum
}"""
TASK: dict[str, object] = {"title": "Notes for later", "task_type": "notes", "parameters": {"code": CODE}}


def create_agent(cluster: Cluster) -> None:
    agent = {"name": "Notes for later", "prompt": "What is left?", "tools": ["markers"], "task_types": ["notes"]}
    cluster.api("POST", "/agents", agent)


def throughput(cluster: Cluster, seconds: int) -> float:
    """Tasks per second for 64 clients of the first node that wait for their results."""
    url = f"http://127.0.0.1:{cluster.port + 1}/api/v1/tasks"
    command = ["wrk", "-t1", "-c64", f"-d{seconds}s", "--timeout", "30s", "-s", str(Path(__file__).parent / "post.lua")]
    output = subprocess.check_output([*command, url, "--", cluster.key, json.dumps(TASK), '"status":"completed"'])
    return float(output.rpartition(b"measured ")[2].split()[0])


def submit_batches(cluster: Cluster, count: int, size: int) -> None:
    for start in range(0, count, size):
        reply = cluster.api("POST", "/tasks/batch", {"tasks": [TASK] * min(size, count - start)})
        if reply["failed"]:
            raise RuntimeError(
                f"a task was rejected: {next(task['error'] for task in reply['tasks'] if task['error'])}"
            )


def metric(cluster: Cluster, name: str, label: str = "", node: int = 1) -> float:
    """The sum of the series that have this label."""
    reply = cluster.send("GET", "/metrics", url=cluster.node_url(f"node{node}"))
    lines = reply.require_success("GET /metrics").text.splitlines()
    return sum(
        float(line.split()[-1]) for line in lines if line.startswith((f"{name}{{", f"{name} ")) and label in line
    )


def finished(cluster: Cluster, status: str = "completed") -> float:
    return sum(metric(cluster, "amas_task_executions_total", f'status="{status}"', node) for node in NODES)


def node_usage(cluster: Cluster) -> tuple[float, float]:
    """Resident bytes and CPU seconds of all nodes together."""
    resident, ticks = 0, 0
    for node in NODES:
        pid = cluster.pid(f"node{node}")
        fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
        resident, ticks = resident + int(fields[21]), ticks + int(fields[11]) + int(fields[12])
    return resident * os.sysconf("SC_PAGE_SIZE"), ticks / os.sysconf("SC_CLK_TCK")

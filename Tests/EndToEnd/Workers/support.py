"""What the tests ask of the cluster beyond the package."""

import asyncio
import contextlib
import os
import signal
from collections.abc import Iterator

import amas
from harness import PASSWORD, Cluster, Failure, eventually, request, unique

# Only turns a hang into a failure.
TIMEOUT = 60


def node_urls(cluster: Cluster, first: str = "node1") -> str:
    return ",".join(cluster.node_url(node) for node in sorted(cluster.nodes, key=lambda node: node != first))


def progress(cluster: Cluster, task_id: str) -> dict:
    return cluster.api("GET", f"/tasks/{task_id}/progress?consistency=strong")


def awaited_approval(cluster: Cluster, task_id: str) -> dict:
    def read() -> list[dict]:
        approvals = [step["approval"] for step in progress(cluster, task_id)["steps"]]
        return [approval for approval in approvals if approval and approval["state"] == "awaited"]

    return eventually(read, "an approval request")[0]


def approve_until_finished(client: amas.Client, task_id: str) -> amas.Task:
    def poll() -> amas.Task | None:
        task = client.get(task_id)
        if task.status == "waiting_approval":
            client.approve(task_id)
        return task if task.finished else None

    return eventually(poll, f"{task_id} to finish", TIMEOUT)


def fail_once(ctx: amas.Context) -> None:
    if ctx.attempt == 1:
        raise amas.RetryLater("once", seconds=0)


def create_agent(cluster: Cluster, name: str, queue: str, **definition: object) -> None:
    cluster.api("POST", "/agents", {"agent_id": name, "name": name, "queue": queue, **definition})


def await_agent(cluster, name):
    """The worker creates it."""
    path = "/queues?limit=1000"
    eventually(lambda: any(name in queue["agents"] for queue in cluster.api("GET", path)["queues"]), name)


def admin_token(cluster: Cluster) -> str:
    """Keys belong to users. A token expires before the full suite ends, so each call logs in."""
    login = {"name": "admin", "password": PASSWORD}
    return request("POST", f"{cluster.node_url('node1')}/api/v1/auth/login", login)["access_token"]


def worker_key(cluster: Cluster, queue: str) -> dict:
    return cluster.api("POST", "/auth/api-keys", {"title": unique("key_"), "queues": [queue]}, admin_token(cluster))


def claim(cluster: Cluster, queue: str, lease_seconds: int) -> dict:
    """Leases a step, and sends no heartbeats."""
    body = {"queues": [queue], "worker": unique("silent_"), "lease_seconds": lease_seconds}
    headers = {"Authorization": f"Bearer {cluster.key}", "Prefer": "wait=2"}
    return eventually(lambda: request("POST", f"{cluster.url}/api/v1/work/claim", body, headers), "a job")["jobs"][0]


def provider_calls(cluster: Cluster) -> int:
    return request("GET", f"{cluster.simulator_url}/control/groq")["calls"]


@contextlib.contextmanager
def node_fault(cluster: Cluster, node: str, fault: str) -> Iterator[None]:
    """Kills or pauses a node for the duration of the block."""
    pid = cluster.pid(node)
    if fault == "kill":
        cluster.script("kill", node, "KILL")
    else:
        os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        if fault == "kill":
            cluster.script("start", node)
        else:
            os.kill(pid, signal.SIGCONT)

    def is_ready() -> bool:
        status = cluster.send("GET", "/api/v1/cluster", url=cluster.node_url(node)).require_success(node).json
        return status["ready"] and all(member["status"] == "available" for member in status["members"])

    eventually(is_ready, f"{node} to be ready", ignoring=(Failure, ValueError))


@contextlib.contextmanager
def worker_fault(fleet, pid, fault):
    process = fleet.processes[pid]
    process.send_signal(signal.SIGKILL if fault == "kill" else signal.SIGSTOP)
    yield
    if fault == "kill":
        fleet.start()
    else:
        process.send_signal(signal.SIGCONT)


def show(capsys, text):
    with capsys.disabled():
        print(f"\n{text}")


async def echo(value, seconds=0):
    await asyncio.sleep(seconds)
    return value


def suppress_interruption(callback, value):
    with contextlib.suppress(amas.Interrupted):
        callback(value)

"""Tasks store 100 KB of incompressible checkpoints each, and then wait for a message."""

import base64
import os
import signal
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from harness import NODES, Cluster, Failure, eventually, log, print_figure, running_cluster
from options import arguments
from small_task import metric

HISTORY_BYTES = 100_000
AGENT = "historian"
CLIENTS = 8
CHECKPOINTS_PER_FLUSH = 25
WAKES = 21
# Longer than the timeout, so that a lost lease fails the run.
LEASE_SECONDS = 600
TIMEOUT_SECONDS = 300
# A lone user is refused once this share of either budget is used.
REFUSAL_SHARE = 0.8
BUDGETS = ("amas_admission_used_ratio", "amas_history_budget_used_ratio")


def claim(cluster: Cluster) -> Any:
    body = {"queues": [AGENT], "worker": "bench", "lease_seconds": LEASE_SECONDS, "protocol": 2}

    def attempt() -> Any:
        reply = cluster.send("POST", "/api/v1/work/claim", body, headers={"Prefer": "wait=5"})
        return reply.require_success("claim").status == 200 and reply.json["jobs"][0]

    return eventually(attempt, "a job", TIMEOUT_SECONDS)


def store(cluster: Cluster, calls: list[dict[str, str]]) -> None:
    operations = [{"checkpoint": call} for call in calls]
    results = cluster.api("POST", "/work/flush", {"operations": operations})["results"]
    for call, result in zip(calls, results, strict=True):
        # The checkpoints of a braked user go one at a time.
        if result["status"] != 200:
            cluster.api("POST", "/work/checkpoint", call)


def add_task(cluster: Cluster, checkpoints: int) -> str:
    cluster.api("POST", "/tasks", {"title": "Support chat", "task_type": AGENT})
    job = claim(cluster)
    lease = {"lease": job["lease"]}
    values = [base64.b64encode(os.urandom(HISTORY_BYTES // checkpoints * 3 // 4)) for _ in range(checkpoints)]
    calls = [{**lease, "name": f"turn#{number}", "value": value.decode()} for number, value in enumerate(values)]
    for start in range(0, checkpoints, CHECKPOINTS_PER_FLUSH):
        store(cluster, calls[start : start + CHECKPOINTS_PER_FLUSH])
    cluster.api("POST", "/work/wait", {**lease, "name": "next", "topics": ["user"]})
    cluster.api("POST", "/work/complete", {**lease, "wait": ["next"]})
    return str(job["task_id"])


def add_tasks(cluster: Cluster, count: int, checkpoints: int) -> list[str]:
    log(f"▸ {count} tasks with {checkpoints} checkpoints")
    with ThreadPoolExecutor(CLIENTS) as pool:
        return list(pool.map(lambda _: add_task(cluster, checkpoints), range(count)))


def memory(cluster: Cluster, tasks: int, seconds: int) -> float:
    """The RssAnon of the average node in KB, after an idle time."""
    time.sleep(seconds)
    eventually(lambda: metric(cluster, "amas_history_folded_tasks") == tasks, "the folds", TIMEOUT_SECONDS)
    reports = [Path(f"/proc/{cluster.pid(node)}/status").read_text() for node in NODES]
    return statistics.mean(int(report.partition("RssAnon:")[2].split()[0]) for report in reports) * 1.024


def time_restart(cluster: Cluster) -> float:
    """The seconds from the start of a killed follower's new process to its first linearizable read."""
    node = next(name for name in NODES if name != cluster.leader())
    cluster.stop(node, signal.SIGKILL)

    def is_serving() -> bool:
        return (
            cluster.send("GET", "/api/v1/cluster/settings?consistency=strong", url=cluster.node_url(node)).status == 200
        )

    with ThreadPoolExecutor(1) as pool:
        started = pool.submit(cluster.up)
        eventually(is_serving, "the restart", TIMEOUT_SECONDS, interval=0.02, ignoring=(OSError, Failure))
        seconds = time.time() - (cluster.data / "nodes" / node / "pid").stat().st_mtime
        started.result()
    return seconds


def time_wake(cluster: Cluster, task_id: str, checkpoints: int) -> float:
    """The milliseconds from a message until a worker has the task's checkpoints."""
    start = time.perf_counter()
    cluster.api("POST", f"/tasks/{task_id}/messages", {"topic": "user", "value": "hello"})
    listed = cluster.api("POST", "/work/checkpoints", {"lease": claim(cluster)["lease"]})["checkpoints"]
    if sum(row["name"].startswith("turn#") for row in listed) != checkpoints:
        raise Failure(f"{task_id} has lost checkpoints")
    return 1_000 * (time.perf_counter() - start)


def main() -> None:
    options = arguments("tasks", "checkpoints", "seconds").parse_args()
    name = f"histories_of_{options.checkpoints}"
    with running_cluster(options.amas, None, options.port) as cluster:
        cluster.api("POST", "/agents", {"name": AGENT, "queue": AGENT})
        empty = memory(cluster, 0, 0)
        first = add_tasks(cluster, options.tasks // 2, options.checkpoints)
        half = memory(cluster, len(first), options.seconds)
        second = add_tasks(cluster, options.tasks - len(first), options.checkpoints)
        full = memory(cluster, options.tasks, options.seconds)
        print_figure(f"{name}_waiting", options.tasks, "tasks")
        print_figure(f"{name}_memory_per_task", (full - empty) / options.tasks, "KB")
        print_figure(f"{name}_memory_per_further_task", (full - half) / len(second), "KB")
        print_figure(f"{name}_disk_per_task", metric(cluster, "amas_history_folded_bytes") / options.tasks / 1e3, "KB")
        used = max(metric(cluster, budget) for budget in BUDGETS)
        print_figure(f"{name}_extrapolated_capacity", options.tasks * REFUSAL_SHARE // used, "tasks")
        print_figure(f"{name}_restart", time_restart(cluster), "s")
        wakes = [time_wake(cluster, task_id, options.checkpoints) for task_id in (first + second)[:WAKES]]
        print_figure(f"{name}_wake", statistics.median(wakes), "ms")


main()

"""Measures reads of tasks and statistics at two database sizes. Prints one JSON object per result."""

import random
import statistics
import time
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from pathlib import Path

from harness import Cluster, log, print_figure, running_cluster
from harness.archive import Connection, archive_early, await_archived, connections, settle
from options import arguments

WARM_UP: int = 10
REQUESTS: int = 100
generator: random.Random = random.Random(1)


def ago(days: float) -> str:
    """A time up to a day earlier, so that no range repeats or starts at a bucket's boundary."""
    return (datetime.now(UTC) - timedelta(days=days + generator.random())).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def paths(tasks: int) -> dict[str, Callable[[], str]]:
    pick = generator.randrange
    page = "/tasks?limit=20"
    return {
        "get": lambda: f"/tasks/task_{pick(tasks) + 1:026}",
        "list": lambda: page,
        "list_status_counts": lambda: f"{page}&counts=true",
        "list_by_status": lambda: f"{page}&status={generator.choice(['completed', 'failed', 'cancelled', 'pending'])}",
        "list_by_type": lambda: f"{page}&task_type=type{pick(12)}",
        "list_by_agent": lambda: f"{page}&agent=agent{pick(12)}",
        "list_by_creator": lambda: f"{page}&created_by=user{pick(200)}",
        "list_by_priority": lambda: f"{page}&priority={pick(10) + 1}",
        "list_by_time": lambda: f"{page}&created_after={ago(pick(30, 60))}&created_before={ago(pick(30))}",
        "list_by_three_filters": lambda: f"{page}&status=failed&task_type=type{pick(12)}&created_by=user{pick(200)}",
        "list_by_creator_and_time": lambda: f"{page}&created_by=user{pick(200)}&created_after={ago(pick(60))}",
        "search_any_word": lambda: f"{page}&q=w{pick(4999) + 1}x",
        "search_frequent_word": lambda: f"{page}&q={generator.choice(['report', 'scana', 'checkb', 'w1x', 'w2x'])}",
        "search_frequent_and_any_word": lambda: f"{page}&q=report+w{pick(4999) + 1}x",
        "search_two_frequent_words": lambda: f"{page}&q=report+scan{chr(97 + pick(12))}",
        "analytics_tasks": lambda: f"/analytics/tasks?from={ago(30)}",
        "analytics_tasks_hourly": lambda: f"/analytics/tasks?bucket=hour&from={ago(6)}",
        "analytics_tasks_by_type": lambda: f"/analytics/tasks?from={ago(30)}&task_type=type{pick(12)}",
        "analytics_agents": lambda: f"/analytics/agents?from={ago(30)}",
        "graph_collaboration": lambda: f"/analytics/graph/collaboration?from={ago(30)}",
    }


def store(cluster: Cluster, original: str, first: int, last: int) -> None:
    log(f"▸ storing tasks {first} to {last}")
    variables = [f"--set={name}={value}" for name, value in (("original", original), ("first", first), ("last", last))]
    cluster.psql(*variables, "--single-transaction", "--file", str(Path(__file__).with_name("seed.sql")))
    log("▸ waiting for the leader to update the rollups")
    settle(cluster)


def measure(node: Connection, tasks: int) -> None:
    if (total := node.send("GET", "/api/v1/tasks?limit=1").json["total"]) != tasks + 1:
        raise RuntimeError(f"the list has {total} tasks instead of {tasks + 1}")
    for name, path in paths(tasks).items():
        times: list[float] = []
        while len(times) < WARM_UP + REQUESTS:
            target = "/api/v1" + path()
            start = time.perf_counter()
            reply = node.send("GET", target)
            elapsed = time.perf_counter() - start
            if reply.status != 200 or reply.json.get("partial"):
                raise RuntimeError(f"{target} failed: {reply}")
            if reply.level in (None, "miss"):
                times.append(elapsed * 1000)
        p95 = statistics.quantiles(times[WARM_UP:], n=20, method="inclusive")[-1]
        print_figure(f"queries_{name}_{tasks}_p95", p95, "ms")


def main() -> None:
    options = arguments("tasks").parse_args()
    with running_cluster(options.amas, None, options.port) as cluster:
        archive_early(cluster)
        with connections(cluster) as nodes:
            original = nodes[0].run_task()
            await_archived(cluster, nodes, original)
        stored = 0
        for tasks in options.tasks // 10, options.tasks:
            store(cluster, original, stored + 1, tasks)
            stored = tasks
            with connections(cluster) as nodes:
                measure(nodes[0], tasks)


main()

"""Measures the queries of trends on a large database. Prints one JSON object per result."""

import contextlib
import statistics
import time
from datetime import UTC, datetime, timedelta
from pathlib import Path

from harness import Cluster, log, print_figure, running_cluster
from harness.archive import Connection, settle
from options import arguments

AGENTS: int = 12
WARM_UP: int = 10
REQUESTS: int = 60


def trends(bucket: str, split: str, **age: int) -> str:
    start = datetime.now(UTC) - timedelta(**age)
    return f"/agents/agent0/trends?bucket={bucket}&split={split}&from={start:%Y-%m-%dT%H:%M:%SZ}"


def store(cluster: Cluster, tasks: int) -> None:
    for number in range(AGENTS):
        cluster.api("POST", "/agents", {"name": f"agent{number}", "queue": "bench", "shared": True})
    for version, percent in ("v9", 100), ("v10", 10):
        cluster.api("PUT", "/queues/bench/deployment", {"version": version, "percent": percent, "force": True})
    log(f"▸ storing {tasks} tasks")
    cluster.psql(f"--set=tasks={tasks}", "--single-transaction", "--file", str(Path(__file__).with_name("seed.sql")))
    log("▸ waiting for the leader to add them up")
    start = time.perf_counter()
    settle(cluster)
    print_figure(f"trends_backfill_{tasks}", time.perf_counter() - start, "s")
    totals = [cluster.api("GET", f"/agents/agent{number}/trends?from={since_start()}") for number in range(AGENTS)]
    if (runs := sum(one["totals"]["runs"] for one in totals)) != tasks:
        raise RuntimeError(f"the trends have {runs} runs instead of {tasks}")


def since_start() -> str:
    return f"{datetime.now(UTC) - timedelta(days=31):%Y-%m-%dT%H:%M:%SZ}"


def database_seconds(node: Connection) -> float:
    return node.metric("db_client_operation_duration_seconds_sum", "trends_read")


def measure(node: Connection, name: str, path: str, token: str) -> None:
    before = database_seconds(node)
    times: list[float] = []
    for _ in range(WARM_UP + REQUESTS):
        start = time.perf_counter()
        reply = node.send("GET", f"/api/v1{path}", None, {"Authorization": f"Bearer {token}"})
        times.append((time.perf_counter() - start) * 1000)
        if reply.status != 200:
            raise RuntimeError(f"{path} failed: {reply}")
    print_figure(f"{name}_p95", statistics.quantiles(times[WARM_UP:], n=20, method="inclusive")[-1], "ms")
    print_figure(f"{name}_database_mean", (database_seconds(node) - before) * 1000 / len(times), "ms")


def main() -> None:
    options = arguments("tasks").parse_args()
    with running_cluster(options.amas, None, options.port, "--nodes", "1") as cluster:
        cluster.api("PATCH", "/cluster/settings", {"task_visibility": "team"})
        cluster.create_user("member", "viewer")
        cluster.api("PATCH", "/users/member", {"teams": ["team0", "team1"]})
        store(cluster, options.tasks)
        paths = {
            "hour": trends("minute", "version", hours=1),
            "week": trends("hour", "version", days=7),
            "month": trends("day", "model", days=30),
            "regressions": "/analytics/regressions",
        }
        with contextlib.closing(Connection(cluster, 1)) as node:
            for caller, token in ("all", cluster.key), ("two_teams", cluster.token("member")):
                for name, path in paths.items():
                    measure(node, f"trends_{name}_{caller}_{options.tasks}", path, token)


main()

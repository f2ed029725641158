"""Measures usage reports on a large ledger. Prints one JSON object per result."""

import random
import statistics
import time
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path

from harness import Cluster, eventually, log, print_figure, running_cluster
from harness.archive import Connection, connections, settle
from options import arguments

WARM_UP = 5
REQUESTS = 60
ATTRIBUTES = "user", "key", "team", "model", "provider", "agent", "tag"
generator = random.Random(1)


def ago(days: float) -> str:
    """A time up to eight days earlier, so that ranges start anywhere within the longest bucket."""
    return (datetime.now(UTC) - timedelta(days=days + 8 * generator.random())).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def report(group_by: str) -> str:
    return f"?group_by={group_by}&from={ago(50)}&to={ago(0)}"


def queries() -> dict[str, Callable[[], str]]:
    return {
        **{f"by_{attribute}": partial(report, attribute) for attribute in ATTRIBUTES},
        "all_time": lambda: "",
        "one_team_by_model": lambda: f"{report('model')}&team=team{generator.randrange(20)}",
        "by_day": lambda: f"?group_by=day&from={ago(26)}",
        "calls": lambda: f"/calls?to={ago(0)}",
        "calls_of_key": lambda: f"/calls?key=key{generator.randrange(400)}",
        "calls_of_idle_user": lambda: "/calls?user=idle",
        "calls_of_task": lambda: f"/calls?task_id=task{generator.randrange(100)}",
    }


def check_total(cluster: Cluster) -> None:
    start, end = ago(50), ago(0)
    stored = cluster.psql("-c", f"SELECT count(*) FROM usage_calls WHERE ended_at >= '{start}' AND ended_at < '{end}'")
    reported = cluster.api("GET", f"/usage?from={start}&to={end}")["totals"]["calls"]
    if reported != int(stored):
        raise RuntimeError(f"the report has {reported} calls instead of {stored}")


def measure(node: Connection, calls: int) -> None:
    for name, query in queries().items():
        times = []
        for _ in range(WARM_UP + REQUESTS):
            target = "/api/v1/usage" + query()
            start = time.perf_counter()
            reply = node.send("GET", target)
            times.append((time.perf_counter() - start) * 1000)
            if reply.status != 200:
                raise RuntimeError(f"{target} failed: {reply}")
        print_figure(
            f"usage_{name}_{calls}_p95", statistics.quantiles(times[WARM_UP:], n=20, method="inclusive")[-1], "ms"
        )


def main() -> None:
    options = arguments("calls").parse_args()
    with running_cluster(options.amas, None, options.port) as cluster:
        eventually(lambda: cluster.send("GET", "/api/v1/usage").status == 200, "the ledger's tables")
        log(f"storing {options.calls} calls")
        cluster.psql("-v", f"calls={options.calls}", "-f", str(Path(__file__).with_name("seed.sql")))
        settle(cluster)
        check_total(cluster)
        with connections(cluster) as nodes:
            measure(nodes[0], options.calls)


main()

"""Counts what a cluster does while it is idle, and what an operation adds to that."""

import contextlib
import os
import tempfile
import time
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from counters import Counters, Key
from harness import NODES, Cluster, Failure, eventually, log, running_cluster
from operations import LEADER_NODE, Operation, connected_clients, repeat
from small_task import metric

Rates = dict[Key, float]
# Longer than the interval of the slowest write that follows an operation: the rollups, every two seconds.
DRAIN_SECONDS: float = 2.5
WARM_UP_DIVISOR: int = 4
BUSY_HOST_SHARE: float = 0.5
# Snapshots, vacuums and checkpoints are rare and large, so one run would include them and the next would not.
NODE_SETTINGS: dict[str, str] = {"AMAS_CLUSTER_LOG_ENTRIES": "10000000", "AMAS_CLUSTER_LOG_MEGABYTES": "100000"}
POSTGRES_SETTINGS: dict[str, str] = {"autovacuum": "off", "checkpoint_timeout": "1d", "max_wal_size": "100GB"}
# An election or a snapshot during a measurement invalidates it.
CONSTANT_METRICS: dict[str, int] = {"amas_raft_term": 0, "amas_raft_snapshot_index": 0}
UNFINISHED_WRITES: str = """SELECT 1 FROM rollup_changes UNION ALL SELECT 1 FROM tasks WHERE status <> 'completed'
    UNION ALL SELECT 1 FROM tasks HAVING count(*) < {tasks} LIMIT 1"""


def busy_share(seconds: int) -> float:
    """Sleeps, and returns the share of the host's CPU time that was used meanwhile."""

    def idle_seconds() -> float:
        return float(Path("/proc/uptime").read_text().split()[1])

    before = idle_seconds()
    time.sleep(seconds)
    return 1 - (idle_seconds() - before) / (seconds * os.sysconf("SC_NPROCESSORS_ONLN"))


@dataclass
class Interval:
    seconds: float = 0
    counts: Counter[Key] = field(default_factory=Counter)


class Meter:
    def __init__(self, cluster: Cluster, counters: Counters, operations: int, clients: int) -> None:
        self.cluster: Cluster = cluster
        self._counters: Counters = counters
        self._operations: int = operations
        self._clients: int = clients
        self._submitted_tasks: int = 0

    def warm_up(self, operation: Operation) -> None:
        """Starts the threads, tool processes and connections, and prepares the SQL statements."""
        count = max(self._operations // WARM_UP_DIVISOR, self._clients)
        with connected_clients(self.cluster, self._clients) as clients:
            repeat(operation, count, clients)
        self._drain(operation, count)

    def idle(self, seconds: int) -> Rates:
        """Returns the counts per second."""
        with self._interval({}) as interval:
            if (busy := busy_share(seconds)) > BUSY_HOST_SHARE:
                log(f"warning: the host is {busy:.0%} busy while the cluster is idle, which distorts the counts")
        return {key: count / interval.seconds for key, count in interval.counts.items()}

    def cost(self, operation: Operation, idle: Rates) -> Rates:
        """Returns the counts per operation, without those that an idle cluster has in the same time."""
        increments = {name: amount * self._operations for name, amount in operation.increments.items()}
        with connected_clients(self.cluster, self._clients) as clients, self._interval(increments) as interval:
            repeat(operation, self._operations, clients)
            self._drain(operation, self._operations)
        return {
            key: (count - idle.get(key, 0) * interval.seconds) / self._operations
            for key, count in interval.counts.items()
        }

    def _drain(self, operation: Operation, count: int) -> None:
        """Waits for the background writes. It polls PostgreSQL, because a request to a node would be counted."""
        if "task_type" in operation.body:
            self._submitted_tasks += count
        time.sleep(DRAIN_SECONDS)
        query = UNFINISHED_WRITES.format(tasks=self._submitted_tasks)
        eventually(lambda: not self.cluster.psql("-c", query), "PostgreSQL to store all tasks", interval=0.5)

    @contextlib.contextmanager
    def _interval(self, increments: dict[str, int]) -> Iterator[Interval]:
        """Fills in the interval when the block ends. Metrics are read outside it, because a scrape allocates."""
        increments = increments | CONSTANT_METRICS
        nodes = {self.cluster.pid(node): node for node in NODES}
        interval = Interval()
        metrics = {name: self._metric(name) for name in increments}
        interval.counts.subtract(self._log_positions())
        interval.counts.subtract(self._counters.read(nodes))
        start = time.monotonic()
        yield interval
        interval.seconds = time.monotonic() - start
        interval.counts.update(self._counters.read(nodes))
        interval.counts.update(self._log_positions())
        for name, expected in increments.items():
            if (increase := self._metric(name) - metrics[name]) != expected:
                raise Failure(f"the counts are invalid: {name} increased by {increase:.0f} instead of {expected}")

    def _metric(self, name: str) -> float:
        return sum(metric(self.cluster, name, node=number) for number in range(1, len(NODES) + 1))

    def _log_positions(self) -> dict[Key, int]:
        return {
            Key("log_entries"): int(metric(self.cluster, "amas_raft_commit_index", node=LEADER_NODE)),
            Key("postgres_wal_bytes"): int(self.cluster.psql("-c", "SELECT pg_current_wal_insert_lsn() - '0/0'")),
        }


@contextlib.contextmanager
def metered_cluster(amas: Path, simulator: Path | None, port: int, operations: int, clients: int) -> Iterator[Meter]:
    with tempfile.TemporaryDirectory(prefix="amas-cost-") as directory:
        counters = Counters(amas, Path(directory))
        with running_cluster(counters.launcher, simulator, port, **NODE_SETTINGS) as cluster:
            changes = [f"--command=ALTER SYSTEM SET {name} = '{value}'" for name, value in POSTGRES_SETTINGS.items()]
            cluster.psql(*changes, "--command=SELECT pg_reload_conf()")
            leader = f"node{LEADER_NODE}"
            if cluster.leader() != leader:
                cluster.api("POST", "/cluster/transfer-leadership", {"member_id": LEADER_NODE})
            eventually(lambda: cluster.leader() == leader, f"{leader} to lead")
            yield Meter(cluster, counters, operations, clients)

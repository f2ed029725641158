"""Measures the hit rate and each level's latency for skewed reads of archived tasks."""

import itertools
import random
import statistics
import time

from harness import Cluster, log, print_figure, running_cluster
from harness.archive import Connection, archive_early, await_archived, await_redis, connections, settle
from options import arguments

# The default of YCSB.
ZIPF_EXPONENT: float = 0.99
READS_PER_TASK: int = 2
# By the value of the header X-Amas-Cache: the level's name in the metrics.
LEVELS: dict[str, str] = {"memory": "memory", "redis": "redis", "miss": "source"}


def copy_task(cluster: Cluster, original: str, count: int) -> list[str]:
    """Copies the rows of an archived task under new IDs, and returns those."""
    prefix = original[:-8]
    for table in "tasks", "task_executions":
        columns = cluster.psql(
            "-c",
            f"""SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute WHERE attrelid = '{table}'::regclass
                AND attnum > 0 AND NOT attisdropped AND attgenerated = '' AND attidentity = ''
                AND attname <> 'task_id'""",
        )
        cluster.psql(
            "-c",
            f"""INSERT INTO {table} (task_id, {columns}) SELECT '{prefix}' || lpad(n::text, 8, '0'), {columns}
                FROM {table}, generate_series(1, {count}) n WHERE task_id = '{original}'""",
        )
    settle(cluster)
    return [f"{prefix}{number:08}" for number in range(1, count + 1)]


def read_all(nodes: list[Connection], task_ids: list[str]) -> dict[str, list[float]]:
    """Reads from the nodes in turn. Returns the milliseconds of the reads by level."""
    times: dict[str, list[float]] = {level: [] for level in LEVELS}
    for node, task_id in zip(itertools.cycle(nodes), task_ids):
        start = time.perf_counter()
        reply = node.send("GET", f"/api/v1/tasks/{task_id}")
        elapsed = time.perf_counter() - start
        if reply.status != 200 or reply.level not in times or task_id.encode() not in reply.body:
            raise RuntimeError(f"a read of {task_id} failed: {reply}")
        times[reply.level].append(elapsed * 1000)
    return times


def hit_percent(times: dict[str, list[float]]) -> float:
    return 100 * (1 - len(times["miss"]) / sum(map(len, times.values())))


def lookup_totals(nodes: list[Connection], level: str) -> list[float]:
    """Seconds and count of the lookups inside the nodes."""
    names = [f"amas_cache_lookup_duration_seconds_{part}" for part in ("sum", "count")]
    return [sum(node.metric(name, f'level="{LEVELS[level]}"') for node in nodes) for name in names]


def measure(nodes: list[Connection], task_ids: list[str]) -> None:
    generator = random.Random(1)
    # Popular tasks are not neighbours in PostgreSQL's pages.
    generator.shuffle(task_ids)
    weights = list(itertools.accumulate(rank**-ZIPF_EXPONENT for rank in range(1, len(task_ids) + 1)))
    reads = READS_PER_TASK * len(task_ids)
    log(f"▸ {reads} reads from a cold cache, then {reads} measured reads")
    cold = read_all(nodes, generator.choices(task_ids, cum_weights=weights, k=reads))
    print_figure("cache_hit_rate_from_cold", hit_percent(cold), "%")
    before = {level: lookup_totals(nodes, level) for level in LEVELS}
    times = read_all(nodes, generator.choices(task_ids, cum_weights=weights, k=reads))
    print_figure("cache_hit_rate", hit_percent(times), "%")
    for level, values in times.items():
        print_figure(f"cache_{level}_share", 100 * len(values) / reads, "%")
        if len(values) < 2:
            continue
        percentiles = statistics.quantiles(values, n=100, method="inclusive")
        for rank in 50, 95, 99:
            print_figure(f"cache_{level}_request_p{rank}", percentiles[rank - 1], "ms")
        seconds, count = (now - then for now, then in zip(lookup_totals(nodes, level), before[level], strict=True))
        print_figure(f"cache_{level}_lookup_mean", 1000 * seconds / count, "ms", digits=4)
    print_figure("cache_redis_errors", sum(node.metric("amas_cache_redis_errors_total") for node in nodes), "commands")
    print_figure("cache_node_memory", max(node.metric("amas_cache_memory_bytes") for node in nodes) / 1e6, "MB")


def main() -> None:
    options = arguments("tasks").parse_args()
    with running_cluster(options.amas, None, options.port) as cluster:
        archive_early(cluster)
        with connections(cluster) as nodes:
            original = nodes[0].run_task()
            await_archived(cluster, nodes, original)
            print_figure("cache_response_size", len(nodes[0].read_task(original).body) / 1000, "KB")
        log(f"▸ storing {options.tasks} tasks")
        task_ids = copy_task(cluster, original, options.tasks)
        print_figure("cache_archived_tasks", len(task_ids), "tasks")
        with connections(cluster) as nodes:
            await_redis(nodes)
            measure(nodes, task_ids)


main()

"""Measures an early and a late turn, and the cost of conversations that only PostgreSQL has."""

import statistics
import time
from pathlib import Path

import amas
from harness import NODES, Cluster, Failure, eventually, log, print_figure, running_cluster
from harness.archive import settle
from options import arguments
from small_task import metric
from support_chat import fill, new_worker, time_turn

EARLY_TURN = 5
LATE_TURN = 5_000
COLD_WORKERS = 21
IDLE_TURNS = 2
IDLE_SAMPLES = 100
DEFAULT_RETAINED_BYTES = 96 << 20


def measure_length(cluster: Cluster, client: amas.Client, late_turn: int) -> None:
    log(f"▸ a conversation of {late_turn} turns")
    with new_worker(cluster, client):
        fill(client, "long", late_turn - 1)
        for sample in range(COLD_WORKERS):
            fill(client, f"short{sample}", EARLY_TURN - 1)
    early: list[float] = []
    late: list[float] = []
    for sample in range(COLD_WORKERS):
        turns = [(early, f"short{sample}", EARLY_TURN), (late, "long", late_turn + sample)]
        with new_worker(cluster, client):
            for durations, key, number in turns if sample % 2 else reversed(turns):
                durations.append(time_turn(client, key, number))
    print_figure(f"conversations_turn_{EARLY_TURN}", statistics.median(early), "ms")
    print_figure(f"conversations_turn_{late_turn}", statistics.median(late), "ms")
    print_figure("conversations_late_to_early_turn", statistics.median(late) / statistics.median(early), "ratio")


def evict_all(cluster: Cluster) -> None:
    """Nodes then have no tombstone for most names, as after a million evictions."""
    cluster.api("PATCH", "/cluster/settings", {"retained_limit_bytes": 1, "tombstone_limit": 1})
    eventually(lambda: metric(cluster, "amas_conversations") == 0, "the eviction")
    cluster.api("PATCH", "/cluster/settings", {"retained_limit_bytes": DEFAULT_RETAINED_BYTES})


def print_memory(cluster: Cluster, name: str) -> None:
    """Leaves out the pages of the executable, which the kernel may drop between two readings."""
    reports = [Path(f"/proc/{cluster.pid(node)}/status").read_text() for node in NODES]
    kibibytes = [int(report.partition("RssAnon:")[2].split()[0]) for report in reports]
    print_figure(f"conversations_node_memory_{name}", statistics.mean(kibibytes) * 1024 / 1e6, "MB")


def measure_idle(cluster: Cluster, client: amas.Client, count: int) -> None:
    for sample in range(IDLE_SAMPLES):
        fill(client, f"original{sample}", IDLE_TURNS)
    evict_all(cluster)
    print_memory(cluster, "before")
    log(f"▸ generating {count} idle conversations")
    cluster.psql("-v", f"count={count}", "-f", str(Path(__file__).with_name("seed.sql")))
    settle(cluster)
    first, second = [], []
    for sample in range(IDLE_SAMPLES):
        first.append(time_turn(client, f"original{sample}", IDLE_TURNS + 1))
        second.append(time_turn(client, f"original{sample}", IDLE_TURNS + 2))
    print_figure("conversations_idle_turn", statistics.median(first), "ms")
    print_figure("conversations_active_turn", statistics.median(second), "ms")
    print_figure("conversations_idle_turn_added", statistics.median(first) - statistics.median(second), "ms")
    evict_all(cluster)
    print_memory(cluster, f"with_{count}_idle")


def measure_search(cluster: Cluster, client: amas.Client) -> None:
    """The searches name no agent and no owner."""
    for sample in range(IDLE_SAMPLES):
        client.conversation("support", f"found{sample}", customer=f"found{sample}").ask("Where is my order?")
    evict_all(cluster)
    for field in "key", "customer":
        durations = []
        for sample in range(IDLE_SAMPLES):
            start = time.perf_counter()
            page = cluster.api("GET", f"/conversations?{field}=found{sample}")
            durations.append(1_000 * (time.perf_counter() - start))
            if [found["key"] for found in page["conversations"]] != [f"found{sample}"]:
                raise Failure(f"the search by {field} returned {page}")
        print_figure(f"conversations_search_by_{field}", statistics.median(durations), "ms")
        print_figure(f"conversations_search_by_{field}_slowest", max(durations), "ms")
    start = time.perf_counter()
    client.erase_customer("found0")
    print_figure("conversations_customer_erasure", time.perf_counter() - start, "s")


def main() -> None:
    options = arguments("conversations").parse_args()
    with running_cluster(options.amas, None, options.port) as cluster:
        late_turn = max(2 * EARLY_TURN, min(LATE_TURN, options.conversations // 10))
        measure_length(cluster, amas.Client(cluster.url, cluster.key), late_turn)
    # A new cluster has no freed memory that could hide growth.
    with running_cluster(options.amas, None, options.port) as cluster:
        client = amas.Client(cluster.url, cluster.key)
        with new_worker(cluster, client):
            measure_idle(cluster, client, options.conversations)
            measure_search(cluster, client)


main()

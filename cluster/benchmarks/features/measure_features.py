"""What the cache, the graph and rules add to the cost of a task."""

import contextlib
import statistics
import subprocess
import sys
from collections import defaultdict
from collections.abc import Iterator

from harness import PROJECT, Cluster, log, print_figure, running_cluster
from options import arguments
from small_task import TASK, create_agent, finished, node_usage, throughput

RULES: int = 100
WARM_UP_SECONDS: int = 3
GRAPH_PASSWORD: str = "benchmark-password"


@contextlib.contextmanager
def graph_server(port: int) -> Iterator[dict[str, str]]:
    """Yields the settings that make a node use it."""
    program = PROJECT / "Tests/Support/TestSupport/Python/arcadedb.py"
    command = [sys.executable, str(program), str(port), str(port + 1), GRAPH_PASSWORD]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as server:
        if not (server.stdout and server.stdout.readline()):
            raise RuntimeError("ArcadeDB did not start")
        yield {
            "AMAS_NEO4J_URL": f"bolt://127.0.0.1:{port}",
            "AMAS_NEO4J_USER": "root",
            "AMAS_NEO4J_PASSWORD": GRAPH_PASSWORD,
            "AMAS_NEO4J_DATABASE": "amas",
        }


def create_rules(cluster: Cluster) -> None:
    """Every task's completion is tested against each of them, and matches none."""
    for number in range(RULES):
        rule = {"name": f"rule-{number}", "source": "tasks", "events": ["task.completed"], "task": TASK}
        cluster.api("POST", "/rules", {**rule, "filter": {"task.title": {"contains": f"urgent {number}"}}})


def main() -> None:
    options = arguments("seconds", "rounds").parse_args()
    results: defaultdict[str, list[tuple[float, float]]] = defaultdict(list)
    for feature in ["default", "cache", "rules", "graph"] * options.rounds:
        log(f"▸ {feature}")
        with contextlib.ExitStack() as stack:
            # ./cluster/up configures Redis unless this is set.
            settings = {} if feature == "cache" else {"AMAS_REDIS_URL": ""}
            if feature == "graph":
                settings |= stack.enter_context(graph_server(options.port + 100))
            cluster = stack.enter_context(running_cluster(options.amas, None, options.port, **settings))
            create_agent(cluster)
            if feature == "rules":
                create_rules(cluster)
            throughput(cluster, WARM_UP_SECONDS)
            tasks, (_, cpu) = finished(cluster), node_usage(cluster)
            rate = throughput(cluster, options.seconds)
            results[feature].append((rate, 1_000 * (node_usage(cluster)[1] - cpu) / (finished(cluster) - tasks)))
    for feature, rounds in results.items():
        print_figure(f"features_{feature}_throughput", statistics.median(rate for rate, _ in rounds), "tasks/s")
        print_figure(f"features_{feature}_node_cpu", statistics.median(cpu for _, cpu in rounds), "ms per task")


main()

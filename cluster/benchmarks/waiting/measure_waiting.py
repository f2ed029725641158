"""Many tasks wait for a slow model at once."""

import resource
import time
from pathlib import Path

from harness import eventually, log, print_figure, request, running_cluster
from options import arguments
from small_task import create_agent, finished, node_usage, submit_batches

SETTINGS: dict[str, str] = {"AMAS_EXECUTOR_SLOTS": "4096", "AMAS_EGRESS_CALLS_PER_HOST": "4096"}
LATENCY_SECONDS: int = 50
QUIET_SECONDS: int = 5
BATCH: int = 500


def main() -> None:
    parser = arguments("tasks")
    parser.add_argument("--simulator", type=Path, required=True)
    options = parser.parse_args()
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
    with running_cluster(options.amas, options.simulator, options.port, **SETTINGS) as cluster:

        def calls() -> int:
            return sum(
                request("GET", f"{cluster.simulator_url}/control/{name}")["calls"] for name in ("groq", "openai")
            )

        create_agent(cluster)
        for provider in "groq", "openai":
            cluster.simulate(provider, latency_ms=1_000 * LATENCY_SECONDS)
        idle, start = node_usage(cluster)[0], time.monotonic()
        submit_batches(cluster, options.tasks, BATCH)
        eventually(lambda: calls() >= options.tasks, "all tasks to reach the model", LATENCY_SECONDS, interval=0.2)
        print_figure("waiting_all_started", time.monotonic() - start, "s")
        before = node_usage(cluster)[1]
        time.sleep(QUIET_SECONDS)
        resident, after = node_usage(cluster)
        print_figure("waiting_at_once", options.tasks - finished(cluster) - finished(cluster, "failed"), "tasks")
        print_figure("waiting_memory_per_task", (resident - idle) / options.tasks / 1_000, "KB")
        print_figure("waiting_cpu", (after - before) / QUIET_SECONDS, "cores")
        for provider in "groq", "openai":
            request("PUT", f"{cluster.simulator_url}/control/{provider}", {})
        log("▸ waiting for the model")
        eventually(
            lambda: finished(cluster) >= options.tasks, "all tasks to complete", 4 * LATENCY_SECONDS, interval=0.2
        )
        print_figure("waiting_model_calls_per_task", calls() / options.tasks, "calls")


main()

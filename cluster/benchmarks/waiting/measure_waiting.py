"""Many tasks wait for a slow model at once."""

import resource
import time
from collections.abc import Callable
from pathlib import Path

from demo_cluster import request, running_cluster
from small_task import arguments, create_agent, finished, node_usage, report, say, submit_batches

SETTINGS: dict[str, str] = {"AMAS_EXECUTOR_SLOTS": "4096", "AMAS_EGRESS_CALLS_PER_HOST": "4096"}
LATENCY_SECONDS: int = 50
QUIET_SECONDS: int = 5
BATCH: int = 500


def wait_until(is_met: Callable[[], bool], seconds: int, what: str) -> None:
    deadline = time.monotonic() + seconds
    while not is_met():
        if time.monotonic() > deadline:
            raise RuntimeError(f"{what} within {seconds} s")
        time.sleep(0.2)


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
        wait_until(lambda: calls() >= options.tasks, LATENCY_SECONDS, "not all tasks reached the model")
        report("waiting_all_started", time.monotonic() - start, "s")
        before = node_usage(cluster)[1]
        time.sleep(QUIET_SECONDS)
        resident, after = node_usage(cluster)
        report("waiting_at_once", options.tasks - finished(cluster) - finished(cluster, "failed"), "tasks")
        report("waiting_memory_per_task", (resident - idle) / options.tasks / 1_000, "KB")
        report("waiting_cpu", (after - before) / QUIET_SECONDS, "cores")
        for provider in "groq", "openai":
            request("PUT", f"{cluster.simulator_url}/control/{provider}", {})
        say("waiting for the model")
        wait_until(lambda: finished(cluster) >= options.tasks, 4 * LATENCY_SECONDS, "not all tasks completed")
        report("waiting_model_calls_per_task", calls() / options.tasks, "calls")


main()

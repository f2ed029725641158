"""One producer submits tasks in batches, through the load balancer."""

import statistics
import time

from harness import Cluster, eventually, print_figure, running_cluster
from options import arguments
from small_task import create_agent, finished, submit_batches

BATCH: int = 1_000
TIMEOUT_SECONDS: int = 300


def await_completed(cluster: Cluster, count: int) -> None:
    eventually(lambda: finished(cluster) >= count, "the tasks to complete", TIMEOUT_SECONDS, interval=0.2)


def main() -> None:
    options = arguments("tasks", "rounds").parse_args()
    accepted: list[float] = []
    completed: list[float] = []
    with running_cluster(options.amas, None, options.port) as cluster:
        create_agent(cluster)
        for done in range(1, options.rounds + 1):
            start = time.monotonic()
            submit_batches(cluster, options.tasks, BATCH)
            accepted.append(options.tasks / (time.monotonic() - start))
            await_completed(cluster, done * options.tasks)
            completed.append(options.tasks / (time.monotonic() - start))
    print_figure("batch_accepted", statistics.median(accepted), "tasks/s")
    print_figure("batch_completed", statistics.median(completed), "tasks/s")


main()

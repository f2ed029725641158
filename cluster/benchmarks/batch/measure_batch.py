"""One producer submits tasks in batches, through the load balancer."""

import statistics
import time

from demo_cluster import running_cluster
from small_task import arguments, create_agent, finished, report, submit_batches

BATCH: int = 1_000
PATIENCE_SECONDS: int = 300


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
            while finished(cluster) < done * options.tasks:
                if time.monotonic() > start + PATIENCE_SECONDS:
                    raise RuntimeError("the tasks did not complete")
                time.sleep(0.2)
            completed.append(options.tasks / (time.monotonic() - start))
    report("batch_accepted", statistics.median(accepted), "tasks/s")
    report("batch_completed", statistics.median(completed), "tasks/s")


main()

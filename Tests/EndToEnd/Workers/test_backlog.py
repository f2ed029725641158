"""The age of a queue's oldest step, and the steps that no worker can take."""

import os
import subprocess

from harness import eventually
from support import create_agent

AGE = "amas_queue_oldest_step_age_seconds"


def row(queue):
    environment = {**os.environ, "AMAS_URL": queue.cluster.url, "AMAS_TOKEN": queue.cluster.key}
    table = subprocess.check_output([queue.cluster.amas, "queues"], env=environment, text=True).splitlines()
    assert table[0].split()[-2:] == ["OLDEST_WAITING_SECONDS", "UNCLAIMABLE"]
    return next(line.split() for line in table if line.startswith(queue.name))


def await_unclaimable(queue, count):
    eventually(
        lambda: queue.metric("amas_queue_unclaimable_steps") == [count] * len(queue.cluster.nodes),
        f"{count} such steps",
    )


def test_the_age_grows_until_the_step_is_claimed(queue):
    queue.submit()
    eventually(lambda: min(queue.metric(AGE), default=0) >= 1, "the step to age")
    *_, age, unclaimable = row(queue)
    assert int(age) >= 1 and unclaimable == "1"
    queue.job(None)
    eventually(lambda: queue.metric(AGE) == [0] * len(queue.cluster.nodes), "an empty queue")


def test_a_busy_worker_counts_only_for_its_own_agents(cluster, queue):
    other = f"{queue.name}_other"
    create_agent(cluster, other, queue.name)
    for agent in queue.name, queue.name, other:
        queue.submit(task_type=agent)
    await_unclaimable(queue, 3)
    job = queue.job(None, agents=[queue.name], max=1)

    def is_busy():
        workers = cluster.api("GET", "/workers?limit=100")["workers"]
        return any(worker["name"] == queue.name and not worker["polling"] for worker in workers)

    eventually(is_busy, "the worker to stop asking")
    await_unclaimable(queue, 1)
    queue.work("complete", job, result=1)
    await_unclaimable(queue, 2)


def test_a_step_needs_a_worker_of_its_version_and_protocol(queue):
    task_id = queue.suspended_task("v1")
    queue.message(task_id)

    def is_unclaimable():
        assert queue.claim("v2") == queue.claim("v1", protocol=1) == []
        return queue.metric("amas_queue_unclaimable_steps") == [1] * len(queue.cluster.nodes)

    eventually(is_unclaimable, "the first worker to be forgotten", interval=0.3)
    queue.job("v1")
    await_unclaimable(queue, 0)

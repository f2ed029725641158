"""What a node does while it cannot reach a majority."""

import contextlib
import os
import signal
from concurrent.futures import ThreadPoolExecutor

from callers import COST, catch_up
from harness import NODES, eventually, unique


@contextlib.contextmanager
def alone(cluster, node):
    others = [cluster.pid(each) for each in NODES if each != node]
    for process in others:
        os.kill(process, signal.SIGSTOP)
    try:
        yield
    finally:
        for process in others:
            os.kill(process, signal.SIGCONT)
    for url in [*map(cluster.node_url, NODES), cluster.url]:
        path = "/api/v1/cluster/settings?consistency=strong"
        eventually(lambda url=url, path=path: cluster.send("GET", path, url=url).status == 200, "the quorum")


def test_calls_that_end_without_a_quorum_are_added_to_their_task_once(cluster, alice):
    name = unique("agent")
    alice.api("POST", "/agents", {"name": name, "queue": name})
    task = alice.api("POST", "/tasks", {"title": "a task", "task_type": name})["task_id"]
    (job,) = alice.api("POST", "/work/claim", {"queues": [name], "worker": "w", "lease_seconds": 600})["jobs"]
    catch_up(cluster)
    worker = alice.with_token(job["lease"])
    node = cluster.leader()
    providers = cluster.providers
    providers.held.clear()
    providers.released.clear()
    with ThreadPoolExecutor() as pool:
        call = pool.submit(worker.chat, text="hold", node=node)
        assert providers.held.wait(60)
        with alone(cluster, node):
            # The leader still appends this cost, and learns only later whether it was committed.
            providers.released.set()
            assert call.result().status == 200
            # The other nodes may have created this agent meanwhile.
            unknown = {"title": "a task", "task_type": unique("agent")}
            assert alice.send("POST", "/api/v1/tasks", unknown, node=node).status == 503
            assert worker.chat(node=node).status == 200

    def cost():
        reply = alice.send("GET", f"/api/v1/tasks/{task}?consistency=strong", node=node)
        return reply.json["execution_metadata"]["cost_usd"] if reply.status == 200 else 0

    eventually(lambda: cost() >= 2 * COST, "both costs")
    alice.send("POST", "/api/v1/work/complete", {"lease": job["lease"], "result": 1}).require_success("complete")
    assert cost() == 2 * COST

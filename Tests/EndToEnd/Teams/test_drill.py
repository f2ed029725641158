"""One team floods the cluster and a shared queue while the leader is killed."""

import collections
import os
import statistics
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import eventually, unique

pytestmark = [pytest.mark.slow, pytest.mark.three_nodes]

IS_FULL = os.environ.get("TEST_ALL") == "yes"
BUDGET_BYTES = (256 if IS_FULL else 16) << 20
TASKS = 200 if IS_FULL else 20
FLOODING_CLIENTS = 8 if IS_FULL else 2
WORKERS = 4


def test_another_team_is_served_during_a_flood(cluster, alice, colleague, outsider):
    cluster.api("PATCH", "/cluster/settings", {"admission_limit_bytes": BUDGET_BYTES})
    agent = alice.agent()
    cluster.api("PATCH", f"/agents/{agent}", {"shared": True})
    stop = threading.Event()
    refusals = collections.Counter()
    submitted = {}
    claimed = {}

    def flood(member):
        task = {"title": "flood", "task_type": agent, "priority": 1, "description": "x" * (1000 if IS_FULL else 9000)}
        while not stop.wait(0.01):
            reply = member.send("POST", "/tasks/batch", {"tasks": [task] * 100})
            if reply.status == 200:
                refusals.update(
                    "share" if "share" in one["error"]["detail"] else "other"
                    for one in reply.json["tasks"]
                    if one["error"]
                )

    def work():
        while not stop.is_set():
            reply = alice.send("POST", "/work/claim", {"queues": [agent], "worker": "w"}, Prefer="wait=1")
            for job in reply.json["jobs"] if reply.status == 200 else []:
                claimed.setdefault(job["task_id"], time.monotonic())
                time.sleep(0.1)
                alice.complete(job)

    def submit(count):
        for _ in range(count):
            start = time.monotonic()
            reply = outsider.send(
                "POST", "/tasks", {"title": "t", "task_type": agent}, **{"Idempotency-Key": unique("key")}
            )
            submitted[reply.require_success("the other team's task").json["task_id"]] = start
            time.sleep(0.2)

    with ThreadPoolExecutor(FLOODING_CLIENTS + WORKERS + 1) as pool:
        clients = [pool.submit(flood, (alice, colleague)[number % 2]) for number in range(FLOODING_CLIENTS)]
        clients += [pool.submit(work) for _ in range(WORKERS)]
        try:
            submit(TASKS // 4)
            eventually(lambda: refusals["share"], "the flood to use up its share", seconds=600)
            submit(TASKS // 4)
            clients.append(pool.submit(cluster.script, "kill", "leader", "KILL"))
            submit(TASKS // 2)
            eventually(lambda: set(submitted) <= set(claimed), "the other team's tasks")
            assert {cluster.wait_for(task)["status"] for task in submitted} == {"completed"}
        finally:
            stop.set()
        for client in clients:
            client.result()

    backlog = next(queue["waiting"] for queue in alice.api("GET", "/queues")["queues"] if queue["name"] == agent)
    assert backlog > 10 * TASKS
    waits = [claimed[task] - start for task, start in submitted.items()]
    print(
        f"\n{len(waits)} of {TASKS} accepted; median wait {statistics.median(waits):.3f} s, longest {max(waits):.3f} s"
    )
    print(f"the flood has {backlog} waiting tasks; its refusals: {dict(refusals)}")

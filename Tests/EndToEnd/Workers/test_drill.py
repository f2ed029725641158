"""Worker processes behind HAProxy, while workers and nodes are killed and paused."""

import os
import time
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor

import amas
import pytest
from harness import NODES, eventually, unique
from support import TIMEOUT, claim, create_agent, node_fault, node_urls, progress, show, worker_fault

pytestmark = pytest.mark.three_nodes

IS_FULL = os.environ["TEST_ALL"] == "yes"
FAULTS = [(fault, victim) for victim in ("worker", "assignee", "leader") for fault in ("kill", "pause")]
ROUNDS = (FAULTS * 4)[:20] if IS_FULL else [("kill", "worker"), ("pause", "assignee"), ("kill", "leader")]
TASKS_PER_ROUND = 50 if IS_FULL else 20
# One task in so many is a plan with a built-in step, and so has an assignee.
PLAN_INTERVAL = 5
# One task in so many fails at its gate, if it has one, and is resumed.
RESUME_INTERVAL = 4
SAMPLES = 5 if IS_FULL else 1
RESUME_GOAL_SECONDS = 5
CANCEL_GOAL_SECONDS = 1


def submit(client, fleet, number):
    if number % PLAN_INTERVAL:
        agent = (fleet.five_steps, fleet.in_tasks, fleet.in_threads)[number % 3]
        return client.submit(agent, {"fails": number % RESUME_INTERVAL == 0}).id
    steps = [{"id": fleet.five_steps, "agent": fleet.five_steps}, {"id": "review", "agent": "code_analysis"}]
    return client.submit("code_analysis", {"code": f"print({unique('n_')})"}, plan={"steps": steps}).id


def finish(client, receiver, task_id):
    task = client.wait(task_id, timeout=2 * TIMEOUT)
    if task.error != "waiting for a resume":
        return task
    receiver.may_finish.add(task_id)
    client.resume(task_id)
    return client.wait(task_id, timeout=2 * TIMEOUT)


def run_round(cluster, client, fleet, receiver, fault, victim):
    """The fault begins while steps run, and lasts until all tasks of the round have finished."""
    with ThreadPoolExecutor(4) as pool:
        earlier = len(receiver.calls)
        submissions = [pool.submit(submit, client, fleet, number) for number in range(TASKS_PER_ROUND)]
        eventually(lambda: any(call["step"] == "2" for call in receiver.calls[earlier:]), "running steps")
        if victim == "worker":
            injected = worker_fault(fleet, receiver.calls[-1]["pid"], fault)
        elif victim == "leader":
            injected = node_fault(cluster, cluster.leader(), fault)
        else:
            plan = submissions[0].result()
            injected = node_fault(cluster, eventually(lambda: progress(cluster, plan)["node"], "an assignee"), fault)
        with injected:
            return list(pool.map(lambda submission: finish(client, receiver, submission.result()), submissions))


def check_task(client, fleet, task, calls, is_resumed):
    agent = task["task_type"] if task["task_type"].startswith(fleet.queue) else fleet.five_steps
    assert (task.status, task.error) == ("completed", None)
    values = task["agent_results"][agent]["data"]
    assert len(values) == 5
    for step, value in enumerate(values):
        computations = [call for call in calls if call["step"] == str(step)]
        (committed,) = (call for call in computations if call["value"] == value)
        # An earlier attempt may compute it late, after a pause. A later one has been given the checkpoint.
        assert [call for call in computations if call["attempt"] >= committed["attempt"]] == [committed]
    events = list(client.events(task.id))
    ends = [event["event"] for event in events if event["event"] in ("task_completed", "task_failed")]
    assert ends == ["task_failed"] * is_resumed + ["task_completed"]
    assert sum(e["event"] == "agent_completed" and e["data"]["agent"] == agent for e in events) == 1


def test_every_task_ends_once_and_every_effect_happens_once(cluster, client, fleet, receiver, capsys):
    # Keeps the built-in steps on their nodes long enough to be hit.
    cluster.simulate("groq", latency_ms=1500)
    for _ in range(3):
        fleet.start()
    tasks = [task for fault in ROUNDS for task in run_round(cluster, client, fleet, receiver, *fault)]

    calls, resumed = defaultdict(list), receiver.may_finish
    for call in receiver.calls:
        calls[call["task"]].append(call)
    assert len(tasks) == len(ROUNDS) * TASKS_PER_ROUND
    assert Counter(receiver.effects.values()) == Counter((task.id, str(step)) for task in tasks for step in range(5))
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda task: check_task(client, fleet, task, calls[task.id], task.id in resumed), tasks))
    others = [task for task in tasks if task.id not in resumed]
    reclaimed = sum(any(call["attempt"] > 1 for call in calls[task.id]) for task in others)
    moved = sum(task["execution_metadata"]["attempt"] > 1 for task in others)
    assert resumed and reclaimed
    show(
        capsys,
        f"{len(tasks)} tasks under {len(ROUNDS)} faults: {len(receiver.effects)} effects, "
        f"{len(receiver.calls) - len(receiver.effects)} repeats removed by the receiver; "
        f"{len(resumed)} tasks were resumed; of the others, {reclaimed} changed workers and {moved} changed nodes",
    )


def await_an_expiry(cluster, client, agent):
    """Takes as long as a lease lasts without heartbeats."""
    probe = client.submit(agent)
    claim(cluster, agent, lease_seconds=3)
    eventually(lambda: not progress(cluster, probe.id)["steps"][0]["job"]["worker"], "the lease to expire")
    client.cancel(probe.id)


def test_long_steps_and_event_streams_survive_each_node(cluster, client, fleet, receiver):
    """One worker uses HAProxy. The other one, and the stream, go from node to node themselves."""
    ids = []
    for url in cluster.url, node_urls(cluster):
        fleet.start(slots=1, url=url)
        ids.append(client.submit(fleet.long_step).id)
        receiver.await_call(task=ids[-1], step="long")
    create_agent(cluster, silent := unique("silent_"), silent)
    direct = amas.Client(node_urls(cluster), cluster.key)
    stream = direct.events(ids[0])
    events = [next(stream)]
    with ThreadPoolExecutor(1) as pool:
        rest = pool.submit(list, stream)
        try:
            for fault in ("kill", "pause") if IS_FULL else ("kill",):
                for node in NODES:
                    with node_fault(cluster, node, fault):
                        await_an_expiry(cluster, client, silent)
        finally:
            receiver.may_finish.update(ids)
        assert [client.wait(task_id, timeout=TIMEOUT).data for task_id in ids] == [1, 1]
        events += rest.result(TIMEOUT)
    assert len(receiver.calls) == 6
    assert [event["offset"] for event in events] == [event["offset"] for event in client.events(ids[0])]
    assert events[-1]["event"] == "task_completed"


def test_time_to_resume_and_to_cancel(cluster, client, fleet, receiver, capsys):
    resumes, cancellations = [], []
    fleet.start()
    for _ in range(SAMPLES):
        fleet.start()
        task = client.submit(fleet.long_step)
        victim = fleet.processes[receiver.await_call(task=task.id, step="long")["pid"]]
        start = time.monotonic()
        victim.kill()
        resumes.append(receiver.await_call(1, task=task.id, step="long")["time"] - start)
        start = time.monotonic()
        client.cancel(task.id)
        cancellations.append(receiver.await_call(task=task.id, step="interrupted")["time"] - start)
        assert len(receiver.matching(task=task.id, step="first")) == 1
    show(
        capsys,
        f"slowest of {SAMPLES}: a killed worker's step resumed after {max(resumes):.2f} s "
        f"(goal {RESUME_GOAL_SECONDS} s); a cancellation reached its worker after {max(cancellations):.2f} s "
        f"(goal {CANCEL_GOAL_SECONDS} s)",
    )
    if IS_FULL:
        assert max(resumes) <= RESUME_GOAL_SECONDS
        assert max(cancellations) <= CANCEL_GOAL_SECONDS

"""Every reader gets the same result after a task's history has moved to disk."""

import os
import signal
from collections.abc import Iterator
from pathlib import Path

import pytest
from harness import NODES, Cluster, eventually, free_port_range, running_cluster
from raw_worker import RawQueue

VALUES = {f"value{number}": os.urandom(size).hex() for number, size in enumerate([4, 500, *[2_500] * 5, 70_000])}
TOKENS = [f"token {number} " for number in range(600)]


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    programs = Path(os.environ["TEST_AMAS"]), Path(os.environ["TEST_SIMULATOR"])
    with running_cluster(*programs, free_port_range(), AMAS_JOURNAL_FOLD_AFTER_SECONDS="0") as running:
        yield running


def folded_tasks(queue: RawQueue) -> float:
    """Counts after every acknowledged write."""
    url = queue.cluster.node_url(NODES[0])
    queue.cluster.send("GET", "/api/v1/tasks?consistency=strong&limit=1", url=url).require_success("list")
    lines = queue.cluster.send("GET", "/metrics", url=url).text.splitlines()
    return next(float(line.split()[1]) for line in lines if line.startswith("amas_history_folded_tasks "))


def fold(queue: RawQueue, job: dict, for_approval: bool = False) -> None:
    for name, value in VALUES.items():
        queue.work("checkpoint", job, name=name, value=value)
    write = {"lease": job["lease"], "part": "reply", "index": 0, "values": TOKENS, "end": []}
    queue.send("POST", "/work/emit", {"writes": [write]}).require_success("emit")
    before = folded_tasks(queue)
    if for_approval:
        queue.work("complete", job, approval={"name": "pay", "subject": "Pay?", "details": {"text": "x" * 400}})
    else:
        queue.suspend(job)
    eventually(lambda: folded_tasks(queue) > before, "the fold")


def values(rows: list[dict]) -> dict:
    return {row["name"]: row["value"] for row in rows if "value" in row}


def replayed(queue: RawQueue, job: dict) -> dict:
    return values(queue.work("checkpoints", job).json["checkpoints"])


def check_journal_and_stream(queue: RawQueue, task_id: str) -> None:
    assert [entry["name"] for entry in queue.journal(task_id, "checkpoint")] == list(VALUES)
    page = queue.cluster.api("GET", f"/tasks/{task_id}/stream?from=7")
    assert [item["value"] for item in page["items"]] == TOKENS[7:]


def test_a_folded_task_is_read_and_woken_after_the_leader_has_died(cluster, queue):
    task_id = queue.submit()
    job = queue.job(None)
    response = queue.chat(job, "hello").require_success("chat").json
    fold(queue, job)
    cluster.stop(cluster.leader(), signal.SIGKILL)
    cluster.up()
    check_journal_and_stream(queue, task_id)
    sizes = {task["task_id"]: task["history_bytes"] for task in cluster.api("GET", "/quotas")["largest_tasks"]}
    assert sizes[task_id] > 0
    export = queue.send("GET", f"/tasks/{task_id}/export").text
    assert all(value in export for value in VALUES.values())
    assert cluster.api("GET", f"/tasks/{task_id}/progress")["steps"][0]["checkpoints"] >= len(VALUES)
    queue.message(task_id)
    job = queue.job(None)
    assert replayed(queue, job) == VALUES
    assert not queue.work("checkpoint", job, name="value0", value="another").json["stored"]
    cluster.simulate("groq", faults=[{"kind": "hang", "first": 1}])
    assert queue.chat(job, "hello").json == response


@pytest.mark.parametrize("is_evicted", [False, True])
def test_a_task_that_fails_while_it_is_folded_is_resumed(cluster, queue, archive, is_evicted):
    task_id = queue.submit()
    fold(queue, queue.job(None), for_approval=True)
    assert "x" * 400 in queue.send("GET", f"/tasks/{task_id}/progress?consistency=strong").text
    cluster.api("POST", f"/tasks/{task_id}/reject", {})
    assert cluster.wait_for(task_id)["status"] == "failed"
    if is_evicted:
        archive(task_id)
    cluster.api("POST", f"/tasks/{task_id}/resume", {})
    assert replayed(queue, queue.job(None)) == VALUES
    check_journal_and_stream(queue, task_id)


def test_a_cancelled_task_reaches_postgresql_and_runs_again(cluster, queue, archive):
    stored, rerun = queue.submit(), queue.submit()
    for _ in range(2):
        job = queue.job(None, max=1)
        fold(queue, job)
        cluster.api("POST", f"/tasks/{job['task_id']}/cancel", {})
    cluster.api("POST", f"/tasks/{rerun}/execute", {})
    assert replayed(queue, queue.job(None)) == {}
    archive(stored)
    check_journal_and_stream(queue, stored)


def test_a_follower_runs_a_task_again_that_the_leader_has_just_cancelled(cluster, queue):
    leader = cluster.leader()
    follower = next(node for node in NODES if node != leader)
    task_id = queue.submit()
    for _ in range(5):
        fold(queue, queue.job(None))
        for action, node in [("cancel", leader), ("execute", follower)]:
            path = f"/api/v1/tasks/{task_id}/{action}"
            cluster.send("POST", path, {}, url=cluster.node_url(node)).require_success(action)
    assert replayed(queue, queue.job(None)) == {}


def test_the_next_turn_gets_the_checkpoints_of_a_folded_one(cluster, queue):
    cluster.api("PATCH", f"/agents/{queue.name}", {"conversation": True})
    path = f"/agents/{queue.name}/conversations/key/messages"
    first = cluster.api("POST", path, {"value": "first"})["task_id"]
    fold(queue, queue.job(None, conversations=True), for_approval=True)
    cluster.api("POST", path, {"value": "second"})
    cluster.api("POST", f"/tasks/{first}/cancel", {})
    (turn,) = queue.work("conversation", queue.job(None, conversations=True)).json["unfinished_turns"]
    assert values(turn["checkpoints"]) == VALUES


def test_a_full_disk_budget_refuses_tasks_but_not_an_awaited_message(cluster, queue):
    task_id = queue.submit()
    fold(queue, queue.job(None))
    cluster.api("PATCH", "/cluster/settings", {"history_limit_bytes": 100_000})
    try:
        reply = queue.send("POST", "/tasks", {"title": "t", "task_type": queue.name})
        assert reply.status == 503 and "history_limit_bytes" in reply.json["detail"]
        queue.message(task_id)
    finally:
        cluster.api("PATCH", "/cluster/settings", {"history_limit_bytes": None})
    assert replayed(queue, queue.job(None)) == VALUES

"""PostgreSQL fails over to a streaming replica that lags."""

import os
import subprocess

import pytest
from harness import NODES, eventually
from harness.replica import lost_in_failover
from recovery import REWRITE_MEGABYTES, Agent, await_row, await_stored, evict, large_value, metric

CONTENT = [
    "SELECT * FROM task_journal ORDER BY task_id, started_at, entry_id",
    "SELECT * FROM usage_calls ORDER BY call_id",
    "SELECT * FROM usage_rollups ORDER BY span_seconds, summary, starts_at, series",
    "SELECT * FROM files WHERE sha256 IS NOT NULL ORDER BY file_id",
    "SELECT reader, task_id FROM notifications_read ORDER BY task_id",
    "SELECT task_id, part FROM task_resumes ORDER BY task_id, part",
]


def loss_notes(cluster, *options):
    """Whether each form of `amas usage` says that calls are lost."""
    environment = {"AMAS_URL": cluster.node_url("node1"), "AMAS_TOKEN": cluster.key}
    notes = []
    for form in [], ["--csv"], ["calls"], ["calls", "--csv"]:
        command = [cluster.amas, "usage", *form, *options]
        result = subprocess.run(command, env=environment, capture_output=True, text=True, check=True)
        notes.append("has lost model calls" in result.stderr)
    return notes


def test_everything_is_written_again_exactly_once(cluster):
    losses = {name: metric(cluster, name) for name in ("postgres_lost_total", "projection_losses_total")}
    agents = first, second, third = [Agent(cluster, node) for node in NODES]
    value = large_value()
    running = first.start()
    first.log_and_call_model(running)
    deleted_uploads = [first.upload(b"the replica has this")]
    contents = [os.urandom(1_100_000), b"attached", b"staged"]
    erased = first.start(files=[first.store_file(b"the replica has this file and its key")])
    first.work("complete", erased, result=1)
    await_stored(cluster, erased["task_id"])

    with lost_in_failover(cluster):
        first.work("checkpoint", running, name="large", value=value)
        files = [first.create_file(running, contents[0]), second.store_file(contents[1]), third.store_file(contents[2])]
        third.work("complete", third.start(files=[files[1]]), result=1)
        second.api("DELETE", f"/tasks/{erased['task_id']}")
        built_in = cluster.submit("it has checkpoints only while it runs", parameters={"code": "eval(input())\n"})
        cluster.wait_for(built_in)
        await_row(cluster, f"usage_calls WHERE task_id = '{built_in}'")
        jobs = [agent.start() for agent in agents]
        for agent, job in zip(agents, jobs, strict=True):
            agent.log_and_call_model(job)
            agent.work("checkpoint", job, name="small", value=1)
            agent.work("complete", job, result=value)
        deleted_task = second.run(value)
        third.api("DELETE", f"/tasks/{deleted_task}")
        upload = second.upload(b"kept")
        deleted_uploads.append(third.upload(b"another node deletes this"))
        for deleted in deleted_uploads:
            first.api("DELETE", f"/uploads/{deleted}")
        failed = third.start()
        third.work("checkpoint", failed, name="large", value=value)
        third.work("complete", failed, error={"message": "it can be resumed", "retry": False})
        await_stored(cluster, failed["task_id"])
        await_row(cluster, f"task_journal WHERE task_id = '{failed['task_id']}' AND kind = 'supplement'")
        notification = first.api("GET", "/notifications")["notifications"][0]
        first.api("POST", f"/notifications/{notification['notification_id']}/read")
        before = {query: cluster.psql("-c", query) for query in CONTENT}
        assert all(before.values())
        calls = first.api("GET", "/usage")["totals"]["calls"]

    assert first.when_available("POST", "/work/value", {"lease": running["lease"], "name": "large"}).json == value
    for query, rows in before.items():
        eventually(lambda query=query, rows=rows: cluster.psql("-c", query) == rows, query)
    for file, content in zip(files, contents, strict=True):
        eventually(lambda file=file, content=content: second.read_file(file) == content, "the file")
    assert third.read_file(erased["files"][0]) == 404
    for job in jobs:
        assert second.when_available("GET", f"/tasks/{job['task_id']}/data").json == value
        journal = second.api("GET", f"/tasks/{job['task_id']}/journal")
        assert journal["complete"]
        assert {entry["kind"] for entry in journal["entries"]} >= {"attempt", "checkpoint", "log", "model_call"}
    assert [one["upload_id"] for one in first.api("GET", "/uploads")["uploads"]] == [upload]
    report = first.api("GET", "/usage")
    assert (report["totals"]["calls"], report["complete"]) == (calls, True)
    eventually(lambda: metric(cluster, "postgres_rewritten_total", "model_calls") == calls - 1, "the counters")
    assert {name: metric(cluster, name) for name in losses} == losses


def test_what_no_node_still_has_is_marked_and_counted(cluster, agent):
    restarted = Agent(cluster, "node3")
    with lost_in_failover(cluster):
        job = restarted.start()
        restarted.log_and_call_model(job)
        restarted.work("complete", job, result=1)
        agent.log_and_call_model(agent.start())
        too_large = agent.run(large_value(REWRITE_MEGABYTES))
        lost_file = restarted.create_file(restarted.start(), b"only the restarted node has had this")
        run_again = agent.run(1)
        await_stored(cluster, run_again)
        cluster.script("kill", "node3", "TERM")
        cluster.script("start", "node3")
        agent.api("POST", f"/tasks/{run_again}/execute")

    assert agent.when_available("GET", f"/tasks/{too_large}/data").status == 410
    assert agent.read_file(lost_file) in (404, 410)
    for kind in "value_parts", "journal_entries", "model_calls":
        eventually(lambda kind=kind: metric(cluster, "postgres_lost_total", kind), f"the lost {kind}")
    # The large value has not displaced the other node's ledger row.
    await_row(cluster, f"usage_series WHERE agent = '{agent.name}'")
    assert metric(cluster, "postgres_lost_total", "model_calls") == 1
    assert not agent.api("GET", f"/tasks/{job['task_id']}/journal")["complete"]
    assert not agent.api("GET", "/usage")["complete"]
    created = agent.api("GET", f"/tasks/{job['task_id']}")["created_at"]
    assert agent.api("GET", f"/usage?to={created}")["complete"]
    assert all(loss_notes(cluster))
    assert not any(loss_notes(cluster, "--to", created))
    await_row(cluster, f"task_journal WHERE task_id = '{run_again}' AND kind = 'gap'")


@pytest.mark.usefixtures("immediate_eviction")
def test_an_earlier_run_does_not_replace_a_lost_one(cluster, agent):
    dependents = Agent(cluster, "node2")
    executed = agent.run("earlier result")
    parent, failed_twice, unchanged = agent.start(), agent.start(), agent.start()
    child, detached = agent.spawn(parent), agent.spawn(unchanged, detached=True)
    agent.work("complete", unchanged, result="only result")
    for job in child, failed_twice:
        agent.fail(job)
        await_stored(cluster, job["task_id"])

    with lost_in_failover(cluster):
        agent.work("complete", agent.run_again(executed, "execute"), result="new")
        agent.work("complete", agent.run_again(child["task_id"], "resume"), result="new")
        agent.fail(agent.run_again(failed_twice["task_id"], "resume"))
        # This changes its parent's row without another run.
        agent.work("complete", detached, result=1)
        dependent = dependents.submit(depends_on=[executed])
        evict(agent)

    statuses = {executed: "completed", child["task_id"]: "completed", failed_twice["task_id"]: "failed"}
    for task_id, status in statuses.items():
        task = agent.when_available("GET", f"/tasks/{task_id}").json
        assert (task["status"], task["error_details"]["reason"]) == (status, "lost_in_recovery")
        assert "earlier result" not in str([task["result"], task["agent_results"]])
        assert not agent.when_available("GET", f"/tasks/{task_id}/journal").json["complete"]
    assert agent.api("GET", f"/tasks/{unchanged['task_id']}/data") == "only result"
    children = {"lease": parent["lease"], "task_ids": [child["task_id"]]}
    assert agent.send("POST", "/work/children", children).status == 410
    assert agent.send("POST", f"/tasks/{failed_twice['task_id']}/resume", {}).status == 409
    dependents.when_available("GET", f"/tasks/{executed}")
    assert not dependents.claim()
    assert cluster.wait_for(dependent)["status"] == "failed"
    assert agent.run_again(executed, "execute")["idempotency_key"] == f"{executed}.3.0"


@pytest.mark.usefixtures("immediate_eviction")
def test_a_lost_rerun_is_marked_after_its_tombstone_has_expired(cluster, agent):
    cluster.api("PATCH", "/cluster/settings", {"tombstone_milliseconds": 1})
    tombstones = metric(cluster, "state_rows", "tombstones")
    executed, resumed = agent.run("earlier result"), agent.start()
    agent.fail(resumed)
    survivors = [agent.run("first") for _ in range(2)]
    for task_id in survivors:
        agent.work("complete", agent.run_again(task_id, "execute"), result="second")
    evict(agent)

    with lost_in_failover(cluster):
        agent.work("complete", agent.run_again(executed, "execute"), result="new")
        agent.work("complete", agent.run_again(resumed["task_id"], "resume"), result="new")
        evict(agent)
        eventually(lambda: metric(cluster, "state_rows", "tombstones") <= tombstones, "the tombstones' expiry")
    cluster.api("PATCH", "/cluster/settings", {"tombstone_milliseconds": None})

    for task_id in executed, resumed["task_id"]:
        task = agent.when_available("GET", f"/tasks/{task_id}").json
        assert task["error_details"]["reason"] == "possibly_outdated"
        assert "earlier result" not in str(task)
        assert not agent.when_available("GET", f"/tasks/{task_id}/journal").json["complete"]
    assert agent.send("GET", f"/tasks/{executed}/data").status == 404
    # One of them can share a bucket with a lost task by chance.
    assert "second" in [agent.send("GET", f"/tasks/{task_id}/data").json for task_id in survivors]
    unmark = "UPDATE tasks SET error_details = nullif(error_details -> 'previous', 'null')"
    cluster.psql("-c", f"{unmark} WHERE task_id = '{executed}'")
    assert agent.api("GET", f"/tasks/{executed}/data") == "earlier result"

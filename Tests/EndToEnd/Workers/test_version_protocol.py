"""The HTTP calls for versions, deployments, moves and exports."""

import itertools
import json
import os
import uuid
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from harness import NODES, Cluster, eventually, free_port_range, running_cluster
from raw_worker import RawQueue, problem
from support import admin_token, create_agent, node_fault, progress, provider_calls, worker_key

MATCHES = {"outcome": "matches"}


def test_a_step_keeps_its_version_prompt_and_model(cluster: Cluster, queue: RawQueue) -> None:
    task_id = queue.suspended_task("v1")
    cluster.api("PATCH", f"/agents/{queue.name}", {"prompt": "second", "model": "openai"})
    queue.message(task_id)
    assert queue.claim("v2") == queue.claim(None) == []
    job = queue.job("v1")
    assert (job["version"], job["prompt"], job["model"]) == ("v1", "first", "groq")
    assert (job["dry_replay"], job["features"]) == (
        False,
        ["divergence", "tool_spans", "flush", "once", "tool_call_ids", "verdicts", "files", "directories", "chats"],
    )
    assert [entry["version"] for entry in queue.journal(task_id, "attempt")] == ["v1", "v1"]

    other = queue.submit()
    assert queue.job("v2", protocol=1)["prompt"] == "second"
    assert queue.listed("version=v1") == [task_id]
    assert queue.listed("status=executing") == [other, task_id]
    workers = cluster.api("GET", "/workers?limit=1000")["workers"]
    assert [one["version"] for one in workers if one["name"] == queue.name and one["running"]] == ["v1", "v2"]


def test_a_canary_gets_its_share_and_a_rollback_strands_no_step(cluster: Cluster, queue: RawQueue) -> None:
    assert problem(queue.deploy("v1", percent=50, force=True)) == (409, "wrong_state")
    assert "no worker" in queue.deploy("typo").json["detail"]
    queue.claim("v1")
    assert queue.deploy("v1").json["current"] == "v1"
    tasks = {queue.submit() for _ in range(40)}
    assert queue.deploy("v2", percent=50, force=True).json["canary"] == {"version": "v2", "percent": 50}
    assert queue.claim(None) == []
    pinned = queue.job("v2", max=1)
    rest = tasks - {job["task_id"] for job in [pinned, *queue.claim("v1")]}
    assert 0 < len(rest) == queue.versions()["v2"]["queued"] < 39

    for _ in range(2):
        reply = queue.send("POST", f"/queues/{queue.name}/rollback", headers={"Idempotency-Key": queue.name})
        assert (reply.json["current"], reply.json["canary"]) == ("v1", None)
    assert {job["task_id"] for job in queue.claim("v1")} == rest
    assert not queue.versions()["v2"]["can_stop"]
    queue.work("complete", pinned, result=None)
    assert eventually(lambda: queue.claim("v2") or queue.versions().get("v2"), "the worker")["can_stop"]

    assert queue.send("DELETE", f"/queues/{queue.name}/deployment").json["previous"] == "v1"
    assert queue.submit() == queue.job(None)["task_id"]


def test_a_version_that_lacks_an_agent_is_not_deployed(cluster: Cluster, queue: RawQueue) -> None:
    for suffix in "served", "retired":
        create_agent(cluster, f"{queue.name}_{suffix}", queue.name)
    queue.nodes = itertools.repeat("node1")
    queue.submit(task_type=f"{queue.name}_served")
    queue.job("v1", agents=[queue.name, f"{queue.name}_served"])
    queue.claim("v2", agents=[queue.name])
    refused = queue.deploy("v2")
    assert refused.status == 409 and f"have: {queue.name}_served;" in refused.json["detail"]
    assert queue.deploy("v1").status == queue.deploy("v2", force=True).status == 200


@pytest.mark.three_nodes
def test_a_version_without_workers_is_reported(cluster: Cluster, queue: RawQueue) -> None:
    task_id = queue.suspended_task("v1")
    assert queue.move(task_id, "gone", force=True).result().json["steps"][0]["outcome"] == "skipped"
    assert queue.versions()["gone"]["waiting"] == 1
    queue.message(task_id)
    assert progress(cluster, task_id)["waiting"]["message"] == f"There is no worker for {queue.name} with version gone."
    eventually(lambda: queue.metric("amas_queue_version_steps", version="gone", state="queued") == [1] * 3, "metrics")
    assert queue.metric("amas_queue_version_workers", version="gone") == [0] * 3


@pytest.mark.three_nodes
def test_a_node_that_has_just_started_lists_the_workers_of_other_nodes(cluster: Cluster, queue: RawQueue) -> None:
    claim = {"queues": [queue.name], "worker": "idle", "protocol": 2, "version": "v1"}
    with ThreadPoolExecutor(1) as pool:
        url = cluster.node_url("node1")
        pool.submit(cluster.send, "POST", "/api/v1/work/claim", claim, headers={"Prefer": "wait=30"}, url=url)
        eventually(lambda: "v1" in queue.versions(), "the worker")
        with node_fault(cluster, "node2", "kill"):
            pass
        listed = cluster.send("GET", f"/api/v1/queues/{queue.name}/versions", url=cluster.node_url("node2"))
        # The step ends the claim.
        queue.submit()
    assert [(entry["version"], entry["workers"]) for entry in listed.json["versions"]] == [("v1", 1)]


def test_a_dry_replay_can_only_read(cluster: Cluster, queue: RawQueue) -> None:
    task_id = queue.submit()
    job = queue.job("v1")
    responses = [queue.chat(job, "hello").require_success("chat").text for _ in range(2)]
    queue.work("checkpoint", job, name="charge", value=1550)
    queue.work("complete", job, approval={"name": "ship", "details": {"order": 7}})
    before = queue.task(task_id)

    move = queue.move(task_id, "v2", dry_run=True)
    dry = queue.job("v2")
    assert (dry["dry_replay"], dry["version"], dry["idempotency_key"]) == (True, "v2", job["idempotency_key"])
    assert queue.work("job", dry).json == dry
    assert queue.work("checkpoints", dry).json["open_approval"]["details"] == {"order": 7}
    assert queue.work("value", dry, name="charge").json == 1550
    assert queue.send("POST", "/work/heartbeat", {"leases": [{"lease": dry["lease"]}]}).status == 204
    assert [queue.chat(dry, "hello").text for _ in range(2)] == responses
    write = {"lease": dry["lease"], "part": "p", "index": 0, "values": ["text"]}
    refusals = [
        queue.chat(dry, "hello"),
        queue.chat(dry, "another request"),
        queue.post("checkpoint", dry, name="new", value=1),
        queue.post("wait", dry, name="new", seconds=0),
        queue.post("spawn", dry, name="new", task={"title": "t", "task_type": queue.name}),
        queue.post("log", dry, lines=[]),
        queue.send("POST", "/work/emit", {"writes": [write]}),
        queue.post("complete", dry, result=1),
        queue.post("complete", dry, error={"message": "failed"}),
        queue.post("complete", dry, approval={"name": "new"}),
    ]
    for reply in refusals:
        assert problem(reply) == (409, "dry_replay"), reply.text
    assert refusals[0].json["error"]["code"] == "dry_replay"
    for _ in range(2):
        queue.work("complete", dry, replay=MATCHES)
    report = move.result().json
    assert (report["moved"], report["steps"][0]["outcome"]) == (False, "matches")
    assert (queue.task(task_id), provider_calls(cluster)) == (before, 2)

    cluster.api("POST", f"/tasks/{task_id}/approve", {})
    job = queue.job("v1")
    assert (job["attempt"], queue.chat(job, "hello").text) == (2, responses[0])
    assert queue.post("complete", job, replay=MATCHES).status == 422


@pytest.mark.parametrize("outcome", ["diverged", "failed"])
def test_a_move_is_refused_unless_its_replay_matches(queue: RawQueue, outcome: str) -> None:
    task_id = queue.suspended_task("v1")
    move = queue.move(task_id, "v2")
    queue.work("complete", queue.job("v2"), replay={"outcome": outcome, "message": "charge was renamed"})
    assert (problem(move.result()), move.result().json["detail"]) == ((409, "diverged"), "charge was renamed")
    assert queue.task(task_id)["execution_metadata"]["version"] == "v1"


@pytest.mark.three_nodes
def test_a_move_commits_only_if_nothing_was_stored_since(cluster: Cluster, queue: RawQueue) -> None:
    task_id = queue.suspended_task("v1")
    queue.message(task_id)
    move = queue.move(task_id, "v2")
    dry = queue.job("v2")
    job = queue.job("v1")
    assert problem(queue.send("POST", f"/tasks/{task_id}/move", {"version": "v2", "force": True})) == (409, "task_busy")
    # The dry replay must not call a provider on behalf of the step's real lease.
    cluster.api("PATCH", f"/agents/{queue.name}", {"replay_model_calls": False})
    assert [problem(queue.chat(dry, "hello")) for _ in NODES] == [(409, "dry_replay")] * 3
    queue.work("checkpoint", job, name="ship", value=True)
    queue.work("complete", job, release=True)
    queue.work("complete", dry, replay=MATCHES)
    assert problem(move.result()) == (409, "task_busy")


@pytest.mark.three_nodes
def test_a_move_survives_the_death_of_its_worker_and_of_the_leader(cluster: Cluster, queue: RawQueue) -> None:
    task_id = queue.suspended_task(None)
    leader = cluster.api("GET", "/cluster")["leader"]
    requesting, working = (node for node in NODES if node != leader)
    queue.nodes = itertools.repeat(working)
    move = queue.move(task_id, "v2", url=cluster.node_url(requesting))
    lost = queue.job("v2", lease_seconds=2)
    dry = queue.job("v2")
    assert problem(queue.post("complete", lost, replay=MATCHES)) == (409, "stale_lease")
    with node_fault(cluster, leader, "kill"):
        eventually(lambda: queue.post("complete", dry, replay=MATCHES).status == 204, "a new leader")
        assert move.result().json["moved"]
    assert not queue.move(task_id, "v2").result().json["moved"]
    (entry,) = queue.journal(task_id, "move")
    assert entry.items() >= {"from_version": None, "version": "v2", "forced": False, "moved_by": "operator"}.items()
    queue.message(task_id)
    assert queue.claim(None) == []
    assert queue.job("v2")["attempt"] == 2


@pytest.mark.three_nodes
def test_a_replay_whose_requesting_node_has_died_moves_nothing(cluster: Cluster, queue: RawQueue) -> None:
    task_id = queue.suspended_task("v1")
    leader = cluster.api("GET", "/cluster")["leader"]
    follower = next(node for node in NODES if node != leader)
    queue.nodes = itertools.repeat(leader)
    queue.move(task_id, "v2", url=cluster.node_url(follower))
    abandoned = queue.job("v2")
    with node_fault(cluster, follower, "kill"):
        queue.work("complete", abandoned, replay=MATCHES)
        repeated = queue.move(task_id, "v2")
        queue.work("complete", queue.job("v2"), replay=MATCHES)
        assert repeated.result().json["steps"][0]["from_version"] == "v1"


def test_the_steps_of_a_plan_move_together_or_by_selection(queue: RawQueue) -> None:
    task_id = queue.submit(plan={"steps": [{"id": name, "agent": queue.name} for name in "ab"]})
    for version in "v1", "v2":
        queue.suspend(queue.job(version, max=1))
    move = queue.move(task_id, "v3")
    for outcome in "matches", "diverged":
        queue.work("complete", queue.job("v3"), replay={"outcome": outcome})
    assert problem(move.result()) == (409, "diverged")
    for selection, moved in ({"queue": "other"}, []), ({"from_version": "v1"}, ["a"]), ({"step": "b"}, ["b"]):
        report = queue.move(task_id, "v3", force=True, **selection).result().json
        assert ([step["step"] for step in report["steps"]], report["moved"]) == (moved, bool(moved))


@pytest.mark.parametrize("is_archived", [False, True])
def test_a_diverged_task_is_exported_and_resumed(
    cluster: Cluster, queue: RawQueue, archive: Callable[[str], None], is_archived: bool
) -> None:
    task_id = queue.submit(parameters={"order": 7})
    job = queue.job("v1")
    large = "x" * (2 << 20)
    response = queue.chat(job, "hello").text
    queue.work("checkpoint", job, name="scan", value=large)
    queue.work("checkpoint", job, name="card", error={"type": "ValueError"})
    queue.work("checkpoint", job, name="mail", value=1, call="mail")
    queue.message(task_id)
    cluster.api("PATCH", f"/agents/{queue.name}", {"prompt": "second"})
    line = {"number": 1, "at": 0, "message": "went on", "divergence": True}
    queue.work("complete", job, error={"message": "renamed", "diverged": True, "forget": ["card"]}, lines=[line])
    for outcome in "failed", "continued":
        assert sum(queue.metric("amas_replay_divergences_total", outcome=outcome)) == 1
    if is_archived:
        archive(task_id)
    assert (queue.listed("version=v1&status=failed"), queue.listed("version=v2")) == ([task_id], [])
    assert queue.task(task_id)["execution_metadata"]["version"] == "v1"
    assert problem(queue.move(task_id, "v2").result()) == (409, "wrong_state")

    export = cluster.api("GET", f"/tasks/{task_id}/export")
    (step,) = export["steps"]
    assert (export["status"], export["error_details"]["reason"]) == ("failed", "diverged")
    for name in "version", "prompt", "parameters", "idempotency_key":
        assert step["job"][name] == job[name]
    assert "amas_lease" not in json.dumps(export)
    assert [entry.get("value") or entry["error"] for entry in step["checkpoints"]] == [large, {"type": "ValueError"}, 1]
    assert step["messages"] == [{"topic": "user", "value": "hello", "sent_by": "operator"}]
    assert [stored["body"] for stored in step["model_responses"]] == [response]

    cluster.api("POST", f"/tasks/{task_id}/resume", {"version": "v2", "from": "mail"})
    job = queue.job("v2")
    assert (job["version"], job["prompt"]) == ("v2", "second")
    entries = queue.work("checkpoints", job).json["checkpoints"]
    assert [entry["name"] for entry in entries if entry.get("discarded")] == ["mail"]
    assert queue.work("wait", job, name="reply", topics=["user"]).json["ready"]
    queue.work("complete", job, result=None)
    assert problem(queue.send("GET", f"/tasks/{task_id}/export")) == (409, "wrong_state")


def test_an_export_needs_both_rights_and_is_audited(cluster: Cluster, queue: RawQueue) -> None:
    task_id = queue.suspended_task("v1")
    path = f"/api/v1/tasks/{task_id}/export"
    for queues, status in ({}, 403), ({"queues": ["other"]}, 403), ({"queues": [queue.name]}, 200):
        body = {"title": "export", "scopes": ["task:execute"], **queues}
        key = cluster.api("POST", "/auth/api-keys", body, admin_token(cluster))["key"]
        assert cluster.send("GET", path, None, key).status == status
    key = worker_key(cluster, queue.name)["key"]
    forced = {"version": "v2", "force": True}
    assert cluster.send("GET", path, None, key).status == 403
    assert cluster.send("POST", f"/api/v1/tasks/{task_id}/move", forced, key).status == 403
    assert cluster.send("PUT", f"/api/v1/queues/{queue.name}/deployment", forced, key).status == 403

    queue.move(task_id, "v2", force=True).result()
    queue.deploy("v2", force=True)
    expected = {("task.export", f"task/{task_id}"), ("task.move", f"task/{task_id}")}
    expected.add(("queue.deploy", f"queue/{queue.name}"))

    def audited() -> set[tuple[str, str]]:
        records = [one for action, _ in expected for one in cluster.api("GET", f"/audit?action={action}")["records"]]
        return {(record["action"], record["resource"]) for record in records if record["result"] == "done"}

    eventually(lambda: expected <= audited(), "the audit records", 15)


def test_the_span_of_a_model_call_has_the_version(cluster: Cluster, queue: RawQueue) -> None:
    queue.submit()
    queue.nodes = itertools.repeat("node1")
    trace_id = uuid.uuid4().hex
    queue.chat(queue.job("v1"), "hello", traceparent=f"00-{trace_id}-{'1' * 16}-01").require_success("chat")
    trace = cluster.send("GET", f"/api/v1/system/traces/{trace_id}", url=cluster.node_url("node1"))
    assert '"amas.version","value":{"stringValue":"v1"}' in trace.text


def test_the_ledger_has_the_version(cluster: Cluster, queue: RawQueue) -> None:
    for version in "v1", "v2", "v2", None:
        queue.submit()
        queue.chat(queue.job(version), "hello").require_success("chat")

    def calls() -> dict[str | None, int]:
        groups = cluster.api("GET", f"/usage?agent={queue.name}&group_by=version")["groups"]
        return {group["version"]: group["calls"] for group in groups}

    eventually(lambda: calls() == {"v1": 1, "v2": 2, None: 1}, "the ledger")
    (call,) = cluster.api("GET", f"/usage/calls?agent={queue.name}&version=v1")["calls"]
    assert call["version"] == "v1"


def test_the_ledger_works_before_it_has_a_column_for_versions(cluster: Cluster) -> None:
    programs = cluster.amas, Path(os.environ["TEST_SIMULATOR"])
    with running_cluster(*programs, free_port_range(), "--nodes", "1", AMAS_CLUSTER_COMPAT_VERSION="12") as older:
        body = {"model": "groq", "messages": [{"role": "user", "content": "hello"}]}
        older.send("POST", "/v1/chat/completions", body).require_success("chat")
        (call,) = eventually(lambda: older.send("GET", "/api/v1/usage/calls").json.get("calls"), "the ledger")
        assert (call["version"], older.psql("-c", "SELECT count(*) FROM schema_migrations")) == (None, "18")
        assert problem(older.send("GET", "/api/v1/usage?group_by=version")) == (503, "not_ready")

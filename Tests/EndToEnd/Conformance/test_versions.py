"""Versions, and rule 6 of replay. A task's parameters list the calls that the code of each version makes."""

import amas
import pytest
from queues import LEASE_SECONDS
from scenarios import scenario

OLD = ["check", "charge", "receive", "ship"]
DIVERGING = {
    "renamed": ["check", "pay", "receive", "ship"],
    "inserted": ["check", "audit", "charge", "receive", "ship"],
    "shortened": ["check"],
}


def deploy(queue, version, **settings):
    worker = queue.start("versioned", version=version, idle_seconds=0, **settings)
    queue.cluster.api("PUT", f"/queues/{queue.name}/deployment", {"version": version})
    return worker


def suspend_on_old_code(queue, new):
    deploy(queue, "old")
    run = queue.new_run().submit("versioned", {"old": OLD, "new": new}, max_attempts=3)
    run.await_suspension()
    deploy(queue, "new")
    return run


@scenario("versioned", version="new")
def test_a_new_task_takes_a_patch_in_every_attempt(run):
    calls = ["check", "patched 1", "charge", "patched 2"]
    assert run.submit("versioned", {"new": calls}).finish().data == {"version": "new", "values": run.values(*calls)}


def test_a_step_stays_on_its_version_and_a_dry_replay_changes_nothing(queue):
    run = suspend_on_old_code(queue, OLD)
    assert queue.new_run().submit("versioned", {"new": []}).finish().data["version"] == "new"
    (step,) = queue.client.move(run.id, "new", dry_run=True)["steps"]
    assert step["outcome"] == "matches", step["message"]
    assert [mark.worker for mark in run.matching("mark", "charge")] == [0, 1]
    assert run.acts == ["check", "charge"]
    run.send("note", "go")
    assert run.finish().data["version"] == "old"


def test_a_dry_replay_does_not_run_an_unfinished_checkpoint(queue):
    deploy(queue, "old")
    run = queue.new_run()
    run.fail("charge", "later", seconds=3600)
    run.submit("versioned", {"old": OLD, "new": OLD}, max_attempts=2)
    queue.until(lambda: run.attempts() == ["failed"], "the failure", 0.3)
    worker = deploy(queue, "new")
    assert queue.client.move(run.id, "new")["moved"]
    worker.stop()
    assert run.acts == ["check", "charge"]


def test_a_task_moves_to_code_without_one_of_its_checkpoints(queue):
    run = suspend_on_old_code(queue, ["charge", "receive", "ship"])
    assert queue.client.move(run.id, "new")["moved"]
    run.send("note", "go")
    assert run.finish().data == {"version": "new", "values": [run.value("charge"), "go", run.value("ship")]}


def test_a_patch_applies_only_after_the_stored_part(queue):
    run = suspend_on_old_code(queue, ["check", "patched 1", "charge", "receive", "patched 2", "ship"])
    run.fail("ship", "later", times=1)
    assert queue.client.move(run.id, "new")["moved"]
    run.send("note", "go")
    assert run.finish().data["values"] == [*run.values("check", "charge"), "go", *run.values("patched 2", "ship")]
    assert run.acts == ["check", "charge", "patched 2", "ship", "ship"]


@pytest.mark.parametrize("change", DIVERGING)
def test_rule_6_a_divergence_is_noticed_before_it_acts(queue, change):
    run = suspend_on_old_code(queue, DIVERGING[change])
    with pytest.raises(amas.APIError, match="409 diverged.*charge"):
        queue.client.move(run.id, "new")
    queue.client.move(run.id, "new", force=True)
    run.send("note", "go")
    task = run.finish("failed")
    assert task["error_details"]["reason"] == "diverged" and "charge" in task.error
    assert run.acts == ["check", "charge"]
    assert [message["status"] for message in run.journal("message")] == ["unread"]
    queue.client.resume(run.id, version="old")
    assert run.finish().data["values"] == [*run.values("check", "charge"), "go", run.value("ship")]


def test_rule_6_a_rename_is_noticed_after_a_kill_inside_the_checkpoint(queue):
    worker = deploy(queue, "old", lease_seconds=LEASE_SECONDS)
    run = queue.new_run()
    run.hold("act", "charge")
    run.submit("versioned", {"old": OLD, "new": DIVERGING["renamed"]}).await_report("act", "charge")
    worker.crash()
    deploy(queue, "new")
    queue.until(lambda: run.attempts() == ["lost"], "the lease to expire", 0.5)
    queue.client.move(run.id, "new", force=True)
    assert run.finish("failed")["error_details"]["reason"] == "diverged"
    assert run.acts == ["check", "charge"]


@pytest.mark.needs_server("a cluster in memory runs the agents of one language")
def test_rule_6_a_step_does_not_continue_in_another_language(queue, other_sdk):
    if queue.sdk == "custom":
        pytest.skip("the Python package does not recognise the checkpoints of a new SDK")
    deploy(queue, "old")
    run = queue.new_run().submit("versioned", {"old": OLD, "new": OLD})
    run.await_suspension()
    deploy(queue, "new", sdk=other_sdk)
    with pytest.raises(amas.APIError, match="409 diverged.*language"):
        queue.client.move(run.id, "new")
    queue.client.move(run.id, "new", force=True)
    run.send("note", "go")
    assert "language" in run.finish("failed").error
    assert {report.worker for report in run.reports} == {0}
    queue.client.resume(run.id, version="old")
    assert run.finish().data["values"] == [*run.values("check", "charge"), "go", run.value("ship")]

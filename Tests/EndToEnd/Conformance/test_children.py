"""Children, also in another language."""

import pytest
from scenarios import scenario

CHILDREN = [{"label": "good", "data": ["ü🙂", 0.5, None]}, {"label": "bad"}, {"label": "idle", "waits": True}]


def drive_family(run, child_type):
    run.fail("bad", "fatal")
    run.submit("parent", {"type": child_type, "children": CHILDREN}).await_passed("idle")
    run.send("cancel", True)
    good, bad, idle = run.finish().data
    assert [good["status"], bad["status"], idle["status"]] == ["completed", "failed", "cancelled"]
    assert good["data"] == {"value": run.value("good"), "parent": run.id, "parameters": CHILDREN[0]}
    assert run.value("bad") in bad["error"]
    children = [run.marks[f"spawn {child['label']}"] for child in CHILDREN]
    assert [entry["task_id"] for entry in run.journal("child")] == children
    assert run.marks["select"] == ["child", children[0], "completed"]


@scenario("parent", "child")
def test_children_start_once_and_are_selected_cancelled_and_joined(run):
    drive_family(run, run.queue.agent_id("child"))


@pytest.mark.needs_server("a cluster in memory runs the agents of one language")
def test_a_suspended_parent_joins_children_in_another_language(queue, other_sdk):
    other = f"{queue.name}_other"
    queue.start("child", sdk=other_sdk, queue=other)
    queue.start("parent", child_task_types=[f"{other}_child"], idle_seconds=0)
    run = queue.new_run()
    run.scripts["good"] = run.await_suspension
    drive_family(run, f"{other}_child")


def test_a_cancellation_spares_only_detached_children(queue):
    queue.start("parent", "child")
    children = [{"label": "attached", "waits": True}, {"label": "detached", "waits": True, "detached": True}]
    run = queue.new_run().submit("parent", {"type": queue.agent_id("child"), "children": children})
    run.await_passed("spawn detached")
    queue.client.cancel(run.id)
    run.finish("cancelled", run.marks["spawn attached"])
    queue.client.send(run.marks["spawn detached"], "note", True)
    run.finish("completed", run.marks["spawn detached"])


def test_cancelling_a_failed_parent_cancels_its_children(queue):
    queue.start("parent", "child")
    # The second entry makes the parent fail once it has started the first child.
    children = [{"label": "idle", "waits": True}, None]
    run = queue.new_run().submit("parent", {"type": queue.agent_id("child"), "children": children})
    run.finish("failed")
    queue.client.cancel(run.id)
    run.finish("cancelled", run.marks["spawn idle"])

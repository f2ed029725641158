"""Retention keeps what an unfinished task needs, and no step runs without its inputs."""

import pytest
from harness import eventually
from recovery import await_row, evict, large_value

pytestmark = pytest.mark.usefixtures("immediate_eviction")


def test_dependencies_baselines_and_children_outlast_their_period(cluster, agent):
    value = large_value()
    dependency, baseline, unneeded = agent.run(value), agent.run(1), agent.run(2)
    parent = agent.start(depends_on=[dependency], baseline_task_id=baseline)
    child = agent.work("spawn", parent, name="child", task={"title": "t", "task_type": agent.name})["value"]["task_id"]
    agent.work("complete", eventually(agent.claim, "the child"), result="from the child")
    agent.suspend(parent)
    needed = {dependency, baseline, child}
    evict(agent)
    finished = f"task_type = '{agent.name}' AND status = 'completed'"
    cluster.psql("-c", f"UPDATE tasks SET completed_at = now() - interval '9 days' WHERE {finished}")

    cluster.api("PATCH", "/cluster/settings", {"task_retention_days": 7})
    await_row(cluster, f"task_deletions WHERE task_id = '{unneeded}'")
    assert {agent.send("GET", f"/tasks/{task}").status for task in needed} == {200}
    assert agent.send("DELETE", f"/tasks/{baseline}").status == 409
    agent.wake(parent)
    job = eventually(agent.claim, "the parent")
    assert agent.work("job", job)["inputs"][dependency]["data"] == value
    assert agent.work("children", job, task_ids=[child])["tasks"][0]["result"]["data"] == "from the child"

    agent.work("complete", job, result=1)
    for task in needed:
        await_row(cluster, f"task_deletions WHERE task_id = '{task}'")


@pytest.mark.parametrize(
    "loss",
    ["DELETE FROM tasks", """UPDATE tasks SET result = NULL, error_details = '{"reason": "lost_in_recovery"}'"""],
)
def test_a_step_fails_if_its_dependency_is_lost(cluster, agent, loss):
    dependency = agent.run(1)
    job = agent.start(depends_on=[dependency])
    agent.suspend(job)
    built_in = cluster.submit("held", depends_on=[dependency], parameters={"code": "x = 1"}, auto_execute=False)
    evict(agent)
    cluster.psql("-c", f"{loss} WHERE task_id = '{dependency}'")

    agent.wake(job)
    assert not agent.claim()
    agent.api("POST", f"/tasks/{built_in}/execute")
    for task_id in job["task_id"], built_in:
        task = cluster.wait_for(task_id)
        assert task["status"] == "failed"
        assert f"the dependency {dependency} was deleted, or lost" in str(task)


def test_a_step_waits_while_its_dependency_runs_again(agent):
    dependency = agent.run("first")
    job = agent.start(depends_on=[dependency])
    agent.suspend(job)
    agent.api("POST", f"/tasks/{dependency}/execute")
    second_run = eventually(agent.claim, "the second run")
    agent.wake(job)
    assert not agent.claim()
    agent.work("complete", second_run, result="second")
    assert eventually(agent.claim, "the dependent")["inputs"][dependency]["data"] == "second"


def test_a_resumed_task_has_its_children_and_dependencies(cluster, agent):
    dependency, unneeded = agent.run("input"), agent.run(1)
    parent = agent.start(depends_on=[dependency])
    child = agent.spawn(parent)
    agent.work("complete", child, result="from the child")
    agent.fail(parent)
    evict(agent)
    finished = f"task_type = '{agent.name}' AND status = 'completed'"
    cluster.psql("-c", f"UPDATE tasks SET completed_at = now() - interval '9 days' WHERE {finished}")
    cluster.api("PATCH", "/cluster/settings", {"task_retention_days": 7})
    await_row(cluster, f"task_deletions WHERE task_id = '{unneeded}'")

    job = agent.run_again(parent["task_id"], "resume")
    assert agent.work("job", job)["inputs"][dependency]["data"] == "input"
    assert agent.work("children", job, task_ids=[child["task_id"]])["tasks"][0]["result"]["data"] == "from the child"


def test_a_lost_child_is_an_error_and_a_deleted_one_is_null(cluster, agent):
    parent = agent.start()
    lost, deleted = agent.spawn(parent), agent.spawn(parent)
    for child in lost, deleted:
        agent.work("complete", child, result=1)
    evict(agent)
    cluster.psql("-c", f"DELETE FROM tasks WHERE task_id = '{lost['task_id']}'")
    agent.api("DELETE", f"/tasks/{deleted['task_id']}")
    assert agent.work("children", parent, task_ids=[deleted["task_id"], "unknown"])["tasks"] == [None, None]
    assert agent.send("POST", "/work/children", {"lease": parent["lease"], "task_ids": [lost["task_id"]]}).status == 410


@pytest.mark.slow
def test_the_upload_of_a_baseline_does_not_expire(cluster, agent):
    needed, unneeded = agent.upload(b"x = 1"), agent.upload(b"x = 2")
    baseline = agent.start(target=f"upload:{needed}")
    agent.work("complete", baseline, result=1)
    agent.submit(baseline_task_id=baseline["task_id"])
    evict(agent)
    cluster.psql("-c", f"UPDATE files SET expires_at = '2001-01-01' WHERE file_id IN ('{needed}', '{unneeded}')")
    eventually(lambda: agent.send("GET", f"/uploads/{unneeded}").status == 404, "the expiry", 180, interval=1)
    await_row(cluster, f"files WHERE file_id = '{needed}' AND expires_at > now()")

"""A backup is restored beside a database that has survived."""

import shutil

from harness import NODES, eventually, execute
from recovery import Agent, await_stored, large_value


def test_tasks_that_have_finished_since_stay_finished(cluster, agent, tmp_path):
    value = large_value()
    successors, parents = Agent(cluster, "node1"), Agent(cluster, "node1")
    completed, cancelled, failed, waiting = agent.start(concurrency_key="order"), *(agent.start() for _ in range(3))
    for job in completed, cancelled, failed, waiting:
        agent.work("checkpoint", job, name="large", value=value)
    agent.suspend(waiting)
    dependent = successors.submit(depends_on=[completed["task_id"]])
    next_with_key = successors.submit(concurrency_key="order")
    parent = parents.start()
    parents.work("spawn", parent, name="child", task={"title": "t", "task_type": parents.name})
    child = eventually(parents.claim, "the child")
    parents.work("wait", parent, name="join", children=[child["task_id"]])
    parents.work("complete", parent, wait=["join"])
    backup = tmp_path / "backup"
    execute(cluster.amas, "backup", "create", backup, env={"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key})

    agent.work("complete", completed, result="shipped")
    agent.work("complete", failed, error={"message": "it can be resumed", "retry": False})
    agent.api("POST", f"/tasks/{cancelled['task_id']}/cancel")
    parents.work("complete", child, result=1)
    for job in completed, cancelled, failed, child:
        await_stored(cluster, job["task_id"])
    for node in NODES:
        cluster.script("kill", node, "KILL")
    directory = cluster.data / "nodes/node1"
    shutil.rmtree(directory / "data")
    options = ["--config", directory / "amas.yaml", "--allow-connected-nodes"]
    assert "stay finished: 4" in execute(cluster.amas, "backup", "restore", backup, *options, env=cluster.environment)
    cluster.script("start", "node1")
    eventually(lambda: agent.send("GET", "/ready").status == 200, "the restored node")

    statuses = [agent.api("GET", f"/tasks/{job['task_id']}")["status"] for job in (completed, cancelled, failed)]
    assert statuses == ["completed", "cancelled", "failed"]
    jobs = {job["task_id"]: job for job in (eventually(successors.claim, "a successor") for _ in range(2))}
    assert jobs.keys() == {dependent, next_with_key}
    assert jobs[dependent]["inputs"][completed["task_id"]]["data"] == "shipped"
    assert eventually(parents.claim, "the parent")["task_id"] == parent["task_id"]
    assert not agent.claim()
    agent.wake(waiting)
    agent.api("POST", f"/tasks/{failed['task_id']}/resume", {})
    for _ in range(2):
        assert agent.work("value", eventually(agent.claim, "a continued task"), name="large") == value

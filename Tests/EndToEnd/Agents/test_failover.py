"""Agents finish their work after all nodes were killed in the middle of it."""

import os
import signal
import time

import pytest
from harness import NODES
from harness.provider import Script
from project import AVERAGE, Run, answer, edit, write

pytestmark = pytest.mark.three_nodes

FILES = {
    "a.py": AVERAGE,
    "Dockerfile": "FROM debian:latest\n",
    "query.sql": "SELECT * FROM orders WHERE name LIKE '%a';\n",
    "rules.yml": "groups:\n- name: shop\n  rules:\n  - alert: Down\n    expr: up == 0\n",
    "openapi.yaml": "openapi: 3.0.3\ninfo: {title: Shop, version: '1'}\npaths: {}\n",
}
WRITERS = ["documentation", "test_generation", "deployment"]
FIXERS = ["code_review", "security_scan", "performance_analysis", "monitoring", "api_review"]


def crash_and_restart(cluster):
    # All stop first, because a task that moves from one dying node to the next counts as the cause of their deaths.
    for node in NODES:
        os.kill(cluster.pid(node), signal.SIGSTOP)
    for node in NODES:
        cluster.script("kill", node, "KILL")
    cluster.up()


def crash_followers_first(cluster):
    leader = cluster.leader()
    followers = [cluster.pid(node) for node in NODES if node != leader]
    for number in signal.SIGSTOP, signal.SIGKILL:
        for process in followers:
            os.kill(process, number)
    # Meanwhile the leader appends their deaths, which moves their tasks to each other and to itself.
    time.sleep(0.45)
    cluster.script("kill", leader, "KILL")
    cluster.script("start", leader)
    cluster.up()


def test_a_patch_survives_the_death_of_its_node(cluster, project):
    project.add(FILES)
    tasks = {}
    for kind in WRITERS + FIXERS:
        turns = [[write(f"{kind}.md", "first\n")], [edit(f"{kind}.md", "first", "first, second")], answer(), answer()]
        script = Script(turns, held_turn=2)
        tasks[kind] = project.submit(kind, script, parameters={"fix": True} if kind in FIXERS else None), script
        assert script.held.wait(60), kind
    crash_and_restart(cluster)
    for kind, (task_id, script) in tasks.items():
        script.released.set()
        run = Run(script, cluster.wait_for(task_id))
        assert "The patch adds" in run.result["output"], kind
        assert script.requested_turns[:4] == [1, 2, 2, 3], kind
        project.git_apply(run.patch)
        assert project.files[f"{kind}.md"] == b"first, second\n"


@pytest.mark.parametrize(
    ("busy_nodes", "crash"), [*(([node], crash_and_restart) for node in NODES), (NODES, crash_followers_first)]
)
def test_a_crash_of_all_nodes_fails_no_task_as_poison(cluster, project, busy_nodes, crash):
    """If a node with tasks restarts first, some of them move to nodes that are still down."""
    project.add(FILES)
    submitted = {}
    for _ in range(3 * len(NODES)):
        script = Script([[write("a.md", "first\n")], answer(), answer()], held_turn=2)
        submitted[project.submit("documentation", script)] = script
        assert script.held.wait(60)
    running = []
    for task_id in submitted:
        if cluster.api("GET", f"/tasks/{task_id}?consistency=strong")["execution_metadata"]["node"] in busy_nodes:
            running.append(task_id)
        else:
            cluster.api("POST", f"/tasks/{task_id}/cancel")
            cluster.wait_for(task_id)
    assert running

    crash(cluster)
    for script in submitted.values():
        script.released.set()
    for task_id in running:
        task = cluster.wait_for(task_id)
        assert task["status"] == "completed", task["error_details"]

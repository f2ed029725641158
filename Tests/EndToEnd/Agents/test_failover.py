"""Every writing agent finishes its patch after the nodes were killed in the middle of it."""

import os
import signal

import pytest
from harness import NODES
from harness.provider import Script
from project import AVERAGE, Run, answer, edit, write

FILES = {
    "a.py": AVERAGE,
    "Dockerfile": "FROM debian:latest\n",
    "query.sql": "SELECT * FROM orders WHERE name LIKE '%a';\n",
    "rules.yml": "groups:\n- name: shop\n  rules:\n  - alert: Down\n    expr: up == 0\n",
    "openapi.yaml": "openapi: 3.0.3\ninfo: {title: Shop, version: '1'}\npaths: {}\n",
}
WRITERS = ["documentation", "test_generation", "deployment"]
FIXERS = ["code_review", "security_scan", "performance_analysis", "monitoring", "api_review"]


@pytest.mark.slow
def test_a_patch_survives_the_death_of_its_node(cluster, project):
    project.add(FILES)
    tasks = {}
    for kind in WRITERS + FIXERS:
        turns = [[write(f"{kind}.md", "first\n")], [edit(f"{kind}.md", "first", "first, second")], answer(), answer()]
        script = Script(turns, held_turn=2)
        tasks[kind] = project.submit(kind, script, parameters={"fix": True} if kind in FIXERS else None), script
        assert script.held.wait(60), kind
    # All stop first, because a task that moves from one dying node to the next counts as the cause of their deaths.
    for node in NODES:
        os.kill(cluster.pid(node), signal.SIGSTOP)
    for node in NODES:
        cluster.script("kill", node, "KILL")
    cluster.up()
    for kind, (task_id, script) in tasks.items():
        script.released.set()
        run = Run(script, cluster.wait_for(task_id))
        assert script.requested_turns[:4] == [1, 2, 2, 3] and "The patch adds" in run.result["output"], kind
        project.git_apply(run.patch)
        assert project.files[f"{kind}.md"] == b"first, second\n"

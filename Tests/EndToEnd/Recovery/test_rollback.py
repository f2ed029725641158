"""The data directories come back from snapshots, beside a database that has survived.

Here PostgreSQL is unreachable when the nodes start. The conversation drill covers the case that it is reachable.
"""

import contextlib
import json
import os
import signal

from chat import Chat, await_saved
from harness import NODES, eventually, execute
from harness.volumes import await_readiness, kill_nodes, restore_snapshots, start_nodes, take_snapshots
from recovery import Agent, await_row, await_stored, metric

REMEDY = "amas cluster accept-rollback"
TABLES = "projection", "tasks", "task_events", "audit_logs", "users", "conversation_archive", "conversation_rows"


@contextlib.contextmanager
def no_new_connections(cluster):
    postmaster = int((cluster.data / "pg.pid").read_text())
    os.kill(postmaster, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(postmaster, signal.SIGCONT)


def contents(cluster):
    return [sorted(cluster.psql("-c", f"TABLE {table}").splitlines()) for table in TABLES]


def command(cluster, *arguments, **options):
    environment = {"AMAS_URL": cluster.node_url("node2"), "AMAS_TOKEN": cluster.key}
    return execute(cluster.amas, *arguments, env=environment, **options)


def commit_index(agent):
    return agent.api("GET", "/cluster")["indices"]["commit"]


def test_a_log_that_has_grown_past_the_database_waits_for_the_operator(own_cluster):
    cluster = own_cluster
    agent, other, chat = Agent(cluster, "node1"), Agent(cluster, "node1"), Chat(cluster)
    assert agent.send("POST", "/cluster/accept-rollback").status == 409
    chat.turn("old")
    deleted = Chat(cluster)
    deleted.turn("private")
    shipped = agent.submit()
    await_saved(cluster)
    take_snapshots(cluster)
    await_readiness(cluster)
    agent.work("complete", eventually(agent.claim, "the task"), result="shipped")
    chat.turn("new")
    deleted.api("DELETE", deleted.path)
    removed = Agent(cluster, "node1")
    agent.api("DELETE", f"/agents/{removed.name}")
    await_stored(cluster, shipped)
    await_saved(cluster)
    await_row(cluster, f"audit_logs WHERE resource = 'agent/{removed.name}' AND action LIKE '%.delete'")
    lost_index = commit_index(agent)
    kill_nodes(cluster)
    restore_snapshots(cluster)
    before = contents(cluster)

    with no_new_connections(cluster):
        start_nodes(cluster)
        await_readiness(cluster)
        during_outage = other.run("outage")
        while commit_index(agent) <= lost_index + 10:
            other.run("filler")
        chat.turn("outage")
        waiting = other.submit()
        kill_nodes(cluster)
    start_nodes(cluster)

    await_readiness(cluster, REMEDY)
    assert metric(cluster, "rollback_detected") == len(NODES)
    assert REMEDY in command(cluster, "doctor", exit_codes=range(1, 5))
    claim = {"queues": [other.name], "worker": "w", "protocol": 2}
    for path, body in ("/tasks", {"title": "t", "task_type": agent.name}), ("/work/claim", claim):
        refusal = agent.send("POST", path, body)
        assert refusal.status == 503 and REMEDY in refusal.text
    for path in chat.path, "/tasks", f"/tasks/{shipped}", f"/tasks/{shipped}/journal":
        outdated = agent.send("GET", path)
        assert outdated.status == 503 and REMEDY in outdated.text, path
    plan = json.loads(command(cluster, "cluster", "accept-rollback", "--dry-run", "-o", "json"))
    assert (plan["generation"], plan["finished_tasks"]) == (2, 1)
    assert {change["resource"] for change in plan["undone"]} == {f"agent/{removed.name}"}
    assert contents(cluster) == before

    assert f"agent/{removed.name}" in command(cluster, "cluster", "accept-rollback")
    await_readiness(cluster)
    assert agent.api("GET", f"/tasks/{shipped}")["status"] == "completed" and not agent.claim()
    assert eventually(other.claim, "the waiting task")["task_id"] == waiting
    await_row(cluster, f"task_events WHERE task_id = '{during_outage}' AND kind = 'task_completed'")
    assert chat.failure_of_next_turn() == "state_lost"
    command(cluster, "conversations", "accept-loss", "--all")
    command(cluster, "task", "resume", "--error", "accept-loss", "--since", "1h")
    chat.commit(chat.next_job(), "resumed")
    assert chat.history() == ["old", "new", "resumed"]
    eventually(lambda: not deleted.exists(), "the deletion to stand")
    command(cluster, "audit", "verify")

"""A cluster continues from a backup or from a lagging voter, beside a database that has survived."""

import copy
import secrets
import shutil
from concurrent.futures import ThreadPoolExecutor

import pytest
from chat import Chat, conversation_health
from harness import NODES, eventually, execute
from recovery import Agent, await_row, await_stored, large_value


def costs(agent, job):
    metadata = agent.api("GET", f"/tasks/{job['task_id']}")["execution_metadata"]
    return metadata["cost_usd"], metadata["children_cost_usd"]


def recover(cluster, backup):
    """Without a backup, node1 continues from its own log."""
    directory = cluster.data / "nodes/node1"
    config = ["--config", directory / "amas.yaml"]
    if backup:
        shutil.rmtree(directory / "data")
        command = "backup", "restore", "-", "--allow-connected-nodes"
        with backup.open("rb") as source:
            output = execute(cluster.amas, *command, *config, env=cluster.environment, stdin=source)
        assert not list(directory.glob(".amas-restore-*"))
        assert "stay finished: 6" in output
        assert "task.delete" not in output
    else:
        execute(cluster.amas, "recover-quorum", "--confirm", *config, env=cluster.environment)
    cluster.script("start", "node1")


def resume_lost_turns(chat, task_ids, environment):
    """The runbook's command must run the turns of one conversation in order."""
    command = [chat.cluster.amas, "task", "resume", "--error", "accept-loss", "--since", "1h", "--type", chat.name]
    assert execute(*command, "--dry-run", env=environment).split() == task_ids
    out_of_order = chat.send("POST", f"/tasks/{task_ids[-1]}/resume", {}, {"Prefer": "in-order"})
    assert out_of_order.json["type"] == "/problems/task_busy"
    with ThreadPoolExecutor() as pool:
        resuming = pool.submit(execute, *command, env=environment)
        for task_id in task_ids:
            job = chat.next_job()
            assert chat.commit(job, chat.work("conversation", job)["message"]) == task_id
        assert resuming.result().splitlines() == [f"resumed {task_id}" for task_id in task_ids]


@pytest.mark.parametrize("source", ["backup", "voter"])
def test_later_outcomes_callbacks_deletions_and_costs_are_kept(own_cluster, receiver, source, tmp_path):
    cluster = own_cluster
    agent = Agent(cluster, "node1")
    value = large_value()
    successors, parents = Agent(cluster, "node1"), Agent(cluster, "node1")
    completed = agent.start(concurrency_key="order", callback_url=receiver.url)
    cancelled, failed, waiting = (agent.start(callback_url=receiver.url) for _ in range(3))
    for job in completed, cancelled, failed, waiting:
        agent.work("checkpoint", job, name="large", value=value)
    files = {b"before the backup": agent.create_file(waiting, b"before the backup")}
    agent.suspend(waiting)
    dependent = successors.submit(depends_on=[completed["task_id"]])
    next_with_key = successors.submit(concurrency_key="order")
    parent = parents.start()
    parents.work("spawn", parent, name="child", task={"title": "t", "task_type": parents.name})
    child = eventually(parents.claim, "the child")
    parents.work("wait", parent, name="join", children=[child["task_id"]])
    parents.work("complete", parent, wait=["join"])
    deleted, running = agent.start(), parents.start()
    # This value is in the payload store, so a restore fails unless it reads the backup again.
    parents.work("checkpoint", running, name="payload", value=secrets.token_hex(10_000))
    chats = same, changed, erased, created = [Chat(cluster) for _ in range(4)]
    for chat in same, changed, erased:
        chat.turn("old")
    files[b"in a conversation"] = same.store_file(b"in a conversation", f"{same.path}/files")
    erased_files = [erased.store_file(b"erased", f"{erased.path}/files"), agent.create_file(deleted, b"deleted")]
    open_turn = changed.begin("new")
    backup = tmp_path / "backup" if source == "backup" else None
    if backup:
        execute(cluster.amas, "backup", "create", backup, env={"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key})
    cluster.script("kill", "node1", "TERM")

    for chat in chats:
        chat.node = "node2"
    changed.commit(open_turn, "new")
    erased.api("DELETE", erased.path)
    created.turn("new")
    await_row(
        cluster, f"conversations JOIN conversation_rows USING (name_digest) WHERE agent = '{created.name}' AND kind = 3"
    )

    later = copy.copy(parents)
    later.node = "node2"
    for job in child, running:
        later.log_and_call_model(job)
        descendant = later.spawn(job)
        later.log_and_call_model(descendant)
        later.work("complete", descendant, result=1)
    for job in completed, child, deleted:
        later.work("complete", job, result="shipped")
    files[b"after the backup"] = later.create_file(failed, b"after the backup")
    later.fail(failed)
    later.api("POST", f"/tasks/{cancelled['task_id']}/cancel")
    for job in completed, cancelled, failed, child:
        await_stored(cluster, job["task_id"])
    later.api("DELETE", f"/tasks/{deleted['task_id']}")
    await_row(cluster, f"task_deletions WHERE task_id = '{deleted['task_id']}'")
    spent = [costs(later, job) for job in (parent, child, running)]
    assert all(spent[1] + spent[2])
    eventually(lambda: len(receiver.callbacks) == 3, "the refused callbacks")
    for node in NODES[1:]:
        cluster.script("kill", node, "KILL")
    recover(cluster, backup)
    eventually(lambda: agent.send("GET", "/ready").status == 200, "the restored node")
    refused = receiver.callbacks
    receiver.callbacks = {}
    assert agent.api("GET", "/automation")["paused"]
    agent.api("POST", "/automation/resume", {})
    eventually(lambda: len(receiver.callbacks) == 3, "the repeated callbacks")
    assert receiver.callbacks == refused

    for chat in chats:
        chat.node = "node1"
    assert all(chat.when_available("GET", chat.path).json["state_lost"] for chat in chats)
    environment = {"AMAS_URL": cluster.node_url("node1"), "AMAS_TOKEN": cluster.key}
    eventually(lambda: "after a restore" in (conversation_health(cluster)["detail"] or ""), "the reported loss")
    assert "accept-loss --all" in execute(cluster.amas, "doctor", env=environment, exit_codes=[3])
    assert agent.send("GET", "/ready").status == 200
    lost_turns = [same.post(message) for message in "abc"]
    eventually(lambda: same.api("GET", f"/tasks/{lost_turns[-1]}")["status"] == "failed", "the failed turns")
    execute(cluster.amas, "conversations", "accept-loss", "--all", env=environment)
    resume_lost_turns(same, lost_turns, environment)
    eventually(lambda: conversation_health(cluster)["status"] == "ok", "healthy conversations")
    assert not erased.exists()
    for chat in chats:
        chat.turn("next")
    histories = [["old", "a", "b", "c", "next"], ["old", "new", "next"], ["next"], ["new", "next"]]
    assert [chat.history() for chat in chats] == histories

    statuses = [agent.api("GET", f"/tasks/{job['task_id']}")["status"] for job in (completed, cancelled, failed)]
    assert statuses == ["completed", "cancelled", "failed"]
    assert agent.send("GET", f"/tasks/{deleted['task_id']}").status == 404
    assert [agent.read_file(file) for file in files.values()] == list(files)
    assert [agent.read_file(file) for file in erased_files] == [404, 404]
    assert [costs(agent, job) for job in (parent, child, running)] == spent
    jobs = {job["task_id"]: job for job in (eventually(successors.claim, "a successor") for _ in range(2))}
    assert jobs.keys() == {dependent, next_with_key}
    assert jobs[dependent]["inputs"][completed["task_id"]]["data"] == "shipped"
    assert eventually(parents.claim, "the parent")["task_id"] == parent["task_id"]
    assert not agent.claim()
    agent.wake(waiting)
    agent.api("POST", f"/tasks/{failed['task_id']}/resume", {})
    for _ in range(2):
        assert agent.work("value", eventually(agent.claim, "a continued task"), name="large") == value

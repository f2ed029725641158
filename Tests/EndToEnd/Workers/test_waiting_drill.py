"""Chats, delays and fan-outs, while workers and nodes are killed and paused."""

import itertools
import os
import random
import time
from concurrent.futures import ThreadPoolExecutor

import amas
import pytest
from harness import NODES
from support import TIMEOUT, create_agent, node_fault, node_urls, provider_calls, show, worker_fault

pytestmark = pytest.mark.three_nodes

IS_FULL = os.environ["TEST_ALL"] == "yes"
FAULTS = [(fault, victim) for victim in ("worker", "follower", "leader") for fault in ("kill", "pause")]
ROUNDS = FAULTS * 2 if IS_FULL else [("pause", "worker"), ("kill", "leader")]
# Of each kind, in each round.
TASKS = 5 if IS_FULL else 2
TURNS = 8 if IS_FULL else 4
CHILDREN = 20 if IS_FULL else 6
# The workers keep a waiting agent for half a second, so the long ones suspend it.
DELAYS = [0.2, 1, 0.2, 1]
# The most that the simulator accepts. A round needs less than half of them.
SCRIPTED_REPLIES = 100
PAUSES = [0, 0.1, 1]


def run_chat(cluster, client, fleet, receiver):
    def read(node):
        with amas.Client(node_urls(cluster, node), cluster.key, retry_seconds=TIMEOUT) as reader:
            return reader.stream(task.id).text()

    # The deadline ends the readers if the chat is stuck.
    task = client.submit(f"{fleet.queue}_chat", max_attempts=10, deadline_seconds=2 * TIMEOUT)
    messages = [f"message {number}" for number in range(TURNS)]
    with ThreadPoolExecutor(2) as pool:
        readers = pool.map(read, random.sample(NODES, 2))
        for number, message in enumerate(messages):
            for _ in range(2):
                client.send(task.id, "user", message, idempotency_key=f"{task.id}-{number}")
            time.sleep(random.choice(PAUSES))
        client.send(task.id, "user", None)
        turns = finish(client, task)
        assert [message for message, _ in turns] == messages
        assert [*readers, client.stream(task.id).text()] == ["".join(reply for _, reply in turns)] * 3
    for message, reply in turns:
        assert {call["value"] for call in receiver.matching(task=task.id, step=message)} == {reply}
    return task.id


def run_delays(cluster, client, fleet, receiver):
    task = client.submit(f"{fleet.queue}_delays", {"seconds": DELAYS}, max_attempts=1)
    for (before, after), seconds in zip(itertools.pairwise(finish(client, task)), DELAYS, strict=True):
        assert after - before >= seconds
    return task.id


def run_fan_out(cluster, client, fleet, receiver):
    task = client.submit(f"{fleet.queue}_fan_out", {"children": CHILDREN}, max_attempts=1)
    results = finish(client, task)
    assert sorted(results.values()) == list(range(CHILDREN))
    assert client.get(task.id)["execution_metadata"]["children"] == CHILDREN
    effects = {(call["task"], call["key"]) for call in receiver.matching(step=f"child of {task.id}")}
    assert sorted(child for child, _ in effects) == sorted(results)
    return task.id


def finish(client, task):
    task = client.wait(task.id, timeout=2 * TIMEOUT)
    assert (task.status, task.error) == ("completed", None)
    return task.data


def run_round(cluster, client, fleet, receiver, fault, victim):
    """The fault begins after the first reply of a chat, and lasts until all tasks of the round have finished."""
    runs = [run_chat, run_delays, run_fan_out] * TASKS
    replies = [{"text": f"This is reply {number}, in several words. "} for number in range(SCRIPTED_REPLIES)]
    cluster.simulate("groq", replies=replies, chunk_ms=20)
    leader = cluster.leader()
    earlier = len(receiver.matching(step="message 0"))
    with ThreadPoolExecutor(len(runs)) as pool:
        ids = pool.map(lambda run: run(cluster, client, fleet, receiver), runs)
        pid = receiver.await_call(earlier, step="message 0")["pid"]
        node = leader if victim == "leader" else random.choice([node for node in NODES if node != leader])
        with worker_fault(fleet, pid, fault) if victim == "worker" else node_fault(cluster, node, fault):
            return list(ids)


def test_chats_delays_and_fan_outs_survive_every_fault(cluster, client, fleet, receiver, capsys):
    turns = len(ROUNDS) * TASKS * TURNS
    for agent in "chat", "delays", "fan_out":
        create_agent(cluster, f"{fleet.queue}_{agent}", fleet.queue, replay_model_calls=agent == "chat")
    for url in cluster.url, node_urls(cluster), node_urls(cluster, "node2"):
        fleet.start(url=url)
    ids, calls = [], 0
    for fault in ROUNDS:
        ids += run_round(cluster, client, fleet, receiver, *fault)
        assert TASKS * TURNS <= provider_calls(cluster) <= SCRIPTED_REPLIES
        calls += provider_calls(cluster)

    attempts = [entry["status"] for task_id in ids for entry in client.journal(task_id, kinds=["attempt"])]
    replies = sum(call["step"].startswith("message") for call in receiver.calls)
    assert "waiting" in attempts
    show(
        capsys,
        f"{len(ids)} tasks with {len(ROUNDS) * TASKS * CHILDREN} children under {len(ROUNDS)} faults: "
        f"{attempts.count('waiting')} suspensions, {attempts.count('lost')} lost leases; "
        f"{turns} turns took {calls} model calls, and {replies - turns} responses were replayed",
    )

"""Several senders write to each conversation while a worker and then the leader are killed."""

import itertools
import os
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import amas
from harness import NODES, eventually, unique
from support import TIMEOUT, await_agent, node_fault, node_urls, show

WORKER = Path(__file__).with_name("conversation_worker.py")
CONVERSATIONS = 20 if os.environ["TEST_ALL"] == "yes" else 3
HANGING_TURN = 4
# A sender's messages are consecutive numbers in a range of this size.
SENDER_RANGE = 100_000


def send_until(stopped, cluster, agent, key, node):
    """Sends pairs of messages, each twice. Returns the finished turn of each message."""
    turns = {}
    numbers = itertools.count(NODES.index(node) * SENDER_RANGE + 1)
    with amas.Client(node_urls(cluster, node), cluster.key, retry_seconds=TIMEOUT) as client:
        chat = client.conversation(agent, key)
        while not (turns and stopped.wait(0.05)):
            ids = {}
            for number in itertools.islice(numbers, 2):
                tasks = [chat.send(number, idempotency_key=f"{agent}-{key}-{number}") for _ in range(2)]
                assert tasks[0].id == tasks[1].id
                ids[number] = tasks[0].id
            turns |= {number: client.wait(task_id, timeout=TIMEOUT) for number, task_id in ids.items()}
    return turns


def check(cluster, chat, senders):
    turns = {number: task for sender in senders for number, task in sender.items()}
    history = chat.history()
    assert {task.status for task in turns.values()} == {"completed"}
    assert sorted(history) == sorted(turns)
    for sender in senders:
        assert [number for number in history if number in sender] == list(sender)
    for index, number in enumerate(history):
        seen = turns[number].data
        earlier = history[:index]
        assert (seen["turn"], seen["previous"], seen["sum"]) == (index + 1, earlier[-1:], sum(earlier) + number)
    stored = cluster.api("GET", f"/agents/{chat.agent}/conversations/{chat.key}")
    assert (stored["turns"], stored["queued_turns"], stored["state"]) == (len(turns), 0, {"sum": sum(turns)})
    return list(turns.values())


def test_each_message_has_one_turn_in_order(cluster, spawn, capsys):
    def await_further_turns():
        for chat, length in [(chat, len(chat.history())) for chat in chats]:
            eventually(lambda chat=chat, length=length: len(chat.history()) > length + 6, "further turns", TIMEOUT)

    agent = unique("sum_")
    first = spawn(WORKER, agent, str(HANGING_TURN), stdout=subprocess.PIPE)
    await_agent(cluster, agent)
    client = amas.Client(node_urls(cluster), cluster.key, retry_seconds=TIMEOUT)
    chats = [client.conversation(agent, f"customer-{number}") for number in range(CONVERSATIONS)]
    stopped = threading.Event()
    with client, ThreadPoolExecutor(CONVERSATIONS * len(NODES)) as pool:
        senders = {
            chat: [pool.submit(send_until, stopped, cluster, agent, chat.key, node) for node in NODES] for chat in chats
        }
        try:
            assert first.stdout.readline()
            first.kill()
            for node in NODES[:2]:
                spawn(WORKER, agent, url=node_urls(cluster, node))
            await_further_turns()
            with node_fault(cluster, cluster.leader(), "kill"):
                await_further_turns()
                stopped.set()
        finally:
            stopped.set()
        turns = [turn for chat in chats for turn in check(cluster, chat, [each.result() for each in senders[chat]])]
    repeated = sum(turn.data["attempt"] > 1 for turn in turns)
    assert repeated
    show(capsys, f"{len(turns)} turns of {CONVERSATIONS} conversations; {repeated} needed another attempt")

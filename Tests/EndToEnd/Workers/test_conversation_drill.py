"""Several senders write to each conversation during faults and a deployment. In between, the conversations are idle."""

import contextlib
import itertools
import os
import signal
import subprocess
from collections import defaultdict
from concurrent.futures import FIRST_COMPLETED, ThreadPoolExecutor, wait
from pathlib import Path

import amas
import pytest
from harness import NODES, Failure, eventually, unique
from harness.archive import archive_early, connections
from harness.processes import has_exited
from support import TIMEOUT, await_agent, node_fault, node_urls, show

WORKER = Path(__file__).with_name("conversation_worker.py")
IS_FULL = os.environ["TEST_ALL"] == "yes"
CONVERSATIONS = 200 if IS_FULL else 4
SECONDS = 5 * TIMEOUT if IS_FULL else TIMEOUT
THREADS = 24
# Every so many messages are negative, which fails the turn after it has changed the state.
FAILING_INTERVAL = 7


class Drill:
    def __init__(self, cluster, clients):
        self.cluster = cluster
        self.clients = clients
        self.agent = unique("sum_")
        self.keys = [f"customer-{number}" for number in range(CONVERSATIONS)]
        self.numbers = itertools.count(1)
        # By key: the messages of each sender, in the order of sending.
        self.sent = defaultdict(list)
        # By message.
        self.task_ids = {}
        self.finished = {}

    def send(self, key, client, **fields):
        """Sends two messages, each twice."""
        chat = client.conversation(self.agent, key)
        amounts = [number if number % FAILING_INTERVAL else -number for number in itertools.islice(self.numbers, 2)]
        for amount in amounts:
            ids = {chat.send(amount, idempotency_key=f"{self.agent}{amount}", **fields).id for _ in range(2)}
            (self.task_ids[amount],) = ids
        self.sent[key].append(amounts)

    def start_senders(self, pool, keys):
        return [pool.submit(self.send, key, client) for key in keys for client in self.clients]

    def run_through(self, fault):
        """When the fault begins, half of the conversations are getting messages, and the others are idle."""
        self.keys.reverse()
        with ThreadPoolExecutor(THREADS) as early, ThreadPoolExecutor(THREADS) as late:
            busy = self.start_senders(early, self.keys[::2])
            wait(busy, return_when=FIRST_COMPLETED)
            with fault:
                for sender in self.start_senders(late, self.keys[1::2]):
                    sender.result()
            for sender in busy:
                sender.result()
        for amount in self.task_ids.keys() - self.finished.keys():
            self.finished[amount] = self.clients[0].wait(self.task_ids[amount], timeout=SECONDS)
        eventually(lambda: self.metric("amas_conversations_unsaved") == 0, "the writes to PostgreSQL", SECONDS)
        # Any log entry now evicts them.
        archive_early(self.cluster)

    def metric(self, name):
        with connections(self.cluster) as nodes:
            return sum(node.metric(name) for node in nodes)

    def deploy(self, version):
        path = f"/queues/{self.agent}/deployment"
        eventually(
            lambda: self.cluster.api("PUT", path, {"version": version}), "a worker", TIMEOUT, ignoring=(Failure,)
        )

    def turns(self, path):
        turns = []
        query = ""
        while page := self.cluster.api("GET", f"{path}/turns{query}")["turns"]:
            turns += page
            query = f"?before={page[-1]['number']}"
        return turns[::-1]

    def check(self, key):
        path = f"/agents/{self.agent}/conversations/{key}"
        turns = self.turns(path)
        amounts = [turn["message"] for turn in turns]
        assert sorted(amounts) == sorted(itertools.chain(*self.sent[key]))
        for sender in self.sent[key]:
            assert [amount for amount in amounts if amount in sender] == sender
        history = []
        for number, turn in enumerate(turns, 1):
            amount = turn["message"]
            task = self.finished[amount]
            assert (turn["number"], turn["task_id"]) == (number, task.id)
            if amount < 0:
                assert task.status == "failed" and "negative" in task.error
                continue
            assert task.status == "completed", task.error
            seen = task.data
            assert (seen["turn"], seen["previous"], seen["sum"]) == (number, history[-1:], sum(history) + amount)
            history.append(amount)
        assert self.clients[0].conversation(self.agent, key).history() == history
        stored = self.cluster.api("GET", path)
        assert (stored["turns"], stored["queued_turns"], stored["state"]) == (len(turns), 0, {"sum": sum(history)})


@pytest.fixture
def drill(cluster):
    with contextlib.ExitStack() as stack:
        clients = [amas.Client(node_urls(cluster, node), cluster.key, retry_seconds=SECONDS) for node in NODES]
        archive_early(cluster)
        stack.callback(cluster.api, "PATCH", "/cluster/settings", {"retained_limit_bytes": None})
        yield Drill(cluster, [stack.enter_context(client) for client in clients])


@contextlib.contextmanager
def postgres_crash(cluster):
    pid = int((cluster.data / "pg.pid").read_text())
    # An immediate shutdown also ends the backends, and the next start recovers from the WAL.
    os.kill(pid, signal.SIGQUIT)
    eventually(lambda: has_exited(pid), "PostgreSQL's exit")
    try:
        yield
    finally:
        cluster.up()


def test_each_message_has_one_turn_in_order(cluster, drill, spawn, capsys):
    def start_workers(version):
        for node in NODES[:2]:
            spawn(WORKER, drill.agent, url=node_urls(cluster, node), version=version)

    @contextlib.contextmanager
    def worker_crash():
        first.kill()
        start_workers("1")
        yield

    @contextlib.contextmanager
    def deployment():
        drill.deploy("2")
        yield

    first = spawn(WORKER, drill.agent, "hang", version="1", stdout=subprocess.PIPE)
    await_agent(cluster, drill.agent)
    drill.deploy("1")
    start_workers("2")
    drill.send(drill.keys[0], drill.clients[0], title="hang")
    assert first.stdout.readline()
    drill.run_through(worker_crash())
    drill.run_through(node_fault(cluster, cluster.leader(), "kill"))
    loads = drill.metric("amas_conversation_loads_total")
    drill.run_through(deployment())
    assert drill.metric("amas_conversation_loads_total") >= loads + CONVERSATIONS // 2
    drill.run_through(postgres_crash(cluster))
    if IS_FULL:
        drill.run_through(node_fault(cluster, min(set(NODES) - {cluster.leader()}), "kill"))
    for key in drill.keys:
        drill.check(key)
    results = [drill.finished[amount].data for amount in sorted(drill.finished) if amount > 0]
    repeated = sum(result["attempt"] > 1 for result in results)
    assert repeated and (results[0]["version"], results[-1]["version"]) == ("1", "2")
    show(capsys, f"{len(drill.finished)} turns of {CONVERSATIONS} conversations; {repeated} needed another attempt")

"""Several senders write to each conversation during faults and a deployment. In between, the conversations are evicted.

Children report to them, and at the end the data directories come back from snapshots.
"""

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
from harness.volumes import await_readiness, kill_nodes, restore_snapshots, start_nodes, take_snapshots
from support import TIMEOUT, await_agent, node_fault, node_urls, show

pytestmark = pytest.mark.three_nodes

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
        self.await_turns()

    def await_turns(self):
        for amount in self.task_ids.keys() - self.finished.keys():
            self.finished[amount] = self.clients[0].wait(self.task_ids[amount], timeout=SECONDS)
        eventually(lambda: self.metric("amas_conversations_unsaved") == 0, "the writes to PostgreSQL", SECONDS)
        # Any log entry now evicts them.
        archive_early(self.cluster)

    def start_children(self):
        """Each conversation gets a child that waits for an amount."""
        with ThreadPoolExecutor(THREADS) as pool:
            list(pool.map(lambda key: self.send(key, self.clients[0], title="order"), self.keys))
        self.await_turns()
        results = {key: [self.finished[amount] for amount in self.sent[key][-1] if amount > 0] for key in self.keys}
        return {task.data["child"]: key for key, tasks in results.items() for task in tasks}

    def collect_reports(self, children):
        """All children report at once, to conversations that only PostgreSQL has."""
        amounts = {child: next(self.numbers) for child in children}
        client = self.clients[0]
        loads = self.metric("amas_conversation_loads_total")
        with ThreadPoolExecutor(THREADS) as pool:
            list(pool.map(lambda child: client.send(child, "amount", amounts[child]), children))
        for child, key in children.items():
            task = client.wait(child, timeout=SECONDS)
            assert task.status == "completed", task.error
            self.task_ids[amounts[child]] = task.data
            self.sent[key].append([amounts[child]])
        self.await_turns()
        assert self.metric("amas_conversation_loads_total") >= loads + CONVERSATIONS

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


def roll_back(cluster):
    """The workers keep running, so they would repeat any task that the nodes gave them again."""
    kill_nodes(cluster)
    restore_snapshots(cluster)
    start_nodes(cluster)
    await_readiness(cluster, "accept-rollback")
    url = cluster.node_url(NODES[0])
    cluster.send("POST", "/api/v1/cluster/accept-rollback", url=url).require_success("the rollback")
    await_readiness(cluster)
    accept_loss = "/conversations/accept-loss"
    eventually(lambda: cluster.api("POST", accept_loss) or True, "the comparison", ignoring=(Failure,))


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
    children = drill.start_children()
    drill.run_through(node_fault(cluster, cluster.leader(), "kill"))
    loads = drill.metric("amas_conversation_loads_total")
    drill.run_through(deployment())
    assert drill.metric("amas_conversation_loads_total") >= loads + CONVERSATIONS // 2
    take_snapshots(cluster)
    await_readiness(cluster)
    drill.collect_reports(children)
    drill.run_through(postgres_crash(cluster))
    if IS_FULL:
        drill.run_through(node_fault(cluster, min(set(NODES) - {cluster.leader()}), "kill"))
    eventually(lambda: drill.metric("amas_outbox_pending") == 0, "the projection", SECONDS)
    roll_back(cluster)
    for key in drill.keys:
        drill.send(key, drill.clients[0])
    drill.await_turns()
    for key in drill.keys:
        drill.check(key)
    results = [drill.finished[amount].data for amount in sorted(drill.finished) if amount > 0]
    repeated = sum(result["attempt"] > 1 for result in results)
    assert repeated and (results[0]["version"], results[-1]["version"]) == ("1", "2")
    show(capsys, f"{len(drill.finished)} turns of {CONVERSATIONS} conversations; {repeated} needed another attempt")

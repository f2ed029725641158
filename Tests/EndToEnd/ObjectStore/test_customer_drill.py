"""Chats share their customer's memory while senders steer, nodes and workers die, and another customer is erased."""

import contextlib
import hmac
import itertools
import json
import os
import secrets
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import amas
import pytest
from harness import NODES, PROJECT, eventually, execute, unique
from harness.archive import archive_early

IS_FULL = os.environ["TEST_ALL"] == "yes"
CUSTOMERS = 8 if IS_FULL else 2
CHATS = 3 if IS_FULL else 2
MESSAGES_PER_PHASE = 10 if IS_FULL else 3
SECONDS = 120
KINDS = [
    "label",
    "key",
    "message",
    "attached_file",
    "checkpoint",
    "large_checkpoint",
    "created_file",
    "stream",
    "log",
    "child",
    "approval",
    "error",
    "state",
    "history",
    "result",
    "title",
    "parameters",
    "tag",
    "score",
    "upload",
    "upload_name",
    "slack",
    "memory",
]


class Drill:
    def __init__(self, cluster, client, stack):
        self.cluster = cluster
        self.client = client
        self.prefix = unique("drill_")
        self._stack = stack
        self.numbers = itertools.count()
        self.customers = [unique("customer") for _ in range(CUSTOMERS)]
        # By customer and chat: the task of each message.
        self.sent = {(customer, chat): {} for customer in self.customers for chat in range(CHATS)}

    def start_worker(self):
        variables = {
            "AMAS_URL": ",".join(map(self.cluster.node_url, NODES)),
            "AMAS_TOKEN": self.cluster.key,
            "PYTHONPATH": str(PROJECT / "Sources/Python"),
        }
        command = [sys.executable, "-B", Path(__file__).with_name("customer_worker.py"), self.prefix]
        process = subprocess.Popen(command, env=os.environ | variables)
        self._stack.callback(process.wait)
        self._stack.callback(process.kill)
        return process

    def conversation(self, agent, key, customer=None):
        return self.client.conversation(f"{self.prefix}_{agent}", key, customer=customer)

    def send(self, customer, chat):
        conversation = self.conversation("chat", f"{customer}/{chat}", customer)
        for number in itertools.islice(self.numbers, MESSAGES_PER_PHASE):
            self.sent[customer, chat][number] = conversation.send(number, if_busy="steer").id
            time.sleep(0.05)

    @contextlib.contextmanager
    def while_sending(self):
        """All chats get messages when the block starts, and again when it ends."""
        with ThreadPoolExecutor(2 * len(self.sent)) as pool:
            senders = [pool.submit(self.send, *chat) for chat in self.sent]
            time.sleep(0.2)
            yield
            senders += [pool.submit(self.send, *chat) for chat in self.sent]
            for sender in senders:
                sender.result()

    def check(self):
        """Returns how many messages have steered another turn."""
        steered = 0
        for (customer, chat), sent in self.sent.items():
            tasks = {number: self.client.wait(task_id, timeout=SECONDS) for number, task_id in sent.items()}
            assert {task.status for task in tasks.values()} == {"completed"}
            conversation = self.conversation("chat", f"{customer}/{chat}")
            assert sorted(conversation.history()) == sorted(sent)
            results = {task.id: task.data for task in tasks.values()}
            for number, task in tasks.items():
                assert number in results[self.taker(task.id)]
            steered += sum(task.data is None for task in tasks.values())
        for customer in self.customers:
            expected = sorted(number for chat in range(CHATS) for number in self.sent[customer, chat])
            memory = self.conversation("memory", customer)
            assert (sorted(memory.history()), memory.state()) == (expected, {"count": len(expected)})
        return steered

    def taker(self, task_id):
        return self.cluster.api("GET", f"/tasks/{task_id}")["execution_metadata"].get("taken_by", task_id)


class MarkedCustomer:
    """A customer with a unique text in every kind of its data."""

    def __init__(self, drill, directory):
        self.drill = drill
        self.cluster = drill.cluster
        # Letters only, so that the privacy policy takes none for a number or a credential.
        self.markers = {kind: "mark" + "".join(secrets.choice("ghjkmnpq") for _ in range(12)) for kind in KINDS}
        self.label = self.markers["label"]
        self.paths = []
        self._chat(directory)
        self._task(directory)
        self._slack()

    def _chat(self, directory):
        markers, client = self.markers, self.drill.client
        chat = self.drill.conversation("everything", markers["key"], self.label)
        self.token = chat.token()
        scan = directory / markers["attached_file"]
        scan.write_text("a scan")
        turns = [chat.send(markers["message"], files=[scan], context=markers), chat.send("fail", context=markers)]
        assert [client.wait(turn.id, timeout=SECONDS).status for turn in turns] == ["completed", "failed"]
        self.cluster.api("POST", f"/tasks/{turns[0].id}/feedback", {"score": 1, "comment": markers["score"]})
        self.drill.conversation("chat", markers["key"], self.label).ask(markers["memory"], timeout=SECONDS)
        # One turn waits for an approval, and another is queued behind it.
        waiting = self.drill.conversation("everything", markers["key"] + "2", self.label)
        turns += [waiting.send("wait", context=markers), waiting.send(markers["message"])]
        waits = f"/conversations?status=waiting_approval&customer={self.label}"
        eventually(lambda: self.cluster.api("GET", waits)["conversations"], "the approval")
        for turn in turns:
            self.paths += [f"/tasks/{turn.id}{part}" for part in ("", "/journal", "/events", "/progress", "/scores")]
        path = f"/agents/{self.drill.prefix}_everything/conversations/{markers['key']}"
        self.paths += [path, f"{path}/turns", f"{path}/history"]

    def _task(self, directory):
        markers, client = self.markers, self.drill.client
        upload = directory / markers["upload_name"]
        upload.write_text(markers["upload"])
        client.upload(upload, customer=self.label)
        task = client.submit(
            f"{self.drill.prefix}_job",
            {"text": markers["parameters"]},
            title=markers["title"],
            tags=[markers["tag"]],
            customer=self.label,
        )
        assert client.wait(task.id, timeout=SECONDS).status == "completed"
        self.paths += [f"/tasks/{task.id}", f"/tasks/{task.id}/data"]

    def _slack(self):
        name, secret = unique("slack"), secrets.token_hex()
        credentials = {"token": "unused", "webhook_secret": secret}
        integration = {"name": name, "platform": "slack", "config": {"channel": "C1"}, "credentials": credentials}
        created = self.cluster.api("POST", "/integrations", integration)
        message = {"key": "{{event.channel}}", "value": "{{event.text}}", "customer": "{{event.user}}"}
        conversation = {"agent": f"{self.drill.prefix}_chat", **message}
        rule = {"name": name, "source": name, "events": ["app_mention"], "conversation": conversation}
        self.cluster.api("POST", "/rules", rule)
        event = {"type": "app_mention", "user": self.label, "channel": "C1", "ts": "1.1", "text": self.markers["slack"]}
        body = json.dumps({"type": "event_callback", "event_id": name, "event": event}).encode()
        now = str(int(time.time()))
        signature = hmac.new(secret.encode(), f"v0:{now}:".encode() + body, "sha256").hexdigest()
        headers = {"X-Slack-Request-Timestamp": now, "X-Slack-Signature": f"v0={signature}"}
        path = f"/api/v1/integrations/webhooks/slack?integration={created['integration_id']}"
        self.cluster.send("POST", path, body, headers=headers).require_success("the webhook")
        eventually(lambda: self.drill.conversation("chat", "C1").history(), "the turn for Slack", SECONDS)
        self.paths += [f"/integrations/{name}/events", f"/rules/{name}"]

    def found(self, store):
        """The kinds whose marker is in a response, in a dump of the database, or in the bucket."""
        lists = ["/tasks?limit=100", "/conversations?limit=100", "/uploads", "/notifications", "/dead-letters"]
        lists += ["/audit?limit=100", f"/tasks?customer={self.label}", "/usage/calls"]
        # A problem document repeats the path of its request.
        replies = [
            self.cluster.send("GET", f"/api/v1{path}", url=self.cluster.node_url(node))
            for path in self.paths + lists
            for node in NODES
        ]
        stored = "".join(reply.text for reply in replies if reply.status < 300).encode()
        stored += execute("pg_dump", self.cluster.variables["AMAS_PG"]).encode()
        stored += b"".join(name.encode() + store.read(name) for name in store.objects(""))
        texts = {kind: marker.encode() for kind, marker in self.markers.items()}
        return {kind for kind, text in texts.items() if text in stored or text.hex().encode() in stored}


@pytest.fixture
def drill(cluster):
    with contextlib.ExitStack() as stack:
        urls = ",".join(map(cluster.node_url, NODES))
        client = stack.enter_context(amas.Client(urls, cluster.key, retry_seconds=SECONDS))
        stack.callback(cluster.api, "PATCH", "/cluster/settings", {"retained_limit_bytes": None})
        yield Drill(cluster, client, stack)


@contextlib.contextmanager
def dead_leader(cluster):
    leader = cluster.leader()
    cluster.script("kill", leader, "KILL")
    try:
        yield
    finally:
        cluster.script("start", leader)


def test_no_update_is_lost_and_nothing_of_an_erased_customer_is_left(cluster, store, drill, tmp_path, capsys):
    workers = [drill.start_worker() for _ in range(2)]
    for agent in "chat", "memory", "everything", "job":
        path = f"/api/v1/agents/{drill.prefix}_{agent}"
        eventually(lambda path=path: cluster.send("GET", path).status == 200, "the agents")
    # The erasure must find what only PostgreSQL has, too.
    archive_early(cluster)
    erased, kept = MarkedCustomer(drill, tmp_path), unique("customer")
    upload = tmp_path / "kept.txt"
    upload.write_text("stays")
    kept_upload = drill.client.upload(upload, customer=kept)

    with drill.while_sending():
        workers.pop(0).kill()
        workers.append(drill.start_worker())
    with drill.while_sending(), dead_leader(cluster):
        pass
    assert erased.found(store) == set(KINDS)

    path = f"/api/v1/customers/{erased.label}"
    with drill.while_sending():
        assert cluster.send("DELETE", path, headers={"Prefer": "wait=0"}).status == 202
        assert cluster.send("GET", "/api/v1/chat/ai-sdk/messages", token=erased.token).status == 401
        with dead_leader(cluster):
            workers.pop(0).kill()
            workers.append(drill.start_worker())
    report = drill.client.erase_customer(erased.label, timeout=SECONDS)
    assert report["status"] == "finished"
    assert erased.found(store) == set()

    steered = drill.check()
    assert steered > 0
    assert kept_upload.removeprefix("upload:") in json.dumps(cluster.api("GET", "/uploads"))
    with capsys.disabled():
        print(f"\n{sum(map(len, drill.sent.values()))} messages, of which {steered} steered a turn")

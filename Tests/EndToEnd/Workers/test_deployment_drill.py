"""Three versions, a canary, a rollback and moves under waiting chats, while workers and nodes are killed."""

import os
import random
import subprocess
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import amas
import pytest
from harness import NODES, eventually, unique
from support import TIMEOUT, create_agent, node_fault, show

pytestmark = pytest.mark.three_nodes

IS_FULL = os.environ["TEST_ALL"] == "yes"
CHATS = 500 if IS_FULL else 20
# With half of them on the canary, both versions get some.
CANARY_CHATS = 100 if IS_FULL else 24
LATER_CHATS = 50 if IS_FULL else 4
CLIENTS = 8


class Drill:
    def __init__(self, cluster, client, receiver, spawn):
        self.cluster, self.client, self.receiver, self.spawn = cluster, client, receiver, spawn
        self.queue = unique("chat_")
        self.workers = {}
        # The messages of each chat.
        self.sent = {}
        create_agent(cluster, self.queue, self.queue)

    def start_worker(self, version):
        script = Path(__file__).with_name("versioned_worker.py")
        process = self.spawn(script, self.queue, self.receiver.url, version=version, stderr=subprocess.DEVNULL)
        self.workers[process.pid] = process, version

    def stop_workers(self, version):
        for process, its_version in self.workers.values():
            if its_version == version:
                process.kill()

    def deploy(self, version, percent=100):
        for _ in range(2):
            self.start_worker(version)
        eventually(lambda: self.versions().get(version, {}).get("workers") == 2, f"the workers of {version}")
        self.cluster.api("PUT", f"/queues/{self.queue}/deployment", {"version": version, "percent": percent})

    def versions(self):
        return {each["version"]: each for each in self.cluster.api("GET", f"/queues/{self.queue}/versions")["versions"]}

    def start_chats(self, count):
        """Returns their IDs by the version that has started them."""
        ids = in_parallel(lambda _: self.client.submit(self.queue, max_attempts=1).id, range(count))
        self.sent |= {task_id: [] for task_id in ids}
        self.await_idle()
        started = defaultdict(list)
        for task_id in ids:
            started[self.receiver.matching(task=task_id)[0]["version"]].append(task_id)
        return started

    def await_idle(self):
        def waiting():
            return sum(version["waiting"] for version in self.versions().values())

        eventually(lambda: waiting() == len(self.sent), "all chats to wait", 4 * TIMEOUT)

    def send(self, task_id, message):
        self.client.send(task_id, "user", message)
        self.sent[task_id].append(message)

    def round(self, message, victim, beside=lambda: None):
        """Sends every chat a message. After the first reply, it kills that worker and a node."""
        leader = self.cluster.leader()
        node = leader if victim == "leader" else random.choice([node for node in NODES if node != leader])
        ids = random.sample(list(self.sent), len(self.sent))
        with ThreadPoolExecutor(2) as pool:
            other = pool.submit(beside)
            sending = pool.submit(in_parallel, lambda task_id: self.send(task_id, message), ids)
            process, version = self.workers[self.receiver.await_call(step=message)["pid"]]
            process.kill()
            with node_fault(self.cluster, node, "kill"):
                self.start_worker(version)
                sending.result()
                outcome = other.result()
                self.await_idle()
        return outcome

    def move(self, ids, version):
        """Counts the outcomes. Like `amas task move`, it waits for a task that a worker holds."""

        def outcome(task_id):
            try:
                self.client.move(task_id, version)
            except amas.APIError as error:
                return None if error.code == "task_busy" else error.code
            return "moved"

        return Counter(in_parallel(lambda each: eventually(lambda: outcome(each), "a move", 2 * TIMEOUT), ids))

    def finish(self, task_id):
        self.client.send(task_id, "user", None)
        task = self.client.wait(task_id, timeout=TIMEOUT)
        assert (task.status, task.error) == ("completed", None)
        return task.data


def in_parallel(function, items):
    with ThreadPoolExecutor(CLIENTS) as pool:
        return list(pool.map(function, items))


def test_three_versions_under_waiting_chats(cluster, client, receiver, spawn, capsys):
    drill = Drill(cluster, client, receiver, spawn)
    drill.deploy("1")
    old = drill.start_chats(CHATS)["1"]

    drill.deploy("2", percent=50)
    canary = drill.start_chats(CANARY_CHATS)
    assert set(canary) == {"1", "2"}
    tried = old[:LATER_CHATS]
    assert drill.round("first", "follower", lambda: drill.move(tried, "2")) == {"diverged": len(tried)}

    cluster.api("POST", f"/queues/{drill.queue}/rollback", {})
    after_rollback = drill.start_chats(LATER_CHATS)
    assert set(after_rollback) == {"1"}
    old += canary["1"] + after_rollback["1"]

    drill.deploy("3")
    assert set(drill.start_chats(LATER_CHATS)) == {"3"}
    assert not drill.versions()["1"]["can_stop"]
    assert drill.round("second", "leader", lambda: drill.move(old, "3")) == {"moved": len(old)}
    assert drill.move(canary["2"], "3") == {"diverged": len(canary["2"])}
    assert [name for name, version in drill.versions().items() if version["can_stop"]] == ["1"]
    drill.stop_workers("1")
    drill.round("third", "leader")

    for task_id, done in zip(drill.sent, in_parallel(drill.finish, drill.sent), strict=True):
        assert [step for step in done if not step.startswith("audit")] == ["charge", *drill.sent[task_id]]
        assert [step for task, step in receiver.effects.values() if task == task_id] == done
        assert ("audit first" in done, "audit third" in done) == (False, task_id not in canary["2"])
    assert {call["task"] for call in receiver.matching(version="2")} == set(canary["2"])
    show(
        capsys,
        f"{len(drill.sent)} chats, {sum(map(len, drill.sent.values()))} messages, {len(old)} moves and "
        f"{len(tried) + len(canary['2'])} refused ones: {len(receiver.effects)} effects, "
        f"{len(receiver.calls) - len(receiver.effects)} sent again with their keys",
    )

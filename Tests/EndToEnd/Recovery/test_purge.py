"""Deleted content leaves the data directories of an idle cluster within cluster.purge_seconds."""

import contextlib
import os
import random
import signal
import string
from pathlib import Path

import pytest
from harness import eventually, free_port_range, running_cluster
from harness.processes import execute

PURGE_SECONDS = 12
AGENT = "listener"
PURGED = "purged deleted content"


@pytest.fixture(scope="module")
def cluster():
    """Three voters, and node4 as a gateway."""
    settings = {"AMAS_CLUSTER_PURGE_SECONDS": str(PURGE_SECONDS)}
    with running_cluster(Path(os.environ["TEST_AMAS"]), None, free_port_range(), **settings) as running:
        # The events of a deleted task, which have its title, leave the state within this time.
        running.api("PATCH", "/cluster/settings", {"tombstone_milliseconds": 2000})
        running.script("start", "node4", "--join")
        peer = f"127.0.0.1:{running.port + 24}"
        environment = {"AMAS_URL": running.url, "AMAS_TOKEN": running.key}
        execute(running.amas, "cluster", "add", "4", "--peer", peer, "--gateway", env=environment)
        running.api("POST", "/agents", {"agent_id": AGENT, "name": AGENT, "queue": AGENT, "conversation": True})
        running.api("POST", "/agents", {"agent_id": "job", "name": "job", "queue": AGENT})
        yield running


def letters(count):
    return "".join(random.choices(string.ascii_uppercase, k=count))


class Content:
    """A small value, which is in the state's rows, and a large one, which is a payload."""

    def __init__(self):
        self.small = letters(96)
        self.large = letters(8000)

    def files(self, cluster, node):
        """The files that have a piece of either. LZ4 leaves most pieces of random letters as they are."""
        pieces = [text[start : start + 12].encode() for text in (self.small, self.large) for start in range(0, 96, 12)]
        found = set()
        for path in (cluster.data / "nodes" / node / "data").rglob("*"):
            with contextlib.suppress(FileNotFoundError, IsADirectoryError):
                content = path.read_bytes().rstrip(b"\0")
                if any(piece in content for piece in pieces):
                    found.add(path.name)
        return found


def complete(cluster, **fields):
    claim = {"queues": [AGENT], "worker": "test", "lease_seconds": 600, "protocol": 2, "conversations": True}
    (job,) = eventually(lambda: (cluster.api("POST", "/work/claim", claim) or {}).get("jobs"), "a job")
    cluster.api("POST", "/work/complete", {"lease": job["lease"], **fields})


def new_conversation(cluster, content):
    path = f"/agents/{AGENT}/conversations/{letters(8)}"
    for value in content.small, content.large:
        cluster.api("POST", f"{path}/messages", {"value": value})
        complete(cluster, result=value, conversation={"state": {"last": value}, "append": [value]})
    return path


def new_task(cluster, content):
    task = cluster.api("POST", "/tasks", {"title": content.small, "task_type": "job"})
    complete(cluster, result=content.large)
    return f"/tasks/{task['task_id']}"


def purges(cluster):
    return {node: log.read_text().count(PURGED) for node, log in cluster.logs().items()}


def take_snapshots(cluster):
    """A purge moves what is not deleted to a snapshot and a payload file."""
    before = purges(cluster)
    cluster.api("DELETE", new_task(cluster, Content()))
    eventually(lambda: all(purges(cluster)[node] > count for node, count in before.items()), "a purge on every node")


def await_purge(cluster, contents, nodes):
    def remaining():
        return {(node, name) for node in nodes for content in contents for name in content.files(cluster, node)}

    before = purges(cluster)
    eventually(lambda: all(purges(cluster)[node] > before[node] for node in nodes), "the purge", PURGE_SECONDS)
    assert remaining() == set()


def test_one_purge_removes_several_deletions_from_every_node(cluster):
    kept, *deleted = (Content() for _ in range(4))
    survivor = new_conversation(cluster, kept)
    paths = [new_conversation(cluster, deleted[0]), new_task(cluster, deleted[1])]
    take_snapshots(cluster)
    paths.append(new_conversation(cluster, deleted[2]))
    before = purges(cluster)
    for node in before:
        for content in deleted[:2]:
            assert {name.partition("-")[0] for name in content.files(cluster, node)} >= {"payload", "snapshot"}
        eventually(lambda node=node: any(name.endswith(".wal") for name in deleted[2].files(cluster, node)), "the log")

    for path in paths:
        cluster.api("DELETE", path)
    await_purge(cluster, deleted, before)
    assert purges(cluster) == {node: count + 1 for node, count in before.items()}

    for node in before:
        cluster.stop(node, signal.SIGKILL)
    cluster.up()
    for node in before:
        assert kept.files(cluster, node)
        reply = cluster.send("GET", f"/api/v1{survivor}/history", url=cluster.node_url(node))
        assert reply.require_success("history").json["items"] == [kept.small, kept.large]


@pytest.mark.parametrize("knows_of_deletion", [False, True])
def test_a_node_that_was_down_purges_without_a_snapshot_transfer(cluster, knows_of_deletion):
    content = Content()
    path = new_conversation(cluster, content)
    take_snapshots(cluster)
    leader = cluster.api("GET", "/cluster")["leader"]
    absent = next(node for node in cluster.nodes if node != leader)
    others = [node for node in cluster.logs() if node != absent]
    if not knows_of_deletion:
        cluster.stop(absent, signal.SIGKILL)
    url = cluster.node_url(absent if knows_of_deletion else leader)
    cluster.send("DELETE", f"/api/v1{path}", url=url).require_success("delete")
    if knows_of_deletion:
        cluster.stop(absent, signal.SIGKILL)
    await_purge(cluster, [content], others)
    assert content.files(cluster, absent)

    cluster.script("start", absent)
    eventually(lambda: not content.files(cluster, absent), "the purge after the start", PURGE_SECONDS)
    metrics = cluster.send("GET", "/metrics", url=cluster.node_url(absent)).text
    installs = [line for line in metrics.splitlines() if "snapshot" in line and '"install"' in line]
    assert installs and all(line.endswith(" 0") for line in installs)

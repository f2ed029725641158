"""Clients that read tasks while another runs them again and deletes them, and that check every read."""

import collections
import random
import threading
import traceback
import uuid
from collections.abc import Callable
from dataclasses import dataclass, field

from harness import Cluster, eventually
from harness.archive import Connection, Reply, await_archived, connections

UNSEEN: int = 0
DELETED: int = 2**64


def revision_of(reply: Reply) -> int:
    return DELETED if reply.status in (204, 404) else int(reply.json["revision"])


@dataclass
class Task:
    id: str
    # The newest revision that any client has seen. A strong read that starts later must not be older.
    newest: int = UNSEEN
    # The last write's revision and X-Amas-Index. A session read with that index must not be older.
    written: tuple[int, str] | None = None
    is_deletion_sent: bool = False
    # The body that the cache or PostgreSQL first returned for each revision.
    bodies: dict[int, bytes] = field(default_factory=dict)

    def fault(self, reply: Reply, oldest_allowed: int) -> str | None:
        """What is wrong with a read."""
        if reply.status != 200 and not (reply.status == 404 and self.is_deletion_sent):
            return "failed"
        revision = revision_of(reply)
        if revision < oldest_allowed:
            return "stale"
        self.newest = max(self.newest, revision)
        if reply.status == 404:
            return None
        is_equal = not reply.level or self.bodies.setdefault(revision, reply.body) == reply.body
        return None if is_equal and reply.json["task_id"] == self.id else "wrong"


class Workload:
    def __init__(self, cluster: Cluster, task_ids: list[str], readers: int) -> None:
        self.cluster: Cluster = cluster
        self.tasks: list[Task] = [Task(task_id) for task_id in task_ids]
        self.counts: collections.Counter[str] = collections.Counter()
        self.faults: list[str] = []
        self.lock: threading.Lock = threading.Lock()
        self.stopped: threading.Event = threading.Event()
        steps = [self.write_one] + [self.read_one] * readers
        self.threads: list[threading.Thread] = [
            threading.Thread(target=self.repeat, args=(step, seed)) for seed, step in enumerate(steps)
        ]

    def __enter__(self) -> "Workload":
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stopped.set()
        for thread in self.threads:
            thread.join()

    def advance(self, **amounts: int) -> None:
        """Waits until each of these counts has grown by its amount. Fails on any fault."""
        targets = {name: self.counts[name] + amount for name, amount in amounts.items()}
        eventually(lambda: self.faults or all(self.counts[name] >= n for name, n in targets.items()), f"{amounts}")
        assert not self.faults, "\n".join(self.faults[:5])

    def repeat(self, step: Callable[[list[Connection], random.Random], None], seed: int) -> None:
        generator = random.Random(seed)
        try:
            with connections(self.cluster) as nodes:
                while not self.stopped.wait(0.002):
                    step(nodes, generator)
        except Exception:
            self.faults.append(traceback.format_exc())

    def read(self, node: Connection, task: Task, is_strong: bool = True) -> Reply:
        if is_strong or not task.written:
            oldest_allowed = task.newest
            reply = node.read_task(task.id)
        else:
            oldest_allowed, index = task.written
            reply = node.send("GET", f"/api/v1/tasks/{task.id}", None, {"X-Amas-Index": index})
        with self.lock:
            self.counts.update(["reads", "gone" if reply.status == 404 else reply.level or "live"])
            if fault := task.fault(reply, oldest_allowed):
                self.faults.append(f"{fault} read of {task.id}, expected {oldest_allowed} or newer: {reply}"[:2000])
        return reply

    def read_one(self, nodes: list[Connection], generator: random.Random) -> None:
        existing = [task for task in self.tasks if task.newest != DELETED]
        task = generator.choice(self.tasks if generator.random() < 0.2 else existing)
        self.read(generator.choice(nodes), task, is_strong=generator.random() < 0.5)

    def read_everything(self, nodes: list[Connection]) -> None:
        for task in list(self.tasks):
            for node in nodes:
                self.read(node, task)

    def write_one(self, nodes: list[Connection], generator: random.Random) -> None:
        """Changes a task that every cache holds, and reads it from every node after each stage of the change."""
        node = generator.choice(nodes)
        task = generator.choice([task for task in self.tasks if not task.is_deletion_sent])
        path = f"/api/v1/tasks/{task.id}"

        def read_everywhere() -> None:
            for each in nodes:
                self.read(each, task, is_strong=generator.random() < 0.5)

        read_everywhere()
        task.is_deletion_sent = self.counts["writes"] % 3 == 2
        if task.is_deletion_sent:
            reply = node.send("DELETE", path)
        else:
            reply = node.send("POST", f"{path}/execute", None, {"Idempotency-Key": uuid.uuid4().hex})
        assert reply.status == (204 if task.is_deletion_sent else 202), reply
        with self.lock:
            task.written = revision_of(reply), reply.headers["x-amas-index"]
            task.newest = max(task.newest, revision_of(reply))
        read_everywhere()
        if task.is_deletion_sent:
            self.tasks.append(Task(node.run_task()))
            await_archived(self.cluster, nodes, self.tasks[-1].id)
        else:
            await_archived(self.cluster, nodes, task.id)
            read_everywhere()
        with self.lock:
            self.counts.update(["writes", "deletions" if task.is_deletion_sent else "reruns"])

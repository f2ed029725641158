"""An agent whose steps the test runs itself, and checks of the database and the metrics."""

import os
import re

from harness import NODES, eventually, unique
from harness.files import create_file, read_file, store_file

REWRITE_MEGABYTES = 8


class Agent:
    """Sends all requests to one node, which therefore writes the values, log lines and ledger rows."""

    def __init__(self, cluster, node):
        self.cluster = cluster
        self.node = node
        self.name = unique("agent_")
        self.api("POST", "/agents", {"name": self.name, "queue": self.name})

    def send(self, method, path, body=None, headers=None):
        return self.cluster.send(method, f"/api/v1{path}", body, None, headers, self.cluster.node_url(self.node))

    def api(self, method, path, body=None):
        return self.send(method, path, body).require_success(path).json

    def submit(self, **fields):
        return self.api("POST", "/tasks", {"title": "t", "task_type": self.name, **fields})["task_id"]

    def claim(self):
        body = {"queues": [self.name], "worker": "w", "lease_seconds": 600, "protocol": 2}
        found = self.api("POST", "/work/claim", body)
        return found and found["jobs"][0]

    def start(self, **fields):
        self.submit(**fields)
        return eventually(self.claim, "a job")

    def work(self, route, job, /, **fields):
        return self.api("POST", f"/work/{route}", {"lease": job["lease"], **fields})

    def run(self, result):
        job = self.start()
        self.work("checkpoint", job, name="step", value=1)
        self.work("complete", job, result=result)
        return job["task_id"]

    def fail(self, job):
        self.work("complete", job, error={"message": "it can be resumed", "retry": False})

    def run_again(self, task_id, route):
        self.api("POST", f"/tasks/{task_id}/{route}", {})
        return eventually(self.claim, "the next run")

    def spawn(self, parent, **fields):
        self.work("spawn", parent, name=unique("child"), task={"title": "t", "task_type": self.name}, **fields)
        return eventually(self.claim, "the child")

    def log_and_call_model(self, job):
        self.work("log", job, lines=[{"number": 1, "at": 0, "message": "a line"}])
        body = {"model": "groq", "messages": [{"role": "user", "content": unique("question ")}]}
        url = self.cluster.node_url(self.node)
        self.cluster.send("POST", "/v1/chat/completions", body, job["lease"], url=url).require_success("the call")
        of_task = f"task_id = '{job['task_id']}'"
        await_row(self.cluster, f"usage_calls WHERE {of_task}")
        await_row(self.cluster, f"task_journal WHERE {of_task} AND kind = 'model_call'")

    def suspend(self, job):
        self.work("wait", job, name="reply", topics=["reply"])
        self.work("complete", job, wait=["reply"])

    def wake(self, job):
        self.api("POST", f"/tasks/{job['task_id']}/messages", {"topic": "reply", "value": 1})

    def upload(self, content):
        headers = {"Content-Type": "application/octet-stream"}
        return self.send("POST", "/uploads?name=a.txt", content, headers).require_success("upload").json["upload_id"]

    def store_file(self, content, route="/files"):
        return store_file(self.cluster, route, "a.bin", content, url=self.cluster.node_url(self.node))

    def create_file(self, job, content):
        return create_file(self.cluster, job["lease"], "a.bin", content, url=self.cluster.node_url(self.node))

    def read_file(self, file):
        """Returns the bytes, or the first status that does not tell the client to try again."""

        def read():
            content = read_file(self.cluster, file["id"], url=self.cluster.node_url(self.node))
            return content != 503 and content

        return eventually(read, f"a response for {file['id']}")

    def when_available(self, method, path, body=None):
        """Returns the first response that does not tell the client to try again."""
        return eventually(lambda: (reply := self.send(method, path, body)).status != 503 and reply, path)


def large_value(megabytes=1):
    return os.urandom(megabytes * 600_000).hex()


def await_row(cluster, source):
    eventually(lambda: cluster.psql("-c", f"SELECT 1 FROM {source}"), f"a row in {source}")


def await_stored(cluster, task_id):
    await_row(cluster, f"tasks WHERE task_id = '{task_id}' AND completed_at IS NOT NULL")


def metric(cluster, name, label=None):
    """The sum over all nodes, and over all series unless their label's value is given."""
    text = "".join(cluster.send("GET", "/metrics", url=cluster.node_url(node)).text for node in NODES)
    labels = rf'{{\w+="{label}"}}' if label else r"\S*"
    values = re.findall(rf"^amas_{name}{labels} (\S+)", text, re.M)
    assert values
    return sum(map(float, values))


def evict(agent):
    """Returns when all finished tasks have left the replicated state."""
    cluster = agent.cluster

    def has_only_unfinished_tasks():
        unfinished = int(cluster.psql("-c", "SELECT count(*) FROM tasks WHERE completed_at IS NULL"))
        return metric(cluster, "state_rows", "tasks") == unfinished * len(NODES)

    eventually(lambda: metric(cluster, "outbox_pending") == 0, "the projection")
    eventually(has_only_unfinished_tasks, "the eviction")

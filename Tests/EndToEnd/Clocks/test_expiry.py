"""Data with a lifetime keeps it through a jump of all clocks, and through the correction."""

import os
import re

import pytest
from harness import NODES, eventually

DAY = 86_400
JUMP = 800 * DAY
LIFETIME_DAYS = {"upload": 1, "checkpoint": 15, "findings": 30, "result": 36_500}
MANY_FINDINGS = "".join(f"def f{number}(x=[]):\n    eval(x)\n" for number in range(1_100))


@pytest.fixture(autouse=True)
def retention_and_immediate_eviction(cluster):
    cluster.api("PATCH", "/cluster/settings", {"retained_limit_bytes": 1, "task_retention_days": 30})
    yield
    cluster.api("PATCH", "/cluster/settings", {"retained_limit_bytes": 96 << 20, "task_retention_days": 0})


def upload(cluster, content):
    headers = {"Content-Type": "application/octet-stream"}
    return cluster.send("POST", "/api/v1/uploads?name=a.py", content.encode(), None, headers).json["upload_id"]


def await_eviction(cluster, task_id):
    def has_only_unfinished_tasks(node):
        unfinished = int(cluster.psql("-c", "SELECT count(*) FROM tasks WHERE completed_at IS NULL"))
        metrics = cluster.send("GET", "/metrics", url=cluster.node_url(node)).text
        return float(re.search(r'^amas_state_rows{\w+="tasks"} (\S+)', metrics, re.MULTILINE)[1]) == unfinished

    eventually(lambda: cluster.psql("-c", f"SELECT completed_at FROM tasks WHERE task_id = '{task_id}'"), "the row")
    eventually(lambda: all(map(has_only_unfinished_tasks, NODES)), "the eviction")
    assert cluster.send("GET", f"/api/v1/tasks/{task_id}").status == 200


def run_file_expiry(cluster):
    """Returns once a new leader has deleted a file that is really old. A node does so only after its first minute."""
    old = f"file_id = '{upload(cluster, 'old')}'"
    assert cluster.psql("-c", f"UPDATE files SET expires_at = '2001-01-01' WHERE {old} RETURNING 1")
    successor = (NODES.index(cluster.leader()) + 1) % len(NODES) + 1
    cluster.api("POST", "/cluster/transfer-leadership", {"member_id": successor})
    eventually(lambda: not cluster.psql("-c", f"SELECT 1 FROM files WHERE {old}"), "the expiry", 180, interval=0.5)


class StoredData:
    """Resume data, and a file of each kind."""

    def __init__(self, cluster, agent):
        self.cluster = cluster
        self.agent = agent
        self.value = os.urandom(550_000).hex()
        self.failed = agent.fail(checkpoint=self.value)
        self.completed = agent.complete(self.value)
        self.upload = upload(cluster, MANY_FINDINGS)
        analysis = cluster.wait_for(cluster.submit("findings", target=f"upload:{self.upload}"))
        self.analysis = analysis["task_id"]
        (result,) = analysis["agent_results"].values()
        self.findings = result["findings_list"]["id"]
        for task_id in self.failed, self.completed, self.analysis:
            await_eviction(cluster, task_id)

    def assert_full_lifetimes(self):
        days = "round(extract(epoch FROM expires_at - now()) / 86400)"
        own = f"name IN ('{self.failed}', '{self.completed}') OR file_id IN ('{self.upload}', '{self.findings}')"
        for kind, lifetime in LIFETIME_DAYS.items():
            assert (
                int(self.cluster.psql("-c", f"SELECT {days} FROM files WHERE kind = '{kind}' AND ({own})")) >= lifetime
            )
        assert int(self.cluster.psql("-c", f"SELECT {days} FROM task_resumes WHERE task_id = '{self.failed}'")) >= 14

    def assert_usable(self):
        for path in f"/uploads/{self.upload}", f"/tasks/{self.analysis}/findings":
            assert self.cluster.send("GET", f"/api/v1{path}").status == 200
        assert self.cluster.api("GET", f"/tasks/{self.completed}/data") == self.value
        self.cluster.api("POST", f"/tasks/{self.failed}/resume", {})
        job = self.agent.claim()
        assert self.agent.work("value", job, name="c") == self.value
        self.agent.work("complete", job, result=1)


@pytest.mark.parametrize("error", [-JUMP, JUMP])
def test_nothing_expires_early(cluster, clocks, agent, error):
    for offset in error, 0:
        data = StoredData(cluster, agent)
        clocks.shift_all(offset)
        run_file_expiry(cluster)
        data.assert_full_lifetimes()
        data.assert_usable()


def test_expired_task_cannot_be_resumed(cluster, agent):
    failed = agent.fail(checkpoint=1)
    await_eviction(cluster, failed)
    cluster.psql("-c", f"UPDATE task_resumes SET expires_at = now() - interval '1 hour' WHERE task_id = '{failed}'")
    assert cluster.send("POST", f"/api/v1/tasks/{failed}/resume", {}).status == 409

"""Runs the workers in docs/examples, and the manual's own."""

import re
import subprocess

from harness import PROJECT, eventually
from support import TIMEOUT, await_agent, worker_key

EXAMPLES = PROJECT / "docs/examples"


def test_the_plain_worker(cluster, client, spawn):
    process = spawn(EXAMPLES / "worker.py")
    await_agent(cluster, "refund")
    task = client.submit("refund", {"order": "A-17", "prices": [1200, 350]})
    path = f"/tasks/{task.id}/progress"
    (request,) = eventually(lambda: cluster.api("GET", path)["steps"][0]["open_approvals"], "an approval request")
    assert request["parameters"] == {"order": "A-17", "cents": 1550}
    process.kill()
    spawn(EXAMPLES / "worker.py")
    client.approve(task.id, request=request["request"])
    assert client.wait(task.id, timeout=TIMEOUT).data.startswith("refunded 1550 cents for A-17")


def test_the_manual_shows_the_plain_worker():
    shown = re.search(r"```python\n(.*?)```", (PROJECT / "docs/workers.md").read_text(), re.DOTALL)[1]
    assert (EXAMPLES / "worker.py").read_text().endswith(shown)
    assert len([line for line in shown.splitlines() if line]) <= 15


def test_the_shell_worker(cluster, client, spawn):
    environment = {"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key}
    command = [cluster.amas, "agents", "create", "--name", "word_count", "--queue", "shell"]
    subprocess.run(command, env=environment, check=True)
    task = client.submit("word_count", {"text": "two words"})
    show = [cluster.amas, "task", "get", task.id]
    assert "no worker for shell" in subprocess.check_output(show, env=environment, text=True)
    spawn(EXAMPLES / "worker.sh", token=worker_key(cluster, "shell")["key"])
    client.wait(task.id, timeout=TIMEOUT)
    assert '{"words":2}' in subprocess.check_output(show, env=environment, text=True)
    for text, words in ('it\'s "$three" words', 3), ("", 0):
        assert client.run("word_count", {"text": text}, timeout=TIMEOUT).data == {"words": words}

"""The commands that deploy versions, and move and export tasks."""

import contextlib
import json
import os
import re
import stat
import subprocess
import threading
from collections.abc import Callable

import amas
import openai
import pytest
from harness import eventually, unique
from support import TIMEOUT, create_agent


class Queue:
    """A new queue with one agent. Version v2 has renamed a checkpoint that only express orders reach."""

    def __init__(self, cluster, client, stack):
        self.name = unique("orders_")
        self.effects = []
        self.may_pack = threading.Event()
        self._cluster = cluster
        self._client = client
        self._stack = stack
        create_agent(cluster, self.name, self.name)
        stack.callback(self.may_pack.set)

    def agent(self, ctx):
        if ctx.parameters.get("express"):
            ctx.step("surcharge" if ctx.version == "v2" else "fee", self.effects.append, "fee")
        if ctx.parameters.get("slow"):
            ctx.step("pack", lambda: self.may_pack.wait(TIMEOUT))
        ctx.receive("ship")
        if ctx.parameters.get("confirms"):
            models = openai.OpenAI(base_url=ctx.base_url, api_key=ctx.api_key)
            models.chat.completions.create(model=ctx.model, messages=[{"role": "user", "content": "Confirm."}])
        return ctx.version

    def start(self, version):
        connection = {"url": self._cluster.url, "token": self._cluster.key}
        worker = amas.Worker(self.name, version=version, grace_seconds=0, idle_seconds=0, **connection)
        worker.agent(self.name)(self.agent)
        threading.Thread(target=worker.run, daemon=True).start()
        self._stack.callback(worker.stop)
        self.await_counts(version, workers=1)
        return worker

    def submit(self, **parameters):
        return self._client.submit(self.name, parameters).id

    def finish(self, task_id):
        self._client.send(task_id, "ship", None)
        return self._client.wait(task_id, timeout=TIMEOUT)

    def await_counts(self, version, **counts):
        def is_reached():
            versions = self._cluster.api("GET", f"/queues/{self.name}/versions")["versions"]
            return any(each.items() >= {"version": version, **counts}.items() for each in versions)

        eventually(is_reached, f"{version} to have {counts}")


@pytest.fixture
def queue(cluster, client):
    with contextlib.ExitStack() as stack:
        yield Queue(cluster, client, stack)


@pytest.fixture
def cli(cluster, tmp_path):
    def run(line, code=0):
        # Only the options say where the cluster is, so each subcommand must get them.
        command = [os.environ["TEST_AMAS"], *line.split(), "--url", cluster.url]
        environment = {"AMAS_TOKEN": cluster.key, "HOME": str(tmp_path)}
        result = subprocess.run(command, env=environment, cwd=tmp_path, capture_output=True, text=True, timeout=TIMEOUT)
        assert result.returncode == code, result.stdout + result.stderr
        return result

    return run


def rows(result):
    cells = [re.split(r"\s{2,}", line.strip()) for line in result.stdout.splitlines()[1:]]
    return {row[0]: row[1:] for row in cells}


def outcomes(result):
    return {line["task_id"]: line["outcome"] for line in map(json.loads, result.stdout.splitlines())}


def test_a_canary_is_deployed_and_rolled_back(cli, queue):
    def shares(line):
        return {version: (row[0], row[-1]) for version, row in rows(cli(f"queues {line}")).items()}

    queue.start("v1")
    worker = queue.start("v2")
    assert rows(cli("workers"))[worker.name][-1] == "v2"
    assert "v3" in cli(f"queues deploy {queue.name} v3", code=1).stderr
    only_v1 = {"v1": ("100%", "current; keep its workers"), "v2": ("0%", "its workers can be stopped")}
    assert shares(f"deploy {queue.name} v1") == only_v1
    assert shares(f"deploy {queue.name} v2 --percent 10")["v2"] == ("10%", "canary; keep its workers")
    assert shares(f"rollback {queue.name}") == only_v1
    assert shares(f"deploy {queue.name} v3 --force")["v3"] == ("100%", "current; needs a worker")
    assert rows(cli(f"queues list --limit {queue.name}=600"))[queue.name][-3:] == ["600", "v3", "0"]
    assert json.loads(cli(f"queues rollback {queue.name} -o json").stdout)["current"] == "v1"
    assert "new steps go to any worker" in cli(f"queues undeploy {queue.name}").stderr


def test_a_whole_version_moves_except_the_task_that_would_diverge(cli, queue):
    old = queue.start("v1")
    plain = [queue.submit() for _ in range(5)]
    express = queue.submit(express=True)
    queue.await_counts("v1", waiting=6)
    old.stop()
    move = f"task move --queue {queue.name} --from v1 --to v2 --parallel 2"
    assert "no worker with version v2" in cli(move, code=1).stderr
    queue.start("v2")

    assert outcomes(cli(f"{move} --dry-run -o json", code=1)) == dict.fromkeys(plain, "movable") | {express: "refused"}
    result = cli(move, code=1)
    assert sorted(result.stdout.splitlines()) == sorted(f"moved {task}" for task in plain)
    assert re.search(f"refused {express}: .*surcharge", result.stderr)
    assert "5 moved, 1 refused" in result.stderr
    assert list(rows(cli(f"task list --queue {queue.name} --worker-version v1"))) == [express]
    assert cli(f"task move {plain[0]} --to v2").stdout == f"unchanged {plain[0]}\n"
    assert [queue.finish(task).data for task in plain] == ["v2"] * 5
    assert queue.effects == ["fee"]
    timeline = cli(f"task explain {plain[0]}").stdout
    assert re.search(r", version v1\n.*moved by \S+ from version v1 to version v2\n.*, version v2\n", timeline, re.S)


def test_the_tasks_without_a_version_move_together(cli: Callable, queue: Queue) -> None:
    queue.start(None)
    tasks = [queue.submit() for _ in range(2)]
    queue.await_counts(None, waiting=2)
    queue.start("v1")
    cli(f"queues deploy {queue.name} v1")
    pinned = queue.submit()
    queue.await_counts("v1", waiting=1)
    queue.start("v2")
    result = cli(f"task move --queue {queue.name} --unversioned --to v2 -o json")
    assert outcomes(result) == dict.fromkeys(tasks, "moved")
    assert [queue.finish(task).data for task in (*tasks, pinned)] == ["v2", "v2", "v1"]


def test_a_resume_warns_of_a_version_without_workers(cli: Callable, client: amas.Client, queue: Queue) -> None:
    task = client.submit(queue.name, deadline_seconds=0.1).id
    client.wait(task, timeout=TIMEOUT)
    assert "no worker has version typo" in cli(f"task resume {task} --worker-version typo").stderr


def test_the_step_of_a_plan_in_another_queue_keeps_its_version(cli, cluster, client, queue):
    with contextlib.ExitStack() as stack:
        other = Queue(cluster, client, stack)
        steps = [{"id": each.name, "agent": each.name} for each in (queue, other)]
        task = client.submit(queue.name, plan={"steps": steps}).id
        for each in queue, other:
            each.start("v1")
            each.await_counts("v1", waiting=1)
        queue.start("v2")
        assert cli(f"task move --queue {queue.name} --from v1 --to v2").stdout == f"moved {task}\n"
        queue.await_counts("v2", waiting=1)
        other.await_counts("v1", waiting=1)
        client.cancel(task)


def test_a_running_task_is_repeated_until_it_waits(cli, queue):
    queue.start("v1")
    task = queue.submit(slow=True, confirms=True)
    queue.await_counts("v1", running=1)
    queue.start("v2")
    assert outcomes(cli(f"task move {task} --to v2 --wait 0 -o json", code=5)) == {task: "busy"}
    threading.Timer(1, queue.may_pack.set).start()
    assert cli(f"task move {task} --to v2").stdout == f"moved {task}\n"
    assert queue.finish(task).data == "v2"

    calls = eventually(lambda: rows(cli(f"usage calls --task {task} --worker-version v2")), "the ledger's row")
    assert [row[-1] for row in calls.values()] == ["v2"]
    assert rows(cli(f"usage --agent {queue.name} --group-by version"))["v2"][0] == "1"


def test_a_diverged_task_is_exported_and_resumed_on_its_old_version(cli, client, queue, tmp_path):
    queue.start("v1")
    task = queue.submit(express=True)
    queue.await_counts("v1", waiting=1)
    queue.start("v2")
    cli(f"task move {task} --to v2 --force")
    assert queue.finish(task)["error_details"]["reason"] == "diverged"
    assert f"amas task resume {task} --worker-version VERSION" in cli(f"task get {task}").stdout
    assert "without a dry replay" in cli(f"task explain {task}").stdout

    cli(f"task export {task}")
    file = tmp_path / f"{task}.json"
    assert stat.S_IMODE(file.stat().st_mode) == 0o600
    for text in file.read_text(), cli(f"task export {task} --file -").stdout:
        assert "fee" in [entry["name"] for entry in json.loads(text)["steps"][0]["checkpoints"]]
    assert "exists" in cli(f"task export {task}", code=1).stderr
    cli("task export task_missing", code=1)
    assert list(tmp_path.glob("task_*")) == [file]

    assert cli(f"task resume {task} --version v1").stdout == f"resumed {task}\n"
    assert (client.wait(task, timeout=TIMEOUT).data, queue.effects) == ("v1", ["fee"])


@pytest.mark.parametrize(
    ("line", "problem"),
    [
        ("task move --from v1 --to v2", "both --queue and --from"),
        ("task move task_1 --queue q --from v1 --to v2", "either task IDs"),
        ("task move --queue q --from v1 --to v1", "are both v1"),
        ("task move task_1 --to v2 --force --dry-run", "give only one"),
        ("queues deploy q v1 --percent 0", "from 1 to 100"),
    ],
)
def test_wrong_arguments_are_usage_errors(cli, line, problem):
    assert problem in cli(line, code=2).stderr

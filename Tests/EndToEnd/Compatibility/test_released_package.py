"""The Python package of release 6c30f83 works with this binary, and its tasks continue with this package."""

import importlib.util
import json
import os
import sys
import threading
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import amas
import pytest
from harness import eventually, unique
from packages import extract_package
from servers import Node, execute, running_postgres

RELEASE = "6c30f83"
RELEASED_MACHINE_VERSION = 11
TIMEOUT = 60


@pytest.fixture(scope="module")
def released(tmp_path_factory):
    """The released package, imported under another name."""
    directory = tmp_path_factory.mktemp("released")
    extract_package(RELEASE, directory)
    spec = importlib.util.spec_from_file_location("released_amas", directory / "amas/__init__.py")
    sys.modules[spec.name] = package = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(package)
    return package


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    """Has the data of the release, and is not running."""
    files = tmp_path_factory.mktemp("node")
    execute("tar", "-xf", Path(__file__).parent / "releases" / RELEASE / "data.tar.xz", "-C", files)
    with running_postgres() as postgres:
        yield Node(os.environ["TEST_AMAS"], files, postgres.new_database(files / "dump.sql"))


@contextmanager
def before_the_upgrade(node):
    original = node.config.read_text()
    settings = json.loads(original)
    settings["cluster"]["compat_version"] = RELEASED_MACHINE_VERSION
    node.config.write_text(json.dumps(settings))
    try:
        with node.running():
            assert node.api("GET", "/cluster")["machine_version"] == RELEASED_MACHINE_VERSION
            yield
    finally:
        node.config.write_text(original)


@contextmanager
def serving(package, node, name, function):
    worker = package.Worker(name, url=node.url, token=node.key, grace_seconds=0)
    worker.agent(name)(function)
    thread = threading.Thread(target=worker.run, daemon=True)
    thread.start()
    try:
        yield thread
    finally:
        worker.stop()


def test_tasks_that_wait_for_approval_finish_after_the_upgrade(released, node, caplog):
    keys, phase = [], [1]
    old, new, idle = (unique(prefix) for prefix in ("old_", "new_", "idle_"))

    def agent(ctx):
        def effect(label):
            keys.append((ctx.task_id, label, ctx.idempotency_key))
            if label == "b" and phase[0] == 1:
                # The release stores no error, so the replay runs this again.
                raise ConnectionError(label)
            return f"{label} {phase[0]}"

        values = [ctx.step("send", effect, "a")]
        with suppress(ConnectionError):
            values.append(ctx.step("send", effect, "b"))
        values.append(ctx.step("outer", ctx.step, "inner", effect, "c"))
        ctx.request_approval("pay", "Pay", {"cents": 5})
        return [*values, ctx.step("send", effect, "d")]

    with ExitStack() as workers:
        with before_the_upgrade(node):
            tasks = []
            for name in old, new, idle:
                node.api("POST", "/agents", {"agent_id": name, "name": name, "queue": name})
            for name in old, new:
                with serving(released, node, name, agent) as thread:
                    tasks.append(node.submit("Waits", task_type=name, parameters={}))
                    node.wait_for(tasks[-1], {"waiting_approval"})
            thread.join()
            workers.enter_context(serving(amas, node, new, agent))
            eventually(lambda: "until the cluster is upgraded" in caplog.text, "the new worker's warning")
        phase[0] = 2
        with node.running(), serving(released, node, old, agent), released.Client(node.url, node.key) as client:
            for task_id in tasks:
                client.approve(task_id, request="pay")
            assert [client.wait(task, timeout=TIMEOUT).data for task in tasks] == [["a 1", "b 2", "c 1", "d 2"]] * 2
            assert len(keys) == 10 and len(set(keys)) == len({key for *_, key in keys}) == 8
            check_mixed_workers(released, node, client, idle)


def check_mixed_workers(released, node, client, name):
    """A released worker would take a stored error for a checkpoint that never ran, so it is not given that step."""
    charged = []

    def agent(ctx):
        if ctx.parameters:
            with suppress(ZeroDivisionError):
                ctx.step("card", lambda: charged.append(1 / (ctx.attempt - 1)))
            ctx.request_approval("ship")
        return type(ctx).__module__

    with serving(amas, node, name, agent) as thread:
        task = client.submit(name, {"pays": True})
        node.wait_for(task.id, {"waiting_approval"})
    thread.join()
    with serving(released, node, name, agent):
        client.approve(task.id)
        assert client.run(name, timeout=TIMEOUT).data == "released_amas.context"
        with serving(amas, node, name, agent):
            assert (client.wait(task.id, timeout=TIMEOUT).data, charged) == ("amas.context", [])

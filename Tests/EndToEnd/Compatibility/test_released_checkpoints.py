"""Release 34e0ce8 recorded neither uvloop's tasks nor the code of lambdas. This package replays what it has stored."""

import asyncio
import importlib.util
import sys
import threading
from contextlib import contextmanager

import amas
import pytest
import uvloop
from amas.testing._cluster import MemoryCluster
from amas.testing._transport import MemoryTransport
from harness import eventually
from packages import extract_package


@contextmanager
def serving(package, cluster, function, **options):
    worker = package.Worker("queue", grace_seconds=0, idle_seconds=0, **options)
    worker._connect = lambda: MemoryTransport(cluster)
    worker.agent("agent")(function)
    thread = threading.Thread(target=worker.run, daemon=True)
    thread.start()
    try:
        yield
    finally:
        worker.stop()
        thread.join()


@pytest.fixture(scope="module")
def released(tmp_path_factory):
    directory = tmp_path_factory.mktemp("released")
    extract_package("34e0ce8", directory)
    spec = importlib.util.spec_from_file_location("amas_34e0ce8", directory / "amas/__init__.py")
    sys.modules[spec.name] = package = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(package)
    return package


def test_a_task_of_uvloop_finishes_without_repeating_anything(released, caplog):
    effects = []

    async def record(label):
        effects.append(label)
        return label

    async def main(ctx):
        async def branch(number):
            return [await ctx.astep("own", record, f"own {number}"), await ctx.astep("equal", record, "equal")]

        ctx.emit("start")
        values = await asyncio.gather(*map(branch, range(2)))
        ctx.request_approval("ship")
        return [*values, await ctx.astep("ship", record, "ship")]

    cluster = MemoryCluster()
    with serving(released, cluster, lambda ctx: uvloop.run(main(ctx))):
        task = cluster.submit("agent")
        eventually(lambda: task.request, "the approval request")
    with cluster.changed:
        cluster.approve(task, "test", "")
    with serving(amas, cluster, lambda ctx: uvloop.run(main(ctx))):
        eventually(task.finished.is_set, "the end of the task")
    assert (task.error, task.data) == (None, [["own 0", "equal"], ["own 1", "equal"], "ship"])
    assert sorted(effects) == ["equal", "equal", "own 0", "own 1", "ship"]
    assert task.stream.values() == ["start"]
    assert "may exchange their values" in caplog.text


def mailing(package, lines):
    def agent(ctx):
        mails = []
        for line in lines.split():
            if line == "welcome":
                mails.append(ctx.step("mail", lambda: "welcome"))
            elif line == "invoice":
                mails.append(ctx.step("mail", lambda: "invoice"))
            elif line == "approval":
                ctx.request_approval("ship")
            elif line == "fail" and ctx.attempt == 1:
                raise package.NonRetryableError("down")
        return ctx.step("report", " ".join, mails)

    return agent


@pytest.mark.parametrize(
    "lines", ["welcome approval invoice", "welcome invoice approval", "welcome fail invoice", "welcome invoice fail"]
)
def test_a_removed_lambda_diverges_and_the_unchanged_code_finishes(released, lines):
    cluster = MemoryCluster()
    with serving(released, cluster, mailing(released, lines)):
        task = cluster.submit("agent")
        eventually(lambda: task.request or task.finished.is_set(), "the end of the first attempt")
    with cluster.changed:
        cluster.approve(task, "test", "") if task.request else cluster.resume(task)
    with serving(amas, cluster, mailing(amas, lines.removeprefix("welcome")), version="2"):
        eventually(task.finished.is_set, "the divergence")
    assert task.has_diverged and "checkpoint 'mail" in task.error and "report" not in task.checkpoints
    cluster.resume(task)
    with serving(amas, cluster, mailing(amas, lines), version="1"):
        eventually(task.finished.is_set, "the end of the task")
    assert (task.error, task.data) == (None, "welcome invoice")

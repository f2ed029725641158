"""Release 34e0ce8 did not track uvloop's tasks. What it has stored for them replays with this package."""

import asyncio
import importlib.util
import sys
import threading
from contextlib import contextmanager

import amas
import uvloop
from amas.testing._cluster import MemoryCluster
from amas.testing._transport import MemoryTransport
from harness import eventually
from packages import extract_package


@contextmanager
def serving(package, cluster, function):
    worker = package.Worker("queue", grace_seconds=0, idle_seconds=0)
    worker._connect = lambda: MemoryTransport(cluster)
    worker.agent("agent")(function)
    thread = threading.Thread(target=worker.run, daemon=True)
    thread.start()
    try:
        yield
    finally:
        worker.stop()
        thread.join()


def test_a_waiting_task_finishes_without_repeating_anything(tmp_path, caplog):
    extract_package("34e0ce8", tmp_path)
    spec = importlib.util.spec_from_file_location("amas_without_uvloop", tmp_path / "amas/__init__.py")
    sys.modules[spec.name] = released = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(released)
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

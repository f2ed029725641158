"""The package on its oldest Python, under gevent and under uvloop, and what a worker changes in its process."""

import asyncio
import json
import os
import subprocess
import sys
import uuid
from pathlib import Path

import amas
import pytest
import uvloop
from amas.testing import Environment
from harness import PROJECT, unique
from support import TIMEOUT, approve_until_finished, await_agent, fail_once

PRELUDES = {
    "oldest": "assert sys.version_info[:2] == (3, 10)",
    "gevent": "from gevent import monkey; monkey.patch_all()",
    "uvloop": "import asyncio, uvloop; asyncio.set_event_loop_policy(uvloop.EventLoopPolicy())",
}
LIST_PATCHES = """
import anyio.streams.memory, asyncio, concurrent.futures.thread, http.client, httpx, json, queue, sys, threading, uvloop

def functions(owners):
    return {(owner, name): value for owner in owners for name, value in vars(owner).items() if callable(value)}

modules = [module for name, module in sys.modules.items() if name != "__main__"]
classes = {value for value in functions(modules).values() if isinstance(value, type)}
before = functions([*modules, *classes])

import amas
from amas.testing._cluster import MemoryCluster
from amas.testing._transport import MemoryTransport

cluster = MemoryCluster()
MemoryTransport.has_alternatives = True
amas.worker.Transport = lambda *_: MemoryTransport(cluster)
worker = amas.Worker("queue")
worker.agent("agent")(lambda ctx: ctx.parameters["calls_models"] and ctx.base_url)
threading.Thread(target=worker.run, daemon=True).start()
for calls_models in False, True:
    cluster.submit("agent", {"calls_models": calls_models}).finished.wait()
    after = functions([*modules, *classes])
    changed = [key for key in after if after[key] is not before.get(key) and (key in before or key[0] in classes)]
    print(json.dumps([f"{owner.__name__}.{name}" for owner, name in changed]))
    before = after
"""


@pytest.fixture(params=PRELUDES)
def command(request, monkeypatch):
    """Runs runtime_agents.py."""
    python = os.environ.get("TEST_OLDEST_PYTHON") if request.param == "oldest" else sys.executable
    if not python:
        pytest.skip("Python 3.10 needs micromamba")
    monkeypatch.setenv("PYTHONPATH", f"{PROJECT}/Sources/Python:{Path(__file__).parent}")
    return [Path(python), "-B", "-c", f"import sys; {PRELUDES[request.param]}; import runtime_agents"]


@pytest.fixture
def uvloop_policy():
    asyncio.set_event_loop_policy(uvloop.EventLoopPolicy())
    yield
    asyncio.set_event_loop_policy(None)


def test_agents_survive_every_interruption(command):
    output = subprocess.check_output([*command, "agent", "memory"], timeout=TIMEOUT)
    assert json.loads(output) == [[3, 3, "hello"], ["caught"]]


def test_a_worker_serves_a_cluster_and_stops_on_a_signal(cluster, client, spawn, command):
    name = unique("runtime_")
    process = spawn(*command, name, "worker")
    await_agent(cluster, name)
    task = client.submit(name)
    client.send(task.id, "user", "hello")
    task = approve_until_finished(client, task.id)
    assert (task.error, task.data, client.stream(task.id).values()) == (None, [3, 3, "hello"], ["caught"])
    process.terminate()
    assert process.wait(TIMEOUT) == 0


def test_a_worker_patches_only_the_methods_in_the_manual():
    output = subprocess.check_output([sys.executable, "-c", LIST_PATCHES], timeout=TIMEOUT)
    at_start, for_models = (set(json.loads(line)) for line in output.splitlines())
    assert at_start == {
        "BaseEventLoop.create_task",
        "ThreadPoolExecutor.submit",
        "Thread.start",
        "Logger.callHandlers",
        "Loop.create_task",
        "Loop.call_later",
    }
    assert for_models == {"HTTPConnection.endheaders", "HTTPConnection.getresponse", "Client.send", "AsyncClient.send"}
    manual = (PROJECT / "docs/reference/workers.md").read_text()
    assert [name for name in at_start | for_models if f"`{name}`" not in manual] == []


def test_a_production_worker_does_not_look_for_relays(run_in_memory, caplog):
    async def agent(ctx):
        tokens = asyncio.Queue()
        seen = []
        await ctx.astep("reply", lambda: (tokens.put_nowait("text"), seen.append("text")))
        ctx.emit(await tokens.get())

    with Environment(agent) as env:
        assert "through a queue" in env.submit("agent").error
    caplog.clear()
    task = run_in_memory(agent)
    assert (task.error, task.stream.values()) == (None, ["text"])
    assert "amas.replay" not in caplog.text


async def open_tickets(ctx, start=asyncio.create_task, name=lambda number: "ticket"):
    """The branches reach equal calls, in the opposite order in the replay."""

    async def open_ticket(number):
        await asyncio.sleep(0.02 * (number if ctx.attempt == 1 else 2 - number))
        return await ctx.astep(name(number), lambda: uuid.uuid4().hex)

    tickets = await asyncio.gather(*(start(open_ticket(number)) for number in range(3)))
    first = await ctx.astep("first", lambda: tickets)
    fail_once(ctx)
    return first == tickets


@pytest.mark.parametrize("run", [lambda coroutine: coroutine, asyncio.run, uvloop.run])
def test_branches_keep_their_values_under_uvloop(run_in_memory, uvloop_policy, run):
    async def agent(ctx):
        assert isinstance(asyncio.get_running_loop(), uvloop.Loop)
        return await open_tickets(ctx)

    task = run_in_memory(lambda ctx: run(agent(ctx)))
    assert (task.error, task.data, task.claims) == (None, True, 2)


def test_a_timeout_keeps_an_agent_in_memory_under_uvloop(run_in_memory, uvloop_policy):
    async def agent(ctx):
        try:
            async with asyncio.timeout(0.3):
                await asyncio.gather(ctx.areceive("a"), ctx.areceive("b"))
        except TimeoutError:
            return "timed out"

    task = run_in_memory(agent, idle_seconds=0)
    assert (task.data, task.claims) == ("timed out", 1)


def test_equal_calls_of_unobserved_tasks_fail(run_in_memory):
    task = run_in_memory(lambda ctx: open_tickets(ctx, asyncio.Task))
    assert "may exchange their values" in task.error
    assert task.claims == 1


@pytest.mark.parametrize("name", ["ticket {}".format, lambda number: amas.Checkpoint("ticket", key=number)])
def test_distinct_calls_of_unobserved_tasks_keep_their_values(run_in_memory, name):
    task = run_in_memory(lambda ctx: open_tickets(ctx, asyncio.Task, name))
    assert (task.error, task.data) == (None, True)

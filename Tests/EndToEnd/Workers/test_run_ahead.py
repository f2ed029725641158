"""What an agent may do while a read-only checkpoint is not committed. The property test covers crashes."""

import asyncio
import json
import os
import threading
import time

import amas
import pytest
from amas._checkpoints import store
from amas.testing._transport import MemoryTransport
from harness import eventually
from support import TIMEOUT

LOOKUP = amas.Checkpoint("lookup", read_only=True)


class HeldTransport(MemoryTransport):
    """Its flushes and checkpoints wait until the test opens it."""

    def __init__(self, cluster):
        super().__init__(cluster)
        self.open = threading.Event()
        self.flushes = []
        self.failing_flushes = 0
        self.refused_name = None

    def call(self, method, path, *arguments, **options):
        assert path not in ("/work/flush", "/work/checkpoint") or self.open.wait(TIMEOUT)
        return super().call(method, path, *arguments, **options)

    def _flush(self, request):
        self.flushes.append([body.get("name", call) for each in request["operations"] for call, body in each.items()])
        if len(self.flushes) <= self.failing_flushes:
            raise amas.Unavailable("the node has died")
        return super()._flush(request)

    def _checkpoint(self, task, request):
        if request["name"] == self.refused_name:
            raise amas.APIError(413, {"type": "too_large", "detail": "the task has too many checkpoints"})
        return super()._checkpoint(task, request)


@pytest.fixture
def transport(memory, monkeypatch):
    held = HeldTransport(memory)
    monkeypatch.setattr(amas.worker, "Transport", lambda *_: held)
    # A busy machine must not make a lookup count as a model call.
    monkeypatch.setattr(store, "COSTLY_SECONDS", TIMEOUT)
    yield held
    held.open.set()


@pytest.mark.parametrize("is_async", [False, True])
def test_an_agent_goes_on_and_its_writes_share_flushes_without_reservations(transport, run_in_memory, is_async):
    def in_thread(ctx):
        values = [ctx.step(LOOKUP, int, number) for number in range(20)]
        transport.open.set()
        return values

    async def in_task(ctx):
        values = [await ctx.astep(LOOKUP, int, number) for number in range(20)]
        transport.open.set()
        return values

    task = run_in_memory(in_task if is_async else in_thread, run_ahead=True, version="1")
    assert task.data == [entry["value"] for entry in task.checkpoints.values()] == list(range(20))
    assert len({name for flush in transport.flushes for name in flush}) == 21
    assert all(len(set(flush)) == len(flush) for flush in transport.flushes)
    assert max(map(len, transport.flushes)) >= 10


def fork_and_exit():
    if (pid := os.fork()) == 0:
        os._exit(0)
    os.waitpid(pid, 0)


def is_waiting(transport, memory, serve_in_memory, function):
    """Whether the function, which ends the agent, has to wait for the cluster."""
    has_returned = threading.Event()

    def agent(ctx):
        function(ctx)
        has_returned.set()

    task = memory.submit(serve_in_memory(agent, run_ahead=True), None)
    has_waited = not has_returned.wait(0.5)
    transport.open.set()
    assert task.finished.wait(TIMEOUT) and task.status == "completed", task.error
    return has_waited


@pytest.mark.parametrize(
    "function",
    [
        lambda ctx: ctx.step(LOOKUP, lambda: "x" * 40_000),
        lambda ctx: [ctx.step(LOOKUP, int, number) for number in range(65)],
        lambda ctx: ctx.step("effect", int),
        lambda ctx: [fork_and_exit(), ctx.step(LOOKUP, int)],
    ],
    ids=["large", "many", "effect", "after a fork"],
)
def test_what_waits(transport, memory, serve_in_memory, function):
    assert is_waiting(transport, memory, serve_in_memory, function)


def test_a_second_slow_checkpoint_waits(transport, memory, serve_in_memory, monkeypatch):
    monkeypatch.setattr(store, "COSTLY_SECONDS", 0.001)
    returned = []

    def ask_twice(ctx):
        for _ in range(2):
            ctx.step(LOOKUP, time.sleep, 0.002)
            returned.append(transport.open.is_set())

    assert is_waiting(transport, memory, serve_in_memory, ask_twice)
    assert returned == [False, True]


def test_a_running_effect_gets_no_uncommitted_value(transport, memory, serve_in_memory):
    seen = []

    def effect(ctx):
        ctx.step(LOOKUP, int)
        seen.append(transport.open.is_set())

    is_waiting(transport, memory, serve_in_memory, lambda ctx: ctx.step("effect", effect, ctx))
    assert seen == [True]


def test_a_failed_flush_is_repeated_in_order_while_the_agent_works(transport, run_in_memory, memory):
    transport.failing_flushes = 1_000

    def agent(ctx):
        for number in range(5):
            ctx.step(LOOKUP, int, number)
        transport.open.set()
        eventually(lambda: len(memory.tasks[0].checkpoints) == 5, "the writes")

    task = run_in_memory(agent, run_ahead=True)
    assert (task.error, [entry["value"] for entry in task.checkpoints.values()]) == (None, list(range(5)))


@pytest.mark.parametrize("ending", ["effect", "item", "child", "wait", "result", "error"])
def test_a_refusal_ends_the_attempt(transport, memory, run_in_memory, ending):
    transport.refused_name = "lookup#2"
    effects = []

    def agent(ctx):
        for number in range(3):
            ctx.step(LOOKUP, int, number)
        threading.Timer(0.05, transport.open.set).start()
        endings = {
            "effect": lambda: ctx.step("effect", effects.append, 1),
            "item": lambda: ctx.emit("text"),
            "child": lambda: ctx.spawn(ctx.agent),
            "wait": lambda: ctx.delay(1),
            "result": str,
            "error": lambda: 1 / 0,
        }
        return endings[ending]()

    task = run_in_memory(agent, run_ahead=True)
    assert task.status == "failed" and "'lookup#2' was rejected" in task.error and "too many" in task.error
    assert (list(task.checkpoints), effects, task.stream.values(), len(memory.tasks)) == (["lookup"], [], [], 1)


def test_on_the_cluster(client, serve):
    def page(number):
        return f"{number:05}" * 1_000

    async def agent(ctx):
        pages = [await ctx.astep(LOOKUP, page, number) for number in range(200)]
        pages += await asyncio.gather(*(ctx.astep(LOOKUP, page, number) for number in range(200, 210)))
        ctx.emit(len(pages))
        await ctx.adelay(0.05)
        return [ctx.attempt, pages == list(map(page, range(210)))]

    task = client.run(serve(agent, run_ahead=True, version="1", idle_seconds=0), timeout=TIMEOUT)
    assert (task.data, client.stream(task.id).values()) == ([2, True], [210]), json.dumps(task.error)

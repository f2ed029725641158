"""One task cannot stop the worker or affect another."""

import asyncio
import contextvars
import datetime
import threading
from pathlib import Path

import amas
import pytest
from harness import eventually, unique
from support import TIMEOUT, create_agent


async def throw(error):
    raise error


class Unprintable(Exception):
    def __str__(self):
        raise RuntimeError("no text")


async def stop_the_loop():
    asyncio.get_running_loop().stop()
    raise ValueError("stopped")


async def in_a_group(*errors):
    async with asyncio.TaskGroup() as group:
        for error in errors:
            group.create_task(throw(error))


# What the agent awaits, how often it is tried, and the start of its error.
FAULTS = {
    "exit in a task": (lambda: asyncio.gather(throw(SystemExit(2))), 2, "SystemExit: 2"),
    "interrupt in a group": (lambda: in_a_group(KeyboardInterrupt()), 2, "KeyboardInterrupt"),
    "stopped loop": (stop_the_loop, 2, "ValueError: stopped"),
    "faulty __str__": (lambda: throw(Unprintable()), 2, "Unprintable"),
    "not retryable in a group": (lambda: in_a_group(KeyError(), amas.NonRetryableError("no")), 1, "no (and 1 more"),
    "one error in a group": (lambda: in_a_group(KeyError("USD")), 2, "KeyError: 'USD'"),
}


@pytest.mark.parametrize(("fault", "claims", "message"), FAULTS.values(), ids=FAULTS)
def test_a_fault_ends_only_its_own_task(memory, serve_in_memory, fault, claims, message):
    has_failed = threading.Event()

    async def agent(ctx):
        if ctx.parameters:
            return await fault()
        while not has_failed.is_set():
            await asyncio.sleep(0.01)
        return ctx.attempt

    name = serve_in_memory(agent)
    healthy, faulty = memory.submit(name), memory.submit(name, {"faulty": True}, max_attempts=2)
    assert faulty.finished.wait(TIMEOUT)
    has_failed.set()
    assert healthy.finished.wait(TIMEOUT)
    assert (healthy.data, faulty.claims, faulty.error[: len(message)]) == (1, claims, message)


@pytest.mark.parametrize(
    ("seconds", "delay"),
    [("7", 7), (datetime.timedelta(minutes=1), 60), (float("inf"), 86_400), (-1, 0)]
    + [(value, None) for value in (None, "Wed, 21 Oct 2026 07:28:00 GMT", float("nan"), [])],
)
def test_the_delay_of_retry_later_is_read_leniently_also_in_a_group(run_in_memory, seconds, delay):
    task = run_in_memory(lambda ctx: in_a_group(amas.RetryLater("busy", seconds)))
    assert (task.error.split("\n")[0], task.retry_after_seconds) == ("busy", delay)


def test_context_variables_do_not_reach_the_next_task(run_in_memory):
    customer = contextvars.ContextVar("customer", default=None)

    def agent(ctx):
        seen = customer.get()
        customer.set(ctx.task_id)
        return seen

    assert [run_in_memory(agent, slots=1).data, run_in_memory(agent).data] == [None, None]


@pytest.mark.parametrize("blocks_the_loop", [False, True])
def test_a_hung_agent_loses_its_slot(memory, serve_in_memory, monkeypatch, blocks_the_loop):
    monkeypatch.setattr(amas.worker, "ABANDON_SECONDS", 0.1)
    test_is_over = threading.Event()

    def agent(ctx):
        if ctx.attempt == 1:
            memory.expire(ctx.api_key)
            test_is_over.wait(TIMEOUT)
        return ctx.attempt

    async def blocking(ctx):
        return agent(ctx)

    task = memory.submit(serve_in_memory(blocking if blocks_the_loop else agent, slots=1))
    try:
        assert task.finished.wait(TIMEOUT / 2)
    finally:
        test_is_over.set()
    assert task.data > 1


def test_forked_children_can_be_terminated_and_do_not_report(cluster, client, spawn):
    create_agent(cluster, name := unique("forks_"), name)
    process = spawn(Path(__file__).with_name("forking_worker.py"), name)
    assert client.run(name, max_attempts=1, timeout=TIMEOUT).data == {"terminated": -15, "exited": 7}
    assert process.poll() is None


def test_a_worker_claims_only_the_agents_that_it_has(cluster, client, serve):
    old = serve(lambda ctx: "old")
    create_agent(cluster, new := unique("new_"), old)
    task = client.submit(new, max_attempts=1)
    assert client.run(old, timeout=TIMEOUT).data == "old"
    updated = amas.Worker(old, url=cluster.url, token=cluster.key, grace_seconds=0)
    updated.agent(new)(lambda ctx: ctx.attempt)
    threading.Thread(target=updated.run, daemon=True).start()
    try:
        assert client.wait(task.id, timeout=TIMEOUT).data == 1
    finally:
        updated.stop()


def test_a_step_of_an_unknown_agent_is_released(memory, serve_in_memory):
    serve_in_memory(lambda ctx: None)
    task = memory.submit("unknown")
    eventually(lambda: task.claims > 1, "another claim")
    assert task.failures == 0

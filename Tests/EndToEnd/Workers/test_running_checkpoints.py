"""What a running checkpoint keeps through an approval, a shutdown, a thread and a retry."""

import asyncio
import contextlib
import multiprocessing.pool
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import amas
import pytest
from harness import eventually, unique
from support import TIMEOUT, approve_until_finished, create_agent, echo


async def approve_in_a_group(ctx, mail):
    async with asyncio.TaskGroup() as group:
        group.create_task(ctx.astep("mail", mail))
        await asyncio.sleep(0.05)
        ctx.request_approval("pay")


async def approve_in_a_tool(ctx, mail):
    async def tool():
        await asyncio.sleep(0.05)
        try:
            return ctx.request_approval("pay").approved_by
        except BaseException:
            return "swallowed"

    assert "swallowed" not in await asyncio.gather(ctx.astep("mail", mail), ctx.astep("tool", tool))


@pytest.mark.parametrize("has_own_loop", [False, True])
@pytest.mark.parametrize("function", [approve_in_a_group, approve_in_a_tool])
def test_an_approval_waits_for_running_checkpoints(client, serve, function, has_own_loop):
    sent = []

    async def agent(ctx):
        session = {"is_open": True}

        async def mail():
            await asyncio.sleep(0.2)
            sent.append(session["is_open"])

        try:
            await function(ctx, mail)
        finally:
            session["is_open"] = False

    name = serve((lambda ctx: asyncio.run(agent(ctx))) if has_own_loop else agent)
    task = approve_until_finished(client, client.submit(name, max_attempts=1).id)
    assert (task.error, sent) == (None, [True])


def test_the_wait_for_running_checkpoints_is_bounded(run_in_memory):
    started, approved = threading.Event(), threading.Event()

    def agent(ctx):
        with ThreadPoolExecutor(1) as pool:
            pool.submit(ctx.step, "hang", lambda: started.set() or approved.wait(TIMEOUT))
            started.wait()
            ctx.request_approval("pay")
            approved.set()

    assert run_in_memory(agent, settle_seconds=0.2).claims == 2


def test_a_shutdown_stores_the_running_checkpoints(cluster, client):
    create_agent(cluster, name := unique("agent_"), name)
    computed, started = [], threading.Event()

    async def agent(ctx):
        async def slow():
            started.set()
            await asyncio.sleep(0.3)
            while ctx.attempt == 1 and not stopping:
                await asyncio.sleep(0.05)
            computed.append(ctx.attempt)

        async def busy():
            try:
                while ctx.attempt == 1:
                    await ctx.astep("tick", echo, None, 0.2)
            finally:
                stopping.append(True)

        await asyncio.gather(ctx.astep("slow", slow), busy())

    stopping = []
    first, second = (amas.Worker(name, url=cluster.url, token=cluster.key, grace_seconds=0) for _ in range(2))
    first.agent(name)(agent)
    second.agent(name)(agent)
    threading.Thread(target=lambda: (first.run(), second.run()), daemon=True).start()
    task = client.submit(name, max_attempts=1)
    assert started.wait(TIMEOUT)
    first.stop()
    try:
        assert (client.wait(task.id, timeout=TIMEOUT).status, computed) == ("completed", [1])
    finally:
        second.stop()


def test_an_approval_goes_to_the_branch_that_requested_it(client, serve):
    passed = []

    async def agent(ctx):
        async def refund(order):
            await asyncio.sleep(0 if (order == "A") == (ctx.attempt == 1) else 0.05)
            ctx.request_approval("refund", f"Refund {order}")
            passed.append((order, ctx.attempt))

        await asyncio.gather(refund("A"), refund("B"))

    assert approve_until_finished(client, client.submit(serve(agent)).id).error is None
    assert [attempt for order, attempt in passed if order == "B"] == [3]


def test_keys_are_distinct_in_executors_and_refused_in_plain_threads(run_in_memory):
    async def agent(ctx):
        def read():
            return ctx.idempotency_key

        async def keys():
            executor = asyncio.get_running_loop().run_in_executor
            with ThreadPoolExecutor(1) as pool:
                return [read(), await asyncio.to_thread(read), await executor(None, read), pool.submit(read).result()]

        if ctx.parameters:
            with multiprocessing.pool.ThreadPool(1) as pool, contextlib.suppress(Exception):
                await ctx.astep("pool", asyncio.to_thread, pool.apply, guarded, [read])
        return await asyncio.gather(ctx.astep("keys", keys), ctx.astep("keys", keys))

    def guarded(read):
        with contextlib.suppress(amas.Interrupted):
            return read()

    first, second = run_in_memory(agent).data
    assert (len(set(first)), len(set(second)), len({*first, *second})) == (1, 1, 2)
    assert "Read it in the checkpoint's function" in run_in_memory(agent, {"plain": True}).error


def test_a_retry_policy_keeps_the_key_and_the_inner_values(run_in_memory):
    calls = []
    policy = amas.RetryPolicy(attempts=3, backoff_seconds=0.02, on=ConnectionError)

    def agent(ctx):
        def note(label, failures):
            calls.append((label, ctx.idempotency_key, time.monotonic()))
            if sum(call[0] == label for call in calls) <= failures:
                raise ConnectionError(label) if label != "other" else ValueError(label)

        def both(retry):
            ctx.step("inner", note, "once", 0)
            ctx.step("inner", note, "flaky", 2)
            return retry

        for label, error in ("down", ConnectionError), ("other", ValueError):
            with pytest.raises(error):
                ctx.step(amas.Checkpoint(label, retry=policy), note, label, 9)
        return ctx.step(amas.Checkpoint("both", retry=policy), both, retry="the function's own argument")

    task = run_in_memory(agent)
    assert (task.error, task.claims, task.data) == (None, 1, "the function's own argument")
    assert [call[0] for call in calls] == ["down"] * 3 + ["other", "once"] + ["flaky"] * 3
    assert len({call[1] for call in calls}) == 4
    assert calls[2][2] - calls[0][2] >= 0.06


@pytest.mark.parametrize("is_async", [False, True])
@pytest.mark.parametrize("ending", ["error", "crash"])
def test_a_used_key_does_not_pass_to_another_item(memory, run_in_memory, ending, is_async):
    keys = {}

    async def agent(ctx):
        def pay(order):
            keys[order] = ctx.idempotency_key
            if order == "B" and ending == "error":
                raise TimeoutError
            if order == "B":
                eventually(lambda: "pay#2" in memory.tasks[0].checkpoints, "the reservation")
                memory.expire(ctx.api_key)

        for order in "ABC" if ctx.attempt == 1 else "AC":
            await (ctx.astep("pay", pay, order) if is_async else asyncio.to_thread(ctx.step, "pay", pay, order))

    task = run_in_memory(agent)
    assert len(set(keys.values())) == len(keys)
    assert "C" in keys or "the stored checkpoint 'pay#2'" in task.error


def test_timeouts_cancel_their_checkpoints_after_another_branch_has_failed(run_in_memory):
    async def agent(ctx):
        calls = [asyncio.wait_for(ctx.astep("hang", echo, number, TIMEOUT), 0.5) for number in range(3)]
        errors = await asyncio.gather(ctx.astep("fail", int, "text"), *calls, return_exceptions=True)
        return [type(error).__name__ for error in errors]

    assert run_in_memory(agent, settle_seconds=2 * TIMEOUT).data == ["ValueError"] + ["TimeoutError"] * 3

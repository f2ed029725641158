"""What a failed try has left running must not change the idempotency keys or the calls of the next try."""

import asyncio
import time

import amas
import pytest
from amas._checkpoints.store import Store

PAY = amas.Checkpoint("pay", retry=amas.RetryPolicy(backoff_seconds=0))


@pytest.fixture
def slow_reservations(monkeypatch):
    write_reservation = Store.write_reservation
    monkeypatch.setattr(Store, "write_reservation", lambda *call: (time.sleep(0.1), write_reservation(*call)))


@pytest.mark.parametrize("times_out", [False, True])
def test_a_slow_reservation_does_not_change_the_key(run_in_memory, slow_reservations, times_out):
    keys = []
    tries = []

    async def charge(order):
        keys.append(amas.current().idempotency_key)
        if len(keys) == 1:
            raise ConnectionError

    async def pay():
        tries.append(None)
        await asyncio.sleep(0.3 * (len(tries) > 1))
        call = amas.current().astep("charge", charge, "order 7")
        await (asyncio.wait_for(call, 0.02 if len(tries) == 1 else 60) if times_out else call)

    async def agent(ctx):
        await ctx.astep(PAY, pay)

    task = run_in_memory(agent)
    assert (task.error, keys) == (None, [keys[0]] * 2)


def test_a_branch_of_a_failed_try_starts_no_checkpoint_during_the_next(run_in_memory):
    charges = []

    async def agent(ctx):
        has_retried = asyncio.Event()
        errors = [ConnectionError()]

        async def check():
            if errors:
                raise errors.pop()
            has_retried.set()

        async def bill():
            await has_retried.wait()
            await ctx.astep("charge", charges.append, "order 7")

        await ctx.astep(PAY, lambda: asyncio.gather(check(), bill()))

    task = run_in_memory(agent)
    assert (task.error, charges) == (None, ["order 7"])


def test_a_sibling_that_continues_does_not_make_an_error_history(run_in_memory):
    calls = []

    async def charge(order):
        calls.append(order)
        if calls == [0]:
            raise ConnectionError

    async def pay():
        limit = asyncio.Semaphore(1)

        async def pay_one(order):
            async with limit:
                await amas.current().astep("charge", charge, order)

        for error in await asyncio.gather(*map(pay_one, range(3)), return_exceptions=True):
            if error:
                raise error

    async def agent(ctx):
        await ctx.astep(PAY, pay)

    task = run_in_memory(agent)
    assert (task.error, task.claims, calls) == (None, 1, [0, 1, 2, 0])


def test_a_caught_error_is_history_once_a_sibling_runs_its_fallback(memory, run_in_memory):
    calls = []

    async def charge(method):
        calls.append(method)
        if calls == ["card"]:
            raise ValueError("declined")

    async def pay():
        has_declined = asyncio.Event()

        async def fall_back():
            await has_declined.wait()
            await amas.current().astep("bank", charge, "bank")

        fallback = asyncio.create_task(fall_back())
        try:
            await amas.current().astep("card", charge, "card")
        except ValueError:
            has_declined.set()
            await fallback
        if amas.current().attempt == 1:
            memory.expire(amas.current().api_key)

    async def agent(ctx):
        await ctx.astep(PAY, pay)

    task = run_in_memory(agent)
    assert (task.error, calls) == (None, ["card", "bank"])

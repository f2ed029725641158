"""Calls that the agent identifies explicitly."""

import asyncio
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

import amas
import pytest
from amas._replay.current import Inside
from amas.testing import Environment


def finished(agent, **options):
    with Environment(agent, approve_all=True, version="1", **options) as environment:
        return environment.submit(agent.__name__)


def random_id(*_):
    return uuid.uuid4().hex


def test_a_key_is_the_whole_identity():
    keys = ["A-17", 7, uuid.UUID(int=1), "a/b", "a_b", "a#2", "é" * 500, "é" * 501, "\ud800"]

    def agent(ctx):
        def fetch(key):
            return ctx.step(amas.Checkpoint("fetch", key=key), lambda _: ctx.idempotency_key + random_id(), time.time())

        if ctx.attempt == 1:
            return list(map(fetch, keys))
        with ThreadPoolExecutor(len(keys)) as pool:
            return list(pool.map(fetch, keys[::-1]))[::-1]

    run = finished(agent, interrupt="end")
    assert len({value[:36] for value in run.result()}) == len(run.checkpoints) == len(keys)
    assert {"fetch[A-17]", "fetch[7]"} < run.checkpoints.keys()


def test_a_key_that_is_used_twice_fails_the_step():
    calls = []

    def agent(ctx):
        for _ in range(2):
            ctx.step(amas.Checkpoint("pay", key=1), calls.append, 1)

    run = finished(agent)
    assert "'pay' was called a second time with the key 1" in run.error
    assert (calls, run.attempts) == ([1], 1)


def test_the_next_try_of_a_checkpoint_replays_its_keys():
    seen = []

    def order(ctx):
        seen.append(ctx.step(amas.Checkpoint("id", key=1), random_id))
        if len(seen) == 1:
            raise ConnectionError

    def agent(ctx):
        ctx.step(amas.Checkpoint("order", retry=amas.RetryPolicy(backoff_seconds=0)), order, ctx)

    assert finished(agent).attempts == 1
    assert seen[0] == seen[1]


@pytest.mark.parametrize("key", ["", 1.5, True, ("a", 1), object()])
def test_an_invalid_key(key):
    def agent(ctx):
        ctx.step(amas.Checkpoint("pay", key=key), random_id)

    assert "it must be text, an integer or a UUID" in finished(agent).error


def test_a_branch_finds_its_calls_in_any_task():
    async def agent(ctx):
        orders = list("abcd" if ctx.attempt == 1 else "badc")
        tickets = {}

        async def drain():
            while orders:
                async with ctx.branch(order := orders.pop()):
                    first = await ctx.astep("ticket", random_id)
                    with ctx.branch(1):
                        tickets[order] = [first, await asyncio.to_thread(ctx.step, "ticket", random_id)]

        await asyncio.gather(drain(), drain())
        return tickets

    run = finished(agent, interrupt="end")
    assert run.result()["a"] == [run.checkpoints["a:ticket"], run.checkpoints["a:1:ticket"]]
    assert len(run.checkpoints) == 8


def test_a_branch_works_in_a_thread_that_the_agent_did_not_start():
    jobs = ThreadPoolExecutor(2)

    def agent(ctx):
        def work(name):
            with ctx.branch(name):
                return name, ctx.step("ticket", random_id), ctx.step("ticket", random_id)

        with Inside(None):
            futures = [jobs.submit(work, name) for name in ("ab" if ctx.attempt == 1 else "ba")]
        return sorted(future.result() for future in futures)

    with jobs:
        assert set(finished(agent, interrupt="end").checkpoints) == {"a:ticket", "a:ticket#2", "b:ticket", "b:ticket#2"}


def test_a_branch_can_be_entered_again_and_keeps_the_order_of_items():
    def agent(ctx):
        for number, name in enumerate("aba"):
            ctx.emit([number, "before"])
            with ctx.branch(name):
                ctx.emit([number, "start"])
                ctx.step("ticket", random_id)
                ctx.request_approval("ok")
                ctx.delay(0)
                ctx.emit([number, "end"])

    run = finished(agent, interrupt=True)
    assert run.emitted == [[number, place] for number in range(3) for place in ("before", "start", "end")]
    assert {"a:ticket", "b:ticket", "a:ticket#2", "a:(delay)"} < run.checkpoints.keys()


def test_two_branches_of_one_name_fail_the_step():
    def agent(ctx):
        entered, done = threading.Event(), threading.Event()

        def work():
            with ctx.branch("same"):
                entered.set()
                done.wait()

        with ThreadPoolExecutor(1) as pool:
            pool.submit(work)
            entered.wait()
            try:
                work()
            finally:
                done.set()

    assert "two blocks of ctx.branch('same') run at the same time" in finished(agent).error

"""Which errors a replay raises again, and which functions it calls again."""

import asyncio
import contextlib
import json
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import amas
import pytest
from generated_agents import Work, shaped
from support import TIMEOUT, fail_once


def throw(error):
    raise error


class PaymentError(Exception):
    def __init__(self, *, code, response):
        super().__init__(f"declined with {code}")
        self.code, self.response = code, response


class Response:
    def __init__(self):
        self.status_code, self.socket = 402, threading.Lock()


ERRORS = {
    "keyword constructor": (
        PaymentError(code=7, response=Response()),
        lambda error: (error.code, error.response.status_code),
    ),
    "OSError": (FileNotFoundError(2, "No such file", "a.txt"), lambda error: (error.errno, error.filename)),
    "KeyError": (KeyError(("USD", 1)), lambda error: error.args),
    "Unicode": (UnicodeDecodeError("ascii", b"\xff", 0, 1, "no ASCII"), lambda error: (error.object, error.start)),
    "JSON": (json.JSONDecodeError("no value", "{", 1), lambda error: error.pos),
    "group": (ExceptionGroup("two", [ValueError(1), KeyError("k")]), lambda error: repr(error.exceptions)),
    "RetryLater": (amas.RetryLater("busy", 5), lambda error: error.seconds),
}


@pytest.mark.parametrize(("error", "inspect"), ERRORS.values(), ids=ERRORS)
def test_a_caught_error_is_raised_again(run_in_memory, error, inspect):
    caught = []

    def agent(ctx):
        try:
            ctx.step("card", lambda: throw(error) if ctx.attempt == 1 else None)
        except type(error) as raised:
            caught.append((type(raised), str(raised), inspect(raised)))
        ctx.request_approval("ship")

    assert run_in_memory(agent).error is None
    assert caught == [(type(error), str(error), inspect(error))] * 2


def test_an_error_class_of_the_agent_itself_and_of_an_unloaded_module(memory, run_in_memory):
    remote = type("RemoteError", (ConnectionError,), {"__module__": "this"})

    def agent(ctx):
        class Local(Exception):
            pass

        for error, expected in (Local(), Local), (remote("gone"), ConnectionError):
            with pytest.raises(expected):
                ctx.step("call", throw, error)
        for stored in memory.tasks[-1].checkpoints.values():
            stored["error"]["classes"][0][1] = stored["error"]["classes"][0][1].replace("Remote", "Other")
        ctx.request_approval("go")

    assert run_in_memory(agent).error is None
    assert "this" not in sys.modules


def test_an_error_whose_class_is_gone_fails_clearly(memory, run_in_memory):
    def agent(ctx):
        with contextlib.suppress(Exception):
            ctx.step("card", throw, PaymentError(code=1, response=None))
        memory.tasks[-1].checkpoints["card"]["error"]["classes"][0][1] = "Renamed"
        ctx.request_approval("ship")

    assert "the class test_replay_errors.Renamed does not exist" in run_in_memory(agent).error


def card_then_bank(ctx, pay):
    try:
        pay("card")
    except ValueError:
        pay("bank")
        pay("receipt")


def with_cleanup(ctx, pay):
    try:
        pay("card")
    finally:
        pay("cleanup")


def with_refund(ctx, pay):
    try:
        pay("card")
    except ValueError:
        if ctx.attempt == 1:
            pay("refund")
            raise


def with_notice(ctx, pay):
    try:
        pay("card")
    except ValueError as error:
        pay("notice")
        raise amas.RetryLater("declined", seconds=0) from error


def giving_up(ctx, pay):
    for _ in range(2):
        with contextlib.suppress(ValueError):
            return pay("card")
    raise RuntimeError("gave up")


def in_parallel(ctx, pay):
    with ThreadPoolExecutor(1) as pool:
        jobs = [pool.submit(pay, method) for method in ("card", "bank", "receipt")]
    for job in jobs:
        job.result()


# The agent, the calls that fail in the first attempt, and the calls of the second.
SECOND_ATTEMPTS = {
    "an error before a stored value": (card_then_bank, {"card", "receipt"}, ["receipt"]),
    "an error before a fallback with an effect": (card_then_bank, {"card", "bank"}, ["bank", "receipt"]),
    "an error that passed a cleanup": (with_cleanup, {"card"}, ["card"]),
    "an error that a refund has answered": (with_refund, {"card"}, []),
    "an error that the agent asks to retry": (with_notice, {"card"}, ["card"]),
    "a retry loop that gave up": (giving_up, {"card"}, ["card"]),
    "errors of several branches": (in_parallel, {"card", "bank"}, ["card", "bank"]),
}


@pytest.mark.parametrize(("function", "failing", "expected"), SECOND_ATTEMPTS.values(), ids=SECOND_ATTEMPTS)
def test_which_errors_the_next_attempt_tries_again(client, serve, function, failing, expected):
    calls = []

    def agent(ctx):
        def pay(method):
            calls.append((ctx.attempt, method, ctx.idempotency_key))
            if ctx.attempt == 1 and method in failing:
                raise ValueError(method)

        function(ctx, lambda method: ctx.step("pay", pay, method))

    client.run(serve(agent), max_attempts=2, timeout=TIMEOUT)
    assert [method for attempt, method, _ in calls if attempt == 2] == expected
    first_keys = {method: key for attempt, method, key in calls if attempt == 1}
    assert all(first_keys.get(method, key) == key for attempt, method, key in calls if attempt == 2)


def fail_in_replay(ctx):
    if ctx.attempt == 2:
        raise amas.RetryLater("busy", seconds=0)


def failing_job(ctx, send):
    def first():
        send("a")
        fail_in_replay(ctx)
        return send("b")

    def second():
        fail_once(ctx)
        return send(send("c") + "!")

    with ThreadPoolExecutor(1) as pool:
        jobs = [pool.submit(first), pool.submit(second)]
    return [job.result() for job in jobs]


def cancelled_task(ctx, send):
    async def first():
        send("a")
        await asyncio.sleep(TIMEOUT if ctx.attempt == 2 else 0)
        return send("b")

    async def group():
        task = asyncio.create_task(first())
        try:
            await asyncio.sleep(0)
            fail_in_replay(ctx)
            return await task
        finally:
            task.cancel()
            await asyncio.wait([task])

    async def second(other):
        await asyncio.wait([other])
        fail_once(ctx)
        return send(send("c") + "!")

    async def main():
        tasks = [other := asyncio.create_task(group()), asyncio.create_task(second(other))]
        await asyncio.wait(tasks)
        return [task.result() for task in tasks]

    return asyncio.run(main())


@pytest.mark.parametrize("style", ["argument", "hidden"])
@pytest.mark.parametrize("function", [failing_job, cancelled_task])
def test_a_branch_that_an_error_cuts_short_keeps_its_later_checkpoints(run_in_memory, function, style):
    sent = []

    def effect(work):
        sent.append(work.label)
        return work.label

    def agent(ctx):
        return function(ctx, lambda label: ctx.step("send", *shaped(style, effect, Work(label, ""))))

    task = run_in_memory(agent)
    assert (task.error, task.data, sent) == (None, ["b", "c!"], ["a", "b", "c", "c!"])

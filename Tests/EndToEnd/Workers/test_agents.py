"""Checkpoints, failures, approvals and cancellation, as an agent's author sees them."""

import asyncio
import contextlib
import threading
import time

import amas
import pytest
from harness import eventually, unique
from support import TIMEOUT, awaited_approval, fail_once, progress


def test_a_replay_returns_what_the_first_run_returned(client, serve):
    computed, runs = [], []

    def compute(value):
        computed.append(value)
        return value

    def agent(ctx):
        values = [ctx.step("shape", compute, {1: (2**70, 0.1, "\0é😀")}), ctx.step("nothing", compute, None)]
        values.append(ctx.step("outer", lambda: ctx.step("item", compute, value="inner")))
        values += [ctx.step(name, compute, number) for number, name in enumerate(["item", "item", "item#2", "item"])]
        runs.append(values)
        fail_once(ctx)
        return {"echo": ctx.parameters["text"], "title": ctx.title}

    task = client.run(serve(agent), {"text": "hello"}, title="Replay", timeout=TIMEOUT)
    assert task["result"]["data"] == task.data == {"echo": "hello", "title": "Replay"}
    assert runs == [[{"1": [2**70, 0.1, "\0é😀"]}, None, "inner", 0, 1, 2, 3]] * 2
    assert len(computed) == 7


def test_idempotency_keys_are_stable_and_distinct(client, serve):
    keys = []

    def agent(ctx):
        def effect():
            keys.append(ctx.idempotency_key)
            fail_once(ctx)

        ctx.step("effect", effect)
        ctx.step("effect", effect)
        keys.append(ctx.idempotency_key)

    name = serve(agent)
    for _ in range(2):
        client.run(name, timeout=TIMEOUT)
    assert (keys[0], keys[4]) == (keys[1], keys[5])
    assert (len(keys), len(set(keys))) == (8, 6)


def test_async_steps_run_in_parallel_and_replay(client, serve):
    keys = []

    async def agent(ctx):
        barrier = asyncio.Barrier(3)

        async def square(number):
            await barrier.wait()
            keys.append(ctx.idempotency_key)
            return number**2

        values = await asyncio.gather(*(ctx.astep("square", square, number) for number in range(3)))
        fail_once(ctx)
        return amas.Result(values, summary="Three squares", output="# Squares", quality=0.5)

    task = client.run(serve(agent), timeout=TIMEOUT)
    assert (task.data, task["summary"], task["quality_score"]) == ([0, 1, 4], "Three squares", 0.5)
    assert "# Squares" in task["output"]
    assert len(keys) == len(set(keys)) == 3


def throw(error):
    raise error


async def leave():
    raise SystemExit(3)


FAILURES = {
    "exception": (lambda ctx: 1 / 0, 2, "ZeroDivisionError: division by zero"),
    "exit in async code": (lambda ctx: leave(), 2, "SystemExit: 3"),
    "not retryable": (lambda ctx: throw(amas.NonRetryableError("no such \0\ud800 order")), 1, "no such ?? order"),
    "lease in message": (lambda ctx: throw(amas.NonRetryableError(f"key {ctx.api_key}")), 1, "key [lease]"),
    "result is no JSON": (lambda ctx: object(), 1, "the result cannot be stored as JSON"),
    "NaN": (lambda ctx: ctx.step("ratio", float, "nan"), 1, "checkpoint 'ratio' cannot be stored as JSON"),
    "huge result": (lambda ctx: "x" * (32 << 20), 1, "the result is too large"),
    "huge checkpoint": (lambda ctx: ctx.step("page", lambda: "x" * (32 << 20)), 1, "the limit is 32 MiB"),
    "long name": (lambda ctx: ctx.step("n" * 257, pytest.fail), 1, "1 to 256 bytes"),
    "async in step": (lambda ctx: ctx.step("wait", asyncio.sleep, 0), 1, "use await ctx.astep"),
    "long subject": (lambda ctx: ctx.request_approval("a", "s" * 5000), 1, "the approval request was rejected"),
}


@pytest.mark.parametrize(("function", "attempts", "message"), FAILURES.values(), ids=FAILURES)
def test_failures_become_step_errors(client, serve, function, attempts, message):
    seen = []

    def agent(ctx):
        seen.append(ctx.attempt)
        return function(ctx)

    with pytest.raises(amas.TaskFailed) as failure:
        client.run(serve(agent), max_attempts=2, timeout=TIMEOUT)
    assert message in failure.value.task.error
    assert seen == list(range(1, attempts + 1))


def test_an_approval_covers_its_details_and_cannot_be_swallowed(cluster, client, serve):
    amount, paid = [5], []

    def agent(ctx):
        approval = None
        with contextlib.suppress(BaseException):
            approval = ctx.request_approval("pay", "Pay the invoice", {"amount": amount[0]})
        ctx.step("pay", paid.append, amount[0])
        return approval.reason

    task = client.submit(serve(agent, slots=1), max_attempts=1)
    request = awaited_approval(cluster, task.id)
    assert (request["request"], request["subject"], request["parameters"]) == ("pay", "Pay the invoice", {"amount": 5})
    with pytest.raises(amas.APIError):
        client.approve(task.id, request="another")
    amount[0] = 500
    client.approve(task.id, request="pay")
    assert (awaited_approval(cluster, task.id)["parameters"], paid) == ({"amount": 500}, [])
    with pytest.raises(amas.APIError, match="another request"):
        client.approve(task.id, request="pay")
    client.approve(task.id, request="pay#2", reason="checked")
    assert (client.wait(task.id, timeout=TIMEOUT).data, paid) == ("checked", [500])


def test_each_request_needs_its_own_approval_and_a_rejection_fails_the_task(cluster, client, serve):
    passed, caught = set(), []

    async def agent(ctx):
        for number in range(2):
            try:
                ctx.request_approval("send", "The policy redacts the card 4111 1111 1111 1111")
            except Exception as error:
                caught.append(error)
            passed.add(number)

    task = client.submit(serve(agent))
    client.approve(task.id, request=awaited_approval(cluster, task.id)["request"])
    assert awaited_approval(cluster, task.id)["request"] == "send.2"
    client.reject(task.id, request="send.2", reason="once is enough")
    assert (client.wait(task.id, timeout=TIMEOUT).status, passed, caught) == ("failed", {0}, [])


@pytest.mark.parametrize("style", ["polling", "async"])
def test_cancellation_reaches_the_agent_and_frees_its_slot(client, serve, style):
    started, stopped, later = threading.Event(), threading.Event(), []

    def polling(ctx):
        if ctx.parameters:
            started.set()
            while not ctx.cancelled:
                time.sleep(0.01)
            stopped.set()
            ctx.step("later", later.append, 1)

    async def sleeping(ctx):
        if ctx.parameters:
            started.set()
            try:
                await asyncio.sleep(3600)
            finally:
                stopped.set()

    name = serve(polling if style == "polling" else sleeping, slots=1)
    task = client.submit(name, {"long": True})
    assert started.wait(TIMEOUT)
    client.cancel(task.id)
    assert stopped.wait(TIMEOUT)
    client.run(name, timeout=TIMEOUT)
    assert (client.wait(task.id, timeout=TIMEOUT).status, later) == ("cancelled", [])


def test_a_plan_mixes_worker_and_built_in_steps(cluster, client, serve):
    first = serve(lambda ctx: ctx.parameters["number"] + 1)
    last = serve(lambda ctx: [ctx.step_id, ctx.inputs["first"]["data"], bool(ctx.inputs["review"]["summary"])])
    steps = [
        {"id": "first", "agent": first, "parameters": {"number": 41}},
        {"id": "review", "agent": "code_analysis", "needs": ["first"]},
        {"id": "last", "agent": last, "needs": ["review"], "requires_approval": True},
    ]
    task = client.submit("code_analysis", {"code": "print(1)"}, plan={"steps": steps})
    awaited_approval(cluster, task.id)
    client.approve(task.id, step="last")
    task = client.wait(task.id, timeout=TIMEOUT)
    assert task.status == "completed"
    assert task["agent_results"]["last"]["data"] == ["last", 42, True]
    reader = serve(lambda ctx: ctx.inputs[f"{task.id}/first"]["data"])
    assert client.run(reader, depends_on=[task.id], timeout=TIMEOUT).data == 42


def test_a_schedule_starts_a_worker_agent(cluster, serve):
    seen = []
    name = serve(lambda ctx: seen.append(ctx.parameters))
    task = {"title": "Tick", "task_type": name, "parameters": {"from": "{{schedule.name}}"}}
    cluster.api("POST", "/schedules", {"name": name, "every_seconds": 1, "task": task})
    try:
        assert eventually(lambda: seen, "a scheduled task")[0] == {"from": name}
    finally:
        cluster.api("DELETE", f"/schedules/{name}")


@pytest.mark.parametrize("limit", [1, 2])
def test_a_concurrency_key_limits_only_its_own_tasks(cluster, client, serve, limit):
    started, may_finish = [], threading.Event()

    def agent(ctx):
        if ctx.parameters:
            started.append(ctx.task_id)
            may_finish.wait(TIMEOUT)

    name = serve(agent)
    options = {"concurrency_key": name} | ({"concurrency_limit": limit} if limit > 1 else {})
    ids = [client.submit(name, {"long": True}, **options).id for _ in range(4)]
    eventually(lambda: len(started) >= limit, "the first tasks")
    client.run(name, concurrency_key=unique("other_"), timeout=TIMEOUT)
    assert set(started) == set(ids[:limit])
    assert progress(cluster, ids[-1])["waiting"]["reason"] == "limit"
    may_finish.set()
    assert [client.wait(task_id, timeout=TIMEOUT).status for task_id in ids] == ["completed"] * 4

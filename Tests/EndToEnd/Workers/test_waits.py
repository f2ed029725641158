"""Delays, messages, children, rejections and compensation on the cluster."""

import asyncio
import contextlib
import datetime
import threading
import time

import amas
import pytest
from harness import eventually, execute, unique
from support import TIMEOUT, awaited_approval, create_agent, progress

DAY = 86_400


def await_suspension(cluster, task_id, reason):
    def read():
        state = progress(cluster, task_id)
        return state if (state["waiting"] or {}).get("reason") == reason else None

    return eventually(read, f"a suspension for {reason}")


def statuses(client, task_id, kind):
    return [entry["status"] for entry in client.journal(task_id, kinds=[kind])]


def test_a_delay_ends_no_earlier_than_its_time_and_is_no_failure(client, serve):
    def agent(ctx):
        start = ctx.step("start", time.time)
        ctx.delay(0.3)
        ctx.delay(datetime.timedelta(seconds=0.3))
        ctx.delay(datetime.datetime.fromtimestamp(start + 0.9, datetime.timezone(datetime.timedelta(hours=5))))
        ctx.delay(-1)
        return time.time() - start

    task = client.run(serve(agent, idle_seconds=0), max_attempts=1, timeout=TIMEOUT)
    assert task.data >= 0.9
    assert statuses(client, task.id, "wait") == ["timeout"] * 4


def test_a_long_delay_suspends_at_once(cluster, client, serve):
    task = client.submit(serve(lambda ctx: ctx.delay(365 * DAY), idle_seconds=DAY))
    until = datetime.datetime.fromisoformat(await_suspension(cluster, task.id, "delay")["waiting"]["until"])
    assert round((until.timestamp() - time.time()) / DAY) == 365
    shown = execute(cluster.amas, "task", "get", task.id, env={"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key})
    assert "Waiting for the end of a delay." in shown
    assert statuses(client, task.id, "attempt") == statuses(client, task.id, "wait") == ["waiting"]
    assert client.cancel(task.id).status == "cancelled"
    assert statuses(client, task.id, "wait") == ["interrupted"]


@pytest.mark.parametrize(("idle_seconds", "attempts"), [(0, 4), (DAY, 1)])
def test_a_chat_replays_only_after_a_suspension(cluster, client, serve, idle_seconds, attempts):
    async def agent(ctx):
        return [[await ctx.areceive(topic) for topic in "abc"], ctx.attempt]

    values = ["é\n", {"large": "x" * 800_000}, [1.5, False]]
    task = client.submit(serve(agent, idle_seconds=idle_seconds, lease_seconds=TIMEOUT))
    for topic, value in zip("abc", values, strict=True):
        eventually(lambda topic=topic: progress(cluster, task.id)["topics"] == [topic], f"a wait for {topic}")
        if not idle_seconds:
            await_suspension(cluster, task.id, "message")
        client.send(task.id, topic, value)
    assert client.wait(task.id, timeout=TIMEOUT).data == [values, attempts]


def test_a_shutdown_suspends_the_agents_that_wait_in_memory(cluster, client):
    create_agent(cluster, name := unique("agent_"), name)
    worker = amas.Worker(name, url=cluster.url, token=cluster.key, grace_seconds=DAY, idle_seconds=DAY)
    worker.agent(name)(lambda ctx: ctx.receive("user"))
    threading.Thread(target=worker.run, daemon=True).start()
    task = client.submit(name)
    eventually(lambda: progress(cluster, task.id)["topics"], "the wait")
    worker.stop()
    await_suspension(cluster, task.id, "message")
    client.cancel(task.id)


def test_receives_with_short_asyncio_timeouts_lose_no_message(client, serve):
    async def agent(ctx):
        await ctx.areceive("start")
        received, seconds = [], 0.001
        while len(received) < 5:
            try:
                received.append(await asyncio.wait_for(ctx.areceive("n"), seconds))
                seconds = 0.001
            except TimeoutError:
                seconds *= 4
        return [*received, await ctx.areceive("n", timeout=0)]

    task = client.submit(serve(agent, lease_seconds=TIMEOUT))
    for number in range(5):
        client.send(task.id, "n", number)
    client.send(task.id, "start", None)
    assert client.wait(task.id, timeout=TIMEOUT).data == [*range(5), None]


def test_select_returns_a_child_a_message_or_the_timeout(cluster, client, serve):
    def agent(ctx):
        if ctx.parent_id:
            return ctx.receive("never", timeout=ctx.parameters["seconds"]) or ctx.title
        slow, fast = (ctx.spawn(ctx.agent, {"seconds": seconds}, title=f"in {seconds}") for seconds in (DAY, 0))
        first = ctx.select(["unused"], children=[slow, fast])
        second = ctx.select(children=[slow], timeout=0.1)
        third = ctx.select(["a", "b"], children=[slow], timeout=DAY)
        return [first.task.data, second.kind, third.topic, third.value, third.sent_by == ctx.created_by, slow]

    task = client.submit(serve(agent, idle_seconds=0))
    client.send(task.id, "b", 7)
    *data, slow = client.wait(task.id, timeout=TIMEOUT).data
    assert data == ["in 0", "timeout", "b", 7, True]
    assert client.cancel(slow).status == "cancelled"


def test_a_join_returns_failures_large_results_and_built_in_children(client, serve):
    def agent(ctx):
        if ctx.parent_id:
            return "x" * ctx.parameters["bytes"]
        with pytest.raises(amas.NonRetryableError, match="child_task_types"):
            ctx.spawn("security_scan")
        children = [ctx.spawn(ctx.agent, {"bytes": size}, max_attempts=1) for size in (1, 100_000, None)]
        small, large, failed, built_in = ctx.join([*children, ctx.spawn("code_analysis", {"code": "print(1)"})])
        return [small.data, len(large.data), failed.status, "TypeError" in failed.error, built_in.status]

    name = serve(agent, {"child_task_types": ["code_analysis"]}, slots=1, idle_seconds=0)
    task = client.run(name, timeout=TIMEOUT)
    assert task.data == ["x", 100_000, "failed", True, "completed"]
    assert task["execution_metadata"]["children"] == 4
    assert statuses(client, task.id, "attempt").count("waiting") <= 1
    assert task["execution_metadata"]["children_cost_usd"] > 0


def test_a_rejection_and_a_timeout_can_be_caught(cluster, client, serve):
    def agent(ctx):
        found = []
        for timeout in DAY, 1:
            try:
                ctx.request_approval("pay", details={"timeout": timeout}, timeout=timeout, catch_rejection=True)
            except amas.Rejected as rejection:
                found.append([rejection.rejected_by == ctx.created_by, rejection.timed_out, str(rejection)])
        return found

    uncaught = client.submit(serve(lambda ctx: ctx.request_approval("pay", timeout=1)))
    task = client.submit(serve(agent), max_attempts=1)
    awaited_approval(cluster, task.id)
    client.reject(task.id, reason="too much")
    assert client.wait(task.id, timeout=TIMEOUT).data == [
        [True, False, f"{task['created_by']} has rejected the request 'pay': too much"],
        [False, True, "the approval request 'pay.2' has timed out"],
    ]
    assert client.wait(uncaught.id, timeout=TIMEOUT).status == "failed"


def test_a_resume_asks_again_after_a_rejection_and_repeats_no_child_or_message(cluster, client, serve):
    def agent(ctx):
        if ctx.parent_id:
            return ctx.parameters["order"]
        (child,) = ctx.join([ctx.spawn(ctx.agent, {"order": ctx.receive("order")})])
        ctx.request_approval("pay", catch_rejection=True)
        return [child.data, ctx.receive("order")]

    task = client.submit(serve(agent))
    for order in "AB":
        client.send(task.id, "order", order)
    awaited_approval(cluster, task.id)
    client.reject(task.id, reason="not yet")
    assert "not yet" in client.wait(task.id, timeout=TIMEOUT).error
    client.resume(task.id)
    awaited_approval(cluster, task.id)
    client.approve(task.id)
    task = client.wait(task.id, timeout=TIMEOUT)
    assert (task.data, task["execution_metadata"]["children"]) == (["A", "B"], 1)


@pytest.mark.parametrize("state", ["suspended", "in memory", "approval", "sleeping", "working"])
def test_a_cancelled_agent_compensates_also_after_a_failure(cluster, client, serve, state):
    children, undone = [], []

    def undo(place):
        undone.append(place)
        if len(undone) == 1:
            raise amas.RetryLater("busy", 0)

    def agent(ctx):
        if ctx.parent_id:
            return ctx.delay(DAY)
        children[:] = [ctx.spawn(ctx.agent, detached=detached) for detached in (False, True)]
        place = 0
        try:
            while state in ("working", "sleeping"):
                ctx.step("work", ctx.sleep, DAY if state == "sleeping" else 0)
                place += 1
            ctx.request_approval("pay") if state == "approval" else ctx.join(children)
        except amas.Cancelled:
            ctx.step("undo", undo, place)
            raise

    name = serve(agent, {"cancel_grace_seconds": 3600}, idle_seconds=0 if state == "suspended" else 3600)
    task = client.submit(name)
    eventually(lambda: children, "the children")
    if state == "suspended":
        await_suspension(cluster, task.id, "children")
    elif state == "approval":
        awaited_approval(cluster, task.id)
    client.cancel(task.id)
    assert client.wait(task.id, timeout=TIMEOUT).status == "cancelled"
    assert undone == [undone[0]] * 2
    assert client.wait(children[0], timeout=TIMEOUT).status == "cancelled"
    await_suspension(cluster, children[1], "delay")


def test_the_time_for_compensation_is_bounded(cluster, client, serve):
    def agent(ctx):
        with contextlib.suppress(amas.Cancelled):
            ctx.delay(DAY)
        ctx.step("undo", ctx.sleep, DAY)

    task = client.submit(serve(agent, {"cancel_grace_seconds": 1}))
    await_suspension(cluster, task.id, "delay")
    client.cancel(task.id)
    assert client.wait(task.id, timeout=TIMEOUT).status == "cancelled"

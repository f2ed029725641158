"""The same turns through the AI SDK's UI message stream and AG-UI."""

import contextlib
import threading

import amas
import pytest
from amas.testing import Environment
from chat_pages import AGUIPage, AISDKPage
from harness import unique
from support import TIMEOUT, await_agent, awaited_approval
from test_memory import FRAMEWORKS, LOOK_AND_PAY
from token_holder import Holder


@pytest.fixture(params=[AISDKPage, AGUIPage])
def pages(request, cluster):
    """Runs a function as a new agent. Returns a function that opens a page of one conversation with a new token."""
    with contextlib.ExitStack() as stack:

        def start(function, **definition):
            name = unique("agent_")
            worker = amas.Worker(name, url=cluster.url, token=cluster.key, grace_seconds=0, lease_seconds=TIMEOUT)
            worker.agent(name, conversation=True, **definition)(function)
            threading.Thread(target=worker.run, daemon=True).start()
            stack.callback(worker.stop)
            await_agent(cluster, name)
            return lambda: request.param(Holder(cluster, name))

        yield start


def test_only_the_newest_user_message_counts_and_only_once(pages):
    new_page = pages(lambda ctx: f"{ctx.turn} {ctx.message} {ctx.sender.partition(':')[0]}")
    page = new_page().load().read().send("a").read().send("ü\n😀").read()
    expected = ["a", "1 a token", "ü\n😀", "2 ü\n😀 token"]
    reloaded = new_page().load().read()
    for each in page, reloaded:
        assert each.shown == each.post().read().shown == expected
        each.messages.pop()
        each.holder = new_page().holder
        assert each.post().read().shown == expected
    reloaded.messages.append(reloaded.messages[0] | {"id": "never sent"})
    assert reloaded.send("a").read().shown[-1] == "3 a token"


def test_a_message_id_is_free_again_after_a_deletion(cluster, pages):
    new_page = pages(lambda ctx: f"turn {ctx.turn}")
    page = new_page().send("a").read().send("b").read()
    cluster.api("DELETE", page.holder.path)
    page.messages.pop()
    page.holder = new_page().holder
    assert page.post().read().shown[-2:] == ["b", "turn 1"]


def test_a_reload_and_a_discarded_try(pages):
    may_fail = threading.Event()

    def reply(ctx):
        if not may_fail.is_set():
            ctx.emit("Wrong.")
            may_fail.wait(TIMEOUT)
            raise ConnectionError
        ctx.emit("Right.")

    def agent(ctx):
        ctx.emit("Looking.")
        ctx.emit({"progress": 1})
        for name in "stock", "fraud":
            with ctx.tool_call(name, {"item": 7}, public=name == "stock") as call:
                call.result = ctx.step(name, lambda: "fine")
        ctx.step(amas.Checkpoint("reply", amas.RetryPolicy(2)), reply, ctx)
        return "not shown"

    new_page = pages(agent)
    kept = ["Hi", "Looking.", ("stock", {"item": 7}, "fine"), ("fraud", {}, None)]
    new_page().send("Hi").read(until="Wrong.").events.close()
    page = new_page().load().read(until="Wrong.")
    assert page.shown == [*kept, "Wrong."]
    may_fail.set()
    assert (page.read().shown, page.status) == ([*kept, "Right."], "completed")
    page.send("Again").read()
    assert new_page().load().read().shown == page.shown


def test_a_stop_and_a_failure(pages):
    def agent(ctx):
        with ctx.tool_call("slow", {"a": 1}, public=True):
            if ctx.message == "fail":
                raise amas.NonRetryableError("confidential")
            ctx.receive("nothing")

    page = pages(agent)().send("wait").read(until=("slow", {"a": 1}, None))
    assert page.holder.request("POST", "/chat/stop").status == 204
    assert page.read().status == "cancelled"
    assert page.send("fail").read().status == "The reply failed."
    unfinished = "slow", {"a": 1}, "The tool call did not finish."
    assert page.shown == ["wait", unfinished, "fail", unfinished]


def test_approvals(pages):
    def agent(ctx):
        ctx.emit("Sure? ")
        try:
            ctx.emit(ctx.approval("order", "Order it", {"sum": 5}, public=True).approved_by.partition(":")[0])
        except amas.Rejected as rejection:
            ctx.emit(rejection.reason)

    new_page = pages(agent)
    asked = ["a", "Sure? ", ("approval", {"subject": "Order it", "details": {"sum": 5}}, None)]
    first = new_page().send("a").read()
    page = new_page().load().read()
    assert (first.shown, first.status) == (page.shown, page.status) == (asked, "waiting")
    assert page.decide(True).read().shown == first.decide(False).read().shown == ["a", "Sure? token"]
    page.send("b").read().send("c").read().decide(False).read()
    assert new_page().load().read().shown[2:] == ["b", "Sure? the user sent another message", "c", "Sure? no"]


@pytest.mark.parametrize("run", FRAMEWORKS)
def test_the_tools_of_a_framework(pages, effects, run):
    new_page = pages(lambda ctx: run(ctx, effects.record), public_tools=["pay"], public_approvals=["pay"])
    page = new_page().send(LOOK_AND_PAY).read()
    assert (page.shown[1:], page.status) == ([("look", {}, None), ("pay", {"order": "b"}, None)], "waiting")
    *calls, text = page.decide(True).read().shown[1:]
    assert calls == [("look", {}, None), ("pay", {"order": "b"}, "<b>")] and "<b>" in text
    assert effects.names == ["a", "b"]


def test_the_stream_stays_open_during_a_private_approval(cluster, client, pages, effects):
    page = pages(lambda ctx: FRAMEWORKS[0](ctx, effects.record))().send(LOOK_AND_PAY)
    task = page.holder.get(f"{page.holder.path}/turns")["turns"][0]["task_id"]
    awaited_approval(cluster, task)
    assert page.holder.get(f"/tasks/{task}")["approvals"] == []
    client.approve(task)
    assert (page.read().shown[1:3], page.status) == ([("look", {}, None), ("pay", {}, None)], "completed")


@pytest.mark.parametrize("run", FRAMEWORKS)
def test_replays_describe_each_call_once_and_only_in_public_turns(model, effects, run):
    with Environment(interrupt=True, models_url=model.url, timeout=TIMEOUT, version="1") as environment:
        environment.add(lambda ctx: run(ctx, effects.record), "agent", conversation=True, public_tools=["look"])
        for user, expected in ("token:1", ["look", "<a>", "pay", None]), ("owner", []):
            turn = environment.conversation("agent", user).send(LOOK_AND_PAY, user=user)
            turn.approve()
            turn.result()
            assert [item.get("name", item.get("result")) for item in turn.emitted] == expected

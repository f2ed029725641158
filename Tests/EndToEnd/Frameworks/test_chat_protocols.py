"""The same turns through the AI SDK's UI message stream and AG-UI."""

import contextlib
import threading

import amas
import pytest
from amas.testing import Environment
from chat_pages import AGUIPage, AISDKPage
from harness import eventually, unique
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
            return lambda **fields: request.param(Holder(cluster, name, **fields))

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


def turns_of(page):
    return page.holder.get(f"{page.holder.path}/turns")["turns"]


def test_reasoning_sources_and_data(pages):
    may_go_on = threading.Event()

    def agent(ctx):
        for piece in "Let me ", "look.":
            ctx.emit_reasoning(piece)
        ctx.emit_data("order", {"state": "searching"}, id="7")
        ctx.emit_data("stock", {"left": 1}, id="7")
        ctx.emit("It has ")
        ctx.step("pause", may_go_on.wait, TIMEOUT)
        ctx.emit_data("order", {"state": "shipped"}, id="7")
        ctx.emit("shipped.")
        ctx.emit_source("https://example.com/7", "Order 7")
        ctx.emit({"type": "amas.source", "url": "javascript:alert(1)"})
        ctx.emit_reasoning("Ask first.")
        ctx.approval("mail", "Send a mail?", public=True)
        for number in 1, 2:
            ctx.emit_data("mail", {"number": number})

    new_page = pages(agent)
    page = new_page().send("Where?").read(until="It has ")
    expected = ["Where?", ("reasoning", "Let me look."), ("order", {"state": "searching"}), ("stock", {"left": 1})]
    assert page.shown == [*expected, "It has "]
    may_go_on.set()
    expected[2] = "order", {"state": "shipped"}
    expected += ["It has shipped.", ("source", {"url": "https://example.com/7", "title": "Order 7"})]
    expected += [("reasoning", "Ask first.")]
    assert page.read().shown[:-1] == new_page().load().read().shown[:-1] == expected
    expected += [("mail", {"number": 1}), ("mail", {"number": 2})]
    assert page.decide(True).read().shown == expected
    page.send("Again").read()
    assert new_page().load().read().shown[: len(expected)] == expected


def test_discarded_reasoning(pages):
    may_fail = threading.Event()

    def think(ctx):
        if not may_fail.is_set():
            ctx.emit_reasoning("Wrong.")
            may_fail.wait(TIMEOUT)
            raise ConnectionError
        ctx.emit_reasoning("Right.")
        return "Done."

    page = pages(lambda ctx: ctx.step(amas.Checkpoint("think", amas.RetryPolicy(2)), think, ctx))()
    page.send("Hi").read(until=("reasoning", "Wrong."))
    may_fail.set()
    assert page.read().shown == ["Hi", ("reasoning", "Right."), "Done."]


def test_a_credential_is_redacted_across_deltas_of_reasoning_and_after_them(pages):
    credential = "ghp_" + "a1B2c3D4e5F6" * 3

    def agent(ctx):
        for piece in f"It is {credential[:12]}", f"{credential[12:]}, I think":
            ctx.emit_reasoning(piece)
        for piece in credential[:12], f"{credential[12:]} it is.":
            ctx.emit(piece)

    _, (_, reasoning), text = pages(agent)().send("Hi").read().shown
    assert reasoning.endswith(", I think") and text.endswith(" it is.")
    assert "a1B2" not in reasoning + text


def test_the_context_of_the_page(pages):
    page = pages(lambda ctx: repr(ctx.message_context))()
    context = [{"description": "the open page", "value": "/cart"}]
    assert page.send("a", context=context).read().shown[-1] == repr(context)
    assert page.send("b", context=[]).read().shown[-1] == "None"
    with pytest.raises(AssertionError, match="context"):
        page.send("c", context=[{"description": "large", "value": "x" * 65_536}]).read()
    assert len(turns_of(page)) == 2


def test_an_uncaught_rejection_ends_the_reply_cleanly(cluster, pages):
    def agent(ctx):
        ctx.emit("Sure?")
        if ctx.message == "order":
            ctx.approval("order", public=True)

    new_page = pages(agent)
    page = new_page().send("order").read().decide(False).read()
    assert (page.shown, page.status) == (["order", "Sure?"], "completed")
    task = cluster.api("GET", f"/tasks/{turns_of(page)[0]['task_id']}?consistency=strong")
    assert (task["status"], task["error_details"]["reason"]) == ("failed", "rejected")
    assert new_page().load().read().status == "completed"
    assert (page.send("next").read().shown[2:], page.status) == (["next", "Sure?"], "completed")


def test_the_retry_button(pages):
    def agent(ctx):
        ctx.emit(f"Try {len(ctx.unfinished_turns) + 1}.")
        if len(ctx.unfinished_turns) == 0:
            raise amas.NonRetryableError("down")
        if len(ctx.unfinished_turns) == 1:
            ctx.receive("nothing")

    new_page = pages(agent)
    page = new_page().send("Hi").read()
    assert (page.post().read().shown, page.status) == (["Hi", "Try 1."], "The reply failed.")
    stale = new_page().load().read()
    page.retry().read(until="Try 2.").holder.request("POST", "/chat/stop")
    assert page.read().status == "cancelled"
    # This page names the first reply, as a repeated request does.
    assert (stale.retry().read().shown, stale.status) == (["Hi", "Try 2."], "cancelled")
    for _ in range(2):
        assert (page.retry().read().shown, page.status) == (["Hi", "Try 3."], "completed")
    assert new_page().load().read().shown == ["Hi", "Try 3."]
    third, second, first = turns_of(page)
    assert [third["retries"], second["retries"], first["retries"]] == [second["task_id"], first["task_id"], None]
    assert page.holder.get(f"/chat/ai-sdk/messages?before={third['task_id']}")["messages"] == []


def test_a_retry_replaces_the_parts_of_the_failed_reply(cluster, pages):
    def agent(ctx):
        number = len(ctx.unfinished_turns) + 1
        ctx.emit_reasoning(f"Try {number}.")
        ctx.emit_source(f"https://example.com/{number}")
        ctx.emit_data("progress", {"try": number}, id="p")
        if number < 3:
            raise amas.NonRetryableError("down")

    new_page = pages(agent)
    new_page().send("Hi").read().retry().read()
    page = new_page().load().read().retry().read()
    expected = ["Hi", ("reasoning", "Try 3."), ("source", {"url": "https://example.com/3"}), ("progress", {"try": 3})]
    assert page.shown == page.post().read().shown == expected
    assert page.holder.request("POST", "/chat/feedback", {"id": page.messages[-1]["id"], "rating": "up"}).status == 204
    assert len(cluster.api("GET", f"/tasks/{turns_of(page)[0]['task_id']}/scores")["scores"]) == 1


@pytest.mark.parametrize("pages", [AGUIPage], indirect=True)
def test_a_retry_needs_a_boolean_and_no_messages(pages):
    def agent(ctx):
        if not ctx.unfinished_turns:
            raise amas.NonRetryableError("down")
        return "Hello"

    new_page = pages(agent)
    assert new_page().retry().read().shown == []
    with pytest.raises(AssertionError, match="must be true or false"):
        new_page().send("Hi").read().post(forwardedProps={"retry": "true"}).read()
    assert new_page().retry().read().shown == ["Hi", "Hello"]


@pytest.mark.parametrize("pages", [AISDKPage], indirect=True)
def test_a_stream_has_no_key_that_the_ai_sdk_refuses(pages):
    data = {"a": [{"__proto__": 1, "constructor": "kept"}], "constructor": {"prototype": 1}}
    page = pages(lambda ctx: ctx.emit_data("echo", data))().send("Hi").read()
    assert page.shown == ["Hi", ("echo", {"a": [{"constructor": "kept"}]})]


@pytest.fixture
def steered(pages, client):
    """Returns a page whose first turn waits, and a function that lets the newest first turn go on in a given way."""

    def agent(ctx):
        if ctx.message != "tea":
            return f"Only {ctx.message}."
        ctx.emit("Wait. ")
        way = ctx.receive("go")
        ctx.emit(" and ".join(["Tea", *([] if way == "ignore" else ctx.new_messages())]))
        if way == "fail":
            raise amas.NonRetryableError("down")
        if way == "ask":
            ctx.approval("order", "Order it", public=True)
        if way == "wait":
            ctx.receive("end")

    def go(way, topic="go"):
        client.send(next(turn for turn in turns_of(page) if turn["message"] == "tea")["task_id"], topic, way)

    page = pages(agent)(steer=True).send("tea").read(until="Wait. ")
    return page, go


def reloaded(page):
    return type(page)(page.holder).load()


def test_a_steered_reply_is_shown_once_and_live(steered):
    page, go = steered
    page.steer("milk").steer("sugar")
    go("wait")
    expected = ["tea", "milk", "sugar", "Wait. Tea and milk and sugar"]
    assert page.read(until=expected[-1]).shown == reloaded(page).read(until=expected[-1]).shown == expected
    go(None, "end")
    assert (page.read().shown, page.status, page.needs_reload) == (expected, "completed", False)
    assert reloaded(page).read().shown == expected
    taken, _, taker = turns_of(page)
    assert taken["taken_by"] == page.holder.get(f"/tasks/{taken['task_id']}")["taken_by"] == taker["task_id"]
    assert page.holder.get(f"/chat/ai-sdk/messages?before={taken['task_id']}:message")["messages"] == []


@pytest.mark.parametrize(
    ("way", "reply", "status"),
    [("ignore", "Wait. Tea", "completed"), ("fail", "Wait. Tea and milk", "The reply failed.")],
)
def test_a_steering_message_that_becomes_a_turn_asks_for_a_reload(steered, way, reply, status):
    page, go = steered
    page.steer("milk")
    go(way)
    assert (page.read().shown, page.status, page.needs_reload) == (["tea", "milk", reply], status, True)
    assert page.load().read().shown == ["tea", reply, "milk", "Only milk."]


def test_a_steering_message_that_is_too_late_gets_the_rest_of_the_reply(steered):
    page, go = steered
    go("take")
    assert not reloaded(page).read().needs_reload
    assert (page.steer("milk").read().shown, page.needs_reload) == (["tea", "milk", "Wait. Tea"], True)


def test_a_queued_reply_asks_for_a_reload(steered):
    page, go = steered
    page.send("milk")
    go("take")
    assert (page.read().shown, page.needs_reload) == (["tea", "Wait. ", "milk", "Only milk."], True)
    assert (page.load().read().shown, page.needs_reload) == (["tea", "Wait. Tea", "milk", "Only milk."], False)


@pytest.mark.parametrize("is_before_reply", [True, False])
def test_a_steered_turn_gets_its_approval(steered, is_before_reply):
    page, go = steered
    page.steer("milk") if is_before_reply else page.send("milk", **page.STEER)
    go("ask")
    assert page.read().status == reloaded(page).read().status == "waiting"
    expected = ["tea", *([] if is_before_reply else ["Wait. "]), "milk", "Wait. Tea and milk"]
    assert (page.decide(True).read().shown, page.status) == (expected, "completed")


@pytest.mark.parametrize("is_reloaded", [False, True])
def test_a_stopped_turn_is_retried_with_its_steering_messages(steered, is_reloaded):
    page, go = steered
    page.steer("milk").steer("sugar").holder.request("POST", "/chat/stop")
    assert (page.read().status, page.needs_reload) == ("cancelled", False)
    assert page.shown == reloaded(page).read().shown == ["tea", "milk", "sugar", "Wait. "]
    if is_reloaded:
        page = reloaded(page).read()
    page.retry()
    go("take")
    expected = ["tea", "milk", "sugar", "Wait. Tea and milk and sugar"]
    assert (page.read().shown, page.status, page.needs_reload) == (expected, "completed", False)
    assert reloaded(page).read().shown == expected


def test_a_token_steers_only_with_that_right(pages):
    with pytest.raises(AssertionError, match="cannot steer"):
        pages(lambda ctx: None)().steer("salt").read()


def test_thumbs_become_the_score_visitor(cluster, client, pages):
    page = pages(lambda ctx: "Hello")().send("Hi").read()
    task = turns_of(page)[0]["task_id"]
    client.score(task, 0.5)
    for rating in "up", "down":
        body = {"id": page.messages[-1]["id"], "rating": rating}
        assert page.holder.request("POST", "/chat/feedback", body).status == 204
        scores = cluster.api("GET", f"/tasks/{task}/scores")["scores"]
        assert {each["name"]: each["score"] for each in scores} == {"overall": 0.5, "visitor": int(rating == "up")}
    assert scores[1]["given_by"] == page.holder.sender
    trends = page.holder.path.partition("/conversations")[0] + "/trends"
    eventually(lambda: "visitor" in str(cluster.api("GET", trends)["totals"]), "the score in the trends")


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

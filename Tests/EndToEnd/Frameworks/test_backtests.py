"""Backtests of an agent's own code. They are in this suite for its model, whose responses all differ."""

import asyncio
import contextlib
import functools
import itertools
import re
import threading
import uuid
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

import amas
import pytest
from amas._digests.inputs import Inputs
from backtesting import ask
from harness import PROJECT, eventually
from support import TIMEOUT, fail_once

DRAFT = amas.Checkpoint("draft", read_only=True)
LOOK = amas.Checkpoint("look", read_only=True)


@dataclass
class Mail:
    text: object


class PlainMail:
    def __init__(self, text):
        self.text = text

    def send(self):
        pass


CALLS = {
    "argument": lambda text: (print, text),
    "dataclass": lambda text: (print, Mail({"nested": [text]})),
    "plain object": lambda text: (print, PlainMail([text])),
    "method": lambda text: (PlainMail(text).send,),
    "closure": lambda text: (lambda: print(text),),
    "lambda as an argument": lambda text: (print, lambda: text),
    "partial": lambda text: (functools.partial(print, end=text),),
    "end of a long list": lambda text: (print, [*range(5_000), text]),
    "end of a long text": lambda text: (print, "x" * 5_000 + text),
    "set of tuples": lambda text: (print, {(1, text), (2, "")}),
    "buffer": lambda text: (print, bytearray(text.encode())),
}


@pytest.mark.parametrize("style", CALLS)
def test_the_digest_covers_all_data(style):
    def digest(text):
        function, *args = CALLS[style](text)
        return Inputs(function, tuple(args), {}, ()).digest()

    first, second = str(uuid.uuid4()), str(uuid.uuid4())
    assert digest(first) == digest(first) != digest(second)


def test_another_function_does_not_get_the_record():
    assert Inputs(min, (5,), {}, ()).digest() != Inputs(max, (5,), {}, ()).digest()


def test_invalid_options_are_refused():
    for days in -1, 366, True, "7":
        with pytest.raises(ValueError, match="record_days .* from 0 to 365"):
            amas.Worker("queue").agent(record_days=days)
    with pytest.raises(TypeError, match="list of tool names"):
        amas.Worker("queue").agent(read_only_tools="look")
    with pytest.raises(TypeError, match="gateway_only .* True or False"):
        amas.Worker("queue").agent(gateway_only="no")
    with pytest.raises(TypeError, match="True or False"):
        amas.Checkpoint("pay", read_only="no")


ACTIONS = {
    "effect": ("diverged", lambda ctx, send, text: ctx.step("send", send, text)),
    "keyed effect": ("different", lambda ctx, send, text: ctx.step(amas.Checkpoint("send", key=1), send, text)),
    "skipped effect": ("different", lambda ctx, send, text: ctx.prompt == "Old." and ctx.step("send", send, "")),
    "request": ("diverged", lambda ctx, send, text: ctx.request_approval("send", details={"text": text})),
    "approval": ("diverged", lambda ctx, send, text: ctx.approval("send", text)),
    "child": ("diverged", lambda ctx, send, text: ctx.join([ctx.spawn(ctx.agent, {"text": text})])),
    "hidden": ("hidden", lambda ctx, send, text: ctx.step("outer", lambda: ctx.step(DRAFT, ask, ctx, "Again."))),
    "error": ("failed", lambda ctx, send, text: {"Sample 1.": None}[text]),
}


@pytest.mark.parametrize("action", ACTIONS)
def test_what_follows_a_new_response(recorded, effects, action):
    outcome, act = ACTIONS[action]

    def code(ctx):
        if not ctx.parent_id:
            act(ctx, effects.record, ctx.step(DRAFT, ask, ctx, "Write."))

    agent = recorded(code)
    task = agent.record()
    before = list(effects)
    agent.check_unchanged(task)
    run = agent.backtest(task, prompt="New.")
    assert (run.outcome, run.paid, effects) == (outcome, 1, before), run
    if outcome == "diverged":
        assert run.rows.pop("draft") == ("Sample 1.", "Sample 2.")
        assert any("Sample 2." in str(after) for _, after in run.rows.values()), run


def test_the_example_of_the_manual_goes_on_past_its_mail(recorded, effects):
    class Registry:
        def agent(self, **definition):
            return lambda function: recorded(function, **{"gateway_only": False, **definition})

    example = re.search(r"```python\n(.*?)```", (PROJECT / "docs/backtests.md").read_text(), re.DOTALL)[1]
    names = {"amas": amas, "worker": Registry(), "send_mail": effects.record}
    names["ask_model"] = lambda prompt, description: ask(amas.current(), description)
    exec(example, names)
    agent = names["support"]
    task = agent.record()
    agent.check_unchanged(task)
    run = agent.backtest(task, prompt="New.")
    assert (run.outcome, run.rows["result"], effects.names) == ("different", ("Sample 1.", "Sample 2."), ["Sample 1."])


def in_sequence(ctx, names):
    for name in names:
        ctx.step(name, str, name)


def far_apart(ctx, names):
    for name in names:
        ctx.step(name, str, name)
        for number in range(10):
            ctx.step(LOOK, str, number)


def with_an_approval(ctx, names):
    for name in names:
        if name == "charge":
            ctx.request_approval(name)
        else:
            ctx.step(name, str)


def in_read_only_checkpoints(ctx, names):
    def outer(name):
        ctx.step(name, str, name)
        if name == "ship":
            ask(ctx, "Ship?")

    for name in names:
        ctx.step(LOOK, outer, name)


async def in_tasks(ctx, names):
    for name in names:
        await asyncio.create_task(ctx.astep(name, asyncio.sleep, 0))
        await asyncio.to_thread(ctx.step, f"{name} log", str)


def in_parallel(ctx, names):
    """The second begins after the first has returned, but nothing in the program says so."""
    started, returned = threading.Event(), threading.Event()

    def work(name):
        (started if name == names[0] else returned).wait(TIMEOUT)
        ctx.step(name, str, name)
        returned.set()

    with ThreadPoolExecutor() as pool:
        pool.map(work, names)
        started.set()


@pytest.fixture
def short_stall(monkeypatch):
    """A parallel call first waits for the one that the record has before it."""
    monkeypatch.setattr("amas._replay.order.FIRST_STALL_SECONDS", 0.1)


@pytest.mark.parametrize("style", [in_sequence, far_apart, with_an_approval, in_read_only_checkpoints, in_tasks])
def test_swapped_effects_are_a_difference(recorded, short_stall, style):
    agent = recorded(lambda ctx: style(ctx, ["charge", "ship"]))
    task = agent.record()
    agent.check_unchanged(task)
    agent.code = lambda ctx: style(ctx, ["ship", "charge"])
    run = agent.backtest(task)
    assert run.outcome == "different" and "the order differs" in run.first_difference["message"], run
    if style is in_sequence:
        assert (run.first_difference["checkpoint"], run.rows["order"]) == ("ship", ("charge, ship", "ship, charge"))


def after_a_large_group(ctx, names):
    """The member `charge` has finished long before the group, unless it comes after `ship`."""

    def work(name):
        charged.wait(TIMEOUT)
        ctx.step(name, str, name)

    charged = threading.Event()
    with ThreadPoolExecutor(12) as pool:
        pool.map(work, [f"item {number}" for number in range(10)])
        if names[0] == "charge":
            pool.submit(ctx.step, "charge", str, "charge").result()
        charged.set()
    for name in names[names[0] == "charge" :]:
        ctx.step(name, str, name)


def test_a_swap_with_an_early_member_of_a_large_group_is_a_difference(recorded, short_stall):
    agent = recorded(lambda ctx: after_a_large_group(ctx, ["charge", "ship"]))
    task = agent.record()
    agent.check_unchanged(task)
    agent.code = lambda ctx: after_a_large_group(ctx, ["ship", "charge"])
    run = agent.backtest(task)
    assert (run.outcome, run.rows["order"]) == ("different", ("charge, ship", "ship, charge")), run


def test_parallel_effects_have_no_order(recorded, short_stall):
    agent = recorded(lambda ctx: in_parallel(ctx, ["charge", "ship"]))
    task = agent.record()
    for style in in_parallel, in_sequence:
        agent.code = functools.partial(style, names=["ship", "charge"])
        agent.check_unchanged(task)


@pytest.mark.parametrize("read_only", [False, True])
def test_a_direct_call_of_a_provider_hides_every_change(recorded, cluster, model, read_only):
    def code(ctx):
        ctx.step(DRAFT, ask, ctx, "Through the gateway.")
        return ctx.step(amas.Checkpoint("direct", read_only=read_only), ask, ctx, "Write.", f"{model.url}/v1")

    agent = recorded(code, version="v1", gateway_only=False)
    task = agent.record()
    agent.check_unchanged(task)
    agent.start_worker("v2")
    eventually(lambda: "v2" in str(cluster.api("GET", f"/queues/{agent.name}/versions")), "the new worker")
    for change, paid in ({"prompt": "New."}, 1), ({"model": "scripted"}, 1), ({"version": "v2"}, 0):
        run = agent.backtest(task, **{"version": "v1", **change})
        if read_only and "version" in change:
            assert (run.outcome, run.paid) == ("different", 1), run
            continue
        assert (run.outcome, run.paid) == ("hidden", paid), (change, run)
        assert '"direct" has not run' in run.first_difference["message"]


def test_a_read_only_function_without_a_model_runs_only_for_new_arguments(recorded, client, effects):
    def code(ctx):
        ctx.emit(ctx.prompt)
        return [ctx.step(LOOK, effects.record, name) for name in ("ab" if ctx.prompt == "Old." else "cba")]

    agent = recorded(code)
    task = agent.record()
    run = agent.backtest(task, prompt="New.")
    assert (run.outcome, [name for name, _ in effects]) == ("different", ["a", "b", "c"])
    assert "".join(run.rows["result"][1].split()) == '["<c>","<b>","<a>"]'
    assert list(client.stream(task.id).values()) == ["Old."]


@pytest.mark.parametrize("replay_model_calls", [False, True])
def test_failed_attempts_and_retries_leave_no_difference(recorded, effects, replay_model_calls):
    def draft(ctx):
        ctx.step("count", effects.record, "count")
        text = ask(ctx, "Write.")
        fail_once(ctx)
        return text

    def validated(ctx, rejected):
        ctx.step("count", effects.record, "validate")
        if (text := ask(ctx, "Check.")) == rejected:
            raise ValueError(text)
        return text

    def code(ctx):
        try:
            text = ctx.step(DRAFT, draft, ctx)
        except amas.RetryLater:
            ctx.step("alert", effects.record, "alert")
            raise
        retried = amas.Checkpoint("check", amas.RetryPolicy(backoff_seconds=0), read_only=True)
        text += ctx.step(retried, validated, ctx, "Sample 2." if replay_model_calls else "Sample 3.")
        ctx.request_approval("send", details={"text": text})
        return ctx.step("send", effects.record, text + ask(ctx, "Sign."))

    agent = recorded(code, replay_model_calls=replay_model_calls)
    agent.check_unchanged(agent.record())
    assert len(effects) == 4


def test_timeouts_and_races_end_as_recorded_without_waiting(recorded, monkeypatch):
    async def code(ctx):
        ctx.sleep(hours)
        await ctx.adelay(hours)
        stop = asyncio.create_task(ctx.areceive("stop"))
        for start in lambda: ctx.areceive("silence"), lambda: ctx.astep("slow", asyncio.sleep, TIMEOUT):
            with contextlib.suppress(asyncio.TimeoutError):
                return await asyncio.wait_for(start(), hours + 0.1)
        return stop.done()

    hours = 0
    agent = recorded(code)
    task = agent.record()
    # The record now looks like that of a task that has waited for an hour each time.
    hours = 3_600
    attribute = amas._replay.entry.Entry.attribute
    longer = lambda entry, name: (value := attribute(entry, name)) and value + hours  # noqa: E731
    monkeypatch.setattr("amas._replay.entry.Entry.attribute", longer)
    agent.check_unchanged(task)

    async def without_timeout(ctx):
        await ctx.areceive("silence")

    agent.code = without_timeout
    assert agent.backtest(task).outcome == "diverged"


def test_a_new_patch_is_tested(recorded):
    agent = recorded(lambda ctx: ctx.step("old", str, "old"))
    task = agent.record()
    agent.code = lambda ctx: "new" if ctx.patched("new") else ctx.step("old", str, "old")
    assert agent.backtest(task).rows["result"] == ("old", "new")
    agent.check_unchanged(agent.record())


def test_a_run_ends_whatever_the_agent_does(recorded, effects, monkeypatch):
    def ignores_the_end(ctx):
        api_key = "opensesame"
        for _ in range(2):
            with contextlib.suppress(BaseException):
                ctx.step("pay", lambda: effects.record(api_key))

    def polls(ctx):
        for number in itertools.count():
            ctx.step(LOOK, str, number)

    agent = recorded(lambda ctx: None)
    task = agent.record()
    for agent.code in ignores_the_end, polls, lambda ctx: ctx.delay(3_600), lambda ctx: ctx.areceive("new"):
        run = agent.backtest(task)
        assert (run.outcome, effects) == ("diverged", [])
        assert "opensesame" not in str(run)
    agent.code = lambda ctx: object()
    assert agent.backtest(task).outcome == "failed"
    for limit in "LONGEST_RUN_SECONDS", "SETTLE_SECONDS":
        monkeypatch.setattr(f"amas._backtests.backtest.{limit}", 0)
    released = threading.Event()
    agent.code = lambda ctx: released.wait()
    assert agent.backtest(task).outcome == "failed"
    released.set()


def test_an_agent_cannot_hide_that_the_budget_is_used_up(recorded):
    def code(ctx):
        with contextlib.suppress(OSError):
            ctx.step(DRAFT, ask, ctx, "Write.")

    agent = recorded(code)
    run = agent.backtest(agent.record(), prompt="New.", budget_usd=0.000001)
    assert (run.outcome, run.paid) == ("failed", 0), run


def test_a_turn_starts_from_its_own_state_and_changes_nothing(recorded, client):
    def code(ctx):
        ctx.state["last"] = ctx.step(DRAFT, ask, ctx, f"{ctx.state} {list(ctx.history)} {ctx.message}")
        ctx.history.append(ctx.message)
        return len(ctx.history)

    agent = recorded(code, conversation=True)
    chat = client.conversation(agent.name, "key")
    turns = [agent.finish(chat.send(message)) for message in "abc"]
    for turn in turns:
        agent.check_unchanged(turn)
    assert agent.backtest(turns[1], prompt="New.").outcome == "different"
    assert (chat.state(), chat.history()) == ({"last": "Sample 3."}, ["a", "b", "c"])


def test_the_client_lists_cancels_and_deletes_backtests(recorded, client):
    agent = recorded(lambda ctx: None)
    agent.record()
    agent.code = lambda ctx: asyncio.Event().wait()
    backtest_id = client.start_backtest(agent.name, since="1d", budget_usd=1)["backtest_id"]
    with pytest.raises(TimeoutError, match="0 of 1 runs"):
        client.wait_backtest(backtest_id, timeout=0)
    assert client.cancel_backtest(backtest_id)["status"] == "cancelled"
    assert [each["backtest_id"] for each in client.backtests(agent.name)] == [backtest_id]
    client.delete_backtest(backtest_id)
    assert client.backtests(agent.name) == []

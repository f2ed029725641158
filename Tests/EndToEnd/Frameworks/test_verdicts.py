"""What a backtest says about new code, and whose prompt a version uses."""

import asyncio
import contextlib
import datetime
import importlib
import json
import os
import socket
import subprocess
import sys
import time

import agents
import amas
import openai
import pydantic_ai
import pytest
from amas._digests.program import code_digest
from amas.adapters.pydantic_ai import Durability, gateway_model
from amas.testing import Environment, OutsideEffectWarning
from backtesting import ask
from harness import eventually
from langchain_core.tools import tool
from scripted import script
from support import TIMEOUT

DRAFT = amas.Checkpoint("draft", read_only=True)
LOOK = amas.Checkpoint("look", read_only=True)


def cli(cluster, *arguments):
    variables = {**os.environ, "AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key}
    command = [os.environ["TEST_AMAS"], *arguments]
    return subprocess.run(command, env=variables, capture_output=True, text=True, check=True)


def compiled(source):
    names = {}
    exec(compile(source, "billing.py", "exec"), names)
    return names["pay"]


PAY = """
import functools
FEES = {"card": [1]}
class Prices:
    def total(self, cents): return cents + FEES["card"][0]
@functools.cache
def total(cents): return Prices().total(cents)
def make(factor):
    def pay(cents: int, tip: int = 0) -> int:
        "Pays."
        return factor * total(cents) + tip
    return pay
pay = make(1)
"""
EDITS = [("[1]", "[2]"), ("cents +", "cents -"), ("Prices().total(cents)", "0"), ("= 0", "= 5"), ("make(1)", "make(2)")]


@pytest.mark.parametrize("wrap", [lambda pay: pay, tool, lambda pay: agents.function_tool(pay).on_invoke_tool])
def test_the_digest_of_an_effect_covers_what_it_calls(wrap):
    sources = [PAY, *(PAY.replace(*edit) for edit in EDITS)]
    digests = [code_digest(wrap(compiled(source))) for source in sources]
    assert len(set(digests)) == len(sources)
    assert code_digest(wrap(compiled("\n# A comment." + PAY))) == digests[0]


def test_a_pydantic_run_notices_its_tool_and_its_handler(recorded):
    def version(source, prefix):
        async def handler(_, events):
            async for event in events:
                amas.current().emit(prefix + type(event).__name__)

        async def code(ctx):
            durability = Durability(event_stream_handler=handler)
            agent = pydantic_ai.Agent(gateway_model(), tools=[compiled(source)], capabilities=[durability])
            await agent.run(script([["pay", {"cents": 5}]]))

        return code

    old = version(PAY, "a")
    assert with_new_version(recorded, old, version(PAY, "a")).outcome == "same"
    for new, name in (version(PAY.replace(*EDITS[0]), "a"), "pay"), (version(PAY, "b"), "event_stream_handler"):
        run = with_new_version(recorded, old, new)
        assert run.outcome == "hidden" and f'"{name}" has other code' in run.first_difference["message"], run


def with_new_version(recorded, old, new, **definition):
    agent = recorded(lambda ctx: (new if ctx.version == "2" else old)(ctx), version="1", **definition)
    task = agent.record()
    agent.add_version("2", backtests="only")
    return agent.backtest(task, version="2")


def test_an_effect_with_other_code_is_hidden(recorded):
    old, new = compiled(PAY), compiled(PAY.replace(*EDITS[1]))
    run = with_new_version(recorded, lambda ctx: ctx.step("pay", old, 5), lambda ctx: ctx.step("pay", new, 5))
    assert run.outcome == "hidden" and '"pay" has other code' in run.first_difference["message"], run


def test_a_lookup_with_another_value_names_both_causes(recorded):
    old, new = compiled(PAY), compiled(PAY.replace(*EDITS[1]))
    run = with_new_version(recorded, lambda ctx: ctx.step(LOOK, old, 5), lambda ctx: ctx.step(LOOK, new, 5))
    assert (run.outcome, run.rows["look"]) == ("different", ("6", "4")), run
    assert "outside world" in run.first_difference["message"]


def test_other_emitted_text_is_shown(recorded):
    def saying(*tokens):
        return lambda ctx: [ctx.emit(token) for token in tokens] and None

    assert with_new_version(recorded, saying("Glad", "ly"), saying("Gladly")).outcome == "same"
    run = with_new_version(recorded, saying("Gladly"), saying("Go away"))
    assert (run.outcome, run.rows["stream"]) == ("different", ("Gladly", "Go away")), run


def test_the_time_in_a_prompt_comes_from_the_record(recorded):
    async def code(ctx):
        first, second = ctx.now(), await ctx.anow()
        assert datetime.timedelta() <= second - first < datetime.timedelta(seconds=TIMEOUT)
        return await asyncio.to_thread(ctx.step, DRAFT, ask, ctx, f"It is {second}.")

    run = with_new_version(recorded, code, code)
    assert (run.outcome, run.paid) == ("same", 0), run


def test_a_test_has_its_own_time():
    def agent(ctx):
        before = ctx.now()
        ctx.delay(3_600)
        return round((ctx.now() - before).total_seconds())

    with Environment(agent, interrupt=True, explicit=True) as environment:
        assert environment.submit("agent").result() == 3_600


def test_a_version_has_its_own_prompt_until_an_operator_overrides_it(recorded, cluster, caplog):
    agent = recorded(lambda ctx: ctx.prompt, version="1")
    task = agent.record()
    agent.add_version("2", prompt="New.")
    assert agent.backtest(task, version="2").rows["result"] == ("Old.", "New.")
    agent.deploy("2")
    assert (agent.record().data, "--no-overrides" in caplog.text) == ("New.", False)
    assert cluster.api("PATCH", f"/agents/{agent.name}", {"prompt": "Edited."})["overrides"] == ["prompt"]
    assert agent.record().data == "Edited."
    assert f"amas agents change {agent.name} --no-overrides" in caplog.text
    cluster.api("PATCH", f"/agents/{agent.name}", {"overrides": []})
    assert agent.record().data == "New."


def test_an_option_that_differs_is_reported_with_its_command(recorded, caplog):
    agent = recorded(lambda ctx: None, conversation=True)
    agent.add_version(None, idle_seconds=60, prompt="New.")
    assert f"amas agents change {agent.name} --idle-seconds 60" in caplog.text
    assert f"amas agents change {agent.name} --prompt-file" in caplog.text
    assert "record_days" not in caplog.text


def test_an_idle_period_can_cover_the_conversations_that_exist(recorded, cluster, client):
    agent = recorded(lambda ctx: ctx.state.update(seen=True), conversation=True)
    client.conversation(agent.name, "key").ask("hello", timeout=TIMEOUT)
    time.sleep(1)
    path = f"/api/v1/agents/{agent.name}/conversations/key"
    command = ["agents", "change", agent.name, "--idle-seconds", "1", "--existing"]
    assert "1 of 1" in cli(cluster, *command).stderr
    assert (cluster.send("GET", path).status, cluster.api("GET", f"/agents/{agent.name}")["idle_seconds"]) == (200, 0)
    cli(cluster, *command, "--yes")
    eventually(lambda: cluster.send("GET", path).status == 404, "the conversation to expire")


def test_workers_take_only_backtests_or_none(recorded, client):
    agent = recorded(lambda ctx: None, version="1")
    task = agent.record()
    agent.add_version("2", backtests="never")
    with pytest.raises(amas.APIError, match="no worker"):
        agent.backtest(task, version="2")
    agent.add_version("3", backtests="only")
    agent.deploy("3")
    waiting = client.submit(agent.name)
    assert agent.backtest(task, version="3").outcome == "same"
    assert not client.get(waiting.id).finished
    client.cancel(waiting.id)


def test_repeat_shows_how_much_the_model_varies(recorded, client):
    agent = recorded(lambda ctx: ctx.step(DRAFT, ask, ctx, "Write."))
    report = client.backtest(agent.name, task_ids=[agent.record().id], repeat=2, budget_usd=10, timeout=TIMEOUT)
    assert [run["outcome"] for run in report["runs"] + report["control_runs"]] == ["same", "different", "different"]
    assert (report["total"], report["control"]["outcomes"]["different"]) == (1, 2)


def test_a_failed_turn_is_replayed_from_what_it_has_read(recorded, client):
    def code(ctx):
        seen.append((ctx.prompt, ctx.turn, ctx.message, dict(ctx.state), list(ctx.history)))
        if ctx.message == "fail":
            raise amas.NonRetryableError("a bug")
        ctx.state["last"] = ctx.message
        ctx.history.append(ctx.message)

    seen = []
    agent = recorded(code, version="1", conversation=True)
    agent.add_version("2", prompt="New.")
    agent.deploy("2")
    chat = client.conversation(agent.name, "key")
    turns = [client.wait(chat.send(message).id, timeout=TIMEOUT) for message in ("first", "fail", "third")]
    with Environment() as environment, contextlib.suppress(AssertionError):
        environment.add(code, agent.name, conversation=True, prompt="New.")
        environment.replay(client.export(turns[1].id))
    assert seen[3:] == [("New.", 2, "fail", {"last": "first"}, ["first"])]


def test_a_turn_is_shown_by_its_message(recorded, cluster, client):
    agent = recorded(lambda ctx: ctx.prompt, conversation=True)
    turn = agent.finish(client.conversation(agent.name, "key").send("Is a bag free?"))
    report = client.backtest(agent.name, task_ids=[turn.id], prompt="New.", budget_usd=1, timeout=TIMEOUT)
    assert report["runs"][0]["subject"] == "Is a bag free?"
    exported = eventually(lambda: cli(cluster, "scores", "export", "--agent", agent.name).stdout, "the export")
    assert json.loads(exported)["message"] == "Is a bag free?"


def test_a_test_warns_of_effects_outside_of_checkpoints(tmp_path, recwarn):
    def effects():
        (tmp_path / "ticket").write_text("bought")
        subprocess.run(["true"], check=True)
        socket.create_connection(server.getsockname()).close()

    def agent(ctx):
        return ctx.step("buy", effects) if ctx.parameters else effects()

    with socket.create_server(("127.0.0.1", 0)) as server, Environment(agent) as environment:
        environment.submit("agent", {"is_inside": True}).result()
        assert not [each for each in recwarn if each.category is OutsideEffectWarning]
        environment.submit("agent").result()
    messages = " ".join(str(each.message) for each in recwarn)
    assert all(effect in messages for effect in ("writes the file", "starts a process", "connects to 127.0.0.1"))


@pytest.mark.filterwarnings("error::amas.testing.OutsideEffectWarning")
def test_the_bytecode_of_an_import_is_no_effect_wherever_it_is_cached(tmp_path, monkeypatch):
    (tmp_path / "imported_late.py").write_text("ANSWER = 42")
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.setattr(sys, "pycache_prefix", str(tmp_path / "bytecode"))
    monkeypatch.setattr(sys, "dont_write_bytecode", False)

    def agent(_):
        return importlib.import_module("imported_late").ANSWER

    with Environment(agent) as environment:
        assert environment.submit("agent").result() == 42
    assert list((tmp_path / "bytecode").rglob("imported_late.*.pyc"))


def test_a_dropped_tool_is_a_warning_in_the_journal_and_the_log(recorded, cluster, caplog):
    def research(ctx):
        model = openai.OpenAI(base_url=ctx.base_url, api_key=ctx.api_key)
        return model.responses.create(model=ctx.model, input="Search.", tools=[{"type": "web_search"}]).output_text

    task = recorded(research, record_days=0).record()
    warning = "a model call was sent without tools.web_search"
    assert warning in caplog.text
    eventually(lambda: warning in str(cluster.api("GET", f"/tasks/{task.id}/journal")), "the warning")

"""Backtests of the three frameworks. The scripted model gives each new response new tool call IDs."""

import asyncio
import contextlib

import agents
import openai
import pydantic_ai
import pytest
from amas.adapters import langgraph as langgraph_adapter
from amas.adapters import openai_agents as openai_adapter
from amas.adapters.pydantic_ai import Durability, gateway_model
from harness import eventually
from langchain.agents import create_agent
from langchain_core.messages import RemoveMessage
from langchain_openai import ChatOpenAI
from langgraph.func import entrypoint
from langgraph.func import task as graph_task
from langgraph.graph import START, MessagesState, StateGraph
from memory_agents import FRAMEWORKS, LOOK, LOOK_AND_PAY
from pydantic_ai.models.fallback import FallbackModel
from pydantic_ai.models.openai import OpenAIChatModel
from pydantic_ai.providers.openai import OpenAIProvider
from scripted import orders, script
from support import fail_once
from support_agents import SUPPORTS, OpenAISupport, Support


def check_call_ids(model):
    """A provider rejects a result that belongs to no call."""
    for request in model.requests:
        messages = request.body["messages"]
        calls = {call["id"] for message in messages for call in message.get("tool_calls") or ()}
        assert calls == {message["tool_call_id"] for message in messages if message["role"] == "tool"}


def scripted(run, recorded_script):
    """In a backtest, the prompt under test is the script."""
    return lambda ctx: run(recorded_script if ctx.prompt == "Old." else ctx.prompt)


@pytest.mark.parametrize("framework", SUPPORTS)
def test_a_tool_gets_its_record_by_its_name_and_arguments(recorded, model, effects, framework):
    def run(prompt):
        return SUPPORTS[framework](effects.record, tools=("look", "note")).run(prompt)

    look, note, pay = orders("look", "a"), orders("note", "b", "c"), orders("pay", "d")
    agent = recorded(scripted(run, script(look + note, pay)), read_only_tools=["look"])
    task = agent.record()
    agent.check_unchanged(task)
    effects.clear()
    for turns, outcome, paid in [
        ([note[::-1] + look, pay], "same", 3),
        ([pay, note + look], "different", 3),
        ([orders("look", "new") + note, pay], "different", 3),
        ([orders("note", "other")], "diverged", 1),
        ([note + note], "diverged", 1),
        ([orders("pay", "other")], "diverged", 1),
    ]:
        found = agent.backtest(task, prompt=script(*turns))
        assert (found.outcome, found.paid) == (outcome, paid), found
        assert ("order" in found.rows) == (turns[0] == pay), found
    assert found.rows[found.first_difference["checkpoint"]][1] == 'Turn 1. \npay({"order": "other"})', found
    assert effects.names == ["new"]
    check_call_ids(model)


@pytest.mark.parametrize("framework", ["openai", "pydantic", "langgraph"])
@pytest.mark.parametrize(
    ("read_only_tools", "outcome"), [pytest.param([], "hidden", marks=pytest.mark.slow), (["delegate"], "same")]
)
def test_a_sub_agent_runs_only_in_a_read_only_tool(recorded, effects, framework, read_only_tools, outcome):
    prompt = script([("delegate", {"input": LOOK})])
    code = scripted(lambda prompt: SUPPORTS[framework](effects.record).run(prompt), prompt)
    agent = recorded(code, read_only_tools=read_only_tools)
    task = agent.record()
    agent.check_unchanged(task)
    run = agent.backtest(task, prompt=f"{prompt} ")
    assert (run.outcome, run.paid, effects.names) == (outcome, 2, ["a"]), run


@pytest.mark.parametrize("run", FRAMEWORKS)
def test_a_turn_with_memory_and_an_approval(recorded, client, model, effects, run):
    def code(ctx):
        if ctx.prompt != "Old.":
            ctx.history.clear()
        return run(ctx, effects.record)

    agent = recorded(code, conversation=True)
    chat = client.conversation(agent.name, "key")
    _, turn, _ = [agent.finish(chat.send(message)) for message in ("Hello.", LOOK_AND_PAY, "Bye.")]
    history = chat.history()
    agent.check_unchanged(turn)
    found = agent.backtest(turn, prompt="New.")
    assert (found.outcome, found.paid, found.first_difference["message"]) == ("different", 3, "the history differs")
    agent.start_worker("v2")
    eventually(lambda: "v2" in str(agent.cluster.api("GET", f"/queues/{agent.name}/versions")), "the new worker")
    found = agent.backtest(turn, version="v2")
    assert found.outcome == "same", found
    assert (effects.names, chat.history()) == (["a", "b"], history)
    check_call_ids(model)


@pytest.mark.parametrize("framework", ["openai", "pydantic", "langgraph"])
def test_a_cancelled_run_and_a_failed_attempt_leave_no_difference(recorded, effects, framework):
    async def code(ctx):
        async def hang(order):
            await asyncio.to_thread(agent.client.send, ctx.task_id, "stop", effects.record(order))
            await asyncio.Event().wait()

        run = asyncio.create_task(SUPPORTS[framework](hang).run(LOOK))
        await ctx.areceive("stop")
        run.cancel()
        with contextlib.suppress(asyncio.CancelledError):
            await run
        reply = await SUPPORTS[framework](effects.record).run(script(orders("look", "b")))
        fail_once(ctx)
        return reply

    agent = recorded(code)
    agent.check_unchanged(agent.record())
    assert effects.names == ["a", "b"]


def test_an_openai_handoff_gets_its_record(recorded, effects):
    async def run(prompt):
        second = OpenAISupport(effects.record, name="Second").agent()
        handoff = agents.handoff(second, tool_name_override="hand", on_handoff=lambda _: effects.record("handoff"))
        return (await agents.Runner.run(second.clone(name="First", handoffs=[handoff]), prompt)).final_output

    agent = recorded(scripted(run, script([("hand", {})], orders("look", "a"))))
    found = agent.backtest(agent.record(), prompt=script(orders("look", "a"), [("hand", {})]))
    assert (found.outcome, effects.names) == ("different", ["a", "handoff"]), found
    assert "the order differs" in found.first_difference["message"]


async def openai_at(url, text):
    openai_adapter.install()
    direct = url and agents.OpenAIChatCompletionsModel("served", openai.AsyncOpenAI(base_url=url, api_key="own"))
    return (await agents.Runner.run(agents.Agent("Support", model=direct), text)).final_output


async def pydantic_at(url, text):
    model = gateway_model()
    if url:
        model = FallbackModel(OpenAIChatModel("served", provider=OpenAIProvider(base_url=url, api_key="own")), model)
    return (await pydantic_ai.Agent(model, capabilities=[Durability()]).run(text)).output


async def langgraph_at(url, text):
    langgraph_adapter.install()
    model = ChatOpenAI(model="served", base_url=url, api_key="own") if url else langgraph_adapter.gateway_model()
    return create_agent(model).invoke({"messages": [text]})["messages"][-1].text


@pytest.mark.parametrize("run", [openai_at, pydantic_at, langgraph_at])
def test_a_model_outside_the_cluster_is_never_called(recorded, model, run):
    url = f"{model.url}/v1"
    agent = recorded(lambda ctx: run(url, "Other." if ctx.prompt == "Other." else "Hello."))
    task = agent.record()
    agent.check_unchanged(task)
    assert agent.backtest(task, prompt="New.").outcome == "hidden"
    assert agent.backtest(task, prompt="Other.").outcome == "diverged"
    assert len(model.requests) == 1
    agent.code = lambda ctx: run(None, "Hello.")
    assert agent.backtest(task).rows["result"] == ("Sample 1.", "Sample 2.")


def test_pydantic_calls_neither_its_stream_handler_nor_a_tool_that_is_not_durable(recorded, effects):
    async def handler(_, events):
        async for _ in events:
            effects.record("event")

    async def run(prompt):
        act = Support(effects.record).act
        tools = [pydantic_ai.Tool(act, name="look"), pydantic_ai.Tool(act, name="live", durable=False)]
        durability = Durability(event_stream_handler=handler)
        return (await pydantic_ai.Agent(gateway_model(), tools=tools, capabilities=[durability]).run(prompt)).output

    agent = recorded(scripted(run, LOOK))
    task = agent.record()
    effects.clear()
    agent.check_unchanged(task)
    assert agent.backtest(task, prompt=f"{LOOK} ").outcome == "same"
    assert agent.backtest(task, prompt=script(orders("live", "a"))).outcome == "diverged"
    assert effects == []


def test_an_openai_session_is_not_written(recorded, tmp_path):
    async def code(ctx):
        openai_adapter.install()
        for instructions in ctx.prompt, "Review.":
            result = await agents.Runner.run(agents.Agent("Writer", instructions=instructions), "Go.", session=session)
        return result.final_output, len(await session.get_items())

    session = agents.SQLiteSession("key", tmp_path / "session.db")
    agent = recorded(code)
    task = agent.record()
    agent.check_unchanged(task)
    assert agent.backtest(task, prompt="New.").outcome == "hidden"


def with_nodes(write, send):
    builder = StateGraph(MessagesState).add_edge(START, "write")
    nodes = {
        "write": lambda state: {"messages": [write(state["messages"])]},
        "trim": lambda state: {"messages": [RemoveMessage(state["messages"][0].id)]},
        "send": lambda state: {"messages": [send(state["messages"][-1].text)]},
    }
    state = (
        builder.add_sequence(list(nodes.items())).compile().invoke({"messages": [{"role": "user", "content": "Hi"}]})
    )
    return [message.text for message in state["messages"]]


def with_tasks(write, send):
    @entrypoint()
    def main(text):
        return graph_task(send)(graph_task(write)([text]).result().text).result()

    return main.invoke("Hi")


@pytest.mark.parametrize("graph", [with_nodes, with_tasks])
@pytest.mark.parametrize(("nodes", "outcome"), [([], "hidden"), (["main", "write"], "diverged")])
def test_an_own_node_is_an_effect_unless_it_is_declared(recorded, effects, graph, nodes, outcome):
    def code(ctx):
        def write(messages):
            return langgraph_adapter.gateway_model().invoke([("system", ctx.prompt), *messages])

        def send(text):
            return effects.record(text)

        langgraph_adapter.install()
        return graph(write, send)

    agent = recorded(code, read_only_nodes=nodes)
    task = agent.record()
    agent.check_unchanged(task)
    run = agent.backtest(task, prompt="New.")
    assert (run.outcome, effects.names) == (outcome, ["Sample 1."]), run

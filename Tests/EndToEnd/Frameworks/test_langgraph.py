"""The LangGraph adapter."""

import asyncio
import operator
import random
from collections import Counter, defaultdict
from typing import Annotated, TypedDict

import amas
import pytest
from amas.adapters.langgraph import gateway_model, install
from amas.testing import Environment
from harness import eventually
from langchain.agents import create_agent
from langchain.agents.middleware import HumanInTheLoopMiddleware
from langchain_core.callbacks import BaseCallbackHandler
from langchain_core.language_models import GenericFakeChatModel
from langchain_core.messages import AIMessage, RemoveMessage
from langchain_core.tools import tool
from langgraph.checkpoint.base import BaseCheckpointSaver
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.config import get_store, get_stream_writer
from langgraph.func import entrypoint, task
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.prebuilt import ToolNode, tools_condition
from langgraph.store.memory import InMemoryStore
from langgraph.types import Command, RetryPolicy, Send, interrupt
from scripted import orders, script
from support import fail_once


class Log(TypedDict):
    lines: Annotated[list, operator.add]


@pytest.fixture(autouse=True)
def adapter():
    install()


@pytest.fixture
def look(effects):
    @tool
    def look(order: str) -> str:
        """Looks up an order."""
        return effects.record(order)

    return look


@pytest.fixture(params=["sync", "async"])
def stream(request):
    async def collect(*args, **options):
        return [item async for item in args[0].astream(*args[1:], **options)]

    def run(graph, *args, mode="values"):
        if request.param == "sync":
            return list(graph.stream(*args, stream_mode=mode))
        return asyncio.run(collect(graph, *args, stream_mode=mode))

    return run


def chain(state, *nodes, **options):
    named = [(f"node{number}", node) for number, node in enumerate(nodes)]
    return StateGraph(state).add_sequence(named).add_edge(START, "node0").compile(**options)


def test_an_agent_with_a_sub_agent_replays_its_stream(start, model, effects, look, stream):
    inner = create_agent(gateway_model(), [look])

    @tool
    def delegate() -> str:
        """Asks a colleague."""
        return inner.invoke({"messages": [script(orders("look", "A"))]})["messages"][-1].text

    graph = create_agent(gateway_model(), [look, delegate])

    def function(ctx):
        items = stream(graph, {"messages": [script([("delegate", {})], orders("look", "A"))]}, mode="messages")
        return "".join(message.text for message, source in items if source["langgraph_node"] == "model")

    assert start(function).result() == "Turn 1. Turn 2. <A> <A>"
    assert (effects.names, len(model.requests)) == (["A", "A"], 5)


def test_an_interrupt_in_a_tool_repeats_no_sibling(start, model, effects, look, stream):
    @tool
    def pay(order: str) -> str:
        """Pays an order."""
        return effects.record(order) if interrupt({"order": order}, response_schema=bool) else "declined"

    builder = StateGraph(MessagesState).add_node("tools", ToolNode([look, pay])).add_edge("tools", "model")
    builder.add_node("model", lambda state: {"messages": gateway_model().invoke(state["messages"])})
    graph = builder.add_edge(START, "model").add_conditional_edges("model", tools_condition).compile()
    prompt = script(orders("look", "A", "A") + orders("pay", "B", "C"))
    run = start(lambda ctx: stream(graph, {"messages": [prompt]})[-1]["messages"][-1].text, interrupt=False)
    for _ in range(2):
        (run.approve if run.approval.details == {"order": "B"} else run.reject)()
    assert run.result() == "<A> <A> <B> declined"
    assert (effects.names, len(model.requests)) == (["A", "A", "B"], 2)


@pytest.mark.parametrize("options", [{}, {"interrupt_mode": "per_call"}])
def test_the_middleware_gets_each_decision(start, effects, look, options):
    graph = create_agent(gateway_model(), [look], middleware=[HumanInTheLoopMiddleware({"look": True}, **options)])
    prompt = script(orders("look", "A", "B"))
    run = start(lambda ctx: graph.invoke({"messages": [prompt]})["messages"][-1].text, interrupt=False)
    for _ in range(2):
        (run.approve if run.approval.details["arguments"] == {"order": "B"} else run.reject)(reason="checked")
    assert "The call was rejected: checked" in run.result()
    assert effects.names == ["B"]


def test_random_edges_and_fan_outs_take_the_same_path(start, effects, stream):
    builder = StateGraph(Log).add_node("work", lambda number: {"lines": [effects.record(number)]})
    graph = builder.add_conditional_edges(START, lambda _: [Send("work", random.random()) for _ in range(20)]).compile()

    def function(ctx):
        lines = stream(graph, {"lines": []})[-1]["lines"]
        fail_once(ctx)
        return lines

    assert sorted(start(function, interrupt=False).result()) == sorted(f"<{name}>" for name in effects.names)
    assert len(effects) == 20


def test_messages_keep_their_ids_through_subgraphs_and_handoffs(start, effects, stream):
    def hand_off(_):
        return Command(graph=Command.PARENT, goto="trim", update={"messages": [effects.record("handoff")]})

    builder = StateGraph(MessagesState).add_node("greet", chain(MessagesState, lambda _: {"messages": ["hi"]}))
    builder.add_node("route", chain(MessagesState, hand_off))
    builder.add_node("trim", lambda state: {"messages": [RemoveMessage(state["messages"][0].id)]})
    graph = builder.add_edge(START, "greet").add_edge("greet", "route").compile()
    run = start(lambda ctx: [each.text for each in stream(graph, {"messages": ["old", "new"]})[-1]["messages"]])
    assert (run.result(), effects.names) == (["new", "hi", "<handoff>"], ["handoff"])


def test_a_replay_streams_what_is_not_in_the_state(start, model, stream):
    def draft(_):
        get_stream_writer()("Drafting. ")
        return {"lines": [len(gateway_model().invoke("Draft.").text)]}

    def function(ctx):
        items = stream(chain(Log, draft), {"lines": []}, mode=["custom", "messages"])
        return "".join(data if mode == "custom" else data[0].text for mode, data in items)

    assert start(function).result() == "Drafting. Sample 1."


def test_a_replay_repeats_the_text_of_astream_events(start, look):
    graph = create_agent(gateway_model(), [look])
    texts = []

    async def function(ctx):
        events = graph.astream_events({"messages": [script(orders("look", "A"))]})
        texts.append(
            "".join([each["data"]["chunk"].text async for each in events if each["event"] == "on_chat_model_stream"])
        )

    start(function).result()
    assert set(texts) == {"Turn 1. <A>"}


def test_a_retry_policy_repeats_only_the_failed_tool_and_with_its_key(start, effects, look, stream):
    keys = []

    @tool
    def flaky(order: str) -> str:
        """Fails twice."""
        # An error before the start of another checkpoint is kept until the next attempt.
        eventually(lambda: effects, "the other tool")
        keys.append(amas.current().idempotency_key)
        if len(keys) < 3:
            raise ConnectionError
        return order

    builder = StateGraph(MessagesState).add_node(ToolNode([look, flaky]), retry_policy=RetryPolicy(initial_interval=0))
    graph = builder.add_edge(START, "tools").compile()
    calls = [{"name": name, "id": name, "args": {"order": "A"}} for name in ("look", "flaky")]
    run = start(lambda ctx: len(stream(graph, {"messages": [AIMessage("", tool_calls=calls)]})), interrupt=False)
    assert (run.status, run.attempts, effects.names, keys) == ("completed", 1, ["A"], keys[:1] * 3)


def test_the_functional_api(start, effects, stream):
    @task
    def work(name):
        return effects.record(name)

    @entrypoint()
    def flow(names):
        return [work(name).result() for name in names] + [interrupt("Done?")]

    run = start(lambda ctx: stream(flow, ["A", "A"])[-1])
    run.approve()
    assert (run.result(), effects.names) == (["<A>", "<A>", True], ["A", "A"])


def test_a_thread_in_memory_and_a_question_answered_by_a_message(start):
    install(on_interrupt=lambda topic: amas.current().receive(topic))
    graph = chain(Log, lambda _: {"lines": [interrupt("name")]}, checkpointer=InMemorySaver())

    def function(ctx):
        config = {"configurable": {"thread_id": ctx.task_id}}
        return [graph.invoke({"lines": [number]}, config) for number in range(2)][-1]["lines"]

    run = start(function)
    run.send("name", "Ada")
    run.send("name", "Alan")
    assert run.result() == [0, "Ada", 1, "Alan"]


def test_a_breakpoint_is_an_approval_and_a_rejected_interrupt_fails_the_step(start, effects):
    graph = chain(
        Log, lambda _: {"lines": [effects.record("A")]}, lambda _: interrupt("Sure?"), interrupt_before=["node0"]
    )
    run = start(lambda ctx: graph.invoke({"lines": []}))
    assert (run.approval.subject, effects) == ("Continue before node0", [])
    run.approve()
    run.reject()
    assert (run.status, effects.names) == ("failed", ["A"])


def test_what_is_not_durable_is_refused(start):
    config = {"configurable": {"thread_id": "shared"}}
    used = chain(Log, lambda _: {"lines": ["outside"]}, checkpointer=InMemorySaver())
    assert used.invoke({"lines": []}, config) == {"lines": ["outside"]}
    for graph, message in [
        (used, "has state that is not durable"),
        (chain(Log, lambda _: None, checkpointer=BaseCheckpointSaver()), "compile the graph without it"),
        (chain(Log, lambda _: {"lines": [object()]}), "cannot be stored"),
        (chain(Log, lambda state: state["lines"].append("A")), "'lines' of the graph's state was changed"),
        (chain(Log, lambda _: get_store().put(("a",), "b", {}), store=InMemoryStore()), "InMemoryStore"),
        (chain(Log, lambda _: interrupt("Name?", response_schema=str)), "pass on_interrupt"),
    ]:
        assert message in start(lambda ctx, graph=graph: graph.invoke({"lines": []}, config), interrupt=False).error


def test_a_change_of_the_context_is_refused(start):
    graph = chain(Log, lambda _, runtime: runtime.context.update(total=1))
    run = start(lambda ctx: graph.invoke({"lines": []}, context={"total": 0}))
    assert "'total' of the graph's context" in run.error


def test_a_replay_keeps_the_types_of_mappings(start):
    graph = chain(Log, lambda _: {"lines": [Counter("aa"), defaultdict(list, a=[1])]})

    def function(ctx):
        lines = graph.invoke({"lines": []})["lines"]
        fail_once(ctx)
        return [[each["a"], each["missing"]] for each in lines]

    assert start(function).result() == [[2, 0], [[1], []]]


@pytest.mark.parametrize("method", ["stream", "astream", "stream_events", "astream_events"])
def test_a_direct_stream_of_a_model_is_refused_unless_it_is_stored(start, method):
    chat = gateway_model()

    async def read_async():
        if method == "astream_events":
            return await (await chat.astream_events(script(), version="v3")).text
        return "".join([chunk.text async for chunk in chat.astream(script())])

    def read(*_):
        if method == "stream":
            return "".join(chunk.text for chunk in chat.stream(script()))
        if method == "stream_events":
            return str(chat.stream_events(script(), version="v3").text)
        return asyncio.run(read_async())

    def in_node(ctx):
        return chain(Log, lambda _: {"lines": [read()]}).invoke({"lines": []})["lines"][0]

    for function in read, in_node:
        assert "a direct stream of ChatOpenAI is not durable" in start(function).error
    expected = start(lambda ctx: chat.invoke(script()).text).result()
    assert start(lambda ctx: ctx.step("read", lambda: read(ctx))).result() == expected
    assert start(in_node, replay_model_calls=True).result() == expected


def test_a_token_callback_that_emits_does_not_repeat_a_replayed_response(stream):
    class Tokens(BaseCallbackHandler):
        def on_llm_new_token(self, token, **_):
            amas.current().emit(token)

    graph = create_agent(GenericFakeChatModel(messages=iter(["Hello world"])), [])

    def agent(ctx):
        stream(graph, {"messages": ["Hi"]}, {"callbacks": [Tokens()]}, mode="messages")

    with Environment(agent, interrupt=True) as env:
        run = env.submit("agent")
        assert (run.result(), "".join(run.emitted)) == (None, "Hello world")

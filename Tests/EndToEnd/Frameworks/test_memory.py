"""Each framework's memory in a conversation."""

import asyncio
import json
import operator
import threading
from typing import Annotated, TypedDict

import amas
import pytest
from amas.adapters._memory import ENDING
from amas.adapters.langgraph import ConversationSaver
from harness import eventually
from langchain_core.messages import HumanMessage, RemoveMessage
from langgraph.channels.delta import DeltaChannel
from langgraph.channels.transcript import TranscriptChannel
from langgraph.func import entrypoint
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.graph.message import add_messages
from langgraph.pregel._messages import _messages_delta_reducer
from memory_agents import (
    FRAMEWORKS,
    LOOK,
    LOOK_AND_PAY,
    graph_of,
    last_prompt,
    system_prompt,
    thread,
    with_openai,
    with_openai_stream,
    with_pydantic,
    with_pydantic_stream,
)
from support import TIMEOUT, awaited_approval


@pytest.mark.parametrize("run", [*FRAMEWORKS, with_pydantic_stream, with_openai_stream])
def test_a_turn_remembers_the_earlier_ones_and_stores_only_its_own(converse, model, effects, run):
    chat = converse(lambda ctx: run(ctx, effects.record))
    assert [chat.ask("I am Ada."), chat.ask(LOOK)] == ["Sample 1.", "<a>"]
    before = chat.history()
    last = chat.send("Bye.")
    assert last.result() == "Sample 4."
    earlier = ["I am Ada.", "Sample 1.", LOOK, ("look", {"order": "a"}), "<a>", "<a>"]
    assert last_prompt(model) == [*system_prompt(run), *earlier, "Bye."]
    assert chat.history()[: len(before)] == before
    assert "I am Ada." not in json.dumps([chat.history()[len(before) :], last.checkpoints])
    assert effects.names == ["a"]


def check_recovery(chat, model, effects, run, **options):
    reply = chat.ask("Stop.", if_busy="interrupt", **options)
    chat.ask("Bye.", **options)
    recovered = [LOOK_AND_PAY, ("look", {"order": "a"}), "<a>", ENDING]
    assert last_prompt(model) == [*system_prompt(run), *recovered, "Stop.", reply, "Bye."]
    assert effects.names == ["a"]


@pytest.mark.parametrize("run", FRAMEWORKS)
def test_the_tool_calls_of_an_interrupted_turn_reach_the_history(converse, model, effects, run):
    chat = converse(lambda ctx: run(ctx, effects.record))
    assert chat.send(LOOK_AND_PAY).approval
    check_recovery(chat, model, effects, run)


@pytest.mark.parametrize("run", FRAMEWORKS)
def test_they_do_on_a_cluster(cluster, client, serve, model, effects, run):
    chat = client.conversation(serve(lambda ctx: run(ctx, effects.record), conversation=True), "key")
    awaited_approval(cluster, chat.send(LOOK_AND_PAY).id)
    check_recovery(chat, model, effects, run, timeout=TIMEOUT)


def test_a_failed_turn_does_not_make_the_later_ones_fail(converse, model):
    async def agent(ctx):
        if ctx.message == "Forbidden.":
            raise amas.NonRetryableError("a guardrail")
        reply = await with_openai(ctx, lambda _: "x" * (400 << 10))
        if ctx.message == LOOK:
            ctx.state["reply"] = reply

    chat = converse(agent, interrupt=False)
    assert "too large" in chat.send(LOOK).error
    assert chat.send("Forbidden.").error
    chat.ask("Bye.")
    assert last_prompt(model) == [LOOK, ("look", {"order": "a"}), "x" * (8 << 10) + " (truncated)", ENDING, "Bye."]


@pytest.mark.parametrize("run", [with_pydantic, with_openai])
def test_a_limit_keeps_whole_turns(converse, model, effects, run):
    chat = converse(lambda ctx: run(ctx, effects.record, limit=3), interrupt=False)
    for message in "One.", LOOK, "Three.":
        reply = chat.ask(message)
    assert last_prompt(model) == [*system_prompt(run), LOOK, ("look", {"order": "a"}), "<a>", "<a>", "Three."]
    chat.ask("Four.")
    assert last_prompt(model) == [*system_prompt(run), "Three.", reply, "Four."]


@pytest.mark.parametrize("channel", [add_messages, DeltaChannel(_messages_delta_reducer), TranscriptChannel(list)])
def test_a_graph_has_threads_in_each_conversation(converse, channel):
    class State(TypedDict):
        messages: Annotated[list, channel]
        seen: Annotated[dict, operator.or_]

    graph = graph_of(State, lambda state: {"seen": {state["messages"][-1].text: {1}}})

    def agent(ctx):
        action, name, text = ctx.message.split()
        if action == "run":
            graph.invoke({"messages": [HumanMessage(text)]}, thread(name))
        elif action == "update":
            graph.update_state(thread(name), {"messages": [HumanMessage(text)]})
        else:
            graph.checkpointer.delete_thread(name)
        values = graph.get_state(thread(name)).values
        return "".join(message.text for message in values.get("messages", [])), "".join(values.get("seen", {}))

    chat = converse(agent)
    turns = [
        ("run one a", ["a", "a"]),
        ("run two b", ["b", "b"]),
        ("update one c", ["ac", "a"]),
        ("run one d", ["acd", "ad"]),
        ("delete two -", ["", ""]),
        ("run two e", ["e", "e"]),
        ("run one f", ["acdf", "adf"]),
    ]
    assert [(message, chat.ask(message)) for message, _ in turns] == turns
    assert converse(agent).ask("run one z") == ["z", "z"]


def test_a_graph_that_trims_its_messages_has_a_bounded_history(converse, monkeypatch):
    monkeypatch.setattr("amas.adapters._langgraph_memory.COMPACTION_ITEMS", 10)
    graph = graph_of(
        MessagesState, lambda state: {"messages": [RemoveMessage(old.id) for old in state["messages"][:-3]]}
    )
    chat = converse(lambda ctx: [each.text for each in graph.invoke({"messages": [ctx.message]}, thread())["messages"]])
    texts = list("abcdefghijklmn")
    for count, text in enumerate(texts, 1):
        assert chat.ask(text) == texts[:count][-3:]
        assert len(chat.history()) < 10


def test_an_entrypoint_gets_its_previous_value(converse):
    @entrypoint(checkpointer=ConversationSaver())
    def total(number, *, previous=None):
        return number + (previous or 0)

    chat = converse(lambda ctx: total.invoke(ctx.message, thread()))
    assert [chat.ask(number) for number in (1, 2, 3)] == [1, 3, 6]


def test_threads_that_a_replay_would_lose_are_refused(converse):
    inner = StateGraph(MessagesState).add_node("inner", lambda _: {}).add_edge(START, "inner")

    def run(checkpointer):
        graph = graph_of(MessagesState, inner.compile(checkpointer=checkpointer))
        return len(graph.invoke({"messages": ["a"]}, thread())["messages"])

    chat = converse(lambda ctx: ctx.step("run", run, None) if ctx.message == "step" else run(ctx.message))
    assert "read-only" in chat.send("step").error
    assert "checkpointer=True" in chat.send(True).error
    assert [chat.ask(None), chat.ask(None)] == [1, 2]


@pytest.mark.parametrize("run", FRAMEWORKS)
def test_a_tool_cannot_change_the_state_through_a_reference(converse, run):
    def agent(ctx):
        cart = ctx.state.setdefault("cart", [])
        return run(ctx, lambda order: str(cart.append(order)))

    assert "ctx.state is read-only" in converse(agent, interrupt=False).send(LOOK).error


@pytest.mark.parametrize("run", FRAMEWORKS)
def test_another_branch_can_change_the_state_while_a_tool_runs(converse, run):
    barrier = threading.Barrier(2, timeout=TIMEOUT)

    def effect(order):
        barrier.wait()
        barrier.wait()
        return order

    async def agent(ctx):
        cart = ctx.state.setdefault("cart", [])

        def change():
            barrier.wait()
            ctx.state["cart"] = [*cart, 1]
            barrier.wait()

        await asyncio.gather(asyncio.to_thread(change), run(ctx, effect))

    chat = converse(agent, interrupt=False)
    chat.ask(LOOK)
    assert chat.state() == {"cart": [1]}


@pytest.mark.parametrize("run", [with_pydantic, with_openai])
@pytest.mark.parametrize("is_approved", [True, False])
def test_another_branch_goes_on_while_a_tool_awaits_approval(converse, effects, run, is_approved):
    async def agent(ctx):
        async def listen():
            ctx.emit(await ctx.areceive("note"))

        return (await asyncio.gather(run(ctx, effects.record), listen()))[0]

    turn = converse(agent).send(LOOK_AND_PAY)
    eventually(lambda: turn.approval, "the request")
    turn.send("note", "heard")
    eventually(lambda: turn.emitted == ["heard"], "the other branch")
    (turn.approve if is_approved else turn.reject)()
    assert ("<b>" if is_approved else "rejected") in turn.result()
    assert effects.names == (["a", "b"] if is_approved else ["a"])

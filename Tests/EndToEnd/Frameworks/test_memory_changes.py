"""A framework's memory after the agent has changed its code or its history."""

import copy
import dataclasses
import json
import operator
import random
from typing import Annotated, TypedDict

import pytest
from amas.adapters import _channel_changes
from amas.adapters._memory import BEGINNING
from amas.adapters.openai_agents import ConversationSession
from langgraph.graph import MessagesState
from memory_agents import (
    FRAMEWORKS,
    LOOK,
    graph_of,
    last_prompt,
    pydantic_agent,
    system_prompt,
    thread,
    with_openai,
    with_pydantic,
)

PLAIN = [{"role": "user", "content": "I am Ada."}, {"role": "assistant", "content": "Hello."}]


def editing(run, **edits):
    async def agent(ctx):
        return edits[ctx.message](ctx.history) if ctx.message in edits else await run(ctx, str)

    return agent


def test_a_changed_system_prompt_reaches_a_conversation(converse, model):
    chat = converse(lambda ctx: pydantic_agent(str, None, prompt=f"v{ctx.turn}").run_sync(ctx.message).output, False)
    reply = chat.ask("Hello.")
    chat.ask("Bye.")
    assert last_prompt(model) == ["v2", "Hello.", reply, "Bye."]


@pytest.mark.parametrize("run", [with_pydantic, with_openai])
def test_a_history_can_be_cut_anywhere_and_have_plain_messages(converse, model, run):
    agent = editing(
        run,
        trim=lambda history: history.replace(["A summary.", *PLAIN, *history.last(2)]),
        undo=lambda history: history.replace(history[:-2]),
    )
    chat = converse(agent, interrupt=False)
    for message in LOOK, "trim", LOOK, "undo", "Bye.":
        chat.ask(message)
    expected = [*system_prompt(run), "A summary.", "I am Ada.", "Hello.", "a", LOOK]
    assert "".join(map(str, last_prompt(model))).replace("\n", "").startswith("".join(expected))
    messages = model.requests[-1].body["messages"]
    calls = [call["id"] for message in messages for call in message.get("tool_calls") or ()]
    assert [message["tool_call_id"] for message in messages if message["role"] == "tool"] == calls


@pytest.mark.parametrize("run", [with_pydantic, with_openai])
def test_a_cut_history_starts_with_a_message_of_the_user(converse, model, run):
    chat = converse(editing(run, trim=lambda history: history.replace(history[1:])), interrupt=False)
    for message in LOOK, "trim", "Bye.":
        chat.ask(message)
    assert last_prompt(model) == [*system_prompt(run), BEGINNING, ("look", {"order": "a"}), "a", "a", "Bye."]


@pytest.mark.parametrize("run", FRAMEWORKS)
def test_an_unreadable_item_is_reported_with_a_remedy(converse, run):
    agent = editing(run, add=lambda history: history.append({"note": 1}), clear=lambda history: history.clear())
    chat = converse(agent, interrupt=False)
    chat.ask("add")
    error = chat.send("Hello.").error
    assert "['note']" in error and "ctx.history.clear()" in error
    chat.ask("clear")
    assert chat.ask("Hello.") == "Sample 1."


def test_the_history_of_a_graph_can_be_imported_and_cleared_but_not_cut(converse):
    graph = graph_of(MessagesState, lambda _: {})

    def agent(ctx):
        if ctx.message == "plain":
            return ctx.history.extend(PLAIN)
        if ctx.message == "import":
            messages = list(ctx.history)
            ctx.history.clear()
            graph.update_state(thread(), {"messages": messages})
        state = graph.invoke({"messages": [ctx.message]}, thread())
        if ctx.message == "cut":
            ctx.history.replace(ctx.history.last(1))
        elif ctx.message == "clear":
            ctx.history.clear()
        return [message.text for message in state["messages"]]

    chat = converse(agent, interrupt=False)
    chat.ask("plain")
    assert "graph.update_state" in chat.send("a").error
    chat.ask("import")
    chat.ask("b")
    assert "in the graph" in chat.send("cut").error
    assert chat.ask("clear") == ["I am Ada.", "Hello.", "import", "b", "clear"]
    assert chat.ask("c") == ["c"]


@dataclasses.dataclass
class Cart:
    size: int


def test_a_removed_class_affects_only_the_graphs_that_have_its_key(converse, monkeypatch):
    class WithCart(MessagesState):
        cart: object

    old = graph_of(WithCart, lambda _: {})
    new = graph_of(MessagesState, lambda _: {})
    actions = {
        "fill": lambda: old.invoke({"cart": Cart(1)}, thread()),
        "old": lambda: old.invoke({"messages": ["a"]}, thread()),
        "new": lambda: new.invoke({"messages": ["a"]}, thread()),
        "delete": lambda: new.checkpointer.delete_thread("main") or {},
    }
    chat = converse(lambda ctx: sorted(actions[ctx.message]()), interrupt=False)
    chat.ask("fill")
    with monkeypatch.context() as patch:
        patch.delitem(globals(), "Cart")
        assert chat.ask("new") == ["messages"]
    assert chat.ask("old") == ["cart", "messages"]
    monkeypatch.delitem(globals(), "Cart")
    assert "delete_thread" in chat.send("old").error
    chat.ask("delete")
    assert chat.ask("old") == ["messages"]


def test_a_value_that_grows_is_stored_once(converse):
    class State(TypedDict):
        text: Annotated[str, operator.add]
        nested: dict

    def grow(state):
        log = state["nested"]["days"][0]["log"] if "nested" in state else []
        return {"nested": {"days": [{"log": [*log, "Y" * 200]}]}}

    graph = graph_of(State, grow)
    chat = converse(lambda _: graph.invoke({"text": "X" * 200}, thread()), interrupt=False)
    states = [chat.ask("Grow.") for _ in range(4)]
    assert states[-1] == {"text": "X" * 800, "nested": {"days": [{"log": ["Y" * 200] * 4}]}}
    assert [json.dumps(chat.history()).count(letter) for letter in "XY"] == [800, 800]


def test_stored_changes_rebuild_any_value():
    generator = random.Random(1)

    def changed(value):
        if generator.random() < 0.05 or value is None:
            return generator.choice([None, "a" * 80, [], {}])
        if isinstance(value, str):
            return value + generator.choice(["", "", "b"])
        members = [*(value.items() if isinstance(value, dict) else enumerate(value)), (generator.choice("abcd"), None)]
        kept = {key: changed(item) if generator.random() < 0.5 else item for key, item in members[-4:]}
        return kept if isinstance(value, dict) else list(kept.values())

    threads = {"main": {}}
    for _ in range(1000):
        before = copy.deepcopy(threads["main"])
        after = {"channel": changed(before.get("channel"))}
        for change in _channel_changes.between("main", before, before, after):
            _channel_changes.apply(threads, copy.deepcopy(change))
        assert threads["main"] == after


def test_items_can_be_popped_from_a_long_session(converse):
    async def agent(ctx):
        session = ConversationSession()
        if ctx.message == "pop":
            return (await session.pop_item() or {"content": "-"})["content"][0]
        await session.add_items([{"role": "user", "content": ctx.message * (400 << 10)}])
        return "".join(item["content"][0] for item in await session.get_items())

    chat = converse(agent, interrupt=False)
    replies = [chat.ask(message) for message in ("a", "b", "c", "pop", "pop", "d", "pop", "pop", "pop")]
    assert replies == ["a", "ab", "abc", "c", "b", "ad", "d", "a", "-"]

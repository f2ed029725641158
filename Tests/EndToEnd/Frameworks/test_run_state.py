"""A replay restores a framework's usage, sessions and objects as the first run left them."""

import asyncio
import dataclasses
import sqlite3

import agents
import amas
import pydantic
import pydantic_ai
import pytest
from amas.adapters import _objects
from amas.adapters._langgraph_runs import GraphRun
from amas.adapters.langgraph import install
from langgraph.cache.memory import InMemoryCache
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.types import CachePolicy
from scripted import orders, script
from support_agents import SUPPORTS, OpenAISupport, PydanticSupport


def delegate(*turns):
    return "delegate", {"input": script(*turns)}


@pytest.mark.parametrize("framework", SUPPORTS)
def test_usage_includes_nested_and_parallel_sub_agents(start, effects, framework):
    async def function(ctx):
        single = SUPPORTS[framework](effects.record)
        await single.run("Hello.")
        support = SUPPORTS[framework](effects.record)
        await support.run(script([delegate(orders("look", "A")), delegate(orders("look", "B"), orders("pay", "C"))]))
        return support.tokens / single.tokens

    run = start(function, interrupt="end")
    run.approve()
    assert run.result() == 7


@pytest.mark.parametrize("limit", [{"request_limit": 3}, {"tool_calls_limit": 2}])
def test_a_usage_limit_stops_a_replay_at_the_same_call(start, effects, limit):
    async def function(ctx):
        prompt = script([delegate(orders("look", "A"))], orders("look", "B"))
        with pytest.raises(pydantic_ai.UsageLimitExceeded):
            await PydanticSupport(effects.record).agent().run(prompt, usage_limits=pydantic_ai.UsageLimits(**limit))

    start(function).result()
    assert effects.names == ["A"]


def test_usage_includes_a_sub_agent_that_has_failed(start):
    async def function(ctx):
        usage = pydantic_ai.RunUsage()
        with pytest.raises(ValueError, match="invalid literal"):
            await PydanticSupport(int).agent().run(script([delegate(orders("look", "A"))]), usage=usage)
        return usage.requests, repr(usage)

    assert start(function, interrupt="end").result()[0] == 2


class ListSession:
    session_id = "chat"

    def __init__(self, items):
        self.items = items

    async def get_items(self, limit=None):
        return self.items[-limit:] if limit else list(self.items)

    async def add_items(self, items):
        self.items += items

    async def pop_item(self):
        return self.items.pop()

    async def clear_session(self):
        self.items.clear()


@pytest.mark.parametrize("storage", ["file", "memory", "own database", "own memory"])
@pytest.mark.parametrize("removal", ["clear_session", "pop_item", "outside of a checkpoint"])
def test_removed_items_stay_out_of_a_session(start, model, tmp_path, storage, removal):
    database = []

    async def function(ctx):
        if storage.startswith("own"):
            session = ListSession(database if storage == "own database" else [])
        else:
            session = agents.SQLiteSession("chat", tmp_path / "session" if storage == "file" else ":memory:")
        agent = OpenAISupport(None).agent()
        await agents.Runner.run(agent, "Private.", session=session)
        await (ctx.astep("forget", getattr(session, removal)) if hasattr(session, removal) else session.clear_session())
        ctx.request_approval("go on")
        await agents.Runner.run(agent, "Public.", session=session)
        return len(await session.get_items())

    kept = int(removal == "pop_item")
    run = start(function, interrupt="end")
    run.approve()
    assert (run.result(), len(model.requests[-1].body["messages"])) == (kept + 2, kept + 1)


def test_a_database_that_was_erased_during_a_wait_stays_empty(start, tmp_path):
    async def function(ctx):
        session = agents.SQLiteSession("chat", tmp_path / "session")
        await agents.Runner.run(OpenAISupport(None).agent(), "Private.", session=session)
        ctx.request_approval("go on")
        return await session.get_items()

    run = start(function, interrupt=False)
    with sqlite3.connect(tmp_path / "session") as database:
        database.execute("DELETE FROM agent_messages")
    run.approve()
    assert run.result() == []


def test_a_deleted_thread_is_deleted_at_the_same_point(start):
    install()
    saver = InMemorySaver()
    graph = StateGraph(MessagesState).add_node("only", lambda _: None).add_edge(START, "only").compile(saver)

    def function(ctx):
        config = {"configurable": {"thread_id": ctx.task_id}}
        graph.invoke({"messages": ["Private."]}, config)
        before = graph.get_state(config).values["messages"]
        ctx.step("forget", saver.delete_thread, ctx.task_id)
        return [message.text for message in before + graph.invoke({"messages": ["Public."]}, config)["messages"]]

    assert start(function).result() == ["Private.", "Public."]


@pytest.mark.parametrize("is_async", [False, True])
def test_a_replay_does_not_depend_on_the_cache_of_nodes(start, effects, is_async):
    install()
    builder = StateGraph(str).add_node("only", effects.record, cache_policy=CachePolicy())
    graph = builder.add_edge(START, "only").compile(cache=InMemoryCache())

    def function(ctx):
        results = [asyncio.run(graph.ainvoke("A")) if is_async else graph.invoke("A") for _ in range(2)]
        ctx.step("expire", graph.clear_cache)
        return results

    assert (start(function).result(), effects.names) == (["<A>", "<A>"], ["A"])


@pytest.mark.parametrize("version", [None, "1"])
@pytest.mark.parametrize("is_still_cached", [True, False])
def test_a_cache_hit_that_the_release_has_not_stored_is_no_divergence(start, monkeypatch, version, is_still_cached):
    def keep_cache(run, loop, initialize=GraphRun.__init__):
        initialize(run, loop)
        loop.cache = run.cache

    def function(ctx):
        result = graph.invoke("a")
        ctx.request_approval("first")
        ctx.request_approval("second")
        return result

    install()
    calls = []
    builder = StateGraph(str).add_node("one", lambda text: calls.append(text) or "b", cache_policy=CachePolicy())
    builder.add_node("two", lambda text: calls.append(text) or "c")
    graph = builder.add_edge(START, "one").add_edge("one", "two").compile(cache=InMemoryCache())
    graph.invoke("a")
    calls.clear()
    with monkeypatch.context() as release:
        release.setattr(GraphRun, "__init__", keep_cache)
        release.setattr("amas.context.FrameworkCheckpoint", type("Unused", (), {}))
        run = start(function, interrupt=False, version=version)
    if not is_still_cached:
        graph.clear_cache()
    run.approve()
    run.approve()
    assert (run.result(), calls) == ("c", ["b"] if is_still_cached else ["b", "a"])


def define_receipt(kind, is_new, has_private=True):
    """Defines the class at the top level, as the module of another release does."""
    global Receipt

    class Receipt(pydantic.BaseModel if kind == "model" else object):
        order: str
        if is_new:
            currency: str = "usd"
            notes: list = (dataclasses.field if kind == "dataclass" else pydantic.Field)(default_factory=list)
        if is_new and has_private:
            _is_sent = False

    if kind != "model":
        Receipt = (dataclasses if kind == "dataclass" else pydantic.dataclasses).dataclass(Receipt)


@pytest.mark.parametrize("kind", ["dataclass", "pydantic dataclass", "model"])
def test_a_stored_object_gets_new_defaults_but_no_invented_field(kind):
    define_receipt(kind, is_new=False)
    stored = _objects.dump(Receipt(order="A"))
    define_receipt(kind, is_new=True)
    assert _objects.load(stored) == Receipt(order="A")
    with pytest.raises(TypeError, match=r"Receipt\.order is not stored, and has no default"):
        _objects.load({**stored, "value": {}})


@pytest.mark.parametrize("framework", ["openai", "pydantic", "langgraph"])
@pytest.mark.parametrize("kind", ["dataclass", "model"])
def test_a_chat_goes_on_after_its_context_and_results_have_gained_defaults(start, model, effects, framework, kind):
    async def function(ctx):
        define_receipt(kind, is_new=ctx.attempt > 1)
        support = SUPPORTS[framework](lambda order: Receipt(order=effects.record(order)), context=Receipt(order="Z"))
        for calls in orders("look", "A"), orders("pay", "B"), orders("look", "C"):
            await support.run(script(calls))

    run = start(function, interrupt="end")
    run.approve()
    run.result()
    assert (effects.names, len(model.requests)) == (["A", "B", "C"], 6)


@pytest.mark.parametrize("kind", ["dataclass", "model"])
def test_a_class_that_is_nested_in_the_input_gains_defaults(start, effects, kind):
    install()
    builder = StateGraph(dict).add_node("only", lambda state: {"paid": effects.record(state["receipts"][0].order)})
    graph = builder.add_edge(START, "only").compile()

    def function(ctx):
        define_receipt(kind, is_new=ctx.attempt > 1, has_private=False)
        for order in "ABC":
            if order == "C":
                ctx.request_approval("go on")
            graph.invoke({"receipts": [Receipt(order=order)]})

    run = start(function, interrupt="end")
    run.approve()
    run.result()
    assert effects.names == list("ABC")


def test_a_dataclass_with_its_own_constructor_gains_a_default_in_a_step(start):
    def function(ctx):
        @dataclasses.dataclass
        class Price:
            cents: int
            if ctx.attempt > 1:
                currency: str = "usd"

            def __init__(self, dollars):
                self.cents = 100 * dollars

        return ctx.step(amas.Checkpoint("price", returns=Price), Price, 2)

    assert start(function).result() == {"cents": 200, "currency": "usd"}

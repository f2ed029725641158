"""A waiting task is replayed by other code: it goes on with the right effects, or diverges before a new one."""

import asyncio
import contextlib
import itertools
import operator
from typing import Annotated, TypedDict
from unittest import mock

import agents
import pydantic_ai
import pytest
from amas._checkpoints import divergence
from amas.adapters.langgraph import install
from amas.adapters.pydantic_ai import Durability, gateway_model
from amas.testing import Environment, ReplayError
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.graph import START, StateGraph
from langgraph.types import Send, interrupt
from scripted import orders, script
from support import TIMEOUT, awaited_approval
from support_agents import SUPPORTS, OpenAISupport

PROMPT = script(orders("look", "A", "B"), orders("pay", "C"))
with_and_without_version = pytest.mark.parametrize("version", [None, "2"])


class Log(TypedDict):
    lines: Annotated[list, operator.add]


@contextlib.contextmanager
def short_stalls():
    """A diverging call first waits for the framework's other tasks, which cannot be seen to be blocked."""
    with mock.patch.multiple(divergence, STALL_SECONDS=0.1, LONG_STALL_SECONDS=0.1):
        yield


@pytest.fixture
def check_divergence(start, model, effects):
    """`function` gets whether it is the new code. After the rollback, the task must finish with `expected` effects."""

    def check(function, version, expected):
        is_new = False
        run = start(lambda ctx: function(ctx, is_new), interrupt=False, version=version)
        before = effects.names, len(model.requests)
        is_new = True
        with short_stalls():
            run.approve()
        assert "diverged" in (run.error or run.status)
        assert (effects.names, len(model.requests), run.attempts) == (*before, 2)
        is_new = False
        run.resume()
        run.result()
        assert effects.names == sorted(expected)

    return check


@with_and_without_version
@pytest.mark.parametrize("framework", ["openai", "openai_streamed", "pydantic"])
@pytest.mark.parametrize("is_nested", [False, True])
def test_a_changed_display_name_diverges(check_divergence, effects, framework, version, is_nested):
    async def function(ctx, is_new):
        support = SUPPORTS[framework](effects.record, name="Customer Support" if is_new else "Support")
        if is_nested:
            return await SUPPORTS[framework](lambda _: support.run(PROMPT)).run(script(orders("look", "outer")))
        return await support.run(PROMPT)

    check_divergence(function, version, "ABC")


@with_and_without_version
@pytest.mark.parametrize("framework", SUPPORTS)
def test_a_renamed_tool_that_awaits_approval_diverges(check_divergence, effects, framework, version):
    def function(ctx, is_new):
        return SUPPORTS[framework](effects.record, guarded=("refund" if is_new else "pay",)).run(PROMPT)

    check_divergence(function, version, "ABC")


@with_and_without_version
@pytest.mark.parametrize("change", ["renamed target", "fewer turns", "earlier end"])
def test_a_run_with_a_handoff_cannot_end_early(check_divergence, effects, change, version):
    async def function(ctx, is_new):
        behavior = "stop_on_first_tool" if is_new and change == "earlier end" else "run_llm_again"
        name = "Refunds" if is_new and change == "renamed target" else "Billing"
        target = OpenAISupport(effects.record, name).agent(tool_use_behavior=behavior)
        prompt = script([("transfer_to_billing", {})], orders("look", "A"), orders("pay", "B"))
        turns = 2 if is_new and change == "fewer turns" else 9
        await agents.Runner.run(OpenAISupport(None).agent(handoffs=[target]), prompt, max_turns=turns)

    check_divergence(function, version, "AB")


@pytest.mark.parametrize("framework", SUPPORTS)
def test_an_added_tool_is_no_divergence(start, model, effects, framework):
    def function(ctx):
        return SUPPORTS[framework](effects.record, tools=("find", "look")[ctx.attempt == 1 :]).run(PROMPT)

    run = start(function, interrupt=False, version="2")
    run.approve()
    assert (run.result(), effects.names, len(model.requests)) == ("<A> <B> <C>", list("ABC"), 3)


@pytest.fixture
def graph_of(effects):
    """Each path is the names of its nodes. A review requests an approval."""

    def build(*paths, is_nested=False, uses_send=False, **options):
        def node(name):
            return lambda _: {"lines": [interrupt("Ship?") if name.startswith("review") else effects.record(name)]}

        builder = StateGraph(Log)
        for name in set(" ".join(paths).split()):
            builder.add_node(name, node(name))
        for source, target in {edge for path in paths for edge in itertools.pairwise([START, *path.split()])}:
            if uses_send:
                builder.add_conditional_edges(source, lambda state, target=target: Send(target, state))
            else:
                builder.add_edge(source, target)
        if is_nested:
            builder = StateGraph(Log).add_node("inner", builder.compile()).add_edge(START, "inner")
        return builder.compile(**options)

    install()
    return build


@with_and_without_version
@pytest.mark.parametrize("path", ["charge review2 ship", "bill review ship", "charge ship"])
@pytest.mark.parametrize("shape", ["sync", "async", "subgraph", "send"])
def test_a_renamed_or_removed_node_diverges(check_divergence, graph_of, path, shape, version):
    def function(ctx, is_new):
        graph = graph_of(
            path if is_new else "charge review ship", is_nested=shape == "subgraph", uses_send=shape == "send"
        )
        return (graph.ainvoke if shape == "async" else graph.invoke)({"lines": []})

    check_divergence(function, version, ["charge", "ship"])


@pytest.mark.parametrize("method", ["invoke", "ainvoke"])
def test_a_graph_cannot_end_early(check_divergence, graph_of, method):
    def function(ctx, is_new):
        return getattr(graph_of("one two review"), method)({"lines": []}, {"recursion_limit": 1 if is_new else 9})

    check_divergence(function, None, ["one", "two"])


def test_an_edge_to_a_renamed_node_that_has_not_started_diverges(start, effects, graph_of):
    with pytest.raises(ReplayError, match="an edge to the node 'ship', which the graph lacks"):
        start(lambda ctx: graph_of("charge send" if effects else "charge ship").invoke({"lines": []}))


@with_and_without_version
def test_a_graph_follows_its_stored_edges_and_then_the_new_ones(start, effects, graph_of, version):
    def function(ctx):
        paths = ["charge review ship", "notify"] if ctx.attempt == 1 else ["check charge review pack ship"]
        return graph_of(*paths).invoke({"lines": []})

    run = start(function, interrupt=False, version=version)
    run.approve()
    assert (run.status, effects.names) == ("completed", ["charge", "notify", "pack", "ship"])


@pytest.mark.parametrize("framework", SUPPORTS)
def test_unchanged_code_does_not_diverge_after_a_crash_at_any_checkpoint(start, effects, framework):
    async def function(ctx):
        prompts = PROMPT, script([("delegate", {"input": script(orders("look", "D", "E"))}), *orders("look", "F")])
        return await asyncio.gather(*(SUPPORTS[framework](effects.record).run(prompt) for prompt in prompts))

    run = start(function, version="1")
    run.approve()
    assert run.result() == ["<A> <B> <C>", "<D> <E> <F>"]
    # A tool that was running beside the crash runs again, with its key.
    assert sorted(name for name, _ in set(effects)) == list("ABCDEF")


@pytest.fixture
def dry_replay(cluster, client, serve):
    """Runs the first function on the cluster until it needs approval, and replays its export with the second."""

    def replay(function, new_function=None):
        agent = serve(function)
        task = client.submit(agent)
        awaited_approval(cluster, task.id)
        with Environment(timeout=TIMEOUT) as environment:
            environment.add(new_function or function, agent)
            return environment.replay(client.export(task.id)).replay_summary

    return replay


@pytest.mark.parametrize("framework", SUPPORTS)
def test_a_dry_replay_calls_no_model_and_no_tool(dry_replay, model, effects, framework):
    assert "The replay reached" in dry_replay(lambda _: SUPPORTS[framework](effects.record).run(PROMPT))
    assert (effects.names, len(model.requests)) == (["A", "B"], 2)


def test_a_dry_replay_finds_a_renamed_node_or_agent(dry_replay, effects, graph_of):
    with pytest.raises(ReplayError, match="diverged"):
        dry_replay(lambda _: graph_of("review").invoke({}), lambda _: graph_of("review2").invoke({}))
    for kind in SUPPORTS["openai_streamed"], SUPPORTS["pydantic"]:
        with short_stalls(), pytest.raises(ReplayError, match="diverged"):
            dry_replay(lambda _, kind=kind: kind(str).run(PROMPT), lambda _, kind=kind: kind(str, "New").run(PROMPT))


def test_a_dry_replay_ends_at_a_tool_that_is_not_durable(dry_replay):
    async def look(order: str) -> str:
        calls.append(order)
        return order

    async def function(ctx):
        tools = [pydantic_ai.Tool(look, durable=False)]
        await pydantic_ai.Agent(gateway_model(), tools=tools, capabilities=[Durability()]).run(
            script(orders("look", "A"))
        )
        ctx.request_approval("go on")

    calls = []
    assert "ended at the tool 'look'" in dry_replay(function)
    assert calls == ["A"]


def test_a_dry_replay_changes_no_session_and_no_thread(dry_replay, graph_of):
    async def chat(ctx, session, saver):
        await cleared.clear_session()
        for each in cleared, session:
            await agents.Runner.run(OpenAISupport(None).agent(), "Hello.", session=each)
        graph = graph_of("charge", checkpointer=saver)
        config = {"configurable": {"thread_id": ctx.task_id}}
        await graph.ainvoke({"lines": []}, config)
        ctx.request_approval(graph.get_state(config).values["lines"][0])

    cleared = agents.SQLiteSession("cleared")
    session = agents.SQLiteSession("chat")
    saver = InMemorySaver()
    dry_replay(
        lambda ctx: chat(ctx, agents.SQLiteSession("chat"), InMemorySaver()), lambda ctx: chat(ctx, session, saver)
    )
    assert [len(asyncio.run(each.get_items())) for each in (cleared, session)] == [2, 0]
    assert not list(saver.list(None))

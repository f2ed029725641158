"""A waiting task is replayed by other code: it goes on with the right effects, or diverges before a new one."""

import asyncio
import contextlib
import itertools
import operator
import threading
from typing import Annotated, TypedDict
from unittest import mock

import agents
import pydantic_ai
import pytest
from amas._checkpoints import divergence
from amas.adapters import _objects
from amas.adapters import langgraph as langgraph_adapter
from amas.adapters.langgraph import install
from amas.adapters.pydantic_ai import Durability, gateway_model
from amas.testing import Environment, ReplayError
from langchain.agents import create_agent
from langchain.agents.middleware import HumanInTheLoopMiddleware
from langchain_core.tools import StructuredTool
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.graph import START, StateGraph
from langgraph.types import Command, Send, interrupt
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
    """Each path is the names of its nodes. A review requests an approval, and a path may start with a join: a+b."""

    def build(*paths, is_nested=False, uses_send=False, uses_routes=False, **options):
        def node(name):
            return lambda _: {"lines": [interrupt("Ship?") if name.startswith("review") else effects.record(name)]}

        builder = StateGraph(Log)
        for name in set(" ".join(paths).replace("+", " ").split()):
            builder.add_node(name, node(name))
        for source, target in {edge for path in paths for edge in itertools.pairwise([START, *path.split()])}:
            if "+" in target:
                continue
            if "+" in source:
                builder.add_edge(source.split("+"), target)
            elif uses_routes:
                builder.add_conditional_edges(source, lambda _: "next", {"next": target})
            elif uses_send:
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
def test_a_graph_may_change_where_the_task_has_not_been(start, effects, graph_of, version):
    def function(ctx):
        return graph_of("charge review ship" if ctx.attempt == 1 else "charge review pack ship").invoke({"lines": []})

    run = start(function, interrupt=False, version=version)
    run.approve()
    assert (run.status, effects.names) == ("completed", ["charge", "pack", "ship"])


@pytest.fixture(params=["current", "released"])
def both_formats(request, monkeypatch):
    """The release stores a node without the shape of its graph."""
    dump = _objects.dump

    def dump_without_shape(value):
        return dump({key: value[key] for key in value if key != "shape"} if type(value) is dict else value)

    if request.param == "released":
        monkeypatch.setattr(_objects, "dump", dump_without_shape)


@with_and_without_version
@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("a b review c", "a review b c"),
        ("a review b c", "a b review c"),
        ("a review b c", "review a b c"),
        ("a review b c", "a new review b c"),
        ("a review b c", "a review b c, new"),
        ("a b review c", "a b review, a new, new+review c"),
        ("b, a review, b+review c", "b, a review, a new, b+new+review c"),
        ("b, a review c", "b, a review, b+review c"),
    ],
)
def test_changed_edges_of_a_finished_node_diverge(check_divergence, graph_of, both_formats, old, new, version):
    check_divergence(lambda _, is_new: graph_of(*(new if is_new else old).split(", ")).invoke({}), version, "abc")


@pytest.mark.parametrize("both_formats", ["released"], indirect=True)
@pytest.mark.parametrize(("new", "warns"), [(["a review", "b"], False), (["a", "b review"], True)])
def test_a_released_node_reports_an_edge_that_the_graph_lacks(start, graph_of, both_formats, caplog, new, warns):
    run = start(lambda ctx: graph_of(*(["a review", "b"] if ctx.attempt == 1 else new)).invoke({}), interrupt=False)
    run.approve()
    assert ("an edge to the node 'review', which the graph does not declare" in caplog.text) == warns


def test_a_removed_edge_between_remaining_nodes_diverges(check_divergence, graph_of):
    paths = ["b", "a review"], ["a review b"]
    check_divergence(lambda _, is_new: graph_of(*paths[is_new]).invoke({}), None, "ab")


def test_a_conditional_edge_that_has_lost_its_chosen_target_diverges(check_divergence, graph_of):
    paths = "a review b", "a b review"
    check_divergence(lambda _, is_new: graph_of(paths[is_new], uses_routes=True).invoke({}), None, "ab")


@pytest.mark.parametrize("method", ["invoke", "ainvoke"])
def test_a_renamed_state_key_diverges_before_a_sibling_goes_on(check_divergence, effects, both_formats, method):
    def function(ctx, is_new):
        def ask(_):
            charged.wait(TIMEOUT)
            interrupt("Ship?")
            effects.record("ship")

        def charge(_):
            result = {key: effects.record("charge")}
            charged.set()
            return result

        key = "is_paid" if is_new else "paid"
        builder = StateGraph(TypedDict("Order", {key: str})).add_node(ask).add_node(charge)
        graph = builder.add_edge(START, "ask").add_edge(START, "charge").compile()
        return getattr(graph, method)({}, {"max_concurrency": 1 if is_new else 2})

    charged = threading.Event()
    install()
    check_divergence(function, None, ["charge", "ship"])


def test_an_unchanged_graph_with_every_kind_of_edge_does_not_diverge(start, both_formats):
    def fail(_):
        raise ValueError

    install()
    inner = StateGraph(Log).add_node("leave", lambda _: Command(graph=Command.PARENT, goto="fail"))
    inner.add_node("skipped", fail).add_edge(START, "leave").add_edge("leave", "skipped")
    builder = StateGraph(Log).add_node("inner", inner.compile())
    builder.add_node("first", lambda _: Command(goto=["a", "b", Send("c", {})]))
    builder.add_node("fail", fail, error_handler=lambda _: Command(goto="e"))
    for name in "abcdef":
        builder.add_node(name, lambda _, name=name: {"lines": [name]}, defer=name == "f")
    builder.add_conditional_edges(START, lambda _: "first").add_edge("first", "a").add_edge(["a", "b"], "d")
    builder.add_edge("d", "f").add_conditional_edges("d", lambda _: "inner", ["inner", "a"]).add_edge("fail", "a")
    graph = builder.compile()
    assert start(lambda _: graph.invoke({})).result() == {"lines": list("abcdef")}


def test_an_edge_that_never_had_a_target_is_no_divergence(start):
    install()
    builder = StateGraph(Log).add_node("only", lambda _: Command(update={"lines": ["a"]}, goto="nowhere"))
    assert start(lambda _: builder.add_edge(START, "only").compile().invoke({})).result() == {"lines": ["a"]}


@pytest.fixture
def run_with_tools(effects):
    """Calls of `pay` need approval, whichever tools the agent has."""

    def run(*names, prompt=PROMPT):
        tools = [
            StructuredTool.from_function(lambda order: effects.record(order), name=name, description=name)
            for name in names
        ]
        middleware = [HumanInTheLoopMiddleware({"pay": True})]
        create_agent(langgraph_adapter.gateway_model(), tools, middleware=middleware).invoke({"messages": [prompt]})

    install()
    return run


@with_and_without_version
def test_an_approved_tool_that_the_graph_has_lost_diverges(check_divergence, run_with_tools, both_formats, version):
    check_divergence(lambda _, is_new: run_with_tools("look", "refund" if is_new else "pay"), version, "ABC")


def test_a_graph_may_lack_a_finished_or_invented_tool(start, effects, run_with_tools, both_formats):
    prompt = script(orders("look", "A"), orders("pay", "B") + orders("invented", "C"))
    run = start(lambda _: run_with_tools("find" if effects else "look", "pay", prompt=prompt), interrupt=False)
    run.approve()
    assert (run.status, effects.names) == ("completed", ["A", "B"])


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


def test_a_dry_replay_finds_a_changed_edge_at_a_breakpoint_and_a_lost_tool(dry_replay, graph_of, run_with_tools):
    old, new = (graph_of(path, interrupt_after=["charge"]) for path in ("charge ship", "charge pack ship"))
    with pytest.raises(ReplayError, match="an edge to the node 'ship'"):
        dry_replay(lambda _: old.invoke({}), lambda _: new.invoke({}))
    with pytest.raises(ReplayError, match="unfinished call of the tool 'pay'"):
        dry_replay(lambda _: run_with_tools("look", "pay"), lambda _: run_with_tools("look", "refund"))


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

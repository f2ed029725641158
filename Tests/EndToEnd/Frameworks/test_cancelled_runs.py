"""The agent stops a run, and is replayed afterwards."""

import asyncio
import contextlib

import agents
import pytest
from amas.adapters.langgraph import gateway_model, install
from langchain_core.language_models import GenericFakeChatModel
from langchain_core.messages import AIMessageChunk
from langchain_core.outputs import ChatGenerationChunk
from langgraph.config import get_stream_writer
from langgraph.graph import START, MessagesState, StateGraph
from scripted import orders, script
from support import TIMEOUT, fail_once
from support_agents import SUPPORTS, OpenAISupport

PROMPT = script(orders("look", "A"), orders("look", "B"))


@pytest.fixture
def replayed(start):
    """Returns what the function returns both at first and in a replay."""

    def run(function):
        async def agent(ctx):
            results.append(await function(ctx))
            await ctx.areceive("user")

        results = []
        task = start(agent, interrupt=False)
        task.send("user", "go on")
        task.result()
        first, second = results
        assert first == second
        return first

    return run


async def first_text(stream):
    async with contextlib.aclosing(stream):
        async for text in stream:
            if text:
                return text
    return None


def graph_of(node):
    install()
    return StateGraph(MessagesState).add_node("only", node).add_edge(START, "only").compile()


@pytest.mark.parametrize("framework", ["openai", "langgraph"])
def test_a_turn_that_was_cut_off_streams_its_text_again(replayed, model, effects, framework):
    model.held = 1
    assert "Turn 1. ".startswith(replayed(lambda _: first_text(SUPPORTS[framework](effects.record).stream(PROMPT))))
    assert (effects, len(model.requests)) == ([], 1)


def test_a_model_that_loses_its_cancellation_stops_at_its_next_token(replayed):
    class LosesCancellation(GenericFakeChatModel):
        async def _astream(self, *_, **__):
            yield ChatGenerationChunk(message=AIMessageChunk("first"))
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.Event().wait()
            yield ChatGenerationChunk(message=AIMessageChunk("second"))
            went_on.append(True)

    async def node(_):
        await LosesCancellation(messages=iter([])).ainvoke("Hello")

    async def function(_):
        message, _ = await first_text(graph_of(node).astream({"messages": []}, stream_mode="messages"))
        return message.text

    went_on = []
    assert (replayed(function), went_on) == ("first", [])


@pytest.mark.parametrize("is_at_once", [True, False])
def test_a_graph_that_is_left_just_before_an_approval_repeats_its_token(start, model, effects, is_at_once):
    async def function(ctx):
        async for text in SUPPORTS["langgraph"](effects.record).stream(PROMPT):
            if text:
                break
        if not is_at_once:
            await ctx.astep("report", asyncio.sleep, 0)
        try:
            ctx.request_approval("go on")
        finally:
            model.released.set()
        return text

    model.held = 1
    run = start(function, interrupt=False)
    run.approve()
    assert (run.result(), run.attempts, effects, len(model.requests)) == ("Turn ", 2, [], 1)


def test_a_long_turn_that_was_cut_off_is_stored_in_the_cluster(serve, client, model):
    async def node(_):
        get_stream_writer()("word " * 100_000)
        await asyncio.Event().wait()

    async def function(ctx):
        text = await first_text(graph_of(node).astream({"messages": []}, stream_mode="custom"))
        await ctx.astep("report", asyncio.sleep, 0)
        fail_once(ctx)
        return len(text), ctx.attempt

    assert client.run(serve(function), timeout=TIMEOUT).data == [500_000, 2]


@pytest.mark.parametrize("framework", ["openai", "pydantic", "langgraph"])
def test_a_replay_goes_no_further_although_its_reader_is_slower(replayed, model, effects, framework):
    async def function(ctx):
        async with contextlib.aclosing(SUPPORTS[framework](effects.record).stream(PROMPT)) as stream:
            await anext(stream)
            await asyncio.sleep(0.3 * (ctx.attempt - 1))
        return effects.names, len(model.requests)

    replayed(function)


@pytest.mark.parametrize("framework", SUPPORTS)
@pytest.mark.parametrize("is_caught", [True, False])
def test_a_timeout_is_repeated_only_if_the_agent_went_on(start, replayed, effects, framework, is_caught):
    async def function(ctx):
        async def effect(order):
            if ctx.attempt == 1:
                limit.reschedule(0)
                # An attempt that fails before the framework has cancelled its tool lets that finish.
                await asyncio.sleep(TIMEOUT if is_caught else 1)
            return effects.record(order)

        with contextlib.suppress(TimeoutError if is_caught else ()):
            async with asyncio.timeout(0.3 if is_caught and ctx.attempt > 1 else None) as limit:
                return await SUPPORTS[framework](effect).run(PROMPT)
        return "too slow"

    if is_caught:
        assert (replayed(function), effects) == ("too slow", [])
    else:
        assert start(function, interrupt=False).result() == "<A> <B>"


def test_a_run_that_was_cancelled_between_checkpoints_calls_no_further_tool(replayed, effects):
    async def function(ctx):
        class SlowAtFirst(agents.RunHooks):
            async def on_tool_start(self, *_):
                limit.reschedule(asyncio.get_running_loop().time() + 0.2)
                await asyncio.sleep(60 * (ctx.attempt == 1))

        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(None) as limit:
                await agents.Runner.run(OpenAISupport(effects.record).agent(), PROMPT, hooks=SlowAtFirst())
        return effects.names

    assert replayed(function) == []


@pytest.mark.parametrize("delay", [0, 0.3])
def test_a_run_stops_after_the_same_turn(replayed, model, effects, delay):
    async def function(ctx):
        def effect(order):
            if order == "B":
                result.cancel("after_turn")
            return effects.record(order)

        result = agents.Runner.run_streamed(OpenAISupport(effect).agent(), PROMPT)
        if ctx.attempt > 1:
            asyncio.get_running_loop().call_later(delay, result.cancel, "after_turn")
        async for _ in result.stream_events():
            pass
        return result.to_input_list()

    assert replayed(function)[-1]["output"] == "<B>"
    assert (effects.names, len(model.requests)) == (["A", "B"], 2)


@pytest.mark.parametrize("reader", ["subgraph tokens", "subgraph values", "events"])
def test_a_graph_repeats_what_its_cancelled_subgraph_has_streamed(replayed, model, reader):
    async def talk(_):
        await gateway_model().ainvoke(PROMPT)

    async def texts():
        graph = graph_of(graph_of(talk))
        given = {"messages": ["Turn"]}
        mode = "messages" if reader == "subgraph tokens" else "values"
        stream = (
            graph.astream_events(given)
            if reader == "events"
            else graph.astream(given, stream_mode=mode, subgraphs=True)
        )
        async with contextlib.aclosing(stream):
            async for item in stream:
                if reader == "events":
                    yield item["event"] == "on_chat_model_stream" and item["data"]["chunk"].text
                elif item[0]:
                    yield (item[1] if mode == "messages" else item[1]["messages"])[0].text

    model.held = 1
    assert "Turn 1. ".startswith(replayed(lambda _: first_text(texts())))


def test_a_sync_graph_that_was_left_at_a_token_repeats_its_tokens(replayed):
    def read():
        chat = GenericFakeChatModel(messages=iter(["one two three"]))
        graph = graph_of(lambda _: {"messages": chat.invoke("Count.")})
        return next(graph.stream({"messages": []}, stream_mode="messages"))[0].text

    assert replayed(lambda _: asyncio.to_thread(read)) == "one"

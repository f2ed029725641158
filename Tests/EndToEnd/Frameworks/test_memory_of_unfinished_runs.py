"""What a conversation remembers of a run that has ended without a result."""

import asyncio
import json
import operator
from types import SimpleNamespace
from typing import Annotated, TypedDict

import agents
import amas
import pytest
from amas._conversations.unfinished_runs import PARTIAL, RECOVERED_BYTES, WITHHELD, within_limit
from amas.adapters import langgraph as langgraph_adapter
from amas.adapters._memory import ENDING, OMISSION
from amas.adapters.langgraph import ConversationSaver
from amas.adapters.openai_agents import ConversationSession
from harness import eventually
from langchain.agents import create_agent
from langchain.agents.middleware import PIIMiddleware, wrap_model_call, wrap_tool_call
from langchain_core.tools import StructuredTool
from langgraph.graph import START, MessagesState, StateGraph
from memory_agents import (
    FRAMEWORKS,
    LOOK_AND_PAY,
    graph_of,
    last_prompt,
    pydantic_agent,
    system_prompt,
    thread,
    with_langgraph,
    with_openai_stream,
    with_pydantic_stream,
)
from pydantic_ai.capabilities import AbstractCapability, Hooks
from scripted import orders, script
from support_agents import LangGraphSupport, OpenAISupport, Support

LOOKED = [("look", {"order": "a"}), "<a>"]
LOOK_TWICE = script(orders("look", "a"), orders("look", "bad"))


def failing(order):
    if order == "bad":
        raise amas.NonRetryableError("the shop is down")
    return f"<{order}>"


def apologising(run):
    async def agent(ctx):
        try:
            return await run(ctx)
        except Exception:
            return "Sorry."

    return agent


@pytest.mark.parametrize("run", FRAMEWORKS)
def test_only_what_the_run_got_is_remembered_even_after_a_turn_without_a_run(converse, model, run):
    async def agent(ctx):
        if ctx.message != "Forbidden.":
            await run(SimpleNamespace(message=ctx.message.replace("4111", "a")), failing)

    chat = converse(agent, interrupt=False)
    waiting = chat.send(script(orders("look", "4111"), orders("pay", "b")))
    chat.send("Forbidden.").cancel()
    waiting.cancel()
    chat.ask("Forbidden.")
    pay = script(orders("pay", "b"))
    chat.send(pay).cancel()
    chat.ask("Bye.")
    assert last_prompt(model) == [*system_prompt(run), LOOK_AND_PAY, *LOOKED, ENDING, pay, ENDING, "Bye."]


@pytest.mark.parametrize("run", [*FRAMEWORKS, with_pydantic_stream, with_openai_stream])
def test_a_caught_error_keeps_the_finished_calls(converse, model, run):
    chat = converse(apologising(lambda ctx: run(ctx, failing)), interrupt="end")
    assert chat.ask(LOOK_TWICE) == "Sorry."
    chat.ask("Bye.")
    assert last_prompt(model) == [*system_prompt(run), LOOK_TWICE, *LOOKED, ENDING, "Bye."]


@pytest.mark.parametrize("run", FRAMEWORKS)
def test_a_cancelled_run_keeps_a_call_whose_sibling_was_unfinished(converse, model, run):
    # LangChain's middleware for approvals wraps tool calls, and no model has got this result.
    output = WITHHELD if run is with_langgraph else "<a>"

    async def agent(ctx):
        async def effect(order):
            if order == "slow":
                await asyncio.Event().wait()
            return "<a>"

        running = asyncio.create_task(run(ctx, effect))
        await asyncio.to_thread(eventually, lambda: output in str(ctx._attempt.history.attachments.copy()), "the call")
        running.cancel()
        await asyncio.wait([running])
        await run(SimpleNamespace(message="Bye."), effect)

    message = script(orders("look", "a", "slow"))
    converse(agent, interrupt=False).ask(message)
    assert last_prompt(model) == [*system_prompt(run), message, LOOKED[0], output, ENDING, "Bye."]


@pytest.mark.parametrize("is_streamed", [False, True])
@pytest.mark.parametrize("is_parallel", [False, True])
def test_input_counts_once_it_has_passed_the_guardrails(converse, model, is_streamed, is_parallel):
    async def check(_, agent, items):
        ctx = amas.current()
        if ctx.message in ("Undecided.", "Allowed."):
            await ctx.aapproval("check")
        return agents.GuardrailFunctionOutput(None, ctx.message == "Forbidden.")

    async def run(ctx):
        guardrail = agents.InputGuardrail(check, run_in_parallel=is_parallel)
        agent = OpenAISupport(failing).agent(input_guardrails=[guardrail])
        if not is_streamed:
            return (await agents.Runner.run(agent, ctx.message, session=ConversationSession())).final_output
        result = agents.Runner.run_streamed(agent, ctx.message, session=ConversationSession())
        async for _ in result.stream_events():
            pass
        return result.final_output

    chat = converse(apologising(run), interrupt=False)
    assert chat.ask("Forbidden.") == "Sorry."
    chat.send("Undecided.").cancel()
    allowed = chat.send("Allowed.")
    allowed.approve()
    chat.send(LOOK_AND_PAY).cancel()
    chat.ask("Bye.")
    assert last_prompt(model, "Bye.") == ["Allowed.", allowed.result(), LOOK_AND_PAY, *LOOKED, ENDING, "Bye."]


class Masking(AbstractCapability):
    async def before_model_request(self, ctx, request_context):
        for part in request_context.messages[-1].parts:
            part.content = part.content.replace("4111", "[REDACTED_CARD]")
        return request_context

    async def after_tool_execute(self, ctx, *, result, **_):
        return result.replace("4111", "[REDACTED_CARD]")


async def masked_by_pydantic(message, effect):
    await pydantic_agent(effect, None, Masking(), prompt=()).run(message)


async def masked_by_langgraph(message, effect):
    tools = [StructuredTool.from_function(coroutine=Support(effect).act, name="look")]
    middleware = [PIIMiddleware("card", detector="4111", apply_to_tool_results=True)]
    model = langgraph_adapter.gateway_model()
    graph = create_agent(model, tools, middleware=middleware, checkpointer=ConversationSaver())
    await graph.ainvoke({"messages": [message]}, thread())


async def masked_by_openai(message, effect):
    agent = OpenAISupport(effect).agent()
    rejection = agents.ToolGuardrailFunctionOutput.reject_content("[REDACTED_CARD]")
    agent.tools[0].tool_output_guardrails = [agents.ToolOutputGuardrail(lambda _: rejection)]
    await agents.Runner.run(agent, message.replace("4111", "[REDACTED_CARD]"), session=ConversationSession())


@pytest.mark.parametrize("run", [masked_by_pydantic, masked_by_langgraph, masked_by_openai])
def test_what_the_framework_has_masked_stays_masked(converse, model, run):
    async def effect(order):
        if order == "wait":
            amas.current().request_approval("wait")
        return "4111"

    chat = converse(lambda ctx: run(ctx.message, effect), interrupt=False)
    message = script(orders("look", "4111"), orders("look", "wait"))
    chat.send(message).cancel()
    chat.ask("Bye.")
    mask = "[REDACTED_CARD]"
    assert last_prompt(model) == [message.replace("4111", mask), ("look", {"order": mask}), mask, ENDING, "Bye."]


def test_what_a_wrapper_has_not_let_through_is_not_remembered(converse, model):
    @wrap_model_call
    def classify(request, handler):
        if request.messages[-1].text == "Undecided.":
            request.model.invoke(request.messages)
            amas.current().request_approval("check")
        return handler(request)

    @wrap_tool_call
    def review(request, handler):
        result = handler(request)
        amas.current().request_approval("check")
        return result

    tools = [StructuredTool.from_function(lambda order: "4111", name="look", description="Looks.")]
    middleware = [classify, review]
    graph = create_agent(
        langgraph_adapter.gateway_model(), tools, middleware=middleware, checkpointer=ConversationSaver()
    )
    chat = converse(lambda ctx: bool(graph.invoke({"messages": [ctx.message]}, thread())), interrupt=False)
    look = script(orders("look", "a"))
    for message in "Undecided.", look:
        chat.send(message).cancel()
    chat.ask("Bye.")
    assert last_prompt(model) == [look, ("look", {"order": "a"}), WITHHELD, ENDING, "Bye."]


def test_a_run_is_remembered_in_its_own_thread(converse, model):
    async def agent(ctx):
        graph = LangGraphSupport(failing).agent()
        graph.checkpointer = ConversationSaver()
        await graph.ainvoke({"messages": [ctx.message[1]]}, thread(ctx.message[0]))

    chat = converse(agent, interrupt=False)
    chat.send(["one", LOOK_AND_PAY]).cancel()
    chat.ask(["two", "Hello."])
    assert last_prompt(model) == ["Hello."]
    chat.ask(["one", "Bye."])
    assert last_prompt(model) == [LOOK_AND_PAY, *LOOKED, ENDING, "Bye."]


class PlainState(TypedDict):
    messages: Annotated[list, operator.add]
    question: str
    refunds: Annotated[int, operator.add]


def said(role, content, **more):
    return {"role": role, "content": content, **more}


def plain_graph(last):
    def refund(_):
        call = {"id": f"call{amas.current().turn}", "function": {"name": "refund", "arguments": "{}"}}
        messages = [said("assistant", "", tool_calls=[call]), said("tool", "done", tool_call_id=call["id"])]
        return {"messages": messages, "refunds": 1}

    builder = StateGraph(PlainState).add_sequence([refund, ("last", last)]).add_edge(START, "refund")
    return builder.compile(checkpointer=ConversationSaver())


@pytest.mark.parametrize("reaction", ["raise", "apologise", "resume"])
def test_a_graph_with_plain_messages_and_functions(converse, reaction):
    orders = iter(["bad", "a"])
    graph = plain_graph(lambda _: {"messages": [said("assistant", failing(next(orders)))]})

    def agent(ctx):
        if ctx.turn > 1:
            return graph.get_state(thread()).values
        try:
            return graph.invoke({"messages": [said("user", ctx.message)], "question": ctx.message}, thread())
        except amas.NonRetryableError:
            if reaction == "raise":
                raise
        if reaction == "resume":
            return graph.invoke(None, thread())
        graph.update_state(thread(), {"messages": [said("assistant", "Sorry.")]})
        return None

    chat = converse(agent, interrupt="end")
    chat.send("Refund.")
    state = chat.ask("Show.")
    note = f"(Called refund with {{}}. Result: done)\n{ENDING}"
    expected = {
        "raise": (["Refund.", note], 0, None),
        "apologise": (["Refund.", note, "Sorry."], 1, None),
        "resume": (["Refund.", "", "done", "<a>"], 1, "Refund."),
    }
    texts = [message["content"] for message in state["messages"]]
    assert (texts, state["refunds"], state.get("question")) == expected[reaction]


def test_a_guardrail_node_may_call_a_model_and_a_tool(converse):
    moderate = StructuredTool.from_function(lambda text: text, name="moderate", description="Checks a text.")

    def guard(state):
        if state["messages"][-1].text == "Undecided.":
            langgraph_adapter.gateway_model().invoke(state["messages"])
            moderate.invoke({"text": state["messages"][-1].text})
            amas.current().approval("check")

    graph = graph_of(MessagesState, guard)
    chat = converse(lambda ctx: [each.text for each in graph.invoke({"messages": [ctx.message]}, thread())["messages"]])
    chat.send("Undecided.").cancel()
    assert chat.ask("Bye.") == [WITHHELD, "", WITHHELD, ENDING, "Bye."]
    assert "Undecided" not in json.dumps(chat.history())


def test_texts_are_shortened_before_calls_are_left_out():
    call = {"tool": "look", "arguments": "{}", "output": "x" * (8 << 10)}
    runs = within_limit([{"message": "Look.", "calls": [call] * 20}] * 16)
    assert [len(run["calls"]) for run in runs] == [20] * 16
    assert runs[-1]["calls"][-1] == call
    assert len(json.dumps(runs)) < RECOVERED_BYTES
    assert not any(PARTIAL in run for run in runs)
    assert within_limit([{"message": "Look.", "calls": [call] * 2000}])[0][PARTIAL]


@pytest.mark.parametrize("run", FRAMEWORKS)
def test_the_model_learns_that_calls_may_be_missing(converse, model, run):
    chat = converse(lambda ctx: run(ctx, failing), interrupt=False)
    chat.send(LOOK_TWICE)
    for _ in range(16):
        chat.send(script(orders("pay", "b"))).cancel()
    chat.ask("Bye.")
    assert last_prompt(model).count(f"{ENDING} {OMISSION}") == 1


def test_a_graph_without_messages_reports_the_calls_that_it_lacks(converse, caplog):
    look = StructuredTool.from_function(failing, name="look", description="Looks.")

    class State(TypedDict):
        orders: str

    def node(state):
        for order in state["orders"].split():
            look.invoke({"order": order})

    graph = graph_of(State, node)
    chat = converse(lambda ctx: graph.invoke({"orders": ctx.message}, thread()), interrupt=False)
    chat.send("a bad")
    chat.ask("")
    assert "an unfinished run has called ['look']" in caplog.text


async def checked_by_a_capability(ctx, effect):
    async def check(_, *, handler):
        return await handler()

    await pydantic_agent(effect, None, Hooks(run=check)).run(ctx.message)


async def checked_in_a_wrapper(ctx, effect):
    class Check(AbstractCapability):
        async def wrap_run(self, ctx, *, handler):
            return await handler()

    await pydantic_agent(effect, None, Check().prefix_tools("check")).run(ctx.message)


async def checked_by_a_node(ctx, effect):
    builder = StateGraph(MessagesState).add_node("agent", LangGraphSupport(effect).agent())
    builder.add_node("check", lambda _: None).add_edge(START, "agent").add_edge(START, "check")
    await builder.compile(checkpointer=ConversationSaver()).ainvoke({"messages": [ctx.message]}, thread())


@pytest.mark.parametrize("run", [*FRAMEWORKS, checked_by_a_capability, checked_in_a_wrapper, checked_by_a_node])
def test_a_message_is_withheld_if_its_check_runs_beside_the_model(converse, run):
    async def agent(ctx):
        if run in FRAMEWORKS:
            ctx.withhold_message()
        await run(ctx, failing)

    chat = converse(agent, interrupt=False)
    chat.send(script(orders("look", "unchecked"), orders("pay", "b"))).cancel()
    chat.ask("Bye.")
    assert chat.history()[0]["calls"] == [{"tool": "look", "arguments": "{}", "output": WITHHELD}]
    assert "unchecked" not in json.dumps(chat.history())

"""The adapters take steered messages. Unless a test says otherwise, the lease is lost after every checkpoint."""

import asyncio
import contextlib
import dataclasses
import json
from typing import Annotated, TypedDict

import agents
import amas
import pytest
from amas.adapters import langgraph as langgraph_adapter
from amas.adapters.langgraph import ConversationSaver
from amas.adapters.openai_agents import ConversationSession
from amas.adapters.pydantic_ai import Durability
from amas.testing._transport import MemoryTransport
from langchain.agents import create_agent
from langchain.agents.middleware import PIIMiddleware
from langchain_core.messages import AIMessage
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.graph.message import add_messages
from memory_agents import LOOK, LOOK_AND_PAY, last_prompt, thread
from scripted import orders, script
from steering_agents import (
    ALL_FORMS,
    FRAMEWORKS,
    langgraph_agent,
    tagged,
    with_openai,
    with_openai_stream,
    with_pydantic,
)
from support_agents import OpenAISupport

LOOKED = [("look", {"order": "a"}), "<a>"]
PAID = [("pay", {"order": "b"}), "<b>"]
LOOK_AT_BAD = script(orders("look", "bad"))


def failing_once():
    failures = [amas.NonRetryableError("the shop is down")]

    def effect(order):
        if order == "bad" and failures:
            raise failures.pop()
        return tagged(order)

    return effect


def held(run, *arguments, **options):
    """The first turn waits before its run, so that the test can steer the first model turn."""

    async def agent(ctx):
        if ctx.turn == 1:
            await ctx.areceive("go")
        return await run(ctx, *arguments, **options)

    return agent


def steer(chat, value):
    return chat.send(value, if_busy="steer")


def occurrences(text, value):
    return json.dumps(value).count(json.dumps(text)[1:-1])


@pytest.mark.parametrize("run", ALL_FORMS)
def test_a_message_reaches_the_next_model_turn_and_the_memory_once(converse, model, run):
    chat = converse(run)
    taker = chat.send(LOOK_AND_PAY)
    steered = [steer(chat, "Hurry."), steer(chat, {"seat": "14C"})]
    taker.approve()
    reply = taker.result()
    prompt = [LOOK_AND_PAY, *LOOKED, *PAID, "Hurry.", '{"seat": "14C"}']
    assert (last_prompt(model), len(model.requests)) == (prompt, 3)
    assert [each.taken_by for each in steered] == [taker.id] * 2
    chat.ask("Thanks.")
    assert last_prompt(model) == [*prompt, reply, "Thanks."]


@pytest.mark.parametrize("run", ALL_FORMS)
def test_the_first_model_turn_takes_messages_too(converse, model, run):
    chat = converse(held(run))
    taker = chat.send("Hello.")
    steered = steer(chat, LOOK)
    taker.send("go", True)
    assert (taker.result(), steered.taken_by) == ("<a>", taker.id)
    chat.ask("Thanks.")
    assert last_prompt(model) == ["Hello.", LOOK, *LOOKED, "<a>", "Thanks."]


@pytest.mark.parametrize("is_first", [False, True])
@pytest.mark.parametrize("run", ALL_FORMS)
def test_the_note_about_a_failed_taker_lacks_the_message_that_becomes_a_turn(converse, model, run, is_first):
    chat = converse(held(run, failing_once()), interrupt=False)
    taker = chat.send("Hello." if is_first else LOOK_AND_PAY)
    if not is_first:
        taker.send("go", True)
    message = script(orders("look", "c"), orders("look", "bad"))
    steered = steer(chat, message)
    taker.send("go", True) if is_first else taker.approve()
    assert (taker.status, steered.result(), steered.taken_by) == ("failed", "<bad> <c>", None)
    prompt = last_prompt(model)
    assert prompt[0] == ("Hello." if is_first else LOOK_AND_PAY)
    assert occurrences(message, prompt) == 1


@pytest.mark.parametrize("run", ALL_FORMS)
def test_the_next_run_gets_what_a_failed_run_has_taken(converse, model, run):
    effect = failing_once()

    async def twice(ctx):
        try:
            return await run(ctx, effect)
        except Exception:
            return await run(ctx, effect)

    chat = converse(held(twice))
    taker = chat.send("Hello.")
    steered = steer(chat, LOOK_AT_BAD)
    taker.send("go", True)
    assert (taker.result(), steered.taken_by) == ("<bad>", taker.id)
    chat.ask("Thanks.")
    assert occurrences(LOOK_AT_BAD, last_prompt(model)) == 1


@pytest.mark.parametrize("run", FRAMEWORKS)
def test_a_run_that_is_cancelled_while_it_takes_a_message_puts_it_back(converse, monkeypatch, run):
    cancellations = []
    take = MemoryTransport._new_messages

    def cancel_and_take(*arguments):
        while cancellations:
            cancellations.pop()()
        return take(*arguments)

    async def agent(ctx):
        running = asyncio.create_task(run(ctx))
        cancellations.append(lambda: running.get_loop().call_soon_threadsafe(running.cancel))
        with contextlib.suppress(asyncio.CancelledError):
            await running
        return await ctx.anew_messages()

    monkeypatch.setattr(MemoryTransport, "_new_messages", cancel_and_take)
    chat = converse(held(agent), interrupt=False)
    taker = chat.send("Hello.")
    steer(chat, "Hurry.")
    taker.send("go", True)
    assert taker.result() == ["Hurry."]


@pytest.mark.parametrize("run", ALL_FORMS)
def test_messages_between_parallel_tools_wait_for_all_their_results(converse, model, run):
    chat = converse(run)
    taker = chat.send(script(orders("look", "a", "c") + orders("pay", "b")))
    steered = steer(chat, "Hurry.")
    taker.approve()
    taker.result()
    *results, last = last_prompt(model)[-4:]
    assert (sorted(results), last, steered.taken_by) == (["<a>", "<b>", "<c>"], "Hurry.", taker.id)


@pytest.mark.parametrize("reads", [False, True])
def test_an_agent_that_catches_the_error_can_read_the_messages_or_is_warned(converse, caplog, reads):
    effect = failing_once()

    async def apologise(ctx):
        try:
            return await with_pydantic(ctx, effect)
        except amas.NonRetryableError:
            return await ctx.anew_messages() if reads else []

    chat = converse(held(apologise))
    taker = chat.send("Hello.")
    steered = steer(chat, LOOK_AT_BAD)
    taker.send("go", True)
    assert taker.result() == [LOOK_AT_BAD] * reads
    assert (steered.id in caplog.text) != reads


@pytest.mark.parametrize("run", FRAMEWORKS)
def test_a_sub_agent_takes_no_message(converse, model, run):
    chat = converse(run)
    taker = chat.send(script([("delegate", {"input": script(orders("pay", "b"))})]))
    steered = steer(chat, "Hurry.")
    taker.approve()
    taker.result()
    assert [occurrences("Hurry.", request.body) for request in model.requests] == [0, 0, 0, 1]
    assert steered.taken_by == taker.id


@pytest.mark.parametrize("run", FRAMEWORKS)
def test_without_the_option_nothing_is_taken_or_stored(converse, run):
    async def agent(ctx):
        return await run(ctx, steering=False)

    chat = converse(agent, interrupt=False)
    first = chat.send(LOOK_AND_PAY)
    steered = steer(chat, LOOK)
    first.approve()
    assert (first.result(), steered.result(), steered.taken_by) == ("<a> <b>", "<a>", None)
    assert "new_messages" not in first._task.calls


@pytest.mark.parametrize("run", ALL_FORMS)
def test_a_turn_that_began_without_the_option_continues_with_it(converse, model, run):
    options = {"steering": False}

    async def agent(ctx):
        return await run(ctx, **options)

    chat = converse(agent)
    taker = chat.send(LOOK_AND_PAY)
    steered = steer(chat, "Hurry.")
    options["steering"] = True
    taker.approve()
    taker.result()
    assert (last_prompt(model), len(model.requests)) == ([LOOK_AND_PAY, *LOOKED, *PAID, "Hurry."], 3)
    assert steered.taken_by == taker.id


@pytest.mark.parametrize("run", FRAMEWORKS)
def test_a_rejection_that_a_tool_does_not_catch_is_the_reason_of_the_failure(converse, run):
    async def confirm(order):
        await amas.current().aapproval("confirm")

    async def agent(ctx):
        return await run(ctx, confirm)

    turn = converse(agent).send(LOOK)
    turn.reject()
    with pytest.raises(amas.TaskFailed) as failure:
        turn.result()
    assert failure.value.task["error_details"]["reason"] == "rejected"


@pytest.mark.parametrize("run", [with_openai, with_openai_stream])
def test_input_guardrails_check_the_messages(converse, model, run):
    @agents.input_guardrail(run_in_parallel=False)
    def no_secret(context, agent, given):
        return agents.GuardrailFunctionOutput(None, tripwire_triggered="secret" in json.dumps(given))

    async def agent(ctx):
        try:
            return await run(ctx, input_guardrails=[no_secret])
        except agents.InputGuardrailTripwireTriggered:
            return "Refused."

    chat = converse(held(agent))
    first = chat.send("Hello.")
    steer(chat, "Are you there?")
    first.send("go", True)
    for message, is_refused in ("Hurry.", False), ("A secret.", True):
        taker = chat.send(script(orders("pay", "b")))
        steer(chat, message)
        taker.approve()
        assert (taker.result() == "Refused.") == is_refused
    chat.ask("Thanks.")
    assert last_prompt(model)[:3] == ["Hello.", "Are you there?", first.result()]
    assert occurrences("Hurry.", last_prompt(model)) == 1
    assert not any(occurrences("secret", request.body) for request in model.requests)


def test_the_agent_after_a_handoff_gets_the_messages(converse, model):
    async def agent(ctx):
        async def wait(_):
            await ctx.areceive("go")

        billing = OpenAISupport(tagged, name="Billing").agent()
        return await with_openai(ctx, handoffs=[agents.handoff(billing, on_handoff=wait)])

    chat = converse(agent)
    taker = chat.send(script([("transfer_to_billing", {})]))
    steer(chat, LOOK)
    taker.send("go", True)
    assert taker.result() == "<a>"
    assert occurrences(LOOK, last_prompt(model)) == occurrences(LOOK, chat.history()) == 1


def test_middleware_masks_the_messages(converse, model):
    async def masking(ctx):
        saver = ConversationSaver(steering=True)
        graph = create_agent(langgraph_adapter.gateway_model(), middleware=[PIIMiddleware("email")], checkpointer=saver)
        await graph.ainvoke({"messages": [ctx.message]}, thread())

    chat = converse(held(masking))
    taker = chat.send("Hello.")
    steer(chat, "Write to ada@example.com")
    taker.send("go", True)
    taker.result()
    assert last_prompt(model) == ["Hello.", "Write to [REDACTED_EMAIL]"]
    assert occurrences("ada@", chat.history()) == 0


def test_a_resumed_graph_has_each_message_once(converse, model):
    effect = failing_once()

    async def resuming(ctx):
        graph = langgraph_agent(effect, True)
        try:
            await graph.ainvoke({"messages": [ctx.message]}, thread())
        except amas.NonRetryableError:
            await graph.ainvoke(None, thread())
        return await ctx.anew_messages()

    chat = converse(held(resuming))
    taker = chat.send("Hello.")
    steer(chat, LOOK_AT_BAD)
    taker.send("go", True)
    assert taker.result() == []
    assert last_prompt(model) == ["Hello.", LOOK_AT_BAD, ("look", {"order": "bad"}), "<bad>"]


@dataclasses.dataclass
class ClassState:
    messages: Annotated[list, add_messages]


class PlainState(TypedDict):
    messages: list


def echo_graph(state, steering):
    def echo(given):
        messages = given["messages"] if isinstance(given, dict) else given.messages
        return {"messages": [AIMessage(" ".join(message.text for message in messages))]}

    builder = StateGraph(state).add_node("echo", echo).add_edge(START, "echo")
    return builder.compile(checkpointer=ConversationSaver(steering=steering))


@pytest.mark.parametrize("state", [MessagesState, ClassState])
def test_a_graph_of_ones_own_names_its_node(converse, state):
    def agent(ctx):
        ctx.receive("go")
        [update] = echo_graph(state, "echo").stream({"messages": [ctx.message]}, thread(), stream_mode="updates")
        return [message.text for message in update["echo"]["messages"]]

    chat = converse(agent)
    taker = chat.send("a")
    steer(chat, "b")
    taker.send("go", True)
    assert taker.result() == ["b", "a b"]


@pytest.mark.parametrize(
    "state, steering, problem", [(MessagesState, True, "has no node 'model'"), (PlainState, "echo", "with a reducer")]
)
def test_a_graph_that_cannot_be_steered_is_refused(converse, state, steering, problem):
    chat = converse(lambda ctx: echo_graph(state, steering).invoke({"messages": []}, thread()))
    with pytest.raises(amas.TaskFailed, match=problem):
        chat.ask("a")


def test_invalid_options_are_refused():
    with pytest.raises(ValueError, match="needs memory=True"):
        Durability(steering=True)
    with pytest.raises(TypeError, match="True or False"):
        ConversationSession(steering="yes")
    with pytest.raises(TypeError, match="the name of a node"):
        ConversationSaver(steering=1)

"""A backtest takes steered messages and other conversations from its record."""

import pytest
from memory_agents import LOOK_AND_PAY
from steering_agents import FRAMEWORKS
from support import awaited_approval


def test_state_send_and_ask_touch_no_conversation(recorded, client):
    def remember(ctx):
        ctx.state["last"] = ctx.message
        return ctx.turn

    def code(ctx):
        other = ctx.conversation(memory.name, "notes")
        other.send("changed" if ctx.prompt == "Another message." else "one")
        number = other.ask("two")
        state = ctx.conversation(memory.name, "other" if ctx.prompt == "Another key." else "notes").state()
        return [number, state, ctx.customer, ctx.message_context]

    memory = recorded(remember, conversation=True)
    agent = recorded(code, conversation=True, conversation_agents=[memory.name])
    turn = agent.finish(client.conversation(agent.name, "key", customer="42").send("go", context="page"))
    assert turn.data == [2, {"last": "two"}, "42", "page"]
    notes = client.conversation(memory.name, "notes")
    notes.ask("later")
    agent.check_unchanged(turn)
    agent.add_version("v2")
    assert agent.backtest(turn, version="v2").outcome == "same"
    for prompt in "Another message.", "Another key.":
        assert agent.backtest(turn, prompt=prompt).outcome == "diverged"
    assert len(notes.turns()) == 3


@pytest.mark.parametrize("run", FRAMEWORKS)
@pytest.mark.parametrize("had_steering", [False, True])
def test_a_run_with_steering_gets_the_recorded_messages_or_none(recorded, cluster, client, run, had_steering):
    agent = recorded(lambda ctx: run(ctx, steering=had_steering), conversation=True)
    chat = client.conversation(agent.name, "key")
    turn = chat.send(LOOK_AND_PAY)
    awaited_approval(cluster, turn.id)
    steered = chat.send("Hurry.", if_busy="steer")
    agent.finish(turn)
    assert agent.finish(steered).taken_by == (turn.id if had_steering else None)
    agent.code = run
    agent.check_unchanged(turn)

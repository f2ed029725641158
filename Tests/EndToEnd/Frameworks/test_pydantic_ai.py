"""The PydanticAI adapter, beyond that framework's conformance suite."""

import asyncio
from dataclasses import dataclass, field

import amas
import pytest
from amas.adapters.pydantic_ai import Durability, gateway_model
from pydantic_ai import Agent, FunctionToolset, RunContext, Tool
from pydantic_ai.models.test import TestModel
from pydantic_ai.toolsets import AbstractToolset
from scripted import orders, script
from support import fail_once


@dataclass
class Cart:
    orders: list[str] = field(default_factory=list)


@pytest.fixture
def look(effects):
    def look(order: str) -> str:
        return effects.record(order)

    return look


def durable(*tools, **options):
    return Agent(gateway_model(), tools=tools, capabilities=[Durability()], **options)


@pytest.mark.parametrize("mode", ["run", "run_sync", "run_stream", "run_stream_events"])
def test_every_entry_point_replays_turns_tools_and_deps(start, model, effects, mode):
    def add(ctx: RunContext[Cart], order: str) -> str:
        ctx.deps.orders.append(order)
        return effects.record(order)

    agent = durable(add, deps_type=Cart)
    prompt = script(orders("add", "A"), orders("add", "A"))
    # run_stream would take the text beside a tool call for the output.
    model.narrates = False

    async def run(cart):
        if mode == "run":
            return (await agent.run(prompt, deps=cart)).output
        if mode == "run_stream":
            async with agent.run_stream(prompt, deps=cart) as result:
                return "".join([text async for text in result.stream_text(delta=True)])
        async with agent.run_stream_events(prompt, deps=cart) as events:
            return [event async for event in events][-1].result.output

    def function(ctx):
        cart = Cart()
        return agent.run_sync(prompt, deps=cart).output if mode == "run_sync" else asyncio.run(run(cart)), cart.orders

    assert start(function).result() == ["<A> <A>", ["A", "A"]]
    assert (effects.names, len(model.requests)) == (["A", "A"], 3)


def test_equal_parallel_runs_keep_their_own_responses(start, model):
    agent = durable()
    seen = []

    async def function(ctx):
        seen.append([result.output for result in await asyncio.gather(*(agent.run("Sample.") for _ in range(4)))])
        fail_once(ctx)

    start(function, interrupt=False).result()
    assert seen[0] == seen[1]
    assert len(set(seen[0])) == len(model.requests) == 4


def test_a_sub_agent_continues_after_an_approval_and_a_rejection(start, model, effects, look):
    inner = durable(look, Tool(look, name="pay", requires_approval=True))

    async def delegate() -> str:
        return (await inner.run(script(orders("look", "A") + orders("pay", "B", "C")))).output

    async def function(ctx):
        return (await durable(delegate, look).run(script([("delegate", {}), *orders("look", "D")]))).output

    run = start(function, interrupt=False)
    assert run.approval.details == {"tool": "pay", "arguments": {"order": "B"}}
    run.approve()
    run.reject(reason="too much")
    assert run.result() == "<A> <B> The call was rejected: too much <D>"
    assert (effects.names, len(model.requests)) == (["A", "B", "D"], 4)


def test_a_failed_tool_runs_again_with_its_key(start, model, effects):
    def flaky(order: str) -> str:
        result = effects.record(order)
        if len(effects) == 1:
            raise ConnectionError
        return result

    assert start(lambda ctx: durable(flaky).run_sync(script(orders("flaky", "A"))).output).result() == "<A>"
    assert (effects, len(model.requests)) == ([effects[0]] * 2, 2)


class OwnToolset(AbstractToolset):
    id = "own"

    async def get_tools(self, ctx):
        return {}

    async def call_tool(self, *_):
        raise AssertionError


def test_what_is_not_durable_is_refused(start, effects, look):
    prompt = script(orders("look", "A"))

    async def delegate() -> str:
        return (await Agent(gateway_model(), tools=[look]).run(prompt)).output

    for function, message in [
        (lambda ctx: durable(delegate).run(script([("delegate", {})])), "sub-agent are not durable"),
        (lambda ctx: delegate(), "agent's tools are not durable"),
        (lambda ctx: durable(toolsets=[OwnToolset()]).run(prompt), "OwnToolset are not durable"),
        (lambda ctx: durable().run(prompt, toolsets=[FunctionToolset([look])]), "UserError.*FunctionToolset"),
    ]:
        with pytest.raises(amas.TaskFailed, match=message):
            start(function, interrupt=False).result()
    assert not effects


def test_the_agent_still_runs_outside_of_a_worker():
    agent = Agent(TestModel(custom_output_text="plain"), capabilities=[Durability()])
    assert asyncio.run(agent.run("Hello.")).output == "plain"

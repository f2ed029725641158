"""The adapter of the OpenAI Agents SDK."""

import asyncio
import uuid
from dataclasses import dataclass

import agents
import amas
import openai
import pytest
from agents import Agent, RunContextWrapper, Runner, function_tool
from agents.mcp import MCPServer
from amas.adapters.openai_agents import install
from mcp.types import CallToolResult, TextContent, Tool
from scripted import orders, script
from support import fail_once

install()


@dataclass
class Receipt:
    text: str


@pytest.fixture
def create(model):
    """Agents with a provider of their own. The example uses the cluster's."""
    client = openai.AsyncOpenAI(base_url=f"{model.url}/v1", api_key="made-up")
    return lambda name="Clerk", **options: Agent(name, model=agents.OpenAIChatCompletionsModel("m", client), **options)


@pytest.fixture
def tool(effects):
    def look(order: str) -> str:
        return effects.record(order)

    return lambda name, **options: function_tool(look, name_override=name, **options)


@pytest.fixture(params=["run", "run_streamed"])
def output_of(request):
    async def run(*args, **options):
        if request.param == "run":
            return (await Runner.run(*args, **options)).final_output
        result = Runner.run_streamed(*args, **options)
        events = [event.data async for event in result.stream_events() if event.type == "raw_response_event"]
        text = "".join(event.delta for event in events if event.type == "response.output_text.delta")
        assert text.endswith(result.final_output)
        return result.final_output

    return run


class Shop(MCPServer):
    name = "shop"
    connect = cleanup = list_prompts = get_prompt = None

    def __init__(self, effects):
        super().__init__(require_approval="always")
        self.effects = effects

    async def list_tools(self, *_):
        return [Tool(name="ship", input_schema={"type": "object", "properties": {"order": {"type": "string"}}})]

    async def call_tool(self, tool_name, arguments, meta=None):
        return CallToolResult(content=[TextContent(type="text", text=self.effects.record(arguments["order"]))])


def test_handoffs_sub_agents_and_mcp_tools_replay_although_the_prompt_changes(
    start, model, effects, create, tool, output_of
):
    def note(wrapper: RunContextWrapper[dict]):
        wrapper.context["noted"] = effects.record("handoff")

    helper = create("Helper", tools=[tool("look")]).as_tool("help", "Helps.")
    second = create("Second", tools=[helper], mcp_servers=[Shop(effects)], instructions=lambda _, __: str(uuid.uuid4()))
    first = create(handoffs=[agents.handoff(second, on_handoff=note)])
    inner = script(orders("look", "A"), orders("look", "A"))
    prompt = script([("transfer_to_second", {})], [("help", {"input": inner})], orders("ship", "B"))

    async def function(ctx):
        state = {}
        return await output_of(first, prompt, context=state), state

    run = start(function)
    run.approve()
    assert run.result() == ['<A> <A> <B> {"assistant": "Second"}', {"noted": "<handoff>"}]
    assert (effects.names, len(model.requests)) == (["A", "A", "B", "handoff"], 7)


def test_parallel_tools_run_once_beside_an_approval_and_a_rejection(start, model, effects, create, tool, output_of):
    agent = create(tools=[tool("look"), tool("pay", needs_approval=True)])
    prompt = script(orders("look", "A", "A") + orders("pay", "B", "C") + orders("look", "D"))
    run = start(lambda ctx: output_of(agent, prompt), interrupt=False)
    assert run.approval.details == {"tool": "pay", "arguments": {"order": "B"}}
    run.approve()
    run.reject(reason="too much")
    assert run.result() == "<A> <A> <B> <D> The call was rejected: too much"
    assert (effects.names, len(model.requests)) == (["A", "A", "B", "D"], 2)


def test_equal_parallel_runs_keep_their_own_responses(start, model, create, output_of):
    seen = []

    async def function(ctx):
        seen.append(await asyncio.gather(*(output_of(create(), "Sample.") for _ in range(4))))
        fail_once(ctx)

    start(function, interrupt=False).result()
    assert seen[0] == seen[1]
    assert len(set(seen[0])) == len(model.requests) == 4


def test_retry_later_is_not_passed_to_the_model(start, model, effects, create):
    @function_tool
    def flaky(order: str) -> Receipt:
        receipt = Receipt(effects.record(order))
        if len(effects) == 1:
            raise amas.RetryLater("busy", 1)
        return receipt

    run = start(lambda ctx: Runner.run_sync(create(tools=[flaky]), script(orders("flaky", "A"))).final_output)
    assert run.result() == "Receipt(text='<A>')"
    assert (effects, len(model.requests)) == ([effects[0]] * 2, 2)


@pytest.mark.parametrize("is_in_memory", [True, False])
def test_a_session_gets_each_message_once(start, model, create, tmp_path, is_in_memory):
    async def function(ctx):
        session = agents.SQLiteSession("chat", ":memory:" if is_in_memory else tmp_path / "session")
        for text in "One.", "Two.":
            await Runner.run(create(), text, session=session)
        return len(await session.get_items())

    assert start(function).result() == 4
    assert [len(request.body["messages"]) for request in model.requests] == [1, 3]


def test_what_is_not_durable_is_refused(start, model, create):
    async def choose(*_):
        return create()

    shell = create(tools=[agents.LocalShellTool(lambda _: "")])
    for agent in shell, create(handoffs=[agents.Handoff("any", "", {}, choose, "Any")]):
        assert "not durable" in start(lambda ctx, agent=agent: Runner.run(agent, "Hello.")).error
    assert not model.requests


def test_the_agent_still_runs_outside_of_a_worker(create, output_of):
    assert asyncio.run(output_of(create(), "Hello.")) == "Sample 1."

"""Replays of agents in LangGraph, PydanticAI and the OpenAI Agents SDK, with scripted models."""

import asyncio
import time
from dataclasses import dataclass

import agents
import amas
import pydantic_ai
import pytest
from langchain_core.messages import AIMessage
from langgraph.graph import END, START, MessagesState, StateGraph
from langgraph.types import Send
from openai.types.responses import ResponseFunctionToolCall, ResponseOutputItem, ResponseOutputMessage
from pydantic_ai.messages import ModelResponse, TextPart, ToolCallPart
from pydantic_ai.models.function import FunctionModel
from support import fail_once

ORDERS = "abc"


def pydantic_agent(tool, calls):
    async def respond(messages, _):
        parts = [ToolCallPart(tool.__name__, arguments, str(number)) for number, arguments in enumerate(calls)]
        return ModelResponse(parts=parts if len(messages) == 1 else [TextPart(str(messages[-1].parts[0].content))])

    return pydantic_ai.Agent(FunctionModel(respond), tools=[tool])


def arrive_in_another_order(ctx, order):
    time.sleep(0.05 * ((ORDERS.index(order) + ctx.attempt) % len(ORDERS)))


@dataclass
class Customer:
    name: str


def test_sync_tools_of_parallel_runs_get_their_own_values(run_in_memory):
    async def agent(ctx):
        def balance(run: pydantic_ai.RunContext[Customer]):
            arrive_in_another_order(ctx, run.deps.name)
            return ctx.step("balance", lambda: f"{run.deps.name}{ctx.attempt}")

        helper = pydantic_agent(balance, [{}])
        results = await asyncio.gather(*(helper.run("Balance?", deps=Customer(name)) for name in ORDERS))
        fail_once(ctx)
        return [result.output for result in results]

    assert run_in_memory(agent).data == ["a1", "b1", "c1"]


def test_parallel_sync_tools_request_each_approval_once(run_in_memory):
    async def agent(ctx):
        def pay(order: str):
            arrive_in_another_order(ctx, order)
            ctx.request_approval("pay", "Pay", {"order": order})

        await pydantic_agent(pay, [{"order": order} for order in ORDERS]).run("Pay.")

    task = run_in_memory(agent)
    assert (task.error, task.claims) == (None, len(ORDERS) + 1)


class ScriptedModel(agents.Model):
    """Calls its first tool once for each order. Each turn is a checkpoint."""

    def __init__(self, ctx):
        self.ctx = ctx

    def stream_response(self):
        raise NotImplementedError

    async def get_response(self, **request):
        async def turn() -> list[ResponseOutputItem]:
            if len(request["input"]) > 1:
                text = {"type": "output_text", "annotations": [], "text": f"attempt {self.ctx.attempt}"}
                fields = {"id": "m", "type": "message", "role": "assistant", "status": "completed"}
                return [ResponseOutputMessage(content=[text], **fields)]
            call = {"type": "function_call", "name": request["tools"][0].name}
            return [ResponseFunctionToolCall(call_id=o, arguments=f'{{"input":"{o}"}}', **call) for o in ORDERS]

        return agents.ModelResponse(await self.ctx.astep("turn", turn), agents.Usage(), response_id=None)


async def in_the_agents_sdk(ctx, tool):
    tools = [agents.function_tool(tool, failure_error_function=None)]
    await agents.Runner.run(agents.Agent("Helper", model=ScriptedModel(ctx), tools=tools), "Go.")


async def in_pydantic_ai(ctx, tool):
    await pydantic_agent(tool, [{"input": order} for order in ORDERS]).run("Go.")


async def in_langgraph(ctx, tool):
    graph = StateGraph(MessagesState).add_node("tool", tool)
    graph.add_conditional_edges(START, lambda _: [Send("tool", order) for order in ORDERS])
    await graph.compile().ainvoke({"messages": []})


async def in_a_task_group(ctx, tool):
    async with asyncio.TaskGroup() as group:
        for order in ORDERS:
            group.create_task(tool(order))


IN_PARALLEL = [in_the_agents_sdk, in_pydantic_ai, in_langgraph, in_a_task_group]


@pytest.mark.parametrize("run_tools", IN_PARALLEL)
def test_a_failing_tool_does_not_repeat_the_effects_of_the_others(run_in_memory, run_tools):
    sent = []

    async def agent(ctx):
        async def send(order):
            if order == "b" and ctx.attempt == 1:
                while len(sent) < 2:
                    await asyncio.sleep(0.01)
                raise ConnectionError
            sent.append(order)
            await asyncio.sleep(0.4)

        async def mail(input: str):
            await ctx.astep("mail", send, input)

        await run_tools(ctx, mail)

    assert (run_in_memory(agent).error, sorted(sent)) == (None, list(ORDERS))


@pytest.mark.parametrize("run_tools", IN_PARALLEL)
def test_a_tool_can_forbid_a_retry(run_in_memory, run_tools):
    async def refuse(input: str):
        raise amas.NonRetryableError("no such order")

    task = run_in_memory(lambda ctx: run_tools(ctx, refuse))
    assert (task.claims, task.error.startswith("no such order")) == (1, True)


def test_an_agent_as_a_tool_replays(run_in_memory):
    async def look_up(input: str):
        return input

    async def agent(ctx):
        inner = agents.Agent("Inner", model=ScriptedModel(ctx), tools=[agents.function_tool(look_up)])
        outer = agents.Agent("Outer", model=ScriptedModel(ctx), tools=[inner.as_tool("inner", "Looks up.")])
        result = await agents.Runner.run(outer, "Go.")
        fail_once(ctx)
        return result.final_output

    assert run_in_memory(agent).data == "attempt 1"


@pytest.mark.parametrize("is_captured", [False, True])
def test_a_langgraph_loop_replays_with_its_state_and_config(run_in_memory, is_captured):
    def agent(ctx):
        def reply(*_):
            return str(ctx.attempt)

        def node(state, config):
            last = state["messages"][-1]
            if is_captured:
                text = ctx.step("reply", lambda: reply(state, last, config))
            else:
                text = ctx.step("reply", reply, state, last, config)
            return {"messages": [AIMessage(text)]}

        graph = StateGraph(MessagesState).add_node(node).add_edge(START, "node")
        graph.add_conditional_edges("node", lambda state: END if len(state["messages"]) > 3 else "node")
        messages = graph.compile().invoke({"messages": [("user", "Go.")]})["messages"]
        fail_once(ctx)
        return [message.content for message in messages]

    assert run_in_memory(agent).data == ["Go.", "1", "1", "1"]

"""An agent with memory in each framework."""

import json

import agents
import pydantic_ai
from amas.adapters.langgraph import ConversationSaver
from amas.adapters.openai_agents import ConversationSession
from amas.adapters.pydantic_ai import Durability, gateway_model
from langgraph.graph import START, StateGraph
from scripted import orders, script, text_of
from support_agents import LangGraphSupport, OpenAISupport, Support


def thread(name="main"):
    return {"configurable": {"thread_id": name}}


def pydantic_agent(effect, limit, *capabilities, prompt="Be brief."):
    act = Support(effect).act
    tools = [pydantic_ai.Tool(act, name=name, requires_approval=name == "pay") for name in ("look", "pay")]
    durability = Durability(memory=True, memory_limit=limit)
    return pydantic_ai.Agent(
        gateway_model(), system_prompt=prompt, tools=tools, capabilities=[*capabilities, durability]
    )


async def with_pydantic(ctx, effect, limit=None):
    return (await pydantic_agent(effect, limit).run(ctx.message)).output


async def with_pydantic_stream(ctx, effect):
    async with pydantic_agent(effect, None).run_stream(ctx.message) as result:
        return await result.get_output()


async def with_openai(ctx, effect, limit=None):
    session = ConversationSession(limit=limit)
    return (await agents.Runner.run(OpenAISupport(effect).agent(), ctx.message, session=session)).final_output


async def with_openai_stream(ctx, effect):
    result = agents.Runner.run_streamed(OpenAISupport(effect).agent(), ctx.message, session=ConversationSession())
    async for _ in result.stream_events():
        pass
    return result.final_output


async def with_langgraph(ctx, effect):
    graph = LangGraphSupport(effect).agent()
    graph.checkpointer = ConversationSaver()
    return (await graph.ainvoke({"messages": [ctx.message]}, thread()))["messages"][-1].text


FRAMEWORKS = [with_pydantic, with_openai, with_langgraph]
LOOK = script(orders("look", "a"))
LOOK_AND_PAY = script(orders("look", "a"), orders("pay", "b"))


def last_prompt(model, containing=""):
    """The text of each message, or its tool call. `containing` skips a cancelled request that has arrived late."""

    def describe(message):
        for call in message.get("tool_calls") or ():
            return call["function"]["name"], json.loads(call["function"]["arguments"])
        return text_of(message)

    request = next(request for request in reversed(model.requests) if containing in json.dumps(request.body))
    return [describe(message) for message in request.body["messages"]]


def system_prompt(run):
    return ["Be brief."] if run in (with_pydantic, with_pydantic_stream) else []


def graph_of(state, node):
    builder = StateGraph(state).add_node("node", node).add_edge(START, "node")
    return builder.compile(checkpointer=ConversationSaver())

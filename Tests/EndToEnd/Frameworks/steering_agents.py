"""An agent with memory and steering in each framework."""

import agents
import pydantic_ai
from amas.adapters.langgraph import ConversationSaver
from amas.adapters.openai_agents import ConversationSession
from amas.adapters.pydantic_ai import Durability, gateway_model
from memory_agents import thread
from support_agents import LangGraphSupport, OpenAISupport, Support


def tagged(order):
    return f"<{order}>"


def pydantic_agent(effect, steering):
    async def delegate(input: str) -> str:
        return (await agent.run(input)).output

    tools = [
        pydantic_ai.Tool(Support(effect).act, name=name, requires_approval=name == "pay") for name in ("look", "pay")
    ]
    durability = Durability(memory=True, steering=steering)
    agent = pydantic_ai.Agent(gateway_model(), tools=[*tools, delegate], capabilities=[durability])
    return agent


async def with_pydantic(ctx, effect=tagged, steering=True):
    return (await pydantic_agent(effect, steering).run(ctx.message)).output


async def with_pydantic_stream(ctx, effect=tagged, steering=True):
    async with pydantic_agent(effect, steering).run_stream(ctx.message) as result:
        return await result.get_output()


async def with_openai(ctx, effect=tagged, steering=True, **options):
    session = ConversationSession(steering=steering)
    return (await agents.Runner.run(OpenAISupport(effect).agent(**options), ctx.message, session=session)).final_output


async def with_openai_stream(ctx, effect=tagged, steering=True, **options):
    session = ConversationSession(steering=steering)
    result = agents.Runner.run_streamed(OpenAISupport(effect).agent(**options), ctx.message, session=session)
    async for _ in result.stream_events():
        pass
    return result.final_output


def langgraph_agent(effect, steering):
    graph = LangGraphSupport(effect).agent()
    graph.checkpointer = ConversationSaver(steering=steering)
    return graph


async def with_langgraph(ctx, effect=tagged, steering=True):
    return (await langgraph_agent(effect, steering).ainvoke({"messages": [ctx.message]}, thread()))["messages"][-1].text


FRAMEWORKS = [with_pydantic, with_openai, with_langgraph]
ALL_FORMS = [*FRAMEWORKS, with_pydantic_stream, with_openai_stream]

"""The same support agent in each framework. It follows the script in its prompt."""

import asyncio
import contextlib
from dataclasses import dataclass, field

import agents
import amas
import openai
import pydantic_ai
from amas.adapters import langgraph as langgraph_adapter
from amas.adapters import openai_agents as openai_adapter
from amas.adapters import pydantic_ai as pydantic_adapter
from amas.adapters._gateway import http_clients
from langchain.agents import create_agent
from langchain.agents.middleware import HumanInTheLoopMiddleware
from langchain_core.callbacks import UsageMetadataCallbackHandler
from langchain_core.tools import StructuredTool


@dataclass
class Support:
    """`effect` gets the argument of each call of `tools` and `guarded`. The tool `delegate` runs a sub-agent."""

    effect: object
    name: str = "Support"
    tools: tuple = ("look",)
    # These need approval.
    guarded: tuple = ("pay",)
    context: object = None
    history: list = field(default_factory=list)
    tokens: int = 0

    async def act(self, order: str):
        """Acts on an order."""
        result = self.effect(order)
        return await result if asyncio.iscoroutine(result) else result


class OpenAISupport(Support):
    def agent(self, **options):
        openai_adapter.install()
        ctx = amas.current()
        client = openai.AsyncOpenAI(base_url=ctx.base_url, api_key=ctx.api_key, http_client=http_clients()[1])
        tools = [
            agents.function_tool(self.act, name_override=name, needs_approval=name in self.guarded)
            for name in self.tools + self.guarded
        ]
        helper = agents.Agent("Helper", model=agents.OpenAIChatCompletionsModel("auto", client), tools=tools)
        return helper.clone(name=self.name, tools=[*tools, helper.as_tool("delegate", "Helps.")], **options)

    async def run(self, prompt):
        items = [*self.history, {"role": "user", "content": prompt}]
        result = await self.result(items)
        self.history = result.to_input_list()
        self.tokens += result.context_wrapper.usage.total_tokens
        return result.final_output

    async def result(self, items):
        return await agents.Runner.run(self.agent(), items, context=self.context)

    async def stream(self, prompt):
        result = agents.Runner.run_streamed(self.agent(), prompt)
        async with contextlib.aclosing(result.stream_events()) as events:
            try:
                async for event in events:
                    if event.type == "raw_response_event" and event.data.type == "response.output_text.delta":
                        yield event.data.delta
            finally:
                result.cancel()


class StreamedOpenAISupport(OpenAISupport):
    async def result(self, items):
        agent = self.agent(model_settings=agents.ModelSettings(include_usage=True))
        result = agents.Runner.run_streamed(agent, items, context=self.context)
        async for _ in result.stream_events():
            pass
        return result


class PydanticSupport(Support):
    def agent(self):
        async def delegate(ctx: pydantic_ai.RunContext, input: str) -> str:
            return (await self.agent().run(input, usage=ctx.usage)).output

        tools = [
            pydantic_ai.Tool(self.act, name=name, requires_approval=name in self.guarded)
            for name in self.tools + self.guarded
        ]
        model = pydantic_adapter.gateway_model()
        return pydantic_ai.Agent(
            model, name=self.name, tools=[*tools, delegate], capabilities=[pydantic_adapter.Durability()]
        )

    async def run(self, prompt):
        result = await self.agent().run(prompt, deps=self.context, message_history=self.history)
        self.history = result.all_messages()
        self.tokens += result.usage.total_tokens
        return result.output

    async def stream(self, prompt):
        async with self.agent().run_stream_events(prompt) as events:
            async for event in events:
                if isinstance(event, pydantic_ai.PartStartEvent) and isinstance(event.part, pydantic_ai.TextPart):
                    yield event.part.content


class LangGraphSupport(Support):
    def agent(self):
        async def delegate(input: str) -> str:
            """Helps."""
            return (await self.agent().ainvoke({"messages": [input]}))["messages"][-1].text

        langgraph_adapter.install()
        functions = {"delegate": delegate, **dict.fromkeys(self.tools + self.guarded, self.act)}
        tools = [StructuredTool.from_function(coroutine=function, name=name) for name, function in functions.items()]
        middleware = [HumanInTheLoopMiddleware(dict.fromkeys(self.guarded, True))]
        return create_agent(langgraph_adapter.gateway_model(), tools, middleware=middleware, name=self.name)

    async def run(self, prompt):
        counter = UsageMetadataCallbackHandler()
        state = await self.agent().ainvoke({"messages": [*self.history, prompt]}, {"callbacks": [counter]})
        self.history = state["messages"]
        self.tokens += sum(usage["total_tokens"] for usage in counter.usage_metadata.values())
        return self.history[-1].text

    async def stream(self, prompt):
        async with contextlib.aclosing(self.agent().astream({"messages": [prompt]}, stream_mode="messages")) as chunks:
            async for message, _ in chunks:
                yield message.text


SUPPORTS = {
    "openai": OpenAISupport,
    "openai_streamed": StreamedOpenAISupport,
    "pydantic": PydanticSupport,
    "langgraph": LangGraphSupport,
}

"""An OpenAI Agents SDK agent made durable: each model turn and each tool call is a checkpoint.

After a crash the SDK runs its loop again from the start, and gets the stored turns and tool results at no cost.
Needs `pip install openai-agents`; see docs/workers.md.
"""

# mypy: disable-error-code="import-not-found, misc, untyped-decorator"

import copy
from typing import Any

import amas
from agents import Agent, FunctionTool, ModelResponse, OpenAIResponsesModel, RunConfig, Runner, Usage, function_tool
from agents.tool_context import ToolContext
from openai import AsyncOpenAI
from openai.types.responses import ResponseOutputItem


class DurableModel(OpenAIResponsesModel):
    def __init__(self, ctx: amas.Context, client: AsyncOpenAI) -> None:
        super().__init__(ctx.model, client)
        self.ctx = ctx

    async def get_response(self, *args: Any, **kwargs: Any) -> ModelResponse:
        call_model = super().get_response

        async def turn() -> list[ResponseOutputItem]:
            response = await call_model(*args, **kwargs)
            return list(response.output)

        output = await self.ctx.astep("turn", turn)
        return ModelResponse(output=output, usage=Usage(), response_id=None)


def durable(tool: FunctionTool) -> FunctionTool:
    """The tools of one turn run in parallel, so the checkpoint is named after the call's ID."""

    async def invoke(call: ToolContext[amas.Context], arguments: str) -> Any:
        return await call.context.astep(f"{tool.name} {call.tool_call_id}", tool.on_invoke_tool, call, arguments)

    wrapped = copy.copy(tool)
    wrapped.on_invoke_tool = invoke
    return wrapped


@function_tool
def order_status(order: str) -> str:
    """Looks up where an order is."""
    print(f"looking up {order}", flush=True)
    return f"Order {order} has shipped."


worker = amas.Worker("support")


@worker.agent(prompt="Answer the customer's question. Look up every order that it mentions.")
async def support(ctx: amas.Context) -> str:
    async with AsyncOpenAI(base_url=ctx.base_url, api_key=ctx.api_key) as client:
        model = DurableModel(ctx, client)
        agent = Agent(name="Support", instructions=ctx.prompt, model=model, tools=[durable(order_status)])
        # With tracing, the SDK would upload the conversation to OpenAI.
        config = RunConfig(tracing_disabled=True)
        result = await Runner.run(agent, ctx.parameters["question"], context=ctx, run_config=config)
    return str(result.final_output)


worker.run()

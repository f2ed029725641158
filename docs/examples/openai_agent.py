"""A durable OpenAI Agents SDK agent that streams its text. Needs the extra `openai-agents`; see docs/frameworks.md."""

# mypy: disable-error-code="import-not-found, untyped-decorator"

import amas
from agents import Agent, Runner, function_tool, set_tracing_disabled
from amas.adapters.openai_agents import install

install()
# With tracing, the SDK would upload the conversation to OpenAI.
set_tracing_disabled(True)


@function_tool
def order_status(order: str) -> str:
    """Looks up where an order is."""
    print(f"looking up {order}", flush=True)
    return f"Order {order} has shipped."


@function_tool(needs_approval=True)
def refund(order: str) -> str:
    """Refunds an order."""
    print(f"refunding {order} with key {amas.current().idempotency_key}", flush=True)
    return f"Order {order} is refunded."


agent = Agent(name="Support", instructions="Help the customer with their orders.", tools=[order_status, refund])
worker = amas.Worker("support", version="1", run_ahead=True)


@worker.agent(replay_model_calls=True, read_only_tools=["order_status"])
async def openai_support(ctx: amas.Context) -> str:
    result = Runner.run_streamed(agent, ctx.parameters["question"])
    async for event in result.stream_events():
        if event.type == "raw_response_event" and event.data.type == "response.output_text.delta":
            ctx.emit(event.data.delta)
    return str(result.final_output)


if __name__ == "__main__":
    worker.run()

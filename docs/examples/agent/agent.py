"""A durable PydanticAI agent that streams its text. `python agent.py` starts its worker; see README.md."""

# mypy: disable-error-code="import-not-found, untyped-decorator"

from collections.abc import AsyncIterable

import amas
from amas.adapters.pydantic_ai import Durability, gateway_model
from pydantic_ai import Agent, AgentStreamEvent, PartDeltaEvent, PartStartEvent, RunContext, TextPart, TextPartDelta


async def emit_text(_: RunContext[None], events: AsyncIterable[AgentStreamEvent]) -> None:
    async for event in events:
        match event:
            case PartStartEvent(part=TextPart(content=text)) | PartDeltaEvent(delta=TextPartDelta(content_delta=text)):
                amas.current().emit(text)


agent = Agent(
    gateway_model(),
    name="Support",
    instructions="Help the customer with their orders.",
    capabilities=[Durability(event_stream_handler=emit_text)],
)


@agent.tool_plain
def order_status(order: str) -> str:
    """Looks up where an order is."""
    print(f"looking up {order}", flush=True)
    return f"Order {order} has shipped."


@agent.tool_plain(requires_approval=True)
def refund(order: str) -> str:
    """Refunds an order."""
    # The key is the same if this call runs again after a crash. Pass it to the payment service.
    print(f"refunding {order} with key {amas.current().idempotency_key}", flush=True)
    return f"Order {order} is refunded."


# With run_ahead, the agent does not wait for the commit of a model call or of a read-only tool.
worker = amas.Worker("support", version="1", run_ahead=True)


@worker.agent(replay_model_calls=True, read_only_tools=["order_status"])
async def support(ctx: amas.Context) -> str:
    result = await agent.run(ctx.parameters["question"])
    return str(result.output)


if __name__ == "__main__":
    worker.run()

"""A durable LangGraph agent that streams. Needs `langchain` and the extra `langgraph`; see docs/frameworks.md."""

# mypy: disable-error-code="import-not-found, untyped-decorator"

import amas
from amas.adapters.langgraph import gateway_model, install
from langchain.agents import create_agent
from langchain.agents.middleware import HumanInTheLoopMiddleware
from langchain.tools import tool

install()


@tool
def order_status(order: str) -> str:
    """Looks up where an order is."""
    print(f"looking up {order}", flush=True)
    return f"Order {order} has shipped."


@tool
def refund(order: str) -> str:
    """Refunds an order."""
    print(f"refunding {order} with key {amas.current().idempotency_key}", flush=True)
    return f"Order {order} is refunded."


graph = create_agent(
    gateway_model(),
    [order_status, refund],
    system_prompt="Help the customer with their orders.",
    middleware=[HumanInTheLoopMiddleware({"refund": True})],
)
worker = amas.Worker("support", version="1", run_ahead=True)


@worker.agent(replay_model_calls=True, read_only_tools=["order_status"])
def langgraph_support(ctx: amas.Context) -> str:
    for mode, data in graph.stream({"messages": [ctx.parameters["question"]]}, stream_mode=["messages", "values"]):
        if mode == "values":
            state = data
        elif data[1]["langgraph_node"] == "model" and data[0].text:
            ctx.emit(data[0].text)
    return str(state["messages"][-1].text)


if __name__ == "__main__":
    worker.run()

"""A PydanticAI agent that remembers facts across a customer's chats. Needs the extra `pydantic-ai`.

Run it, and write to two chats of one customer with:
    amas chat concierge monday --customer 42
    amas chat concierge tuesday --customer 42

The facts are the state of one more conversation. Its turns run one at a time, so no chat loses another's update.
See docs/memory.md.
"""

# mypy: disable-error-code="import-not-found, untyped-decorator"

import amas
from amas.adapters.pydantic_ai import Durability, gateway_model
from pydantic_ai import Agent

# Together they keep the state below its limit of 64 KiB. A character takes at most six bytes of JSON.
MOST_FACTS: int = 50
FACT_CHARACTERS: int = 200

worker = amas.Worker("concierge", version="1")
agent = Agent(
    gateway_model(),
    instructions="Recall what you know about the customer before you advise them. Remember lasting preferences.",
    capabilities=[Durability(memory=True, steering=True)],
)


def customer_memory() -> amas.OtherConversation:
    ctx = amas.current()
    return ctx.conversation("memory", f"customer:{ctx.customer}")


@agent.tool_plain
async def remember(fact: str) -> str:
    """Stores one short fact about the customer for their later chats."""
    return str(await customer_memory().aask({"remember": fact}))


@agent.tool_plain
async def recall() -> dict[str, list[str]]:
    """Returns all that is known about the customer."""
    return {"facts": (await customer_memory().astate()).get("facts", [])}


@worker.agent(conversation=True, conversation_agents=["memory"])
async def concierge(ctx: amas.Context) -> str:
    if ctx.customer is None:
        # Otherwise all anonymous chats would share one memory.
        raise amas.NonRetryableError("this chat needs a customer")
    return str((await agent.run(ctx.message)).output)


@worker.agent(conversation=True)
def memory(ctx: amas.Context) -> str:
    fact = ctx.message["remember"]
    if len(fact) > FACT_CHARACTERS:
        return f"Not stored: a fact can have {FACT_CHARACTERS} characters."
    others = [known for known in ctx.state.get("facts", []) if known != fact]
    ctx.state["facts"] = [*others, fact][-MOST_FACTS:]
    return "Stored."


if __name__ == "__main__":
    worker.run()

"""The worker of test_upgrades.py. usage: upgrade_worker.py QUEUE DIRECTORY"""

import sys
from pathlib import Path

import agents
import amas
from amas.adapters.langgraph import install
from langgraph.cache.memory import InMemoryCache
from langgraph.graph import START, StateGraph
from langgraph.types import CachePolicy
from support_agents import SUPPORTS, LangGraphSupport, OpenAISupport

QUEUE = sys.argv[1]
DIRECTORY = Path(sys.argv[2])
worker = amas.Worker(QUEUE, grace_seconds=0, idle_seconds=0)


def effect(order):
    with (DIRECTORY / amas.current().task_id).open("a") as file:
        file.write(order)
    return f"<{order}>"


class SessionSupport(OpenAISupport):
    """Uses the Responses API, and keeps the conversation in a database."""

    async def run(self, prompt):
        session = agents.SQLiteSession(amas.current().task_id, DIRECTORY / "sessions")
        return (await agents.Runner.run(self.agent(model=None), prompt, session=session)).final_output


class CachedSupport(LangGraphSupport):
    """Has a cache hit in the middle of a graph and one at its end. The release stores no checkpoint for them."""

    async def run(self, prompt):
        install()
        builder = StateGraph(str).add_edge(START, "first").add_edge("first", "second").add_edge("second", "third")
        for name in "first", "second", "third":
            builder.add_node(name, lambda text: text, cache_policy=None if name == "second" else CachePolicy())
        graph = builder.compile(cache=InMemoryCache())
        return await super().run(await graph.ainvoke(await graph.ainvoke(prompt)))


@worker.agent(QUEUE)
async def chat(ctx):
    support = {**SUPPORTS, "session": SessionSupport, "cached": CachedSupport}[ctx.parameters["framework"]](effect)
    return [await support.run(prompt) for prompt in ctx.parameters["prompts"]]


worker.run()

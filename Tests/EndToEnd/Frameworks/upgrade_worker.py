"""The worker of test_upgrades.py. usage: upgrade_worker.py QUEUE DIRECTORY"""

import sys
from pathlib import Path

import agents
import amas
from support_agents import SUPPORTS, OpenAISupport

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


@worker.agent(QUEUE)
async def chat(ctx):
    support = {**SUPPORTS, "session": SessionSupport}[ctx.parameters["framework"]](effect)
    return [await support.run(prompt) for prompt in ctx.parameters["prompts"]]


worker.run()

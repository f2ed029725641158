"""PydanticAI's own suite for durable engines."""

import anyio
import pytest
from amas.adapters.pydantic_ai import Durability
from amas.testing import Environment
from pydantic_ai.durable_exec.conformance import DurableEngineSuite, EngineRun


class Engine:
    """Each attempt ends with a new approval request. Granting it replays the agent from the remaining checkpoints."""

    name = "AMAS"

    def __init__(self, environment):
        self.environment = environment

    def durability(self):
        return Durability()

    async def run(self, agent, prompt):
        async def function(ctx):
            try:
                self.output = (await agent.run(prompt)).output
            except Exception as error:
                self.output = error
            ctx.request_approval(f"recovery {ctx.attempt}")

        self.environment.add(function)
        self.handle = await anyio.to_thread.run_sync(self.environment.submit, "function")
        return self.report()

    async def recover(self, run, *, after=None):
        for name in [] if after is None else run.units[after:]:
            del self.handle._task.checkpoints[name]
        await anyio.to_thread.run_sync(self.handle.approve)
        return self.report()

    def report(self):
        assert self.handle.approval and self.handle.approval.name.startswith("recovery"), self.handle.error
        stored = sorted(self.handle._task.checkpoints.items(), key=lambda pair: pair[1]["sequence"])
        units = [name for name, entry in stored if "value" in entry and not name.startswith("(approval)")]
        return EngineRun(
            self.handle.id, self.output, units, failed=[name for name, entry in stored if "error" in entry]
        )


class TestAMAS(DurableEngineSuite):
    @pytest.fixture
    def anyio_backend(self):
        return "asyncio"

    @pytest.fixture
    def engine(self):
        with Environment() as environment:
            yield Engine(environment)

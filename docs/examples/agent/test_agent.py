"""Runs the agent in memory with a scripted model, and crashes it after every checkpoint."""

# mypy: disable-error-code="import-not-found"

import unittest
from collections.abc import AsyncIterator
from unittest import mock

from amas.testing import Environment
from pydantic_ai import ModelMessage
from pydantic_ai.models.function import AgentInfo, DeltaToolCall, DeltaToolCalls, FunctionModel


async def respond(messages: list[ModelMessage], _: AgentInfo) -> AsyncIterator[str | DeltaToolCalls]:
    """Calls the tool that the question names, and then repeats its result."""
    last = messages[-1].parts[-1]
    if last.part_kind == "tool-return":
        yield str(last.content)
    else:
        yield {0: DeltaToolCall(last.content, '{"order": "A-17"}', tool_call_id="1")}


# A durable PydanticAI agent keeps the model that it was created with.
with mock.patch("amas.adapters.pydantic_ai.gateway_model", return_value=FunctionModel(stream_function=respond)):
    from agent import worker


class AgentTest(unittest.TestCase):
    def test_a_lookup_needs_no_approval(self) -> None:
        with Environment(worker, interrupt=True, explicit=True) as env:
            run = env.submit("support", {"question": "order_status"})
            self.assertEqual(run.result(), "Order A-17 has shipped.")

    def test_a_refund_waits_for_its_approval(self) -> None:
        with Environment(worker, interrupt=True, explicit=True) as env:
            run = env.submit("support", {"question": "refund"})
            self.assertEqual(run.status, "waiting_approval")
            run.approve()
            self.assertEqual(run.result(), "Order A-17 is refunded.")

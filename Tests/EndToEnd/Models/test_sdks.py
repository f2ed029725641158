"""Each SDK's first example with one tool. Only the base URL, the key and the model name are AMAS's."""

import asyncio
import json
import os
from pathlib import Path

import agents
import anthropic
import openai
import pydantic_ai
import pytest
from harness import free_port_range, request, running_cluster
from langchain.agents import create_agent
from langchain_core.messages import AIMessageChunk
from openai.types.responses import ResponseTextDeltaEvent

QUESTION = "What is the weather in Oslo?"
FINAL_TEXT = "It is sunny in Oslo, so leave the umbrella at home."
MESSAGE = {"role": "user", "content": QUESTION}
SCHEMA = {"type": "object", "properties": {"city": {"type": "string"}}, "required": ["city"]}
FUNCTION = {"name": "get_weather", "description": "Get the weather in a city.", "parameters": SCHEMA}
CHAT_TOOLS = [{"type": "function", "function": FUNCTION}]
RESPONSES_TOOLS = [{"type": "function", **FUNCTION}]
ANTHROPIC_TOOLS = [{"name": FUNCTION["name"], "description": FUNCTION["description"], "input_schema": SCHEMA}]

cities = []


def get_weather(city: str) -> str:
    """Get the weather in a city."""
    cities.append(city)
    return f"Clear skies over {city}"


@pytest.fixture(scope="module")
def cluster():
    amas, simulator = Path(os.environ["TEST_AMAS"]), Path(os.environ["TEST_SIMULATOR"])
    with pytest.MonkeyPatch.context() as environment:
        for name in [name for name in os.environ if name.startswith(("OPENAI_", "ANTHROPIC_"))]:
            if name != "OPENAI_AGENTS_DISABLE_TRACING":
                environment.delenv(name)
        with running_cluster(amas, simulator, free_port_range(), "--nodes", "1") as running:
            environment.setenv("OPENAI_BASE_URL", f"{running.url}/v1")
            environment.setenv("OPENAI_API_KEY", running.key)
            environment.setenv("ANTHROPIC_BASE_URL", running.url)
            environment.setenv("ANTHROPIC_API_KEY", running.key)
            yield running


@pytest.fixture(scope="module")
def run():
    """Runs a coroutine. The SDKs keep connections between calls, so all share the event loop that run_sync uses."""
    with asyncio.Runner() as runner:
        runner.get_loop()
        yield runner.run


@pytest.fixture
def check(cluster, run):
    """Scripts a tool call and then text; returns the assertion that the example went through both."""
    cities.clear()
    cluster.simulate("groq", replies=[{"tool": "get_weather", "arguments": {"city": "Oslo"}}, {"text": FINAL_TEXT}])

    def check(text):
        assert cities == ["Oslo"]
        assert text == FINAL_TEXT
        control = f"{cluster.simulator_url}/control/groq"
        assert request("GET", control)["calls"] == 2
        assert "Clear skies over Oslo" in json.dumps(request("GET", f"{control}/last"))

    return check


def test_openai_chat(check):
    client = openai.OpenAI()
    first = client.chat.completions.create(model="auto", messages=[MESSAGE], tools=CHAT_TOOLS).choices[0]
    assert first.finish_reason == "tool_calls"
    (call,) = first.message.tool_calls
    result = {"role": "tool", "tool_call_id": call.id, "content": get_weather(**json.loads(call.function.arguments))}
    second = client.chat.completions.create(model="auto", messages=[MESSAGE, first.message, result], tools=CHAT_TOOLS)
    check(second.choices[0].message.content)


def test_openai_chat_streamed(check):
    client = openai.OpenAI()
    chunks = client.chat.completions.create(model="auto", messages=[MESSAGE], tools=CHAT_TOOLS, stream=True)
    parts = [part for chunk in chunks for choice in chunk.choices for part in choice.delta.tool_calls or []]
    function = {"name": parts[0].function.name, "arguments": "".join(part.function.arguments or "" for part in parts)}
    messages = [
        MESSAGE,
        {"role": "assistant", "tool_calls": [{"id": parts[0].id, "type": "function", "function": function}]},
        {"role": "tool", "tool_call_id": parts[0].id, "content": get_weather(**json.loads(function["arguments"]))},
    ]
    chunks = client.chat.completions.create(model="auto", messages=messages, tools=CHAT_TOOLS, stream=True)
    check("".join(choice.delta.content or "" for chunk in chunks for choice in chunk.choices))


def responses_input_after(response):
    """Runs the tool that a response calls, and returns the input of the next request."""
    (call,) = [item for item in response.output if item.type == "function_call"]
    assert call.name == "get_weather"
    output = get_weather(**json.loads(call.arguments))
    return [MESSAGE, *response.output, {"type": "function_call_output", "call_id": call.call_id, "output": output}]


def text_of_events(events):
    return "".join(event.delta for event in events if event.type == "response.output_text.delta")


def test_openai_responses(check):
    client = openai.OpenAI()
    first = client.responses.create(model="auto", input=QUESTION, tools=RESPONSES_TOOLS)
    second = client.responses.create(model="auto", input=responses_input_after(first), tools=RESPONSES_TOOLS)
    assert second.status == "completed"
    check(second.output_text)


def test_openai_responses_streamed(check):
    client = openai.OpenAI()
    *_, last = client.responses.create(model="auto", input=QUESTION, tools=RESPONSES_TOOLS, stream=True)
    assert last.type == "response.completed"
    items = responses_input_after(last.response)
    check(text_of_events(client.responses.create(model="auto", input=items, tools=RESPONSES_TOOLS, stream=True)))


def test_openai_responses_stream_helper(check):
    client = openai.OpenAI()
    with client.responses.stream(model="auto", input=QUESTION, tools=RESPONSES_TOOLS) as stream:
        items = responses_input_after(stream.get_final_response())
    with client.responses.stream(model="auto", input=items, tools=RESPONSES_TOOLS) as stream:
        check(text_of_events(stream))
        assert stream.get_final_response().output_text == FINAL_TEXT


def openai_agent():
    return agents.Agent(
        name="Assistant", instructions="Be brief.", model="auto", tools=[agents.function_tool(get_weather)]
    )


def test_openai_agents(check):
    check(agents.Runner.run_sync(openai_agent(), QUESTION).final_output)


def test_openai_agents_streamed(check, run):
    async def main():
        result = agents.Runner.run_streamed(openai_agent(), QUESTION)
        events = [event.data async for event in result.stream_events() if event.type == "raw_response_event"]
        assert result.final_output == FINAL_TEXT
        return "".join(event.delta for event in events if isinstance(event, ResponseTextDeltaEvent))

    check(run(main()))


@pytest.fixture(params=["default", "x-api-key"])
def claude(request, cluster):
    """The pinned SDK sends its key as a bearer token. The other client sends only the x-api-key header."""
    if request.param == "default":
        return anthropic.Anthropic()
    return anthropic.Anthropic(default_headers={"X-Api-Key": cluster.key, "Authorization": anthropic.omit})


def anthropic_messages_after(message):
    """Runs the tool that a message calls, and returns the messages of the next request."""
    assert message.stop_reason == "tool_use"
    (call,) = [block for block in message.content if block.type == "tool_use"]
    assert call.name == "get_weather"
    result = {"type": "tool_result", "tool_use_id": call.id, "content": get_weather(**call.input)}
    return [MESSAGE, {"role": "assistant", "content": message.content}, {"role": "user", "content": [result]}]


def test_anthropic(check, claude):
    first = claude.messages.create(model="auto", max_tokens=1024, messages=[MESSAGE], tools=ANTHROPIC_TOOLS)
    messages = anthropic_messages_after(first)
    second = claude.messages.create(model="auto", max_tokens=1024, messages=messages, tools=ANTHROPIC_TOOLS)
    assert second.stop_reason == "end_turn"
    check(second.content[0].text)


def test_anthropic_streamed(check, claude):
    with claude.messages.stream(model="auto", max_tokens=1024, messages=[MESSAGE], tools=ANTHROPIC_TOOLS) as stream:
        messages = anthropic_messages_after(stream.get_final_message())
    with claude.messages.stream(model="auto", max_tokens=1024, messages=messages, tools=ANTHROPIC_TOOLS) as stream:
        check("".join(stream.text_stream))
        assert stream.get_final_message().stop_reason == "end_turn"


def test_anthropic_count_tokens(claude):
    plain = claude.messages.count_tokens(model="auto", messages=[MESSAGE])
    with_tools = claude.messages.count_tokens(model="auto", messages=[MESSAGE], tools=ANTHROPIC_TOOLS)
    assert 0 < plain.input_tokens < with_tools.input_tokens


def test_langchain(check):
    agent = create_agent("openai:auto", tools=[get_weather], system_prompt="Be brief.")
    check(agent.invoke({"messages": [MESSAGE]})["messages"][-1].text)


def test_langchain_streamed(check):
    agent = create_agent("openai:auto", tools=[get_weather], system_prompt="Be brief.")
    pieces = agent.stream({"messages": [MESSAGE]}, stream_mode="messages")
    check("".join(piece.text for piece, _ in pieces if isinstance(piece, AIMessageChunk)))


def pydantic_agent():
    return pydantic_ai.Agent("openai:auto", instructions="Be brief.", tools=[get_weather])


def test_pydantic_ai(check):
    check(pydantic_agent().run_sync(QUESTION).output)


def test_pydantic_ai_streamed(check, run):
    async def main():
        async with pydantic_agent().run_stream(QUESTION) as result:
            return "".join([piece async for piece in result.stream_text(delta=True)])

    check(run(main()))

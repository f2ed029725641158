"""Files as the input and the tool results of each framework, and bytes in its memory."""

import base64
import json
import random
from typing import TypedDict

import agents
import amas
import openai
import pydantic_ai
import pytest
from amas.adapters import langgraph as langgraph_adapter
from amas.adapters import openai_agents as openai_adapter
from amas.adapters import pydantic_ai as pydantic_adapter
from dialects import Turn
from langchain.agents import create_agent
from langchain_core.messages import HumanMessage
from langchain_core.tools import StructuredTool
from langchain_openai import ChatOpenAI
from memory_agents import graph_of, thread
from pydantic_ai.models.openai import OpenAIChatModel
from pydantic_ai.providers.openai import OpenAIProvider
from support import TIMEOUT
from vendor import Rejection, Vendor

PHOTO = b"\xff\xd8\xff" + random.Random(1).randbytes(700_000)
SCAN = b"\x89PNG\r\n\x1a\n scan"
LETTER = b"%PDF-1.7 letter"
FILES = [("scan.png", SCAN), ("letter.pdf", LETTER), ("notes.txt", b"Some notes."), ("all.zip", b"PK"), ("no.txt", b"")]
PLACEHOLDER = base64.b64encode(b"amas-file://").decode()


def encoded(content):
    return base64.b64encode(content).decode()


def data_url(content):
    return f"data:image/jpeg;base64,{encoded(content)}"


class Framework:
    """An agent with memory. Its tool returns what `fetch` does. With `url`, its model is outside the cluster."""

    def __init__(self, fetch=None, url=None):
        self.url = url

        async def tool() -> amas.File:
            """Fetches a file."""
            return await fetch()

        self.tool = tool

    async def answer(self, ctx):
        return await self.run(self.adapter.with_files(ctx.message, ctx.files))

    def client(self):
        return openai.AsyncOpenAI(base_url=self.url, api_key="key")


class OpenAI(Framework):
    adapter = openai_adapter

    def agent(self):
        openai_adapter.install()
        model = agents.OpenAIResponsesModel("any", self.client()) if self.url else None
        return agents.Agent("Support", model=model, tools=[agents.function_tool(self.tool)])

    async def run(self, given):
        return (await agents.Runner.run(self.agent(), given, session=openai_adapter.ConversationSession())).final_output

    @staticmethod
    def with_bytes(content):
        return [{"role": "user", "content": [{"type": "input_image", "image_url": data_url(content)}]}]

    @staticmethod
    def result_with_bytes(content):
        return agents.ToolOutputImage(image_url=data_url(content))


class StreamedOpenAI(OpenAI):
    async def run(self, given):
        result = agents.Runner.run_streamed(self.agent(), given, session=openai_adapter.ConversationSession())
        async for _ in result.stream_events():
            pass
        return result.final_output


class Pydantic(Framework):
    adapter = pydantic_adapter

    def agent(self):
        model = pydantic_adapter.gateway_model()
        if self.url:
            model = OpenAIChatModel("any", provider=OpenAIProvider(openai_client=self.client()))
        return pydantic_ai.Agent(model, tools=[self.tool], capabilities=[pydantic_adapter.Durability(memory=True)])

    async def run(self, given):
        return (await self.agent().run(given)).output

    @staticmethod
    def with_bytes(content):
        return [pydantic_ai.ImageUrl(data_url(content))]

    @staticmethod
    def result_with_bytes(content):
        return pydantic_ai.BinaryContent(content, media_type="image/jpeg")


class StreamedPydantic(Pydantic):
    async def run(self, given):
        async with self.agent().run_stream(given) as result:
            return await result.get_output()


class LangGraph(Framework):
    adapter = langgraph_adapter

    async def run(self, given):
        model = ChatOpenAI(base_url=self.url, api_key="key") if self.url else langgraph_adapter.gateway_model()
        tools = [StructuredTool.from_function(coroutine=self.tool)]
        graph = create_agent(model, tools, checkpointer=langgraph_adapter.ConversationSaver())
        return (await graph.ainvoke({"messages": [given]}, thread()))["messages"][-1].text

    @staticmethod
    def with_bytes(content):
        return HumanMessage([{"type": "image", "base64": encoded(content), "mime_type": "image/jpeg"}])

    @staticmethod
    def result_with_bytes(content):
        return [{"type": "image_url", "image_url": {"url": data_url(content)}}]


FRAMEWORKS = [OpenAI, Pydantic, LangGraph]


def respond(request):
    """Calls the tool once if a message asks for it."""
    is_due = "Fetch." in request.text and "call_" not in request.text
    return Turn("", [("tool", {})]) if is_due else Turn("Seen.")


@pytest.fixture(autouse=True)
def responding(model):
    model.respond = respond


@pytest.fixture
def outside():
    """A provider that the worker calls directly."""
    with Vendor() as vendor:
        vendor.respond = respond
        yield vendor
        vendor.shutdown()


async def create_photo():
    return await amas.current().acreate_file(PHOTO, name="photo.jpg")


def check_files(request):
    for expected in encoded(SCAN), encoded(LETTER), encoded(PHOTO), "Some notes.", "all.zip", "no.txt":
        assert request.text.count(expected) == 1
    assert PLACEHOLDER not in request.text and "amas-file" not in request.text


def stored_history(chat):
    return json.dumps(chat._stored().history)


@pytest.mark.parametrize("framework", FRAMEWORKS)
def test_a_model_gets_the_files_of_a_message_and_of_a_tool_in_every_turn(converse, model, framework):
    chat = converse(framework(create_photo).answer)
    assert chat.ask("Fetch.", files=FILES) == "Seen."
    check_files(model.requests[-1])
    chat.ask("Again.")
    check_files(model.requests[-1])
    assert len(stored_history(chat)) < 20_000


@pytest.mark.parametrize("framework", FRAMEWORKS)
def test_the_gateway_gives_a_model_the_files_in_every_turn(client, serve, model, framework):
    chat = client.conversation(serve(framework(create_photo).answer, conversation=True), "key")
    chat.ask("Fetch.", files=FILES, timeout=TIMEOUT)
    chat.ask("Again.", timeout=TIMEOUT)
    check_files(model.requests[-1])


@pytest.mark.parametrize("framework", [*FRAMEWORKS, StreamedOpenAI, StreamedPydantic])
def test_a_model_outside_the_cluster_gets_the_bytes_from_the_worker(converse, outside, framework):
    chat = converse(framework(create_photo, f"{outside.url}/v1").answer, interrupt=False)
    chat.ask("Fetch.", files=FILES)
    chat.ask("Again.")
    check_files(outside.requests[-1])


@pytest.mark.parametrize("is_outside", [False, True])
@pytest.mark.parametrize("framework", FRAMEWORKS)
def test_text_is_decoded_as_the_gateway_does(converse, model, outside, framework, is_outside):
    chat = converse(framework(url=f"{outside.url}/v1" if is_outside else None).answer, interrupt=False)
    refused = chat.send("Look.", files=[("windows.csv", "café".encode("cp1252"))], max_attempts=1)
    assert "not text in UTF-8 or UTF-16" in refused.error
    chat.ask("Look.", files=[("export.csv", "café".encode("utf-16")), ("invoice.xml", b"<total>7</total>")])
    request = json.dumps((outside if is_outside else model).requests[-1].body, ensure_ascii=False)
    assert "café" in request and "<total>7</total>" in request


@pytest.mark.parametrize("is_outside", [False, True])
def test_a_chat_completions_model_gets_the_files_of_parallel_tools(converse, model, outside, is_outside):
    vendor = outside if is_outside else model
    vendor.respond = lambda request: Turn("Seen.") if "call_" in request.text else Turn("", [("tool", {})] * 2)

    async def agent(ctx):
        client = openai.AsyncOpenAI(base_url=f"{outside.url}/v1" if is_outside else ctx.base_url, api_key=ctx.api_key)
        support = OpenAI(create_photo).agent().clone(model=agents.OpenAIChatCompletionsModel("any", client))
        return (await agents.Runner.run(support, "Fetch.")).final_output

    assert converse(agent, interrupt=False).ask("") == "Seen."
    messages = vendor.requests[-1].body["messages"]
    assert [message["role"] for message in messages] == ["user", "assistant", "tool", "tool", "user"]
    assert json.dumps(messages[-1]).count(encoded(PHOTO)) == 2


@pytest.mark.parametrize("framework", FRAMEWORKS)
def test_bytes_leave_the_memory_once_for_each_digest(converse, model, framework):
    async def fetch():
        return framework.result_with_bytes(PHOTO)

    async def agent(ctx):
        return await framework(fetch).run(ctx.message or framework.with_bytes(PHOTO))

    chat = converse(agent, interrupt=False)
    for message in None, "Fetch.", "Again.":
        chat.ask(message)
    assert model.requests[-1].text.count(encoded(PHOTO)) == 2
    assert len(stored_history(chat)) < 20_000
    assert [stored.content for stored in chat._cluster.files._files.values()] == [PHOTO]


def test_bytes_that_cannot_be_stored_stay_in_a_memory_that_has_room(converse, monkeypatch):
    monkeypatch.setattr("amas.testing._files.FILE_BYTES", 0)
    chat = converse(lambda ctx: OpenAI().run(OpenAI.with_bytes(PHOTO[:30_000])), interrupt=False)
    chat.ask("")
    assert encoded(PHOTO[:30_000]) in stored_history(chat)


@pytest.mark.parametrize("framework", FRAMEWORKS)
def test_a_rejected_file_fails_only_its_turn(converse, model, framework):
    def reject(request):
        if encoded(PHOTO) in request.text:
            raise Rejection("the image is corrupt")
        return respond(request)

    model.respond = reject
    chat = converse(framework(create_photo).answer, interrupt=False)
    assert "corrupt" in chat.send("Look.", files=[("photo.jpg", PHOTO)], max_attempts=1).error
    assert "corrupt" in chat.send("Fetch.", max_attempts=1).error
    assert chat.ask("Again.") == "Seen."


@pytest.mark.parametrize("content", [pydantic_ai.BinaryContent.from_data_uri, pydantic_ai.DocumentUrl])
def test_pydantic_ai_does_not_take_a_placeholder_for_the_text(converse, model, content):
    chat = converse(lambda ctx: Pydantic().run([content(ctx.files[0].url)]), interrupt=False)
    chat.ask("", files=[("notes.csv", b"Some notes.")])
    assert "Some notes." in model.requests[-1].text


def test_a_graph_keeps_files_and_data_urls_in_its_own_state(converse):
    class State(TypedDict):
        files: list
        image: str

    def agent(ctx):
        graph = graph_of(State, lambda state: {"files": state.get("files", []) + ctx.files})
        state = graph.invoke({"image": data_url(PHOTO)} if ctx.turn == 1 else {}, thread())
        return [file.read().decode() for file in state["files"]], state["image"] == data_url(PHOTO)

    chat = converse(agent)
    chat.ask("", files=[("a", b"1")])
    assert chat.ask("", files=[("b", b"2")]) == [["1", "2"], True]


def test_a_backtest_reads_and_creates_the_same_files(recorded):
    async def agent(ctx):
        if ctx.parent_id:
            return ctx.files[0].name
        await ctx.ajoin([await ctx.aspawn(ctx.agent, files=[("letter.pdf", LETTER)])])
        copy = await ctx.acreate_file(await ctx.files[0].aread(), name="copy.png")
        openai_adapter.install()
        result = await agents.Runner.run(agents.Agent("Support"), openai_adapter.with_files("Look.", [copy]))
        return result.final_output, copy

    support = recorded(agent)
    support.check_unchanged(support.record(files=[("scan.png", SCAN)]))

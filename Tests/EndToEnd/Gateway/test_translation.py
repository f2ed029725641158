"""A client and a provider with different dialects."""

import itertools

import pytest
from dialects import PATHS, SIGNATURE, Turn, request_for
from vendor import Rejection

PDF = {"type": "document", "source": {"type": "base64", "media_type": "application/pdf", "data": "JVBERi0x"}}
IMAGE = {"type": "image", "source": {"type": "base64", "media_type": "image/png", "data": "iVBORw0K"}}


@pytest.mark.parametrize("stream", [False, True])
@pytest.mark.parametrize(("client", "provider"), list(itertools.permutations(PATHS, 2)))
def test_a_turn_validates_against_the_clients_sdk(post, vendor, client, provider, stream):
    arguments = [{"text": 'a "quoted" }\n😀'}, {}]
    vendor.respond = lambda _: Turn("Writing now.", [("write", each) for each in arguments], thought="Both.")
    assert post(client, request_for(client, "Hi", model=provider, stream=stream)).turn() == ("Writing now.", arguments)


def test_reasoning_is_replayed_with_the_tool_call_that_followed_it(post, vendor):
    vendor.respond = lambda _: Turn(calls=[("write", {})], thought="")
    body = request_for("chat", "Hi", model="both", reasoning_effort="high")
    message = post("chat", body).json()["choices"][0]["message"]
    body["messages"] += [message, {"role": "tool", "tool_call_id": message["tool_calls"][0]["id"], "content": "done"}]
    assert not post("chat", body).dropped
    sent = vendor.requests[1].body
    assert sent["reasoning"] == {"effort": "high"}
    assert sent["input"][1] == {"type": "reasoning", "id": "item_1_0", "summary": [], "encrypted_content": SIGNATURE}
    assert [item["call_id"] for item in sent["input"][2:]] == ["call_1_0", "call_1_0"]
    for other in ("chat", "messages"):
        assert post("chat", body | {"model": other}).status == 200
        assert SIGNATURE not in vendor.requests[-1].text


def test_system_messages_are_merged_without_changing_the_cached_prefix(post, vendor):
    turns = [("developer", "B"), ("user", "1"), ("developer", "C"), ("assistant", "2"), ("system", "D"), ("user", "3")]
    items = [{"role": role, "content": text} for role, text in turns]
    assert post("responses", {"model": "chat", "instructions": "A", "input": items}).status == 200
    sent = [(message["role"], message["content"]) for message in vendor.requests[0].body["messages"]]
    assert sent == [
        ("system", "A\n\nB\n\nC"),
        ("user", "1"),
        ("assistant", "2"),
        ("user", "3\n\n<system>\nD\n</system>"),
    ]


def test_what_a_provider_cannot_take_is_adapted_and_named(post, vendor):
    body = request_for("messages", [PDF, IMAGE, {"type": "future"}], model="small")
    body["tools"].append({"type": "bash_20250124", "name": "bash"})
    blocks = {"content.document", "content.image", "content.future"}
    assert post("messages", body).dropped == blocks | {"max_tokens", "tools.bash_20250124"}
    assert vendor.requests[0].body["max_tokens"] == 500
    assert vendor.requests[0].body["messages"][0]["content"].count("was omitted") == 3


def test_a_pdf_is_translated(post, vendor):
    assert not post("messages", request_for("messages", [PDF], model="responses")).dropped
    content = vendor.requests[0].body["input"][0]["content"]
    assert not post("responses", {"model": "messages", "input": [{"role": "user", "content": content}]}).dropped
    assert vendor.requests[1].body["messages"][0]["content"] == [PDF]


def test_the_output_limit_that_a_rejection_names_is_used(post, vendor):
    def respond(request):
        if (asked := request.body["max_tokens"]) > 8192:
            raise Rejection(f"max_tokens: {asked} > 8192, which is the maximum for model-20241022")
        return Turn("ok")

    vendor.respond = respond
    assert post("chat", request_for("chat", "Hi", model="messages")).turn() == ("ok", [])
    assert [request.body["max_tokens"] for request in vendor.requests] == [32_768, 8192]


def test_conversations_and_agents_get_cache_markers(post, vendor, cluster):
    post("chat", request_for("chat", "Hi", model="messages", tools=[]))
    assert "cache_control" not in vendor.requests[0].text
    post("chat", request_for("chat", "Hi", model="messages"))
    agent = {"name": "cached", "task_types": ["cached"], "prompt": "Review. " * 400, "model": "messages"}
    cluster.api("POST", "/agents", agent | {"tools": ["read_file"]})
    cluster.wait_for(cluster.submit("cached", task_type="cached"))
    assert "cache_control" in vendor.requests[1].body["messages"][-1]["content"][-1]
    assert "cache_control" in vendor.requests[2].body["system"][-1]


def test_our_own_output_limit_causes_no_context_error(post, vendor):
    def respond(request):
        if (asked := request.body["max_tokens"]) > 10_000:
            raise Rejection(f"input length and `max_tokens` exceed context limit: 190000 + {asked} > 200000")
        return Turn("ok")

    vendor.respond = respond
    assert post("chat", request_for("chat", "Hi", model="messages")).turn() == ("ok", [])


def test_the_client_learns_why_its_pdf_was_rejected(post, vendor):
    def respond(request):
        if PDF["source"]["data"] in request.text:
            raise Rejection("the PDF is damaged")
        return Turn("ok")

    vendor.respond = respond
    assert "the PDF is damaged" in post("messages", request_for("messages", [PDF], model="messages")).json()["detail"]

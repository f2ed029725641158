"""What a caller may send with the provider's key, and what happens when the provider rejects it."""

import json

import pytest
from billing import dollars
from dialects import PATHS, RENDERERS, Turn, Usage, request_for
from vendor import Rejection

SEARCH = {"type": "web_search_20260209", "name": "web_search"}
STORED = [{"type": "document", "source": {"type": "file", "file_id": "file_1"}}]


@pytest.mark.parametrize(
    ("dialect", "name", "value"),
    [
        ("chat", "service_tier", "priority"),
        ("chat", "store", True),
        ("chat", "models", ["dearer"]),
        ("chat", "Model", "dearer"),
        ("messages", "mcp_servers", [{"type": "url", "url": "https://example.org"}]),
        ("messages", "container", "container_1"),
        ("messages", "speed", "fast"),
        ("responses", "store", True),
        ("responses", "prompt_cache_retention", "24h"),
    ],
)
def test_a_restricted_parameter_is_dropped_and_named(post, vendor, dialect, name, value):
    assert post(dialect, request_for(dialect, "Hi", model=dialect, **{name: value})).dropped == {name}
    assert not vendor.requests[0].body.get(name)


def test_vendor_tools_are_dropped_wherever_they_are_listed(post, vendor):
    hosted = [{"type": "web_search"}, {"type": "namespace", "name": "n", "tools": [{"type": "mcp"}]}]
    body = {"model": "responses", "input": [{"type": "additional_tools", "tools": hosted}]}
    body["input"].append({"role": "user", "content": "Hi"})
    body["tools"] = [{"type": "shell", "environment": {"type": "container_auto"}}, {"type": "apply_patch"}]
    assert post("responses", body).dropped == {"tools.web_search", "tools.mcp", "tools.shell"}
    sent = vendor.requests[0].body
    assert sent["tools"] == [{"type": "apply_patch"}]
    assert sent["input"][0]["tools"] == [{"type": "namespace", "name": "n", "tools": []}]
    assert sent["store"] is False


@pytest.mark.parametrize(
    ("dialect", "content", "cause"),
    [
        ("messages", STORED, "file_id"),
        ("messages", [{"type": "tool_addition", "tool": {"definition": SEARCH}}], "tools.web_search"),
        ("responses", [{"type": "input_file", "file_id": "file_1"}], "file_id"),
        ("chat", [{"type": "file", "file": {"file_id": "file_1"}}], "file_id"),
        ("chat", [{"type": "video_url", "video_url": {"url": "file:///video.mp4"}}], "http(s) URL"),
    ],
)
def test_content_at_the_vendor_is_refused(post, vendor, dialect, content, cause):
    exchange = post(dialect, request_for(dialect, content, model=dialect))
    assert exchange.status == 400
    assert cause in exchange.json()["detail"]
    assert not vendor.requests


def test_the_operator_can_allow_restricted_parameters(post, vendor):
    body = request_for("messages", STORED, model="trusted", tools=[SEARCH], speed="fast")
    assert post("messages", body).status == 200
    assert vendor.requests[0].body == body | {"model": "served"}
    body = request_for("responses", "Hi", store=True, previous_response_id="resp_1")
    assert post("responses", body | {"model": "responses"}).json()["error"]["param"] == "previous_response_id"
    assert post("responses", body | {"model": "auto"}).headers["X-Amas-Provider"] == "storing"
    assert [request.body for request in vendor.requests[1:]] == [body | {"model": "served"}]


def test_only_listed_headers_are_forwarded(post, vendor, cluster):
    headers = {"anthropic-beta": "future-2027-01-01,context-1m-2025-08-07", "anthropic-version": "2027-01-01"}
    exchange = post("messages", request_for("messages", "Hi", model="messages"), headers | {"Cookie": "a=b"})
    assert exchange.dropped == {"beta.context-1m"}
    sent = vendor.requests[0].headers
    assert sent["anthropic-beta"] == "future-2027-01-01"
    assert sent.get_all("anthropic-version") == ["2027-01-01"]
    assert sent["x-api-key"] == "made-up-vendor-key"
    assert "Cookie" not in sent
    assert cluster.key not in str(sent)


@pytest.mark.parametrize("stream", [False, True])
@pytest.mark.parametrize("dialect", PATHS)
def test_a_rejected_request_is_repeated_without_unknown_fields(post, vendor, dialect, stream):
    def respond(request):
        if "future" in request.body:
            raise Rejection("unknown field")
        return Turn("ok")

    vendor.respond = respond
    exchange = post(dialect, request_for(dialect, "Hi", model=dialect, stream=stream, future=1))
    assert exchange.turn() == ("ok", [])
    assert exchange.dropped == {"future"}
    assert len(vendor.requests) == 2


def test_another_providers_thinking_and_ids_are_adapted(post, vendor):
    call = {"type": "tool_use", "id": "functions.write:0", "name": "write", "input": {}}
    body = request_for("messages", "Hi", model="messages")
    body["messages"] += [
        {"role": "assistant", "content": [{"type": "thinking", "thinking": "Unsigned.", "signature": ""}, call]},
        {"role": "user", "content": [{"type": "tool_result", "tool_use_id": call["id"], "content": "done"}]},
    ]
    assert post("messages", body).status == 200
    (use,), (result,) = (message["content"] for message in vendor.requests[0].body["messages"][1:])
    assert use["id"].isalnum()
    assert use["id"] == result["tool_use_id"]


@pytest.mark.parametrize("stream", [False, True])
def test_a_loose_chat_response_is_completed_for_the_sdk(post, vendor, stream):
    calls = [{"function": {"name": "write", "arguments": {"a": 1}}}, {"id": "b", "function": {"name": "write"}}]
    calls[0]["id"] = "a"
    message = {"content": [{"type": "text", "text": "ok"}], "tool_calls": calls}
    whole = {"choices": [{"message": message, "finish_reason": "tool_use"}]}
    events = [{"choices": [{"delta": message}]}, {"choices": [{"finish_reason": "tool_use"}]}]
    vendor.respond = lambda _: (whole, events)
    assert post("chat", request_for("chat", "Hi", model="chat", stream=stream)).turn() == ("ok", [{"a": 1}, {}])


@pytest.mark.parametrize("dialect", PATHS)
def test_cache_reads_and_writes_have_their_prices(post, vendor, dialect):
    usage = Usage(plain=1000, read=20_000, written=300_000, output=400)
    vendor.respond = lambda _: Turn("ok", usage=usage)
    exchange = post(dialect, request_for(dialect, "Hi", model=dialect))
    assert float(exchange.headers["X-Amas-Cost-USD"]) == pytest.approx(dollars(usage))


def test_long_cache_writes_and_compactions_are_billed(post, vendor):
    whole, _ = RENDERERS["messages"](Turn("ok", usage=Usage(plain=0, written=1000, output=0)))
    whole["usage"]["cache_creation"] = {"ephemeral_1h_input_tokens": 1000}
    whole["usage"]["iterations"] = [{"type": "compaction", "input_tokens": 100_000, "output_tokens": 1000}]
    whole["stop_reason"] = "compaction"
    vendor.respond = lambda _: (whole, [])
    exchange = post("messages", request_for("messages", "Hi", model="messages"))
    assert json.loads(exchange.headers["X-Amas-Cost-USD"]) == pytest.approx(0.008 + 0.4 + 0.02)


@pytest.mark.parametrize("is_translated", [False, True])
def test_nested_restricted_parameters_are_dropped(post, vendor, is_translated):
    block = {"type": "text", "text": "Hi", "prompt_cache_breakpoint": {"mode": "explicit", "ttl": "12h"}}
    # This provider takes no images, so one forces a translation.
    images = [{"type": "image_url", "image_url": {"url": "https://example.org/a.png"}}] * is_translated
    body = request_for("chat", [block, *images], model="small", reasoning={"mode": "pro", "effort": "low"})
    body["prediction"] = {"type": "content", "content": [block]}
    body["prompt_cache_options"] = {"comparison_response_id": "resp_other"}
    assert post("chat", body).dropped >= {"reasoning.mode", "prompt_cache_breakpoint.ttl"}
    [sent] = vendor.requests
    assert sent.body["reasoning"] == {"effort": "low"}
    assert "12h" not in sent.text
    assert "resp_other" not in sent.text


def test_a_configuration_update_is_restricted_like_the_request(post, vendor):
    function = {"definition": {"type": "function", "name": "f", "parameters": {"reasoning": {"mode": "any"}}}}
    update = {"type": "configuration_update", "tools": {"add": [{"definition": {"type": "web_search"}}, function]}}
    body = request_for("responses", "Hi", model="responses")
    body["input"].append(update | {"reasoning": {"mode": "pro"}})
    assert post("responses", body).dropped == {"tools.web_search", "reasoning.mode"}
    assert vendor.requests[0].body["input"][1] == update | {"tools": {"add": [function]}, "reasoning": {}}


@pytest.mark.parametrize("kind", ["image_generation_call", "file_search_call", "compaction"])
def test_an_item_with_only_an_id_is_refused(post, vendor, kind):
    body = request_for("responses", "Hi", model="responses")
    body["input"].append({"type": kind, "id": "stored_1", "status": "completed", "result": None})
    assert "item_reference" in post("responses", body).json()["detail"]
    assert not vendor.requests


@pytest.mark.parametrize(
    ("dialect", "provider", "tool", "choice"),
    [
        ("messages", "messages", SEARCH, {"type": "tool", "name": "web_search"}),
        ("messages", "chat", SEARCH, {"type": "tool", "name": "web_search"}),
        ("responses", "responses", {"type": "web_search"}, {"type": "web_search"}),
    ],
)
def test_the_choice_of_a_dropped_tool_is_dropped(post, vendor, dialect, provider, tool, choice):
    body = request_for(dialect, "Hi", model=provider, tool_choice=choice)
    body["tools"].append(tool)
    assert "tool_choice" in post(dialect, body).dropped
    assert "web_search" not in vendor.requests[0].text


def test_client_toolsets_and_a_cache_warm_up_are_forwarded(post, vendor):
    tools = [{"type": f"{family}_20270101"} for family in ("browser_toolset", "computer_toolset", "wait")]
    body = request_for("messages", "Hi", model="messages", tools=tools, max_tokens=0)
    assert post("messages", body).status == 200
    assert post("messages", body | {"model": "chat"}).json()["error"]["param"] == "max_tokens"
    assert [request.body for request in vendor.requests] == [body | {"model": "served"}]

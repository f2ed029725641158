"""Streams that are slow, interleaved or cut."""

import itertools
import threading
import uuid

import pytest
from dialects import PATHS, RENDERERS, Turn, deltas_of, read_stream, request_for
from harness import eventually

PAIRS = list(itertools.product(PATHS, PATHS))
ARGUMENTS = {"input": 'a "line" of text 😀\n' * 8}


def pausing(dialect, release):
    """A stream that pauses in the middle of a tool call."""
    _, events = RENDERERS[dialect](Turn(calls=[("write", ARGUMENTS)]))
    events.insert(len(events) // 2, release)
    return None, events


@pytest.mark.parametrize(("client", "provider"), PAIRS)
def test_tool_arguments_arrive_before_the_call_is_complete(post, vendor, client, provider):
    release = threading.Event()
    vendor.respond = lambda _: pausing(provider, release)
    events = []
    for event in post(client, request_for(client, "Hi", model=provider, stream=True)).events():
        events.append(event)
        if any(piece for _, piece in deltas_of(client, event)):
            release.set()
    assert read_stream(client, events) == ("", [ARGUMENTS])


def test_the_input_of_a_custom_tool_arrives_in_pieces(post, vendor):
    release = threading.Event()
    vendor.respond = lambda _: pausing("chat", release)
    body = request_for("responses", "Hi", model="chat", stream=True, tools=[{"type": "custom", "name": "write"}])
    text = ""
    for event in post("responses", body).events():
        if event["type"] == "response.custom_tool_call_input.delta":
            text += event["delta"]
            release.set()
    assert text == event["response"]["output"][0]["input"] == ARGUMENTS["input"]


@pytest.mark.parametrize("client", PATHS)
def test_interleaved_calls_stay_apart(post, vendor, client):
    arguments = [{"a": {"b": letter * 9}} for letter in "xy"]
    _, events = RENDERERS["chat"](Turn(calls=[("write", each) for each in arguments], piece_length=1))
    pieces = events[1:-3]
    events[1:-3] = itertools.chain(*zip(pieces[: len(pieces) // 2], pieces[len(pieces) // 2 :], strict=True))
    vendor.respond = lambda _: (None, events)
    assert post(client, request_for(client, "Hi", model="chat", stream=True)).turn() == ("", arguments)


def test_a_silent_stream_gets_keep_alives(post, vendor):
    release = threading.Event()

    def think(request):
        _, events = RENDERERS[request.dialect](Turn("ok", thought=""))
        return None, [*events[:2], release, *events[2:]]

    vendor.respond = think
    exchanges = [post(client, request_for(client, "Hi", model=provider, stream=True)) for client, provider in PAIRS]
    for exchange in exchanges:
        assert (b'data: {"type":"ping"}\n' if exchange.dialect == "messages" else b": ping\n") in exchange.response
    release.set()
    for exchange in exchanges:
        last = list(exchange.events())[-1]
        assert last == "[DONE]" or last["type"] in {"message_stop", "response.completed"}


@pytest.mark.parametrize(("client", "provider"), PAIRS)
def test_a_stream_without_a_finish_reason_ends_with_an_error(post, vendor, cluster, client, provider):
    _, events = RENDERERS[provider](Turn("Half of it"))
    if provider == "responses":
        events[-1]["response"]["status"] = "in_progress"
    else:
        del events[-3 if provider == "chat" else -2]
    release = threading.Event()
    events.insert(-1, release)
    vendor.respond = lambda _: (None, events)
    exchange = post(client, request_for(client, "Hi", model=provider, stream=True), url=cluster.node_url("node1"))
    release.set()
    received = list(exchange.events())
    assert "no finish reason" in received[-1]["error"]["message"]
    assert not {event.get("type") for event in received} & {"message_stop", "response.completed"}

    def is_logged():
        lines = (cluster.data / "nodes/node1/log").read_text().splitlines()
        return any("model stream interrupted" in line and exchange.headers["X-Request-Id"] in line for line in lines)

    eventually(is_logged, "the log line")


def test_the_finish_reason_waits_for_the_token_counts(post, vendor):
    """A client may disconnect at the finish reason, and the call must be booked by then."""
    release = threading.Event()
    _, events = RENDERERS["chat"](Turn("ok"))
    vendor.respond = lambda _: (None, [*events[:-2], release, *events[-2:]])
    exchange = post("chat", request_for("chat", "Hi", model="chat", stream=True))
    threading.Timer(0.5, release.set).start()
    next(event for event in exchange.events() if event["choices"][0]["finish_reason"])
    assert release.is_set()


@pytest.mark.parametrize("has_output", [False, True])
def test_a_failed_stream_is_booked_at_its_reported_input(post, vendor, cluster, has_output):
    _, events = RENDERERS["messages"](Turn("Half of it"))
    events[0]["message"]["usage"] = {"input_tokens": 77, "output_tokens": 1}
    release = threading.Event()
    error = {"type": "error", "error": {"type": "api_error", "message": "Internal error"}}
    failures = [(None, [*events[:3], release, error] if has_output else [events[0], error])]
    vendor.respond = lambda _: failures.pop() if failures else Turn("ok")
    tag = uuid.uuid4().hex
    body = request_for("messages", "A long prompt. " * 200, model="messages", stream=True)
    exchange = post("messages", body, {"X-Amas-Tags": tag})
    release.set()
    exchange.response.read()
    path = f"/usage/calls?tag={tag}&status=server_error"
    calls = eventually(lambda: cluster.api("GET", path)["calls"], "the row in the ledger")
    assert [call["input_tokens"] for call in calls] == [77]

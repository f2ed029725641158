"""Large bodies, confidential files and shutdown."""

import functools
import threading

import pytest
from dialects import RENDERERS, Turn, request_for
from harness import eventually


def with_pdf(size, model="trusted", **fields):
    source = {"type": "base64", "media_type": "application/pdf", "data": "A" * size}
    return request_for("messages", [{"type": "document", "source": source}], model=model, **fields)


@pytest.fixture(scope="module")
def strict(start_cluster):
    limits = {"AMAS_HTTP_MODEL_BODY_MEGABYTES": "1", "AMAS_HTTP_MODEL_IN_FLIGHT_MEGABYTES": "1"}
    with start_cluster("--nodes", "1", AMAS_PRIVACY_CLASS="confidential", **limits) as running:
        yield running


@pytest.fixture
def send(post, strict):
    return functools.partial(post, url=strict.node_url("node1"), token=strict.key)


@pytest.fixture
def release(vendor):
    event = threading.Event()
    whole, events = RENDERERS["messages"](Turn("ok"))
    vendor.respond = lambda _: (whole, [*events[:3], event, *events[3:]])
    yield event
    event.set()


def test_a_body_of_31_mebibytes_is_forwarded(post, vendor):
    assert post("messages", with_pdf(31 << 20, "messages")).turn() == ("ok", [])
    assert len(vendor.requests[0].text) > 31 << 20


def test_a_longer_body_is_refused_with_the_setting(send):
    exchange = send("messages", b"", {"Content-Length": str(2 << 20)})
    assert exchange.status == 413
    assert "http.model_body_megabytes" in exchange.json()["detail"]


def test_bodies_in_flight_are_bounded(send, release):
    first = send("messages", with_pdf(1020 << 10, stream=True))
    second = send("messages", with_pdf(8 << 10))
    assert second.status == 503
    assert "http.model_in_flight_megabytes" in second.json()["detail"]
    release.set()
    assert first.turn() == ("ok", [])
    eventually(lambda: send("messages", with_pdf(8 << 10)).status == 200, "the first body to be released")


def test_confidential_files_go_only_to_trusted_providers(send, vendor):
    assert send("messages", with_pdf(8, "messages")).status == 400
    body = request_for("responses", "Hi", model="responses")
    body["input"].append({"type": "computer_call_output", "output": {"image_url": "data:image/png;base64,AAAA"}})
    assert send("responses", body).status == 400
    assert not vendor.requests
    assert send("messages", with_pdf(8, "auto")).headers["X-Amas-Provider"] == "trusted"


def test_a_stream_that_outlasts_the_shutdown_ends_with_an_error(send, strict, release):
    exchange = send("messages", with_pdf(8, stream=True))
    strict.script("kill", "node1", "TERM")
    assert "shutting down" in list(exchange.events())[-1]["error"]["message"]

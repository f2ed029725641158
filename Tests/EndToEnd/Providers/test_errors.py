"""An error means the same inside a stream and outside."""

import json
import threading

import pytest
from gateway import HELLO, prices
from replies import chat_body, ledger, response_event, sse, streaming
from vendor import EVENTS, Call, aws_frame

TEXT = "the vendor's explanation"
QUICK = {"X-Amas-Timeout": "2"}
BEDROCK = {"dialect": "anthropic", "platform": "bedrock"}


def error(**fields):
    return {"type": "error", "error": {"message": TEXT, **fields}}


def failed(code):
    return [response_event("created"), response_event("failed", error={"code": code, "message": TEXT})]


@pytest.mark.parametrize(
    ("dialect", "events", "code"),
    [
        ("openai_responses", failed("image_too_small"), "bad_request"),
        ("openai_responses", failed("failed_to_download_image"), "bad_request"),
        ("openai_responses", failed("bio_policy"), "content_policy_violation"),
        ("openai_responses", failed("context_length_exceeded"), "context_length_exceeded"),
        ("openai", [error(type="invalid_request_error", code="a_new_code")], "bad_request"),
        ("openai", [error(code="400")], "bad_request"),
        ("anthropic", [error(type="invalid_request_error")], "bad_request"),
        ("gemini", [error(status="INVALID_ARGUMENT")], "bad_request"),
    ],
)
def test_a_refusal_in_a_stream_is_sent_once_and_affects_no_other_call(gateway, vendor, provider, dialect, events, code):
    settings = provider(dialect=dialect, **prices(5, 30))
    gateway.configure(settings)
    vendor.respond = streaming(*events)
    for _ in range(7):
        response = gateway.chat(stream=True)
        assert (response.status_code, response.json()["error"]["code"]) == (400, code)
        assert TEXT in response.text
    assert [call["cost_usd"] for call in ledger(gateway, settings, 7)] == [0] * 7
    assert (len(vendor.calls), gateway.status(settings)["breaker"]["state"]) == (7, "closed")


@pytest.mark.parametrize(
    ("dialect", "events"),
    [
        ("openai_responses", [response_event("failed", error=None), error(type="too_many_requests")]),
        (
            "anthropic",
            [
                EVENTS[0] | {"message": {"usage": {"input_tokens": 900, "output_tokens": 4}}},
                error(type="rate_limit_error"),
            ],
        ),
        ("gemini", [error(status="RESOURCE_EXHAUSTED")]),
    ],
)
def test_a_rate_limit_in_a_stream_is_429_and_free(gateway, vendor, provider, dialect, events):
    settings = provider(dialect=dialect, **prices(5, 30))
    gateway.configure(settings)
    vendor.respond = streaming(*events)
    response = gateway.chat(stream=True, headers=QUICK)
    assert response.status_code == 429 and TEXT in response.text
    first = ledger(gateway, settings)[0]
    assert first["status"].startswith("limited_") and first["cost_usd"] == 0


@pytest.mark.parametrize(
    ("path", "code", "expected"),
    [
        ("/v1/chat/completions", "content_filter", "content_policy_violation"),
        ("/v1/messages", "invalid_prompt", "invalid_request_error"),
        ("/v1/messages", "rate_limit_exceeded", "rate_limit_error"),
        ("/v1/responses", "rate_limit_exceeded", "rate_limit_exceeded"),
    ],
)
def test_an_error_after_the_first_token_keeps_its_kind(gateway, vendor, provider, path, code, expected):
    gateway.configure(provider())
    has_begun = threading.Event()

    def respond(call):
        call.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + sse(chat_body("half", None, "delta")))
        has_begun.wait(60)
        call.wfile.write(sse(error(code=code)))

    vendor.respond = respond
    prompt = {"input": "hello"} if path == "/v1/responses" else {"messages": HELLO, "max_tokens": 50}
    with gateway.http.stream(
        "POST", gateway.cluster.url + path, json={"model": "m", "stream": True, **prompt}
    ) as reply:
        has_begun.set()
        text = reply.read().decode()
    assert json.dumps(expected) in text and TEXT in text


@pytest.mark.parametrize("is_stream", [False, True])
@pytest.mark.parametrize(
    ("name", "status", "kind"),
    [("ModelErrorException", 424, "server_error"), ("ServiceQuotaExceededException", 400, "limited_rate")],
)
def test_bedrock_s_passing_failures_are_retried(gateway, vendor, provider, name, status, kind, is_stream):
    settings = provider(**BEDROCK)
    gateway.configure(settings)

    def respond(call):
        vendor.respond = Call.succeed
        body = {"message": "Please try again in 10ms."}
        if is_stream:
            call.reply(200, aws_frame("exception", name, body))
        else:
            call.reply(status, body, {"x-amzn-ErrorType": f"{name}:namespace"})

    vendor.respond = respond
    assert gateway.chat(stream=is_stream).status_code == 200
    assert [call["status"] for call in ledger(gateway, settings, 2)] == [kind, "completed"]


@pytest.mark.parametrize(
    "message",
    [
        "User: arn:aws:iam::{}:user/a is not authorized to perform: bedrock:InvokeModel on resource: m",
        "Permission 'aiplatform.endpoints.predict' denied on resource 'projects/{}/locations/global'",
    ],
)
def test_a_missing_permission_is_named_without_the_account(gateway, vendor, provider, message):
    gateway.configure(provider(api_key_file=gateway.key_file("sample-key")))
    vendor.respond = lambda call: call.fail(403, message.format("210987654321") + " with sample-key")
    response = gateway.chat()
    text = response.json()["error"]["message"]
    assert (response.status_code, len(vendor.calls)) == (502, 1)
    assert message.format("***") in text and "permission_denied" in text and "sample-key" not in text


def test_each_platform_s_overflow_lets_clients_compact(gateway, vendor, provider):
    gateway.configure(provider())
    for message in (
        "prompt tokens (9000) exceed model maximum (8192) for m",
        "Input tokens exceed the configured limit of 8192 tokens.",
        "The model returned the following errors: Input is too long for requested model.",
        "The input token count (9000) exceeds the maximum number of tokens allowed (8192).",
    ):
        vendor.respond = lambda call, message=message: call.fail(400, message)
        found = gateway.chat().json()["error"]
        assert found["code"] == "context_length_exceeded"
        assert found["message"].startswith(f"prompt is too long: {message}")


@pytest.mark.parametrize(("text", "finish"), [("", "stop"), ("done", "a_new_reason")])
def test_a_regular_end_is_paid_once(gateway, vendor, provider, text, finish):
    gateway.configure(provider(), provider())
    for is_stream in False, True:
        whole = chat_body(text, finish)
        vendor.respond = streaming(whole) if is_stream else lambda call, whole=whole: call.reply(200, whole)
        for path in "/v1/chat/completions", "/v1/messages":
            response = gateway.post(path, {"model": "m", "messages": HELLO, "max_tokens": 50, "stream": is_stream})
            assert response.status_code == 200 and text in response.text and "error" not in response.text
    assert len(vendor.calls) == 4

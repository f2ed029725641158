"""Keys, rate limits and the meaning of errors."""

from pathlib import Path

import pytest
from harness import NODES, eventually
from vendor import Call


@pytest.mark.parametrize(
    ("status", "message", "expected"),
    [(403, "blocked", 400), (403, "not sent to the model", 400), (404, "no file", 400), (401, "", 502), (402, "", 502)],
)
def test_one_refused_prompt_does_not_affect_others(gateway, vendor, provider, status, message, expected):
    gateway.configure(provider(api_key_file=gateway.key_file("sample-key")))
    vendor.respond = lambda call: call.fail(status, message) if b"rude" in call.raw else call.succeed()
    assert gateway.chat(content="rude").status_code == expected
    assert [call.is_probe for call in vendor.calls] == [False, True]
    assert [gateway.chat(node=node).status_code for node in NODES] == [200] * 3


def test_a_key_that_fails_its_probe_is_disabled_until_it_works_again(gateway, vendor, provider):
    settings = provider(api_key_file=[gateway.key_file("first"), gateway.key_file("second")])
    gateway.configure(settings)
    vendor.respond = lambda call: call.fail(401) if call.key == "first" else call.succeed()
    assert gateway.chat().status_code == 200
    gateway.wait_for_keys(settings, "disabled", "ok")
    vendor.respond = Call.succeed
    gateway.wait_for_keys(settings, "ok", "ok")
    assert [gateway.chat().status_code for _ in range(2)] == [200, 200]
    assert {call.key for call in [call for call in vendor.calls if not call.is_probe][-2:]} == {"first", "second"}


def test_an_account_without_credit_is_not_a_rate_limit(gateway, vendor, provider):
    settings = provider(api_key_file=gateway.key_file("sample-key"))
    gateway.configure(settings)
    vendor.respond = lambda call: call.fail(429, code="insufficient_quota")
    assert gateway.chat().status_code == 502
    gateway.wait_for_keys(settings, "disabled")
    assert gateway.status(settings)["keys"][0]["problem"] == "exhausted"
    assert gateway.chat(node="node2").status_code == 503


@pytest.mark.parametrize("status", [403, 404])
def test_a_refused_model_leaves_the_others_usable(gateway, vendor, provider, status):
    gateway.configure(provider(models=["refused", "allowed"], api_key_file=gateway.key_file("sample-key")))
    vendor.respond = lambda call: call.fail(status) if call.body["model"] == "refused" else call.succeed()
    assert "unknown_model" in gateway.chat("refused").text
    assert gateway.chat("allowed").status_code == 200


def test_a_token_file_is_reread(gateway, vendor, provider):
    file = Path(gateway.key_file("first"))
    gateway.configure(provider(models=["a", "b"], dialect="anthropic", auth="bearer", api_key_file=str(file)))
    file.write_text("second\n")
    eventually(lambda: gateway.chat("b").is_success and vendor.calls[-1].key == "second", "the new token")

    def expire_during_the_call(call):
        if call.key == "third":
            return call.succeed()
        file.write_text("third")
        return call.fail(401)

    vendor.respond = expire_during_the_call
    assert gateway.chat("b").status_code == 200
    assert not any(call.is_probe for call in vendor.calls)
    file.unlink()
    log = gateway.cluster.data / "nodes/node1/log"
    eventually(lambda: file.name in log.read_text(), "the warning")
    assert gateway.chat("a").status_code == 200


def test_rate_limits_of_all_providers_give_429_with_the_shortest_wait(gateway, vendor, provider):
    gateway.configure(provider(model="3000"), provider(model="600"))
    vendor.respond = lambda call: call.fail(429, "Too many tokens", {"Retry-After": call.body["model"]})
    for node in ("node1", *NODES):
        response = gateway.chat(node=node, stream=node == "node2")
        assert (response.status_code, response.json()["error"]["code"]) == (429, "rate_limited")
        assert 300 < int(response.headers["Retry-After"]) <= 601


def test_an_overloaded_provider_is_not_a_rate_limit(gateway, vendor, provider):
    gateway.configure(provider())
    vendor.respond = lambda call: call.fail(529, "Overloaded", {"Retry-After": 600})
    assert [gateway.chat().status_code for _ in range(2)] == [502, 503]


def test_only_an_overflow_is_context_length_exceeded(gateway, vendor, provider):
    overflow = "context_length_exceeded"
    errors = {
        "Input is too long for requested model.": (400, None, overflow),
        "input length and `max_tokens` exceed context limit: 9 + 9 > 10": (400, None, overflow),
        "This model's maximum prompt length is 10 but the request contains 11 tokens.": (400, None, overflow),
        "The prompt is longer than the maximum model length of 10.": (400, None, overflow),
        "Invalid 'tools[0].function.name': string too long.": (400, "string_above_max_length", "bad_request"),
        "'context window' is not of type 'object'": (400, None, "bad_request"),
        "Too many tokens, please wait before trying again.": (400, None, "bad_request"),
        "Request exceeds the maximum size": (413, "request_too_large", "too_large"),
    }

    def respond(call):
        message = call.body["messages"][0]["content"]
        call.fail(errors[message][0], message, code=errors[message][1])

    gateway.configure(provider())
    vendor.respond = respond
    for message, (status, _, code) in errors.items():
        response = gateway.chat(content=message)
        assert (response.status_code, response.json()["error"]["code"]) == (status, code), message

"""A provider's extra headers."""

import json

from gateway import HELLO

TOKEN = "sample-proxy-token"


def test_a_secret_header_is_sent_with_every_call_and_shown_nowhere(gateway, vendor, provider, check):
    settings = provider(embedding_model="vectors", headers={"X-Token": {"file": gateway.key_file(f"Bearer {TOKEN}")}})
    gateway.configure(settings)
    assert gateway.post("/v1/embeddings", {"input": "hello"}).status_code == 200
    vendor.respond = lambda call: call.succeed() if call.is_probe else call.fail(403, f"not for {TOKEN}")
    assert "not for (secret)" in gateway.chat().text
    event = {"error": {"message": f"not for {TOKEN}", "code": 400}}
    vendor.respond = lambda call: call.reply(200, f"data: {json.dumps(event)}\n\n".encode())
    assert "not for (secret)" in gateway.chat(stream=True).text
    assert {call.headers["X-Token"] for call in vendor.calls} == {f"Bearer {TOKEN}"}
    shown = check(providers=[settings]).stdout
    assert "X-Token" in shown
    assert TOKEN not in shown + str(gateway.status(settings)) + (gateway.cluster.data / "nodes/node1/log").read_text()


def test_the_operator_s_headers_take_precedence(gateway, vendor, provider):
    gateway.configure(provider(dialect="anthropic", headers={"Anthropic-Beta": "b,c", "Anthropic-Version": "ours"}))
    gateway.post("/v1/messages", {"messages": HELLO}, headers={"anthropic-beta": "a,b", "anthropic-version": "theirs"})
    [call] = vendor.calls
    assert call.headers.get_all("anthropic-beta") == ["a,b,c"]
    assert call.headers.get_all("anthropic-version") == ["ours"]


def test_invalid_headers_are_reported(gateway, provider, check):
    invalid = [{"Host": "a"}, {"a b": "c"}, {"a": "b\nc"}, {"a": {"env": "NOT_SET"}}, {"a": {"path": "b"}}, ["a"]]
    invalid += [{"authorization": "a"}, {"a": "b", "A": "b"}, {f"h{number}": "a" for number in range(33)}]
    key = gateway.key_file("sample-key")
    errors = check(providers=[provider(headers=headers, api_key_file=key) for headers in invalid]).stderr
    assert [errors.count(f"providers[{index}].headers") for index in range(len(invalid))] == [1] * len(invalid)

"""Only what a provider rejects is removed, and no caller can have anything removed for others."""

import pytest
from gateway import HELLO
from harness import NODES, eventually, unique
from vendor import TEXT

MARKER = {"type": "ephemeral", "ttl": "1h"}
CLAUDE = {
    "messages": HELLO,
    "max_tokens": 4000,
    "thinking": {"type": "adaptive", "display": "omitted"},
    "output_config": {"effort": "max"},
    "system": [{"type": "text", "text": "Be exact.", "cache_control": MARKER}],
}


def flags_of(call):
    return call.body.get("anthropic_beta") or list(filter(None, call.headers.get("anthropic-beta", "").split(",")))


def reject_flags(call):
    unknown = ", ".join(f"`{flag}`" for flag in flags_of(call) if flag.startswith(("new", "advanced")))
    if not unknown:
        return call.succeed()
    if "invoke" in call.path:
        return call.reply(400, {"message": "invalid beta flag"})
    return call.fail(400, f"Unexpected value(s) {unknown} for the `anthropic-beta` header.")


@pytest.fixture(scope="module")
def other_user(gateway):
    name = unique("user")
    gateway.cluster.create_user(name, "admin")
    headers = {"Authorization": f"Bearer {gateway.cluster.token(name)}"}
    url = f"{gateway.cluster.node_url(NODES[0])}/v1/models"
    eventually(lambda: gateway.http.get(url, headers=headers).is_success, "the login")
    return headers


@pytest.mark.parametrize("stream", [False, True])
@pytest.mark.parametrize("platform", ["bedrock", "vertex"])
def test_a_rejected_flag_is_removed_alone_and_remembered(gateway, vendor, provider, other_user, platform, stream):
    gateway.configure(provider(dialect="anthropic", platform=platform))
    vendor.respond = reject_flags
    flags = {"anthropic-beta": "old, new,advanced-tool-use-2025-11-20"}
    for user in ({}, other_user):
        vendor.calls.clear()
        response = gateway.post("/v1/messages", CLAUDE | {"stream": stream}, headers=flags | user)
        assert response.headers["X-Amas-Dropped-Parameters"] == "beta.advanced-tool-use-2025-11-20, beta.new"
        assert flags_of(vendor.calls[-1]) == ["old", "tool-search-tool-2025-10-19"]
        assert vendor.calls[-1].body.items() >= CLAUDE.items()
    assert len(vendor.calls) == 1


def test_invented_flags_cause_few_probes_and_leave_others_theirs(gateway, vendor, provider, other_user):
    gateway.configure(provider(dialect="anthropic", platform="bedrock"))
    vendor.respond = reject_flags
    for batch in range(3):
        flags = ",".join(f"new-{batch}-{number}" for number in range(30))
        assert gateway.post("/v1/messages", CLAUDE, headers={"anthropic-beta": flags}).status_code == 200
    assert sum(call.is_probe for call in vendor.calls) == 64
    gateway.post("/v1/messages", CLAUDE, headers={"anthropic-beta": "old,new"} | other_user)
    assert flags_of(vendor.calls[-1]) == ["old"]


@pytest.mark.parametrize("error", ["thinking: Extra inputs are not permitted", "Bad `old` in anthropic-beta"])
def test_an_error_that_one_request_provoked_changes_nothing_for_others(gateway, vendor, provider, other_user, error):
    gateway.configure(provider(dialect="anthropic"))
    vendor.respond = lambda call: call.fail(400, error) if len(vendor.calls) == 1 else call.succeed()
    assert gateway.post("/v1/messages", CLAUDE, headers={"anthropic-beta": "old"}).status_code == 200
    gateway.post("/v1/messages", CLAUDE, headers={"anthropic-beta": "old"} | other_user)
    assert (vendor.calls[-1].body, flags_of(vendor.calls[-1])) == (CLAUDE | {"model": "m"}, ["old"])


@pytest.mark.parametrize("name", ["store", "max_output_tokens"])
def test_an_error_cannot_remove_a_safeguard(gateway, vendor, provider, name):
    gateway.configure(provider(dialect="openai_responses"))
    vendor.respond = lambda call: call.fail(400, f"Unknown parameter: '{name}'.")
    assert gateway.post("/v1/responses", {"input": "hello", "store": False, "max_output_tokens": 50}).status_code == 400
    assert {(call.body["store"], call.body["max_output_tokens"]) for call in vendor.calls} == {(False, 50)}


def test_rejected_members_are_removed_alone_and_remembered(gateway, vendor, provider):
    def respond(call):
        for path in ("context_management", "system.0.cache_control.ephemeral.scope", "tools.1.custom.defer_loading"):
            if path.rpartition(".")[2].encode() in call.raw:
                return call.fail(400, f"{path}: Extra inputs are not permitted")
        return call.succeed()

    gateway.configure(provider(dialect="anthropic"))
    vendor.respond = respond
    tools = [{"name": name, "input_schema": {"type": "object"}} for name in "ab"]
    body = CLAUDE | {"context_management": {}, "tools": [tool | {"defer_loading": True} for tool in tools]}
    body["system"] = [CLAUDE["system"][0] | {"cache_control": MARKER | {"scope": "global"}}]
    for calls in (4, 5):
        assert gateway.post("/v1/messages", body).status_code == 200
        assert (len(vendor.calls), vendor.calls[-1].body) == (calls, CLAUDE | {"tools": tools, "model": "m"})


@pytest.mark.parametrize(
    ("error", "role"),
    [("messages.2.output_config: Extra inputs are not permitted", "system"), ('Unexpected role "system".', "user")],
)
def test_rejected_system_turns_keep_their_text_and_effort(gateway, vendor, provider, error, role):
    gateway.configure(provider(dialect="anthropic"), provider(model="other"))
    vendor.respond = lambda call: call.fail(400, error) if len(call.body["messages"]) == 3 else call.succeed()
    low = {"output_config": {"effort": "low"}}
    body = CLAUDE | {"messages": [*HELLO, {"role": "system", "content": "Hurry."}, {"role": "system", **low}]}
    assert [gateway.post("/v1/messages", body | {"model": name}).status_code for name in ("m", "m", "other")] == [
        200
    ] * 3
    _, first, second, translated = (call.body for call in vendor.calls)
    assert first == second == CLAUDE | low | {"model": "m", "messages": [*HELLO, {"role": role, "content": "Hurry."}]}
    assert translated["reasoning_effort"] == "low"


def reasoning_model(call):
    errors = {
        "max_tokens": "Unsupported parameter: 'max_tokens' is not supported. Use 'max_completion_tokens' instead.",
        "temperature": "Unsupported value: 'temperature' does not support 0.2 with this model.",
        "stop": "Unsupported parameter: 'stop' is not supported with this model.",
    }
    rejected = [message for name, message in errors.items() if name in call.body]
    return call.fail(400, rejected[0]) if rejected else call.succeed()


@pytest.mark.parametrize(("fields", "rejections"), [({"platform": "azure"}, 2), ({}, 3)])
def test_a_reasoning_model_works_without_settings(gateway, vendor, provider, fields, rejections):
    gateway.configure(provider(**fields))
    vendor.respond = reasoning_model
    for _ in range(2):
        response = gateway.chat(max_tokens=70, temperature=0.2, stop=" ", reasoning_effort="high")
        assert response.json()["choices"][0]["message"]["content"] == TEXT.split()[0]
        assert response.headers["X-Amas-Dropped-Parameters"] == "temperature"
        assert vendor.calls[-1].body.items() >= {"max_completion_tokens": 70, "reasoning_effort": "high"}.items()
    assert len(vendor.calls) == rejections + 2


def test_an_older_azure_api_gets_the_older_name_of_the_limit(gateway, vendor, provider):
    gateway.configure(provider("/openai", platform="azure", api_version="2024-02-01"))
    error = "Unrecognized request argument supplied: max_completion_tokens"
    vendor.respond = lambda call: call.fail(400, error) if b"max_completion" in call.raw else call.succeed()
    assert gateway.chat(max_tokens=70).status_code == 200
    assert vendor.calls[-1].body["max_tokens"] == 70

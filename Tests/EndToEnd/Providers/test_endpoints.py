"""Text completions and compactions through OpenAI's SDK, with and without such an endpoint at the provider."""

import json

import openai
import pytest
from gateway import prices
from harness import NODES, eventually, unique
from vendor import MESSAGE, TEXT, USAGE

PASSWORD = "local_test_password"
PROMPT = f"Connect to postgresql://app:{PASSWORD}@localhost/app"
HISTORY = [
    {"type": "message", "role": "user", "content": [{"type": "input_text", "text": PROMPT}]},
    {"type": "function_call", "call_id": "c", "name": "connect", "arguments": "{}"},
    {"type": "function_call_output", "call_id": "c", "output": "42 tables"},
]
COMPACTION = {"type": "compaction", "id": "cmp_1", "encrypted_content": "c2VhbGVk"}
BODIES = {"/v1/completions": {"prompt": PROMPT}, "/v1/responses/compact": {"input": HISTORY}}


def native(call):
    """Repeats a prompt, and keeps the first item of a conversation."""
    if "/responses/compact" in call.path:
        output = [call.body["input"][0], COMPACTION]
        return call.reply(200, {"object": "response.compaction", "output": output, "usage": USAGE})
    if "prompt" not in call.body:
        return call.succeed()
    text, usage = call.body["prompt"], {"prompt_tokens": 1000, "completion_tokens": 100}
    if not call.body.get("stream"):
        return call.reply(200, {"choices": [{"text": text, "finish_reason": "length"}], "usage": usage})
    chunks = [{"choices": [{"text": letter, "logprobs": {"token_logprobs": [-1]}}]} for letter in text]
    chunks += [{"choices": [{"text": "", "finish_reason": "length"}]}, {"choices": [], "usage": usage}]
    return call.reply(200, "".join(f"data: {json.dumps(chunk)}\n\n" for chunk in chunks).encode())


@pytest.fixture
def client(gateway, vendor):
    vendor.respond = native
    yield openai.OpenAI(base_url=f"{gateway.cluster.node_url('node1')}/v1", api_key=gateway.cluster.key, max_retries=0)
    assert not any(PASSWORD.encode() in call.raw for call in vendor.calls)


@pytest.mark.parametrize(("dialect", "text", "reason"), [("openai", PROMPT, "length"), ("anthropic", TEXT, "stop")])
def test_a_completion_whole_and_streamed(gateway, vendor, provider, client, dialect, text, reason):
    gateway.configure(provider(dialect=dialect, platform="azure"))
    whole = openai.types.Completion.model_validate(client.completions.create(model="m", prompt=PROMPT).to_dict())
    assert (whole.choices[0].text, whole.choices[0].finish_reason, whole.usage.total_tokens) == (text, reason, 1100)
    options = {"stream": True, "stream_options": {"include_usage": True}}
    *chunks, last = client.completions.create(model="m", prompt=PROMPT, max_tokens=200, **options)
    assert "".join(chunk.choices[0].text for chunk in chunks) == text
    assert (chunks[-1].choices[0].finish_reason, last.usage.total_tokens) == (reason, 1100)
    assert [call.body["max_tokens"] for call in vendor.calls] == [16, 200]


def test_a_suffix_and_logprobs_go_to_a_provider_with_the_endpoint(gateway, vendor, provider, client):
    gateway.configure(provider(dialect="anthropic"), provider(completions=False), provider())
    *chunks, _ = client.completions.create(model="m", prompt="abc", suffix=PROMPT, logprobs=0, stream=True)
    assert [chunk.choices[0].logprobs.token_logprobs for chunk in chunks] == [[-1]] * 3
    assert [call.body["suffix"][:7] for call in vendor.calls] == ["Connect"]
    for fields in ({"prompt": ["a", "b"]}, {"prompt": [1]}, {"prompt": None}, {"n": 2}, {"best_of": 2}):
        assert gateway.post("/v1/completions", {"prompt": "a"} | fields).json()["error"]["param"] in fields


@pytest.mark.parametrize(
    ("path", "substitute"), list(zip(BODIES, ["/v1/chat/completions", "/v1/responses"], strict=True))
)
def test_a_missing_endpoint_is_emulated_and_remembered(gateway, vendor, provider, path, substitute):
    gateway.configure(provider(responses=True))
    vendor.respond = lambda call: call.fail(404) if call.path == path else call.succeed()
    assert all(TEXT in gateway.post(path, BODIES[path]).text for _ in range(2))
    assert [call.path for call in vendor.calls] == [path, substitute, substitute]


def test_the_vendor_s_compaction_continues_only_where_it_can_be_read(gateway, vendor, provider, client):
    gateway.configure(provider(model="chat"), provider(responses=True, max_output_tokens=500))
    compacted = client.responses.compact(model="m", input=HISTORY, service_tier="priority")
    output = compacted.to_dict(warnings=False)["output"]
    assert output == [HISTORY[0], COMPACTION]
    assert set(vendor.calls[0].body) == {"model", "input"}
    assert client.responses.create(model="auto", input=output).output_text == TEXT
    assert vendor.calls[1].body["input"][1] == COMPACTION
    with pytest.raises(openai.BadRequestError, match="encrypted compaction"):
        client.responses.create(model="chat", input=output)


def test_another_provider_compacts_with_a_summary(gateway, vendor, provider, client):
    gateway.configure(provider(dialect="anthropic"))
    items = HISTORY
    for _ in range(2):
        items = client.responses.compact(model="m", input=items).to_dict(warnings=False)["output"]
        kept, summary = items
        assert kept == HISTORY[0]
        assert summary["content"][0]["text"].endswith(TEXT)
    assert b"42 tables" in vendor.calls[0].raw
    cut = {**MESSAGE, "content": [{"type": "text", "text": "First"}], "stop_reason": "max_tokens"}
    vendor.respond = lambda call: call.reply(200, cut)
    assert client.responses.compact(model="m", input=HISTORY).to_dict(warnings=False)["output"] == HISTORY


@pytest.mark.parametrize("path", BODIES)
def test_calls_are_booked_and_limited(gateway, vendor, provider, path):
    settings, cluster, user = provider(responses=True, **prices(1000, 10)), gateway.cluster, unique("user")
    gateway.configure(settings)
    vendor.respond = native
    cluster.create_user(user, "admin")
    key = cluster.api("POST", "/auth/api-keys", {"title": "program"}, cluster.token(user))
    cluster.api("PATCH", f"/usage/limits/keys/{key['key_id']}", {"daily_usd": 1})

    def status():
        return gateway.post(path, BODIES[path], headers={"Authorization": f"Bearer {key['key']}"}).status_code

    def booked():
        groups = cluster.api("GET", "/usage?group_by=provider")["groups"]
        return sum(group["cost_usd"] for group in groups if group["provider"] == settings["id"])

    eventually(lambda: status() == 200, "the key")
    eventually(lambda: status() == 429, "the budget")
    eventually(lambda: booked() == pytest.approx(1.001 * len(vendor.calls)), "the ledger")


def test_a_worker_s_calls_are_replayed(gateway, vendor, provider):
    gateway.configure(provider(responses=True))
    vendor.respond = native
    cluster, queue = gateway.cluster, unique("queue")
    cluster.api("POST", "/agents", {"name": queue, "queue": queue, "task_types": [queue], "replay_model_calls": True})
    cluster.submit("replayed", task_type=queue)
    requests = [*BODIES.items(), ("/v1/completions", {"prompt": PROMPT, "stream": True})]
    claim = {"queues": [queue], "worker": "worker", "lease_seconds": 600}
    attempts = []
    for node in NODES[:2]:
        [job] = eventually(lambda: cluster.api("POST", "/work/claim", claim), "the job")["jobs"]
        headers = {"Authorization": f"Bearer {job['lease']}"}
        attempts.append([gateway.post(path, body, node, headers).raise_for_status().text for path, body in requests])
        cluster.api("POST", "/work/complete", {"lease": job["lease"], "release": True})
    assert attempts[0] == attempts[1]
    assert len(vendor.calls) == len(requests)

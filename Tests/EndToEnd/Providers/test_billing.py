"""The ledger against what a vendor would bill."""

import csv
import json

import pytest
from gateway import prices
from harness import eventually, unique
from replies import chat_body, ledger, response_event, sse, streaming
from vendor import EVENTS, MESSAGE

COUNTS = {"prompt_tokens": 1000, "completion_tokens": 100}
WORD = {"type": "response.output_text.delta", "output_index": 1, "delta": "word"}
LISTED = {
    "mode": "chat",
    "litellm_provider": "sample",
    "input_cost_per_token": 4e-6,
    "output_cost_per_token": 2e-5,
    "input_cost_per_token_flex": 2e-6,
    "output_cost_per_token_flex": 1e-5,
    "input_cost_per_token_priority": 8e-6,
    "output_cost_per_token_priority": 5e-5,
    "input_cost_per_audio_token": 4e-5,
    "output_cost_per_audio_token": 8e-5,
    "regional_endpoint_uplift_multiplier": 1.1,
    "provider_specific_entry": {"fast": 6, "us": 1.1},
}
AUDIO = {"prompt_tokens_details": {"audio_tokens": 500}, "completion_tokens_details": {"audio_tokens": 100}}
FAST = {**MESSAGE["usage"], "speed": "fast", "inference_geo": "us", "output_tokens_details": {"thinking_tokens": 60}}
GEMINI = {
    "candidates": [{"content": {"parts": [{"text": "ok"}]}, "finishReason": "STOP"}],
    "usageMetadata": {
        "promptTokenCount": 900,
        "toolUsePromptTokenCount": 100,
        "candidatesTokenCount": 100,
        "trafficType": "ON_DEMAND_FLEX",
    },
}


def totals(gateway, settings):
    return gateway.cluster.api("GET", f"/usage?provider={settings['id']}")["totals"]


def leave_stream(gateway, vendor, events, prompt="hello"):
    def respond(call):
        call.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + sse(*events))
        call.rfile.read()

    vendor.respond = respond
    body = {"model": "m", "messages": [{"role": "user", "content": prompt}], "stream": True}
    with gateway.http.stream("POST", gateway.cluster.node_url("node1") + "/v1/chat/completions", json=body) as reply:
        assert any("word" in line for line in reply.iter_lines())


@pytest.mark.parametrize(
    ("fields", "body", "expected"),
    [
        ({}, chat_body(usage=COUNTS, service_tier="flex"), {"cost_usd": 0.003, "service_tier": "flex"}),
        ({}, chat_body(usage=COUNTS, service_tier="priority"), {"cost_usd": 0.013}),
        ({}, chat_body(usage=COUNTS, service_tier="scale"), {"cost_usd": 0.006, "estimated": True}),
        ({}, chat_body(usage=COUNTS | AUDIO), {"cost_usd": 0.03, "audio_input_tokens": 500}),
        ({"price_factor": 0.5}, chat_body(usage=COUNTS), {"cost_usd": 0.003, "service_tier": None}),
        ({"path": "/locations/global", "dialect": "gemini"}, GEMINI, {"cost_usd": 0.003}),
        ({"path": "/locations/us-east5", "dialect": "gemini"}, GEMINI, {"cost_usd": 0.0033}),
        (
            {"dialect": "anthropic"},
            {**MESSAGE, "stop_reason": "end_turn", "usage": FAST},
            {"cost_usd": 0.0396, "reasoning_tokens": 60, "provider_request_id": "msg_1"},
        ),
    ],
)
def test_every_reported_count_has_its_imported_price(gateway, vendor, provider, amas, tmp_path, fields, body, expected):
    (tmp_path / "list").write_text(json.dumps({"m": LISTED}))
    for _ in range(2):
        assert amas("providers", "import-prices", tmp_path / "list", "--to", tmp_path / "prices").returncode == 0
    assert json.loads((tmp_path / "prices").read_text())["prices"] == {"sample/m": prices(4, 20)}
    settings = provider(price_id="sample/m", **fields)
    gateway.configure(settings, providers_prices=str(tmp_path / "prices"))
    vendor.respond = lambda call: call.reply(200, body)
    assert float(gateway.chat().headers["X-Amas-Cost-USD"]) == expected["cost_usd"]
    (call,) = ledger(gateway, settings)
    assert call == call | {"estimated": False, "priced": True} | expected


def test_incomplete_prices_are_refused(provider, check):
    result = check(providers=[provider(**prices(1, 1), flex_input_usd_per_million_tokens=1, price_factor=0)])
    assert "flex_output_usd_per_million_tokens" in result.stderr and "price_factor" in result.stderr


@pytest.mark.parametrize("form", ["whole", "one event", "two events"])
def test_a_failed_response_costs_its_reported_counts(gateway, vendor, provider, form):
    settings = provider(dialect="openai_responses", **prices(5, 30))
    gateway.configure(settings)
    error = {"code": "bio_policy", "message": "stopped"}
    failed = response_event("failed", error=error, usage={"input_tokens": 400, "output_tokens": 3000})
    headers = {"X-Request-ID": "req_42"}
    vendor.respond = {
        "whole": lambda call: call.reply(200, failed["response"], headers),
        "one event": streaming(failed, headers=headers),
        "two events": streaming(WORD, {"type": "error", **error}, failed, headers=headers),
    }[form]
    assert "stopped" in gateway.chat(stream=form != "whole").text
    (call,) = ledger(gateway, settings)
    assert (call["cost_usd"], call["estimated"], call["provider_request_id"]) == (0.092, False, "req_42")


@pytest.mark.parametrize("dialect", ["openai_responses", "anthropic"])
def test_a_stream_that_is_left_costs_its_encrypted_reasoning(gateway, vendor, provider, dialect):
    settings = provider(dialect=dialect, **prices(0, 10))
    gateway.configure(settings)
    encrypted = "A" * 16_000
    item = {"type": "response.output_item.done", "item": {"type": "reasoning", "encrypted_content": encrypted}}
    deltas = [EVENTS[2] | {"delta": delta} for delta in ({"signature": encrypted}, {"text": "word"})]
    events = [EVENTS[0], *deltas] if dialect == "anthropic" else [response_event("created"), item, WORD]
    leave_stream(gateway, vendor, events)
    (call,) = ledger(gateway, settings)
    assert (call["output_tokens"], call["reasoning_tokens"], call["estimated"]) == (3001, 3000, True)
    assert call["provider_request_id"] == ("msg_1" if dialect == "anthropic" else "resp_7")
    found = totals(gateway, settings)
    assert (found["estimated_calls"], found["estimated_cost_usd"]) == (1, 0.03001)


def test_a_stream_that_is_left_has_the_cache_hits_of_its_conversation(gateway, vendor, provider):
    settings = provider(**prices(5, 0), cached_input_usd_per_million_tokens=0.5)
    gateway.configure(settings)
    counts = {"prompt_tokens": 8000, "completion_tokens": 5, "prompt_tokens_details": {"cached_tokens": 7900}}
    vendor.respond = streaming(chat_body(usage=counts))
    gateway.chat(content="long " * 8000, stream=True)
    for count, prompt in (2, "long " * 8000), (3, "else " * 8000):
        leave_stream(gateway, vendor, [chat_body("word", None, "delta")], prompt)
        calls = ledger(gateway, settings, count)
    assert [(call["cost_usd"], call["estimated"]) for call in calls] == [
        (0.00445, False),
        (0.00445, True),
        (0.05, True),
    ]


def test_tiny_costs_add_up_in_the_ledger_and_in_budgets(gateway, vendor, provider):
    settings = provider(embedding_model="vectors", embedding_usd_per_million_tokens=0.02)
    gateway.configure(settings)
    cluster = gateway.cluster
    user = unique("user")
    cluster.create_user(user, "manager")
    token = cluster.token(user)
    key = cluster.api("POST", "/auth/api-keys", {"title": "indexer"}, token)
    cluster.api("PATCH", f"/usage/limits/keys/{key['key_id']}", {"daily_usd": 1})
    cluster.send("GET", "/api/v1/cluster/settings?consistency=strong", url=cluster.node_url("node1"))
    vendor.respond = lambda call: call.reply(200, {"data": [{"embedding": [1]}], "usage": {"prompt_tokens": 10}})
    headers = {"Authorization": f"Bearer {key['key']}"}
    for _ in range(21):
        response = gateway.post("/v1/embeddings", {"model": "vectors", "input": "text"}, headers=headers)
        assert response.headers["X-Amas-Cost-USD"] == "0.0000002"
    assert {call["cost_usd"] for call in ledger(gateway, settings, 21)} == {2e-7}
    assert totals(gateway, settings)["cost_usd"] == 4.2e-6
    assert gateway.status(settings)["cost_usd"] == 4e-6
    eventually(lambda: cluster.api("GET", "/usage/limits", None, token)["limits"][0]["spent_today_usd"] == 4e-6, "4 µ$")


@pytest.mark.parametrize("fields", [{}, prices(0, 0)])
def test_a_model_without_a_price_differs_from_a_free_one(gateway, provider, amas, fields):
    settings = provider(**fields)
    gateway.configure(settings)
    gateway.chat()
    is_priced = bool(fields)
    assert ledger(gateway, settings)[0]["priced"] == gateway.status(settings)["priced"] == is_priced
    assert totals(gateway, settings)["unpriced_calls"] == (0 if is_priced else 1)
    login = {"AMAS_URL": gateway.cluster.url, "AMAS_TOKEN": gateway.cluster.key}
    for command in ("usage", "--provider", settings["id"]), ("providers", "list"):
        result = amas(*command, **login)
        assert ("no price" in result.stdout + result.stderr) != is_priced


def test_a_spreadsheet_reads_tags_as_text(gateway, provider):
    settings = provider()
    gateway.configure(settings)
    gateway.chat(headers={"X-Amas-Tags": "007,2E4,3/4,true,v1,e"})
    ledger(gateway, settings)
    text = gateway.cluster.send("GET", f"/api/v1/usage/export?group_by=tag&provider={settings['id']}").text
    assert {row["tag"] for row in csv.DictReader(text.splitlines())} == {"'007", "'2E4", "'3/4", "'true", "v1", "e"}

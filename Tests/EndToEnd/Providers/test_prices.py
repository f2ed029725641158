"""amas providers import-prices, and the prices that result."""

import json

import pytest
from gateway import prices

CHAT = {"mode": "chat", "litellm_provider": "azure", "input_cost_per_token": 3e-6, "output_cost_per_token": 1.5e-5}
LONG = {"input_cost_per_token_above_200k_tokens": 6e-6, "output_cost_per_token_above_200k_tokens": 3e-5}
CACHE = {
    "cache_read_input_token_cost": 3e-7,
    "cache_creation_input_token_cost": 4e-6,
    "cache_creation_input_token_cost_above_1hr": 7e-6,
}
TIERS = [{**CHAT, "range": [0, 500]}, {"input_cost_per_token": 1e-5, "output_cost_per_token": 0, "range": [500, 9000]}]
IMPORTED = {
    "azure/gpt": CHAT,
    "azure/discounted": CHAT,
    "azure/tiered": {"mode": "chat", "litellm_provider": "azure", "tiered_pricing": TIERS},
    "azure/vectors": {**CHAT, "mode": "embedding", "input_cost_per_token": 2e-8},
    "us.claude": {**CHAT, **LONG, **CACHE, "litellm_provider": "bedrock_converse"},
}
SKIPPED = {
    "painter": {**CHAT, "mode": "image_generation"},
    "misnamed": {**CHAT, "litellm_provider": "Azure "},
    "negative": {**CHAT, "input_cost_per_token": -1},
    "textual": {**CHAT, "cache_read_input_token_cost": "3e-7"},
    "unpriced": {**CHAT, "input_cost_per_token": 0, "output_cost_per_token": 0},
    "three-tiers": {**CHAT, **LONG, "input_cost_per_token_above_500k_tokens": 9e-6},
    "gpt": {**CHAT, "input_cost_per_token": 1e-3},
}


@pytest.fixture
def target(tmp_path):
    return tmp_path / "prices.json"


@pytest.fixture
def run_import(amas, tmp_path, target):
    def run(entries, *flags):
        (tmp_path / "list.json").write_text(json.dumps(entries), encoding="utf-8-sig")
        return amas("providers", "import-prices", tmp_path / "list.json", "--to", target, *flags)

    return run


def test_prices_are_converted_and_skipped_entries_are_named(run_import, target):
    result = run_import(IMPORTED | SKIPPED)
    assert all(name in result.stderr for name in SKIPPED), result.stderr
    imported = json.loads(target.read_text())["prices"]
    assert len(imported) == len(IMPORTED)
    assert imported["azure/gpt"] == prices(3, 15)
    assert imported["bedrock/us.claude"] == {
        **prices(3, 15),
        "cached_input_usd_per_million_tokens": 0.3,
        "cache_write_usd_per_million_tokens": 4,
        "cache_write_1h_usd_per_million_tokens": 7,
        "long_prompt_tokens": 200_000,
        "long_prompt_input_usd_per_million_tokens": 6,
        "long_prompt_output_usd_per_million_tokens": 30,
    }


def test_calls_cost_the_imported_price_unless_one_is_configured(gateway, provider, run_import, target):
    run_import(IMPORTED)
    models = ["gpt", "tiered", {"model": "discounted", **prices(1, 0)}, {"model": "ours", "price_id": "azure/gpt"}]
    gateway.configure(
        provider(platform="azure", models=models, embedding_model="vectors"), providers_prices=str(target)
    )
    costs = {"gpt": 0.0045, "tiered": 0.01, "discounted": 0.001, "ours": 0.0045}
    assert {model: float(gateway.chat(model).headers["X-Amas-Cost-USD"]) for model in costs} == costs
    response = gateway.post("/v1/embeddings", {"model": "vectors", "input": "hello"})
    assert float(response.headers["X-Amas-Cost-USD"]) == 0.00002


def test_a_later_import_loses_no_model_and_no_edit(run_import, target):
    run_import(IMPORTED)
    assert "kept 4" in run_import({"azure/gpt": {**CHAT, "output_cost_per_token": 1e-6}}).stderr
    document = json.loads(target.read_text())
    assert (document["prices"]["azure/gpt"], len(document["prices"])) == (prices(3, 1), len(IMPORTED))
    document["prices"]["azure/gpt"] = prices(2, 2)
    target.write_text(json.dumps(document))
    assert "was edited" in run_import(IMPORTED).stderr
    assert [run_import(useless, "--force").returncode for useless in ([], {})] == [2, 2]
    assert json.loads(target.read_text()) == document
    assert run_import(IMPORTED, "--force").returncode == 0
    assert json.loads(target.read_text())["prices"]["azure/gpt"] == prices(3, 15)

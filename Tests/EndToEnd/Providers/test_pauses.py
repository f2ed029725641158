"""A rate limit pauses one model, and one request cannot cause a long pause."""

import pytest
from harness import NODES, eventually
from vendor import Call

DAY = {"Retry-After": 86_400}


def test_an_oversized_request_pauses_nothing(gateway, vendor, provider):
    settings = provider()
    gateway.configure(settings)
    vendor.respond = lambda call: call.fail(429, headers=DAY) if b"oversized" in call.raw else call.succeed()
    assert gateway.chat(content="oversized").status_code == 429
    assert [call.is_probe for call in vendor.calls] == [False, True]
    assert [gateway.chat(node=node).status_code for node in NODES] == [200] * 3
    assert gateway.status(settings)["paused_models"] == []


@pytest.mark.parametrize("limited", ["small", "large", "vectors"])
def test_a_confirmed_limit_pauses_one_model_on_all_nodes(gateway, vendor, provider, amas, limited):
    def status_of(model, node="node1"):
        if model == "vectors":
            return gateway.post("/v1/embeddings", {"input": "hello"}, node).status_code
        return gateway.chat(model, node=node).status_code

    settings = provider(models=["small", "large"], embedding_model="vectors", api_key_file=gateway.key_file("sample"))
    gateway.configure(settings)
    vendor.respond = lambda call: call.fail(429, headers=DAY) if call.body["model"] == limited else call.succeed()
    assert status_of(limited) == 429
    gateway.wait_for_keys(settings, "limited")
    vendor.respond = Call.succeed
    for node in NODES:
        assert [pause["model"] for pause in gateway.status(settings, node)["paused_models"]] == [limited]
        for model in ("small", "large", "vectors"):
            assert status_of(model, node) == (429 if model == limited else 200)

    login = {"AMAS_URL": gateway.cluster.url, "AMAS_TOKEN": gateway.cluster.key}
    assert f"{settings['id']}/{limited} is rate limited" in amas("providers", "list", **login).stdout
    amas("breakers", "reset", settings["id"], **login).check_returncode()
    eventually(lambda: status_of(limited) == 200, "the end of the pause")

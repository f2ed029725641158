"""Several models of one provider, and several deployments of one model."""

from gateway import HELLO, prices
from harness import NODES, eventually, unique

MODELS = [
    {"model": "small", "images": False, **prices(1, 2)},
    {"model": "vendor/large-v1", "model_name": "large", "sampling": True, **prices(10, 20)},
]


def test_every_name_selects_its_model_with_its_price_and_rules(gateway, vendor, provider):
    settings = provider(models=MODELS, sampling=False)
    name = settings["id"]
    gateway.configure(settings, router={"model_aliases": [f"best={name}/large", f"usual={name}"]})
    expected = {
        ("small", 0.0012, None): ["auto", name, "small", "usual"],
        ("vendor/large-v1", 0.012, 0.5): ["large", "vendor/large-v1", f"{name}/vendor/large-v1", "best"],
    }
    for result, models in expected.items():
        for model in models:
            cost = float(gateway.chat(model, temperature=0.5).headers["X-Amas-Cost-USD"])
            sent = vendor.calls[-1].body
            assert (sent["model"], cost, sent.get("temperature")) == result, model
    listed = {model["id"] for model in gateway.cluster.send("GET", "/v1/models").json["data"]}
    assert {f"{name}/small", f"{name}/large", "best"} <= listed
    assert [model["model_name"] for model in gateway.status(settings)["models"]] == ["small", "large"]


def test_images_budgets_and_the_cache_use_the_chosen_model(gateway, vendor, provider):
    settings = provider(models=MODELS)
    gateway.configure(settings)
    for model in ("small", "large") * 2:
        assert gateway.chat(model, headers={"X-Amas-Cache": "max-age=600"}).status_code == 200
    assert [call.body["model"] for call in vendor.calls] == ["small", "vendor/large-v1"]
    budget = {"X-Amas-Budget-USD": "0.01"}
    assert [gateway.chat(model, headers=budget).status_code for model in ("small", "large")] == [200, 400]
    image = [{"type": "image_url", "image_url": {"url": "data:image/png;base64,AAAA"}}]
    dropped = [gateway.chat(model, image).headers.get("X-Amas-Dropped-Parameters") for model in ("small", "large")]
    assert dropped == ["content.image", None]


def test_an_agent_and_the_provider_test_can_name_a_model(gateway, vendor, provider, amas):
    settings = provider(models=MODELS)
    gateway.configure(settings)
    cluster = gateway.cluster
    name = unique("agent")
    agent = {
        "name": name,
        "task_types": [name],
        "prompt": "Explain.",
        "tools": ["read_file"],
        "model": f"{settings['id']}/large",
    }
    cluster.api("POST", "/agents", agent)
    cluster.wait_for(cluster.submit("Explain", task_type=name))
    assert {call.body["model"] for call in vendor.calls} == {"vendor/large-v1"}
    vendor.calls.clear()
    amas("providers", "test", settings["id"], "--model", "large", **cluster.variables)
    assert {call.body["model"] for call in vendor.calls} == {"vendor/large-v1"}
    assert "small, vendor/large-v1" in amas("providers", "list", **cluster.variables).stdout


def test_weights_divide_conversations_and_each_keeps_its_deployment(gateway, vendor, provider):
    east = provider(id="east", model="east-v1", model_name="shared", weight=3)
    west = provider(id="west", model="shared", weight=1)
    gateway.configure(east, west, provider(model="shared"))

    def served(**request):
        return gateway.chat("shared", **request).headers["X-Amas-Provider"]

    first = {f"topic {number}": served(content=f"topic {number}") for number in range(100)}
    assert set(first.values()) == {"east", "west"}
    assert 65 <= list(first.values()).count("east") <= 85
    for topic in list(first)[:12]:
        later = [{"role": "user", "content": topic}, {"role": "assistant", "content": "yes"}, *HELLO]
        assert served(messages=later, node="node2") == first[topic]

    sessions = {name: served(prompt_cache_key=name) for name in "abcdefghijkl"}
    assert set(sessions.values()) == {"east", "west"}
    for node, header in zip(NODES, ("X-Claude-Code-Session-Id", "session-id", "thread-id"), strict=True):
        assert {name: served(content=header, node=node, headers={header: name}) for name in sessions} == sessions

    vendor.respond = lambda call: call.fail(500) if call.body["model"] == "east-v1" else call.succeed()
    assert {served(prompt_cache_key=name) for name in sessions} == {"west"}


def test_a_session_keeps_its_key(gateway, vendor, provider):
    gateway.configure(provider(api_key_file=[gateway.key_file("first"), gateway.key_file("second")]))
    for node in NODES * 2:
        assert gateway.chat(node=node, prompt_cache_key="session").status_code == 200
    assert len({call.key for call in vendor.calls}) == 1


def test_each_configuration_error_is_reported_once_at_its_field(gateway, provider, check):
    key = gateway.key_file("sample-key")
    signed = {"platform": "bedrock", "auth": "aws_sigv4", "api_key_file": key}
    cases = [
        (provider(models="a"), "models"),
        (provider(models=["a", "b"], tier=9), "tier"),
        (provider(models=["a", "b"], wieght=1), "wieght"),
        (provider(models=["a", {"model": "b", "model_name": "a"}]), "models[1].model"),
        (provider(models=[{"model": "a", "requests_per_minute": 1}]), "models[0].requests_per_minute"),
        (provider(models=[{"model": "a", "weight": 0}]), "models[0].weight"),
        (provider(model="a", models=["b"], **prices(1, 1)), "models[0].input_usd_per_million_tokens"),
        (provider(models=[f"m{number}" for number in range(65)]), "models"),
        (provider(platform="cloud"), "platform"),
        (provider(platform="azure", api_version="2024-10-21"), "api_version"),
        (provider(auth="bearer"), "auth"),
        (provider(**signed), "aws_region"),
        (provider(**signed, aws_region="us-east-1"), "api_key_file"),
        (provider(price_id="nobody/nothing"), "price_id"),
        ({"id": "anthropic", "platform": "vertex", "api_key_file": key}, "base_url"),
    ]
    result = check(providers=[settings for settings, _ in cases])
    assert result.returncode != 0
    for index, (_, field) in enumerate(cases):
        assert result.stderr.count(f"providers[{index}].{field}") == 1, result.stderr


def test_a_key_that_may_use_only_a_further_model_gets_that_one(gateway, vendor, provider):
    settings = provider(models=MODELS)
    gateway.configure(settings, router={"model_aliases": [f"usual={settings['id']}"]})
    cluster, user = gateway.cluster, unique("user")
    cluster.create_user(user, "admin")
    key = cluster.api("POST", "/auth/api-keys", {"title": "program"}, cluster.token(user))
    cluster.api("PATCH", f"/usage/limits/keys/{key['key_id']}", {"models": ["large"]})

    def listed(node):
        return cluster.send("GET", "/v1/models", token=key["key"], url=cluster.node_url(node)).text

    eventually(lambda: not any("usual" in listed(node) for node in NODES), "the limits on every node")
    headers = {"Authorization": f"Bearer {key['key']}"}
    statuses = [gateway.chat(model, headers=headers).status_code for model in ("auto", "large", "small", "usual")]
    assert statuses == [200, 200, 403, 403]
    cluster.wait_for(cluster.submit("limited", key["key"]))
    assert len(vendor.calls) > 2
    assert {call.body["model"] for call in vendor.calls} == {"vendor/large-v1"}

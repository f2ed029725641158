"""Budgets, token rates and allowed models, and the ways around them that must stay closed."""

import contextlib
import json
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from callers import CODE, COST, Caller, amas, catch_up
from harness import NODES, eventually, unique


@pytest.fixture(autouse=True)
def within_one_day():
    """Budgets start again at midnight."""
    left = 86_400 - time.time() % 86_400
    if left < 30:
        time.sleep(left)


def assert_spent(reply, word):
    assert reply.status == 429 and "insufficient_quota" in reply.text and word in reply.text, reply


def models_of(caller, task):
    return {call["model"] for call in caller.calls(task_id=task)}


@pytest.mark.parametrize("period", ["daily", "monthly"])
def test_a_key_s_budget_holds_on_all_nodes(alice, key, period):
    key.limit(**{f"{period}_usd": COST})
    assert key.chat().status == 200
    assert_spent(key.chat(), period)
    key.await_spending(COST)
    for node in NODES:
        assert_spent(key.chat(node=node, stream=True), period)
    assert alice.chat().status == 200
    key.limit(**{f"{period}_usd": None})
    assert key.chat().status == 200
    assert key.api("GET", "/usage/limits")["limits"] == []


@contextlib.contextmanager
def holding_the_budget(cluster, key):
    """A running call reserves all of the key's budget. Yields a second call that waits for it."""
    providers = cluster.providers
    providers.held.clear()
    providers.released.clear()
    key.limit(daily_usd=5 * COST)
    with ThreadPoolExecutor() as pool:
        running = pool.submit(key.chat, text="hold", max_tokens=10_000)
        try:
            assert providers.held.wait(60)
            waiting = pool.submit(key.chat)
            eventually(lambda: "\namas_budget_waiting_calls 1" in metrics(cluster), "a waiting call")
            yield waiting
        finally:
            providers.released.set()
    assert running.result().status == 200


def metrics(cluster):
    return cluster.send("GET", "/metrics", url=cluster.node_url("node1")).text


def test_a_call_waits_for_a_reservation_as_long_as_its_timeout_allows(cluster, key):
    with holding_the_budget(cluster, key) as waiting:
        reply = key.chat(headers={"X-Amas-Timeout": "1"})
        assert reply.status == 429 and "rate_limited" in reply.text and "reserved" in reply.text
    assert waiting.result().status == 200
    key.await_spending(2 * COST)
    assert f'amas_budget_used_ratio{{holder="key/{key.id}",period="daily"}} 0.4' in metrics(cluster)


@pytest.mark.parametrize(("limit", "status"), [(0, 429), (1000, 200), (None, 200)])
def test_a_changed_limit_applies_to_waiting_calls(cluster, key, limit, status):
    with holding_the_budget(cluster, key) as waiting:
        key.limit(daily_usd=limit)
        assert waiting.result().status == status


def test_parallel_calls_without_an_output_limit_are_all_served(key):
    key.limit(daily_usd=20 * COST)
    with ThreadPoolExecutor(12) as pool:
        replies = pool.map(lambda node: key.chat(node=node, max_tokens=None), [*NODES] * 4)
    assert [reply.status for reply in replies] == [200] * 12


def test_a_team_s_budget_is_shared_and_holds_without_naming_the_team(cluster, alice):
    other_team = unique("a")
    colleague = Caller(cluster, alice.team, other_team)
    assert alice.chat().status == 200
    alice.limit_team(monthly_usd=COST)
    alice.await_spending(COST)
    assert_spent(colleague.chat(), alice.team)
    assert_spent(alice.with_key().chat(), alice.team)
    assert colleague.chat(headers={"X-Amas-Team": other_team}).status == 200
    task = cluster.wait_for(alice.run(team=None))
    assert task["execution_metadata"]["cost_usd"] == 0 and "monthly budget" in json.dumps(task)


def test_the_token_rate_counts_the_calls_of_all_nodes(key):
    key.limit(tokens_per_minute=100)
    assert key.send("POST", "/v1/embeddings", {"model": "vectors", "input": "a"}, node="node2").status == 200
    assert key.chat().status == 200
    key.await_spending(COST)
    for node in "node1", "node2":
        reply = key.chat(node=node)
        assert reply.status == 429 and "100 tokens per minute" in reply.text
    key.limit(tokens_per_minute=1_000_000)
    assert key.chat().status == 200


def test_only_allowed_models_are_listed_and_called(key):
    cached = {"X-Amas-Cache": "max-age=600"}
    assert key.chat(headers=cached).status == 200
    key.limit(models=["small-*", "vectors"])
    key.limit_team(models=["small-1", "large-1"])
    listed = key.send("GET", "/v1/models").text
    assert "small-1" in listed and "large-1" not in listed and "vectors" not in listed
    assert key.send("GET", "/v1/models/large-1").status == 404
    for name in "large-1", "first", "first/large-1":
        assert key.chat(name, headers=cached).status == 403
    assert key.send("POST", "/v1/embeddings", {"model": "vectors", "input": "a"}).status == 403
    assert key.chat("auto").status == 200
    assert key.calls(2)[0]["model"] == "small-1"
    assert models_of(key, key.run()) == {"small-1"}


def test_successors_inherit_limits_and_spending(cluster, alice, key):
    key.limit(daily_usd=COST, models=["small-*"])
    assert key.chat("small-1").status == 200
    second, third = alice.with_key(), alice.with_key()
    second.limit(daily_usd=100, monthly_usd=50, models=["small-1", "large-1"])
    for old, new in (key, second), (second, third):
        alice.api("DELETE", f"/auth/api-keys/{old.id}?successor={new.id}")
    third.await_spending(COST)
    (limits,) = alice.api("GET", "/usage/limits")["limits"]
    assert (limits["daily_usd"], limits["monthly_usd"], limits["models"]) == (COST, 50, ["small-1"])
    assert_spent(third.chat("small-1"), third.id)
    foreign = Caller(cluster).with_key()
    assert alice.send("DELETE", f"/api/v1/auth/api-keys/{third.id}?successor={foreign.id}").status == 422
    assert foreign.api("GET", "/usage/limits")["limits"] == []


@pytest.mark.parametrize("limit", [Caller.limit, Caller.limit_team])
def test_an_administrator_s_limited_key_cannot_escape(cluster, limit):
    admin = Caller(cluster, unique("team"), role="admin")
    key = admin.with_key()
    limit(key, models=["small-1"])
    for method, path, body in [
        ("PATCH", f"/usage/limits/keys/{key.id}", {"models": None}),
        ("PATCH", f"/usage/limits/teams/{key.team}", {"models": None}),
        ("PATCH", f"/users/{key.name}", {"teams": []}),
        ("POST", "/users", {"name": unique("user"), "roles": ["user"]}),
        ("POST", f"/users/{key.name}/work/reassign", {"to": key.name}),
        ("POST", "/auth/api-keys", {"title": "another"}),
    ]:
        assert key.send(method, f"/api/v1{path}", body).status == 403, path
    assert "not allowed" in key.api("POST", "/agents/ai-providers/first/test", {"check": "chat"})["detail"]
    assert key.api("POST", "/agents/ai-providers/second/test", {"check": "stream"})["status"] == "ok"
    assert [call["cost_usd"] for call in key.calls(key=key.id)] == [COST]
    assert models_of(key, key.run(team="another")) == {"small-1"}


def test_who_runs_another_user_s_task_pays_for_it(cluster, key):
    creator = Caller(cluster, unique("team"))
    task = creator.api("POST", "/tasks", {**CODE, "auto_execute": False})["task_id"]
    key.limit(models=["small-1"])
    key.api("POST", f"/tasks/{task}/execute")
    cluster.wait_for(task)
    rows = {(call["user"], call["key"], call["team"], call["model"]) for call in key.calls(task_id=task)}
    assert rows == {(key.name, key.id, key.team, "small-1")}
    assert creator.groups("user") == {}


def test_a_rule_s_tasks_have_the_limits_of_its_key(cluster, key):
    key.limit(models=["small-1"])
    rule = {"name": unique("rule"), "source": "tasks", "events": ["task.cancelled"], "task": CODE}
    key.api("POST", "/rules", rule)
    task = key.api("POST", "/tasks", {**CODE, "auto_execute": False})["task_id"]
    key.api("POST", f"/tasks/{task}/cancel")
    assert {(call["key"], call["model"]) for call in key.calls()} == {(key.id, "small-1")}
    key.api("DELETE", f"/rules/{rule['name']}")


def test_a_lease_has_the_limits_of_the_task_s_key_and_of_the_worker_s(cluster, alice, key):
    queue = unique("agent")
    alice.api("POST", "/agents", {"name": queue, "queue": queue})
    worker = Caller(cluster).with_key(queues=[queue])
    worker.limit(daily_usd=COST)
    key.limit(models=["small-1"])
    task = key.api("POST", "/tasks", {"title": "a task", "task_type": queue})["task_id"]
    claim = {"queues": [queue], "worker": "w", "lease_seconds": 600}
    (job,) = eventually(lambda: (worker.api("POST", "/work/claim", claim) or {}).get("jobs"), "the job")
    successor = alice.with_key()
    alice.api("DELETE", f"/auth/api-keys/{key.id}?successor={successor.id}")
    catch_up(cluster)
    lease = worker.with_token(job["lease"])
    assert lease.chat("large-1").status == 403
    assert lease.chat("small-1").status == 200
    assert_spent(lease.chat("small-1"), worker.id)
    (call,) = alice.calls()
    assert (call["task_id"], call["agent"], call["key"]) == (task, queue, successor.id)


def test_only_administrators_set_valid_limits(cluster, alice, key):
    path = f"/api/v1/usage/limits/keys/{key.id}"
    assert alice.send("PATCH", path, {"daily_usd": 1}).status == 403
    for body in {"daily_usd": -1}, {"tokens_per_minute": 0}, {"models": ["a*b"]}, {"models": "a"}, {"weekly_usd": 1}:
        assert cluster.send("PATCH", path, body).status == 422, body
    for holder in "keys/unknown", "teams/unknown":
        assert cluster.send("PATCH", f"/api/v1/usage/limits/{holder}", {"daily_usd": 1}).status == 404
    amas(cluster, "usage", "limit", "--key", key.id, "--daily-usd", "2.5", "--tokens-per-minute", "9", "--model", "m")
    amas(cluster, "usage", "limit", "--key", key.id, "--tokens-per-minute", "unlimited")
    (limits,) = key.api("GET", "/usage/limits")["limits"]
    assert (limits["daily_usd"], limits["tokens_per_minute"], limits["models"]) == (2.5, None, ["m"])
    assert key.id in amas(cluster, "usage", "limits")

"""What the ledger records, and who can read it."""

import csv

import pytest
from callers import COST, Caller, amas
from harness import NODES, unique


def test_calls_of_all_nodes_are_grouped_by_each_attribute(alice, key):
    for node in NODES:
        assert key.chat(headers={"X-Amas-Tags": "ci, app:web,ci"}, node=node).status == 200
    assert alice.chat("small-1", stream=True).status == 200
    newest, call = alice.calls(4)[:2]
    assert (newest["key"], newest["cost_usd"], newest["status"]) == (None, COST, "completed")
    assert (call["input_tokens"], call["cached_input_tokens"], call["output_tokens"]) == (1000, 200, 100)
    assert call["tags"] == ["app:web", "ci"]
    one, three, four = ((count, count * COST) for count in (1, 3, 4))
    assert alice.groups("user") == {alice.name: four}
    assert alice.groups("team") == {alice.team: four}
    assert alice.groups("agent") == {None: four}
    assert alice.groups("key") == {key.id: three, None: one}
    assert alice.groups("model") == {"large-1": three, "small-1": one}
    assert alice.groups("provider", tag="ci") == {"first": three}
    assert alice.groups("tag") == {"ci": three, "app:web": three, None: one}
    assert alice.api("GET", "/usage?group_by=tag")["totals"]["calls"] == 4
    assert alice.groups("model", to=newest["ended_at"]) == {"large-1": three}
    page = alice.api("GET", "/usage/calls?limit=3")
    rest = alice.api("GET", f"/usage/calls?cursor={page['next_cursor']}")
    assert page["calls"] + rest["calls"] == alice.calls() and rest["next_cursor"] is None


def test_failures_cache_hits_and_embeddings_have_rows(alice):
    assert alice.chat("auto", "fail").status == 200
    for _ in range(2):
        assert alice.chat(headers={"X-Amas-Cache": "max-age=600"}).status == 200
    assert alice.send("POST", "/v1/embeddings", {"model": "vectors", "input": "text"}).status == 200
    assert [(call["model"], call["status"], call["input_tokens"]) for call in reversed(alice.calls(5))] == [
        ("large-1", "server_error", 0),
        ("small-1", "completed", 1000),
        ("large-1", "completed", 1000),
        ("large-1", "cached", 0),
        ("vectors", "completed", 7),
    ]
    assert alice.api("GET", "/usage")["totals"]["failed_calls"] == 1


def test_a_task_s_rows_add_up_to_its_cost(cluster, key):
    task = key.run()
    cost = cluster.wait_for(task)["execution_metadata"]["cost_usd"]
    calls = key.calls(cost / COST, task_id=task)
    assert {(call["key"], call["team"]) for call in calls} == {(key.id, key.team)}
    assert key.groups("agent") == {"code_analysis": (len(calls), cost)}


def test_users_see_only_their_own_and_their_teams_usage(cluster, alice):
    colleague, outsider = Caller(cluster, alice.team, role="viewer"), Caller(cluster)
    for caller in alice, outsider:
        assert caller.chat().status == 200
        caller.calls()
    alice.limit_team(daily_usd=5)
    assert set(colleague.groups("user")) == {alice.name}
    assert set(outsider.groups("user")) == {outsider.name}
    for path in "?group_by=team", "/export?group_by=team", f"/calls?team={alice.team}", "/calls/export", "/limits":
        for caller in colleague, outsider, alice.with_token(cluster.key):
            text = caller.send("GET", f"/api/v1/usage{path}").require_success(path).text
            assert (alice.team in text) == (caller is not outsider), path


def test_the_cli_prints_tables_and_csv_without_formulas(cluster, alice):
    assert alice.chat(headers={"X-Amas-Tags": "=1+1,b"}).status == 200
    alice.calls()
    mine = "--user", alice.name, "--from", "1h"
    table = amas(cluster, "usage", "--group-by", "model", *mine).splitlines()
    assert [line.split()[:2] for line in table] == [["MODEL", "CALLS"], ["large-1", "1"], ["(total)", "1"]]
    assert "completed" in amas(cluster, "usage", "calls", *mine)
    groups = csv.DictReader(amas(cluster, "usage", "--csv", "--group-by", "tag", *mine).splitlines())
    assert [(group["tag"], float(group["cost_usd"])) for group in groups] == [("'=1+1", COST), ("b", COST)]
    (call,) = csv.DictReader(amas(cluster, "usage", "calls", "--csv", *mine).splitlines())
    assert (call["tags"], call["user"]) == ("'=1+1,b", alice.name)


def test_an_export_has_all_pages(cluster, alice):
    assert alice.chat().status == 200
    alice.calls()
    copies = f"""INSERT INTO usage_calls SELECT ended_at, n, series, 0, n, 0, 0, 0, 0, 0
        FROM usage_calls JOIN usage_series USING (series), generate_series(1001, 3100) n
        WHERE user_name = '{alice.name}'"""
    cluster.psql("-c", copies)
    rows = csv.DictReader(alice.send("GET", "/api/v1/usage/calls/export").text.splitlines())
    assert sorted(int(row["input_tokens"]) for row in rows) == list(range(1000, 3101))


@pytest.mark.parametrize("query", ["?group_by=colour", "?from=yesterday", "?user=", "/calls?cursor=1", "?task_id=t"])
def test_an_invalid_query_is_refused(cluster, query):
    assert cluster.send("GET", f"/api/v1/usage{query}").status == 400


def test_invalid_attribution_is_refused(alice):
    for tags in "a b", "a,,b", "x" * 65, ",".join("abcdefghi"):
        assert alice.chat(headers={"X-Amas-Tags": tags}).status == 400
    assert alice.chat(headers={"X-Amas-Team": unique("team")}).status == 403

"""Scores and trends count each run once, and only for the users who may see its task."""

import hashlib
import json

import pytest
from harness import eventually
from members import Member, amas, catch_up, settings


def finish(member, agent, fails=False, version="v1"):
    (job,) = member.claim(agent, 30, version=version, protocol=2)
    outcome = {"error": {"message": "wrong", "retry": False}} if fails else {"result": "done"}
    member.api("POST", "/work/complete", {"lease": job["lease"], **outcome})
    return member.cluster.wait_for(job["task_id"])["task_id"]


def run(member, agent, **how):
    member.submit(agent)
    return finish(member, agent, **how)


def score(member, task, value, **fields):
    return member.api("POST", f"/tasks/{task}/feedback", {"score": value, **fields})


def by_name(scores, field="score"):
    return {one["name"]: one[field] for one in scores}


def trends(caller, agent, split="version"):
    """The runs, failures and mean scores of each series."""
    totals = {one["key"]: one["totals"] for one in caller.api("GET", f"/agents/{agent}/trends?split={split}")["series"]}
    return {key: (one["runs"], one["failures"], by_name(one["scores"], "mean")) for key, one in totals.items()}


def await_trends(caller, agent, **expected):
    eventually(lambda: trends(caller, agent) == expected, f"the trends to be {expected}")


def digest(prompt):
    return hashlib.sha256(prompt.encode()).hexdigest()[:8]


def test_a_task_has_a_score_for_each_name_and_is_exported_with_them(cluster, alice, colleague):
    agent = alice.agent()
    task, unscored = run(alice, agent), run(alice, agent)
    assert score(alice, task, 0.1, name="accuracy")["name"] == "accuracy"
    assert alice.api("GET", f"/tasks/{task}/feedback")["score"] is None
    score(alice, task, 0.5)
    score(colleague, task, 0.9, name="accuracy", comment="two\nlines")
    amas(cluster, "task", "feedback", task, "--score", "1", "--name", "tone")
    expected = {"overall": 0.5, "accuracy": 0.9, "tone": 1}
    assert by_name(alice.api("GET", f"/tasks/{task}/scores")["scores"]) == expected
    assert alice.api("GET", f"/tasks/{task}/feedback")["score"] == 0.5
    assert colleague.name in amas(cluster, "scores", "show", task)
    await_trends(alice, agent, v1=(2, 0, expected))

    with settings(cluster, retained_limit_bytes=1):
        eventually(lambda: cluster.api("GET", "/cluster")["tasks"]["completed"] == 0, "the eviction")
    # Only PostgreSQL has a score whose example has left the state.
    cluster.psql("-c", f"UPDATE task_scores SET name = 'old' WHERE task_id = '{task}' AND name = 'tone'")
    rows = map(json.loads, amas(cluster, "scores", "export", "--agent", agent, "--since", "1h").splitlines())
    exported = [(row["task"]["task_id"], by_name(row["scores"])) for row in rows]
    assert exported == [(unscored, {}), (task, expected | {"old": 1})]
    assert len(amas(cluster, "scores", "export", "--agent", agent, "--scored").splitlines()) == 1

    alice.api("POST", f"/tasks/{task}/execute")
    finish(alice, agent)
    assert alice.api("GET", f"/tasks/{task}/scores")["scores"] == []


def test_names_are_checked_and_limited(alice):
    task = run(alice, alice.agent())

    def status(name):
        return alice.send("POST", f"/tasks/{task}/feedback", {"score": 1, "name": name}).status

    assert {status(name) for name in ("", "Two words", "n" * 65, 1)} == {422}
    assert [status(f"n{number}") for number in range(33)] == [200] * 32 + [409]
    assert status("n0") == status("overall") == 200


def test_a_resume_keeps_the_failure_and_a_deletion_removes_everything(cluster, alice):
    agent = alice.agent(prompt="first")
    task = run(alice, agent, fails=True)
    score(alice, task, 0, name="early")
    alice.api("PATCH", f"/agents/{agent}", {"prompt": "second"})
    assert alice.claim(agent, version="v2", protocol=2) == []
    alice.api("POST", f"/tasks/{task}/resume", {"version": "v2"})
    finish(alice, agent, version="v2")
    score(alice, task, 1, name="late")
    first, second = (1, 1, {"early": 0}), (1, 0, {"late": 1})
    await_trends(alice, agent, v1=first, v2=second)
    (change,) = alice.api("GET", f"/agents/{agent}/trends")["changes"]
    assert (change["kind"], change["previous"], change["value"]) == ("prompt", digest("first"), digest("second"))

    for table in "task_executions", "task_scores":
        cluster.psql("-c", f"UPDATE {table} SET task_id = task_id WHERE task_id = '{task}'")
    eventually(lambda: not cluster.psql("-c", "TABLE trend_changes"), "the repeated writes to be applied")
    assert trends(alice, agent, "prompt") == {digest("first"): first, digest("second"): second}

    alice.send("DELETE", f"/tasks/{task}").require_success("delete")
    await_trends(alice, agent)
    assert not cluster.psql("-c", f"SELECT 1 FROM trend_rollups WHERE agent = '{agent}'")
    for table in "trend_samples", "task_scores":
        assert not cluster.psql("-c", f"SELECT 1 FROM {table} WHERE task_id = '{task}'")


def test_users_of_a_shared_agent_see_only_their_runs(cluster, alice, colleague, outsider):
    agent = alice.agent()
    cluster.api("PATCH", f"/agents/{agent}", {"shared": True})
    leaver = Member(cluster, alice.team)
    catch_up(cluster)
    run(alice, agent, version="team")
    alice.submit(agent, team=None)
    finish(alice, agent, version="private")
    leaver.submit(agent, team=None)
    cluster.api("DELETE", f"/users/{leaver.name}")
    amas(cluster, "users", "reassign", leaver.name, "--to", colleague.name)
    finish(alice, agent, version="reassigned")
    outsider.submit(agent)
    finish(alice, agent, version="other")
    eventually(lambda: len(trends(cluster, agent)) == 4, "all runs")
    seen = [set(trends(member, agent)) for member in (alice, colleague, outsider)]
    assert seen == [{"team", "private"}, {"team", "reassigned"}, {"other"}]


@pytest.mark.parametrize("query", ["split=user", "bucket=week", "bucket=minute", "from=yesterday"])
def test_a_bad_query_names_its_parameter(cluster, query):
    reply = cluster.send("GET", f"/api/v1/agents/code_analysis/trends?{query}")
    assert reply.status == 400 and query.split("=")[0] in reply.text

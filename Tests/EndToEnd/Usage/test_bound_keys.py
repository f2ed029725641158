"""A key that is bound to one of its user's teams."""

import pytest
from callers import CODE, Caller, catch_up
from harness import unique

OTHER_TEAM = unique("other")


@pytest.fixture
def member(cluster):
    return Caller(cluster, unique("team"), OTHER_TEAM)


def test_its_team_pays_for_everything(cluster, member):
    bound = member.with_key(team=member.team)
    member.limit_team(models=["small-1"])
    other = {"X-Amas-Team": OTHER_TEAM}
    assert member.with_key().chat(headers=other).status == 200
    assert bound.chat("small-1", headers=other).status == bound.chat("large-1").status == 403
    assert bound.chat("small-1").status == 200
    for team in OTHER_TEAM, None:
        assert bound.send("POST", "/api/v1/tasks", {**CODE, "team": team}).status == 403
    assert member.api("GET", f"/tasks/{bound.run()}")["team"] == member.team

    fields = {"team": OTHER_TEAM, "auto_execute": False, "parameters": {"code": f"eval({unique('x')})"}}
    task = member.api("POST", "/tasks", CODE | fields)["task_id"]
    bound.api("POST", f"/tasks/{task}/execute")
    cluster.wait_for(task)
    assert {(call["team"], call["model"]) for call in member.calls(task_id=task)} == {(member.team, "small-1")}


def test_the_binding_cannot_be_shed(cluster, member):
    assert member.send("POST", "/api/v1/auth/api-keys", {"title": "a key", "team": "strangers"}).status == 422
    bound, free = member.with_key(team=member.team), member.with_key()
    assert member.send("DELETE", f"/api/v1/auth/api-keys/{bound.id}?successor={free.id}").status == 422
    cluster.api("PATCH", f"/users/{member.name}", {"teams": [OTHER_TEAM]})
    catch_up(cluster)
    assert bound.chat().status == bound.send("POST", "/api/v1/tasks", CODE).status == 403
    assert free.chat().status == 200

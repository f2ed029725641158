"""Which team an object gets, and what teams share."""

import pytest
from harness import unique
from members import CODE, Member, amas, catch_up, settings, waiting
from websockets.exceptions import ConnectionClosed
from websockets.sync.client import connect


def test_a_task_belongs_to_one_team_or_to_its_owner(cluster, alice, colleague, outsider):
    both = Member(cluster, alice.team, outsider.team, role="user")

    def readers(task):
        return [
            member
            for member in (alice, colleague, outsider, both)
            if member.send("GET", f"/tasks/{task}").status == 200
        ]

    task = alice.submit(**CODE)
    assert readers(task) == [alice, colleague, both]
    assert both.send("POST", f"/tasks/{task}/cancel").status == 403
    assert readers(alice.submit(team=None, **CODE)) == [alice]
    assert readers(both.submit(**CODE)) == [both]
    assert readers(both.submit(team=outsider.team, **CODE)) == [outsider, both]
    assert "not a member" in alice.send("POST", "/tasks", {"title": "t", "team": outsider.team, **CODE}).text
    catch_up(cluster)
    assert task in amas(cluster, "task", "list", "--team", alice.team) and both.name in amas(cluster, "teams")
    with settings(cluster, task_visibility="all"):
        catch_up(cluster)
        assert outsider in readers(task)


def test_a_schedule_gives_its_team_to_its_tasks(cluster, alice, outsider):
    both = Member(cluster, alice.team, outsider.team)
    path = (
        "/schedules/"
        + both.api("POST", "/schedules", {"name": unique("s"), "cron": "@yearly", "task": {"title": "t", **CODE}})[
            "name"
        ]
    )
    assert alice.send("GET", path).status == 404
    assert cluster.api("PATCH", path, {"team": alice.team})["owner"] == both.name
    task = alice.api("POST", f"{path}/run")["recent_runs"][0]["task_id"]
    assert alice.api("GET", f"/tasks/{task}")["team"] == alice.team
    assert "cannot be changed" in both.send("PATCH", path, {"team": outsider.team}).text


def test_another_team_cannot_take_over_a_queue(alice, colleague, outsider):
    queue = alice.agent()
    task = alice.submit(queue)
    assert outsider.send("POST", "/agents", {"name": unique("agent"), "queue": queue}).status == 403
    assert outsider.send("POST", "/work/claim", {"queues": [queue], "worker": "w"}).status == 403
    assert outsider.send("POST", "/tasks", {"title": "t", "task_type": queue}).status == 422
    assert outsider.send("PATCH", f"/agents/{outsider.agent()}", {"shared": True}).status == 403
    alice.api("PATCH", f"/agents/{queue}", {"queue": unique("queue")})
    assert outsider.claim(queue) == []
    assert colleague.claim(queue)[0]["task_id"] == task


def test_the_steps_of_a_deleted_agent_fail_and_do_not_pass_to_its_namesake(cluster, alice, outsider):
    agent = alice.agent()
    queued, later = alice.submit(agent), alice.submit(agent, auto_execute=False)
    alice.api("DELETE", f"/agents/{agent}")
    assert "was deleted" in cluster.wait_for(queued)["error_details"]["message"]
    outsider.api("POST", "/agents", {"name": agent, "queue": agent})
    alice.api("POST", f"/tasks/{later}/execute")
    assert cluster.wait_for(later)["status"] == "failed"


def test_a_task_goes_only_to_the_agents_of_its_team(cluster, alice, outsider):
    kind = unique("type")
    agents = {member.team: member.agent(task_types=[kind]) for member in (alice, outsider)}
    catch_up(cluster)
    for team, agent in agents.items():
        task = {"title": "t", "task_type": kind, "team": team, "selection": "table"}
        assert cluster.api("POST", "/tasks", task)["assigned_agents"] == [agent]
    assert cluster.send("POST", "/api/v1/tasks", {"title": "t", "task_type": kind}).status == 422


def test_an_agent_does_not_get_another_teams_mcp_server_of_the_same_name(cluster, alice, outsider, outside):
    name = unique("server")
    outsider.api("POST", "/mcp/servers", {"name": name, "url": outside.url})
    outsider.api(
        "POST", "/agents", {"name": name, "prompt": "Look.", "task_types": [name], "tools": [f"{name}/lookup"]}
    )
    outsider.api("DELETE", f"/mcp/servers/{name}")
    alice.api("POST", "/mcp/servers", {"name": name, "url": outside.url})
    assert "belongs to another team" in cluster.wait_for(outsider.submit(name))["error_details"]["message"]


def test_a_team_cannot_pause_or_resume_the_others(alice):
    assert {alice.send("POST", f"/automation/{action}").status for action in ("pause", "resume")} == {403}


def test_concurrency_keys_are_per_team(cluster, alice, colleague, outsider):
    agent = alice.agent()
    cluster.api("PATCH", f"/agents/{agent}", {"shared": True})
    tasks = [member.submit(agent, concurrency_key="customer-1") for member in (alice, outsider, colleague)]
    assert "concurrency key" in waiting(cluster, tasks[2])
    catch_up(cluster)
    assert {job["task_id"] for job in alice.claim(agent, max=3)} == set(tasks[:2])


def test_leaving_a_team_closes_event_streams(cluster, alice):
    url = cluster.url.replace("http", "ws") + "/ws"
    with connect(url, additional_headers={"Authorization": f"Bearer {alice.token}"}, proxy=None) as socket:
        amas(cluster, "users", "change", alice.name, "--team", "")
        with pytest.raises(ConnectionClosed, match="4401"):
            while True:
                socket.recv(60)


def test_a_queue_has_a_rate_limit(cluster, alice):
    agent = alice.agent()
    amas(cluster, "queues", "--limit", f"{agent}=1")
    tasks = [alice.submit(agent) for _ in range(3)]
    assert len(alice.claim(agent, max=3)) == 1 and "at most 1 " in waiting(cluster, tasks[2])
    alice.api("PATCH", f"/queues/{agent}", {"max_per_minute": 60})
    assert [len(alice.claim(agent, 30, max=3)) for _ in range(2)] == [1, 1]

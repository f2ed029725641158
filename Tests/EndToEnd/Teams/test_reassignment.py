"""A reassigned task belongs to its new user, and reports to no receiver that a revoked key has chosen."""

import pytest
from harness import eventually, unique
from members import CODE, Member, amas, catch_up, settings


def revoke(cluster, program):
    cluster.api("DELETE", f"/users/{program.name}/api-keys/{program.key_id}")


@pytest.mark.parametrize("has_team", [True, False])
def test_the_new_user_reads_and_answers_the_task_and_its_children(cluster, alice, outsider, has_team):
    leaver, successor, bystander = (Member(cluster, alice.team, role="user") for _ in range(3))
    agent = alice.agent()
    task = leaver.submit(agent, team=alice.team if has_team else None)
    cluster.api("DELETE", f"/users/{leaver.name}")
    amas(cluster, "users", "reassign", leaver.name, "--to", successor.name)
    catch_up(cluster)
    message = "POST", f"/tasks/{task}/messages", {"topic": "paid", "value": 1}
    statuses = [user.send(*message).status for user in (successor, bystander, outsider)]
    assert statuses == [202, 403 if has_team else 404, 404]

    (job,) = alice.claim(agent, protocol=2)
    spawn = {"lease": job["lease"], "name": "child", "task": {"title": "a child", "task_type": agent}}
    child = alice.api("POST", "/work/spawn", spawn)["value"]["task_id"]
    successor.api("POST", f"/tasks/{child}/cancel")
    with settings(cluster, retained_limit_bytes=1):
        alice.complete(job).require_success("complete")
        catch_up(cluster)
        eventually(lambda: cluster.api("GET", "/cluster")["tasks"]["completed"] == 0, "the eviction")
    document = successor.api("GET", f"/tasks/{task}")
    assert (document["created_by"], document["assignee"]) == (leaver.name, successor.name)
    assert {each["task_id"] for each in successor.api("GET", "/tasks")["tasks"]} == {task, child}
    assert [each["task_id"] for each in successor.api("GET", "/notifications")["notifications"]] == [task]
    successor.api("POST", f"/tasks/{task}/execute")
    assert alice.claim(agent)[0]["task_id"] == task


@pytest.mark.parametrize("accepts", [False, True])
@pytest.mark.parametrize("is_same_user", [False, True])
def test_callbacks_of_a_revoked_key_must_be_accepted(cluster, alice, colleague, outside, accepts, is_same_user):
    program = alice.with_key()
    successor = alice if is_same_user else colleague
    url = f"{outside.url}/secret-path"
    task = program.submit(auto_execute=False, callback_url=url, **CODE)
    template = {"title": "t", "callback_url": url, **CODE}
    program.api("POST", "/schedules", {"name": unique("name"), "cron": "@yearly", "task": template})
    revoke(cluster, program)
    shown = amas(cluster, "users", "work", alice.name)
    assert f"callbacks to {outside.url}" in shown and "secret-path" not in shown

    flags = ["--accept-callbacks"] if accepts else []
    counts = amas(cluster, "users", "reassign", alice.name, "--to", successor.name, *flags).split()[3:5]
    assert counts == ["1", "1" if accepts else "0"]
    successor.api("POST", f"/tasks/{task}/execute")
    path = f"/deliveries?task_id={task}&status={'delivered' if accepts else 'uncertain'}"
    (delivery,) = eventually(lambda: successor.api("GET", path)["deliveries"], "the callback")
    assert accepts or ("was revoked" in delivery["error"] and delivery["exchanges"] == [])

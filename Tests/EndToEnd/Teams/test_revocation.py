"""A revocation stops what the credential has started, and loses none of it."""

import pytest
from harness import eventually, unique
from members import CODE, amas, catch_up, waiting

REVOCATIONS = {
    "was revoked": lambda program: ("DELETE", f"/users/{program.name}/api-keys/{program.key_id}"),
    "was deleted": lambda program: ("DELETE", f"/users/{program.name}"),
    "was disabled": lambda program: ("PATCH", f"/users/{program.name}", {"disabled": True}),
    "lost the permissions": lambda program: ("PATCH", f"/users/{program.name}", {"roles": ["viewer"]}),
    "left the team": lambda program: ("PATCH", f"/users/{program.name}", {"teams": []}),
}


def start_automation(member, outside):
    """Returns the name of a new schedule, rule and shared secret."""
    name = unique("name")
    task = {"title": "t", **CODE}
    member.api("POST", "/schedules", {"name": name, "cron": "@yearly", "task": task})
    member.api("POST", "/rules", {"name": name, "source": "tasks", "events": ["task.failed"], "task": task})
    member.api("POST", "/secrets", {"name": name, "value": "made-up", "host": outside.url, "users": ["*"]})
    return name


def paused_reasons(cluster, name):
    return [cluster.api("GET", f"/{kind}/{name}")["paused_reason"] for kind in ("schedules", "rules")]


def use_secret(member, name, outside):
    return member.send("POST", "/tasks", {"title": "t", "callback_url": outside.url, "callback_secret": name, **CODE})


@pytest.mark.parametrize("reason", REVOCATIONS)
def test_work_is_held_until_it_is_reassigned(cluster, alice, colleague, outsider, outside, reason):
    program = alice.with_key()
    agent = colleague.agent()
    running, queued = program.submit(agent), program.submit(agent)
    (job,) = colleague.claim(agent)
    colleague.api("POST", "/work/checkpoint", {"lease": job["lease"], "name": "charge", "value": 7})
    name = start_automation(program, outside)
    assert "unfinished tasks: 2" in amas(cluster, "keys", "remove", program.key_id, "--user", alice.name, "--dry-run")

    cluster.api(*REVOCATIONS[reason](program))
    assert reason in waiting(cluster, running) and reason in waiting(cluster, queued)
    assert colleague.complete(job).status == 409 and colleague.claim(agent) == []
    eventually(lambda: all(reason in (text or "") for text in paused_reasons(cluster, name)), "the pause")
    assert colleague.send("PATCH", f"/schedules/{name}", {"enabled": True}).status == 409
    assert colleague.send("POST", f"/schedules/{name}/run").status == 403
    assert use_secret(colleague, name, outside).status == (201 if reason == "left the team" else 422)

    assert cluster.send("POST", f"/api/v1/users/{alice.name}/work/reassign", {"to": outsider.name}).status == 422
    assert amas(cluster, "users", "reassign", alice.name, "--to", colleague.name).split()[3:] == ["2", "1", "1"]
    jobs = {job["task_id"]: job for job in colleague.claim(agent, max=2)}
    assert set(jobs) == {running, queued} and jobs[running]["checkpoints"] == {"charge": 7}
    assert colleague.complete(jobs[running]).status == 204 and cluster.wait_for(running)["status"] == "completed"
    assert paused_reasons(cluster, name) == [None, None]
    assert colleague.api("POST", f"/schedules/{name}/run")["owner"] == colleague.name


@pytest.mark.parametrize("reason", REVOCATIONS)
def test_a_lease_goes_back_to_the_queue(cluster, alice, colleague, reason):
    agent = colleague.agent()
    task = colleague.submit(agent)
    worker = alice.with_key(queues=[agent])
    (job,) = worker.claim(agent)
    cluster.api(*REVOCATIONS[reason](worker))
    catch_up(cluster)
    assert cluster.send("GET", "/v1/models", token=job["lease"]).status == 401
    assert colleague.claim(agent)[0]["task_id"] == task


def test_a_successor_keeps_the_work_until_it_is_revoked(cluster, alice, outside):
    old, new, narrow = alice.with_key(), alice.with_key(), alice.with_key(scopes=["task:read"])
    agent = alice.agent()
    task, unrelated = old.submit(agent), alice.submit(agent)
    name = start_automation(old, outside)
    assert alice.send("DELETE", f"/auth/api-keys/{old.key_id}?successor={narrow.key_id}").status == 422
    amas(cluster, "keys", "remove", old.key_id, "--user", alice.name, "--successor", new.key_id)
    assert "Held" not in waiting(cluster, task) and use_secret(alice, name, outside).status == 201
    cluster.wait_for(alice.api("POST", f"/schedules/{name}/run")["recent_runs"][0]["task_id"])
    alice.api("DELETE", f"/auth/api-keys/{new.key_id}")
    assert new.key_id in waiting(cluster, task) and "Held" not in waiting(cluster, unrelated)


def test_a_logout_or_an_expiry_stops_nothing(cluster, alice, colleague):
    agent = alice.agent()
    program = alice.with_key(lifetime_seconds=5)
    tasks = {program.submit(agent), alice.submit(agent)}
    alice.api("POST", "/auth/logout", {"everywhere": True})
    eventually(lambda: program.send("GET", "/auth/me").status == 401, "the expiry", interval=0.5)
    assert {job["task_id"] for job in colleague.claim(agent, max=2)} == tasks
    cluster.api("DELETE", f"/users/{alice.name}/api-keys/{program.key_id}")
    assert sum("was revoked" in waiting(cluster, task) for task in tasks) == 1


def test_a_deleted_users_work_and_uploads_can_be_removed(cluster, alice, outside):
    uploads = [alice.api("POST", "/uploads?name=a.py", b"x = 1")["upload_id"] for _ in range(2)]
    task = alice.submit("code_analysis", target=f"upload:{uploads[0]}", auto_execute=False)
    name = start_automation(alice, outside)
    assert cluster.send("DELETE", f"/api/v1/users/{alice.name}/uploads").status == 409
    amas(cluster, "users", "remove", alice.name)
    assert cluster.api("DELETE", f"/users/{alice.name}/uploads") == {"deleted": 1, "kept": 1}
    amas(cluster, "users", "cancel-work", alice.name)
    assert cluster.wait_for(task)["status"] == "cancelled"
    assert cluster.send("GET", f"/api/v1/schedules/{name}").status == 404
    assert amas(cluster, "users", "delete-uploads", alice.name).split()[2:] == ["1", "0"]


def test_a_task_also_follows_the_user_who_started_it(cluster, alice, colleague):
    task = alice.submit(alice.agent(), auto_execute=False)
    colleague.api("POST", f"/tasks/{task}/execute")
    cluster.api("PATCH", f"/users/{colleague.name}", {"disabled": True})
    assert colleague.name in waiting(cluster, task) and alice.name in amas(cluster, "users", "held")
    assert cluster.send("GET", f"/api/v1/users/{colleague.name}/work?key_id=unknown").status == 404
    assert cluster.api("POST", f"/users/{colleague.name}/work/reassign", {"to": alice.name})["tasks"] == 1


def test_an_unsent_action_waits_for_a_decision(cluster, alice, outside):
    program = alice.with_key()
    name = unique("flows")
    alice.api("POST", "/integrations", {"name": name, "platform": "n8n", "config": {"base_url": outside.url}})
    cluster.api("POST", "/automation/pause")
    action = {"action": "trigger_webhook", "parameters": {"path": "p", "payload": {}}}
    path = "/deliveries/" + program.api("POST", f"/integrations/{name}/trigger", action)["delivery_id"]
    alice.api("DELETE", f"/auth/api-keys/{program.key_id}")
    cluster.api("POST", "/automation/resume")
    assert "was revoked" in eventually(lambda: alice.api("GET", path)["error"], "the reason")
    assert alice.api("GET", path)["exchanges"] == []
    alice.api("POST", f"{path}/redeliver")
    eventually(lambda: alice.api("GET", path)["status"] == "delivered", "the delivery")


def test_work_that_needs_a_revoked_secret_stays_held_until_that_is_stored_again(cluster, alice, colleague, outside):
    name = unique("name")
    secret = {"value": "made-up", "host": outside.url, "users": ["*"]}
    alice.api("POST", "/secrets", {"name": name, **secret})
    task = {"title": "t", "callback_url": outside.url, "callback_secret": name, **CODE}
    alice.submit(auto_execute=False, **task)
    alice.api("POST", "/schedules", {"name": name, "cron": "@yearly", "task": task})
    cluster.api("DELETE", f"/users/{alice.name}")
    reassign = ("POST", f"/users/{alice.name}/work/reassign", {"to": colleague.name, "accept_callbacks": True})
    assert len(cluster.api(*reassign)["skipped"]) == 2
    assert "was deleted" in cluster.api("GET", f"/secrets/{name}")["revoked_reason"]
    cluster.api("PUT", f"/secrets/{name}", secret)
    assert cluster.api(*reassign) == {"tasks": 1, "schedules": 1, "rules": 0, "skipped": []}


def test_a_reassigned_task_does_not_send_its_result_to_a_deleted_user(cluster, alice, colleague, outside):
    task = alice.submit(auto_execute=False, callback_url=outside.url, **CODE)
    cluster.api("DELETE", f"/users/{alice.name}")
    cluster.api("POST", f"/users/{alice.name}/work/reassign", {"to": colleague.name})
    colleague.api("POST", f"/tasks/{task}/execute")
    path = f"/deliveries?task_id={task}&status=uncertain"
    (held,) = eventually(lambda: colleague.api("GET", path)["deliveries"], "the held callback")
    assert "was deleted" in held["error"] and held["exchanges"] == []

"""Who sees an approval request, and what a repeated request gets."""

import pytest
from harness import unique
from members import Member, catch_up

DETAIL = "confidential_detail"


def awaiting_approval(manager, creator):
    agent = manager.agent()
    task = creator.submit(agent)
    approval = {"name": "pay", "subject": "Pay", "details": {"account": DETAIL}}
    manager.api("POST", "/work/complete", {"lease": manager.claim(agent)[0]["lease"], "approval": approval})
    catch_up(manager.cluster)
    return task


def test_only_those_who_control_or_approve_a_task_see_the_details(cluster, alice):
    creator, other, viewer = (Member(cluster, alice.team, role=role) for role in ("user", "user", "viewer"))
    task = awaiting_approval(alice, creator)
    paths = cluster.send("GET", "/openapi.json").json["paths"]
    paths = [path.replace("{task_id}", task) for path in paths if "get" in paths[path] and path.startswith("/api/v1")]
    paths = [path for path in paths if "{" not in path]

    def showing(user):
        return {path.split("/")[-1] for path in paths if DETAIL in cluster.send("GET", path, None, user.token).text}

    assert showing(creator) == {"journal", "progress"} <= showing(alice)
    assert showing(other) == showing(viewer) == showing(alice.with_key(scopes=["task:read"])) == set()


@pytest.mark.parametrize("decision", ["approve", "reject"])
def test_a_repeated_decision_gets_its_first_outcome(alice, decision):
    request = "POST", f"/tasks/{awaiting_approval(alice, alice)}/{decision}", {"request": "pay"}
    key = {"Idempotency-Key": unique("key")}
    assert [alice.send(*request, **headers).status for headers in (key, key, {})] == [202, 202, 409]
    assert alice.send(*request[:2], {"reason": "another body"}, **key).status == 422


def test_a_repeated_submission_gets_its_task_after_the_agent_was_deleted(cluster, alice):
    agent = alice.agent()
    request = "POST", "/tasks", {"title": "a task", "task_type": agent}
    key = {"Idempotency-Key": unique("key")}
    first = alice.send(*request, **key).json["task_id"]
    alice.api("DELETE", f"/agents/{agent}")
    catch_up(cluster)
    assert (alice.send(*request, **key).json["task_id"], alice.send(*request).status) == (first, 422)

"""A worker's key gains nothing by starting children, and a message needs control of its task."""

import pytest
from harness import eventually, unique
from members import CODE, Member, amas, settings


class Parent:
    """A user's task, leased by a worker whose key can do nothing else."""

    def __init__(self, manager, user):
        self.agent = manager.agent(child_task_types=["code_analysis", "data_analysis"])
        self.worker = manager.with_key(queues=[self.agent])
        self.id = user.submit(self.agent)
        self.claim()

    def claim(self):
        (self.job,) = self.worker.claim(self.agent, 30, protocol=2)

    def call(self, route, **fields):
        return self.worker.send("POST", f"/work/{route}", {"lease": self.job["lease"], **fields})

    def spawn(self, **task):
        return self.call("spawn", name=unique("child"), task={"title": "a child", **task})

    def child(self, **task):
        return self.spawn(**task).require_success("spawn").json["value"]["task_id"]

    def receive(self):
        return self.call("wait", name=unique("receive"), topics=["chat"], seconds=0).json["value"]


@pytest.fixture(scope="module")
def manager(cluster):
    return Member(cluster, unique("team"))


@pytest.fixture(scope="module")
def user(cluster, manager):
    return Member(cluster, manager.team, role="user")


def test_a_child_can_use_only_what_its_parent_has(manager, user):
    parent = Parent(manager, user)
    upload = "upload:" + user.api("POST", "/uploads?name=private.py", b"x = 1")["upload_id"]
    for task, reason in [
        ({"task_type": "security_scan"}, "child_task_types"),
        ({"task_type": manager.agent()}, "child_task_types"),
        ({"task_type": "code_analysis", "target": "."}, "target of its parent"),
        ({"task_type": parent.agent, "parameters": {"file": upload}}, "uploads of its parent"),
        ({"task_type": "data_analysis", "parameters": {"data": "a\n1", "baseline": "x.csv"}}, "names a file"),
        ({**CODE, "secret": "deploy"}, "secret of its parent"),
        *(({**CODE, name: "x"}, "unknown") for name in ("agents", "plan", "depends_on", "callback_url", "team")),
    ]:
        reply = parent.spawn(**task)
        assert reply.status == 422 and reason in reply.text, (task, reply)
    assert user.api("GET", f"/tasks/{parent.id}/children")["children"] == []


def test_a_child_belongs_to_the_creator_and_a_join_reads_no_other_task(cluster, manager, user):
    parent = Parent(manager, user)
    with settings(cluster, retained_limit_bytes=1):
        child = parent.child(**CODE)
        other = user.submit(**CODE)
        task = cluster.wait_for(child)
        eventually(lambda: cluster.api("GET", "/cluster")["tasks"]["completed"] == 0, "the eviction")
    assert (task["created_by"], task["team"], task["parent_id"]) == (user.name, user.team, parent.id)
    own, foreign = parent.call("children", task_ids=[child, other]).json["tasks"]
    assert own["result"] == task["result"] and foreign is None
    assert child in amas(cluster, "task", "children", parent.id)


def test_a_child_is_held_when_the_key_of_its_parent_is_revoked(manager, user):
    key = user.with_key()
    parent = Parent(manager, key)
    child = parent.child(task_type=parent.agent)
    user.api("DELETE", f"/auth/api-keys/{key.key_id}")
    eventually(lambda: user.api("GET", f"/tasks/{child}/progress")["waiting"]["reason"] == "held", "the hold")
    assert parent.spawn(**CODE).status in (409, 422)


def test_messages_need_control_and_survive_a_resume_from_postgresql(cluster, manager, user):
    parent = Parent(manager, manager)
    path = f"/tasks/{parent.id}/messages"
    for sender in user, parent.worker:
        assert sender.send("POST", path, {"topic": "chat", "value": "refused"}).status == 403
    for _ in range(2):
        amas(cluster, "task", "send", parent.id, "chat", "--json", '{"n": 1}', "--idempotency-key", parent.id)
    with settings(cluster, retained_limit_bytes=1):
        parent.call("complete", error={"message": "broken", "retry": False}).require_success("complete")
        eventually(lambda: cluster.api("GET", "/cluster?consistency=strong")["tasks"]["failed"] == 0, "the eviction")
    (entry,) = user.api("GET", f"/tasks/{parent.id}/journal?kind=message")["entries"]
    assert entry["status"] == "unread" and "value" not in entry
    assert manager.send("POST", path, {"topic": "chat", "value": "late"}).status == 409
    manager.api("POST", f"/tasks/{parent.id}/resume")
    parent.claim()
    assert parent.receive()["value"] == {"n": 1}
    assert parent.receive() == {"kind": "timeout"}


def test_a_child_of_the_own_queue_cannot_pass_on_a_target_that_the_worker_chose(manager, user):
    parent = Parent(manager, user)
    parameters = {"data": "a\n1", "baseline": "x.csv"}
    child = parent.child(task_type=parent.agent, target=".", parameters=parameters)
    parent.claim()
    assert parent.job["task_id"] == child
    assert "target of its parent" in parent.spawn(task_type="code_analysis", target=".").text
    assert "names a file" in parent.spawn(task_type="data_analysis", parameters=parameters).text


@pytest.mark.parametrize("is_child_shared", [False, True])
@pytest.mark.parametrize("has_team", [True, False])
def test_a_shared_agent_starts_no_private_agent_of_its_user(
    cluster, manager, user, outsider, is_child_shared, has_team
):
    private = manager.agent()
    shared = outsider.agent(team=outsider.team if has_team else None)
    cluster.api("PATCH", f"/agents/{shared}", {"shared": True, "child_task_types": [private]})
    cluster.api("PATCH", f"/agents/{private}", {"shared": is_child_shared})
    user.submit(shared)
    for task_type, status in (shared, 200), (private, 200 if is_child_shared else 422):
        (job,) = outsider.claim(shared, protocol=2)
        spawn = {"lease": job["lease"], "name": "child", "task": {"title": "a child", "task_type": task_type}}
        assert outsider.send("POST", "/work/spawn", spawn).status == status


def test_a_task_without_a_team_does_not_join_the_teams_of_its_user(cluster, manager, outsider):
    private = manager.agent()
    agent = outsider.agent(child_task_types=[private])
    Member(cluster, manager.team, outsider.team).submit(agent)
    (job,) = outsider.claim(agent, protocol=2)
    spawn = {"lease": job["lease"], "name": "child", "task": {"title": "a child", "task_type": private}}
    assert outsider.send("POST", "/work/spawn", spawn).status == 422

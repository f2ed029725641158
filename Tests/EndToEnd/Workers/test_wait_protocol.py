"""The HTTP calls for waits, messages and children, as a worker in another language makes them."""

import itertools
import time
from concurrent.futures import ThreadPoolExecutor

import amas
import pytest
from harness import eventually, unique
from support import TIMEOUT, create_agent, progress


class Step:
    """A task of a new agent, and a lease on it. Each call goes to another node than the one before."""

    def __init__(self, cluster, client, **fields):
        self.cluster = cluster
        self.agent = unique("agent_")
        self.nodes = itertools.cycle(cluster.nodes)
        create_agent(cluster, self.agent, self.agent, cancel_grace_seconds=3600)
        self.id = client.submit(self.agent, **fields).id
        self.job = self.claim()

    def send(self, call, body, wait=0):
        headers = {"Prefer": f"wait={wait}"} if wait else {}
        url = self.cluster.node_url(next(self.nodes))
        return self.cluster.send("POST", f"/api/v1/work/{call}", body, headers=headers, url=url)

    def try_claim(self):
        reply = self.send("claim", {"queues": [self.agent], "worker": "raw", "lease_seconds": 600, "protocol": 2})
        return reply.json["jobs"][0] if reply.status == 200 else None

    def claim(self):
        return eventually(self.try_claim, "a job")

    def post(self, call, job=None, /, prefer=0, **fields):
        return self.send(call, {"lease": (job or self.job)["lease"], **fields}, prefer)

    def wait(self, name, **fields):
        return self.post("wait", name=name, **fields).require_success("wait").json

    def spawn(self, name, **fields):
        return self.post("spawn", name=name, task={"title": name, "task_type": self.agent}, **fields)

    def stored(self):
        return {entry["name"]: entry for entry in self.post("checkpoints").json["checkpoints"]}


@pytest.fixture
def step(cluster, client):
    return Step(cluster, client)


def test_each_message_is_taken_once_however_often_the_calls_are_repeated(client, step):
    for topic, value in ("b", 1), ("a", 2), ("a", 2), ("b", 3), ("other", 4):
        client.send(step.id, topic, value, idempotency_key=f"{step.id}-{value}")
    loser = step.wait("loser", topics=["b"], take=False)
    assert abs(loser.pop("ready_epoch_seconds") - time.time()) < 600
    assert loser == {"ready": True, "value": None, "seconds_left": None}
    assert step.post("checkpoint", name="loser", error={"type": "CancelledError"}).json["stored"]
    step.post("checkpoint", name="first", pending=True, call="reserved")
    with ThreadPoolExecutor(3) as pool:
        for name, value in ("first", 1), ("second", 2), ("third", 3):
            replies = pool.map(lambda name: step.wait(name, topics=["a", "b"], call="taken"), [name] * 3)
            assert [reply["value"]["value"] for reply in replies] == [value] * 3
    assert step.wait("fourth", topics=["a", "b"], seconds=0)["value"] == {"kind": "timeout"}
    first = step.stored()["first"]
    assert (first["call"], first["value"]["topic"], first["value"]["sent_by"]) == ("taken", "b", step.job["created_by"])
    step.post("complete", result=None)
    messages = [(entry["value"], entry["status"]) for entry in client.journal(step.id, kinds=["message"])]
    assert messages == [(1, "received"), (2, "received"), (3, "received"), (4, "unread")]
    with pytest.raises(amas.APIError, match="409"):
        client.send(step.id, "a", 5)


def test_a_wait_keeps_its_conditions_through_a_suspension(cluster, client, step):
    assert 3000 < step.wait("reply", topics=["user"], seconds=3600)["seconds_left"] <= 3600
    assert not step.wait("reply", topics=["other"], seconds=0)["ready"]
    assert step.post("complete", wait=["reply"]).status == 204
    assert step.post("wait", name="late", seconds=0).status == 409
    client.send(step.id, "other", 1)
    state = progress(cluster, step.id)
    assert (state["waiting"]["reason"], state["topics"], step.try_claim()) == ("message", ["user"], None)
    client.send(step.id, "user", 2)
    step.job = step.claim()
    assert step.stored()["reply"]["pending"]
    # A suspension for a wait that is ready offers the step again.
    step.post("complete", wait=["reply"])
    step.job = step.claim()
    assert step.wait("reply", seconds=0)["value"]["value"] == 2


def test_a_long_poll_ends_with_a_message_or_the_time(cluster, client, step):
    with ThreadPoolExecutor(1) as pool:
        poll = pool.submit(step.wait, "reply", topics=["user"], prefer=30)
        eventually(lambda: progress(cluster, step.id)["topics"], "the wait")
        client.send(step.id, "user", "hello")
        assert poll.result()["value"]["value"] == "hello"
    assert step.wait("nap", seconds=0.2, prefer=30)["value"] == {"kind": "timeout"}


def test_children_start_once_and_are_read_in_order(cluster, client, step):
    with ThreadPoolExecutor(3) as pool:
        (first,) = {reply.json["value"]["task_id"] for reply in pool.map(step.spawn, ["first"] * 3)}
    second = step.spawn("second", detached=True).json["value"]["task_id"]
    jobs = {job["task_id"]: job for job in (step.claim(), step.claim())}
    assert jobs[first]["parent_id"] == client.get(first)["parent_id"] == step.id
    step.post("complete", jobs[second], result="b" * 2_200_000)
    assert step.wait("any", children=[first, second], any=True)["value"] == {"kind": "children", "task_id": second}
    assert not step.wait("all", children=[first, second])["ready"]
    step.post("complete", wait=["all"])
    step.post("complete", jobs[first], result="a" * 2_200_000)
    step.job = step.claim()
    assert step.wait("all", children=[first, second])["value"] == {"kind": "children"}
    # The third would take the response past its limit.
    foreign, child = step.post("children", task_ids=[step.id, second, first]).json["tasks"]
    assert (foreign, child["task_id"], child["result"]["data"] == "b" * 2_200_000) == (None, second, True)
    page = cluster.api("GET", f"/tasks/{step.id}/children?limit=1")
    rest = cluster.api("GET", f"/tasks/{step.id}/children?cursor={page['next_cursor']}")
    assert [child["task_id"] for child in page["children"] + rest["children"]] == [first, second]
    entries = client.journal(step.id, kinds=["child"])
    assert [(entry["task_id"], entry["detached"]) for entry in entries] == [(first, False), (second, True)]


def test_the_depth_of_children_is_limited_and_a_cancellation_reaches_the_last(client, step):
    for _ in range(16):
        step.spawn("child").require_success("spawn")
        step.job = step.claim()
    assert step.spawn("child").status == 413
    client.cancel(step.id)
    assert step.wait("nap", seconds=3600, prefer=30)["value"] == {"kind": "cancelled"}


def test_cancelling_a_failed_parent_cancels_its_attached_children(cluster, client, step):
    attached = step.spawn("attached").json["value"]["task_id"]
    detached = step.spawn("detached", detached=True).json["value"]["task_id"]
    step.post("complete", error={"message": "broken", "retry": False})
    assert client.wait(step.id, timeout=TIMEOUT).status == "failed"
    assert client.cancel(step.id).status == "failed"
    assert client.wait(attached, timeout=TIMEOUT).status == "cancelled"
    assert step.claim()["task_id"] == detached
    assert cluster.send("POST", f"/api/v1/tasks/{step.id}/cancel").status == 409


def test_joining_a_child_that_waits_for_its_parent_s_key_is_refused(cluster, client):
    key = unique("key_")
    step = Step(cluster, client, concurrency_key=key)
    task = {"title": "successor", "task_type": step.agent, "concurrency_key": key}
    child = step.post("spawn", name="successor", task=task, detached=True).json["value"]["task_id"]
    reply = step.post("wait", name="join", children=[child])
    assert reply.status == 422 and "concurrency_key" in reply.text


def test_a_worker_learns_of_a_cancellation_from_every_call(client, step):
    assert client.cancel(step.id).status == "cancelling"
    assert step.post("checkpoint", name="undo", value=1).json["cancelling"]
    heartbeat = eventually(lambda: step.send("heartbeat", {"leases": [{"lease": step.job["lease"]}]}).text, "a notice")
    assert heartbeat.strip() == '{"cancelling":[0]}'
    assert step.wait("reply", topics=["user"])["value"] == {"kind": "cancelled"}
    assert step.spawn("attached").status == 422
    step.post("complete", approval={"name": "pay", "subject": "Pay", "details": {}})
    step.job = step.claim()
    assert step.job["cancelling"]
    assert step.spawn("detached", detached=True).status == 200
    step.post("complete", result="done anyway")
    assert client.wait(step.id, timeout=TIMEOUT).data == "done anyway"


def test_invalid_requests_are_refused_and_keep_the_lease(step):
    step.post("checkpoint", name="plain", value=1)
    for call, fields in [
        ("wait", {"name": "w"}),
        ("wait", {"name": "w", "seconds": -1}),
        ("wait", {"name": "w", "seconds": 367 * 86_400}),
        ("wait", {"name": "w", "until": "9999-01-01T00:00:00Z"}),
        ("wait", {"name": "w", "until": "2020-01-01T00:00:00Z", "seconds": 1}),
        ("wait", {"name": "w", "topics": ["x" * 201]}),
        ("wait", {"name": "w", "topics": [str(number) for number in range(33)]}),
        ("wait", {"name": "plain", "seconds": 0}),
        ("spawn", {"name": "plain", "task": {"title": "t", "task_type": step.agent}}),
        ("spawn", {"name": "c", "task": []}),
        ("children", {"task_ids": []}),
        ("complete", {"wait": []}),
        ("complete", {"wait": ["plain"]}),
        ("complete", {"wait": ["unknown"]}),
    ]:
        assert step.post(call, **fields).status == 422, (call, fields)
    assert list(step.stored()) == ["plain"]

"""Protocol 3: flushes, hand-offs and joins, and how the package uses them."""

import asyncio
import json
import secrets
import threading
from concurrent.futures import ThreadPoolExecutor

import amas
import pytest
from amas.testing._task import MemoryTask
from amas.testing._transport import MemoryTransport
from harness import NODES, eventually
from support import TIMEOUT


def operation(call, job, /, **fields):
    return {call: {"lease": job["lease"], **fields}}


def emit(job, index, *values, **fields):
    return {"emit": {"writes": [{"lease": job["lease"], "part": "p", "index": index, "values": values, **fields}]}}


def flush(queue, *operations, **fields):
    return queue.send("POST", "/work/flush", {"operations": operations, **fields}).require_success("flush").json


def statuses(reply):
    return [result["status"] for result in reply["results"]]


def new_job(queue):
    queue.submit()
    return queue.job(None, protocol=3)


def claim(queue, **fields):
    return {"queues": [queue.name], "worker": queue.name, "protocol": 3, "max": 8, "lease_seconds": 600, **fields}


def stored(queue, job):
    """The checkpoints in the order of storing, from a node that has caught up."""
    url = queue.cluster.node_url(next(queue.nodes))
    queue.cluster.send("GET", f"/api/v1/tasks/{job['task_id']}?consistency=strong", url=url)
    page = queue.cluster.send("POST", "/api/v1/work/checkpoints", {"lease": job["lease"]}, url=url).json
    return {entry["name"]: entry.get("value") for entry in sorted(page["checkpoints"], key=lambda e: e["sequence"])}


def test_a_flush_is_one_entry_and_safe_to_repeat(queue):
    first, second = new_job(queue), new_job(queue)
    operations = [
        emit(first, 0, "Hel", "lo", end=["a"]),
        operation("checkpoint", first, name="a", value=1),
        operation("complete", second, result="two"),
        operation("complete", first, result="one"),
    ]
    reply = flush(queue, *operations)
    assert (statuses(reply), reply["results"][0]["body"]) == ([200, 200, 204, 204], {"accepted": [2]})
    assert statuses(flush(queue, *operations))[2:] == [204, 204]
    tasks = [queue.task(job["task_id"]) for job in (first, second)]
    assert [task["result"]["data"] for task in tasks] == ["one", "two"]
    assert tasks[0]["completed_at"] == tasks[1]["completed_at"]


def test_the_sequence_is_the_order_of_the_operations(queue):
    job = new_job(queue)
    names = [str(number * 37 % 128) for number in range(128)]
    for _ in range(2):
        assert statuses(flush(queue, *(operation("checkpoint", job, name=n, value=n) for n in names))) == [200] * 128
    assert list(stored(queue, job)) == names


@pytest.mark.parametrize("refuser", ["handler", "apply"])
def test_a_failure_skips_the_rest_of_its_lease_only(queue, refuser):
    job, other = new_job(queue), new_job(queue)
    reply = flush(
        queue,
        operation("checkpoint", job, name="before", value=1),
        emit(job, 5, "gap") if refuser == "handler" else operation("complete", job, wait=["unknown"]),
        operation("checkpoint", job, name="after", value=1),
        operation("checkpoint", other, name="a", value=1),
        operation("checkpoint", job, name="after", value=1),
        operation("complete", job, result=1),
    )
    assert statuses(reply) == [200, 422, 424, 200, 424, 424]
    assert stored(queue, job) == {"before": 1}


def test_operations_that_read_an_earlier_one_get_another_entry(queue):
    job = new_job(queue)
    wait = operation("wait", job, name="reply", topics=["user"])
    reply = flush(queue, emit(job, 0, 1), emit(job, 1, 2), wait, operation("complete", job, wait=["reply"]))
    assert statuses(reply) == [200, 200, 200, 204]


def test_a_flush_can_fill_a_whole_request(queue):
    jobs = [new_job(queue) for _ in range(2)]
    reply = flush(queue, *(operation("complete", job, result=secrets.token_urlsafe(390_000)) for job in jobs))
    assert statuses(reply) == [204, 204]


def test_a_malformed_flush_stores_nothing(queue):
    job = new_job(queue)
    valid = operation("checkpoint", job, name="a", value=1)
    for others in [7], [{}], [{"claim": {}}], [{"wait": {}}], [{"emit": {"writes": []}}], [valid] * 128:
        assert queue.send("POST", "/work/flush", {"operations": [valid, *others]}).status == 422
    assert stored(queue, job) == {}


def test_a_child_that_is_started_again_has_another_id_and_the_same_key(queue):
    parent = new_job(queue)

    def start_children():
        spawns = [operation("spawn", parent, name=name, task={"title": name, "task_type": queue.name}) for name in "ab"]
        reply = flush(queue, *spawns, claim=claim(queue))
        return sorted(reply["claim"]["body"]["jobs"], key=lambda job: job["title"])

    first = start_children()
    queue.work("complete", parent, error={"message": "failed", "retry": False})
    queue.cluster.api("POST", f"/tasks/{parent['task_id']}/resume", {"from": "a"})
    parent = queue.job(None, protocol=3)
    second = start_children()
    assert len({job["task_id"] for job in first + second}) == 4
    keys = [job["idempotency_key"] for job in first]
    assert keys[0] != keys[1] and keys == [job["idempotency_key"] for job in second]


def test_a_flush_claims_its_own_children_and_a_join_stores_their_results(queue):
    parent = new_job(queue)
    spawns = [operation("spawn", parent, name=name, task={"title": name, "task_type": queue.name}) for name in "ab"]
    reply = flush(queue, *spawns, claim=claim(queue))
    children = [result["body"]["value"]["task_id"] for result in reply["results"]]
    assert [result["body"]["value"]["task_id"] for result in flush(queue, *spawns)["results"]] == children
    assert not queue.work("join", parent, name="all", children=children).json["ready"]
    queue.work("complete", parent, wait=["all"])
    completions = [operation("complete", job, result=job["title"]) for job in reply["claim"]["body"]["jobs"]]
    [parent] = flush(queue, *completions, claim=claim(queue))["claim"]["body"]["jobs"]
    value = queue.work("join", parent, name="all", children=children).json["value"]
    assert [task["result"]["data"] for task in value["tasks"]] == ["a", "b"]
    assert queue.work("join", parent, name="all", children=children).json["value"] == value
    assert stored(queue, parent)["all"] == value
    # A worker that has not got the join's response suspends, and gets the step again.
    queue.work("complete", parent, wait=["all"])
    assert queue.job(None, protocol=3)["task_id"] == parent["task_id"]


@pytest.mark.three_nodes
def test_a_waiting_claim_gets_a_step_that_another_node_accepts(cluster, queue):
    waiting, accepting = (cluster.node_url(node) for node in list(NODES)[:2])

    def is_handed_over():
        body = claim(queue, lease_seconds=10)
        poll = pool.submit(cluster.send, "POST", "/api/v1/work/claim", body, headers={"Prefer": "wait=30"}, url=waiting)
        cluster.api("GET", "/workers")
        cluster.send("POST", "/api/v1/tasks", {"title": "t", "task_type": queue.name}, url=accepting)
        [job] = poll.result().json["jobs"]
        queue.work("complete", job, result=1)
        assert job["attempt"] == 1
        task = queue.task(job["task_id"])
        return task["started_at"] == task["created_at"]

    # A submission can overtake the claim, which then has its own entry.
    with ThreadPoolExecutor(1) as pool:
        eventually(is_handed_over, "a step that starts in the entry of its submission")


def test_a_claim_that_has_ended_gets_no_step(queue):
    assert queue.send("POST", "/work/claim", claim(queue, lease_seconds=10), {"Prefer": "wait=1"}).status == 204
    queue.submit(max_attempts=1)
    assert queue.post("complete", queue.job(None), result=1).status == 204


def test_a_receiving_wait_takes_one_message_as_it_is_sent(queue):
    job = new_job(queue)
    queue.work("wait", job, name="reply", topics=["user"], receive=True)
    queue.message(job["task_id"], "other")
    assert stored(queue, job) == {"reply": None}
    for _ in range(2):
        queue.message(job["task_id"])
    assert stored(queue, job)["reply"]["value"] == "hello"
    kinds = [queue.work("wait", job, name=name, topics=["user"], seconds=0).json["value"]["kind"] for name in "ab"]
    assert kinds == ["message", "timeout"]


def test_the_job_of_a_turn_has_its_start_and_its_newest_history(queue):
    queue.cluster.api("PATCH", f"/agents/{queue.name}", {"conversation": True})
    for value in "first", "second":
        queue.cluster.api("POST", f"/agents/{queue.name}/conversations/key/messages", {"value": value})
    job = queue.job(None, protocol=3, conversations=True)
    completion = operation("complete", job, result=1, conversation={"state": 7, "append": list(range(300))})
    [job] = flush(queue, completion, claim=claim(queue, conversations=True))["claim"]["body"]["jobs"]
    assert job["conversation"]["start"] == queue.work("conversation", job).json
    assert job["conversation"]["history_tail"] == list(range(100, 300))


async def speaker(ctx):
    def speak(word):
        ctx.emit(word)
        return word

    words = await asyncio.gather(*(ctx.astep(word, speak, word) for word in "abc"))
    ctx.emit("end")
    return words


def intercept(monkeypatch, handler):
    """The handler gets the path, the body, and a function that serves the call."""
    call = MemoryTransport.call
    cluster = amas.worker.Transport().cluster

    def intercepted(self, method, path, body, *arguments, **options):
        # The worker of the previous test may still be stopping.
        if self.cluster is not cluster:
            return call(self, method, path, body, *arguments, **options)
        return handler(path, json.loads(body), lambda: call(self, method, path, body, *arguments, **options))

    monkeypatch.setattr(MemoryTransport, "call", intercepted)


@pytest.mark.parametrize("status", [None, 424, 429])
def test_the_package_repeats_alone_what_a_flush_has_not_stored(monkeypatch, run_in_memory, status):
    def refuse_flushes(path, body, serve):
        if path != "/work/flush":
            return serve()
        if status is None:
            raise amas.Unavailable("lost")
        return {"results": [{"status": status, "body": {}} for _ in body["operations"]], "claim": {"status": 204}}

    intercept(monkeypatch, refuse_flushes)
    task = run_in_memory(speaker)
    assert (task.data, task.claims) == (["a", "b", "c"], 1)


def parent(ctx):
    return ctx.parameters.get("word") or ctx.join([ctx.spawn(ctx.agent, {"word": "done"})])[0].data


async def async_parent(ctx):
    return ctx.parameters.get("word") or (await ctx.ajoin([await ctx.aspawn(ctx.agent, {"word": "done"})]))[0].data


@pytest.mark.parametrize("agent", [parent, async_parent])
@pytest.mark.parametrize(("code", "releases"), [("overloaded", 1), ("no_quorum", 0)])
def test_a_parent_gives_up_its_slot_only_for_lack_of_room(monkeypatch, run_in_memory, agent, code, releases):
    refusals = [amas.APIError(503, {"type": code})]
    released = []

    def refuse_one_child(path, body, serve):
        if path == "/work/flush":
            raise amas.Unavailable("lost")
        if path == "/work/spawn" and refusals:
            raise amas.Unavailable("refused") from refusals.pop()
        released.append(body.get("release", False))
        return serve()

    intercept(monkeypatch, refuse_one_child)
    assert run_in_memory(agent).data == "done"
    assert sum(released) == releases


def test_a_hung_flush_does_not_hold_up_other_steps(monkeypatch, memory, serve_in_memory):
    hangs, may_respond = threading.Event(), threading.Event()

    def hang_once(path, body, serve):
        if path == "/work/flush" and "claim" not in body and not hangs.is_set():
            hangs.set()
            may_respond.wait(2 * TIMEOUT)
        return serve()

    intercept(monkeypatch, hang_once)
    agent = serve_in_memory(lambda ctx: ctx.step("a", int))
    eventually(lambda: memory.submit(agent) and hangs.is_set(), "a hung flush")
    assert memory.submit(agent).finished.wait(TIMEOUT)
    may_respond.set()


@pytest.mark.parametrize(
    "refusal",
    [amas.APIError(409, {"type": "wrong_state"}), amas.APIError(422, {"errors": [{"field": "protocol"}]})],
    ids=["before version 13", "an older node"],
)
def test_the_package_falls_back_to_protocol_2(monkeypatch, run_in_memory, refusal):
    paths = set()

    def lack_protocol_3(path, body, serve):
        paths.add(path)
        if body.get("protocol") == 3:
            raise refusal
        return serve()

    job = MemoryTask.job
    monkeypatch.setattr(MemoryTask, "job", lambda task: job(task) | {"features": []})
    intercept(monkeypatch, lack_protocol_3)
    assert run_in_memory(speaker).data == ["a", "b", "c"]
    assert "/work/flush" not in paths


def test_a_checkpoint_takes_its_items_along_without_doubling_those_in_flight(monkeypatch, run_in_memory):
    is_sent, is_stored = threading.Event(), threading.Event()

    def delay_the_first_item(path, body, serve):
        response = serve()
        if path == "/work/emit" and not is_sent.is_set():
            is_sent.set()
            is_stored.wait(2 * TIMEOUT)
        return response

    def agent(ctx):
        ctx.step("speak", lambda: [ctx.emit("a"), is_sent.wait(TIMEOUT), ctx.emit("b")])
        is_stored.set()

    intercept(monkeypatch, delay_the_first_item)
    assert run_in_memory(agent).stream.values() == ["a", "b"]

"""Checkpoints and completions that share a request."""

import json
import threading
from concurrent.futures import ThreadPoolExecutor

import amas
import pytest
from amas._transport.batches import MOST_REQUESTS, Batcher
from harness import eventually, unique
from support import TIMEOUT, create_agent


def test_each_call_of_a_batch_has_its_own_outcome(cluster, client):
    agent = unique("agent_")
    create_agent(cluster, agent, agent)
    tasks = [client.submit(agent).id for _ in range(2)]
    claim = {"queues": [agent], "worker": "raw", "lease_seconds": 600, "protocol": 2, "max": 2}
    leases = {job["task_id"]: job["lease"] for job in cluster.api("POST", "/work/claim", claim)["jobs"]}
    first, second = (leases[task] for task in tasks)
    value = ['"],[{', {"a": [1, 2]}]
    checkpoints = [{"lease": first, "name": "a", "value": value}, {"lease": "x", "name": "a", "value": 1}, 7]
    batch = {"checkpoints": checkpoints, "completions": [{"lease": second, "result": value}]}
    for _ in range(2):
        reply = cluster.api("POST", "/work/batch", batch)
        assert [each["status"] for each in reply["checkpoints"]] == [200, 409, 422]
        assert reply["checkpoints"][0]["body"] == {"name": "a", "value": None, "stored": True}
        assert reply["completions"] == [{"status": 204, "body": None}]
    assert cluster.api("POST", "/work/value", {"lease": first, "name": "a"}) == value
    assert client.get(tasks[1]).data == value


def test_a_batch_does_not_return_the_stored_values_of_protocol_1(cluster, client):
    agent = unique("agent_")
    create_agent(cluster, agent, agent)
    client.submit(agent)
    [job] = cluster.api("POST", "/work/claim", {"queues": [agent], "worker": "raw", "lease_seconds": 600})["jobs"]
    reply = cluster.api("POST", "/work/batch", {"checkpoints": [{"lease": job["lease"], "name": "a", "value": 1}]})
    assert reply["checkpoints"][0]["status"] == 422


@pytest.mark.parametrize("batch", [{"checkpoints": {}}, {"completions": [{}] * 257}, {"claims": []}])
def test_a_malformed_batch_is_rejected(cluster, batch):
    assert cluster.send("POST", "/api/v1/work/batch", batch).status == 422


def test_concurrent_steps_get_their_own_values(client, serve):
    def agent(ctx):
        with ThreadPoolExecutor(8) as pool:
            return list(pool.map(lambda number: ctx.step(f"square {number}", pow, number, 2), range(40)))

    name = serve(agent)
    tasks = [client.submit(name).id for _ in range(8)]
    assert [client.wait(task, timeout=TIMEOUT).data for task in tasks] == [[number**2 for number in range(40)]] * 8


@pytest.mark.parametrize("is_lost", [False, True])
def test_calls_share_a_request_and_failed_ones_are_repeated_alone(monkeypatch, is_lost):
    monkeypatch.setattr("amas._transport.batches.LONGEST_DELAY_SECONDS", TIMEOUT)
    batcher, may_respond, alone, batches = Batcher(), threading.Event(), [], []

    def send_batch(body):
        batches.append(numbers := json.loads(body)["checkpoints"])
        if is_lost:
            raise amas.Unavailable("lost")
        return {"checkpoints": [{"status": 503 if n == 5 else 200, "body": n} for n in numbers], "completions": []}

    def call(number):
        def send_alone():
            alone.append(number)
            assert may_respond.wait(TIMEOUT)
            return number

        return batcher.call("/work/checkpoint", b"%d" % number, send_alone, send_batch)

    with ThreadPoolExecutor(8) as pool:
        first = pool.map(call, range(MOST_REQUESTS))
        eventually(lambda: len(alone) == MOST_REQUESTS, "the first requests")
        later = pool.map(call, range(MOST_REQUESTS, 8))
        eventually(lambda: len(batcher._queue) == 8 - MOST_REQUESTS, "the queued calls")
        may_respond.set()
        assert [*first, *later] == list(range(8))
    assert list(map(sorted, batches)) == [list(range(MOST_REQUESTS, 8))]
    assert sorted(alone) == (list(range(8)) if is_lost else [0, 1, 5])


def test_hung_requests_do_not_hold_up_other_calls():
    batcher, hang = Batcher(), threading.Event()
    with ThreadPoolExecutor(MOST_REQUESTS + 1) as pool:
        for _ in range(MOST_REQUESTS):
            pool.submit(batcher.call, "/work/complete", b"{}", lambda: hang.wait(TIMEOUT), json.loads)
        eventually(lambda: batcher._requests == MOST_REQUESTS, "the hung requests")
        assert pool.submit(batcher.call, "/work/complete", b"{}", hang.is_set, json.loads).result() is False
        hang.set()

"""What a node does while it cannot reach a majority."""

import contextlib
import os
import re
import signal
from concurrent.futures import ThreadPoolExecutor

import pytest
from callers import CODE, COST, catch_up
from harness import NODES, eventually, unique


def has_written_ledger(cluster, node):
    text = cluster.send("GET", "/metrics", url=cluster.node_url(node)).text
    return float(re.search(r"^amas_usage_buffered_calls (\S+)", text, re.M)[1]) == 0


def saved_costs(cluster, node, task):
    files = (cluster.data / "nodes" / node).rglob("costs/pending")
    return sum(file.read_bytes().count(task.encode()) for file in files)


def saved_spending(cluster, node, key):
    """The bytes that follow the key's ID, which start with its amount."""
    files = (cluster.data / "nodes" / node).rglob("spending/pending")
    return b"".join(file.read_bytes().partition(key.id.encode())[2][:5] for file in files)


@contextlib.contextmanager
def alone(cluster, node, final_signal=None):
    """With a signal, the node stops before the others are back, and then starts again."""
    others = [cluster.pid(each) for each in NODES if each != node]
    for process in others:
        os.kill(process, signal.SIGSTOP)
    try:
        yield
        if final_signal:
            cluster.stop(node, final_signal)
    finally:
        for process in others:
            os.kill(process, signal.SIGCONT)
    if final_signal:
        cluster.up()
    for url in [*map(cluster.node_url, NODES), cluster.url]:
        path = "/api/v1/cluster/settings?consistency=strong"
        eventually(lambda url=url, path=path: cluster.send("GET", path, url=url).status == 200, "the quorum")


def test_a_node_without_a_quorum_spends_its_share_of_a_budget_and_no_more(cluster, key):
    key.limit(daily_usd=90 * COST)
    with alone(cluster, "node1"):
        assert [key.chat(max_tokens=10_000).status for _ in range(3)] == [200] * 3
        reply = key.chat(headers={"X-Amas-Timeout": "1"})
        assert reply.status == 429 and "reserved" in reply.text
    assert key.chat().status == 200


def test_a_dead_node_s_share_is_kept_until_it_has_reported_its_interrupted_calls(cluster, key):
    providers = cluster.providers
    providers.released.clear()
    key.limit(daily_usd=8 * COST)
    dead, other = sorted(set(NODES) - {cluster.leader()})
    with ThreadPoolExecutor() as pool:
        try:
            for _ in range(2):
                providers.held.clear()
                before = saved_spending(cluster, dead, key)
                pool.submit(key.chat, text="hold", node=dead, max_tokens=3000)
                assert providers.held.wait(60)
                eventually(lambda before=before: saved_spending(cluster, dead, key) != before, "the saved spending")
            catch_up(cluster)
            cluster.stop(dead, signal.SIGKILL)
        finally:
            providers.released.set()
    served = 0
    try:
        while (reply := key.chat(node=other, headers={"X-Amas-Timeout": "3"} if served else {})).status == 200:
            served += 1
        assert 1 <= served <= 5 and "reserved" in reply.text
    finally:
        cluster.up()
    while (reply := key.chat(node=other)).status == 200:
        served += 1
    assert "insufficient_quota" in reply.text
    key.await_spending((served + 6) * COST)
    assert served <= 5


def test_a_key_pays_once_for_the_call_of_a_node_that_stays_down(cluster, key):
    providers = cluster.providers
    providers.released.clear()
    key.limit(daily_usd=1000 * COST)
    dead, other = sorted(set(NODES) - {cluster.leader()})

    def running_accounts():
        text = cluster.send("GET", "/metrics", url=cluster.node_url(other)).text
        return float(re.search(r'^amas_state_rows\{\w+="running_spending"\} (\S+)', text, re.M)[1])

    def spent():
        reply = key.send("GET", "/api/v1/usage/limits", node=other)
        return reply.status == 200 and reply.json["limits"][0]["spent_today_usd"]

    eventually(lambda: not running_accounts(), "the reports of earlier tests")
    try:
        with ThreadPoolExecutor() as pool:
            try:
                pool.submit(key.chat, text="hold", headers={"X-Amas-Timeout": "5"}, node=dead, max_tokens=3000)
                eventually(running_accounts, "the report of the running call")
                cluster.stop(dead, signal.SIGKILL)
            finally:
                providers.released.set()
        charged = eventually(spent, "the charge")
        assert charged == pytest.approx(3 * COST, rel=0.01)
    finally:
        cluster.up()
    eventually(lambda: not running_accounts(), "the node's own report")
    catch_up(cluster)
    assert spent() == charged


@pytest.mark.parametrize("final_signal", [None, signal.SIGKILL, signal.SIGTERM])
def test_calls_that_end_without_a_quorum_are_added_to_their_task_once(cluster, alice, final_signal):
    name = unique("agent")
    alice.api("POST", "/agents", {"name": name, "queue": name})
    task = alice.api("POST", "/tasks", {"title": "a task", "task_type": name})["task_id"]
    (job,) = alice.api("POST", "/work/claim", {"queues": [name], "worker": "w", "lease_seconds": 600})["jobs"]
    catch_up(cluster)
    worker = alice.with_token(job["lease"])
    node = cluster.leader()
    providers = cluster.providers
    providers.held.clear()
    providers.released.clear()
    with ThreadPoolExecutor() as pool:
        call = pool.submit(worker.chat, text="hold", node=node)
        assert providers.held.wait(60)
        with alone(cluster, node, final_signal):
            # The leader still appends this cost, and learns only later whether it was committed.
            providers.released.set()
            assert call.result().status == 200
            # The other nodes may have created this agent meanwhile.
            unknown = {"title": "a task", "task_type": unique("agent")}
            assert alice.send("POST", "/api/v1/tasks", unknown, node=node).status == 503
            assert worker.chat(node=node).status == 200

    def cost():
        reply = alice.send("GET", f"/api/v1/tasks/{task}?consistency=strong", node=node)
        return reply.json["execution_metadata"]["cost_usd"] if reply.status == 200 else 0

    eventually(lambda: cost() >= 2 * COST, "both costs")
    alice.send("POST", "/api/v1/work/complete", {"lease": job["lease"], "result": 1}).require_success("complete")
    assert cost() == 2 * COST


@pytest.mark.parametrize("final_signal", [signal.SIGTERM, signal.SIGKILL])
def test_steps_that_end_without_a_quorum_keep_their_costs_through_a_restart(cluster, alice, final_signal):
    providers = cluster.providers
    providers.released.clear()

    def metadata():
        return alice.api("GET", f"/tasks/{task}?consistency=strong")["execution_metadata"]

    def ledger_cost():
        return sum(call["cost_usd"] for call in alice.calls() if call["task_id"] == task)

    # No result must reach a log, so the steps run on a follower whose peers are dead. One result waits for the other.
    agents = ["code_analysis", "security_expert"]
    node = leader = cluster.leader()
    while node == leader:
        providers.calls_to_hold = len(agents)
        fields = {"agents": agents, "strategy": "parallel", "parameters": {"code": f"eval({unique('text')})"}}
        task = alice.api("POST", "/tasks", {**CODE, **fields})["task_id"]
        eventually(lambda: providers.calls_to_hold == 0, "the calls")
        node = metadata()["node"]
    for process in [cluster.pid(each) for each in NODES if each != node]:
        os.kill(process, signal.SIGKILL)
    providers.released.set()
    if final_signal == signal.SIGKILL:
        eventually(lambda: saved_costs(cluster, node, task) == len(agents), "the saved costs")
        eventually(lambda: has_written_ledger(cluster, node), "the ledger")
    cluster.stop(node, final_signal)
    cluster.up()
    cluster.wait_for(task)
    eventually(lambda: all(has_written_ledger(cluster, each) for each in NODES), "the ledger")
    eventually(lambda: metadata()["cost_usd"] == pytest.approx(ledger_cost()), "the cost of all calls")
    assert ledger_cost() > 0

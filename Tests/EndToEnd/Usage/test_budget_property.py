"""Seeded bursts through three nodes: every kind of budget holds, and the ledger agrees with the vendor's bill."""

import contextlib
import csv
import http.client
import json
import os
import random
import re
import signal
import string
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from billing_vendor import LONGEST_RESPONSE, MODELS, BillingVendor
from callers import Caller, amas, catch_up
from harness import NODES, eventually, free_port_range, running_cluster, unique

SEEDS = range(12 if os.environ["TEST_ALL"] == "yes" else 2)
# The last test spends what the others leave of this.
CLUSTER_BUDGET = 8 * len(SEEDS)
CALLS_AT_ONCE = 48
MOST_WAVES = 100


def cluster_with_vendor():
    until_midnight = 86_400 - time.time() % 86_400
    if until_midnight < 90 * len(SEEDS):
        time.sleep(until_midnight)
    with BillingVendor() as vendor:
        settings = {
            "AMAS_PROVIDERS": vendor.setting,
            "AMAS_ROUTER_HEDGE_PERCENT": "100",
            "AMAS_ROUTER_DAILY_USD": str(CLUSTER_BUDGET),
            "AMAS_ROUTER_TIMEOUT_SECONDS": "300",
            "AMAS_BREAKER_FAILURES_IN_ROW": "1000",
            "AMAS_BREAKER_FEWEST_CALLS": "100000",
            "AMAS_BREAKER_CALLS_UNDER_SUSPICION": "1000",
            "AMAS_HTTP_LOGINS_PER_MINUTE": "0",
            "AMAS_HTTP_WRITES_PER_MINUTE": "0",
        }
        with running_cluster(Path(os.environ["TEST_AMAS"]), None, free_port_range(), **settings) as running:
            running.vendor = vendor
            yield running
        vendor.shutdown()


@pytest.fixture(scope="module")
def cluster():
    yield from cluster_with_vendor()


def new_seed(draw):
    """Letters, because a long number in a prompt may be redacted as a card number."""
    return "".join(draw.choices(string.ascii_lowercase, k=10))


def send(caller, node, burst, seed):
    """Sends one random request. Returns the text of a 429, or None."""
    draw = random.Random(seed)
    intent = draw.choices(["stay", "leave"], [85, 15])[0]
    prompt = f"{burst} {seed} {intent} " + "word " * draw.randint(10, 2000)
    body = {"model": draw.choice(MODELS), "messages": [{"role": "user", "content": prompt}]}
    body["stream"] = draw.random() < 0.4
    if draw.random() < 0.7:
        body["max_tokens"] = draw.randint(100, LONGEST_RESPONSE)
    headers = {"Authorization": f"Bearer {caller.token}", "Content-Type": "application/json", "X-Amas-Tags": burst}
    address = caller.cluster.node_url(node).removeprefix("http://")
    with contextlib.closing(http.client.HTTPConnection(address, timeout=300)) as connection:
        connection.request("POST", "/v1/chat/completions", json.dumps(body), headers)
        if intent == "leave":
            time.sleep(draw.uniform(0, 0.5))
            return None
        response = connection.getresponse()
        if response.status == 429:
            return response.read().decode()
        assert response.status == 200, response.read()
        for line in response:
            caller.cluster.vendor.followed.update(re.findall(r"<([\w-]+)>", line.decode()))
        return None


def burst_until_refused(callers, draw, refusal):
    """Checks the refusals and the ledger, and returns the vendor's charges with the ledger's rows."""
    cluster = callers[0].cluster
    burst = unique("burst")
    nodes = draw.choice([NODES, NODES, [draw.choice(NODES)]])
    with ThreadPoolExecutor(CALLS_AT_ONCE) as pool:
        for _ in range(MOST_WAVES):
            calls = [
                pool.submit(send, draw.choice(callers), draw.choice(nodes), burst, new_seed(draw))
                for _ in range(CALLS_AT_ONCE)
            ]
            refusals = [call.result() for call in calls if call.result()]
            if refusals:
                break
    assert refusals and all(refusal in text for text in refusals), refusals

    def metric(node, name):
        text = cluster.send("GET", "/metrics", url=cluster.node_url(node)).text
        return sum(map(float, re.findall(rf"^{name}\S* (\S+)", text, re.M)))

    for name in "amas_budget_waiting_calls", "amas_ai_provider_calls_in_flight", "amas_usage_buffered_calls":
        eventually(lambda name=name: not any(metric(node, name) for node in NODES), f"{name} to be 0")
    eventually(lambda: not cluster.vendor.running, "the vendor's last call")
    bill = cluster.vendor.bill(burst)
    rows = list(csv.DictReader(cluster.send("GET", f"/api/v1/usage/calls/export?tag={burst}").text.splitlines()))
    reported = {name: charge.dollars for name, charge in bill.items() if charge.is_reported}
    booked = {row["provider_request_id"]: float(row["cost_usd"]) for row in rows}
    assert reported and {name: booked.get(name) for name in reported} == pytest.approx(reported, rel=0.01)
    return list(bill.values()), rows


def assert_within(limit, amounts):
    print(f"{sum(amounts):.2f} of {limit:.2f} in {len(amounts)} calls, the largest {max(amounts):.2f}")
    assert sum(amounts) <= limit + max(limit / 10, len(NODES) * max(amounts))


def cost(rows):
    return sum(float(row["cost_usd"]) for row in rows)


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("holder", ["key", "team"])
def test_a_budget_is_spent_and_holds(cluster, key, holder, seed):
    draw = random.Random(f"{holder} {seed}")
    budget = round(draw.uniform(0.3, 3), 2)
    limits = {draw.choice(["daily_usd", "monthly_usd"]): budget}
    callers = [key]
    if holder == "key":
        key.limit(**limits)
    else:
        callers.append(Caller(cluster, key.team))
        key.limit(daily_usd=2 * budget)
        key.limit_team(**limits)
    charges, rows = burst_until_refused(callers, draw, "insufficient_quota")
    assert_within(budget, [charge.dollars for charge in charges])
    assert cost(rows) >= budget - 0.001


@pytest.mark.parametrize("seed", SEEDS)
def test_a_token_rate_holds(key, seed):
    draw = random.Random(f"tokens {seed}")
    rate = draw.randint(30_000, 80_000)
    draw.choice([key.limit, key.limit_team])(tokens_per_minute=rate)
    start = time.monotonic()
    charges, rows = burst_until_refused([key], draw, "tokens per minute")
    assert_within(rate * (1 + (time.monotonic() - start) / 60), [charge.tokens for charge in charges])
    assert sum(int(row["input_tokens"]) + int(row["output_tokens"]) for row in rows) >= rate


def leased_task(alice, budget):
    """Returns a new task's ID, and a caller with its lease."""
    name = unique("agent")
    alice.api("POST", "/agents", {"name": name, "queue": name})
    task = alice.api("POST", "/tasks", {"title": "a task", "task_type": name, "budget_usd": budget})["task_id"]
    claim = {"queues": [name], "worker": "w", "lease_seconds": 600}
    (job,) = eventually(lambda: (alice.api("POST", "/work/claim", claim) or {}).get("jobs"), "the job")
    catch_up(alice.cluster)
    return task, alice.with_token(job["lease"])


@pytest.mark.parametrize("seed", SEEDS)
def test_a_task_s_budget_holds(alice, seed):
    draw = random.Random(f"task {seed}")
    budget = round(draw.uniform(0.5, 2), 2)
    task, worker = leased_task(alice, budget)
    charges, rows = burst_until_refused([worker], draw, "insufficient_quota")
    assert_within(budget, [charge.dollars for charge in charges])

    def task_cost():
        return alice.api("GET", f"/tasks/{task}")["execution_metadata"]["cost_usd"]

    eventually(lambda: task_cost() >= cost(rows) - 0.001, "the task to have the cost of all attempts")


class Chat:
    """The turns of a conversation token. Its visitor and its worker use node1, which is never killed."""

    def __init__(self, creator, worker, **limits):
        self.worker = worker
        self.name = unique("agent")
        creator.api("POST", "/agents", {"name": self.name, "queue": self.name, "conversation": True})
        body = {"agent": self.name, "key": "visitor", "messages_per_minute": 100, "queued_turns": 100, **limits}
        self.visitor = creator.with_token(creator.api("POST", "/auth/conversation-tokens", body)["token"])

    def next_lease(self):
        """None once the token is spent."""
        path = f"/api/v1/agents/{self.name}/conversations/visitor/messages"
        reply = self.visitor.send("POST", path, {"value": "explain"})
        if reply.status == 429:
            return None
        reply.require_success("the message")
        claim = {"queues": [self.name], "worker": "w", "lease_seconds": 600, "protocol": 2, "conversations": True}
        reply = eventually(lambda: self.worker.send("POST", "/api/v1/work/claim", claim).json, "a turn")
        catch_up(self.worker.cluster)
        return reply["jobs"][0]["lease"]

    def stop(self):
        self.visitor.send("POST", "/api/v1/chat/stop").require_success("stop")

    def lose(self, lease):
        self.worker.send("POST", "/api/v1/work/complete", {"lease": lease, "error": {"message": "x", "retry": False}})


class TestInterruptions:
    @pytest.fixture(scope="class")
    @classmethod
    def cluster(cls):
        """The ledger lacks a killed node's calls, and the last test compares it with the shared cluster's budget."""
        yield from cluster_with_vendor()

    @pytest.mark.parametrize("seed", SEEDS)
    @pytest.mark.parametrize("holder", ["token", "key"])
    def test_a_budget_holds_through_stops_lost_leases_and_node_kills(self, cluster, alice, key, holder, seed):
        draw = random.Random(f"interruptions {holder} {seed}")
        budget = round(draw.uniform(0.15, 0.25), 2)
        if holder == "key":
            key.limit(daily_usd=budget)
        chat = Chat(key, alice, budget_usd=budget if holder == "token" else 100)
        vendor, burst = cluster.vendor, unique("burst")
        vendor.released.clear()
        events = [draw.choice(["stop", "lose"]), "kill"] + draw.choices(["stop", "lose"], k=40)
        with ThreadPoolExecutor(len(events)) as pool:
            try:
                for event in events:
                    if not (lease := chat.next_lease()):
                        break
                    node = draw.choice(NODES[1:])
                    calls = len(vendor.bill(burst))
                    arguments = f"{MODELS[1]}-1", f"{burst} {new_seed(draw)} hold", {"X-Amas-Timeout": "4"}, node
                    call = pool.submit(key.with_token(lease).chat, *arguments, max_tokens=1500)
                    eventually(
                        lambda call=call, calls=calls: call.done() or len(vendor.bill(burst)) > calls, "the call"
                    )
                    if call.done() and call.result().status == 429:
                        break
                    if event == "kill":
                        # A key's budget may miss the last 100 ms before a crash.
                        time.sleep(0.3)
                        cluster.stop(node, signal.SIGKILL)
                        cluster.up()
                    if event == "lose":
                        chat.lose(lease)
                    else:
                        chat.stop()
                else:
                    pytest.fail("the budget has refused no call")
            finally:
                vendor.released.set()
        eventually(lambda: not vendor.running, "the vendor's last call")
        charges = [charge.dollars for charge in vendor.bill(burst).values()]
        assert len(charges) >= 3
        if holder == "token":
            assert sum(charges) <= budget + max(charges)
        else:
            assert_within(budget, charges)


def test_a_failed_attempt_is_added_to_its_task_once(alice):
    task, worker = leased_task(alice, 1)
    # With this seed, the vendor cuts the first response off.
    assert worker.chat(f"{MODELS[0]}-1", f"{unique('burst')} 31 stay").status == 200
    booked = alice.api("GET", f"/tasks/{task}?consistency=strong")["execution_metadata"]["cost_usd"]
    assert booked == pytest.approx(cost(alice.calls(2)), abs=1e-5)


def test_a_stream_keeps_its_reservation_beyond_its_timeout(cluster, alice):
    _, worker = leased_task(alice, 0.2)
    burst = unique("burst")
    with ThreadPoolExecutor() as pool:
        fields = {"stream": True, "max_tokens": None}
        stream = pool.submit(worker.chat, f"{MODELS[0]}-1", f"{burst} 1 stay", {"X-Amas-Timeout": "5"}, **fields)
        eventually(lambda: cluster.vendor.bill(burst), "the stream")
        reply = worker.chat(MODELS[0], f"{burst} 2 stay", {"X-Amas-Timeout": "18"})
        cluster.vendor.followed.update(cluster.vendor.bill(burst))
    assert stream.result().status == 200
    assert reply.status == 429 and "reserved" in reply.text


def test_a_budget_can_require_prices(cluster, key):
    def chat(model):
        return key.chat(model, f"{unique('burst')} 1 stay")

    amas(cluster, "usage", "limit", "--key", key.id, "--daily-usd", "1", "--require-prices")
    catch_up(cluster)
    reply = chat("unpriced-model")
    assert reply.status == 403 and "price" in reply.text
    assert "unpriced" not in key.send("GET", "/v1/models").text
    assert chat("auto").status == 200
    assert "unpriced" not in {call["provider"] for call in key.calls()}
    amas(cluster, "usage", "limit", "--key", key.id, "--no-require-prices")
    catch_up(cluster)
    assert chat("unpriced-model").status == 200


def test_the_cluster_s_budget_is_spent_and_holds(cluster, key):
    callers = [key, Caller(cluster)]
    catch_up(cluster)
    burst_until_refused(callers, random.Random("cluster"), "cluster's daily spending limit")
    assert_within(CLUSTER_BUDGET, [charge.dollars for charge in cluster.vendor.bill().values()])
    assert cluster.api("GET", "/usage")["totals"]["cost_usd"] >= CLUSTER_BUDGET - 0.001

"""Limits, deadlines and statistics after a wrong clock is corrected."""

import time

import pytest
from harness import NODES, PASSWORD, eventually, unique

DAY = 86_400


@pytest.mark.parametrize("error", [40 * DAY, -40 * DAY])
def test_oldest_step_keeps_its_age(cluster, clocks, agent, error):
    before_submission = time.monotonic()
    agent.submit()
    time.sleep(2)
    for offset in error, 0:
        clocks.shift_all(offset)
        (queue,) = [queue for queue in cluster.api("GET", "/queues")["queues"] if queue["name"] == agent.name]
        assert 1 <= queue["oldest_waiting_seconds"] <= time.monotonic() - before_submission + 1


def test_forecast_keeps_its_history(cluster, clocks, agent):
    def recent_arrivals():
        # A young cluster's rate is that of its first five minutes.
        forecast = cluster.api("GET", "/predict/resources?time_horizon=5")
        assert forecast["history_hours"] < 1
        return forecast["arrivals"]["expected"]

    for _ in range(20):
        agent.complete(1)
    for offset in 40 * DAY, 0, -40 * DAY, 0:
        clocks.shift_all(offset)
        agent.complete(1)
        eventually(lambda: recent_arrivals() > 5, "a forecast from the earlier tasks")


def test_outage_counts_although_the_clock_was_corrected_during_it(cluster, clocks, agent):
    clocks.shift_all(3 * DAY)
    overdue = agent.submit(deadline_seconds=200)
    in_time = agent.submit(deadline_seconds=3_600)
    # To the nodes, this is an outage of five minutes.
    clocks.restart_all(300)
    assert cluster.wait_for(overdue)["status"] == "failed"
    assert cluster.api("GET", f"/tasks/{in_time}")["status"] == "pending"
    assert cluster.api("GET", "/cluster")["clock"]["unsettled_jump_seconds"] == 0


def test_monthly_limit_includes_what_was_spent_after_a_start_in_a_later_month(cluster, clocks):
    name = unique("user")
    cluster.api("POST", "/users", {"name": name, "roles": ["user"], "password": PASSWORD})
    key = cluster.api("POST", "/auth/api-keys", {"title": "k"}, cluster.token(name))
    limits = f"/usage/limits/keys/{key['key_id']}"
    cluster.api("PATCH", limits, {"monthly_usd": 100})

    def chat():
        body = {"model": "openai", "messages": [{"role": "user", "content": unique("question ")}], "max_tokens": 20}
        return cluster.send("POST", "/v1/chat/completions", body, key["key"])

    def shown(field):
        """Returns the value once all nodes agree on it."""
        replies = [
            cluster.send("GET", "/api/v1/usage/limits", None, key["key"], url=cluster.node_url(n)) for n in NODES
        ]
        values = {reply.json["limits"][0][field] for reply in replies}
        return values.pop() if len(values) == 1 else None

    def spend():
        assert chat().status == 200
        return eventually(lambda: shown("spent_this_month_usd"), "the spending report")

    def is_saved_as_pending():
        files = (cluster.data / "nodes").rglob("spending/pending")
        return any(key["key_id"].encode() in file.read_bytes() for file in files)

    month = time.gmtime().tm_mon
    earlier = spend()
    # A node that is killed within 100 ms of its report counts the amount again, as docs/budgets.md says.
    eventually(lambda: not is_saved_as_pending(), "the nodes to save that the call is reported")
    clocks.restart_all(40 * DAY)
    total = round(earlier + spend(), 6)
    clocks.shift_all(0)
    cluster.api("PATCH", limits, {"monthly_usd": total})
    eventually(lambda: shown("monthly_usd") == total, "the new limit")
    spent = shown("spent_this_month_usd")
    refusal = chat()
    if time.gmtime().tm_mon != month:
        pytest.skip("the month has really ended")
    assert spent == total
    assert refusal.status == 429 and "monthly" in refusal.text

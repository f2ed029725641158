"""PostgreSQL loses writes that their node could not report before it crashed."""

import signal
import time

import pytest
from harness import NODES, eventually
from harness.replica import lost_in_failover, lost_with_snapshot
from recovery import Agent, await_row, metric

# Enough for the leader to declare a silent node dead and close its report. The outcome is the same if it has not.
SILENCE_SECONDS = 10


def await_first_reports(cluster):
    eventually(lambda: metric(cluster, "state_rows", "documents") >= len(NODES) ** 2, "the nodes' first reports")


@pytest.mark.parametrize("loss", [lost_in_failover, lost_with_snapshot])
def test_the_last_writes_of_a_crashed_node_are_not_lost_silently(own_cluster, loss):
    cluster = own_cluster
    agent = Agent(cluster, "node3")
    job = agent.start()
    await_first_reports(cluster)
    with loss(cluster):
        # A regular stop is no possible loss.
        cluster.script("kill", "node1", "TERM")
        await_row(cluster, "write_receipts WHERE kind = 'unreported'")
        agent.log_and_call_model(job)
        cluster.script("kill", "node3", "KILL")
        cluster.script("kill", "node2", "KILL")
    for node in NODES:
        cluster.script("start", node)

    eventually(lambda: metric(cluster, "postgres_lost_total", "unreported") >= 2, "the possible losses")
    assert not agent.when_available("GET", f"/tasks/{job['task_id']}/journal").json["complete"]
    assert not agent.when_available("GET", "/usage").json["complete"]
    assert int(cluster.psql("-c", "SELECT count(*) FROM write_losses WHERE kind = 'unreported'")) == 2


def test_a_node_that_is_cut_off_passes_its_writes_on_to_its_next_boot(own_cluster):
    cluster = own_cluster
    await_first_reports(cluster)
    cluster.script("kill", "node3", "STOP")
    time.sleep(SILENCE_SECONDS)
    for node in "node1", "node2":
        cluster.stop(node, signal.SIGTERM)
    cluster.script("kill", "node3", "CONT")
    with lost_in_failover(cluster):
        body = {"model": "groq", "messages": [{"role": "user", "content": "Hello"}]}
        cluster.send("POST", "/v1/chat/completions", body, url=cluster.node_url("node3")).require_success("the call")
        await_row(cluster, "usage_calls")
        cluster.script("kill", "node3", "KILL")
    cluster.up()

    await_row(cluster, "write_losses WHERE kind = 'unreported'")
    assert not Agent(cluster, "node1").when_available("GET", "/usage").json["complete"]
    assert int(cluster.psql("-c", "SELECT count(*) FROM write_losses")) == 1

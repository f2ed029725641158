"""The dashboard while nodes and PostgreSQL fail."""

import json
import os
import signal
import subprocess

import pytest
from harness import eventually
from harness.browser import log_in, wait_until_loaded
from playwright.sync_api import expect

pytestmark = [pytest.mark.slow, pytest.mark.three_nodes]

# Keeps every text that the connection indicator has shown.
RECORD_STATES = """() => {
  const element = document.querySelector("[aria-label=Connection]");
  window.states = [];
  const changes = { characterData: true, childList: true, subtree: true };
  new MutationObserver(() => states.push(element.textContent)).observe(element, changes);
}"""


@pytest.fixture(autouse=True)
def restart_everything(cluster):
    yield
    cluster.up()


def socket_node(cluster):
    """The node that holds the only open WebSocket."""

    def read():
        counts = {}
        for number in 1, 2, 3:
            command = [
                "curl",
                "-s",
                "-H",
                f"Authorization: Bearer {cluster.key}",
                f"127.0.0.1:{cluster.port + number}/metrics",
            ]
            counts[f"node{number}"] = "\namas_websocket_connections_active 1\n" in subprocess.check_output(
                command, text=True
            )
        nodes = [node for node, has_socket in counts.items() if has_socket]
        return len(nodes) == 1 and nodes[0]

    return eventually(read, "one open WebSocket")


def test_a_task_is_watched_through_the_death_of_the_leader(page, cluster):
    task, leader = cluster.start_on_leader("Survivor")
    log_in(page, f"/ui/tasks/{task}")
    expect(page.get_by_role("progressbar")).to_be_visible()
    cluster.script("kill", leader, "KILL")
    expect(page.locator(".page-header .badge")).to_have_text("completed")
    successor = cluster.wait_for(task)["execution_metadata"]["node"]
    attempts = page.locator(".entry.attempt")
    expect(attempts).to_contain_text(
        [f"Reassigned from {leader} to {successor}.", f"Attempt 2 code_analysis on {successor}"]
    )


@pytest.mark.parametrize("sent_signal", ["KILL", "STOP"])
def test_the_list_resumes_when_its_node_is_lost(page, cluster, sent_signal):
    sent, received, sockets = [], [], []

    def record(socket):
        sockets.append(socket)
        socket.on("framesent", lambda text: sent.append(json.loads(text)))
        socket.on("framereceived", lambda text: received.append(json.loads(text)))

    page.on("websocket", record)
    log_in(page, f"/ui/tasks?q={sent_signal}")
    tasks = [cluster.submit(f"{sent_signal} before", auto_execute=False)]
    expect(page.locator("tbody tr")).to_have_count(1)
    page.evaluate(RECORD_STATES)
    node = socket_node(cluster)
    cluster.script("kill", node, sent_signal)
    try:
        tasks += [cluster.submit(f"{sent_signal} during {number}", auto_execute=False) for number in range(10)]
        eventually(lambda: page.evaluate("states")[-2:] == ["reconnecting", "live"], "the reconnection")
        expect(page.locator("tbody tr")).to_have_count(len(tasks))
    finally:
        if sent_signal == "STOP":
            cluster.script("kill", node, "CONT")

    links = page.locator("tbody a").evaluate_all("links => links.map((link) => link.href.split('/').pop())")
    assert sorted(links) == sorted(tasks)
    assert [message["task_id"] for message in received if message.get("event") == "task_created"] == tasks
    assert "since" in [message for message in sent if message.get("channel") == "tasks"][-1]
    assert [socket.is_closed() for socket in sockets][-1] is False


def test_without_postgresql_and_then_without_a_quorum(page, cluster):
    task = cluster.submit("Still listed")
    cluster.wait_for(task)
    log_in(page, "/ui/")
    postmaster = cluster.data / "pg/data/postmaster.pid"
    os.kill(int(postmaster.read_text().split()[0]), signal.SIGQUIT)
    cluster.submit("During the outage")
    expect(page.get_by_text("Analytics require PostgreSQL, which is unavailable.")).to_be_visible()
    expect(page.get_by_text("Turns of idle conversations wait.")).to_be_visible()
    page.get_by_role("link", name="Tasks", exact=True).click()
    expect(page.get_by_text("Only active and recent tasks are listed")).to_be_visible()
    expect(page.get_by_role("link", name="During the outage")).to_be_visible()

    for node in "node1", "node2":
        cluster.script("kill", node, "KILL")
    expect(page.get_by_text("The cluster has no quorum.")).to_be_visible()
    page.get_by_role("link", name="Still listed").click()
    expect(page.get_by_role("region", name="Report")).to_contain_text("Code analysis of")
    page.get_by_role("link", name="System").click()
    expect(page.get_by_role("row").filter(has_text="node1")).to_contain_text("unreachable")

    cluster.up()
    wait_until_loaded(page)
    expect(page.locator(".notice")).to_have_count(0)

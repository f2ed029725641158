"""The page of `amas new --template chat`, on another origin than the cluster."""

import contextlib
import os
import signal
import subprocess
import sys
import threading

import amas
import pytest
from harness import NODES, eventually, is_listening
from playwright.sync_api import expect

pytestmark = pytest.mark.three_nodes

GREETING = "Hello! How can I help <b>you</b>?"
LOST = "Let me think about this for a very long time, and then for a little longer."
REPLY = "Your order left our warehouse yesterday, and arrives on Monday."
MILLISECONDS = 120_000


@pytest.fixture
def start(cluster, chat_project):
    with contextlib.ExitStack() as stack:

        def run(example, nodes, *arguments):
            variables = {"AMAS_URL": ",".join(map(cluster.node_url, nodes)), "AMAS_TOKEN": cluster.key}
            process = subprocess.Popen(
                [sys.executable, "-B", chat_project / example, *arguments], env=os.environ | variables
            )
            stack.callback(process.wait)
            stack.callback(process.kill)
            return process

        stack.callback(cluster.simulate, "groq")
        yield run


@contextlib.contextmanager
def killed(cluster, node):
    def has_recovered():
        status = cluster.send("GET", "/api/v1/cluster", url=cluster.node_url(node)).require_success(node).json
        return status["ready"] and all(member["status"] == "available" for member in status["members"])

    cluster.stop(node, signal.SIGKILL)
    try:
        yield
    finally:
        cluster.script("start", node)
        eventually(has_recovered, f"{node} to recover")


def support(ctx):
    if ctx.message == "flaky" and not ctx.unfinished_turns:
        raise amas.NonRetryableError("the order system is down")
    if ctx.message == "cancel":
        ctx.approval("cancel", "Cancel <b>order</b> 7?", {"number": 7}, public=True)
    ctx.emit_reasoning("This is no part of the text.")
    return f"re: {ctx.message}"


@pytest.fixture
def example(cluster, start):
    """Returns the address of the example's page, whose agent is `support`."""
    worker = amas.Worker(queue="chat", url=cluster.url, token=cluster.key)
    worker.agent("chat", conversation=True)(support)
    thread = threading.Thread(target=worker.run)
    thread.start()
    port = cluster.port + 82
    start("server.py", NODES, str(port))
    eventually(lambda: is_listening(port) and cluster.send("GET", "/api/v1/agents/chat").status == 200, "the example")
    yield f"http://localhost:{port}/"
    worker.stop()
    thread.join()
    for conversation in cluster.api("GET", "/conversations?agent=chat")["conversations"]:
        cluster.api("DELETE", f"/agents/chat/conversations/{conversation['key']}")


def test_a_visitor_retries_rates_decides_and_starts_a_new_chat(cluster, page, example, tmp_path):
    def send(text):
        page.get_by_label("Message").fill(text)
        page.get_by_role("button", name="Send").click()

    messages = page.locator("#messages p:not(:empty)")
    page.goto(example)
    send("flaky")
    expect(page.get_by_role("status")).to_have_text("The reply failed.")
    page.reload()
    page.get_by_role("button", name="Retry").click()
    expect(messages).to_have_text(["flaky", "re: flaky"])
    page.get_by_role("button", name="Good reply").click()
    expect(page.get_by_role("button", name="Good reply")).to_have_attribute("aria-pressed", "true")
    rated = page.locator(".assistant").last.get_attribute("id")
    assert [score["score"] for score in cluster.api("GET", f"/tasks/{rated}/scores")["scores"]] == [1]

    send("cancel")
    page.get_by_role("button", name="Reject").click()
    expect(page.get_by_role("status")).to_have_text("The request was rejected.")
    send("cancel")
    expect(page.get_by_role("status")).to_have_text("Waiting for approval.")
    page.get_by_role("button", name="Stop").click()
    expect(page.get_by_role("status")).to_have_text("Stopped.")
    expect(page.get_by_role("button", name="Approve")).to_have_count(0)
    send("cancel")
    expect(page.get_by_role("status")).to_have_text("Waiting for approval.")
    page.reload()
    expect(page.get_by_text('Cancel <b>order</b> 7? {"number":7}')).to_be_visible()
    page.screenshot(path=tmp_path / "approval.png")
    page.get_by_role("button", name="Approve").click()
    expect(messages).to_have_text(["flaky", "re: flaky", "cancel", "cancel", "cancel", "re: cancel"])

    page.get_by_role("button", name="New chat").click()
    expect(messages).to_have_count(0)
    send("hello")
    expect(messages).to_have_text(["hello", "re: hello"])
    first, second = cluster.api("GET", "/conversations?agent=chat")["conversations"]
    assert first["customer"] and first["customer"] == second["customer"]


def test_the_page_shows_that_its_site_refuses_a_token(page, example):
    for refusal, text in [
        ({"status": 302, "headers": {"Location": "/login"}}, "Log in to chat."),
        ({"status": 401}, "Log in to chat."),
        ({"status": 429}, "Too many requests. Try again later."),
    ]:
        page.route("**/token", lambda route, _, refusal=refusal: route.fulfill(**refusal))
        page.goto(example)
        expect(page.get_by_role("status")).to_have_text(text)


def test_a_reply_survives_a_reload_and_the_death_of_its_worker_and_node(cluster, page, start, tmp_path):
    def send(text):
        page.get_by_label("Message").fill(text)
        page.get_by_role("button", name="Send").click(timeout=MILLISECONDS)

    stall = {"kind": "stall", "skip": 1, "first": 1, "after_chunks": 6}
    cluster.simulate("groq", replies=[{"text": text} for text in (GREETING, LOST, REPLY, REPLY)], faults=[stall])
    leader = cluster.leader()
    others = [node for node in NODES if node != leader]
    port = cluster.port + 82
    worker = start("worker.py", others)
    start("server.py", [leader, *others], str(port))
    eventually(lambda: is_listening(port) and cluster.send("GET", "/api/v1/agents/chat").status == 200, "the example")
    messages = page.locator("#messages p")
    earlier = ["Hi", GREETING, "Where is my order?"]

    page.goto(f"http://localhost:{port}/")
    send("Hi")
    send("Where is my order?")
    expect(messages).to_contain_text([*earlier, "Let me"], timeout=MILLISECONDS)
    page.reload()
    expect(page.get_by_role("status")).to_have_text("Replying…", timeout=MILLISECONDS)
    expect(messages).to_contain_text([*earlier, "Let me"], timeout=MILLISECONDS)
    worker.kill()
    with killed(cluster, leader):
        start("worker.py", others)
        expect(page.get_by_role("button", name="Send")).to_be_enabled(timeout=MILLISECONDS)
        expect(messages).to_have_text([*earlier, REPLY])
        page.screenshot(path=tmp_path / "chat.png")
    (conversation,) = cluster.api("GET", "/conversations?agent=chat")["conversations"]
    assert (conversation["turns"], conversation["history_length"]) == (2, 4)
    cluster.api("DELETE", f"/agents/chat/conversations/{conversation['key']}")

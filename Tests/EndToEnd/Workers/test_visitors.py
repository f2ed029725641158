"""Visitors take nothing that others need, and leave no text in permanent records."""

import contextlib
import json
import re
import socket

import pytest
from harness import eventually, execute, unique
from harness.balancer import shipped_balancer
from support import TIMEOUT, admin_token
from token_holder import Holder, events_of

STREAM = "/chat/ai-sdk/any/stream"


@pytest.fixture
def hold(cluster, queue):
    cluster.api("PATCH", f"/agents/{queue.name}", {"conversation": True})
    return lambda **fields: Holder(cluster, queue.name, **fields)


def send_raw(port, holder, method, path, body="", header="Accept: */*"):
    """The page has a small receive buffer, and reads nothing by itself."""
    page = socket.socket()
    page.settimeout(TIMEOUT)
    page.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    page.connect(("127.0.0.1", port))
    lines = [f"{method} /api/v1{path} HTTP/1.1", "Host: chat", f"Authorization: Bearer {holder.token}", header]
    lines += ["Content-Type: application/json", f"Content-Length: {len(body)}", "", body]
    page.sendall("\r\n".join(lines).encode())
    return page


def total(cluster, name):
    pages = (cluster.send("GET", "/metrics", url=cluster.node_url(node)).text for node in cluster.nodes)
    return sum(float(re.search(rf"^{name} (\S+)", page, re.M)[1]) for page in pages)


def finish_with_stream(queue, *texts):
    job = queue.job(None, conversations=True)
    for text in texts:
        write = {"lease": job["lease"], "part": unique("part"), "index": 0, "values": [text], "end": []}
        queue.send("POST", "/work/emit", {"writes": [write]}).require_success("emit")
    queue.work("complete", job, result=None)


@pytest.mark.parametrize("route", ["task", "stream", "message"])
@pytest.mark.parametrize("through_balancer", [False, True])
def test_a_held_request_ends_with_its_client(cluster, hold, route, through_balancer):
    holder = hold(connections=1)
    task = holder.send("hello")
    requests = {
        "task": ("GET", f"/tasks/{task}"),
        "stream": ("GET", f"/tasks/{task}/stream"),
        "message": ("POST", f"{holder.path}/messages", '{"value": "again"}'),
    }

    def is_locked_out():
        return any(holder.request("GET", "/chat/ai-sdk/messages").status == 429 for _ in cluster.nodes)

    port = cluster.port + (0 if through_balancer else 1)
    before = total(cluster, "amas_event_streams_active")
    with send_raw(port, holder, *requests[route], header="Prefer: wait=30"):
        eventually(lambda: total(cluster, "amas_event_streams_active") > before, "the request to wait")
        assert is_locked_out()
    eventually(lambda: not is_locked_out(), "the end of the wait, well before its 30 s", seconds=20)


@pytest.mark.parametrize("is_streamed", [False, True])
def test_a_large_reply_arrives_whole_and_in_pieces(queue, hold, is_streamed):
    holder = hold()
    holder.send("hello")
    text = "aé€🙂" * 30_000
    if is_streamed:
        finish_with_stream(queue, *[text[start : start + 10_000] for start in range(0, len(text), 10_000)])
    else:
        queue.work("complete", queue.job(None, conversations=True), result=text)
    events = list(events_of(holder.open("GET", STREAM)))
    deltas = [event["delta"] for event in events if event["type"] == "text-delta"]
    assert "".join(deltas) == text and events[-1]["type"] == "finish"
    assert max(len(delta.encode()) for delta in deltas) < 33_000
    assert holder.get("/chat/ai-sdk/messages")["messages"][-1]["parts"][-1]["text"] == text


def test_a_stalled_reader_is_disconnected(cluster, queue, hold):
    holder = hold(connections=1)
    holder.send("hello")
    # This is more than the kernel buffers.
    finish_with_stream(queue, *["x" * 60_000] * 66)

    def can_connect():
        with holder.open("GET", STREAM, node="node1") as response:
            return response.status == 200

    with send_raw(cluster.port + 1, holder, "GET", STREAM) as page:
        assert page.recv(12).endswith(b"200") and not can_connect()
        eventually(can_connect, "the end of the stalled stream, well before two minutes", seconds=90, interval=0.5)


@pytest.mark.parametrize("route", ["chat", "message"])
def test_visitors_leave_a_reserve_in_the_shipped_balancer(cluster, hold, route):
    holder = hold(connections=100, queued_turns=100, messages_per_minute=600)
    message = {"id": "1", "role": "user", "parts": [{"type": "text", "text": "hello"}]}
    request, limit = {
        "chat": (("POST", "/chat/ai-sdk", json.dumps({"messages": [message]})), 64),
        "message": (("POST", f"{holder.path}/messages", '{"value": 1}', "Prefer: wait=30"), 8),
    }[route]
    before = total(cluster, "amas_event_streams_active")
    with shipped_balancer(cluster, divisor=250) as balancer, contextlib.ExitStack() as pages:
        for _ in range(limit):
            pages.enter_context(send_raw(balancer.clients, holder, *request))
        eventually(lambda: total(cluster, "amas_event_streams_active") >= before + limit, "the visitors to wait")
        # These are more than the port has connections, so each refusal must close its own.
        for _ in range(50):
            assert pages.enter_context(send_raw(balancer.clients, holder, *request)).recv(12).endswith(b"503")
        clients, administration = (f"http://127.0.0.1:{port}" for port in (balancer.clients, balancer.administration))
        assert cluster.send("POST", "/api/v1/agents", {"name": unique("a"), "queue": "q"}, url=clients).status == 201
        assert cluster.send("GET", "/api/v1/cluster", url=administration).status == 200
    holder.request("POST", "/chat/stop")


def test_the_audit_chain_gets_no_text_of_a_visitor(cluster, queue, hold):
    mark = unique("chosen")
    headers = {"X-Request-Id": mark}
    holder = hold(key=mark)
    assert holder.request("POST", f"{holder.path}/messages", {"value": mark}, **headers).status == 201
    for number in range(20):
        path = f"/agents/{queue.name}/conversations/{mark}{number}/turns"
        assert holder.request("GET", path, **headers).status == 403
        assert holder.request("GET", f"/agents/{mark}{number}", **headers).status == 403
    viewer = unique("viewer")
    cluster.create_user(viewer, "viewer")
    assert cluster.send("DELETE", f"/api/v1{holder.path}", token=cluster.token(viewer)).status == 403

    def lines():
        text = cluster.psql("-c", "SELECT line FROM audit_logs")
        return text if re.search(rf'{viewer}.*"refused"', text) else None

    chain = eventually(lines, "the last refusal")
    assert mark not in chain and "another conversation" in chain


def test_a_visitor_does_not_choose_the_trace_of_a_turn(cluster, queue, hold):
    holder = hold()
    chosen = b"visitor wrote it".hex()
    holder.request("POST", f"{holder.path}/messages", {"value": 1}, traceparent=f"00-{chosen}-{'1' * 16}-01")
    assert chosen not in queue.job(None, conversations=True)["traceparent"]


def test_the_command_line_marks_invisible_characters(cluster, queue, hold):
    holder = hold(key="a\u200bb")
    text = "pay\u200b\U000e0041\u2028 👩\u200d💻"
    holder.send(text)
    queue.work("complete", queue.job(None, conversations=True), result=text, conversation={"append": [text]})
    environment = {"AMAS_URL": cluster.url, "AMAS_TOKEN": admin_token(cluster)}
    assert "a\\u200bb" in execute(cluster.amas, "conversations", "list", "--agent", queue.name, env=environment)
    environment["AMAS_TOKEN"] = cluster.key
    line = execute(cluster.amas, "conversations", "history", queue.name, "a\u200bb", env=environment).rstrip("\n")
    assert json.loads(line) == text and line == '"pay\\u200b\\udb40\\udc41\\u2028 👩\u200d💻"'

"""What a program does that follows tasks with the `websockets` client, and goes on at another node where it stopped. Fails at the first thing that is not so.

usage: websocket_client.py KEY HOST:PORT...
"""

import json
import sys
import time
import urllib.request

from websockets.sync.client import connect

key, *nodes = sys.argv[1:]
authorization = {"Authorization": f"Bearer {key}"}
# No promise of speed: it only turns a hang into a failure.
limit = time.monotonic() + 120


def receive(socket, kind):
    """The next message that lasts, which is of this type."""
    while True:
        message = json.loads(socket.recv(timeout=max(0, limit - time.monotonic())))
        if message["type"] == "heartbeat" or message.get("ephemeral"):
            continue
        assert message["type"] == kind, message
        return message


def subscribe(socket, since=None):
    """Where the subscription begins."""
    assert socket.subprotocol == "amas.v1.json"
    socket.send(json.dumps({"type": "subscribe", "channel": "tasks", "since": since}))
    answer = receive(socket, "subscribed")
    assert answer["recovered"] == (since is not None), answer
    return point(answer)


def point(message):
    return {"epoch": message["epoch"], "offset": message["offset"]}


def listen(node):
    return connect(
        f"ws://{node}/api/v1/ws", additional_headers=authorization, subprotocols=["amas.v1.json"], max_queue=None)


def run_task(number):
    code = f"func f{number}(_ x: Int) -> Int {{ return x / 0 }}"
    body = {"title": f"task {number}", "task_type": "code_analysis", "parameters": {"code": code}}
    headers = {**authorization, "Content-Type": "application/json", "Prefer": "wait=30"}
    request = urllib.request.Request(f"http://{nodes[0]}/api/v1/tasks", json.dumps(body).encode(), headers)
    with urllib.request.urlopen(request, timeout=60) as answer:
        task = json.load(answer)
    assert task["status"] == "completed", task
    return task["task_id"]


def is_end(event, task):
    return event["event"] == "task_completed" and event["task_id"] == task


def summary(events):
    return [(event["epoch"], event["offset"], event["event"], event["task_id"]) for event in events]


with listen(nodes[-1]) as staying:
    assert staying.ping().wait(60), "no pong"
    staying.send(json.dumps({"type": "ping"}))
    receive(staying, "pong")
    start = subscribe(staying)
    last = [run_task(number) for number in range(3)][-1]
    expected = [receive(staying, "event")]
    while not is_end(expected[-1], last):
        expected.append(receive(staying, "event"))

# One that loses its node after every event misses none and sees none twice.
seen = []
while not seen or not is_end(seen[-1], last):
    with listen(nodes[len(seen) % len(nodes)]) as moving:
        since = point(seen[-1]) if seen else start
        assert subscribe(moving, since) == since
        seen.append(receive(moving, "event"))
assert summary(seen) == summary(expected), (summary(seen), summary(expected))
print("passed")

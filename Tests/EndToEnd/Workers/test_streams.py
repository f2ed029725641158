"""Streams on a real cluster: readers, replays, redaction, access and storage."""

import asyncio
import functools
import itertools
import json
import os
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import amas
import pytest
from amas.testing._cluster import MemoryCluster
from amas.testing._transport import MemoryTransport
from harness import NODES, eventually, free_port_range, request, running_cluster, unique
from support import TIMEOUT, approve_until_finished, claim, create_agent, fail_once, node_fault, node_urls, progress
from websockets.sync.client import connect

KEY = "ghp_" + "aB3dE6gH9" * 4


def emit_all(ctx, *values):
    for value in values:
        ctx.emit(value)


def discarded(items):
    parts = {item.part for item in items if item.kind == "discard"}
    return [item.value for item in items if item.kind == "value" and item.part in parts]


def socket_messages(cluster, task_id, token, **fields):
    url = cluster.url.replace("http", "ws") + "/api/v1/ws"
    with connect(url, additional_headers={"Authorization": f"Bearer {token}"}, proxy=None) as socket:
        socket.send(json.dumps({"type": "subscribe", "channel": f"stream:{task_id}", **fields}))
        for message in map(json.loads, socket):
            if message["type"] in ("stream", "error"):
                yield message
            if "status" in message:
                return


class Writer:
    """A worker made of plain calls. Each goes to the next node."""

    def __init__(self, cluster, client):
        create_agent(cluster, name := unique("writer_"), name)
        self.cluster = cluster
        self.task_id = client.submit(name).id
        self.lease = claim(cluster, name, 600)["lease"]
        self.nodes = itertools.cycle(cluster.nodes)

    def write(self, index, values, **fields):
        body = {"writes": [{"lease": self.lease, "part": "p", "index": index, "values": values, **fields}]}
        reply = self.cluster.send("POST", "/api/v1/work/emit", body, url=self.cluster.node_url(next(self.nodes)))
        return reply.json["accepted"][0] if reply.status == 200 else f"status {reply.status}"

    def complete(self):
        self.cluster.api("POST", "/work/complete", {"lease": self.lease, "result": None})


@pytest.mark.three_nodes
def test_every_kind_of_reader_gets_every_item_while_the_task_runs(cluster, client, serve):
    values = [*(f"token{number}" for number in range(300)), "", "line\nü😀\0", {"n": 2**70}, None, [1.5]]
    was_read = threading.Event()

    def agent(ctx):
        emit_all(ctx, *values[:60])
        assert was_read.wait(TIMEOUT)
        emit_all(ctx, *values[60:])

    task_id = client.submit(serve(agent)).id
    streams = [amas.Client(cluster.node_url(node), cluster.key).stream(task_id) for node in NODES]
    starts = [list(itertools.islice(stream, 60)) for stream in streams]
    socket = socket_messages(cluster, task_id, cluster.key, since=2)
    first_page = next(socket)
    was_read.set()
    for start, stream in zip(starts, streams, strict=True):
        assert [(item.offset, item.value) for item in (*start, *stream)] == list(enumerate(values))
        assert stream.status == "completed"
    assert [item["value"] for page in (first_page, *socket) for item in page["items"]] == values[2:]
    assert asyncio.run(client.astream(task_id, 299).values()) == values[299:]
    assert [entry["count"] for entry in client.journal(task_id, kinds="stream")] == [len(values)]


@pytest.mark.parametrize("uses_threads", [False, True])
def test_a_replay_neither_repeats_nor_discards_finished_items(cluster, client, serve, uses_threads):
    def branch(ctx, name):
        ctx.emit(f"{name} before")
        ctx.step(name, emit_all, ctx, f"{name} inside")
        ctx.emit(f"{name} after")

    async def in_tasks(ctx):
        async def run(name):
            branch(ctx, name)

        await asyncio.gather(run("a"), run("b"))

    def nested(ctx):
        ctx.emit("outer")
        ctx.request_approval("go")
        ctx.emit("approved")

    def agent(ctx):
        for _ in range(2):
            ctx.emit("start")
            if uses_threads:
                with ThreadPoolExecutor(1) as pool:
                    list(pool.map(functools.partial(branch, ctx), "ab"))
            else:
                asyncio.run(in_tasks(ctx))
            ctx.emit("joined")
            ctx.step("nested", nested, ctx)

    task = approve_until_finished(client, client.submit(serve(agent)).id)
    branches = [f"{name} {place}" for name in "ab" for place in ("before", "inside", "after")]
    assert [item.value for item in client.stream(task.id)] == ["start", *branches, "joined", "outer", "approved"] * 2


def test_a_suspended_chat_continues_its_stream(cluster, client, serve):
    async def agent(ctx):
        await ctx.aemit("hello")
        while question := await ctx.areceive("user"):
            ctx.emit(f"{question} in attempt {ctx.attempt}")

    task_id = client.submit(serve(agent, idle_seconds=0)).id
    stream = client.stream(task_id)
    for expected, message in [("hello", "a"), ("a in attempt 2", "b"), ("b in attempt 3", None)]:
        assert next(stream).value == expected
        eventually(lambda: (progress(cluster, task_id)["waiting"] or {}).get("reason") == "message", "the suspension")
        key = unique("key")
        client.send(task_id, "user", message, key)
        asyncio.run(client.asend(task_id, "user", message, key))
    assert list(stream) == []


def test_unfinished_items_are_discarded(cluster, client, serve):
    was_read = threading.Event()
    tries = itertools.count(1)

    def flaky(ctx):
        ctx.emit(f"try {(number := next(tries))}, ")
        assert was_read.wait(TIMEOUT) and number == 6

    def draft(ctx):
        ctx.emit(f"draft {ctx.attempt}, ")
        fail_once(ctx)

    def agent(ctx):
        ctx.step(amas.Checkpoint("flaky", retry=amas.RetryPolicy(attempts=6, backoff_seconds=0)), flaky, ctx)
        ctx.step("draft", draft, ctx)
        try:
            ctx.emit(f"end {ctx.attempt}")
            if ctx.attempt == 2:
                raise amas.RetryLater("twice", seconds=0)
        finally:
            ctx.step("clean up", int)

    task_id = client.submit(serve(agent)).id
    stream = client.stream(task_id)
    first = next(stream)
    was_read.set()
    withdrawn = discarded([first, *stream])
    assert (withdrawn[0], withdrawn[-2:]) == ("try 1, ", ["draft 1, ", "end 2"])
    assert client.stream(task_id).text() == "try 6, draft 2, end 3"
    command = [os.environ["TEST_AMAS"], "task", "stream", task_id, "--final"]
    environment = os.environ | {"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key}
    assert subprocess.check_output(command, env=environment, text=True) == "try 6, draft 2, end 3\n"


def test_a_nested_checkpoint_that_outlives_a_failure_keeps_its_items(run_in_memory):
    async def agent(ctx):
        has_emitted, has_failed = asyncio.Event(), asyncio.Event()

        async def slow():
            ctx.emit("kept")
            has_emitted.set()
            await has_failed.wait()

        async def failing():
            if ctx.attempt == 1:
                await has_emitted.wait()
            fail_once(ctx)

        async def outer():
            await asyncio.gather(ctx.astep("slow", slow), failing())

        try:
            await ctx.astep("outer", outer)
        finally:
            has_failed.set()

    task = run_in_memory(agent)
    assert (task.error, task.stream.values()) == (None, ["kept"])


def test_tasks_that_run_one_function_can_emit_beside_a_checkpoint(client, serve):
    async def agent(ctx):
        has_started, is_stored, have_emitted = asyncio.Event(), asyncio.Event(), asyncio.Barrier(3)

        async def show_progress(text):
            await has_started.wait()
            ctx.emit(text)
            await have_emitted.wait()
            await is_stored.wait()

        async def slow():
            has_started.set()
            await have_emitted.wait()

        async def work():
            try:
                await ctx.astep("slow", slow)
            finally:
                is_stored.set()

        await asyncio.gather(show_progress("a"), show_progress("b"), work())

    task = client.wait(client.submit(serve(agent)).id, timeout=TIMEOUT)
    assert (task.error, sorted(client.stream(task.id).values())) == (None, ["a", "b"])


def test_a_stream_follows_its_task_through_eviction_resume_rerun_and_deletion(cluster, client, serve, archive):
    runs = itertools.count(1)
    long = "x " * 100_000

    def agent(ctx):
        run = next(runs)
        if run <= 2:
            ctx.emit(long)
            ctx.step("one", int)
        ctx.step("two", lambda: ctx.emit(f"two {run}"))
        if run == 1:
            raise amas.NonRetryableError("broken")

    task_id = client.submit(serve(agent)).id
    items = list(client.stream(task_id))
    archive(task_id)
    assert list(client.stream(task_id)) == items and list(client.stream(task_id, 13)) == items[13:]
    cursor = cluster.api("GET", f"/tasks/{task_id}/stream")["cursor"]
    client.resume(task_id, from_checkpoint="two")
    resumed = list(client.stream(task_id))
    assert resumed[:-2] == items and amas.Transcript(resumed).text == f"{long}two 2"
    assert "reset" not in cluster.api("GET", f"/tasks/{task_id}/stream?from={cursor}")

    cluster.api("POST", f"/tasks/{task_id}/execute")
    assert client.stream(task_id).values() == ["two 3"]
    assert cluster.api("GET", f"/tasks/{task_id}/stream?from={cursor}")["reset"] == "restarted"
    query = f"SELECT sum(entries) FROM task_streams WHERE task_id = '{task_id}'"
    eventually(lambda: cluster.psql("-Atc", query).strip() == "1", "the new run's stream in PostgreSQL")
    cluster.api("DELETE", f"/tasks/{task_id}")
    eventually(lambda: not cluster.psql("-Atc", query).strip(), "the deletion in PostgreSQL")
    with pytest.raises(amas.APIError) as deleted:
        client.stream(task_id).text()
    assert deleted.value.status == 404


def test_writes_are_deduplicated_checked_and_fenced(cluster, client):
    writer = Writer(cluster, client)
    assert [writer.write(0, [1, 2]), writer.write(0, [1, 2]), writer.write(1, [2, 3])] == [2, 2, 2]
    assert writer.write(9, [4]) == writer.write(3, ["x" * 70_000]) == "status 422"
    assert [writer.write(3, [4], end=[]), writer.write(4, ["ignored"])] == [1, 1]
    writer.complete()
    assert writer.write(0, ["late"], part="other") is None
    assert client.stream(writer.task_id).values() == [1, 2, 3, 4]
    assert cluster.send("GET", f"/api/v1/tasks/{writer.task_id}/stream?from=-1").status == 400


@pytest.mark.parametrize(
    "first, second",
    [({}, {"index": 0}), ({}, {"index": 2}), ({"end": []}, {"index": 1}), ({}, {"index": 1, "version": 2})],
    ids=["overlap", "gap", "after the end", "other version"],
)
def test_a_node_and_the_cluster_in_memory_refuse_the_same_pairs_of_writes(cluster, client, first, second):
    writer = Writer(cluster, client)
    write = {"lease": writer.lease, "part": "p", "index": 0, "values": ["a"]}
    body = {"writes": [write | first, write | second]}
    reply = cluster.send("POST", "/api/v1/work/emit", body)
    writer.complete()
    assert reply.status == 422 and "must continue the previous write" in str(reply.json)
    assert client.stream(writer.task_id).values() == []
    with pytest.raises(amas.APIError, match="must continue the previous write"):
        MemoryTransport(MemoryCluster()).call("POST", "/work/emit", json.dumps(body).encode())


def test_credentials_are_redacted_across_items_calls_and_nodes(cluster, client):
    pem = f"-----BEGIN PRIVATE KEY-----\n{'MIIEvQ7B' * 4}\n-----END PRIVATE KEY-----"
    text = f"use: {KEY} at db://me:hunter2pass@db.example, secret {'wJalr/UtnF' * 3}EMI7K7MDEN and\n{pem}\nend"
    pieces = [text[start : start + 5] for start in range(0, len(text), 5)]
    values = [{"delta": piece, "also": KEY} if number % 2 else piece for number, piece in enumerate(pieces)]
    writer = Writer(cluster, client)
    accepted = 0
    for end in range(1, len(values) + 1):
        accepted += writer.write(accepted, values[accepted:end], more=end < len(values))
    writer.complete()
    read = client.stream(writer.task_id).values()
    assert len(read) == len(values) and {value["also"] for value in read[1::2]} == {"[API_KEY]"}
    shown = "".join(value if isinstance(value, str) else value["delta"] for value in read)
    # Two hyphens of the public header end an item, and do not look like a key yet.
    assert shown == "use: [API_KEY] at db://me:[URL_PASSWORD]@db.example, secret [API_KEY] and\n--[PRIVATE_KEY]\nend"


@pytest.mark.parametrize(
    "wrap",
    [
        lambda text: {"token": text},
        lambda text: {"type": "word", "agent": "writer", "piece": text},
        lambda text: {"id": "c1", "choices": [{"delta": {"content": text}}]},
        lambda text: ["messages", text],
        lambda text: {"text": text, "copy": text},
    ],
)
def test_text_is_joined_in_any_member(cluster, client, wrap):
    pieces = ["key ", KEY[:9], KEY[9:30], KEY[30:], " and secret ", "wJalr/UtnF" * 2, "wJalr/UtnFEMI7K7MDEN", " end "]
    values = [value for piece in pieces for value in (wrap(piece), {"other": "x "})]
    writer = Writer(cluster, client)
    accepted = 0
    for end in range(1, len(values) + 1):
        accepted += writer.write(accepted, values[accepted:end], more=True)
    writer.complete()
    shown = ["key ", "[API_KEY]", "", "", " and secret ", "[API_KEY]", "", " end "]
    assert client.stream(writer.task_id).values()[::2] == [wrap(text) for text in shown]


def test_a_cut_for_one_text_does_not_split_a_credential_in_another(cluster, client):
    values = [{"a": KEY[:20]}, {"b": KEY[:20]}, {"a": f"{KEY[20:]} "}, {"b": f"{KEY[20:]} "}]
    writer = Writer(cluster, client)
    assert [writer.write(0, values[:3], more=True), writer.write(0, values, more=True)] == [0, 4]
    writer.complete()
    assert client.stream(writer.task_id).values() == [{"a": "[API_KEY]"}, {"b": "[API_KEY]"}, {"a": " "}, {"b": " "}]


def test_the_command_writes_no_control_characters_to_a_pipe(cluster, client):
    text = "\x1b[31mred\x9b\u202e\tend\n"
    writer = Writer(cluster, client)
    writer.write(0, [text])
    writer.complete()
    command = [os.environ["TEST_AMAS"], "task", "stream", writer.task_id]
    environment = os.environ | {"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key}
    assert subprocess.check_output(command, env=environment).decode() == "\ufffd[31mred\ufffd\ufffd\tend\n"
    line = subprocess.check_output([*command, "-o", "json"], env=environment).decode()
    assert line.strip().isprintable() and json.loads(line)["value"] == text


def test_the_worker_resends_held_items_and_fails_only_the_task_of_a_bad_one(client, serve):
    was_read = threading.Event()
    together = threading.Barrier(2)

    def agent(ctx):
        together.wait(TIMEOUT)
        if ctx.parameters:
            return ctx.emit({1: "twice", "1": "the same name"})
        emit_all(ctx, "key ", KEY[:20])
        assert was_read.wait(TIMEOUT)
        return emit_all(ctx, KEY[20:], f" {ctx.api_key}", " http://host:80")

    name = serve(agent)
    bad = client.submit(name, {"bad": True})
    stream = client.stream(client.submit(name).id)
    assert next(stream).value == "key "
    was_read.set()
    assert stream.values() == ["[API_KEY]", "", " [lease]", " http://host:80"]
    assert "an emitted item was rejected" in client.wait(bad.id, timeout=TIMEOUT).error


def test_a_callback_task_for_each_token_continues_one_text(client, serve):
    async def agent(ctx):
        async def on_token(token):
            ctx.emit(token)

        async def generate():
            for start in range(0, len(KEY), 8):
                await asyncio.gather(on_token(KEY[start : start + 8]))

        await asyncio.gather(ctx.astep("one", generate), ctx.astep("two", generate))

    assert client.stream(client.submit(serve(agent)).id).text() == "[API_KEY]" * 2


def test_reading_needs_the_right_to_control_the_task(cluster, client):
    writer = Writer(cluster, client)
    writer.write(0, ["private"])
    cluster.create_user(name := unique("reader"), "user")
    token = cluster.token(name)
    assert amas.Client(cluster.url, token).get(writer.task_id).status == "executing"
    with pytest.raises(amas.AccessDenied):
        next(amas.Client(cluster.url, token).stream(writer.task_id))
    assert next(socket_messages(cluster, writer.task_id, token))["code"] == "forbidden"
    cluster.api("PATCH", f"/users/{name}", {"roles": ["manager"]})
    stream = amas.Client(cluster.url, cluster.token(name)).stream(writer.task_id)
    assert next(stream).value == "private"
    cluster.api("PATCH", f"/users/{name}", {"roles": ["viewer"]})
    with pytest.raises(amas.AccessDenied):
        next(stream)
    writer.complete()


def test_a_built_in_agent_streams_its_report_through_a_failover(cluster, client):
    def reply(report):
        fields = {"summary": "It evaluates input.", "recommendations": [], "key_findings": [], "confidence": 1}
        return {"text": json.dumps({"report": report, **fields})}

    lost = [reply("Lost words " * 50)] * 3
    stall = {"replies": lost, "faults": [{"kind": "stall", "after_chunks": 40}]}
    cluster.simulate("groq", **stall)
    request("PUT", f"{cluster.simulator_url}/control/openai", stall)
    unfinished = client.submit("code_review", {"code": "eval(x)"}).id
    assert next(client.stream(unfinished)).value.startswith("Lost")
    client.cancel(unfinished)
    client.wait(unfinished, timeout=TIMEOUT)

    cluster.simulate("groq", chunk_ms=10, replies=lost, faults=[{"kind": "cut", "after_chunks": 40}])
    report = f"Avoid eval here.\n\nRotate {KEY} <img src=x> now.\n\n{'More words follow. ' * 10}Done."
    request("PUT", f"{cluster.simulator_url}/control/openai", {"chunk_ms": 10, "replies": [reply(report)]})
    task_id = client.submit("code_review", {"code": "def twice(x):\n    return eval(x) * 2\n"}).id
    items = list(client.stream(task_id))
    text = amas.Transcript(items).text
    task = client.get(task_id)
    cluster.simulate("openai")
    assert text.startswith("Avoid eval") and text.endswith("Done.") and text in task["output"]
    assert not any(hidden in "".join(item.value for item in items) for hidden in (KEY[4:12], "<img", "summary"))
    assert task["execution_metadata"]["cost_usd"] > 0


@pytest.mark.only_all
def test_a_reader_is_told_that_the_start_of_a_long_stream_is_gone(client, serve):
    task = client.run(serve(lambda ctx: emit_all(ctx, *["x " * 30_000] * 160), lease_seconds=30))
    marker, *items = client.stream(task.id)
    assert marker.kind == "truncated" and [item.offset for item in items] == list(range(marker.offset, 160))
    assert 135 < len(items) < 145
    with pytest.raises(amas.Error, match="no longer kept"):
        client.stream(task.id).text()


@pytest.mark.three_nodes
@pytest.mark.parametrize("fault", ["kill", "pause"])
def test_a_reader_outlives_its_node(cluster, client, serve, fault):
    is_done = threading.Event()

    def agent(ctx):
        count = 0
        while not is_done.wait(0.01):
            ctx.emit(count)
            count += 1
        return count

    task_id = client.submit(serve(agent, lease_seconds=30)).id
    leader = cluster.leader()
    stream = amas.Client(node_urls(cluster, leader), cluster.key).stream(task_id)
    items = [next(stream)]
    with node_fault(cluster, leader, fault):
        items += itertools.islice(stream, 300)
        is_done.set()
        items += stream
    assert [item.value for item in items] == list(range(client.get(task_id).data))


@pytest.mark.only_all
def test_a_strict_cluster_streams_neither_personal_data_nor_drafts():
    programs = Path(os.environ["TEST_AMAS"]), Path(os.environ["TEST_SIMULATOR"])
    settings = {"AMAS_PRIVACY_CLASS": "restricted", "AMAS_JOURNAL_RECORD_PROMPTS": "false"}
    with running_cluster(*programs, free_port_range(), **settings) as cluster:
        client = amas.Client(cluster.url, cluster.key)
        text = f"Für ann.lee@corp.de: card 4111 1111 1111 1111, born March 3, 1980, +49 30 1234567 and {KEY} end"
        whole, split = Writer(cluster, client), Writer(cluster, client)
        whole.write(0, [text])
        accepted = 0
        for end in range(1, len(text) + 1):
            accepted += split.write(accepted, list(text[accepted:end]), more=end < len(text))
        whole.complete()
        split.complete()
        expected = client.stream(whole.task_id).text()
        assert client.stream(split.task_id).text() == expected and expected.count("[") == 5

        fields = {"summary": "It evaluates input.", "recommendations": [], "key_findings": [], "confidence": 1}
        replies = [{"report": "An invalid response. " * 9}, {"report": "Avoid eval here.", **fields}]
        cluster.simulate("groq", chunk_ms=10, replies=[{"text": json.dumps(reply)} for reply in replies])
        task_id = client.submit("code_review", {"code": "eval(x)"}).id
        assert [item.value for item in client.stream(task_id)] == ["Avoid eval here."]

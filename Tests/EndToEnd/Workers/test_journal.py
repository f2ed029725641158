"""What the journal shows of a worker's task, and resuming from it."""

import asyncio
import contextlib
import logging
import subprocess
import threading
import uuid
from pathlib import Path

import amas
import pytest
from harness import eventually, unique
from support import TIMEOUT, approve_until_finished, create_agent

log = logging.getLogger("shop")
log.setLevel(logging.INFO)


def await_entries(client, task_id, kind, count):
    """Nodes write log lines and calls in batches."""

    def read():
        entries = client.journal(task_id, kinds=[kind])
        return entries if len(entries) >= count else None

    return eventually(read, f"{count} entries of the kind {kind}")


def convert(currency):
    log.info("converting to %s", currency)
    return {"EUR": 1}[currency]


def test_the_journal_explains_a_failure(cluster, client, serve):
    def agent(ctx):
        log.debug("below the logger's level")
        ctx.step("euros", convert, "EUR")
        with contextlib.suppress(KeyError):
            ctx.step("pounds", convert, "GBP")
        ctx.request_approval("pay", "Pay", {"cents": 5})
        log.warning("keys %s %s", ctx.api_key, cluster.key)
        ctx.step("dollars", convert, "USD")

    task = approve_until_finished(client, client.submit(serve(agent, name="explained"), max_attempts=1).id)
    assert task.error == "KeyError: 'USD'"
    lines = await_entries(client, task.id, "log", 4)
    assert [(line["name"], line["level"], line["checkpoint"], line["message"]) for line in lines] == [
        ("shop", "INFO", "euros", "converting to EUR"),
        ("shop", "INFO", "pounds", "converting to GBP"),
        ("shop", "WARNING", None, "keys [lease] [key]"),
        ("shop", "INFO", "dollars", "converting to USD"),
    ]
    entries = client.journal(task.id, kinds=["attempt", "checkpoint", "approval"])
    assert [(entry["kind"], entry["name"], entry["status"]) for entry in entries if entry["kind"] != "attempt"] == [
        ("checkpoint", "euros", "completed"),
        ("checkpoint", "pounds", "failed"),
        ("approval", "pay", "approved"),
        ("checkpoint", "dollars", "failed"),
    ]
    attempts = [entry for entry in entries if entry["kind"] == "attempt"]
    assert [(entry["attempt"], entry["status"], entry["worker"]) for entry in attempts] == [
        (1, "waiting", "explained"),
        (2, "failed", "explained"),
    ]
    trace = eventually(lambda: client.journal(task.id, kinds=["attempt"])[1].get("traceback"), "the traceback", 10)
    assert 'return {"EUR": 1}[currency]' in trace
    assert "/amas/_" not in trace
    checkpoints = {entry["name"]: entry for entry in entries if entry["kind"] == "checkpoint"}
    assert (checkpoints["euros"]["value"], checkpoints["dollars"]["replayed"]) == (1, False)
    assert "GBP" in checkpoints["pounds"]["error"]


def test_lines_arrive_while_the_agents_run_and_go_to_their_own_task(client, serve):
    count, seen = 1_100, threading.Event()

    async def agent(ctx):
        for number in range(count):
            await asyncio.to_thread(log.info, "%s %d", ctx.task_id, number)
        await asyncio.to_thread(seen.wait, TIMEOUT)

    name = serve(agent)
    try:
        for task in [client.submit(name) for _ in range(2)]:
            lines = await_entries(client, task.id, "log", count)
            assert [line["message"] for line in lines] == [f"{task.id} {number}" for number in range(count)]
    finally:
        seen.set()


def test_a_flood_of_lines_is_bounded_and_keeps_the_last(run_in_memory):
    def agent(ctx):
        flood = logging.Logger("flood")
        flood.addHandler(logging.NullHandler())
        for number in range(2_000):
            flood.error("%d %s", number, "x" * 20_000)

    lines = run_in_memory(agent).lines
    assert [line["number"] for line in lines] == list(range(1, len(lines) + 1))
    assert len(lines) + sum(line.get("dropped", 0) for line in lines) == 2_000 > len(lines)
    assert (lines[-1]["message"][:5], len(lines[-1]["message"])) == ("1999 ", 16_384)


def test_checkpoints_are_spans_and_logging_is_unchanged(cluster, client, spawn):
    create_agent(cluster, name := unique("traced_"), name)
    process = spawn(Path(__file__).with_name("traced_worker.py"), name, version="7", stderr=subprocess.PIPE)
    trace_id = uuid.uuid4().hex
    headers = {"traceparent": f"00-{trace_id}-{'1' * 16}-01", "Idempotency-Key": trace_id}
    task_id = cluster.send("POST", "/api/v1/tasks", {"title": name, "task_type": name}, headers=headers).json["task_id"]
    data = client.wait(task_id, timeout=TIMEOUT).data
    inner, outer = data["spans"]
    assert data["versions"] == ["7", "7"]
    assert (inner[:2], outer[:2]) == (["checkpoint outer/inner", trace_id], ["checkpoint outer", trace_id])
    assert (inner[3], outer[3]) == (outer[2], data["traceparent"].split("-")[2])
    assert len(await_entries(client, task_id, "log", 2)) == 2
    process.kill()
    started, claimed, *rest = process.communicate()[1].splitlines()
    assert started.endswith(f"runs {name} from the queue {name} as version 7")
    assert claimed.endswith(f"{name} starts: {cluster.url}/ui/tasks/{task_id}")
    assert rest == ["through lastResort", "configured: through basicConfig"]


@pytest.mark.parametrize("is_archived", [False, True], ids=["in the state", "from PostgreSQL"])
def test_a_resume_keeps_values_errors_approvals_and_keys(client, serve, archive, is_archived):
    calls, broken = [], {"card", "mail"}

    async def agent(ctx):
        async def effect(label):
            calls.append((label, ctx.idempotency_key))
            if label in broken:
                raise amas.NonRetryableError(f"{label} is broken")
            return label * 300_000 if label == "bank" else label

        async def branch(label):
            # The branches swap their order in each attempt.
            await asyncio.sleep(0.05 * ((ctx.attempt + len(label)) % 2))
            return await ctx.astep("notify", effect, label)

        with contextlib.suppress(amas.NonRetryableError):
            await ctx.astep("card", effect, "card")
        size = len(await ctx.astep("bank", effect, "bank"))
        ctx.request_approval("ship")
        await ctx.astep("label", effect, "label")
        return [size, *await asyncio.gather(branch("sms"), branch("chat")), await ctx.astep("mail", effect, "mail")]

    def resume(**options):
        if is_archived:
            archive(task.id)
        earlier = len(calls)
        client.resume(task.id, **options)
        return client.wait(task.id, timeout=TIMEOUT), sorted(label for label, _ in calls[earlier:])

    task = approve_until_finished(client, client.submit(serve(agent)).id)
    assert task.error == "mail is broken"
    broken.remove("card")
    with pytest.raises(amas.APIError) as unknown:
        resume(from_checkpoint="no such checkpoint")
    assert unknown.value.status == 422
    task, repeated = resume(from_checkpoint="label")
    assert (task.error, repeated) == ("mail is broken", ["chat", "label", "mail", "sms"])
    broken.clear()
    task, repeated = resume()
    assert (task.data, repeated) == ([1_200_000, "sms", "chat", "mail"], ["mail"])
    assert len(set(calls)) == len(dict(calls)) == len({key for _, key in calls})
    assert [entry["name"] for entry in await_entries(client, task.id, "resume", 2)] == ["label", None]
    with pytest.raises(amas.APIError) as completed:
        client.resume(task.id)
    assert completed.value.status == 409

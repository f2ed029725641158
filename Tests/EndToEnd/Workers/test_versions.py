"""Workers of the package with versions: moves, dry replays and exports."""

import asyncio
import contextlib
import json
import threading
from concurrent.futures import ThreadPoolExecutor

import amas
import openai
import pytest
from amas.testing import Environment, ReplayError
from harness import eventually, unique
from support import TIMEOUT, create_agent, provider_calls

pytestmark = pytest.mark.three_nodes


class Queue:
    def __init__(self, cluster, client, stack):
        self.cluster, self.client, self.stack = cluster, client, stack
        self.name = unique("versions_")

    def serve(self, version, function):
        connection = {"url": self.cluster.url, "token": self.cluster.key}
        worker = amas.Worker(self.name, version=version, grace_seconds=0, idle_seconds=0, **connection)
        worker.agent(self.name)(function)
        threading.Thread(target=worker.run, daemon=True).start()
        self.stack.callback(worker.stop)
        eventually(lambda: self.count(version, "workers"), f"a worker of {version}")

    def count(self, version, field):
        versions = self.cluster.api("GET", f"/queues/{self.name}/versions")["versions"]
        return sum(each[field] for each in versions if each["version"] == version)

    def start(self, function, version="1", **definition):
        """Returns the ID of a task that waits or has failed."""
        create_agent(self.cluster, self.name, self.name, **definition)
        self.serve(version, function)
        task_id = self.client.submit(self.name, {"order": "A-17"}, max_attempts=1).id
        eventually(lambda: self.count(version, "waiting") or self.client.get(task_id).finished, "the task to wait")
        return task_id

    def dry_run(self, task_id, function):
        self.serve(version := unique("v"), function)
        (step,) = self.client.move(task_id, version, dry_run=True)["steps"]
        return step["outcome"], step["message"]

    def on_laptop(self, function):
        environment = self.stack.enter_context(Environment())
        environment.add(function, self.name)
        return environment


@pytest.fixture
def queue(cluster, client):
    with contextlib.ExitStack() as stack:
        yield Queue(cluster, client, stack)


def order_agent(effects, name="charge"):
    def agent(ctx):
        ctx.emit("start")
        ctx.step(name, effects.append, name)
        address = ctx.receive("address")
        ctx.step("ship", effects.append, "ship")
        return [address, ctx.version]

    return agent


@pytest.mark.parametrize("first_version", ["1", None])
def test_a_move_is_checked_and_a_forced_one_can_be_undone(queue, client, first_version):
    effects = []
    task_id = queue.start(order_agent(effects), first_version)
    queue.serve("renamed", order_agent(effects, "pay"))
    with pytest.raises(amas.APIError, match="409 diverged.*'pay'.*'charge'"):
        client.move(task_id, "renamed")
    queue.serve("same", order_agent(effects))
    assert client.move(task_id, "same")["moved"]
    assert client.move(task_id, "renamed", force=True)["moved"]
    client.send(task_id, "address", "Main Street")
    assert client.wait(task_id, timeout=TIMEOUT)["error_details"]["reason"] == "diverged"
    client.resume(task_id, version="same")
    assert client.wait(task_id, timeout=TIMEOUT).data == ["Main Street", "same"]
    assert (effects, client.stream(task_id).values()) == (["charge", "ship"], ["start"])


def test_a_resume_from_a_checkpoint_lets_new_code_take_another_path(queue, client):
    task_id = queue.start(order_agent([]))
    queue.serve("2", lambda ctx: ctx.select(["address", "stop"]).value)
    client.move(task_id, "2", force=True)
    client.send(task_id, "address", "Main Street")
    assert client.wait(task_id, timeout=TIMEOUT)["error_details"]["reason"] == "diverged"
    client.resume(task_id, from_checkpoint="charge")
    assert client.wait(task_id, timeout=TIMEOUT).data == "Main Street"


@pytest.mark.parametrize("style", ["threads", "gather", "group"])
def test_a_dry_replay_checks_the_branches_beside_an_open_approval(queue, style):
    effects = []
    charged = threading.Event()

    def agent_with(name, approval="ship"):
        def charge(ctx):
            ctx.sleep(0.1)
            ctx.step(name, effects.append, name)
            charged.set()

        async def approve(ctx):
            await asyncio.to_thread(charged.wait)
            ctx.request_approval(approval)

        def in_threads(ctx):
            with ThreadPoolExecutor(1) as pool:
                pool.submit(charge, ctx)
                charged.wait()
                ctx.request_approval(approval)

        async def gather(ctx):
            await asyncio.gather(approve(ctx), asyncio.to_thread(charge, ctx))

        async def group(ctx):
            async with asyncio.TaskGroup() as tasks:
                tasks.create_task(approve(ctx))
                tasks.create_task(asyncio.to_thread(charge, ctx))

        return {"threads": in_threads, "gather": gather, "group": group}[style]

    task_id = queue.start(agent_with("charge"))
    outcome, message = queue.dry_run(task_id, agent_with("charge"))
    assert (outcome, "reached 2 of 2" in message) == ("matches", True)
    assert queue.dry_run(task_id, agent_with("pay"))[0] == "diverged"
    assert queue.dry_run(task_id, agent_with("charge", approval="send"))[0] == "diverged"
    assert effects == ["charge"]


def test_a_dry_replay_reports_errors_and_what_it_cannot_check(queue):
    calls = []

    def wait(ctx):
        calls.append(ctx.replaying)
        return ctx.receive("go")

    def agent_with(number):
        total, outer = (amas.Checkpoint(name, may_change=True) for name in ("total", "outer"))
        return lambda ctx: [ctx.step(total, abs, number), ctx.step(outer, wait, ctx)]

    task_id = queue.start(agent_with(1))
    outcome, message = queue.dry_run(task_id, agent_with(2))
    assert (outcome, calls) == ("matches", [False])
    assert "'total' was found by its name alone" in message and "'outer' were not checked" in message
    assert queue.dry_run(task_id, lambda ctx: ctx.parameters["new"]) == ("failed", "KeyError: 'new'")


def test_a_dry_replay_gets_the_stored_model_responses_and_no_others(cluster, queue, client):
    def agent_with(question):
        def agent(ctx):
            model = openai.OpenAI(base_url=ctx.base_url, api_key=ctx.api_key)
            request = {"model": ctx.model, "messages": [{"role": "user", "content": question}], "temperature": 0.5}
            answer = model.chat.completions.create(**request, metadata={"run": unique("")}).choices[0].message.content
            ctx.request_approval(answer)

        return agent

    cluster.simulate("groq", replies=[{"text": "Publish"}])
    same, changed = agent_with('Größe: "{1, [2]}"\n\\'), agent_with("Another question")
    task_id = queue.start(same, replay_model_calls=True)
    assert queue.dry_run(task_id, same)[0] == "matches"
    outcome, message = queue.dry_run(task_id, changed)
    assert (outcome, "no stored response" in message) == ("failed", True)
    assert "reached 1 of 1" in queue.on_laptop(same).replay(client.export(task_id)).replay_summary
    with pytest.raises(ReplayError, match="no stored response"):
        queue.on_laptop(changed).replay(client.export(task_id))
    assert provider_calls(cluster) == 1


def test_a_failure_becomes_a_unit_test(queue, client, tmp_path):
    keys = []

    def agent_with(field):
        def agent(ctx):
            keys.append(ctx.idempotency_key)
            order = ctx.step(amas.Checkpoint("load", key=1), lambda: {"cents": len(keys), "scan": "x" * 1_000_000})
            ctx.receive("go")
            return [ctx.parameters["order"], order[field], len(order["scan"]), ctx.receive("note")]

        return agent

    task_id = queue.start(agent_with("price"))
    client.send(task_id, "note", "unread")
    client.send(task_id, "go", None)
    assert client.wait(task_id, timeout=TIMEOUT).error == "KeyError: 'price'"
    path = tmp_path / "export.json"
    # As PowerShell redirects it.
    path.write_text(json.dumps(client.export(task_id)), encoding="utf-16")
    with pytest.raises(ReplayError, match="KeyError: 'price'"):
        queue.on_laptop(agent_with("price")).replay(path)
    with pytest.raises(ReplayError, match="has diverged"):
        queue.on_laptop(lambda _: None).replay(path)
    run = queue.on_laptop(agent_with("cents")).replay(path)
    assert run.status == "replayed"
    run.resume()
    assert (run.result(), len(set(keys))) == (["A-17", 1, 1_000_000, "unread"], 1)


@pytest.mark.parametrize("text", ["", "{", "[]", '{"task_id": "task_1"}'])
def test_a_file_that_is_no_export(tmp_path, text):
    (path := tmp_path / "task.json").write_text(text)
    with Environment() as environment, pytest.raises(ValueError, match="task.json .* create it with amas task export"):
        environment.replay(path)


def test_the_version_of_a_worker(monkeypatch):
    monkeypatch.setenv("AMAS_VERSION", "registry/billing:1.2+abc")
    assert amas.Worker("billing").version == "registry/billing:1.2+abc"
    assert amas.Worker("billing", version="2").version == "2"
    for invalid in "", "two words", "-1", "v" * 129, 2:
        with pytest.raises(ValueError, match="the version"):
            amas.Worker("billing", version=invalid)
    monkeypatch.setenv("AMAS_VERSION", "")
    assert amas.Worker("billing").version is None

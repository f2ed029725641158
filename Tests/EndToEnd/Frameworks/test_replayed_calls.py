"""`replay_model_calls`, first through HTTP alone and then through the Python package."""

import asyncio
import json
import re
import secrets
import subprocess
import threading
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import amas
import openai
import pytest
from dialects import RENDERERS, Turn, Usage
from harness import NODES, eventually, unique
from support import TIMEOUT, approve_until_finished, claim, create_agent, fail_once, progress, worker_key
from vendor import Rejection

pytestmark = pytest.mark.three_nodes

MESSAGES = [{"role": "user", "content": "Say something."}]
CHAT = {"model": "auto", "messages": MESSAGES}


def post(base_url, key, body=CHAT, path="chat/completions", headers=None):
    headers = {"Authorization": f"Bearer {key}", "Content-Type": "application/json", **(headers or {})}
    request = urllib.request.Request(f"{base_url}/{path}", json.dumps(body).encode(), headers)
    with urllib.request.urlopen(request, timeout=TIMEOUT) as response:
        return response.headers["Content-Type"], response.read().decode()


def sample(text):
    return int(re.search(r"Sample (\d+)", str(text))[1])


class Step:
    """A worker of protocol 1 that makes its calls through any node."""

    def __init__(self, cluster, client, replays=True, **fields):
        self.cluster = cluster
        self.queue = unique("raw_")
        cluster.api("POST", "/agents", {"name": self.queue, "queue": self.queue, "replay_model_calls": replays})
        self.task_id = client.submit(self.queue, **fields).id
        self.claim()

    def claim(self):
        self.job = claim(self.cluster, self.queue, 600)

    def work(self, call, **fields):
        return self.cluster.api("POST", f"/work/{call}", {"lease": self.job["lease"], **fields})

    def restart(self):
        self.work("complete", release=True)
        self.claim()

    def call(self, *args, node=0, **options):
        return post(f"{self.cluster.node_url(NODES[node % 3])}/v1", self.job["lease"], *args, **options)


def model_calls(client, task_id, count):
    def read():
        entries = client.journal(task_id, kinds=["model_call"])
        return len(entries) == count and entries

    return eventually(read, f"{count} model calls in the journal")


def test_every_route_replays_its_bytes_for_free_and_shows_them_nowhere_else(cluster, client, model):
    bodies = {"chat/completions": CHAT, "messages": {**CHAT, "max_tokens": 9}, "responses": {"input": "Hello."}}
    requests = [({**body, "stream": streams}, path) for path, body in bodies.items() for streams in (False, True)]
    requests.append(({"input": "Hello."}, "embeddings"))
    step = Step(cluster, client)
    first = [step.call(*request) for request in requests]
    step.restart()
    assert [step.call(dict(reversed(body.items())), path, node=1) for body, path in requests] == first
    assert len(model.requests) == 7

    assert (step.job["checkpoints"], step.work("checkpoints")["checkpoints"]) == ({}, [])
    assert progress(cluster, step.task_id)["steps"][0]["checkpoints"] == 0
    assert not client.journal(step.task_id, kinds=["checkpoint"])
    step.work("complete", result=None)
    calls = model_calls(client, step.task_id, 14)
    assert [(call.get("replayed"), call["cost_usd"]) for call in calls[7:]] == [(True, 0)] * 7
    cost = client.wait(step.task_id)["execution_metadata"]["cost_usd"]
    assert 0 < cost == pytest.approx(sum(call["cost_usd"] for call in calls[:7]))
    assert "Sample" not in json.dumps(client.journal(step.task_id))
    metrics = cluster.send("GET", "/metrics", url=cluster.node_url("node2")).text
    assert float(re.search(r'amas_worker_model_calls_total{outcome="replayed"} (\S+)', metrics)[1]) >= 7


def test_equal_parallel_requests_through_all_nodes_get_each_response_once(cluster, client):
    step = Step(cluster, client)
    for count in 9, 12, 12:
        with ThreadPoolExecutor(count) as pool:
            samples = sorted(pool.map(lambda node: sample(step.call(node=node)), range(count)))
        assert samples == list(range(1, count + 1))
        step.restart()


def test_a_repeated_call_is_one_occurrence_even_if_the_first_still_runs(cluster, client, model):
    step = Step(cluster, client)
    key = {"Idempotency-Key": "same"}
    model.held = 1
    with ThreadPoolExecutor() as pool:
        slow = pool.submit(step.call, headers=key)
        eventually(lambda: model.requests, "the first call")
        samples = [sample(step.call(headers=key, node=node)) for node in (1, 2)]
        model.released.set()
    assert (samples, slow.exception().code) == ([2, 2], 503)
    step.restart()
    assert [sample(step.call(headers=headers)) for headers in (key, key, {})] == [2, 2, 3]


def test_only_a_changed_request_is_marked(cluster, client):
    step = Step(cluster, client)
    step.call()
    step.restart()
    for temperature in 0, 1:
        step.call({**CHAT, "temperature": temperature})
    assert [call.get("changed") for call in model_calls(client, step.task_id, 3)] == [None, True, None]


def test_errors_and_broken_streams_are_not_stored(cluster, client, model):
    def fail(request):
        if not request.body.get("stream"):
            raise Rejection("no")
        return None, RENDERERS["chat"](Turn("Cut off in the middle."))[1][:3]

    step = Step(cluster, client)
    model.respond = fail
    with pytest.raises(urllib.error.HTTPError):
        step.call()
    assert "interrupted" in step.call({**CHAT, "stream": True})[1]
    model.respond = model.follow_script
    step.restart()
    assert sample(step.call()) == 1
    assert "[DONE]" in step.call({**CHAT, "stream": True})[1]


def test_a_large_response_replays_after_the_budget_is_spent(cluster, client, model):
    model.respond = lambda _: Turn(secrets.token_urlsafe(750_000), piece_length=1 << 20, usage=Usage(output=10**6))
    step = Step(cluster, client, budget_usd=0.1)
    first = step.call()
    step.restart()
    assert step.call(node=1) == first
    with pytest.raises(urllib.error.HTTPError, match="429"):
        step.call()


def test_a_resume_keeps_the_responses_before_its_checkpoint_and_execute_keeps_none(cluster, client):
    step = Step(cluster, client)

    def attempt():
        samples = [sample(step.call(headers={"X-Amas-Checkpoint": name})) for name in ("", "draft%202/inner")]
        step.work("checkpoint", name="draft 2", value=None)
        step.work("complete", error={"message": "bad draft", "retry": False})
        client.wait(step.task_id)
        return samples

    assert attempt() == [1, 2]
    client.resume(step.task_id, from_checkpoint="draft 2")
    step.claim()
    assert attempt() == [1, 3]
    cluster.api("POST", f"/tasks/{step.task_id}/execute")
    step.claim()
    assert attempt() == [4, 5]


def test_nothing_replays_without_the_option(cluster, client):
    step = Step(cluster, client, replays=False)
    step.call()
    step.restart()
    assert sample(step.call()) == 2


@pytest.mark.parametrize("library", ["openai", "urllib", "curl"])
def test_no_call_gets_the_response_from_inside_a_finished_checkpoint(client, serve, library):
    def agent(ctx):
        chat = openai.OpenAI(base_url=ctx.base_url, api_key=ctx.api_key).chat.completions
        curl = ["curl", "-s", "--json", json.dumps(CHAT), "--oauth2-bearer", ctx.api_key]
        ask = {
            "openai": lambda: chat.create(**CHAT),
            "urllib": lambda: post(ctx.base_url, ctx.api_key),
            "curl": lambda: subprocess.check_output([*curl, f"{ctx.base_url}/chat/completions"]),
        }[library]

        def draft(fails):
            number = sample(ask())
            if fails:
                fail_once(ctx)
            return number

        return [ctx.step("draft", draft, False), sample(ask()), ctx.step("draft", draft, True), sample(ask())]

    assert client.run(serve(agent), timeout=TIMEOUT).data == [1, 2, 3, 4]


def test_each_branch_gets_its_own_response_in_any_order(client, serve):
    async def agent(ctx):
        chat = openai.AsyncOpenAI(base_url=ctx.base_url, api_key=ctx.api_key).chat.completions
        order = [0, 1, 2] if ctx.attempt == 1 else [2, 1, 0]

        async def ask(number):
            while order[0] != number:
                await asyncio.sleep(0.01)
            response = await chat.create(**CHAT)
            order.pop(0)
            return sample(response)

        samples = await asyncio.gather(*map(ask, range(3)))
        fail_once(ctx)
        return samples

    assert client.run(serve(agent), timeout=TIMEOUT).data == [1, 2, 3]


def test_a_call_that_moves_to_another_branch_is_not_paid_again(client, serve):
    def agent(ctx):
        with ThreadPoolExecutor() as pool:
            arguments = ctx.base_url, ctx.api_key
            response = post(*arguments) if ctx.attempt == 1 else pool.submit(post, *arguments).result()
        fail_once(ctx)
        return sample(response)

    assert client.run(serve(agent), timeout=TIMEOUT).data == 1


def test_a_suspension_lets_a_running_call_finish(client, serve, model):
    model.held = 1

    async def agent(ctx):
        async def approve():
            while not model.requests:
                await asyncio.sleep(0.01)
            threading.Timer(0.3, model.released.set).start()
            ctx.request_approval("go")

        async with openai.AsyncOpenAI(base_url=ctx.base_url, api_key=ctx.api_key) as models:
            return sample(await asyncio.gather(models.chat.completions.create(**CHAT), approve()))

    assert approve_until_finished(client, client.submit(serve(agent)).id).data == 1


def test_the_loopback_server_passes_only_model_calls_with_a_lease(cluster, client, serve, model):
    def endless(released):
        while not released.wait(0.02):
            yield RENDERERS["chat"](Turn("More and more."))[1][1]

    model.respond = lambda _: (None, endless(model.released))

    def agent(ctx):
        assert ctx.base_url.startswith("http://127.0.0.1:")
        with pytest.raises(urllib.error.HTTPError, match="401"):
            post(ctx.base_url, cluster.key)
        with pytest.raises(urllib.error.HTTPError, match="404"):
            post(ctx.base_url.replace("/v1", "/api/v1"), ctx.api_key, path="tasks")
        models = openai.OpenAI(base_url=ctx.base_url, api_key=ctx.api_key)
        assert "auto" in [entry.id for entry in models.models.list()]
        # The stream arrives before its end, and closing it closes the call.
        with models.chat.completions.create(**CHAT, stream=True) as stream:
            next(stream)
        return model_calls(client, ctx.task_id, 1)[0]["status"]

    assert client.run(serve(agent), max_attempts=1, timeout=TIMEOUT).data == "interrupted"


@pytest.mark.parametrize(
    "option", [{"replay_model_calls": True}, {"child_task_types": ["research"]}, {"cancel_grace_seconds": 5}]
)
def test_a_worker_does_not_start_if_the_definition_lacks_its_option(cluster, option):
    name = unique("old_")
    create_agent(cluster, name, name)
    worker = amas.Worker(name, url=cluster.url, token=cluster.key)
    worker.agent(name, **option)(lambda ctx: None)
    with pytest.raises(ValueError, match=f"{next(iter(option))}.*PATCH"):
        worker.run()


def test_with_a_worker_key_the_step_fails_until_the_definition_has_the_option(cluster, client, serve):
    key = worker_key(cluster, "limited")["key"]
    name = serve(lambda ctx: "ran", token=key, queue="limited", replay_model_calls=False)
    task = client.wait(client.submit(name).id, timeout=TIMEOUT)
    assert "replay_model_calls" in task.error
    cluster.api("PATCH", f"/agents/{name}", {"replay_model_calls": True})
    client.resume(task.id)
    assert client.wait(task.id, timeout=TIMEOUT).data == "ran"

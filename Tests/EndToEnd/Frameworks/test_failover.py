"""`ctx.base_url` without a load balancer."""

import threading

import openai
import pytest
from harness import NODES, eventually
from support import TIMEOUT, fail_once, node_fault, node_urls

pytestmark = pytest.mark.three_nodes

CHAT = {"model": "auto", "messages": [{"role": "user", "content": "Say something."}]}


def connect(ctx):
    return openai.OpenAI(base_url=ctx.base_url, api_key=ctx.api_key, max_retries=0).chat.completions


def node_at(cluster, url):
    return next(node for node in NODES if cluster.node_url(node) == url)


@pytest.mark.parametrize("fault", ["kill", "pause"])
def test_a_running_call_moves_to_another_node(cluster, client, serve, model, fault):
    model.held = 1
    urls = []
    seen = []

    def agent(ctx):
        chat = connect(ctx)
        urls.append(ctx._lease.transport.url)
        seen.append([chat.create(**CHAT).choices[0].message.content for _ in range(2)])
        fail_once(ctx)

    task = client.submit(serve(agent, url=node_urls(cluster)), max_attempts=2)
    eventually(lambda: model.requests, "the first call")
    with node_fault(cluster, node_at(cluster, urls[0]), fault):
        assert client.wait(task.id, timeout=TIMEOUT).error is None
    assert seen == [["Sample 2.", "Sample 3."]] * 2


def test_a_stream_that_loses_its_node_is_an_error_and_the_next_attempt_goes_on(cluster, client, serve, model):
    model.held = 2
    urls = []
    is_streaming = threading.Event()

    def agent(ctx):
        chat = connect(ctx)
        text = chat.create(**CHAT).choices[0].message.content
        urls.append(ctx._lease.transport.url)
        for chunk in chat.create(**CHAT, stream=True):
            is_streaming.set()
            text += chunk.choices[0].delta.content or ""
        return text

    task = client.submit(serve(agent, url=node_urls(cluster)))
    assert is_streaming.wait(TIMEOUT)
    with node_fault(cluster, node_at(cluster, urls[0]), "kill"):
        assert client.wait(task.id, timeout=TIMEOUT).data == "Sample 1.Sample 3."

"""The lease as the API key of the openai SDK."""

import amas
import openai
import pytest
from support import TIMEOUT, provider_calls

QUESTION = [{"role": "user", "content": "Say something."}]


def connect(ctx):
    return openai.OpenAI(base_url=ctx.base_url, api_key=ctx.api_key, max_retries=0)


def test_calls_are_booked_on_the_task_and_the_key_ends_with_the_lease(cluster, client, serve):
    cluster.simulate("groq", replies=[{"text": "Whole."}, {"text": "In parts."}])
    contexts = []

    def agent(ctx):
        contexts.append(ctx)
        with pytest.raises(amas.AccessDenied):
            amas.Client(cluster.url, ctx.api_key).get(ctx.task_id)
        chat = connect(ctx).chat.completions
        whole = chat.create(model=ctx.model, messages=QUESTION)
        chunks = list(
            chat.create(model=ctx.model, messages=QUESTION, stream=True, stream_options={"include_usage": True})
        )
        streamed = "".join(chunk.choices[0].delta.content or "" for chunk in chunks if chunk.choices)
        return [whole.choices[0].message.content, streamed, whole.usage.total_tokens + chunks[-1].usage.total_tokens]

    task = client.run(serve(agent), max_attempts=1, timeout=TIMEOUT)
    booked = task["execution_metadata"]
    assert task.data == ["Whole.", "In parts.", booked["tokens"]["input"] + booked["tokens"]["output"]]
    assert booked["cost_usd"] > 0
    with pytest.raises(openai.AuthenticationError):
        connect(contexts[0]).chat.completions.create(model=contexts[0].model, messages=QUESTION)
    assert provider_calls(cluster) == 2


def test_the_budget_stops_the_calls(cluster, client, serve):
    cluster.simulate("groq", tokens=200)

    def agent(ctx):
        chat = connect(ctx).chat.completions
        for count in range(100):
            try:
                chat.create(model=ctx.model, messages=[{"role": "user", "content": f"Story {count}"}], max_tokens=200)
            except openai.RateLimitError as error:
                return {"calls": count, "code": error.code, "budget": ctx.budget_left_usd}

    task = client.run(serve(agent), budget_usd=0.001, max_attempts=1, timeout=TIMEOUT)
    assert task.data == {"calls": provider_calls(cluster), "code": "insufficient_quota", "budget": 0.001}
    assert 0 < task["execution_metadata"]["cost_usd"] <= 0.001

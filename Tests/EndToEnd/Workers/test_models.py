"""The lease as the API key of the openai SDK."""

import asyncio
import contextlib
import threading

import agents
import amas
import openai
import pytest
from harness import eventually
from openai.types.responses import ResponseOutputItem
from support import TIMEOUT, fail_once, provider_calls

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


def test_parallel_calls_stay_within_the_budget_and_a_spent_budget_is_not_retried(cluster, client, serve):
    cluster.simulate("groq", tokens=200, latency_ms=300)
    attempts = []

    async def agent(ctx):
        attempts.append(ctx.attempt)
        async with openai.AsyncOpenAI(base_url=ctx.base_url, api_key=ctx.api_key, max_retries=0) as model:
            questions = ([{"role": "user", "content": f"{ctx.task_id} {number}"}] for number in range(20))
            calls = [model.chat.completions.create(model=ctx.model, messages=q, max_tokens=200) for q in questions]
            replies = await asyncio.gather(*calls, return_exceptions=True)
        raise next(reply for reply in replies if isinstance(reply, openai.RateLimitError))

    task = client.wait(client.submit(serve(agent), budget_usd=0.001).id, timeout=TIMEOUT)
    assert (task["error_details"]["reason"], attempts) == ("budget", [1])
    assert 0 < task["execution_metadata"]["cost_usd"] <= 0.001


def test_parallel_calls_without_an_output_limit_stay_within_the_budget(cluster, client, serve):
    cluster.simulate("groq", tokens=4000, latency_ms=300)

    async def agent(ctx):
        async with openai.AsyncOpenAI(base_url=ctx.base_url, api_key=ctx.api_key, max_retries=0) as model:
            questions = ([{"role": "user", "content": f"{ctx.task_id} {number}"}] for number in range(12))
            calls = [model.chat.completions.create(model=ctx.model, messages=question) for question in questions]
            replies = await asyncio.gather(*calls, return_exceptions=True)
        return sorted(reply.choices[0].finish_reason for reply in replies if not isinstance(reply, Exception))

    task = client.run(serve(agent), budget_usd=0.009, timeout=TIMEOUT)
    assert task.data[:2] == ["length", "stop"]
    assert task["execution_metadata"]["cost_usd"] == pytest.approx(0.009, rel=0.002)


def test_the_journal_has_the_calls_and_a_cancellation_closes_them(cluster, client, serve):
    cluster.simulate("groq", replies=[{"text": "Whole."}], faults=[{"kind": "hang", "skip": 1}])
    closed = threading.Event()

    def agent(ctx):
        chat = connect(ctx).chat.completions
        chat.create(model=ctx.model, messages=[{"role": "user", "content": ctx.task_id}])
        with contextlib.suppress(openai.APIError):
            chat.create(model=ctx.model, messages=[{"role": "user", "content": f"Again {ctx.task_id}"}])
        closed.set()

    task = client.submit(serve(agent))
    eventually(lambda: provider_calls(cluster) == 2, "the second call")
    client.cancel(task.id)
    assert closed.wait(10)
    calls = eventually(lambda: (found := client.journal(task.id, kinds=["model_call"]))[1:] and found, "both calls")
    assert [call["status"] for call in calls] == ["completed", "interrupted"]
    first = calls[0]
    assert (first["provider"], first["prompt"][-1]["text"], first["response"]["text"]) == ("groq", task.id, "Whole.")
    assert first["cost_usd"] > 0


def test_parallel_agents_of_the_openai_sdk_replay_their_own_turns(cluster, client, serve):
    """Both agents name their checkpoint `turn`, and pass it no arguments."""
    cluster.simulate("groq", replies=[{"text": "One."}, {"text": "Two."}])
    runs = []

    class DurableModel(agents.OpenAIResponsesModel):
        async def get_response(self, *args, **kwargs):
            call_model = super().get_response

            async def turn() -> list[ResponseOutputItem]:
                return (await call_model(*args, **kwargs)).output

            items = await self.ctx.astep("turn", turn)
            return agents.ModelResponse(output=items, usage=agents.Usage(), response_id=None)

    async def agent(ctx):
        async def ask(number):
            await asyncio.sleep(0.3 * ((number + ctx.attempt) % 2))
            helper = agents.Agent(name="Helper", model=model)
            config = agents.RunConfig(tracing_disabled=True)
            return (await agents.Runner.run(helper, f"{ctx.task_id} {number}", run_config=config)).final_output

        async with openai.AsyncOpenAI(base_url=ctx.base_url, api_key=ctx.api_key) as connection:
            model = DurableModel(ctx.model, connection)
            model.ctx = ctx
            runs.append(await asyncio.gather(ask(0), ask(1)))
        fail_once(ctx)

    client.run(serve(agent), max_attempts=2, timeout=TIMEOUT)
    assert (runs[0], sorted(runs[0]), provider_calls(cluster)) == (runs[1], ["One.", "Two."], 2)

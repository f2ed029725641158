"""A worker's task has one trace, although the worker sends no header and each call goes to another node."""

import uuid

import amas
import pytest
from harness import eventually
from spans import await_spans, submit_traced
from support import TIMEOUT, fail_once


def span_id(job):
    return job["traceparent"].split("-")[2]


def test_each_attempt_has_one_span_however_it_ends(cluster, queue):
    task_id = submit_traced(cluster, queue.name)
    jobs = [queue.job("v1")]
    queue.work("complete", jobs[-1], error={"message": "private text", "retry_after_seconds": 0})
    jobs += [queue.job("v1", lease_seconds=2), queue.job("v1")]
    queue.suspend(jobs[-1])
    queue.message(task_id)
    jobs.append(queue.job("v1"))
    cluster.api("POST", f"/tasks/{task_id}/cancel")

    (request,) = await_spans(cluster, task_id, "POST /api/v1/tasks", 1)
    spans = await_spans(cluster, task_id, f"invoke_agent {queue.name}", 4)
    assert [span["spanId"] for span in spans] == [span_id(job) for job in jobs]
    assert [span["amas.outcome"] for span in spans] == ["failed", "lost", "waiting", "interrupted"]
    assert [span.get("error.type") for span in spans] == ["failed", "lost", None, "interrupted"]
    for attempt, span in enumerate(spans, 1):
        assert (span["parentSpanId"], span["amas.attempt"]) == (request["spanId"], attempt)
        assert (span["gen_ai.agent.name"], span["gen_ai.agent.version"]) == (queue.name, "v1")
        assert (span["gen_ai.operation.name"], span["gen_ai.conversation.id"]) == ("invoke_agent", task_id)
    assert "private text" not in str(spans)


@pytest.mark.parametrize("is_streamed", [False, True])
@pytest.mark.parametrize("path", ["/v1/chat/completions", "/v1/messages"])
def test_a_model_call_is_under_its_attempt(cluster, queue, path, is_streamed):
    task_id = submit_traced(cluster, queue.name)
    job = queue.job("v1")
    body = {"model": "groq", "max_tokens": 500, "messages": [{"role": "user", "content": "private text"}]}
    cluster.send("POST", path, body | {"stream": is_streamed}, job["lease"]).require_success("chat")

    (request,) = await_spans(cluster, task_id, f"POST {path}", 1)
    (chat,) = await_spans(cluster, task_id, "chat", 1)
    assert (chat["parentSpanId"], request["parentSpanId"]) == (request["spanId"], span_id(job))
    assert (chat["gen_ai.agent.name"], chat["gen_ai.conversation.id"]) == (queue.name, task_id)
    assert chat["gen_ai.response.finish_reasons"] == ["stop"]
    assert chat["gen_ai.response.model"] and chat["gen_ai.usage.output_tokens"] > 0
    assert ("gen_ai.response.time_to_first_chunk" in chat) == is_streamed
    assert "error.type" not in chat and "private text" not in str(chat)


def test_a_call_in_another_trace_links_to_its_attempt(cluster, queue):
    task_id = submit_traced(cluster, queue.name)
    job = queue.job(None)
    other = uuid.uuid4().hex
    queue.chat(job, "hello", traceparent=f"00-{other}-{'2' * 16}-01").require_success("chat")
    (request,) = await_spans(cluster, task_id, "POST /v1/", 1)
    assert (request["traceId"], request["links"][0]["spanId"]) == (other, span_id(job))


def test_a_child_is_under_the_attempt_that_started_it(cluster, queue):
    task_id = submit_traced(cluster, queue.name)
    parent = queue.job(None)
    queue.work("spawn", parent, name="child", task={"title": "child", "task_type": queue.name})
    queue.work("complete", queue.job(None), result=1)
    (child,) = await_spans(cluster, task_id, "invoke_agent", 1)
    assert (child["parentSpanId"], child["amas.outcome"]) == (span_id(parent), "completed")


def test_a_tool_has_a_span_when_it_runs_and_none_when_it_is_replayed(cluster, client, serve):
    def agent(ctx):
        ctx.step(amas.Checkpoint("first", tool="search"), int)
        ctx.step("not a tool", int)
        fail_once(ctx)
        with pytest.raises(ValueError):
            ctx.step(amas.Checkpoint("second", tool="parse"), int, "x")

    task_id = submit_traced(cluster, serve(agent))
    assert client.wait(task_id, timeout=TIMEOUT).error is None
    attempts = await_spans(cluster, task_id, "invoke_agent", 2)
    tools = await_spans(cluster, task_id, "execute_tool", 2)
    assert [tool["parentSpanId"] for tool in tools] == [attempt["spanId"] for attempt in attempts]
    assert {tool["gen_ai.tool.name"]: tool.get("error.type") for tool in tools} == {"search": None, "parse": "failed"}


def test_the_turns_of_a_conversation_share_its_id(cluster, serve):
    def conversation_id(key):
        headers = {"traceparent": f"00-{uuid.uuid4().hex}-{'1' * 16}-01"}
        path = f"/api/v1/agents/{agent}/conversations/{key}/messages"
        reply = cluster.send("POST", path, {"value": "hi"}, headers=headers)
        (span,) = await_spans(cluster, reply.require_success("send").json["task_id"], "invoke_agent", 1)
        return span["gen_ai.conversation.id"]

    agent = serve(lambda ctx: ctx.message, {"conversation": True})
    assert conversation_id("a") == conversation_id("a") != conversation_id("b")


def test_the_task_of_a_schedule_starts_a_trace(cluster, queue):
    task = {"title": "t", "task_type": queue.name}
    schedule = cluster.api("POST", "/schedules", {"name": queue.name, "every_seconds": 1, "task": task})

    def sampled_job():
        """Other requests may have used up the traces of a second."""
        jobs = queue.claim(None)
        for job in jobs:
            queue.work("complete", job, result=1)
        return next((job for job in jobs if int(job["traceparent"][-2:], 16) & 1), None)

    try:
        task_id = eventually(sampled_job, "a sampled task")["task_id"]
    finally:
        cluster.api("DELETE", f"/schedules/{schedule['schedule_id']}")
    (root,) = await_spans(cluster, task_id, "prepare_task", 1)
    assert await_spans(cluster, task_id, "invoke_agent", 1)[0]["parentSpanId"] == root["spanId"]

"""Kills the worker of each framework's example in the middle of a response."""

import contextlib
import functools
import os
import runpy
import subprocess
import sys
import threading

import amas
import pytest
from harness import PROJECT, eventually
from harness.projects import create_project, run_project_tests
from scripted import orders, script
from spans import await_spans, submit_traced
from support import TIMEOUT, awaited_approval, node_urls

pytestmark = pytest.mark.three_nodes


@contextlib.contextmanager
def worker_to_kill(cluster, path, output):
    command = [sys.executable, path]
    environment = {**os.environ, "AMAS_URL": node_urls(cluster), "AMAS_TOKEN": cluster.key}
    with output.open("a") as file, subprocess.Popen(command, env=environment, stdout=file) as process:
        try:
            yield
        finally:
            process.kill()


@contextlib.contextmanager
def worker_in_this_process(cluster, path, output):
    """Saves the seconds that another process needs to import the framework."""
    with pytest.MonkeyPatch.context() as patch, output.open("a") as file:
        patch.setenv("AMAS_URL", node_urls(cluster))
        patch.setenv("AMAS_TOKEN", cluster.key)
        run = amas.Worker.run
        patch.setattr(
            amas.Worker, "run", lambda worker: threading.Thread(target=run, args=[worker], daemon=True).start()
        )
        worker = runpy.run_path(path, {"print": functools.partial(print, file=file)}, "__main__")["worker"]
        try:
            yield
        finally:
            worker.stop()


def stored_lookups(cluster, task_id):
    entries = cluster.api("GET", f"/tasks/{task_id}/journal?kind=checkpoint")["entries"]
    return sum("order_status" in entry["name"] for entry in entries)


def test_the_agent_templates_own_tests_pass(tmp_path):
    run_project_tests(create_project("agent", tmp_path))


@pytest.mark.parametrize("framework", ["openai", "pydantic", "langgraph"])
def test_no_finished_model_call_is_paid_again_and_no_tool_repeats(cluster, client, model, tmp_path, framework):
    if framework == "pydantic":
        agent = "support"
        path = str(create_project("agent", tmp_path) / "agent.py")
    else:
        agent = f"{framework}_support"
        path = str(PROJECT / f"docs/examples/{framework}_agent.py")
    output = tmp_path / "output"
    question = script(orders("order_status", "A", "B"), orders("order_status", "C"), orders("refund", "A"))
    model.held = 3
    with worker_to_kill(cluster, path, output):
        eventually(lambda: cluster.send("GET", f"/api/v1/agents/{agent}").status == 200, agent, 3 * TIMEOUT)
        task_id = submit_traced(cluster, agent, parameters={"question": question}, max_attempts=1)
        eventually(lambda: len(model.requests) == 3, "the third model call", TIMEOUT)
        # The worker runs ahead of its read-only tools, and would repeat one that is not yet committed.
        eventually(lambda: stored_lookups(cluster, task_id) == 3, "the lookups", TIMEOUT)
    with worker_in_this_process(cluster, path, output):
        eventually(lambda: len(model.requests) == 4, "the third model call again", TIMEOUT)
        assert awaited_approval(cluster, task_id)["parameters"] == {"tool": "refund", "arguments": {"order": "A"}}
        assert "refunding" not in output.read_text()
        client.approve(task_id)
        task = client.wait(task_id, timeout=TIMEOUT)

    answer = "Order A has shipped. Order A is refunded. Order B has shipped. Order C has shipped."
    assert (task.error, task.data) == (None, answer)
    turns = [sum("tool_calls" in message for message in request.body["messages"]) for request in model.requests]
    assert turns == [0, 1, 2, 2, 3]
    printed = output.read_text()
    assert [printed.count(text) for text in ("up A", "up B", "up C", "refunding A")] == [1, 1, 1, 1]
    assert client.stream(task.id).text() == f"Turn 1. Turn 2. Turn 3. {answer}"
    tools = await_spans(cluster, task_id, "execute_tool", 4)
    assert [span["gen_ai.tool.name"] for span in tools] == ["order_status"] * 3 + ["refund"]
    assert len({span["gen_ai.tool.call.id"] for span in tools}) == 4
    assert {span["gen_ai.agent.name"] for span in await_spans(cluster, task_id, "chat", len(turns))} == {agent}

"""Runs the chat and the fan-out of docs/examples, and kills their workers halfway."""

import amas
import pytest
from harness import PROJECT, eventually
from harness.projects import create_project, run_project_tests
from support import TIMEOUT, await_agent, provider_calls

pytestmark = pytest.mark.three_nodes

EXAMPLES = PROJECT / "docs/examples"


def test_the_chat_continues_a_reply_that_was_cut_off(cluster, client, spawn, tmp_path):
    project = create_project("chat", tmp_path)
    run_project_tests(project)
    replies = [{"text": text} for text in ("Hello Ada.", "Unfinished words that nobody keeps.", "You are Ada.")]
    cluster.simulate("groq", replies=replies, faults=[{"kind": "stall", "skip": 1, "first": 1, "after_chunks": 5}])
    first = spawn(project / "worker.py")
    await_agent(cluster, "chat")
    chat = client.conversation("chat", "ada")
    assert chat.ask("I am Ada.", timeout=TIMEOUT) == "Hello Ada."
    task = chat.send("Who am I?", max_attempts=1)
    stream, items = client.stream(task.id), []
    while "Unfinished" not in amas.Transcript(items).text:
        items.append(next(stream))
    first.kill()
    spawn(project / "worker.py")
    assert client.wait(task.id, timeout=TIMEOUT).data == "You are Ada."
    history = chat.history()
    assert [turn["content"] for turn in history] == ["I am Ada.", "Hello Ada.", "Who am I?", "You are Ada."]
    assert amas.Transcript([*items, *stream]).text == client.stream(task.id).text() == "You are Ada."
    assert provider_calls(cluster) == 3


def test_the_fan_out_starts_no_child_twice(cluster, client, spawn):
    def finished_children():
        return sum(
            bool(child["completed_at"]) for child in cluster.api("GET", f"/tasks/{task.id}/children")["children"]
        )

    cluster.simulate("groq", replies=[{"text": "Short."}] * 6, faults=[{"kind": "hang", "skip": 2, "first": 2}])
    first = spawn(EXAMPLES / "fan_out.py")
    await_agent(cluster, "digest")
    task = client.submit("digest", {"documents": ["One", "Two", " ", "Three", "Four"]}, max_attempts=1)
    eventually(lambda: provider_calls(cluster) == 4 and finished_children() == 3, "half of the summaries")
    first.kill()
    spawn(EXAMPLES / "fan_out.py")
    task = client.wait(task.id, timeout=TIMEOUT)
    assert task.data == ["Short.", "Short.", "(the document is empty)", "Short.", "Short."]
    assert (task["execution_metadata"]["children"], provider_calls(cluster)) == (5, 6)

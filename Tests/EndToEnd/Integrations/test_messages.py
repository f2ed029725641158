"""Rules that send a message to a waiting task."""

import pytest
import webhooks
from harness import NODES, eventually, unique
from mocks.slack import Slack

THREAD = "slack:{{event.thread_ts}}"


@pytest.mark.three_nodes
def test_the_replies_of_a_slack_thread_reach_its_task_once_and_in_order(amas, start):
    mock = start(Slack)
    integration = amas.connect(mock)
    agent = unique("chat_")
    amas.api("POST", "/agents", {"name": agent, "queue": agent})
    amas.rule(
        integration["name"],
        ["app_mention"],
        message={"concurrency_key": THREAD, "topic": "chat", "value": {"text": "{{event.text}}"}},
        task={"title": "{{event.text}}", "task_type": agent, "concurrency_key": THREAD},
    )
    for thread, text in [("1.1", "first"), ("2.2", "second"), ("1.1", "a"), ("2.2", "b"), ("1.1", "c")]:
        payload = webhooks.mention(text)
        payload["event"]["thread_ts"] = thread
        for node in NODES:
            webhooks.slack(mock.webhook_secret, payload).deliver(amas, integration, node)
    amas.settle()
    received = {}
    for task in amas.api("GET", f"/tasks?task_type={agent}&consistency=strong")["tasks"]:
        entries = amas.api("GET", f"/tasks/{task['task_id']}/journal?kind=message&consistency=strong")["entries"]
        received[task["title"].split()[-1]] = [entry["value"]["text"].split()[-1] for entry in entries]
        amas.api("POST", f"/tasks/{task['task_id']}/cancel")
    assert received == {"first": ["a", "c"], "second": ["b"]}


def test_a_message_without_a_recipient_fails_its_firing(amas, start):
    mock = start(Slack)
    integration = amas.connect(mock)
    amas.rule(integration["name"], ["app_mention"], message={"task_id": "{{event.text}}", "topic": "chat", "value": 1})
    webhooks.slack(mock.webhook_secret, webhooks.mention("no task")).deliver(amas, integration)
    amas.settle()
    (firing,) = amas.events(integration)[0]["firings"]
    assert firing["outcome"] == "failed" and "no unfinished task" in firing["error"]


def test_simultaneous_events_start_one_conversation(amas):
    agent = unique("chat_")
    amas.api("POST", "/agents", {"name": agent, "queue": agent})
    amas.rule(
        "tasks",
        ["task.failed"],
        filter={"task.title": agent},
        message={"concurrency_key": agent, "topic": "chat", "value": "{{task.id}}"},
        task={"title": "conversation", "task_type": agent, "concurrency_key": agent},
    )
    held = amas.submit("held", auto_execute=False)
    for _ in range(5):
        amas.submit(agent, depends_on=[held])
    amas.api("POST", f"/tasks/{held}/cancel")
    amas.settle()
    (task,) = amas.api("GET", f"/tasks?task_type={agent}&consistency=strong")["tasks"]
    assert len(amas.api("GET", f"/tasks/{task['task_id']}/journal?kind=message&consistency=strong")["entries"]) == 4
    amas.api("POST", f"/tasks/{task['task_id']}/cancel")


def test_messages_that_a_completed_task_has_not_received_start_the_next_one(amas, start):
    mock = start(Slack)
    integration = amas.connect(mock)
    agent = unique("chat_")
    amas.api("POST", "/agents", {"name": agent, "queue": agent})
    amas.rule(
        integration["name"],
        ["app_mention"],
        dedupe_key="{{event.text}}",
        message={"concurrency_key": agent, "topic": "chat", "value": "{{event.text}}"},
        task={"title": "{{event.text}}", "task_type": agent, "concurrency_key": agent},
    )
    for text in "first", "received", "late", "later":
        webhooks.slack(mock.webhook_secret, webhooks.mention(text)).deliver(amas, integration)
    amas.settle()
    amas.rule(integration["name"], ["app_mention"], task={"title": "of a newer rule", "task_type": agent})
    claim = {"queues": [agent], "worker": agent, "protocol": 2, "lease_seconds": 600, "max": 8}
    conversations = []
    for _ in range(2):
        (job,) = eventually(lambda: amas.api("POST", "/work/claim", claim), "a conversation")["jobs"]
        amas.settle()
        wait = amas.api("POST", "/work/wait", {"lease": job["lease"], "name": "turn", "topics": ["chat"]})
        conversations.append([job["title"].split()[-1], wait["value"]["value"].split()[-1]])
        amas.api("POST", "/work/complete", {"lease": job["lease"], "result": "done"})
    assert conversations == [["first", "received"], ["late", "later"]]
    outcomes = sorted([firing["outcome"] for firing in event["firings"]] for event in amas.events(integration))
    assert outcomes == [["sent"], ["sent", "unread"], ["submitted"], ["submitted", "unread"]]

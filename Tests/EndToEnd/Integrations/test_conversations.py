"""Rules that make a Slack thread or a Jira issue a conversation."""

import json
import os
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import webhooks
from client import eventually
from harness import NODES, unique
from mocks.jira import Jira
from mocks.slack import CHANNEL, Slack

FIRST_THREAD = "1767225600.000100"
SECOND_THREAD = "1767225601.000200"
OPEN_TURNS = 1_000


@pytest.fixture
def agent(amas):
    name = unique("chat_")
    amas.api("POST", "/agents", {"name": name, "queue": name, "conversation": True})
    return name


def claim(amas, queue):
    body = {"queues": [queue], "worker": "w", "protocol": 2, "conversations": True, "lease_seconds": 600}
    return {"lease": eventually(lambda: amas.api("POST", "/work/claim", body), "a job")["jobs"][0]["lease"]}


def reply(amas, agent, count):
    for _ in range(count):
        lease = claim(amas, agent)
        turn = amas.api("POST", "/work/conversation", lease)
        amas.api("POST", "/work/complete", {**lease, "result": f"Turn {turn['turn']} {turn['message'].split()[-1]}"})
    amas.settle()


def mention(slack, text, thread, field="thread_ts", user="U222"):
    """The first message of a thread has only a `ts`."""
    payload = webhooks.mention(f"<@UBOT> {text}", user)
    payload["event"] |= {"channel": CHANNEL, "team": "T111", field: thread}
    payload |= {"api_app_id": "A111", "authorizations": [{"team_id": "T111", "user_id": "UBOT", "is_bot": True}]}
    return webhooks.slack(slack.webhook_secret, payload)


def posted(slack, thread):
    return [message["text"] for message in slack.messages if message["thread_ts"] == thread]


@pytest.mark.three_nodes
def test_a_slack_thread_is_a_conversation_and_gets_its_replies_and_reports(amas, start, agent):
    slack = start(Slack)
    integration = amas.connect(slack)
    amas.cli("recipes", "chat-in-slack", integration["name"], "--agent", agent)
    for webhook in (
        mention(slack, "a", FIRST_THREAD, "ts"),
        mention(slack, "b", SECOND_THREAD, "ts"),
        mention(slack, "own", FIRST_THREAD, user="UBOT"),
        *(mention(slack, text, FIRST_THREAD) for text in "cde"),
    ):
        for node in NODES:
            webhook.deliver(amas, integration, node)
    reply(amas, agent, 5)
    assert posted(slack, FIRST_THREAD) == ["Turn 1 a", "Turn 2 c", "Turn 3 d", "Turn 4 e"]

    amas.api("POST", "/agents", {"name": f"{agent}_job", "queue": agent})
    mention(slack, "export", SECOND_THREAD).deliver(amas, integration)
    turn = claim(amas, agent)
    task = {"title": "Export", "task_type": f"{agent}_job"}
    amas.api("POST", "/work/spawn", {**turn, "name": "job", "task": task, "detached": True})
    amas.api("POST", "/work/complete", {**turn, "result": None})
    child = claim(amas, agent)
    amas.api("POST", "/work/send", {**child, "name": "report", "message": {"value": "exported"}})
    amas.api("POST", "/work/complete", {**child, "result": "not for the thread"})
    reply(amas, agent, 1)
    assert posted(slack, SECOND_THREAD) == ["Turn 1 b", "Turn 3 exported"]


def test_another_customer_in_a_thread_fails_its_firing_and_holds_nothing_back(amas, start, agent):
    slack = start(Slack)
    name = amas.connect(slack)["name"]
    conversation = {"agent": agent, "key": "{{event.thread_ts}}", "value": "{{event.text}}"}
    rule = {"source": name, "events": ["app_mention"], "conversation": conversation | {"customer": "{{event.user}}"}}
    amas.api("POST", "/rules", {"name": name, **rule})
    integration = amas.api("GET", f"/integrations/{name}")
    for text, user in ("a", "UANN"), ("b", "UBOB"), ("c", "UANN"):
        mention(slack, text, FIRST_THREAD, user=user).deliver(amas, integration)
    reply(amas, agent, 2)
    turns = amas.api("GET", f"/agents/{agent}/conversations/{FIRST_THREAD}/turns")["turns"]
    assert [turn["message"][-1] for turn in turns] == ["c", "a"]
    assert "another customer" in json.dumps(amas.api("GET", f"/integrations/{name}/events"))


def test_a_task_that_follows_a_customers_turn_is_erased_with_it(amas, agent):
    label, follower = unique("customer"), f"{agent}_next"
    amas.api("POST", "/agents", {"name": follower, "queue": follower})
    task = {"title": "Follow up", "task_type": follower, "description": "{{task.report}}"}
    rule = {"source": "tasks", "events": ["task.completed"], "filter": {"task.type": agent}, "task": task}
    amas.api("POST", "/rules", {"name": agent, **rule})
    amas.api("POST", f"/agents/{agent}/conversations/k/messages", {"value": "hello", "customer": label})
    reply(amas, agent, 1)
    (started,) = amas.api("GET", f"/tasks?task_type={follower}&consistency=strong")["tasks"]
    assert started["execution_metadata"]["customer"] == label
    assert amas.api("DELETE", f"/customers/{label}")["tasks"] == 2


@pytest.mark.three_nodes
def test_a_jira_issue_is_a_conversation_that_does_not_get_its_own_replies(amas, start, agent):
    def comment(body, **restriction):
        author = {"accountId": "5b10ac8d82e05b22cc7d4ef5", "displayName": "Ada", "accountType": "atlassian"}
        payload = {
            "timestamp": time.time_ns() // 1_000_000,
            "webhookEvent": "comment_created",
            "comment": {"id": unique(""), "author": author, "updateAuthor": author, "body": body, "jsdPublic": True},
            "issue": {"id": "10001", "key": key, "fields": {"summary": "Login fails", "project": {"key": "SEC"}}},
        }
        payload["comment"] |= restriction
        webhook = webhooks.jira(jira.webhook_secret, payload)
        for node in NODES:
            webhook.deliver(amas, integration, node)

    jira = start(Jira)
    integration = amas.connect(jira)
    key = amas.perform(integration, "create_issue", summary="Login fails")["key"]
    amas.cli("recipes", "chat-in-jira", integration["name"], "--agent", agent)
    comment("internal", jsdPublic=False)
    comment("for a role", visibility={"type": "role", "value": "Administrators"})
    for number, word in enumerate(["why", "thanks"], 1):
        comment(f"[~accountid:amas] {word}")
        reply(amas, agent, 1)
        assert f"Turn {number} {word}" in json.dumps(jira.comments[key][-1])
        comment(jira.comments[key][-1]["body"])
    amas.settle()
    assert amas.api("GET", f"/agents/{agent}/conversations/{integration['name']}:{key}")["turns"] == 2


@pytest.mark.skipif(os.environ["TEST_ALL"] != "yes", reason="it queues 1,000 turns")
def test_a_waiting_message_is_passed_only_by_those_of_other_conversations(amas, start, agent):
    def latest(thread):
        turns = amas.request("GET", f"{path}/{thread}/turns?limit=4").json.get("turns", [])
        return [turn["message"].split()[-1] for turn in reversed(turns)]

    def fill(_):
        return amas.api("POST", f"{path}/{FIRST_THREAD}/messages", {"value": "old"}, key=unique("key-"))["task_id"]

    path = f"/agents/{agent}/conversations"
    slack = start(Slack)
    integration = amas.connect(slack)
    conversation = {"agent": agent, "key": "{{event.thread_ts}}", "value": "{{event.text}}"}
    amas.rule(integration["name"], ["app_mention"], conversation=conversation)
    with ThreadPoolExecutor(8) as pool:
        tasks = list(pool.map(fill, range(OPEN_TURNS)))
    for text, thread in ("a", FIRST_THREAD), ("b", FIRST_THREAD), ("c", FIRST_THREAD), ("other", SECOND_THREAD):
        mention(slack, text, thread).deliver(amas, integration)
    eventually(lambda: latest(SECOND_THREAD) == ["other"], "the other conversation")
    for task in tasks[:4]:
        amas.api("POST", f"/tasks/{task}/cancel")
    mention(slack, "d", FIRST_THREAD).deliver(amas, integration)
    amas.settle()
    assert latest(FIRST_THREAD) == list("abcd")
    amas.api("DELETE", f"{path}/{FIRST_THREAD}")


def test_a_rule_is_checked_and_does_not_feed_itself(amas, agent):
    conversation = {"agent": agent, "key": "key", "value": "{{task.title}}"}
    rule = amas.rule("tasks", ["task.completed"], filter={"task.type": agent}, conversation=conversation)
    path = f"/rules/{rule['name']}"
    for field, value in [
        ("agent", "{{task.type}}"),
        ("agent", "missing"),
        ("key", "{{task.titel}}"),
        ("key", 7),
        ("if_busy", "reject"),
        ("budget_usd", "much"),
        ("target", "."),
    ]:
        refusal = amas.request("PATCH", path, {"conversation": {**conversation, field: value}})
        assert refusal.status == 422 and f"conversation.{field}" in refusal.text, refusal
    amas.api("POST", f"/agents/{agent}/conversations/key/messages", {"value": "start"})
    reply(amas, agent, 2)
    assert amas.api("GET", path)["last_firing"]["outcome"] == "loop"
    amas.api("PATCH", path, {"filter": {}, "conversation": {**conversation, "key": "a:{{task.error}}"}})
    (firing,) = amas.api("POST", f"{path}/dry-run", {})["firings"]
    assert "no value for {{task.error}}" in firing["error"] and firing["parameters"]["value"] == "Scan"

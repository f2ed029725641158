"""Webhooks, actions and a one-second schedule through HAProxy, while nodes are killed and paused."""

import os
import re
import signal
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime

import pytest
import webhooks
from client import Amas, eventually
from harness import NODES, send, unique
from mocks import salesforce
from mocks.github import GitHub
from mocks.n8n import N8n
from mocks.salesforce import Salesforce
from mocks.slack import Slack

pytestmark = pytest.mark.three_nodes

# A round has one fault, and so many webhooks and so many actions.
FULL = ["kill the leader"] * 8 + ["pause the leader", "kill a follower"] + ["kill the leader"] * 6
FULL += ["pause the leader", "pause a follower"] + ["kill the leader"] * 6 + ["pause the leader"]
ROUNDS = FULL if os.environ["TEST_ALL"] == "yes" else ["kill the leader"]
PER_ROUND = 40
TIMEOUT_SECONDS = 2
# Longer than a request's timeout and the margin after it, so the next leader repeats what the paused one had begun.
PAUSE_SECONDS = 6


def inject(amas: Amas, fault: str, leader: str) -> None:
    follower, witness = (node for node in NODES if node != leader)
    victim = leader if fault.endswith("leader") else follower
    is_kill = fault.startswith("kill")
    pid = int((amas.cluster.data / "nodes" / victim / "pid").read_text())
    os.kill(pid, signal.SIGKILL if is_kill else signal.SIGSTOP)
    try:
        time.sleep(0 if is_kill else PAUSE_SECONDS)
        eventually(lambda: amas.leader(witness) != victim, "another leader")
    finally:
        if is_kill:
            amas.cluster.script("start", victim)
        else:
            os.kill(pid, signal.SIGCONT)
    eventually(lambda: send("GET", f"{amas.url(victim)}/readyz", None, {}).status == 200, f"{victim} to be ready")


def numbers(prefix: str, texts: list[str]) -> Counter[int]:
    return Counter(int(match[1]) for text in texts if (match := re.search(rf"{prefix} (\d+)", text)))


def test_nothing_is_lost_or_doubled(amas, start, capsys):
    github, slack, crm, n8n = mocks = [start(kind) for kind in (GitHub, Slack, Salesforce, N8n)]
    for mock in mocks:
        # So that a fault meets requests that have taken effect but have no response yet.
        mock.response_delay = 0.15
    hub, chat, flows = (amas.connect(mock, timeout_seconds=TIMEOUT_SECONDS) for mock in (github, slack, n8n))
    sales = amas.connect(crm, timeout_seconds=TIMEOUT_SECONDS, external_id_field=salesforce.MARKER)
    run, total = unique("drill-"), len(ROUNDS) * PER_ROUND
    task = {"task_type": "code_analysis", "parameters": {"code": "1"}, "auto_execute": False}
    comment = {
        "integration": hub["name"],
        "action": "add_comment",
        "parameters": {"number": 1, "body": "{{event.text}}"},
    }
    amas.rule(hub["name"], ["issues"], task={**task, "title": run + " {{event.title}}"}, max_per_minute=6000)
    amas.rule(chat["name"], ["app_mention"], action=comment, max_per_minute=6000)
    schedule = {"name": run, "every_seconds": 1, "overlap": "allow", "catch_up": "all"}
    schedule["task"] = {**task, "title": run + " at {{schedule.time}}"}
    first = amas.api("POST", "/schedules", schedule)["next_times"][0]
    responses = []

    def inbound(number: int) -> None:
        """Repeats a webhook until it is acknowledged, as a platform does."""
        if number % 2:
            source, webhook = hub, webhooks.github(github.webhook_secret, "issues", payloads[number])
        else:
            source, webhook = chat, webhooks.slack(slack.webhook_secret, payloads[number])

        def is_acknowledged() -> bool:
            responses.append(status := webhook.send(amas, source).status)
            assert status in (200, 0, 502, 503)
            return status == 200

        eventually(is_acknowledged, f"webhook {number}")

    def outbound(number: int) -> dict:
        text = f"Action {number}"
        integration, action, parameters = [
            (hub, "create_issue", {"title": text}),
            (chat, "custom_message", {"text": text}),
            (sales, "log_activity", {"subject": text}),
            (flows, "trigger_webhook", {"path": "triage", "payload": {"text": text}}),
        ][number % 4]
        return amas.trigger(integration, action, **parameters)

    payloads = [
        (webhooks.issue_opened if number % 2 else webhooks.mention)(f"Event {number}") for number in range(total)
    ]
    triggers, redeliveries = [], 0
    with ThreadPoolExecutor(8) as pool:
        for index, fault in enumerate(ROUNDS):
            leader, before, sent = amas.leader(), len(n8n.runs), []
            for number in range(index * PER_ROUND, (index + 1) * PER_ROUND):
                triggers.append(pool.submit(outbound, number))
                sent.append(pool.submit(inbound, number))
                if number % 2 == index % 2:
                    # Alternately at once, and from an earlier round.
                    sent.append(pool.submit(inbound, number if number % 4 < 2 else number // 2))
                    redeliveries += 1
            wanted = before + 1 + index % 5
            eventually(lambda wanted=wanted: len(n8n.runs) >= wanted, "actions to be in flight")
            inject(amas, fault, leader)
            for future in sent:
                future.result()
    ended = time.time()
    amas.settle(600)

    ours = {each["integration_id"] for each in (hub, chat, sales, flows)}
    stored = {each["delivery_id"]: each for each in amas.listed("/deliveries") if each["integration_id"] in ours}
    statuses = [stored[future.result()["delivery_id"]]["status"] for future in triggers]
    uncertain = {number for number, status in enumerate(statuses) if status == "uncertain"}
    effects = [issue["title"] for issue in github.issues] + [message["text"] for message in slack.messages]
    effects += [activity["Subject"] for activity in crm.records["Task"]] + [each["text"] for each in n8n.runs]
    actions = numbers("Action", effects)
    assert len(stored) == total + total // 2
    assert Counter(each["status"] for each in stored.values()).keys() <= {"delivered", "uncertain"}
    assert {each["action"] for each in stored.values() if each["status"] == "uncertain"} <= {"trigger_webhook"}
    assert [number for number, count in actions.items() if count > 1] == [], "doubled"
    assert set(range(total)) - uncertain - set(actions) == set(), "lost"

    path = f"/schedules/{run}"
    eventually(
        lambda: datetime.fromisoformat(amas.api("GET", path)["next_times"][0]).timestamp() > ended, "catching up"
    )
    counts = amas.api("PATCH", path, {"enabled": False})["counts"]
    # PostgreSQL receives tasks in the order of the log.
    last = amas.submit(f"{run} ends", auto_execute=False)
    eventually(lambda: amas.sql(f"SELECT 1 FROM tasks WHERE task_id = '{last}'"), "the last task's row")
    titles = amas.sql(f"SELECT title FROM tasks WHERE title LIKE '{run} %'")
    assert numbers("Event", titles + [each["body"] for each in github.comments]) == Counter(range(total))
    instants = sorted(datetime.fromisoformat(title.split()[-1]).timestamp() for title in titles if " at " in title)
    origin = datetime.fromisoformat(first).timestamp()
    assert [round(instant - origin, 3) for instant in instants] == list(range(len(instants)))
    assert instants[-1] >= ended - 1
    assert counts == {"fired": len(instants), "missed": 0, "skipped": 0, "failed": 0}

    look_ups = sum(len(mock.received("^GET ")) for mock in mocks)
    assert ROUNDS is not FULL or (look_ups and uncertain), "no fault has met a request in flight"
    failures = len(responses) - responses.count(200)
    with capsys.disabled():
        print(
            f"\ndrill: {dict(Counter(ROUNDS))}\n"
            f"  {total} webhooks and {redeliveries} redeliveries; {failures} attempts failed\n"
            f"  {total} actions, of which {total // 4} unsafe; {len(uncertain)} uncertain, of which "
            f"{len(uncertain & set(actions))} had happened; {look_ups} look-up requests, "
            f"{len(crm.received('^PATCH ')) - total // 4} repeated upserts\n"
            f"  {len(instants)} instants of the schedule; nothing lost or doubled"
        )

"""Every action of every connector. Each write also meets a 503, once before and once after it takes effect."""

from collections.abc import Callable
from dataclasses import dataclass, field

import pytest
from mocks import salesforce
from mocks.github import GitHub
from mocks.github_git import GitHubWithGit
from mocks.jira import Jira
from mocks.n8n import N8n
from mocks.notion import Notion
from mocks.salesforce import Salesforce
from mocks.server import DISCONNECT, UNAVAILABLE, Mock
from mocks.slack import Slack

COMMIT = "a" * 40
MARKDOWN = (
    "# Report\n\nSome **bold `code`**, *emphasis* and a [link](https://acme.example/a?b=1&c=2).\n\n"
    "- one\n  - two\n    - three\n      - four\n\n1. first\n\n> quoted\n\n```unknown-language\nx = 1\n```\n\n---\n\n"
    "| a | b |\n|---|---|\n| 1 | |\n"
)


def finding(line: int, severity: str = "high") -> dict:
    where = {"path": "app.py", "line": line, "fingerprint": f"{line:016x}"}
    return {"severity": severity, "rule": "code.eval", "title": f"Flaw {line}", "message": "It runs input.", **where}


@dataclass
class Write:
    """`effects` lists what the platform has stored; it must end with one entry that contains `expected`."""

    mock: type[Mock]
    action: str
    parameters: dict
    request: str
    effects: Callable
    expected: str
    config: dict = field(default_factory=dict)
    prepare: Callable = lambda mock: {}
    # The outcome after a 503 without the effect, and with it.
    outcomes: tuple[str, str] = ("delivered", "delivered")


def as_app(mock: GitHub) -> dict:
    mock.as_app()
    return {}


def with_patch(mock: GitHubWithGit) -> dict:
    mock.repository.commit({"app.py": "old\n"})
    return {"patch": "--- a/app.py\n+++ b/app.py\n@@ -1,1 +1,1 @@\n-old\n+new\n"}


def with_issue(mock: Jira) -> dict:
    return {"issue": mock.add_issue(summary="Old", labels=["kept"])}


def with_lead(mock: Salesforce) -> dict:
    return {"id": mock.add("Lead", LastName="Old", Company="Initech")}


def with_page(mock: Notion, parent: str = "page_id") -> dict:
    return {"page": mock.add_page(parent, {}, [{"paragraph": {"rich_text": [{"text": {"content": "Old"}}]}}])["id"]}


def deduplicating(mock: N8n) -> dict:
    mock.deduplicates = mock.config["deduplicates"] = True
    return {}


def pages(mock: Notion) -> list:
    return [(page["properties"], mock.lines(page["id"])) for page in mock.pages.values()]


def issues(mock: Jira) -> list:
    return list(mock.issues.values())


UNSAFE = ("uncertain", "uncertain")
NOTICE = {"title": "Nightly scan", "summary": MARKDOWN, "task_id": "task_1", "url": "https://amas.example/t/1"}
SCAN = {"commit": COMMIT, "pull_request": 7, "summary": MARKDOWN, "findings": [finding(3), finding(99, "low")]}
ENTRY = {"title": "Row", "properties": {"Risk": "high", "Count": 3}, "content": "Text"}
RECORDS = [
    ("create_lead", "Lead", {"last_name": "Lumbergh", "company": "Initech", "email": "b@initech.example"}),
    ("create_opportunity", "Opportunity", {"name": "Initech", "stage": "Prospecting", "close_date": "2027-03-01"}),
    ("log_activity", "Task", {"subject": "Called Initech", "who_id": "00Q5g00000AbCdEEAV", "date": "2027-01-04"}),
]
# fmt: off
WRITES = [
    Write(GitHub, "create_issue", {"title": "Bug", "body": MARKDOWN, "labels": ["bug"], "assignees": ["ada"]},
          "POST .*/issues", lambda mock: mock.issues, "'labels': ['bug']"),
    Write(GitHub, "create_pr", {"title": "Fix", "head": "topic", "base": "main", "draft": True},
          "POST .*/pulls", lambda mock: mock.pulls, "'draft': True"),
    *(Write(GitHubWithGit, "propose_patch", {"title": "Fix", "base": "main"}, request, lambda mock: mock.pulls,
            "'ref': 'amas-", prepare=with_patch) for request in ("POST .*/git/refs", "POST .*/pulls")),
    Write(GitHub, "add_comment", {"number": 7, "body": MARKDOWN},
          "POST .*/comments", lambda mock: mock.comments, "'issue': 7"),
    Write(GitHub, "create_review", {"number": 7, "body": "Review", "commit": COMMIT, "findings": SCAN["findings"]},
          "POST .*/reviews", lambda mock: mock.reviews, "'line': 3"),
    Write(GitHub, "trigger_workflow", {"workflow": "ci.yml", "ref": "main", "inputs": {"level": "full"}},
          "POST .*/dispatches", lambda mock: mock.dispatches, "'level': 'full'", outcomes=UNSAFE),
    Write(GitHub, "security_scan_completed", SCAN, "POST .*/reviews", lambda mock: mock.reviews, "Flaw 99"),
    Write(GitHub, "security_scan_completed", SCAN,
          "POST .*/check-runs", lambda mock: mock.check_runs, "'conclusion': 'failure'", prepare=as_app),
    *(Write(Slack, action, parameters, "POST .*postMessage", lambda mock: mock.messages, "Nightly scan")
      for action, parameters in [
          ("task_completed", NOTICE),
          ("task_failed", {**NOTICE, "thread_ts": "1767225600.000100"}),
          ("alert_triggered", {**NOTICE, "severity": "critical"}),
          ("custom_message", {"text": f"Nightly scan\n\n{MARKDOWN}"}),
          ("custom_message", {"blocks": [{"type": "section", "text": {"type": "mrkdwn", "text": "Nightly scan"}}]}),
      ]),
    *(Write(N8n, action, {**parameters, "payload": {"n": 1}},
            "POST /webhook", lambda mock: mock.runs, "{'n': 1}", **how)
      for action, parameters in [("trigger_webhook", {"path": "triage"}), ("run_workflow", {"workflow_id": "wf1"})]
      for how in ({"outcomes": UNSAFE}, {"prepare": deduplicating})),
    Write(Notion, "create_page", {"title": "Page", "content": MARKDOWN}, "POST /v1/pages", pages, "['Report', 'Some"),
    Write(Notion, "create_database_entry", ENTRY, "POST /v1/pages", pages, "'select': {'name': 'high'}"),
    Write(Notion, "create_database_entry", ENTRY, "POST /v1/pages", pages, "'number': 3",
          config={"marker_property": "Marker"}),
    Write(Notion, "append_blocks", {"content": "New"}, "PATCH /v1/blocks", pages, "['Old', 'New']", prepare=with_page),
    Write(Notion, "update_page", {"title": "Renamed"}, "PATCH /v1/pages", pages, "Renamed", prepare=with_page),
    Write(Notion, "update_page", {"content": "New"}, "PATCH /v1/blocks", pages, "['New']", prepare=with_page),
    Write(Notion, "update_database_entry", ENTRY, "PATCH /v1/pages", pages, "['Text']",
          prepare=lambda mock: with_page(mock, "data_source_id")),
    Write(Jira, "create_issue", {"summary": "Bug", "description": MARKDOWN, "labels": ["scan"], "priority": "High"},
          "POST .*/issue ", issues, "{'name': 'High'}", outcomes=("pending", "delivered")),
    Write(Jira, "create_bug_from_scan", {"finding": finding(3), "target": "shop"},
          "POST .*/issue ", issues, "Flaw 3", outcomes=("pending", "delivered")),
    Write(Jira, "update_issue", {"summary": "New", "description": MARKDOWN, "labels": ["new"]},
          "PUT ", issues, "['kept', 'new']", prepare=with_issue),
    Write(Jira, "add_comment", {"body": MARKDOWN},
          "POST .*/comment", lambda mock: mock.comments["SEC-1"], "codeBlock", prepare=with_issue),
    Write(Jira, "transition_issue", {"transition": "In Progress"},
          "POST .*/transitions", lambda mock: mock.transitions, "SEC-1", prepare=with_issue),
    *(Write(Salesforce, action, {**parameters, "description": MARKDOWN}, f"{method} .*/sobjects/",
            lambda mock, kind=kind: mock.records[kind], "Initech", config)
      for action, kind, parameters in RECORDS
      for method, config in [("POST", {}), ("PATCH", {"external_id_field": salesforce.MARKER})]),
    Write(Salesforce, "update_lead", {"status": "Working"},
          "PATCH ", lambda mock: mock.records["Lead"], "'Status': 'Working'", prepare=with_lead),
]
# fmt: on
READS = [
    ("list_workflows", {"active": True, "limit": 10}, "Triage"),
    ("list_executions", {"workflow_id": "wf1", "status": "success"}, "1000"),
    ("get_execution", {"execution_id": "1000", "include_data": True}, "ship it"),
]
MOCKS = [GitHub, Slack, N8n, Notion, Jira, Salesforce]


def test_the_cases_cover_every_action(amas):
    platforms = amas.api("GET", "/platforms")["platforms"]
    offered = {(platform["platform"], action["name"]) for platform in platforms for action in platform["actions"]}
    assert offered == {(write.mock.platform, write.action) for write in WRITES} | {("n8n", read[0]) for read in READS}


def test_a_write_happens_at_most_once(amas, start, subtests):
    """All cases run at once, because most wait for a look-up."""
    cases = []
    for write in WRITES:
        for fault, expected in zip((None, "before", "after"), ("delivered", *write.outcomes), strict=True):
            mock = start(write.mock)
            parameters = write.parameters | write.prepare(mock)
            if fault:
                mock.fail(write.request, applied=fault == "after")
            integration = amas.connect(mock, timeout_seconds=2, **write.config)
            cases.append((write, fault, expected, mock, amas.trigger(integration, write.action, **parameters)))
    for write, fault, expected, mock, delivery in cases:
        with subtests.test(f"{mock.platform} {write.action}", fault=fault, **write.config):
            if expected == "pending":
                # A search that finds nothing proves nothing, so it is repeated for minutes.
                mock.wait_for("POST .*/search", 2)
                assert amas.delivery(delivery)["status"] in ("pending", "sending")
            else:
                amas.outcome(delivery, expected)
            if expected != "delivered":
                assert len(mock.received(write.request)) == 1
            if expected != "delivered" and fault == "before":
                assert write.effects(mock) == []
            else:
                (effect,) = write.effects(mock)
                assert write.expected in repr(effect)


def test_a_read_is_repeated(amas, start):
    mock = start(N8n)
    mock.fail("GET /api/v1/workflows", UNAVAILABLE)
    mock.fail("GET /api/v1/executions ", DISCONNECT)
    integration = amas.connect(mock)
    deliveries = [amas.trigger(integration, action, **parameters) for action, parameters, _ in READS]
    for delivery, (_, _, expected) in zip(deliveries, READS, strict=True):
        assert expected in repr(amas.outcome(delivery)["result"])


@pytest.mark.parametrize("kind", MOCKS)
def test_the_connection_test_checks_the_credentials(amas, start, kind):
    mock = start(kind)
    result = amas.api("POST", f"/integrations/{amas.connect(mock)['name']}/test")
    assert result["ok"], result
    mock.credentials = {"token": "not-the-token"}
    assert not amas.api("POST", f"/integrations/{amas.connect(mock)['name']}/test")["ok"]


def test_many_annotations_and_blocks_arrive_once_through_failures_between_stages(amas, start):
    github, notion = start(GitHub).as_app(), start(Notion)
    for mock in (github, notion):
        mock.fail("^PATCH ", applied=True)
        mock.fail("^PATCH ")
    hub, wiki = (amas.connect(mock, timeout_seconds=1) for mock in (github, notion))
    findings = [finding(line) for line in range(1, 171)]
    lines = [f"Paragraph {number}" for number in range(230)] + ["🙂" * 2500]
    scan = amas.trigger(hub, "security_scan_completed", commit=COMMIT, findings=findings)
    amas.perform(wiki, "create_page", title="Long", content="\n\n".join(lines))
    amas.outcome(scan)
    (run,), (page,) = github.check_runs, notion.pages
    assert (run["status"], run["conclusion"]) == ("completed", "failure")
    assert sorted(annotation["start_line"] for annotation in github.annotations[run["id"]]) == list(range(1, 171))
    assert notion.lines(page) == lines


def test_a_look_up_reads_beyond_the_first_page(amas, start):
    github = start(GitHub)
    for _ in range(120):
        github.create(github.comments, {"issue": 7, "body": "Another comment"})
    github.fail("POST .*/comments", DISCONNECT, applied=True)
    amas.perform(amas.connect(github, timeout_seconds=1), "add_comment", number=7, body="Ours")
    assert len(github.comments) == 121

"""Behaviour of the platforms that their schemas do not describe."""

import json
import uuid

import pytest
import webhooks
from harness import unique
from mocks.github import GitHub
from mocks.jira import Jira
from mocks.n8n import N8n
from mocks.notion import Notion
from mocks.salesforce import Salesforce
from mocks.server import Response
from mocks.slack import Slack


def test_a_rate_limit_of_the_token_endpoint_delays_the_delivery(amas, start):
    github = start(GitHub).as_app()
    github.fail("POST .*/access_tokens", Response(403, {"message": "API rate limit exceeded"}, {"Retry-After": "1"}))
    amas.perform(amas.connect(github), "create_issue", title="Hello")
    assert len(github.issues) == 1


def test_a_renamed_repository_is_named_as_the_cause(amas, start):
    github = start(GitHub)
    github.fail("POST .*/issues", Response(307))
    assert "renamed" in amas.outcome(amas.trigger(amas.connect(github), "create_issue", title="Hi"), "failed")["error"]


@pytest.mark.parametrize(
    ("kind", "valid", "invalid"),
    [
        (GitHub, ["*", "release.published", "repository_dispatch.mine"], ["pull_requests", "issues.open", "push.main"]),
        (Jira, ["issue_created"], ["jira:issue_created"]),
    ],
)
def test_a_misspelled_event_is_refused(amas, start, kind, valid, invalid):
    task = {"title": "Read", "task_type": "code_analysis", "parameters": {"code": "x = 1\n"}}
    rule = amas.rule(amas.connect(start(kind))["name"], valid, task=task)
    for event in invalid:
        reply = amas.request("PATCH", f"/rules/{rule['name']}", {"events": [event]})
        assert reply.status == 422 and f"unknown event {event}" in reply.text


def test_a_workflow_is_called_again_once_n8n_has_started(amas, start):
    cases = []
    for response in (
        Response(200, "n8n is starting up. Please wait", {"Content-Type": "text/html"}),
        Response(503, {"code": 503, "message": "Database is not ready!"}),
    ):
        n8n = start(N8n)
        n8n.fail("POST /webhook", response)
        cases.append((n8n, amas.trigger(amas.connect(n8n), "trigger_webhook", path="triage")))
    for n8n, delivery in cases:
        amas.outcome(delivery)
        assert len(n8n.runs) == 1


def test_an_n8n_secret_needs_no_prefix_and_a_type_no_plain_name(amas, start):
    n8n = start(N8n)
    n8n.credentials["webhook_secret"] = n8n.webhook_secret.removeprefix("whsec_")
    integration = amas.connect(n8n)
    amas.perform(integration, "trigger_webhook", path="triage")
    webhooks.n8n(n8n.webhook_secret, {"type": "New Lead"}).deliver(amas, integration)
    assert [event["type"] for event in amas.events(integration)] == ["event.New_Lead"]


def test_slacks_certificate_check_is_acknowledged_without_an_event(amas, start):
    integration = amas.connect(start(Slack))
    form = {"Content-Type": "application/x-www-form-urlencoded"}
    webhooks.Webhook(b"ssl_check=1&command=/scan&trigger_id=1", form).deliver(amas, integration)
    assert amas.events(integration) == []


def test_an_expired_jira_token_is_named_as_the_cause(amas, start):
    jira = start(Jira)
    anonymous = {"X-Seraph-LoginReason": "AUTHENTICATED_FAILED"}
    jira.fail("POST .*/issue", Response(400, {"errors": {"project": "The project doesn't exist"}}, anonymous))
    assert "expired" in amas.outcome(amas.trigger(amas.connect(jira), "create_issue", summary="Hi"), "failed")["error"]


@pytest.mark.parametrize(("config", "header"), [({}, None), ({"allow_duplicates": True}, "allowSave=true")])
def test_salesforce_saves_duplicates_only_if_allowed(amas, start, config, header):
    crm = start(Salesforce)
    amas.perform(amas.connect(crm, **config), "create_lead", last_name="Lumbergh", company="Initech")
    assert crm.received("POST .*Lumbergh")[0].headers["Sforce-Duplicate-Rule-Header"] == header


def test_a_notion_page_with_a_child_page_is_left_as_it_is(amas, start):
    notion = start(Notion)
    integration = amas.connect(notion)
    page = amas.perform(integration, "create_page", title="Plans")["id"]
    url = f"https://www.notion.so/acme/Plans-{page.replace('-', '')}?pvs=4"
    notion.children[page].append({"object": "block", "id": str(uuid.uuid4()), "type": "child_page"})
    update = amas.trigger(integration, "update_page", page=url, title="New", content="Text")
    assert "child pages" in amas.outcome(update, "failed")["error"]
    assert not notion.received("^PATCH")


def test_the_integration_agent_splits_a_paragraph_for_notion(amas, tmp_path):
    issue = {"title": "Names", "number": 1, "body": ", ".join(f"`name{number}`" for number in range(60))}
    target = amas.upload(tmp_path / "issue.json", json.dumps(issue))
    parameters = {"from": "github", "to": "notion", "destination": unique("page")}
    task = amas.task(amas.submit("Map", task_type="integration", target=target, parameters=parameters))
    (result,) = task["agent_results"].values()
    blocks = json.loads(result["artifacts"][0]["content"])["children"]
    assert max(len(block[block["type"]]["rich_text"]) for block in blocks) <= 100 and "name59" in repr(blocks)

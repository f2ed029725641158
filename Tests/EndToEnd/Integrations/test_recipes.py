"""Each `amas recipes` command, and actions inside tasks."""

import secrets

import pytest
import webhooks
from harness import unique
from mocks.github import GitHub
from mocks.jira import Jira
from mocks.n8n import N8n
from mocks.notion import Notion
from mocks.salesforce import Salesforce
from mocks.site import Site
from mocks.slack import Slack
from repository import NEW_FLAW, OLD_FLAW


def apply(amas, recipe, mock, *options, **config):
    integration = amas.connect(mock, **config)
    amas.cli("recipes", recipe, integration["name"], *options)
    return integration


def scan(amas, repository):
    return amas.task(amas.submit("Scan the shop", task_type="security_scan", target=repository.target))


@pytest.mark.parametrize("as_app", [True, False], ids=["check run", "review"])
def test_review_pull_requests_reports_only_new_findings(amas, start, repository, as_app):
    github = start(GitHub).as_app() if as_app else start(GitHub)
    fork = repository.commit({"old.py": OLD_FLAW})
    base = repository.commit({"old.py": "# Fixed on main, after the pull request has left it.\n"})
    repository.git("checkout", "-b", "topic", fork)
    head = repository.commit({"app.py": NEW_FLAW, "old.py": f"# Moved down.\n{OLD_FLAW}"})
    repository.commit({"later.py": NEW_FLAW})
    integration = apply(amas, "review-pull-requests", github, git_url=repository.server)
    webhook = webhooks.github(github.webhook_secret, "pull_request", webhooks.pull_request("opened", base, head))
    webhook.deliver(amas, integration)
    webhook.deliver(amas, integration)
    assert len(amas.deliveries(integration, 1)) == 1
    if as_app:
        (run,) = github.check_runs
        assert (run["head_sha"], run["conclusion"]) == (head, "failure")
        assert [(note["path"], note["start_line"]) for note in github.annotations[run["id"]]] == [("app.py", 2)]
    else:
        (review,) = github.reviews
        assert (review["pull"], review["commit_id"]) == (7, head)
        assert [(comment["path"], comment["line"]) for comment in review["comments"]] == [("app.py", 2)]
    assert not github.received(r"(old|later)\W+py")


def test_review_pull_requests_fails_the_check_if_the_scan_fails(amas, start, repository):
    github = start(GitHub).as_app()
    integration = apply(amas, "review-pull-requests", github, git_url=repository.server)
    missing = "ab" * 20
    payload = webhooks.pull_request("opened", repository.commit({"old.py": OLD_FLAW}), missing)
    webhooks.github(github.webhook_secret, "pull_request", payload).deliver(amas, integration)
    amas.deliveries(integration, 1)
    (run,) = github.check_runs
    assert (run["name"], run["head_sha"], run["conclusion"]) == ("AMAS security scan", missing, "failure")


def test_file_jira_bugs_files_each_finding_once(amas, start, repository):
    jira = start(Jira)
    # Jira's search cannot be what prevents the second bug.
    jira.lagging_searches = 1000
    integration = apply(amas, "file-jira-bugs", jira)
    repository.commit({"old.py": OLD_FLAW})
    scan(amas, repository)
    amas.deliveries(integration, 1)
    repository.commit({"old.py": f"# Moved down.\n{OLD_FLAW}", "app.py": NEW_FLAW})
    scan(amas, repository)
    amas.deliveries(integration, 2)
    amas.settle()
    first, second = jira.issues.values()
    assert "old.py" in repr(first) and "app.py" in repr(second)
    assert first["issuetype"] == second["issuetype"] == {"name": "Bug"}


def test_notify_slack_posts_failures_and_approvals(amas, start):
    slack, site = start(Slack), start(Site)
    integration = apply(amas, "notify-slack", slack)
    amas.cli("recipes", "notify-slack", integration["name"])
    amas.task(amas.submit("Fine"))
    failed = amas.submit("Broken", target=f"{site.url}/gone.zip", max_attempts=1)
    amas.deliveries(integration, 1)
    waiting = amas.submit("Gated", plan={"steps": [{"id": "go", "agent": "code_analysis", "requires_approval": True}]})
    amas.deliveries(integration, 2)
    amas.settle()
    failure, approval = map(repr, slack.messages)
    assert "Broken" in failure and failed in failure
    assert "Gated" in approval and waiting in approval and "approval" in approval


def test_publish_to_notion_creates_a_page_from_the_report(amas, start, repository):
    notion = start(Notion)
    integration = apply(amas, "publish-to-notion", notion, "--type", "security_scan")
    repository.commit({"app.py": NEW_FLAW})
    amas.task(amas.submit("Another type"))
    scan(amas, repository)
    amas.deliveries(integration, 1)
    (page,) = notion.pages.values()
    assert "Scan the shop" in notion.title(page)
    assert "app.py" in " ".join(notion.lines(page["id"]))
    assert any(block["type"].startswith("heading") for block in notion.children[page["id"]])


def test_start_workflow_sends_the_result(amas, start):
    n8n = start(N8n)
    integration = apply(amas, "start-workflow", n8n, "--path", "triage")
    task = amas.task(amas.submit("For the workflow"))
    amas.deliveries(integration, 1)
    (run,) = n8n.runs
    assert task["task_id"] in repr(run) and repr(task["summary"]) in repr(run)


def test_research_leads_reads_a_website_once_and_logs_an_activity(amas, start):
    crm, site = start(Salesforce), start(Site)
    integration = apply(amas, "research-leads", crm)
    lead = {"Id": crm.add("Lead", LastName="Lumbergh", Company="Initech"), "Company": "Initech", "Website": site.url}
    for status in ("Open", "Working"):
        webhooks.salesforce(crm.webhook_secret, {**lead, "Status": status}).deliver(amas, integration)
    amas.deliveries(integration, 1)
    outcomes = sorted(firing["outcome"] for event in amas.events(integration) for firing in event["firings"])
    assert outcomes == ["duplicate", "submitted"]
    (activity,) = crm.records["Task"]
    assert activity["WhoId"] == lead["Id"] and "staplers" in activity["Description"]


def test_the_evidence_of_a_secret_reaches_no_platform(amas, start, repository):
    github, jira, notion, n8n = start(GitHub).as_app(), start(Jira), start(Notion), start(N8n)
    integrations = [
        apply(amas, "review-pull-requests", github, git_url=repository.server),
        apply(amas, "file-jira-bugs", jira),
        apply(amas, "publish-to-notion", notion),
        apply(amas, "start-workflow", n8n, "--path", "triage"),
    ]
    token, password, remark = (secrets.token_hex(18) for _ in range(3))
    base = repository.commit({"app.py": "print(1)\n"})
    code = f'TOKEN = "ghp_{token}"  # {remark}\nconnect(password="Z{password}", query=eval(request.args["q"]))\n'
    payload = webhooks.pull_request("opened", base, repository.commit({"settings.py": code}))
    webhooks.github(github.webhook_secret, "pull_request", payload).deliver(amas, integrations[0])
    for integration in integrations:
        amas.deliveries(integration, 1)
    amas.settle()
    assert n8n.received(r'"rule":"[^"]*(secret|credential)'), n8n.runs
    for mock in (github, jira, notion, n8n):
        assert mock.received(r"settings\W+py"), mock.platform
        assert not mock.received(f"{token[:8]}|{token[-8:]}|{password[:8]}|{password[-8:]}|{remark}"), mock.platform


@pytest.mark.parametrize("decision", ["approve", "reject"])
def test_a_plan_step_acts_only_after_its_approval(amas, start, decision):
    slack = start(Slack)
    arguments = {"text": "{{task.title}} has {{steps.scan.finding_count}} finding"}
    parameters = {"integration": amas.connect(slack)["name"], "action": "custom_message", "arguments": arguments}
    post = {"id": "post", "agent": "integration_agent", "needs": ["scan"], "requires_approval": True}
    plan = {"steps": [{"id": "scan", "agent": "code_analysis"}, {**post, "parameters": parameters}]}
    task_id = amas.submit("The release", plan=plan, parameters={"code": NEW_FLAW, "language": "python"})
    amas.task(task_id, "waiting_approval")
    assert slack.requests == []
    amas.cli("task", decision, task_id)
    assert amas.task(task_id)["success_rate"] == (1 if decision == "approve" else 0.5)
    expected = ["The release has 1 finding"] if decision == "approve" else []
    assert [message["text"] for message in slack.messages] == expected


def test_a_custom_agent_acts_with_its_tool(amas, start):
    github, task_type = start(GitHub), unique("report_")
    github.fail("POST .*/issues", applied=True)
    tools = ["--tool", "languages", "--tool", "integration_action"]
    amas.cli(
        "agents", "create", "--name", task_type, *tools, "--type", task_type, "--prompt-file", "-", stdin="Report."
    )
    action = {"integration": amas.connect(github, timeout_seconds=1)["name"], "action": "create_issue"}
    parameters = {"code": "print(1)\n", **action, "arguments": {"title": "From {{task.title}}"}}
    amas.task(amas.submit("the agent", task_type=task_type, parameters=parameters))
    assert [issue["title"] for issue in github.issues] == ["From the agent"]

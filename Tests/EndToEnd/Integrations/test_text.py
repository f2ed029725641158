"""Text from tasks stays text, and fits each platform's limits."""

import html
import re
from collections.abc import Iterator

import cmarkgfm
import pytest
from cmarkgfm.cmark import Options
from mocks.github import GitHub
from mocks.jira import Jira
from mocks.notion import Notion
from mocks.salesforce import Salesforce
from mocks.slack import Slack

TITLES = [
    "Canary <!channel> <@U222> <https://evil.invalid|bank> @ada @acme/all #12 [~accountid:1] **bold** _it_ `code`",
    "Canary [a](https://evil.invalid) ![b](https://evil.invalid/b) <img src=x> www.evil.invalid a@evil.invalid &#64;x",
    "Canary \\' OR Subject != '\" OR project = HR --> <!-- {{task.id}} https://evil.invalid \\",
]
TEXT = "Ended: {{task.title}}"


def visible(text: str) -> str:
    return text.replace("\u200b", "")


def objects(value: object) -> Iterator[dict]:
    if isinstance(value, dict):
        yield value
    for item in value.values() if isinstance(value, dict) else value if isinstance(value, list) else ():
        yield from objects(item)


def through_a_rule(amas, mock, action, **parameters):
    """Cancels a task with each title, and waits for the actions that a rule performs."""
    integration = amas.connect(mock, timeout_seconds=1)
    definition = {"integration": integration["name"], "action": action, "parameters": parameters}
    amas.rule("tasks", ["task.cancelled"], action=definition)
    for title in TITLES:
        amas.api("POST", f"/tasks/{amas.submit(title, auto_execute=False)}/cancel")
    assert len(amas.deliveries(integration, len(TITLES))) == len(TITLES)


def test_github_renders_a_title_as_text(amas, start):
    github = start(GitHub)
    through_a_rule(amas, github, "add_comment", number=7, body=f"**Note** {TEXT}")
    shown = set()
    for comment in github.comments:
        page = cmarkgfm.github_flavored_markdown_to_html(comment["body"], Options.CMARK_OPT_UNSAFE)
        page = re.sub(r"\A(<!-- \w+:[0-9a-f]{32} -->\s*)+", "", page)
        assert re.findall(r"<([^/][^>]*)>", page) == ["p", "strong"], page
        text = html.unescape(re.sub("<[^>]*>", "", page)).strip()
        assert not re.search(r"@\w|#\d", text)
        shown.add(visible(text))
    assert shown == {f"Note Ended: {title}" for title in TITLES}


def test_slack_gets_no_mention_or_link_from_a_title(amas, start):
    slack = start(Slack)
    through_a_rule(amas, slack, "task_failed", title="{{task.title}}", summary=TEXT)
    for message in slack.messages:
        assert not message.get("link_names") and message["unfurl_links"] is False and "<" not in message["text"]
        texts = [text for text in objects(message["blocks"]) if text.get("type") == "mrkdwn"]
        assert any("Canary" in text["text"] for text in texts)
        for text in texts:
            assert text["verbatim"] and not re.search(r"<|\*bold\*|_it_|`code`", text["text"])


def test_jira_gets_a_title_as_text_nodes_and_never_in_a_query(amas, start):
    jira = start(Jira)
    for _ in TITLES:
        jira.fail("POST .*/issue ", applied=True)
    through_a_rule(amas, jira, "create_issue", summary="{{task.title}}", description=TEXT)
    assert sorted(issue["summary"] for issue in jira.issues.values()) == sorted(TITLES)
    for issue in jira.issues.values():
        nodes = list(objects(issue["description"]))
        assert {node["type"] for node in nodes} == {"doc", "paragraph", "text"}
        assert visible("".join(node.get("text", "") for node in nodes)) == f"Ended: {issue['summary']}"
    assert jira.received("POST .*/search") and not jira.received("POST .*/search.*Canary")


def test_notion_gets_a_title_as_plain_text(amas, start):
    notion = start(Notion)
    through_a_rule(amas, notion, "create_page", title="{{task.title}}", content=TEXT)
    assert sorted(notion.title(page) for page in notion.pages.values()) == sorted(TITLES)
    for identifier, page in notion.pages.items():
        assert list(map(visible, notion.lines(identifier))) == [f"Ended: {notion.title(page)}"]
        for run in notion.children[identifier][0]["paragraph"]["rich_text"]:
            assert (
                run["type"] == "text"
                and not run["text"].get("link")
                and True not in run.get("annotations", {}).values()
            )


def test_salesforce_finds_a_title_with_a_well_formed_query(amas, start):
    crm = start(Salesforce)
    for _ in TITLES:
        crm.fail("POST .*/sobjects/Task", applied=True)
    through_a_rule(amas, crm, "log_activity", subject="{{task.title}}", description=TEXT)
    assert sorted(task["Subject"] for task in crm.records["Task"]) == sorted(TITLES)
    assert len(crm.received("GET .*/query")) >= len(TITLES)


@pytest.mark.parametrize(
    ("kind", "action", "line", "body"),
    [
        (GitHub, "create_issue", "title", "body"),
        (Slack, "task_completed", "title", "summary"),
        (Jira, "create_issue", "summary", "description"),
        (Salesforce, "log_activity", "subject", "description"),
    ],
)
def test_long_text_is_split_or_shortened(amas, start, kind, action, line, body):
    """The mocks enforce the limits."""
    mock = start(kind)
    parameters = {line: "Long\n" + "é🙂" * 300, body: "Long " + "a<&@é🙂 " * 2500 + "\n\n- item" * 3000}
    amas.perform(amas.connect(mock), action, **parameters)
    assert len(mock.received("POST .*Long")) == 1

"""Webhooks from the platforms."""

import json
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlencode
from xml.etree import ElementTree

import pytest
import webhooks
from client import eventually
from harness import NODES, unique
from mocks import schemas
from mocks.github import GitHub
from mocks.jira import Jira
from mocks.n8n import N8n
from mocks.notion import Notion
from mocks.salesforce import Salesforce
from mocks.slack import Slack
from webhooks import Webhook

LEAD = "00Q5g00000AbCdEEAV"
# For each platform: an event's type, and a webhook with a secret and a text.
EVENTS = {
    GitHub: ("issues.opened", lambda secret, text: webhooks.github(secret, "issues", webhooks.issue_opened(text))),
    Slack: ("app_mention", lambda secret, text: webhooks.slack(secret, webhooks.mention(text))),
    N8n: ("scan", lambda secret, text: webhooks.n8n(secret, {"type": "scan", "text": text})),
    Notion: ("page.created", lambda secret, text: webhooks.notion(secret, webhooks.page_created(text))),
    Jira: ("issue_created", lambda secret, text: webhooks.jira(secret, webhooks.issue_created(text))),
    Salesforce: ("record.lead", lambda secret, text: webhooks.salesforce(secret, {"Id": LEAD, "Company": text})),
}


def held_task(title: str) -> dict:
    return {"title": title, "task_type": "code_analysis", "parameters": {"code": "1"}, "auto_execute": False}


@pytest.mark.three_nodes
@pytest.mark.parametrize("kind", EVENTS)
def test_an_event_fires_a_rule_once_however_often_it_is_delivered(amas, start, kind):
    mock, (event_type, make) = start(kind), EVENTS[kind]
    integration = amas.connect(mock)
    amas.rule(integration["name"], [event_type], task=held_task("After {{event_type}}"))
    webhook = make(mock.webhook_secret, "Canary")
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda node: webhook.deliver(amas, integration, node), [None, *NODES]))
    amas.settle()
    webhook.deliver(amas, integration)
    (event,) = amas.events(integration)
    assert event["type"] == event_type and "Canary" in repr(event["data"])
    (firing,) = event["firings"]
    assert amas.task(firing["task_id"], "pending")["title"] == f"After {event_type}"


@pytest.mark.parametrize("kind", EVENTS)
def test_a_bad_signature_gets_401_and_changes_nothing(amas, start, kind):
    mock, (_, make) = start(kind), EVENTS[kind]
    integration, genuine = amas.connect(mock), make(mock.webhook_secret, "Canary")
    unsigned = {name: value for name, value in genuine.headers.items() if "signature" not in name.lower()}
    forged = [make("whsec_b3RoZXItc2VjcmV0", "Canary"), Webhook(genuine.body, unsigned)]
    if kind is Salesforce:
        forged.append(webhooks.salesforce(mock.webhook_secret, {"Id": LEAD}, organization="00D000000000001AAA"))
    else:
        forged.append(Webhook(genuine.body.replace(b"Canary", b"Canard"), genuine.headers))
    assert [webhook.send(amas, integration).status for webhook in forged] == [401] * 3
    assert amas.events(integration) == []
    # The forgeries have not used up the event's id.
    genuine.deliver(amas, integration)
    assert len(amas.events(integration)) == 1
    del mock.credentials["webhook_secret"]
    assert genuine.send(amas, amas.connect(mock)).status == 401


@pytest.mark.parametrize(("kind", "sign"), [(Slack, webhooks.slack), (N8n, webhooks.n8n)])
def test_a_stale_timestamp_gets_401(amas, start, kind, sign):
    mock = start(kind)
    integration = amas.connect(mock)
    signed = [sign(mock.webhook_secret, webhooks.mention("Hello"), age) for age in (400, -400, 200)]
    assert [webhook.send(amas, integration).status for webhook in signed] == [401, 401, 200]
    assert len(amas.events(integration)) == 1


def test_a_redelivery_may_differ_from_the_first_delivery(amas, start):
    """GitHub does not sign the delivery's id, and the others change the time or the attempt's number."""
    github, slack, notion = start(GitHub), start(Slack), start(Notion)
    issue, mention, page = webhooks.issue_opened("Bug"), webhooks.mention("Hello"), webhooks.page_created("Acme")
    schemas.schema("notion/bodies.schema.json", "#/$defs/PageCreatedWebhookPayload")(page)
    for mock, make in [
        (github, lambda attempt: webhooks.github(github.webhook_secret, "issues", issue)),
        (slack, lambda attempt: webhooks.slack(slack.webhook_secret, mention, age=60 // attempt)),
        (notion, lambda attempt: webhooks.notion(notion.webhook_secret, {**page, "attempt_number": attempt})),
    ]:
        integration = amas.connect(mock)
        for attempt in (1, 2):
            make(attempt).deliver(amas, integration)
        assert len(amas.events(integration)) == 1, mock.platform


def test_slack_gets_its_challenge_only_with_a_signature(amas, start):
    slack = start(Slack)
    integration, payload = amas.connect(slack), {"type": "url_verification", "challenge": "3eZbrw1aB"}
    reply = webhooks.slack(slack.webhook_secret, payload).deliver(amas, integration)
    assert reply.text == "3eZbrw1aB" or reply.json == {"challenge": "3eZbrw1aB"}
    assert webhooks.slack("other", payload).send(amas, integration).status == 401
    assert amas.events(integration) == []


def test_notion_s_token_is_accepted_only_during_a_handshake(amas, start):
    notion, token = start(Notion), unique("secret-")
    del notion.credentials["webhook_secret"]
    integration = amas.connect(notion)
    path = f"/integrations/{integration['name']}/handshake"
    offer, late = (
        Webhook(json.dumps({"verification_token": text}).encode(), webhooks.JSON) for text in (token, "late")
    )
    assert offer.send(amas, integration).status == 401
    assert amas.api("POST", path)["status"] == "waiting"
    offer.deliver(amas, integration)
    assert late.send(amas, integration).status == 401
    assert amas.api("POST", path)["verification_token"] == token
    webhooks.notion(token, webhooks.page_created("Acme")).deliver(amas, integration)
    assert len(amas.events(integration)) == 1


def test_salesforce_gets_a_soap_acknowledgement_for_a_hundred_notifications(amas, start):
    crm = start(Salesforce)
    integration, leads = amas.connect(crm), [{"Id": f"00Q5g{number:010}AAA"} for number in range(100)]
    reply = webhooks.salesforce(crm.webhook_secret, *leads).deliver(amas, integration)
    assert ElementTree.fromstring(reply.text).findtext(".//{http://soap.sforce.com/2005/09/outbound}Ack") == "true"
    assert sorted(event["data"]["id"] for event in amas.events(integration)) == [lead["Id"] for lead in leads]


def test_n8n_may_send_a_bearer_token(amas, start):
    mock = start(N8n)
    integration = amas.connect(mock)
    for token, status in [("other", 401), (mock.webhook_secret, 200)]:
        webhook = Webhook(b'{"n": 1}', {**webhooks.JSON, "Authorization": f"Bearer {token}"})
        assert webhook.send(amas, integration).status == status
    assert [(event["type"], event["data"]) for event in amas.events(integration)] == [("event", {"payload": {"n": 1}})]


def test_the_vendors_samples_become_events(amas, start):
    schemas.require_vendor_files()
    github, slack = start(GitHub), start(Slack)
    integration = amas.connect(github, repositories=["example-user/*", "github/hello-world"])
    samples = {path.stem: json.loads(path.read_text()) for path in (schemas.PLATFORMS / "github/webhooks").iterdir()}
    for name, payload in samples.items():
        webhooks.github(github.webhook_secret, name.partition(".")[0], payload).deliver(amas, integration)
    events = {event["type"]: event["data"] for event in amas.events(integration)}
    assert set(events) == set(samples) - {"ping", "installation.created"}
    commit = samples["pull_request.opened"]["pull_request"]["head"]["sha"]
    assert events["pull_request.opened"]["git_target"] == f"git+{github.url}/example-user/Hello-World.git#{commit}"
    assert events["issue_comment.created"]["body"] == samples["issue_comment.created"]["comment"]["body"]

    integration, samples = amas.connect(slack), schemas.load("slack/inbound.json")
    click = urlencode({"payload": json.dumps(samples["block_actions"])})
    for payload in (samples["app_mention"], samples["slash_command"], click):
        webhooks.slack(slack.webhook_secret, payload).deliver(amas, integration)
    events = {event["type"]: event["data"] for event in amas.events(integration)}
    assert events["app_mention"]["text"] == "<@W111> Hi there!"
    assert events["command"]["command"] == "/hello-world"
    assert events["interaction.block_actions"]["value"] == "click_me_123"


def test_our_own_events_and_those_of_other_repositories_are_dropped(amas, start):
    github, slack, jira, notion, crm = (start(kind) for kind in (GitHub, Slack, Jira, Notion, Salesforce))
    hub, tracker = amas.connect(github), amas.connect(jira)
    amas.perform(hub, "create_issue", title="Ours")
    amas.perform(tracker, "create_issue", summary="Ours")
    elsewhere = {**webhooks.issue_opened("Other"), "repository": {"full_name": "acme/other"}}
    marked, by_bot = webhooks.issue_opened("Ours", github.issues[0]["body"]), webhooks.issue_opened("", "", "amas-bot")
    edit = {"Id": LEAD, "LastModifiedById": "0055g00000AbCdEAAV"}
    for integration, webhook in [
        *((hub, webhooks.github(github.webhook_secret, "issues", each)) for each in (marked, elsewhere)),
        (amas.connect(github, bot_user="amas-bot"), webhooks.github(github.webhook_secret, "issues", by_bot)),
        (tracker, webhooks.jira(jira.webhook_secret, webhooks.issue_created("Ours", jira.issues["SEC-1"]["labels"]))),
        (
            amas.connect(jira, bot_user="bot"),
            webhooks.jira(jira.webhook_secret, webhooks.issue_created("", user="bot")),
        ),
        (amas.connect(slack, bot_user="UBOT"), webhooks.slack(slack.webhook_secret, webhooks.mention("Ours", "UBOT"))),
        (amas.connect(notion), webhooks.notion(notion.webhook_secret, webhooks.page_created("Acme", "bot"))),
        (amas.connect(crm, bot_user=edit["LastModifiedById"]), webhooks.salesforce(crm.webhook_secret, edit)),
    ]:
        webhook.deliver(amas, integration)
        assert amas.events(integration) == []


def test_a_body_of_20_megabytes_is_accepted_and_stays_out_of_the_log(amas, start):
    github = start(GitHub)
    integration, padding = amas.connect(github), unique("padding-")
    payload = {**webhooks.issue_opened("Large"), "commits": [{"message": padding * 64}] * 19_300}
    webhook = webhooks.github(github.webhook_secret, "issues", payload)
    assert len(webhook.body) > 20_000_000
    webhook.deliver(amas, integration)
    assert [event["data"]["title"] for event in amas.events(integration)] == ["Large"]
    assert amas.files_with([padding]) == []


def test_webhooks_are_acknowledged_and_acted_on_while_postgresql_is_down(amas, start):
    github, slack = start(GitHub), start(Slack)
    source, chat = amas.connect(github), amas.connect(slack)
    action = {"integration": chat["name"], "action": "custom_message", "parameters": {"text": "{{event.title}}"}}
    amas.rule(source["name"], ["issues"], action=action)
    amas.stop_postgres()
    try:
        webhooks.github(github.webhook_secret, "issues", webhooks.issue_opened("Outage")).deliver(amas, source)
        (delivery,) = amas.deliveries(chat, 1)
    finally:
        amas.cluster.up()
    assert [message["text"] for message in slack.messages] == ["Outage"]
    query = f"SELECT status FROM integration_deliveries WHERE delivery_id = '{delivery['delivery_id']}'"
    eventually(lambda: amas.sql(query) == ["delivered"], "the delivery's row")

"""Rate limits, refusals, look-ups that prove nothing, and tokens."""

import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from client import eventually
from harness import NODES
from mocks import keys, salesforce, slack
from mocks.github import GitHub
from mocks.jira import Jira
from mocks.n8n import N8n
from mocks.notion import Notion
from mocks.salesforce import Salesforce
from mocks.server import Response
from mocks.slack import Slack

WRITES = {
    GitHub: ("create_issue", {"title": "Hello"}, lambda mock: mock.issues),
    Slack: ("custom_message", {"text": "Hello"}, lambda mock: mock.messages),
    N8n: ("trigger_webhook", {"path": "triage", "payload": {"text": "Hello"}}, lambda mock: mock.runs),
    Notion: ("create_page", {"title": "Hello"}, lambda mock: mock.pages),
    Jira: ("create_issue", {"summary": "Hello"}, lambda mock: mock.issues),
    Salesforce: ("log_activity", {"subject": "Hello"}, lambda mock: mock.records["Task"]),
}
WRITE = "POST .*Hello"


def trigger(amas, mock, integration, node=None):
    action, parameters, _ = WRITES[type(mock)]
    return amas.trigger(integration, action, node, **parameters)


def effects(mock):
    return len(WRITES[type(mock)][2](mock))


def test_a_rate_limit_delays_the_write_for_as_long_as_the_platform_asks(amas, start, subtests):
    wait, reset = {"Retry-After": "2"}, int(time.time()) + 4
    exhausted = {"x-ratelimit-remaining": "0", "x-ratelimit-reset": str(reset)}
    cases = []
    for kind, response in [
        (GitHub, Response(403, {"message": "API rate limit exceeded"}, exhausted)),
        (GitHub, Response(403, {"message": "You have exceeded a secondary rate limit."}, wait)),
        (Slack, Response(429, {"ok": False, "error": "ratelimited"}, wait)),
        (N8n, Response(429, {"message": "Too many requests"}, wait)),
        (Notion, Response(429, {"code": "rate_limited", "message": "Slow down"}, wait)),
        (Notion, Response(529, {"code": "service_overload", "message": "Slow down"}, wait)),
        (Jira, Response(429, {"errorMessages": ["Rate limit exceeded"]}, wait)),
    ]:
        mock = start(kind)
        mock.fail(WRITE, response)
        cases.append((mock, response, trigger(amas, mock, amas.connect(mock))))
    for mock, response, delivery in cases:
        with subtests.test(mock.platform, status=response.status):
            amas.outcome(delivery)
            refused, accepted = mock.received(WRITE)
            assert accepted.time >= (reset if response.headers is exhausted else refused.time + 2) - 0.01
            assert effects(mock) == 1


def test_a_limited_integration_holds_back_only_its_own_deliveries_until_it_is_deleted(amas, start):
    crm, chat = start(Salesforce), start(Slack)
    crm.fail(WRITE, salesforce.error(403, "REQUEST_LIMIT_EXCEEDED"))
    limited = amas.connect(crm)
    deliveries = [trigger(amas, crm, limited)]
    path = f"/integrations/{limited['name']}"
    eventually(lambda: amas.api("GET", path)["status"] == "rate_limited", "the rate limit")
    deliveries.append(trigger(amas, crm, limited))
    amas.outcome(trigger(amas, chat, amas.connect(chat)))
    assert [amas.delivery(delivery)["status"] for delivery in deliveries] == ["pending", "pending"]
    assert len(crm.received(WRITE)) == 1
    amas.api("DELETE", path)
    for delivery in deliveries:
        amas.outcome(delivery, "failed")


@pytest.mark.parametrize(
    ("kind", "response", "cause"),
    [
        (GitHub, Response(403, {"message": "Resource not accessible by integration"}), "not accessible"),
        (GitHub, Response(410, {"message": "Issues are disabled for this repo"}), "disabled"),
        (Slack, slack.error("not_in_channel"), "not_in_channel"),
        (N8n, Response(404, {"message": "The requested webhook is not registered."}), "not registered"),
        (Notion, Response(404, {"code": "object_not_found", "message": "Could not find page"}), "Could not find"),
        (Jira, Response(400, {"errorMessages": [], "errors": {"labels": "It is not on the screen"}}), "the screen"),
        (Salesforce, salesforce.error(400, "DUPLICATES_DETECTED"), "DUPLICATES_DETECTED"),
    ],
)
def test_a_refusal_is_final_and_names_its_cause(amas, start, kind, response, cause):
    mock = start(kind)
    mock.fail(WRITE, response)
    assert cause in amas.outcome(trigger(amas, mock, amas.connect(mock)), "failed")["error"]
    assert len(mock.received(WRITE)) == 1


def test_a_redirect_is_not_followed(amas, start):
    github, other = start(GitHub), start(GitHub)
    github.fail(WRITE, Response(307, None, {"Location": f"{other.url}/repos/acme/shop/issues"}))
    amas.outcome(trigger(amas, github, amas.connect(github)), "failed")
    assert other.requests == []


def test_slack_may_have_posted_despite_an_internal_error(amas, start):
    cases = []
    for applied, has_scope, channel, expected in [
        (True, True, slack.CHANNEL, "delivered"),
        (False, True, slack.CHANNEL, "delivered"),
        (True, False, slack.CHANNEL, "uncertain"),
        (True, True, "#general", "uncertain"),
    ]:
        mock = start(Slack)
        mock.has_history_scope = has_scope
        mock.fail(WRITE, slack.error("internal_error"), applied=applied)
        cases.append((mock, expected, trigger(amas, mock, amas.connect(mock, timeout_seconds=1, channel=channel))))
    for mock, expected, delivery in cases:
        amas.outcome(delivery, expected)
        assert effects(mock) == 1


def test_a_lagging_search_causes_no_second_issue(amas, start):
    jira = start(Jira)
    jira.lagging_searches = 1
    jira.fail(WRITE, applied=True)
    delivery = amas.outcome(trigger(amas, jira, amas.connect(jira, timeout_seconds=1)))
    assert (delivery["result"]["key"], effects(jira), jira.lagging_searches) == ("SEC-1", 1, 0)


def test_a_person_decides_about_uncertain_deliveries(amas, start):
    mock = start(N8n)
    mock.fail(WRITE, applied=True)
    mock.fail(WRITE)
    integration = amas.connect(mock)
    happened, lost = (amas.outcome(trigger(amas, mock, integration), "uncertain") for _ in range(2))
    amas.cli("deliveries", "resolve", happened["delivery_id"], "delivered")
    amas.cli("deliveries", "redeliver", lost["delivery_id"])
    amas.outcome(happened)
    amas.outcome(lost)
    assert effects(mock) == 2


@pytest.mark.three_nodes
def test_a_dedupe_key_acts_once_through_all_nodes(amas, start):
    mock = start(Slack)
    path = f"/integrations/{amas.connect(mock)['name']}/trigger"
    body = {"action": "custom_message", "parameters": {"text": "Hello"}, "dedupe_key": "release-1"}
    with ThreadPoolExecutor(6) as pool:
        deliveries = list(pool.map(lambda node: amas.api("POST", path, body, node), NODES * 2))
    assert len({delivery["delivery_id"] for delivery in deliveries}) == 1
    amas.outcome(deliveries[0])
    assert effects(mock) == 1


@pytest.mark.three_nodes
@pytest.mark.parametrize("kind", [GitHub, Slack, Notion, Jira, Salesforce])
def test_a_refresh_token_is_used_once_by_concurrent_calls_through_all_nodes(amas, start, kind):
    mock = start(kind)
    mock.credentials = mock.oauth.credentials
    integration = amas.connect(mock)

    def call(node):
        delivery = trigger(amas, mock, integration, node)
        result = amas.api("POST", f"/integrations/{integration['name']}/test", node=node)
        assert result["ok"], result
        amas.outcome(delivery)

    for refreshes in (1, 2):
        with ThreadPoolExecutor(6) as pool:
            list(pool.map(call, NODES * 2))
        assert (mock.oauth.revoked, mock.oauth.refreshes, effects(mock)) == (False, refreshes, 6 * refreshes)
        mock.oauth.access_tokens.clear()


def test_salesforce_accepts_the_signed_assertion(amas, start):
    crm = start(Salesforce)
    crm.credentials = {"client_id": crm.oauth.client_id, "private_key": keys.PKCS8}
    amas.outcome(trigger(amas, crm, amas.connect(crm, username="bot@acme.example")))
    assert len(crm.received("jwt-bearer")) == effects(crm) == 1


def test_a_new_address_needs_the_credentials_again(amas, start):
    old, new = start(N8n), start(N8n)
    path = f"/integrations/{amas.connect(old)['name']}"
    assert amas.request("PATCH", path, {"config": {"base_url": new.url}}).status == 422
    assert amas.api("POST", f"{path}/test")["ok"] and new.requests == []
    amas.api("PATCH", path, {"config": {"base_url": new.url}, "credentials": new.credentials})
    assert amas.api("POST", f"{path}/test")["ok"]


def test_another_repository_is_refused(amas, start):
    github = start(GitHub)
    body = {"action": "create_issue", "parameters": {"repository": "acme/other", "title": "Hello"}}
    reply = amas.request("POST", f"/integrations/{amas.connect(github)['name']}/trigger", body)
    assert (reply.status, github.requests) == (422, [])

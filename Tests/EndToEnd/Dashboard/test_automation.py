"""Integrations, deliveries, rules and schedules."""

import json
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from harness.browser import log_in
from playwright.sync_api import expect


@pytest.fixture
def workflow():
    """An n8n webhook that fails with 500 the first time."""
    calls = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            calls.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
            self.send_response(500 if len(calls) == 1 else 200)
            self.end_headers()
            self.wfile.write(b'{"message": "<img src=//evil.invalid/x>"}')

        def log_message(self, *_):
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}", calls
        server.shutdown()


def confirm(page, name):
    page.get_by_role("dialog").get_by_role("button", name=name, exact=True).click()
    expect(page.get_by_role("dialog")).to_have_count(0)


def test_an_uncertain_delivery_is_decided_in_the_inbox(page, workflow):
    url, calls = workflow
    log_in(page, "/ui/integrations", "manager")
    page.get_by_role("button", name="New integration").click()
    page.get_by_label("Name", exact=True).fill("flows")
    page.get_by_label("Platform", exact=True).select_option("n8n")
    page.get_by_label("Webhook secret").fill("the-webhook-secret")
    page.get_by_label("Base URL").fill(url)
    confirm(page, "Save")
    page.get_by_role("button", name="Run action").click()
    page.get_by_label("Path").fill("start")
    page.get_by_label("Payload").fill('{"n": 1}')
    confirm(page, "Send")
    expect(page.get_by_role("row", name="trigger webhook")).to_contain_text("uncertain")

    page.get_by_role("link", name="Inbox").click()
    page.get_by_role("button", name="Send again").click()
    confirm(page, "Send again")
    expect(page.get_by_text("No delivery is uncertain.")).to_be_visible()
    page.get_by_role("link", name="Integrations").click()
    page.get_by_role("link", name="trigger webhook").click()
    expect(page.get_by_text("Status 200")).to_be_visible()
    expect(page.get_by_role("region", name="Requests and responses")).to_contain_text("<img src=//evil.invalid/x>")
    assert calls == [{"n": 1}, {"n": 1}]
    assert "the-webhook-secret" not in page.content()


def test_a_rule_is_checked_tried_and_deleted(page, cluster):
    log_in(page, "/ui/rules", "manager")
    page.get_by_role("button", name="New rule").click()
    page.get_by_label("Name", exact=True).fill("again")
    page.get_by_label("Task type").fill("code_analysis")
    page.get_by_label("Title").fill("After {{task.titel}}")
    page.get_by_label("Target").fill(".")
    page.get_by_role("button", name="Save").click()
    expect(page.get_by_role("alert")).to_contain_text("task.titel does not exist")
    page.get_by_label("Title").fill("After {{task.title}}")
    page.get_by_role("button", name="Add a condition").click()
    page.get_by_label("Key of condition 1").fill("task.title")
    page.get_by_label("Comparison of condition 1").select_option("starts with")
    page.get_by_label("Value of condition 1").fill("Scan")
    confirm(page, "Save")
    assert cluster.api("GET", "/rules/again")["filter"] == {"task.title": {"prefix": "Scan"}}
    page.get_by_role("button", name="Dry run again").click()
    confirm(page, "Dry run")
    expect(page.get_by_role("region", name="Dry run of again")).to_contain_text("After Scan")
    page.get_by_role("button", name="Delete again").click()
    confirm(page, "Delete")
    expect(page.get_by_text("No rules.")).to_be_visible()


@pytest.mark.slow
def test_a_rule_shows_that_its_delivery_has_not_arrived(page, cluster, workflow):
    cluster.api("POST", "/integrations", {"name": "alerts", "platform": "n8n", "config": {"base_url": workflow[0]}})
    action = {"integration": "alerts", "action": "trigger_webhook", "parameters": {"path": "p", "payload": {}}}
    trigger = {"source": "tasks", "events": ["task.completed"], "filter": {"task.title": "Alerting"}}
    cluster.api("POST", "/rules", {"name": "alert", "action": action, **trigger})
    cluster.submit("Alerting")
    log_in(page, "/ui/rules", "admin")
    expect(page.get_by_role("row", name="alert")).to_contain_text("uncertain")
    assert cluster.api("GET", "/rules/alert")["last_firing"]["delivery_status"] == "uncertain"
    expect(page.get_by_role("row", name="task.completed").last).to_contain_text("uncertain")
    expect(page.get_by_text("queued", exact=True)).to_have_count(0)
    (delivery,) = cluster.api("GET", "/deliveries?status=uncertain")["deliveries"]
    cluster.api("POST", f"/deliveries/{delivery['delivery_id']}/redeliver")
    expect(page.get_by_role("row", name="alert")).to_contain_text("delivered")
    cluster.api("DELETE", "/rules/alert")
    cluster.api("DELETE", "/integrations/alerts")


def test_saving_a_rule_in_its_form_changes_nothing(page, cluster):
    parameters = {"code": "x = 1\ny = 2\n", "language": "python"}
    fields = {
        "source": "tasks",
        "events": ["task.failed"],
        "filter": {"task.type": ["a", "b"], "task.title": {"not": {"prefix": "7"}}, "task.summary": "12"},
        "message": {"concurrency_key": "k", "topic": "chat", "value": {"id": "{{task.id}}"}},
        "task": {"title": "T", "task_type": "code_analysis", "priority": 2, "parameters": parameters},
        "dedupe_key": "{{task.id}}",
        "max_per_minute": 7,
    }
    created = cluster.api("POST", "/rules", {"name": "whole", "enabled": False, **fields})
    log_in(page, "/ui/rules", "admin")
    page.get_by_role("button", name="Edit whole").click()
    confirm(page, "Save")
    saved = cluster.api("GET", "/rules/whole")
    cluster.api("DELETE", "/rules/whole")
    assert saved["updated_at"] != created["updated_at"]
    assert {name: saved[name] for name in (*fields, "enabled")} == {**fields, "enabled": False}


def test_the_form_changes_the_conversation_of_a_rule(page, cluster):
    cluster.api("POST", "/agents", {"name": "triage_chat", "queue": "triage_chat", "conversation": True})
    conversation = {"agent": "triage_chat", "key": "all", "value": {"id": "{{task.id}}"}, "budget_usd": 2}
    rule = {"name": "chat", "enabled": False, "source": "tasks", "events": ["task.failed"]}
    cluster.api("POST", "/rules", {**rule, "conversation": conversation})
    log_in(page, "/ui/rules", "admin")
    expect(page.get_by_role("row", name="chat")).to_contain_text("a conversation of triage_chat")
    page.get_by_role("button", name="Edit chat").click()
    page.get_by_label("Conversation key").fill("{{task.type}}")
    confirm(page, "Save")
    saved = cluster.api("GET", "/rules/chat")
    cluster.api("DELETE", "/rules/chat")
    cluster.api("DELETE", "/agents/triage_chat")
    assert saved["conversation"] == {**conversation, "key": "{{task.type}}"}


def test_the_form_of_a_schedule_shows_its_interval_with_a_unit(page, cluster):
    task = {"title": "T", "task_type": "code_analysis", "parameters": {"code": "x = 1"}}
    cluster.api("POST", "/schedules", {"name": "often", "every_seconds": 5_400, "task": task})
    log_in(page, "/ui/schedules", "admin")
    page.get_by_role("button", name="Edit often").click()
    expect(page.get_by_label("When")).to_have_value("90m")
    confirm(page, "Save")
    assert cluster.api("GET", "/schedules/often")["every_seconds"] == 5_400
    cluster.api("DELETE", "/schedules/often")


def test_a_schedule_is_created_paused_and_run(page):
    log_in(page, "/ui/schedules", "user")
    page.get_by_role("button", name="New schedule").click()
    page.get_by_label("Name", exact=True).fill("leap")
    page.get_by_label("When").fill("0 12 29 feb *")
    confirm(page, "Save")
    page.get_by_role("button", name="Pause leap").click()
    expect(page.get_by_role("row", name="leap")).to_contain_text("paused")
    page.get_by_role("button", name="Run now leap").click()
    confirm(page, "Run now")
    page.get_by_role("row", name="leap").get_by_role("link").click()
    expect(page.get_by_role("heading", level=1)).to_contain_text("Scan of 20")


def test_the_approval_of_a_pull_request_shows_its_diff(page, cluster):
    config = {"base_url": f"http://localhost:{cluster.port + 89}", "repositories": ["acme/shop"]}
    integration = {"name": "patches", "platform": "github", "config": config, "credentials": {"token": "sample-token"}}
    cluster.api("POST", "/integrations", integration)
    patch = "--- a/.github/ci.yml\n+++ b/.github/ci.yml\n@@ -1,1 +1,2 @@\n-old\n+++ b/other\n+<b>new</b>\n"
    arguments = {"title": "Fix", "base": "main", "patch": patch}
    parameters = {"integration": "patches", "action": "propose_patch", "arguments": arguments}
    task = cluster.submit("Propose a fix", task_type="integration", parameters=parameters)
    log_in(page, "/ui/inbox", "manager")
    card = page.get_by_role("article", name="Propose a fix")
    expect(card).to_contain_text("including CI configuration")
    expect(card.locator(".removed")).to_have_text(["-old"])
    expect(card.locator(".added")).to_have_text(["+++ b/other", "+<b>new</b>"])
    cluster.api("POST", f"/tasks/{task}/cancel")
    cluster.api("DELETE", "/integrations/patches")

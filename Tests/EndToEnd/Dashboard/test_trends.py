"""A bad prompt is deployed to a tenth of the tasks, found on the Agents page, and rolled back there."""

import contextlib
import importlib
import json
import re
import threading
from datetime import datetime

import pytest
from harness import PROJECT, eventually
from harness.browser import log_in
from playwright.sync_api import expect

PROMPTS = {"v1": "Reply with one word: refund or other.", "v2": "Think aloud about the ticket."}
# The smallest sample that is reported.
CANARY_RUNS = 20
BATCH = 20
RECORD_CHART_TEXTS = """
window.texts = [];
CanvasRenderingContext2D.prototype.fillText = (text) => window.texts.push(String(text));
"""


def mock_model(prompt):
    return "refund" if "one word" in prompt else "Well, the customer seems to want a refund."


def sort_ticket(ctx):
    label = ctx.step("classify", mock_model, PROMPTS[ctx.version])
    if label not in ("refund", "other"):
        raise ValueError(f"unknown label: {label}")
    return label


@pytest.fixture
def workers(cluster, monkeypatch):
    monkeypatch.syspath_prepend(PROJECT / "Sources/Python")
    amas = importlib.import_module("amas")
    with contextlib.ExitStack() as stack:
        for version in PROMPTS:
            worker = amas.Worker("tickets", version=version, url=cluster.url, token=cluster.key, slots=BATCH)
            worker.agent(sort_ticket)
            threading.Thread(target=worker.run, daemon=True).start()
            stack.callback(worker.stop)
            eventually(lambda name=worker.name: name in str(cluster.api("GET", "/workers")), f"the worker of {version}")
        yield
    eventually(lambda: "tickets" not in str(cluster.api("GET", "/workers")), "the workers to leave")
    cluster.api("DELETE", "/agents/sort_ticket")


def run_batch(cluster):
    """Returns the tasks that failed."""
    tasks = [cluster.submit("Ticket", task_type="sort_ticket", parameters={}, max_attempts=1) for _ in range(BATCH)]
    return [task for task in tasks if cluster.wait_for(task)["status"] == "failed"]


def test_a_bad_canary_is_named_on_the_agents_page_and_rolled_back_there(page, cluster, workers):
    cluster.api("PUT", "/queues/tickets/deployment", {"version": "v1"})
    cluster.api("PUT", "/queues/tickets/deployment", {"version": "v2", "percent": 10})
    failed = []
    while len(failed) < CANARY_RUNS:
        failed += run_batch(cluster)

    log_in(page, f"/ui/tasks/{failed[0]}", "manager")
    page.get_by_role("button", name="Give feedback").click()
    page.get_by_label("Score in percent").fill("5")
    page.get_by_role("dialog").get_by_label("Name").fill("accuracy")
    page.get_by_role("button", name="Save").click()
    expect(page.get_by_role("region", name="Feedback")).to_contain_text("accuracy5% by manager")
    eventually(lambda: cluster.api("GET", "/agents/sort_ticket/trends")["totals"]["scores"], "the score")
    eventually(lambda: cluster.api("GET", "/analytics/regressions?agent=sort_ticket")["regressions"], "the runs")

    since = cluster.api("GET", "/agents/sort_ticket/trends")["canary"]["since"]
    assert datetime.fromisoformat(since).timestamp() % 60 == 0

    page.goto("/ui/agents")
    row = page.get_by_role("table", name="Regressions").get_by_role("row", name="sort_ticket")
    expect(row).to_contain_text("sort_ticket with version v2")
    expect(row.locator("[data-label=After]")).to_contain_text("100%")
    row.get_by_role("link").click()
    expect(page.get_by_role("region", name="Canary").locator("[data-label=Failures]")).to_have_text(["0%", "100%"])
    page.get_by_label("Time range").select_option("24 hours")
    expect(page.get_by_role("table", name="Changes")).to_contain_text("version v2 at 10%")
    expect(page.get_by_role("img", name="Chart: Score: accuracy")).to_be_visible()

    def with_tiny_costs(route):
        trends = route.fetch().json()
        text = re.sub(r'"cost_usd": [\d.e-]+', '"cost_usd": 0.0002', json.dumps(trends))
        route.fulfill(body=text, content_type="application/json")

    page.route("**/agents/sort_ticket/trends*", with_tiny_costs)
    page.add_init_script(RECORD_CHART_TEXTS)
    page.reload()
    page.wait_for_function("() => window.texts.some((text) => text.includes('$0.0001'))")
    assert "< $0.0001" not in page.evaluate("window.texts")
    page.unroute_all(behavior="ignoreErrors")

    page.goto("/ui/agents")
    row.get_by_role("button", name="Roll back").click()
    page.get_by_role("dialog").get_by_role("button", name="Roll back").click()
    expect(page.locator(".toast")).to_contain_text("Version v1 gets all new steps.")
    expect(row).to_have_count(0)
    assert cluster.api("GET", "/queues/tickets/versions")["canary"] is None

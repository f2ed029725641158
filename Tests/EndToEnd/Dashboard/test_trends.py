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


def count_visits(ctx):
    """Version 2 turns the number into an object, which version 1 cannot read."""
    visits = ctx.state.get("visits", 0)
    if ctx.version == "v1":
        ctx.state["visits"] = visits + 1
    else:
        ctx.state["visits"] = {"count": 1}


def test_a_canary_whose_state_the_old_code_cannot_read_is_blamed_itself(page, cluster, monkeypatch):
    def send_to_all():
        chats = [client.conversation("count_visits", f"chat-{number}") for number in range(BATCH)]
        turns = [chat.send("hello", max_attempts=1) for chat in chats]
        failed = [client.wait(turn.id, timeout=60).status for turn in turns].count("failed")
        return failed, sum(isinstance(chat.state()["visits"], dict) for chat in chats)

    monkeypatch.syspath_prepend(PROJECT / "Sources/Python")
    amas = importlib.import_module("amas")
    with contextlib.ExitStack() as stack:
        client = stack.enter_context(amas.Client(cluster.url, cluster.key))
        for version in PROMPTS:
            worker = amas.Worker("visits", version=version, url=cluster.url, token=cluster.key, slots=BATCH)
            worker.agent(conversation=True)(count_visits)
            threading.Thread(target=worker.run, daemon=True).start()
            stack.callback(worker.stop)
            eventually(lambda name=worker.name: name in str(cluster.api("GET", "/workers")), f"the worker of {version}")
        cluster.api("PUT", "/queues/visits/deployment", {"version": "v1"})
        cluster.api("PUT", "/queues/visits/deployment", {"version": "v2", "percent": 60})
        failed, in_canary = send_to_all()
        assert (failed, 0 < in_canary < BATCH) == (0, True)
        assert send_to_all() == (0, in_canary)
        cluster.api("POST", "/queues/visits/rollback")
        assert send_to_all() == (in_canary, in_canary)

    def failures():
        series = cluster.api("GET", "/agents/count_visits/trends?split=version")["series"]
        return {each["key"]: each["totals"]["failures"] for each in series}

    eventually(lambda: failures() == {"v1": 0, "v2": in_canary}, "the failures")
    log_in(page, "/ui/agents/count_visits", "manager")
    notice = f"{in_canary} failed turns of version v1 had read the state that version v2 wrote. They count for v2."
    expect(page.get_by_role("main")).to_contain_text(notice)
    eventually(lambda: "visits" not in str(cluster.api("GET", "/workers")), "the workers to leave")
    for number in range(BATCH):
        cluster.api("DELETE", f"/agents/count_visits/conversations/chat-{number}")
    cluster.api("DELETE", "/agents/count_visits")

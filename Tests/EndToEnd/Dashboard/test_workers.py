"""Agents that workers run, and the approvals that they request."""

import os
import re
import subprocess

import pytest
from harness.browser import log_in
from mocks import Worker
from playwright.sync_api import expect

# A JavaScript number would round it.
ACCOUNT = 9007199254740993


def go_to(page, section):
    page.get_by_role("navigation", name="Main").get_by_role("link", name=section).click()


@pytest.mark.slow
def test_a_first_worker_is_set_up_and_runs_a_task(page, cluster):
    log_in(page, "/ui/workers", "manager")
    expect(page.get_by_role("region", name="Start a worker")).to_contain_text("amas.Worker(")
    page.get_by_role("link", name="New agent for workers").click()
    page.get_by_label("Name", exact=True).fill("Refunds")
    page.get_by_label("Queue", exact=True).fill("biling")
    page.get_by_role("button", name="Save").click()
    page.get_by_role("link", name="Edit").click()
    page.get_by_label("Queue", exact=True).fill("billing")
    page.get_by_role("button", name="Save").click()
    expect(page.get_by_role("region", name="Definition")).to_contain_text("billing")

    page.get_by_role("link", name="New task").click()
    page.get_by_label("Target").fill("order 1042")
    page.get_by_label("Parameters as JSON").fill('{"account": ')
    page.get_by_role("button", name="Submit").click()
    expect(page.get_by_role("alert")).to_have_text("Parameters must be a JSON object.")
    page.get_by_label("Parameters as JSON").fill(f'{{"account": {ACCOUNT}, "zip": "1234", "items": [{{"n": 1}}]}}')
    page.get_by_text("More options").click()
    page.get_by_label("Concurrency key").fill("customer-7")
    page.get_by_label("Concurrency limit").fill("1")
    command = page.locator(".code-block pre").first.text_content()
    page.get_by_role("button", name="Submit").click()
    expect(page.get_by_text("There is no worker for billing.")).to_be_visible()
    task = page.url.rpartition("/")[2]
    page.get_by_role("link", name="Input", exact=True).click()
    expect(page.get_by_role("region", name="Input")).to_contain_text("customer-7 (limit 1)")

    # The shown command submits the same task, which has to wait for the first.
    environment = {"PATH": f"{cluster.data}:{os.environ['PATH']}", "AMAS_TOKEN": cluster.key}
    subprocess.run(["sh", "-c", command.removesuffix("--wait")], env=environment, check=True, capture_output=True)
    go_to(page, "Inbox")
    expect(page.get_by_text("The limit of 1 for the concurrency key customer-7 is reached.")).to_be_visible()
    go_to(page, "Workers")
    warning = page.get_by_role("status").filter(has_text="There is no worker for billing.")
    expect(warning).to_contain_text("1 step will wait")

    page.get_by_role("link", name="Create an API key").click()
    page.get_by_role("button", name="New key").click()
    page.get_by_label("Title").fill("Billing worker")
    page.get_by_label("Worker queues").fill("billing, mail")
    page.get_by_role("button", name="Create").click()
    key = page.locator("pre").inner_text()
    expect(page.get_by_role("row", name="Billing worker")).to_contain_text("queue:workQueues: billing, mail")
    with pytest.raises(RuntimeError, match="403"):
        Worker(cluster, "other", "worker-1", key).claim()
    worker = Worker(cluster, "billing", "worker-1", key)
    job = worker.claim()
    worker.call("checkpoint", {"lease": job["lease"], "name": "looked up", "value": 1})

    go_to(page, "Workers")
    expect(page.get_by_role("row", name="worker-1")).to_contain_text("Step refunds")
    expect(warning).to_have_count(0)
    page.get_by_role("link", name=task).click()
    cells = page.get_by_role("table", name="Steps in progress").get_by_role("cell")
    expect(cells).to_have_text(["refunds", "running", "billing", "worker-1", "1", "1"])
    worker.complete(job, result={"refunded": ACCOUNT})
    expect(page.get_by_role("region", name="Result of refunds")).to_contain_text(f'"refunded": {ACCOUNT}')
    expect(page.locator(".stats")).to_contain_text("Runs onworkers")

    second = worker.claim()
    worker.complete(second, result=None)
    for each in job, second:
        assert each["target"] == "order 1042"
        assert each["parameters"] == {"account": ACCOUNT, "zip": "1234", "items": [{"n": 1}]}


def test_each_requested_approval_is_shown_exactly_and_decided_by_name(page, cluster):
    cluster.api("POST", "/agents", {"name": "Payouts", "queue": "payouts"})
    task = cluster.submit("Pay suppliers", task_type="payouts", parameters={"month": "May"})
    worker = Worker(cluster, "payouts", "worker-2")

    def ask(name, **details):
        job = worker.claim()
        worker.complete(job, approval={"name": name, "subject": f"Pay the {name} invoice", "details": details})
        return job

    ask("first", account=ACCOUNT, payee="a\u202eb")
    log_in(page, "/ui/inbox", "manager")
    card = page.get_by_role("article", name="Pay suppliers")
    expect(card).to_contain_text("Pay the first invoice")
    expect(card.locator("pre")).to_have_text(f'{{ "account": {ACCOUNT}, "payee": "a\\u202eb" }}')

    # Another user decides. The inbox follows, although the task's waiting message is the same.
    cluster.api("POST", f"/tasks/{task}/approve", {"request": "first"})
    ask("second", account=2)
    expect(card).to_contain_text("Pay the second invoice")
    with page.expect_request("**/approve") as sent:
        card.get_by_role("button", name="Approve").click()
    assert sent.value.post_data_json == {"step": "payouts", "request": "second"}
    assert ask("third", account=3)["approvals"]["second"]["approved_by"] == "manager"

    page.goto(f"/ui/tasks/{task}")
    expect(card).to_contain_text("Pay the third invoice")
    card.get_by_role("button", name="Reject").click()
    with page.expect_request("**/reject") as sent:
        page.get_by_role("dialog").get_by_role("button", name="Reject").click()
    assert sent.value.post_data_json["request"] == "third"
    expect(page.locator(".page-header .badge")).to_have_text("failed")


def test_a_queue_shows_its_longest_wait_and_the_steps_that_no_worker_can_take(page, cluster):
    tasks = []
    for agent in "sorter", "stamper":
        cluster.api("POST", "/agents", {"agent_id": agent, "name": agent, "queue": "parcels"})
        tasks.append(cluster.submit(agent, task_type=agent, parameters={}))
    Worker(cluster, "parcels", "sorting-1").claim(agents=["sorter"])
    log_in(page, "/ui/workers", "manager")
    warning = page.get_by_role("status").filter(has_text="No worker of parcels can take 1 step.")
    expect(warning).to_contain_text("Agents: stamper.")
    row = page.get_by_role("table", name="Queues").get_by_role("row", name="parcels")
    expect(row.get_by_role("cell").last).to_have_text(re.compile(r"\d.*s$"))
    for task in tasks:
        cluster.api("POST", f"/tasks/{task}/cancel")
    expect(warning).to_have_count(0)


def test_one_of_two_requests_is_approved_and_a_message_is_dropped(page, cluster):
    cluster.api("POST", "/agents", {"agent_id": "returns", "name": "Returns", "queue": "returns"})
    task = cluster.submit("Two returns", task_type="returns", parameters={})
    worker = Worker(cluster, "returns", "returns-1")
    job = worker.claim(protocol=2)
    for name in "shoes", "hat":
        worker.call("wait", {"lease": job["lease"], "name": name, "approval": {"name": name}})
    log_in(page, "/ui/inbox", "manager")
    cards = page.get_by_role("article", name="Two returns")
    expect(cards).to_have_count(2)
    cards.last.get_by_role("button", name="Approve").click()
    expect(cards).to_have_count(1)
    expect(cards).to_contain_text("shoes")

    cluster.api("POST", f"/tasks/{task}/messages", {"topic": "parcel", "value": "garbled"})
    worker.complete(job, error={"message": "cannot read it", "retry": False})
    page.goto(f"/ui/tasks/{task}")
    page.get_by_text("parcel from").click()
    page.get_by_role("button", name="Drop and resume").click()
    page.get_by_role("dialog").get_by_role("button", name="Drop and resume").click()
    expect(page.get_by_text("dropped", exact=True)).to_be_visible()
    cluster.api("POST", f"/tasks/{task}/cancel")

"""The timeline of a task, the groups of errors, and resuming."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from harness import PROJECT
from harness.browser import log_in
from mocks import Worker
from playwright.sync_api import expect


def status(page):
    return page.locator(".page-header .badge")


def entry(parent, kind, text=""):
    return parent.locator(f".entry.{kind}").filter(has=parent.page.locator("summary", has_text=text))


def fail(worker, job, message):
    worker.complete(job, error={"message": message, "retry": False})


@pytest.fixture
def invoice_directory(cluster, tmp_path):
    """Runs invoice_worker.py in this directory. Its output is discarded, so a test cannot learn anything from it."""
    cluster.api("POST", "/agents", {"name": "book_invoice", "queue": "invoices"})
    (tmp_path / "rates.json").write_text('{"EUR": 1}')
    variables = {"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key, "PYTHONPATH": str(PROJECT / "Sources/Python")}
    command = [sys.executable, "-B", Path(__file__).with_name("invoice_worker.py")]
    silence = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
    with subprocess.Popen(command, cwd=tmp_path, env=os.environ | variables, **silence) as process:
        yield tmp_path
        process.kill()


def test_the_cause_of_a_failure_is_found_and_the_task_is_resumed(page, cluster, invoice_directory):
    cluster.simulate("groq", replies=[{"text": "Office supplies"}])
    cluster.submit("Invoice 17", task_type="book_invoice", parameters={}, max_attempts=1)

    log_in(page, "/ui/inbox", "manager")
    request = page.get_by_role("article", name="Invoice 17")
    request.get_by_text("What led to this request").click()
    expect(entry(request, "checkpoint", "fetch")).to_contain_text("printer paper")
    request.get_by_role("button", name="Approve").click()
    expect(request).to_have_count(0)

    page.get_by_role("link", name="Errors").click()
    page.get_by_label("Error contains").fill("keyerror")
    page.keyboard.press("Enter")
    page.get_by_role("link", name="KeyError: 'USD'").click()
    page.get_by_role("link", name="Invoice 17").click()
    timeline = page.get_by_role("region", name="Timeline")
    expect(timeline.locator(".entry.attempt .badge")).to_have_text(["paused", "failed"])
    expect(entry(timeline, "attempt", "Attempt 2").locator("pre")).to_contain_text('rates[invoice["currency"]]')
    expect(entry(timeline, "log", "converting USD with rates for EUR")).to_be_visible()
    expect(entry(timeline, "approval")).to_contain_text("Approved by manager.")
    call = entry(timeline, "model_call")
    call.locator("summary").click()
    expect(call.locator("pre:visible")).to_have_text(["Which account is for printer paper?", "Office supplies"])
    expect(call.get_by_text("Reasoning")).to_be_visible()
    expect(call.get_by_role("table", name="Provider calls")).to_contain_text("groq")

    (invoice_directory / "rates.json").write_text('{"EUR": 1, "USD": 2}')
    first_button = page.locator(".page-header").get_by_role("button").first
    expect(first_button).to_have_text("Resume")
    first_button.click()
    expect(status(page)).to_have_text("completed")
    expect(entry(timeline, "resume")).to_contain_text("Resumed by manager")
    assert (invoice_directory / "effects.txt").read_text().splitlines() == ["mail", "booked 2400"]


@pytest.mark.slow
def test_a_long_journal_is_followed_searched_and_resumed_from_a_checkpoint(page, cluster):
    cluster.api("POST", "/agents", {"name": "importer", "queue": "imports"})
    task = cluster.submit("Import", task_type="importer", parameters={})
    worker = Worker(cluster, "imports", "importer-1")
    job = worker.claim()
    log_in(page, f"/ui/tasks/{task}")
    timeline = page.get_by_role("region", name="Timeline")
    expect(timeline.locator(".badge")).to_have_text("running")

    for name in "download", "parse":
        worker.call("checkpoint", {"lease": job["lease"], "name": name, "value": name})
    for first in 1, 1001, 2001:
        lines = [{"number": n, "at": 0, "message": f"row {n} of 3000"} for n in range(first, first + 1000)]
        worker.call("log", {"lease": job["lease"], "lines": lines})
    expect(timeline.get_by_role("button", name="Logs 3,000")).to_be_visible()
    expect(timeline.locator(".entry")).to_have_count(80)
    timeline.get_by_role("button", name="Show the next").click()
    expect(timeline.locator(".entry")).to_have_count(280)
    timeline.get_by_label("Find in the timeline").fill("ROW 1500 ")
    expect(timeline.locator(".entry .title")).to_have_text(["row 1500 of 3000"])

    fail(worker, job, "the file is empty")
    timeline.get_by_label("Find in the timeline").fill("parse")
    entry(timeline, "checkpoint", "parse").locator("summary").click()
    timeline.get_by_role("button", name="Resume from here").click()
    page.get_by_role("dialog").get_by_role("button", name="Resume").click()
    job = worker.claim(protocol=2)
    assert [kept["name"] for kept in worker.call("checkpoints", {"lease": job["lease"]})["checkpoints"]] == ["download"]

    rows = ["x" * 1000] * 2000
    worker.complete(job, result=rows)
    expect(page.get_by_role("region", name="Result of importer")).to_contain_text("too large to show")
    with page.expect_download() as download:
        page.get_by_role("button", name="Download the result of importer").click()
    assert json.loads(download.value.path().read_text()) == rows


@pytest.mark.slow
def test_the_tasks_of_an_error_group_are_resumed_and_failures_are_reported(page, cluster):
    cluster.api("POST", "/agents", {"name": "shipping", "queue": "shipping"})
    worker = Worker(cluster, "shipping", "shipping-1")
    tasks = []
    for number, message in enumerate(["no parcel 17", "no parcel A-4711", "no parcel 9", "no courier"]):
        tasks.append(cluster.submit(f"Parcel {number}", task_type="shipping", parameters={}))
        fail(worker, worker.claim(), message)

    log_in(page, "/ui/errors?error=no+parcel")
    problem = {"type": "/problems/wrong_state", "title": "Conflict", "detail": "its checkpoints have expired"}
    page.route(f"**/tasks/{tasks[1]}/resume", lambda route: route.fulfill(status=409, json=problem), times=1)
    page.get_by_role("button", name="Resume 3 tasks with no parcel #").click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_role("button", name="Resume 3 tasks").click()
    expect(dialog.get_by_role("alert")).to_have_text("Resumed 2 of 3 tasks. 1 failed.")
    expect(dialog.get_by_role("listitem")).to_have_text(["Parcel 1Its checkpoints have expired."])
    dialog.get_by_role("button", name="Try these again").click()
    expect(page.get_by_text("No failed task matches.")).to_be_visible()

    page.goto("/ui/tasks?error=NO+COURIER")
    page.get_by_label("Select Parcel 3").check()
    page.get_by_role("button", name="Resume 1 task").click()
    dialog.get_by_role("button", name="Resume 1 task").click()
    jobs = [worker.claim() for _ in tasks]
    assert sorted((job["task_id"], job["attempt"]) for job in jobs) == [(task, 2) for task in sorted(tasks)]
    for job in jobs:
        worker.complete(job, result=None)


def test_an_unknown_outcome_is_settled_in_the_inbox(page, cluster):
    cluster.api("POST", "/agents", {"name": "mailing", "queue": "mailing"})
    task = cluster.submit("Welcome mail", task_type="mailing", parameters={})
    worker = Worker(cluster, "mailing", "mailing-1")
    job = worker.claim(protocol=3)
    error = {"type": "OutcomeUnknown", "message": "unknown", "arguments": {"to": "<b>ada</b>"}}
    worker.call("checkpoint", {"lease": job["lease"], "name": "mail", "error": error, "once": "unknown"})
    worker.complete(job, error={"message": "unknown", "retry": False, "outcome_unknown": "mail"})

    log_in(page, "/ui/inbox", "manager")
    expect(page.get_by_role("main")).to_contain_text("<b>ada</b>")
    page.get_by_role("button", name="It happened").click()
    page.get_by_role("dialog").get_by_label("Value").fill("receipt 7")
    page.get_by_role("dialog").get_by_role("button", name="Resume").click()
    job = worker.claim(protocol=3)
    (stored,) = worker.call("checkpoints", {"lease": job["lease"]})["checkpoints"]
    assert (job["task_id"], stored["once"], stored["value"]) == (task, "settled", "receipt 7")
    worker.complete(job, result=None)

"""Deploying versions and moving tasks, with real workers."""

import contextlib
import importlib
import threading

import pytest
from harness import PROJECT, eventually
from harness.browser import DESKTOP, log_in
from playwright.sync_api import expect
from test_rendering import check


def ship(ctx):
    """Version v2 has renamed a checkpoint that only express orders reach."""
    if ctx.parameters["express"]:
        ctx.step("surcharge" if ctx.version == "v2" else "fee", int)
    ctx.request_approval("ship")
    return ctx.version


@pytest.fixture
def start_worker(cluster, monkeypatch):
    monkeypatch.syspath_prepend(PROJECT / "Sources/Python")
    amas = importlib.import_module("amas")
    with contextlib.ExitStack() as stack:

        def start(version):
            worker = amas.Worker("shipping", version=version, url=cluster.url, token=cluster.key, lease_seconds=10)
            worker.agent(ship)
            threading.Thread(target=worker.run, daemon=True).start()
            stack.callback(worker.stop)
            eventually(lambda: worker.name in str(cluster.api("GET", "/workers")), f"the worker of {version}")

        yield start
    eventually(lambda: "shipping" not in str(cluster.api("GET", "/workers")), "the workers to leave")


def confirm(page, label):
    page.get_by_role("dialog").get_by_role("button", name=label, exact=True).click()


def test_a_version_is_deployed_and_tasks_move_to_it(page, cluster, start_worker):
    start_worker("v1")
    plain = cluster.submit("Plain order", task_type="ship", parameters={"express": False})
    express = cluster.submit("Express order", task_type="ship", parameters={"express": True})
    for task in plain, express:
        cluster.wait_for(task, {"waiting_approval"})
    start_worker("v2")
    log_in(page, "/ui/workers", "manager")
    card = page.get_by_role("region", name="Versions of shipping")
    old, new = (card.get_by_role("row").filter(has=page.get_by_role("link", name=name)) for name in ("v1", "v2"))
    dialog = page.get_by_role("dialog")

    old.get_by_role("button", name="Deploy v1").click()
    confirm(page, "Deploy")
    expect(new).to_contain_text("Its workers can be stopped.")
    new.get_by_role("button", name="Deploy v2").click()
    page.get_by_label("Percent of new steps").fill("10")
    confirm(page, "Deploy")
    expect(new).to_contain_text("canary10%")
    assert check(page, "versions") == []
    page.set_viewport_size(DESKTOP)
    card.get_by_role("button", name="Roll back").click()
    confirm(page, "Roll back")
    expect(old).to_contain_text("current100%")

    old.get_by_role("button", name="Move tasks").click()
    confirm(page, "Dry run")
    expect(dialog).to_contain_text("1 of 2 tasks can move to v2.")
    expect(dialog.get_by_role("listitem")).to_contain_text("surcharge")
    assert cluster.api("GET", f"/tasks/{plain}")["execution_metadata"]["version"] == "v1"
    assert check(page, "move") == []
    page.set_viewport_size(DESKTOP)
    confirm(page, "Move")
    expect(dialog).to_contain_text("Moved 1 of 2 tasks to v2.")
    confirm(page, "Back")

    old.get_by_role("link", name="v1").click()
    expect(page.get_by_role("searchbox", name="Version")).to_have_value("v1")
    expect(page.get_by_role("table", name="Tasks").get_by_role("link")).to_have_text(["Express order"])
    page.get_by_role("link", name="Express order").click()
    expect(page.locator(".stats")).to_contain_text("version v1")
    page.get_by_role("button", name="Move", exact=True).click()
    dialog.get_by_role("combobox", name="Version").fill("v2")
    dialog.get_by_label("Skip that check").check()
    confirm(page, "Move")
    expect(page.locator(".entry.move")).to_contain_text("Moved to version v2 by manager")

    for task in plain, express:
        cluster.api("POST", f"/tasks/{task}/approve", {})
    expect(page.get_by_role("alert")).to_contain_text("Resume it on a version whose code matches")
    page.get_by_role("button", name="Resume on a version").click()
    dialog.get_by_role("combobox", name="Version").fill("v1")
    confirm(page, "Resume")
    expect(page.get_by_role("region", name="Result of ship")).to_contain_text("v1")
    assert cluster.wait_for(plain)["result"]["data"] == "v2"

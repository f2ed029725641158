"""Backtests on the command line and in the browser, with a real worker."""

import importlib
import json
import threading

import pytest
from harness import PROJECT, eventually, request
from harness.browser import DESKTOP, log_in
from playwright.sync_api import expect
from test_conversations import command
from test_rendering import HOSTILE, check

released = threading.Event()


def greeter(ctx):
    """With another prompt, each of the three kinds of task has another outcome."""
    if ctx.prompt == "Crash":
        raise ValueError("no greeting")
    if ctx.prompt == "Block":
        released.wait()
    kind = ctx.parameters["kind"]
    text = "Goodbye" if kind == "fixed" else f"{ctx.prompt}, Ann"
    body = {"model": "openai", "messages": [{"role": "user", "content": text * 100}]}
    request("POST", f"{ctx.base_url}/chat/completions", body, {"Authorization": f"Bearer {ctx.api_key}"})
    if kind == "sent":
        ctx.step("send", len, text)
    return text


def same_text(ctx):
    return ctx.parameters["before"] == ctx.parameters["after"]


@pytest.fixture(scope="module")
def recorded(cluster):
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(PROJECT / "Sources/Python")
        amas = importlib.import_module("amas")
    worker = amas.Worker("greetings", version="v1", url=cluster.url, token=cluster.key, lease_seconds=10)
    worker.agent("greeter", prompt="Hello", record_days=7)(greeter)
    worker.agent(same_text)
    threading.Thread(target=worker.run, daemon=True).start()
    eventually(lambda: worker.name in str(cluster.api("GET", "/workers")), "the worker")
    kinds = "fixed", "returned", "sent"
    tasks = [cluster.submit(kind, task_type="greeter", parameters={"kind": kind}) for kind in kinds]
    assert [cluster.wait_for(task)["status"] for task in tasks] == ["completed"] * 3
    yield tasks
    released.set()
    worker.stop()
    eventually(lambda: "greetings" not in str(cluster.api("GET", "/workers")), "the worker to leave")


def backtest(cluster, *words, code=0, **options):
    return command(cluster, "backtest", *words, exit_codes=[code], **options)


def test_the_exit_code_gates_a_deployment(cluster, recorded):
    strict = "--fail-on", "different,diverged"
    text = backtest(
        cluster, "greeter", "--since", "7d", "--version", "v1", "--prompt-file", "-", *strict, input="Hello\n"
    )
    assert "3 of 3 runs: 3 same" in text

    # By default the hidden run fails the gate.
    changed = json.loads(backtest(cluster, "greeter", "--prompt", "Hi", "--scorer", "same_text", "-o", "json", code=1))
    name = changed["backtest_id"]
    assert changed["budget_usd"] == 1
    text = backtest(cluster, "watch", name, *strict, code=1)
    assert "1 different, 1 diverged, 1 hidden" in text and "returned a result (2 of 3)" in text
    backtest(cluster, "watch", name, "--fail-on", "failed", "--min-score", "0.5")
    backtest(cluster, "watch", name, "--fail-on", "failed", "--min-score", "0.51", code=1)
    [number] = [str(run["number"]) for run in changed["runs"] if run["outcome"] == "different"]
    assert "- Hello, Ann\n+ Hi, Ann" in backtest(cluster, "show", name, "--run", number)
    assert name in backtest(cluster, "list", "--agent", "greeter")
    backtest(cluster, "delete", name)
    backtest(cluster, "show", name, code=1)

    assert "no greeting" in backtest(cluster, "greeter", recorded[0], "--prompt", "Crash", code=1)
    name = backtest(cluster, "greeter", "--limit", "1", "--prompt", "Block", "--detach").strip()
    backtest(cluster, "watch", name, "--max-wait", "0.1", code=5)
    assert "is cancelled" in backtest(cluster, "cancel", name)
    released.set()
    backtest(cluster, "watch", name, "--fail-on", "none", code=1)


@pytest.mark.parametrize(
    "flags",
    ["--since soon", "--fail-on worse", "--min-score 1", "task_1 --since 1d", "--limit 0", "--detach --fail-on failed"],
)
def test_invalid_flags(cluster, flags):
    backtest(cluster, "greeter", *flags.split(), code=2)


def test_a_backtest_in_the_browser(page, recorded):
    log_in(page, "/ui/backtests?agent=greeter", "manager")
    page.get_by_role("button", name="New backtest").click()
    dialog = page.get_by_role("dialog")
    expect(dialog.get_by_label("Prompt")).to_have_value("Hello")
    dialog.get_by_label("Prompt").fill(HOSTILE)
    dialog.get_by_label("Scorer").select_option("same_text")
    dialog.get_by_label("Budget").fill("1000000000000")
    dialog.get_by_role("button", name="Start").click()
    expect(dialog.get_by_role("alert")).to_contain_text("Budget")
    assert check(page, "form", with_axe=False) == []
    page.set_viewport_size(DESKTOP)
    dialog.get_by_label("Budget").fill("0.5")
    dialog.get_by_role("button", name="Start").click()

    expect(page.locator(".subtitle .badge")).to_have_text("completed")
    expect(page.locator(".stat", has_text="Mean score")).to_contain_text("0.5of 2 scored runs")
    page.get_by_role("row").filter(has=page.get_by_text("different", exact=True)).get_by_role("link").click()
    expect(page.get_by_role("region", name="Run ")).to_contain_text("swapped effects")
    result = page.locator(".side-by-side", has=page.get_by_role("heading", name="result"))
    expect(result.locator("pre")).to_have_text(["Hello, Ann", f"{HOSTILE}, Ann"])
    expect(result.locator("mark")).to_have_text(["Hello", HOSTILE])
    assert check(page, "backtest") == []
    page.get_by_role("link", name="diverged 1").click()
    expect(page.get_by_role("region", name="Run ").get_by_role("status")).to_contain_text("send")

    page.get_by_role("link", name="All backtests of this agent").click()
    row = page.get_by_role("table", name="Backtests").locator("tr", has_text="manager")
    expect(row).to_contain_text("1 diverged")
    assert check(page, "backtests", with_axe=False) == []
    row.get_by_role("link").click()
    page.get_by_role("button", name="Delete").click()
    dialog.get_by_role("button", name="Delete").click()
    expect(page.get_by_role("heading", level=1)).to_have_text("Backtests")
    expect(row).to_have_count(0)

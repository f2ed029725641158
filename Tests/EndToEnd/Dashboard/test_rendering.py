"""Hostile text stays text, and every page is accessible, in both themes and at phone width."""

import json

import pytest
from axe_playwright_python.sync_playwright import Axe
from harness.browser import DESKTOP, PHONE, log_in, wait_until_loaded
from mocks import Worker, mcp_server
from playwright.sync_api import expect

HOSTILE = "<img src=//evil.invalid/a onerror=alert(1)><script>alert(2)</script>\"'[x](javascript:alert(3))"
LONG = "W" * 200

MARKDOWN = """#### Deep first

<script>alert(1)</script>

<iframe src="https://evil.invalid"></iframe>

a &lt; b & c \\* `x < y && "z"`

![remote](https://evil.invalid/i.png) ![local](/ui/x.png) [a](javascript:alert(2)) [b](JaVaScRiPt&colon;alert(3))
[c](data:text/html,x) [d](//evil.invalid) [e](/api/v1/auth/oidc/login) <javascript:alert(4)> [f][ref]
[safe](https://example.org/?a=1&b=2)

[ref]: vbscript:x

| a | b |
|---|---|
| <b>bold</b> | **strong** |
"""


@pytest.fixture(scope="module")
def pages(cluster):
    """Paths, each with whether it must show the hostile text."""
    agent = {"agent_id": "hostile", "name": HOSTILE, "description": HOSTILE + LONG, "prompt": HOSTILE}
    cluster.api("POST", "/agents", agent | {"tools": ["markers"], "task_types": ["hostile"]})
    cluster.create_user("hostile", "viewer", display_name=HOSTILE, email=HOSTILE)
    token = cluster.token("admin")
    cluster.api("POST", "/auth/api-keys", {"title": HOSTILE}, token)
    cluster.api("POST", "/agents/ai-providers/openai/breaker/open", {"reason": HOSTILE})
    cluster.simulate("groq", replies=[{"text": json.dumps({"summary": HOSTILE, "recommendations": [HOSTILE]})}] * 9)
    parameters = {"code": f"# TODO {HOSTILE}\neval(x)\n", "filename": "<b>.py"}
    done = cluster.submit(HOSTILE + LONG, token, description=HOSTILE, parameters=parameters)
    data = f'"{HOSTILE.replace(chr(34), "")}"\n' + "<b>\n<i>\n" * 10
    charts = cluster.submit(HOSTILE, task_type="data_analysis", parameters={"data": data})
    steps = [
        {"id": "a", "agent": "hostile"},
        {"id": "b", "agent": "hostile", "needs": ["a"], "requires_approval": True},
    ]
    awaiting = cluster.submit(HOSTILE, task_type="hostile", parameters=parameters, plan={"steps": steps})
    cancelled = cluster.submit("Cancelled", auto_execute=False)
    cluster.api("POST", f"/tasks/{cancelled}/cancel", {"reason": HOSTILE})
    late = cluster.submit(HOSTILE, depends_on=[awaiting], deadline_seconds=0.01)
    for task in done, charts, late:
        cluster.wait_for(task)
    cluster.api("POST", f"/tasks/{done}/feedback", {"score": 0.5, "comment": HOSTILE + LONG})
    cluster.wait_for(awaiting, {"waiting_approval"})
    cluster.simulate("groq")
    cluster.api("POST", "/agents", {"agent_id": "outside", "name": HOSTILE, "queue": "w" * 64})
    worker = Worker(cluster, "w" * 64, HOSTILE)
    failed, returned, requesting, leased = (cluster.submit(HOSTILE, task_type="outside") for _ in range(4))
    job = worker.claim()
    worker.call("checkpoint", {"lease": job["lease"], "name": HOSTILE, "value": {HOSTILE: LONG}})
    line = {"number": 1, "at": 0, "level": HOSTILE, "logger": HOSTILE, "message": HOSTILE + LONG}
    worker.complete(job, error={"message": HOSTILE + LONG, "retry": False, "traceback": HOSTILE + LONG}, lines=[line])
    worker.complete(worker.claim(), result={HOSTILE: LONG})
    worker.complete(worker.claim(), approval={"name": "a", "subject": HOSTILE, "details": {HOSTILE: LONG}})
    worker.claim()
    with mcp_server({"tool": LONG}) as server:
        cluster.api("POST", "/mcp/servers", {"name": "hostile", "url": server.url})
        server.tools = {"tool": HOSTILE, "<b>" + "W" * 120: HOSTILE}
        cluster.api("POST", "/mcp/servers/hostile/refresh")
    hostile = [
        *("errors", f"tasks/{failed}"),
        *("workers", "mcp/hostile", f"tasks/{returned}", f"tasks/{requesting}", f"tasks/{leased}"),
        *(
            "",
            "tasks?q=alert",
            "tasks/new?agent=hostile",
            "inbox",
            "agents",
            "agents/hostile",
            "agents/hostile/edit",
            "providers",
        ),
        *(f"tasks/{done}?tab={tab}" for tab in ("report", "findings", "prediction", "input", "events")),
        *(f"graph?query={query}&task_id={done}" for query in ("dependencies", "execution-path")),
        *(f"tasks/{charts}?tab=artifacts", f"tasks/{awaiting}", f"tasks/{cancelled}", "access", "access?tab=keys"),
    ]
    others = ["system", "models", "graph", "access?tab=roles", "access?tab=audit", "tasks/task_missing", "nowhere"]
    others += ["access?tab=teams", "access?tab=held", "backtests"]
    others += ["mcp", "usage", "conversations", "agents/-/new?runner=workers"]
    yield dict.fromkeys(hostile, True) | dict.fromkeys(others, False)
    cluster.api("POST", "/agents/ai-providers/openai/breaker/reset")
    for task in requesting, leased:
        cluster.api("POST", f"/tasks/{task}/cancel")
    cluster.api("DELETE", "/mcp/servers/hostile")


def accessibility_violations(page):
    if page.evaluate("window.axe === undefined"):
        page.evaluate(Axe().axe_script)
    return page.evaluate("axe.run({ resultTypes: ['violations'] })")["violations"]


def check(page, name, with_axe=True):
    """Returns what is wrong with the page in the light theme at desktop width, or the dark theme at phone width."""
    problems = []
    for theme, size in ("light", DESKTOP), ("dark", PHONE):
        page.emulate_media(color_scheme=theme)
        page.set_viewport_size(size)
        expect(page.locator("html")).to_have_attribute("data-theme", theme)
        for violation in accessibility_violations(page) if with_axe else []:
            problems.append(f"{name}, {theme}: {violation['id']} at {violation['nodes'][0]['html'][:200]}")
        if page.evaluate("document.documentElement.scrollWidth > innerWidth"):
            problems.append(f"{name}, {theme}: scrolls sideways")
    links = "a:not([href^='/'], [href^='http'], [href='#main'])"
    if page.locator(f"#root :is(img:not([src^='blob:']), script, iframe, b, [onerror], {links})").count():
        problems.append(f"{name}: text became markup")
    return problems


def open_timeline(page):
    for button in page.locator(".entry-filter").get_by_role("button", name="All").all()[:1]:
        button.click()
    page.locator(".entry > details").evaluate_all("rows => rows.forEach((row) => { row.open = true; })")
    expect(page.locator(".entry-details")).to_have_count(page.locator(".entry").count())


@pytest.mark.parametrize("with_axe", [False, pytest.param(True, marks=pytest.mark.slow)])
def test_every_page_is_accessible_and_shows_hostile_text_as_text(page, pages, with_axe):
    page.goto("/ui/login")
    expect(page.get_by_label("Name")).to_be_visible()
    problems = check(page, "login")
    log_in(page, "/ui/access")
    page.get_by_role("button", name="New user").click()
    problems += check(page, "dialog")
    page.keyboard.press("Escape")
    for path, is_hostile in pages.items():
        page.evaluate(
            "path => { history.pushState(null, '', path); dispatchEvent(new Event('popstate')); }", f"/ui/{path}"
        )
        wait_until_loaded(page)
        if path.startswith("tasks/") and "tab=" not in path:
            open_timeline(page)
        if is_hostile:
            expect(page.locator("main")).to_contain_text(HOSTILE)
        problems += check(page, path, with_axe)
    assert problems == []


def test_a_chart_that_has_not_been_resized_yet_does_not_widen_the_page(page, pages):
    log_in(page, "/ui/predictions")
    page.set_viewport_size(PHONE)
    overflow = page.get_by_role("img", name="Chart: calibration").evaluate(
        "canvas => { canvas.style.width = '1000px'; return document.documentElement.scrollWidth - innerWidth; }"
    )
    assert overflow <= 0


def test_markdown_that_the_server_did_not_clean(page, cluster):
    task = cluster.wait_for(cluster.submit("Markdown"))
    page.route(f"**/api/v1/tasks/{task['task_id']}?*", lambda route: route.fulfill(json=task | {"output": MARKDOWN}))
    log_in(page, f"/ui/tasks/{task['task_id']}")
    report = page.locator(".markdown")
    expect(report).to_contain_text("<script>alert(1)</script>")
    expect(report).to_contain_text('a < b & c * x < y && "z"')
    expect(report).to_contain_text("![remote](https://evil.invalid/i.png)")
    expect(report.get_by_role("cell")).to_have_text(["<b>bold</b>", "strong"])
    assert report.locator("a").evaluate_all("links => links.map((link) => link.href)") == [
        "https://example.org/?a=1&b=2"
    ]
    assert check(page, "markdown") == []


@pytest.mark.slow
def test_a_task_is_submitted_with_the_keyboard_alone(page):
    log_in(page, "/ui/tasks/new")
    page.reload()
    wait_until_loaded(page)
    for key in "Tab", "Enter", "Tab", "Tab":
        page.keyboard.press(key)
    page.keyboard.type("By keyboard")
    page.keyboard.press("Tab")
    page.keyboard.type("Sources/Base/TextEncoding\n")
    expect(page.get_by_role("heading", level=1)).to_have_text("By keyboard")
    expect(page.locator("main")).to_be_focused()

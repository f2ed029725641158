"""Logins and roles."""

import json
import subprocess
import sys

import pytest
from harness import PASSWORD, PROJECT, eventually
from harness.browser import log_in, wait_until_loaded
from playwright.sync_api import expect


def heading(page):
    return page.get_by_role("heading", level=1)


def test_generated_types_are_current(page, cluster):
    document = page.request.get("/openapi.json", headers={"Authorization": f"Bearer {cluster.key}"}).body()
    generated = subprocess.check_output(
        [sys.executable, PROJECT / "Sources/Dashboard/generate_types.py"], input=document
    )
    committed = (PROJECT / "Sources/Dashboard/src/api/schema.ts").read_bytes()
    assert generated == committed, "run ./cluster/dashboard --types"


def test_login_survives_a_reload_is_shared_by_tabs_and_ends_everywhere(page):
    page.goto("/")
    page.get_by_role("link", name="Dashboard").click()
    page.get_by_label("Name").fill("admin")
    page.get_by_label("Password").fill("wrong")
    page.keyboard.press("Enter")
    expect(page.get_by_role("alert")).to_have_text("Wrong user name or password.")

    log_in(page, "/ui/tasks?status=failed")
    assert page.url.endswith("/ui/tasks?status=failed")
    (cookie,) = page.context.cookies()
    assert (cookie["httpOnly"], cookie["sameSite"]) == (True, "Strict")
    assert page.evaluate("[document.cookie, localStorage.length, sessionStorage.length]") == ["", 0, 0]
    page.reload()
    expect(heading(page)).to_have_text("Tasks")

    other = page.context.new_page()
    other.goto("/ui/agents")
    expect(heading(other)).to_have_text("Agents")
    (cookie,) = page.context.cookies()
    other.get_by_role("button", name="Log out").click()
    expect(page.get_by_label("Password")).to_be_visible()
    assert page.evaluate("sessionStorage.length") == 0, "the next user starts at the overview"
    # The login is revoked, not only forgotten.
    page.context.add_cookies([cookie])
    page.goto("/ui/tasks")
    expect(page.get_by_label("Password")).to_be_visible()


@pytest.mark.slow
def test_tabs_share_one_refresh(page):
    page.clock.install()
    log_in(page, "/ui/access")
    other = page.context.new_page()
    other.goto("/ui/access")
    wait_until_loaded(other)
    refreshes, tokens = [], {}
    page.context.on("response", lambda got: got.url.endswith("/session/refresh") and refreshes.append(got.json()))
    page.context.on(
        "request",
        lambda sent: (
            "Bearer" in (value := sent.headers.get("authorization", "")) and tokens.update({sent.frame.page: value})
        ),
    )
    page.clock.fast_forward("13:00")

    def both_use_the_new_token():
        page.wait_for_timeout(50)
        return refreshes and list(tokens.values()) == [f"Bearer {refreshes[-1]['access_token']}"] * 2

    eventually(both_use_the_new_token, "both tabs to use the new token")
    assert len(refreshes) == 1


def test_a_role_change_and_a_revocation_reach_an_open_page(page, cluster):
    cluster.create_user("leaver", "user")
    log_in(page, "/ui/tasks", "leaver")
    expect(page.get_by_role("link", name="New task")).to_be_visible()
    cluster.api("PATCH", "/users/leaver", {"roles": ["viewer"]})
    expect(page.get_by_role("link", name="New task")).to_have_count(0)
    cluster.api("POST", "/auth/logout", {"everywhere": True}, cluster.token("leaver"))
    expect(page.get_by_text("Your login has expired or was revoked.")).to_be_visible()


@pytest.mark.slow
def test_an_api_key_is_created_used_and_revoked(page, browser, cluster):
    log_in(page, "/ui/access", "user")
    page.get_by_role("button", name="New key").click()
    page.get_by_label("Title").fill("Laptop")
    page.get_by_role("button", name="Create").click()
    key = page.locator("pre").inner_text()

    with browser.new_context() as context:
        holder = context.new_page()
        holder.goto(f"{cluster.url}/ui/tasks")
        holder.get_by_role("button", name="Use an API key").click()
        holder.get_by_label("API key").fill(key)
        holder.keyboard.press("Enter")
        expect(heading(holder)).to_have_text("Tasks")
        holder.reload()
        second_tab = context.new_page()
        second_tab.goto(f"{cluster.url}/ui/agents")
        expect(heading(second_tab)).to_have_text("Agents")
        wait_until_loaded(holder)

        page.get_by_role("button", name="Revoke Laptop").click()
        page.get_by_role("dialog").get_by_role("button", name="Revoke").click()
        expect(holder.get_by_text("Your login has expired or was revoked.")).to_be_visible()


def test_an_old_login_is_confirmed_and_the_change_repeated(page, cluster):
    log_in(page, "/ui/access")
    problem = json.dumps({"type": "/problems/login_too_old", "title": "Log in again", "status": 401})
    page.get_by_role("button", name="New user").click()
    page.get_by_label("Name", exact=True).fill("newcomer")
    page.route("**/api/v1/users", lambda route: route.fulfill(status=401, body=problem), times=1)
    page.get_by_role("button", name="Save").click()
    page.get_by_label("Your password").fill(PASSWORD)
    page.get_by_role("button", name="Confirm").click()
    expect(page.get_by_role("dialog")).to_have_count(0)

    page.get_by_role("button", name="Edit newcomer").click()
    page.get_by_role("checkbox", name="manager").check()
    page.get_by_role("button", name="Save").click()
    expect(page.get_by_role("row").filter(has_text="newcomer")).to_contain_text("manager")
    assert set(cluster.api("GET", "/users/newcomer?consistency=strong")["roles"]) == {"user", "manager"}


def test_single_sign_on(page):
    page.goto("/ui/providers")
    page.get_by_role("link", name="Use single sign-on").click()
    page.get_by_role("button", name="Deny").click()
    expect(page.get_by_role("alert")).to_contain_text("did not authenticate you")
    page.get_by_role("link", name="Use single sign-on").click()
    page.locator("input[name=sub]").fill("sso-user")
    page.keyboard.press("Enter")
    expect(heading(page)).to_have_text("Providers")
    page.reload()
    expect(page.locator(".identity")).to_contain_text("sso-user")


CONTROLS = {"New task", "Cancel task", "Approve", "New agent", "Retrain", "Disable", "Drain", "New user", "Audit log"}
CONTROLS |= {"New agent for workers", "Register a server"}
AGENTS = ["Agents", "Workers", "MCP servers"]
WORK = ["Overview", "Tasks", "Conversations", "Inbox", "Errors", *AGENTS, "Inputs", "Providers", "Usage", "Schedules"]
MANAGED = [*WORK[: WORK.index("MCP servers")], "Backtests", *WORK[WORK.index("MCP servers") :]]
INSIGHT = ["Predictions", "Graph"]
AUTOMATION = ["Integrations", "Rules"]


@pytest.fixture(scope="module")
def awaiting(cluster):
    task = cluster.submit(
        "Of the operator", plan={"steps": [{"id": "s", "agent": "code_analysis", "requires_approval": True}]}
    )
    cluster.wait_for(task, {"waiting_approval"})
    yield task
    cluster.api("POST", f"/tasks/{task}/cancel")


@pytest.mark.parametrize(
    ("role", "sections", "controls"),
    [
        ("viewer", [*(page for page in WORK if page not in ("Inputs", "Conversations")), *INSIGHT, "Access"], set()),
        ("user", [*WORK, *INSIGHT, "Access"], {"New task"}),
        ("analyst", [*WORK, *INSIGHT, "Access"], {"New task", "Cancel task"}),
        (
            "manager",
            [*MANAGED, *AUTOMATION, *INSIGHT, "Access"],
            {
                "New task",
                "Cancel task",
                "Approve",
                "New agent",
                "New agent for workers",
                "Register a server",
                "Retrain",
            },
        ),
        (
            "admin",
            [*MANAGED, *AUTOMATION, *INSIGHT, "System", "Access"],
            CONTROLS,
        ),
        ("cluster_admin", ["Predictions", "System", "Access"], {"Drain"}),
    ],
)
@pytest.mark.slow
def test_each_role_sees_only_what_it_may_use(page, awaiting, role, sections, controls):
    denied, seen = [], set()
    page.on("response", lambda got: got.status == 403 and denied.append(got.url))

    def look(title):
        expect(heading(page)).to_have_text(title)
        wait_until_loaded(page)
        seen.update(page.locator("main :is(button, a)").all_inner_texts())

    log_in(page, "/ui/", role)
    links = page.get_by_role("navigation", name="Main").get_by_role("link")
    assert [text.rstrip("0123456789 \n") for text in links.all_inner_texts()] == sections
    for section in sections:
        links.filter(has_text=section).click()
        look(section)
    page.goto(f"/ui/tasks/{awaiting}")
    look("Not permitted" if role == "cluster_admin" else "Of the operator")
    assert seen & CONTROLS == controls
    assert denied == []

"""What users do with tasks, agents and providers."""

import json
import os
import subprocess

import pytest
from harness import eventually, request
from harness.browser import log_in
from playwright.sync_api import expect

CODE = "import os\ndef run(command):\n    os.system('ls ' + command)  # it's \"$HOME\" `id`\n"


def status(page):
    return page.locator(".page-header .badge")


def test_an_empty_cluster_leads_to_a_first_report(page):
    log_in(page, "/ui/")
    page.get_by_role("link", name="Create a task").click()
    page.get_by_label("Target").fill("no/such/directory")
    page.get_by_role("button", name="Submit").click()
    expect(page.get_by_label("Target")).to_have_attribute("aria-invalid", "true")
    page.get_by_label("Target").fill("")
    page.get_by_label("Code", exact=True).fill(CODE)
    page.get_by_label("Language").select_option("python")
    page.get_by_role("button", name="Submit").click()

    expect(status(page)).to_have_text("completed")
    expect(page.get_by_role("region", name="Report")).to_contain_text("Findings")
    page.get_by_role("link", name="Findings").click()
    expect(page.get_by_role("region", name="Findings").locator("pre").first).to_contain_text("os.system")
    page.get_by_role("button", name="Model calls").click()
    page.locator(".entry.model_call summary").first.click()
    expect(page.get_by_role("table", name="Provider calls")).to_contain_text("groq")
    page.get_by_role("link", name="Overview").click()
    expect(page.get_by_role("img", name="Chart: throughput")).to_be_visible()


@pytest.mark.slow
def test_the_shown_commands_submit_the_same_task_as_the_form(page, cluster):
    log_in(page, "/ui/tasks/new")
    page.get_by_label("Title").fill("-it's $(a) `test`")
    page.get_by_label("Code", exact=True).fill(CODE)
    page.get_by_label("Language").select_option("python")
    page.get_by_label("Filename").fill("123")
    page.get_by_label("Max complexity").fill("7")
    page.get_by_text("More options").click()
    page.get_by_label("Priority").fill("2")
    page.get_by_label("Hold the task").check()
    commands = page.locator(".code-block pre").all_text_contents()
    page.get_by_label("Require an approval").check()
    commands.append(page.locator(".code-block pre").first.text_content())
    page.get_by_label("Require an approval").uncheck()
    page.get_by_role("button", name="Submit").click()
    expect(page.get_by_text("Held until a user starts it")).to_be_visible()

    environment = {"PATH": f"{cluster.data}:{os.environ['PATH']}", "AMAS_TOKEN": cluster.key}
    for command in commands:
        subprocess.run(["sh", "-c", command], env=environment, check=True, capture_output=True)
    tasks = cluster.api("GET", "/tasks?priority=2&consistency=strong")["tasks"]
    parameters = {"code": CODE, "language": "python", "filename": "123", "max_complexity": 7}
    assert [(task["title"], task["parameters"]) for task in tasks] == [("-it's $(a) `test`", parameters)] * 4
    page.get_by_role("button", name="Start").click()
    expect(status(page)).to_have_text("completed")


@pytest.mark.slow
def test_the_inbox_explains_waits_and_takes_decisions(page, cluster):
    log_in(page, "/ui/inbox", "manager")
    steps = [
        {"id": "first", "agent": "code_analysis"},
        {
            "id": "second",
            "agent": "code_analysis",
            "needs": ["first"],
            "requires_approval": True,
            "parameters": {"max_complexity": 3},
        },
    ]
    task = cluster.submit("Needs a decision", plan={"steps": steps})
    dependant = cluster.submit("Comes later", depends_on=[task])
    late = cluster.submit("Too late", depends_on=[task], deadline_seconds=0.01)

    approval = page.get_by_role("article").filter(has_text="Needs a decision")
    expect(approval).to_contain_text('"max_complexity": 3')
    expect(approval).to_contain_text("Sources/Base/TextEncoding")
    expect(page.get_by_role("row").filter(has_text="Comes later")).to_contain_text(f"1 other task to complete. {task}")
    page.get_by_role("button", name="Purge Too late").click()
    page.get_by_role("dialog").get_by_role("button", name="Purge").click()
    expect(page.get_by_role("button", name="Purge Too late")).to_have_count(0)
    assert cluster.wait_for(late)["status"] == "failed"

    approval.get_by_role("button", name="Approve").click()
    assert cluster.wait_for(dependant)["status"] == "completed"
    page.goto(f"/ui/tasks/{task}")
    expect(page.get_by_role("region", name="Timeline")).to_contain_text("Approved by manager.")
    expect(page.get_by_role("img", name="first (completed); second (completed), after first")).to_be_visible()


@pytest.mark.slow
def test_search_counts_and_bulk_actions(page, cluster):
    tasks = [cluster.submit(f"Batch {number}", auto_execute=False) for number in range(3)]
    log_in(page, "/ui/tasks", "analyst")
    page.get_by_role("searchbox", name="Search").fill("batch")
    rows = page.locator("tbody tr")
    expect(rows).to_have_count(3)
    page.get_by_role("link", name="Pending or waiting 3").click()
    assert page.url.endswith("/ui/tasks?q=batch&status=pending")

    page.get_by_label("Select all").check()
    page.get_by_label("Select Batch 0").uncheck()
    page.get_by_role("button", name="Cancel 2 tasks").click()
    page.get_by_role("dialog").get_by_role("button", name="Cancel 2 tasks").click()
    expect(rows).to_have_count(1)
    page.get_by_role("link", name="Cancelled 2").click()
    page.get_by_label("Select Batch 1").check()
    page.get_by_role("button", name="Replay 1 task").click()
    expect(page.get_by_role("dialog")).to_contain_text("Effects are repeated.")
    page.get_by_role("dialog").get_by_role("button", name="Replay 1 task").click()
    expect(page.get_by_role("link", name="Completed 1")).to_be_visible()
    assert [cluster.api("GET", f"/tasks/{task}")["status"] for task in tasks] == ["pending", "completed", "cancelled"]
    page.get_by_role("searchbox", name="Search").fill(tasks[0])
    expect(page.get_by_role("heading", level=1)).to_have_text("Batch 0")


@pytest.mark.slow
def test_the_list_has_a_time_filter_and_keeps_its_scroll_position(page, cluster):
    tasks = [cluster.submit(f"Scrolled {number}", auto_execute=False) for number in range(30)]
    log_in(page, "/ui/tasks?q=scrolled&created_after=2999-01-01T00:00:00Z", "analyst")
    expect(page.get_by_text("No task matches.")).to_be_visible()
    page.get_by_label("Time").select_option("The last hour")
    expect(page.locator("tbody tr")).to_have_count(len(tasks))
    oldest = page.get_by_role("link", name="Scrolled 0", exact=True)
    expect(oldest).not_to_be_in_viewport()
    oldest.click()
    expect(page.get_by_role("heading", level=1)).to_have_text("Scrolled 0")
    page.go_back()
    expect(oldest).to_be_in_viewport()
    for task in tasks:
        cluster.api("POST", f"/tasks/{task}/cancel")


def test_charts_are_drawn_and_artifacts_download(page, cluster):
    data = "size,colour\n" + "".join(f"{number},{'red' if number % 3 else 'blue'}\n" for number in range(30))
    task = cluster.submit("Charts", task_type="data_analysis", parameters={"data": data})
    log_in(page, f"/ui/tasks/{task}?tab=artifacts")
    expect(page.get_by_role("table", name="rows by colour")).to_have_text("redrows: 20bluerows: 10")
    with page.expect_download() as download:
        page.get_by_role("button", name="Download colour.vl.json").click()
    assert download.value.suggested_filename == "colour.vl.json"
    assert json.loads(download.value.path().read_text())["mark"] == "bar"


@pytest.mark.slow
def test_a_custom_agent_is_created_edited_and_run(page, cluster):
    log_in(page, "/ui/agents", "manager")
    page.get_by_role("link", name="New agent").click()
    page.get_by_label("Name", exact=True).fill("Note finder")
    page.get_by_label("Prompt").fill("What is left to do?")
    page.get_by_label("Task types").fill("notes")
    page.locator("summary", has_text="Code analysis").click()
    page.get_by_role("checkbox", name="markers").check()
    page.get_by_role("button", name="Save").click()
    page.get_by_role("link", name="Edit").click()
    page.get_by_label("Prompt").fill("List the notes.")
    page.get_by_role("button", name="Save").click()
    expect(page.locator("pre")).to_have_text("List the notes.")

    # A concurrent change is not overwritten, and the form keeps its input.
    page.get_by_role("link", name="Edit").click()
    page.get_by_label("Prompt").fill("Too late.")
    cluster.api("PATCH", "/agents/note_finder", {"description": "Changed meanwhile"})
    page.get_by_role("button", name="Save").click()
    expect(page.get_by_role("alert")).to_contain_text("Another user changed this")
    expect(page.get_by_label("Prompt")).to_have_value("Too late.")

    page.get_by_role("link", name="Back", exact=True).click()
    page.get_by_role("link", name="New task").click()
    page.get_by_label("Target").fill("Sources/Base/TextEncoding")
    page.get_by_role("button", name="Submit").click()
    expect(status(page)).to_have_text("completed")
    expect(page.get_by_role("region", name="Timeline")).to_contain_text("note_finder")


@pytest.mark.three_nodes
@pytest.mark.slow
def test_providers_and_members_are_controlled(page, cluster):
    log_in(page, "/ui/providers")
    state = page.get_by_role("row").filter(has_text="2. openai").locator(".badge")
    cluster.api("POST", "/agents/ai-providers/openai/breaker/open")
    expect(state).to_have_text("open")
    page.get_by_role("button", name="Reset openai").click()
    expect(state).to_have_text("closed")
    page.get_by_role("button", name="Disable openai").click()
    page.keyboard.press("Enter")
    expect(state).to_have_text("disabled")
    page.get_by_role("button", name="Enable openai").click()
    expect(state).to_have_text("closed")

    page.get_by_role("link", name="System").click()
    follower = next(member["name"] for member in cluster.api("GET", "/cluster")["members"] if not member["leader"])
    row = page.get_by_role("row").filter(has_text=follower)
    row.get_by_role("button", name="Drain").click()
    page.get_by_role("dialog").get_by_role("button", name="Drain").click()
    expect(row).to_contain_text("suspended")
    row.get_by_role("button", name="Resume").click()
    row.get_by_role("button", name="Make leader").click()
    page.get_by_role("button", name="Transfer leadership").click()
    expect(row.locator(".badge", has_text="leader")).to_be_visible()
    expect(page.get_by_role("region", name="Service levels")).to_contain_text("without a server error")


@pytest.mark.slow
def test_a_provider_test_shows_each_check(page, cluster):
    # The first call takes longer than the load balancer allows a request without Prefer.
    cluster.simulate("groq", latency_ms=7000)
    try:
        log_in(page, "/ui/providers")
        page.get_by_role("button", name="Test groq").click()
        dialog = page.get_by_role("dialog", name="Test of groq")
        expect(dialog.get_by_role("status")).to_have_text("Testing chat…")
        eventually(lambda: request("GET", f"{cluster.simulator_url}/control/groq")["calls"], "the first call")
        # For the stream, and instead of the tool call.
        cluster.simulate("groq", replies=[{"text": "Hello"}] * 2)
        expect(dialog.locator(".badge")).to_have_text(["ok", "ok", "failed", "ok", "unsupported"])
        checks = dialog.get_by_role("log", name="Checks").locator("p")
        expect(checks.nth(2)).to_contain_text("tools failed the model did not call the tool To fix: set tools: false")
        expect(checks.nth(4)).to_have_text("embeddings unsupported embedding_model is not set")
        expect(dialog.get_by_role("status")).to_have_count(0)
        dialog.get_by_role("button", name="Close").click()
        expect(dialog).to_have_count(0)
    finally:
        cluster.simulate("groq")


def test_a_report_without_the_model_shows_the_reason(page, cluster):
    notice = page.get_by_role("status").filter(has_text="The configured model was not used.")
    cluster.simulate("groq", replies=[{"text": "1.0.0"}] * 9)
    try:
        task = cluster.wait_for(cluster.submit("Rejected output"))
    finally:
        cluster.simulate("groq")
    [result] = task["agent_results"].values()
    assert result["model_error"].startswith("groq: unusable response")
    log_in(page, f"/ui/tasks/{task['task_id']}")
    expect(notice).to_contain_text(result["model_error"])

    task = cluster.wait_for(cluster.submit("Accepted output", parameters={"code": CODE, "language": "python"}))
    page.goto(f"/ui/tasks/{task['task_id']}")
    expect(status(page)).to_have_text("completed")
    expect(notice).to_have_count(0)


def test_a_rejection_is_named_and_a_selected_row_stays_current(page, cluster):
    step = {"id": "a", "agent": "code_analysis", "requires_approval": True}
    task = cluster.submit("Unwanted", plan={"steps": [step]})
    log_in(page, "/ui/tasks?q=unwanted&status=waiting_approval")
    page.get_by_label("Select Unwanted").check()
    cluster.api("POST", f"/tasks/{task}/reject", {"reason": "not now"})
    expect(page.locator("tbody .badge")).to_have_text("failed")
    page.get_by_role("link", name="Unwanted").click()
    expect(page.get_by_role("alert")).to_contain_text("A step was rejected: not now.")


def test_the_form_shows_what_is_wrong(page):
    log_in(page, "/ui/tasks/new")
    page.get_by_role("button", name="Submit").click()
    expect(page.get_by_role("alert")).to_have_text("Target: one of target, code is required.")
    page.get_by_text("More options").click()
    page.get_by_label("Priority").fill("99")
    page.get_by_text("More options").click()
    page.get_by_role("button", name="Submit").click()
    expect(page.get_by_label("Priority")).to_be_focused()


def test_a_finished_task_is_deleted_after_a_confirmation(page, cluster):
    task = cluster.submit("Obsolete", auto_execute=False)
    cluster.api("POST", f"/tasks/{task}/cancel")
    log_in(page, f"/ui/tasks/{task}")
    page.get_by_role("button", name="Delete", exact=True).click()
    page.get_by_role("dialog").get_by_role("button", name="Delete task").click()
    expect(page.get_by_role("heading", name="Tasks", level=1)).to_be_visible()
    assert cluster.api("GET", "/tasks?q=obsolete")["total"] == 0

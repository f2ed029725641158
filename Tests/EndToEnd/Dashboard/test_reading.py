"""Children, tags, waits and the scope of statistics, in the API, the CLI and the browser."""

import json

import pytest
from harness import eventually, unique
from harness.browser import log_in
from mocks import Worker
from playwright.sync_api import expect
from test_conversations import command
from test_rendering import HOSTILE, check

TOOL = {"name": "find_parcel", "description": "Finds a parcel.", "parameters": {"type": "object"}}


@pytest.fixture
def worker(cluster):
    name = unique("reading")
    cluster.api("POST", "/agents", {"name": name, "queue": name})
    return Worker(cluster, name, "reader")


def start(worker, title, **fields):
    worker.cluster.submit(title, task_type=worker.queue, parameters={}, **fields)
    return worker.claim(protocol=2)


def call_model(cluster, job, **fields):
    body = {"model": "openai", "messages": [{"role": "user", "content": "Where is it? " * 200}], **fields}
    cluster.send("POST", "/v1/chat/completions", body, job["lease"]).require_success("the model call")


def evict(cluster, task):
    """The progress has a concurrency key only while its task is in the replicated state."""
    cluster.api("PATCH", "/cluster/settings", {"retained_limit_bytes": 1})
    try:
        eventually(lambda: not cluster.api("GET", f"/tasks/{task}/progress")["concurrency_key"], "the eviction")
    finally:
        cluster.api("PATCH", "/cluster/settings", {"retained_limit_bytes": 96 << 20})


def test_a_parent_shows_its_children(page, cluster, worker):
    tag = unique("customer:")
    job = start(worker, "Nightly import", tags=[tag, "beta"], concurrency_key=tag)
    parent = job["task_id"]
    for number in range(3):
        task = {"title": f"Part {number}", "task_type": worker.queue, "tags": [tag]}
        worker.call("spawn", {"lease": job["lease"], "name": task["title"], "task": task})
        child = worker.claim(protocol=2)
        call_model(cluster, child)
        error = {"message": f"row {number} has no price", "retry": False}
        worker.complete(child, **({"error": error} if number else {"result": None}))
    worker.complete(job, error={"message": "too few parts", "retry": False})
    cost = cluster.wait_for(parent)["execution_metadata"]["children_cost_usd"]

    def check_lists():
        children = ["Part 2", "Part 1", "Part 0"]
        for query, titles in {
            f"tag={tag}": [*children, "Nightly import"],
            f"tag={tag},beta": ["Nightly import"],
            f"tag={tag[:-1]}": [],
            f"q={tag}&children=false": ["Nightly import"],
            f"task_type={worker.queue}&children=false": ["Nightly import"],
            f"parent_id={parent}": children,
        }.items():
            found = cluster.api("GET", f"/tasks?{query}&counts=true&consistency=strong")
            assert [task["title"] for task in found["tasks"]] == titles, query
            assert found["total"] == sum(found["status_counts"].values()) == len(titles), query
        assert {(task["parent_title"], *task["tags"]) for task in found["tasks"]} == {("Nightly import", tag)}

    check_lists()
    evict(cluster, parent)
    check_lists()

    text = eventually(lambda: "too few" in (text := command(cluster, "task", "get", parent)) and text, "node1")
    assert f"{cost} USD with its children, 0 USD without" in text
    assert "2 of its children failed" in text and "has no price" in text
    assert "row 1 has no price" in command(cluster, "task", "children", parent)
    assert command(cluster, "task", "list", "--parent", parent).count("Nightly import") == 3
    assert "Part" not in command(cluster, "task", "list", "--tag", tag, "--no-children")

    log_in(page, f"/ui/tasks/{parent}", "manager")
    expect(page.get_by_role("alert").first).to_contain_text("Agent error: too few parts")
    expect(page.locator(".stat", has_text="with children")).to_contain_text(f"${cost:.4f}")
    expect(page.get_by_role("region", name="Children").get_by_role("status")).to_contain_text("2 child tasks failed.")
    assert check(page, "parent", with_axe=False) == []
    page.get_by_role("link", name=tag).click()
    expect(page.get_by_text("Child of Nightly import")).to_have_count(3)
    assert check(page, "tags") == []
    page.get_by_label("Hide children").click()
    expect(page.get_by_role("table", name="Tasks").locator("tbody tr")).to_have_count(1)


def test_the_limits_of_tags(cluster, worker):
    most = [f"{number:064}" for number in range(16)]
    flags = [f"--tag={tag}" for tag in most]
    task = json.loads(command(cluster, "task", "submit", "--type", worker.queue, "--hold", "-o", "json", *flags))
    assert task["tags"] == most
    cluster.api("POST", f"/tasks/{task['task_id']}/cancel")
    for tags in [*most, "more"], ["x" * 65], [""], ["a,b"], ["a b"], ["a", "a"], [1], "a":
        reply = cluster.send("POST", "/api/v1/tasks", {"title": "t", "task_type": worker.queue, "tags": tags})
        assert (reply.status, reply.json["errors"][0]["field"]) == (422, "tags")
    for query in "tag=", "tag=a,,b", "tag=a%20b", "children=no":
        assert cluster.send("GET", f"/api/v1/tasks?{query}").status == 400


def test_a_task_that_waits_after_a_response_was_cut_off(page, cluster, worker):
    job = start(worker, "Parcel search")
    task = job["task_id"]
    call_model(cluster, job, max_tokens=2, tools=[{"type": "function", "function": TOOL}], tool_choice="none")
    worker.call("wait", {"lease": job["lease"], "name": "reply", "topics": ["user"]})
    worker.complete(job, wait=["reply"])
    cluster.wait_for(task, {"pending"})
    eventually(lambda: " waiting " in command(cluster, "task", "list", "--type", worker.queue), "the label")
    assert "pending" not in command(cluster, "task", "get", task)

    log_in(page, f"/ui/tasks?task_type={worker.queue}", "manager")
    expect(page.locator("tbody .badge")).to_have_text("waiting for a message")
    page.get_by_role("link", name="Parcel search").click()
    expect(page.locator(".subtitle .badge")).to_have_text("waiting for a message")
    expect(page.locator("main")).not_to_contain_text("pending")
    call = page.locator(".entry.model_call")
    call.get_by_text("cut off").click()
    call.get_by_text("find_parcel").click()
    for text in "Finds a parcel.", '"max_tokens": 2', "cut off at the token limit":
        expect(call).to_contain_text(text)
    assert check(page, "call", with_axe=False) == []
    cluster.api("POST", f"/tasks/{task}/cancel")


def test_an_approval_shows_its_draft_and_its_expiry(page, cluster, worker):
    draft = f'Dear Ann,\n\nyour "parcel" is late. {HOSTILE}'
    request = {"name": "send", "subject": "Send the letter", "details": {"to": "Ann", "body": draft + "\u202e\x08"}}
    first, second = start(worker, "Letter"), start(worker, "Letter")
    worker.complete(first, approval=request | {"timeout_seconds": 9000})
    worker.call("wait", {"lease": second["lease"], "name": "decision", "approval": request, "seconds": 9000})
    worker.complete(second, wait=["decision"])
    log_in(page, "/ui/inbox", "manager")
    approvals = page.get_by_role("article", name="of Letter")
    expect(approvals).to_contain_text(["Expiresin 2 h"] * 2)
    assert draft + "\\u202e\\u0008" in approvals.first.locator("pre").all_text_contents()
    assert check(page, "inbox", with_axe=False) == []
    eventually(lambda: "the request expires at" in command(cluster, "task", "get", first["task_id"]), "node1")
    assert '  | Dear Ann,\n  | \n  | your "parcel"' in command(cluster, "task", "get", first["task_id"])
    for job in first, second:
        cluster.api("POST", f"/tasks/{job['task_id']}/cancel")


def test_the_overview_states_whose_spend_it_shows(page, cluster, worker):
    job = start(worker, "Of another user")
    call_model(cluster, job)
    worker.complete(job, result=None)
    assert cluster.api("GET", "/usage")["scope"] == "all"
    stored = f"SELECT count(*) FROM tasks WHERE task_id = '{job['task_id']}' AND status = 'completed'"
    eventually(lambda: int(cluster.psql("-c", stored)), "the projection")
    log_in(page, "/ui/?range=24h", "manager")
    cost = page.locator(".stat", has_text="Cost of these tasks").locator(".value")
    eventually(lambda: cost.inner_text() not in ("\N{EN DASH}", "$0.00"), "the cost of another user's task")
    expect(page.locator(".stat", has_text="Your model spend")).to_contain_text("only your and your teams' calls")
    expect(page.get_by_role("region", name="Spend")).to_contain_text("only your and your teams' calls")
    assert check(page, "overview", with_axe=False) == []

"""A task's stream, its message box and its children."""

import pytest
from harness import request
from harness.browser import log_in
from mocks import Worker
from playwright.sync_api import expect


def start(cluster, name, title):
    cluster.api("POST", "/agents", {"name": name, "queue": name})
    worker = Worker(cluster, name, "worker-1")
    return cluster.submit(title, task_type=name, parameters={}), worker, worker.claim(protocol=2)


@pytest.mark.slow
def test_a_chat_is_tried_without_a_client(page, cluster):
    task_id, worker, job = start(cluster, "support_chat", "Order support")

    def emit(part, *values, **fields):
        worker.call("emit", {"writes": [{"lease": job["lease"], "part": part, "index": 0, "values": values, **fields}]})

    def receive(name):
        return worker.call("wait", {"lease": job["lease"], "name": name, "topics": ["user"], "seconds": 3600})["value"]

    log_in(page, f"/ui/tasks/{task_id}", "manager")
    blocks = page.get_by_role("log").locator("p")
    emit("greeting", "How can", " I <b>help</b>?", end=[])
    emit("draft", "An unfinished thought")
    expect(blocks).to_have_text(["How can I <b>help</b>?", "An unfinished thought"])
    receive("first")
    worker.complete(job, wait=["first"])
    expect(page.get_by_text("Waiting for a message on user. Times out")).to_be_visible()

    box = page.get_by_role("textbox", name="Message")
    box.fill("Where is my order?")
    box.press("Enter")
    job = worker.claim(protocol=2)
    assert receive("first")["value"] == "Where is my order?"
    emit("reply", {"order": 17}, "It ships today.", end=[])
    expect(blocks).to_have_text(["How can I <b>help</b>?", "Where is my order?", '{ "order": 17 }', "It ships today."])

    expect(box).to_be_empty()
    page.get_by_label("Send as JSON").check()
    box.fill("{")
    box.press("Enter")
    expect(page.get_by_role("alert")).to_contain_text("not valid JSON")
    box.fill('{"stars": 5}')
    box.press("Enter")
    expect(box).to_be_empty()
    assert receive("second")["value"] == {"stars": 5}
    expect(page.locator(".entry.wait", has_text="woken")).to_have_count(2)
    expect(page.locator(".entry.wait")).to_have_count(2)
    worker.complete(job, result=None)
    expect(box).to_have_count(0)
    expect(page.locator(".entry.message").first).to_contain_text("user from manager")
    expect(page.locator(".entry.wait").first).to_contain_text("For a message on user")


@pytest.mark.slow
def test_children_are_a_tree_with_their_cost(page, cluster):
    task_id, worker, job = start(cluster, "survey", "Market survey")

    def spawn(parent, title):
        worker.call("spawn", {"lease": parent["lease"], "name": title, "task": {"title": title, "task_type": "survey"}})

    spawn(job, "Europe")
    spawn(worker.claim(protocol=2), "France")
    grandchild = worker.claim(protocol=2)
    cluster.simulate("groq", tokens=2000)
    question = {"model": "groq", "messages": [{"role": "user", "content": "Summarise."}]}
    request("POST", f"{cluster.url}/v1/chat/completions", question, {"Authorization": f"Bearer {grandchild['lease']}"})
    cluster.simulate("groq")
    worker.complete(grandchild, result=None)
    cost = cluster.wait_for(grandchild["task_id"])["execution_metadata"]["cost_usd"]
    for number in range(20):
        spawn(job, f"Region {number}")

    log_in(page, f"/ui/tasks/{task_id}", "manager")
    tree = page.get_by_role("region", name="Children")
    tree.get_by_role("button", name="Next").click()
    expect(tree.locator(".child-row").get_by_role("link")).to_have_text(["Region 19"])
    tree.get_by_role("button", name="Previous").click()
    tree.get_by_role("button", name="Show 1 child task").click()
    for title in "Europe", "France":
        expect(tree.locator(".child-row", has_text=title)).to_contain_text(f"${cost:.4f}")
    tree.get_by_role("link", name="France").click()
    expect(page.get_by_role("heading", level=1)).to_have_text("France")
    page.get_by_role("link", name="Parent task").click()
    expect(page.get_by_role("heading", level=1)).to_have_text("Europe")
    cluster.api("POST", f"/tasks/{task_id}/cancel")

    page.goto("/ui/agents/survey/edit")
    page.get_by_label("Allowed children").fill("code_review")
    page.get_by_label("Cancellation grace").fill("30")
    page.get_by_label("Replay model calls").check()
    page.get_by_role("button", name="Save").click()
    definition = page.get_by_role("region", name="Definition")
    for text in "code_review", "30.0 s", "replayed in later attempts":
        expect(definition).to_contain_text(text)

"""Conversations on the command line and in the dashboard."""

import json
import threading

import amas
import pytest
from harness import eventually, execute, unique
from harness.browser import log_in
from playwright.sync_api import expect

KEY = "shop/42 <b>ü?"


def reply(ctx):
    if ctx.message == "fail":
        raise amas.NonRetryableError("the order is unknown")
    if ctx.message.startswith("reject"):
        raise amas.NonRetryableError(ctx.message)
    ctx.history.append(ctx.message)
    ctx.state["turns"] = ctx.state.get("turns", 0) + 1
    text = f"{ctx.state['turns']}: {ctx.message}"
    if ctx.message == "stream":
        ctx.emit(text)
    return text


@pytest.fixture
def agent(cluster):
    name = unique("support")
    worker = amas.Worker(queue=name, url=cluster.url, token=cluster.key)
    worker.agent(name, conversation=True)(reply)
    thread = threading.Thread(target=worker.run)
    thread.start()
    eventually(lambda: cluster.send("GET", f"/api/v1/agents/{name}").status == 200, "the agent")
    yield name
    worker.stop()
    thread.join()


def command(cluster, *words, **options):
    environment = {"AMAS_URL": cluster.node_url("node1"), "AMAS_TOKEN": cluster.key}
    return execute(cluster.amas, *words, env=environment, **options)


def test_a_chat_on_the_command_line(cluster, agent):
    assert command(cluster, "chat", agent, KEY, input="hello\n\nstream\n") == "1: hello\n2: stream\n"
    assert command(cluster, "chat", agent, KEY, input="fail\nagain\n", exit_codes=[1]) == "3: again\n"
    assert KEY in command(cluster, "conversations", "list", "--agent", agent)
    assert json.loads(command(cluster, "conversations", "get", agent, KEY))["state"] == {"turns": 3}
    assert command(cluster, "conversations", "history", agent, KEY).split() == ['"hello"', '"stream"', '"again"']
    command(cluster, "conversations", "delete", agent, KEY)
    assert command(cluster, "chat", agent, KEY, input="hello\n") == "1: hello\n"


def test_an_administrator_reads_continues_and_deletes_a_conversation(page, cluster, agent):
    command(cluster, "chat", agent, KEY, input="<i>hello\nfail\n", exit_codes=[1])
    log_in(page, f"/ui/conversations?agent={agent}", "admin")
    page.get_by_role("link", name=KEY).click()
    expect(page.get_by_role("article", name="Turn 1")).to_contain_text("1: <i>hello")
    expect(page.get_by_role("article", name="Turn 2")).to_contain_text("the order is unknown")

    page.get_by_label("Message").fill("stream")
    page.get_by_role("button", name="Send").click()
    expect(page.get_by_role("article", name="Turn 3").get_by_text("2: stream")).to_have_count(1)
    expect(page.get_by_role("region", name="State", exact=True)).to_contain_text('"turns": 2')

    token = command(cluster, "conversations", "token", agent, KEY).strip()
    assert cluster.api("GET", "/chat/ai-sdk/messages", token=token) == {"messages": []}
    page.get_by_role("button", name="Revoke tokens").click()
    page.get_by_role("dialog").get_by_role("button", name="Revoke tokens").click()
    expect(page.get_by_text("The tokens are revoked.")).to_be_visible()
    assert cluster.send("GET", "/api/v1/chat/ai-sdk/messages", token=token).status == 401

    page.get_by_role("button", name="Delete").click()
    page.get_by_role("dialog").get_by_role("button", name="Delete").click()
    expect(page.get_by_role("heading", name="Conversations")).to_be_visible()
    expect(page.get_by_text("There are no conversations")).to_be_visible()


def test_invisible_characters_of_a_message_are_marked(page, cluster, agent):
    path = f"/agents/{agent}/conversations/marked/messages"
    cluster.wait_for(cluster.api("POST", path, {"value": "a\u202eb\u200b\u2028 ❤\ufe0f"})["task_id"])
    log_in(page, f"/ui/conversations?agent={agent}", "admin")
    page.get_by_role("link", name="marked").click()
    shown = "a\\u202eb\\u200b\\u2028 ❤\ufe0f"
    expect(page.get_by_role("article", name="Turn 1").locator("p")).to_contain_text([shown, f"1: {shown}"])


def test_every_page_marks_the_invisible_characters_of_an_error(page, cluster, agent):
    path = f"/agents/{agent}/conversations/failed/messages"
    task_id = cluster.api("POST", path, {"value": "reject\u202e\u200b"})["task_id"]
    eventually(lambda: cluster.api("GET", f"/tasks/{task_id}")["status"] == "failed", "the failure")
    log_in(page, "/ui/")
    for address in f"/ui/tasks/{task_id}", f"/ui/tasks?agent={agent}":
        page.goto(address)
        expect(page.get_by_role("main")).to_contain_text("reject\\u202e\\u200b")
        assert not {"\u202e", "\u200b"} & set(page.get_by_role("main").text_content())

"""Finding, repairing and erasing the conversations of customers."""

import json
import threading

import amas
import openai
import pytest
from harness import eventually, unique
from harness.browser import log_in
from playwright.sync_api import expect
from test_rendering import check

KEY = "chat 1/<b>ü+?"
ACCOUNT = 2**60 + 1


def reply(ctx):
    if ctx.message == "broken" and not ctx.state.get("repaired"):
        raise amas.NonRetryableError("the state is broken")
    if ctx.message == "refund":
        for piece in "Let me ", "see.":
            ctx.emit_reasoning(piece)
        ctx.approval("refund", "Refund <b>order</b> 7?", {"cents": 500})
    if ctx.message == "delegate":
        ctx.spawn(f"{ctx.agent}_clerk", {}, detached=True)
    if ctx.message == "think":
        with openai.OpenAI(base_url=ctx.base_url, api_key=ctx.api_key) as model:
            model.chat.completions.create(model="auto", messages=[{"role": "user", "content": "Hello"}])
    ctx.state.setdefault("account", ACCOUNT)
    return " and ".join([f"re: {ctx.message}", *ctx.new_messages()])


def clerk(ctx):
    ctx.approval("voucher", "Send a voucher?")


@pytest.fixture
def client(cluster):
    return amas.Client(cluster.url, cluster.key)


@pytest.fixture
def agent(cluster, client):
    name = unique("support")
    worker = amas.Worker(queue=name, url=cluster.url, token=cluster.key)
    worker.agent(f"{name}_clerk")(clerk)
    worker.agent(name, conversation=True)(reply)
    thread = threading.Thread(target=worker.run)
    thread.start()
    eventually(lambda: cluster.send("GET", f"/api/v1/agents/{name}").status == 200, "the agent")
    yield name
    for conversation in cluster.api("GET", f"/conversations?agent={name}")["conversations"]:
        client.conversation(name, conversation["key"]).delete()
    worker.stop()
    thread.join()


def assert_accessible(page, tmp_path, name):
    page.screenshot(path=tmp_path / f"{name}.png", full_page=True)
    size = page.viewport_size
    assert check(page, name) == []
    page.screenshot(path=tmp_path / f"{name}-phone.png", full_page=True)
    page.emulate_media(color_scheme="light")
    page.set_viewport_size(size)


def open_conversation(page, agent):
    log_in(page, f"/ui/conversations?agent={agent}")
    page.get_by_role("link", name=KEY).click()


def test_conversations_are_found_by_key_customer_and_status(page, client, agent, tmp_path):
    customer = unique("<b>ann & co/")
    client.conversation(agent, KEY, customer=customer).ask("first")
    client.conversation(agent, KEY).ask("<b>second")
    client.wait(client.conversation(agent, "failing", customer=customer).send("broken").id)
    client.conversation(agent, "waiting").send("refund")
    log_in(page, f"/ui/conversations?agent={agent}")
    rows = page.get_by_role("table", name="Conversations").locator("tbody tr")
    expect(rows).to_have_count(3)
    expect(rows.filter(has_text=KEY)).to_contain_text("<b>second")
    assert_accessible(page, tmp_path, "conversations")

    for status, key in ("Failed", "failing"), ("Waiting for approval", "waiting"):
        page.get_by_label("Status").select_option(label=status)
        expect(rows.locator("td.main a")).to_have_text([key])
    page.get_by_label("Status").select_option(label="Any")
    page.get_by_label("Customer", exact=True).fill(customer)
    expect(rows).to_have_count(2)
    page.get_by_label("Key", exact=True).fill(KEY)
    expect(rows.locator("td.main a")).to_have_text([KEY])
    page.get_by_label("Key", exact=True).fill(KEY[:-1])
    expect(page.get_by_text("No conversation matches.")).to_be_visible()


def test_approvals_of_a_turn_and_its_child_are_decided_in_the_conversation(page, client, agent, tmp_path):
    chat = client.conversation(agent, KEY, customer=unique("customer"))
    chat.ask("delegate", context={"page": "<b>/cart"})
    (child,) = client.tasks(agent=f"{agent}_clerk")
    turn = chat.send("refund")
    open_conversation(page, agent)
    first, second, third = (page.get_by_role("article", name=f"Turn {number}") for number in (1, 2, 3))
    expect(first).to_contain_text("Send a voucher?")
    expect(first).to_contain_text('"page": "<b>/cart"')
    expect(second).to_contain_text("Refund <b>order</b> 7?")
    expect(second.get_by_text("Let me see.", exact=True)).to_be_visible()
    assert_accessible(page, tmp_path, "approvals")

    chat.send("hurry", if_busy="steer")
    second.get_by_role("button", name="Approve").click()
    expect(second).to_contain_text("re: refund and hurry")
    expect(second.get_by_role("button", name="Approve")).to_have_count(0)
    expect(third.get_by_role("link", name="an earlier turn")).to_have_attribute("href", f"/ui/tasks/{turn.id}")
    first.get_by_role("button", name="Reject").click()
    page.get_by_role("dialog").get_by_role("button", name="Reject").click()
    assert client.wait(child.id, timeout=60).status == "failed"
    expect(first).not_to_contain_text("Send a voucher?")


def test_a_failed_turn_is_retried_after_its_state_is_edited(page, client, agent, tmp_path):
    chat = client.conversation(agent, KEY)
    chat.ask("hello")
    client.wait(chat.send("broken").id)
    open_conversation(page, agent)
    dialog = page.get_by_role("dialog")
    state = dialog.get_by_role("textbox", name="State")

    page.get_by_role("button", name="Edit state").click()
    state.fill("{")
    dialog.get_by_role("button", name="Save").click()
    expect(dialog).to_contain_text("not valid JSON")
    # The page behind the dialog reads the newer revision, which the dialog must not adopt.
    chat.set(chat.get()["revision"], state={"account": ACCOUNT, "note": "newer"})
    expect(page.locator(".code-block")).to_contain_text("newer")
    state.fill("{}")
    dialog.get_by_role("button", name="Save").click()
    expect(dialog.get_by_role("alert")).to_contain_text("revision")
    page.screenshot(path=tmp_path / "state.png")
    dialog.get_by_role("button", name="Back").click()

    page.get_by_role("button", name="Edit state").click()
    state.fill(json.dumps(json.loads(state.input_value()) | {"repaired": True}))
    dialog.get_by_role("button", name="Save").click()
    expect(dialog).to_have_count(0)
    assert chat.state() == {"account": ACCOUNT, "note": "newer", "repaired": True}
    page.get_by_role("button", name="Retry turn 2").click()
    expect(page.get_by_role("article", name="Turn 3")).to_contain_text("re: broken")
    expect(page.get_by_role("button", name="Retry")).to_have_count(0)


def test_a_customer_is_reached_from_the_inbox_and_erased(page, cluster, client, agent, tmp_path):
    customer = unique("../<b>ann & co?")
    client.conversation(agent, "earlier", customer=customer).ask("think")
    client.conversation(agent, KEY, customer=customer).ask("delegate")
    other = client.conversation(agent, "other", customer=unique("bob"))
    other.ask("think")
    log_in(page, "/ui/inbox")
    card = page.get_by_role("article").filter(has_text=customer)
    expect(card.get_by_role("link", name=KEY)).to_be_visible()
    assert_accessible(page, tmp_path, "inbox")
    card.get_by_role("link", name=customer).click()

    expect(page.get_by_role("heading", level=1)).to_have_text(f"Customer {customer}")
    expect(page.get_by_role("table", name="Conversations").locator("tbody tr")).to_have_count(2)
    expect(page.locator(".stat", has_text="0 failed").locator(".value")).to_have_text("1")
    assert_accessible(page, tmp_path, "customer")
    page.get_by_role("button", name="Erase").click()
    assert len(client.tasks(customer=customer)) == 3
    page.get_by_role("dialog").get_by_role("button", name="Erase").click()
    expect(page.get_by_text("The last erasure has finished: 2 conversations")).to_be_visible()
    expect(page.get_by_text("This customer has no conversations.")).to_be_visible()
    page.screenshot(path=tmp_path / "erased.png")
    assert (client.tasks(customer=customer), other.state()) == ([], {"account": ACCOUNT})


def test_the_agent_form_sets_the_allowed_conversations(page, cluster, agent):
    log_in(page, f"/ui/agents/{agent}_clerk/edit")
    page.get_by_label("Allowed conversations").fill(agent)
    page.get_by_role("button", name="Save").click()
    expect(page.get_by_role("region", name="Definition")).to_contain_text(f"Allowed conversations{agent}")
    assert cluster.api("GET", f"/agents/{agent}_clerk")["conversation_agents"] == [agent]

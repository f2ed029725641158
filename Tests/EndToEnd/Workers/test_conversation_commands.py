"""Customers, steering and repair on the command line."""

import json
import subprocess
import threading

import amas as sdk
import pytest
from harness import eventually, unique
from support import TIMEOUT
from token_holder import Holder

TURNS = {"conversation": True}


@pytest.fixture
def amas(cluster, tmp_path):
    def run(*words, code=0, text=""):
        environment = {"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key}
        options = {"env": environment, "cwd": tmp_path, "input": text, "capture_output": True, "text": True}
        result = subprocess.run([cluster.amas, *words], **options)
        assert result.returncode == code, result.stderr
        return result

    return run


@pytest.fixture
def document(amas):
    return lambda *words, **options: json.loads(amas(*words, "-o", "json", **options).stdout)


def test_what_the_commands_create_for_a_customer_is_listed_and_erased(amas, document, client, serve, tmp_path):
    def whose(ctx):
        return ctx.customer

    job, chat = serve(whose), serve(whose, TURNS)
    (tmp_path / "a.txt").write_text(unique("content"))
    customer, other = unique("ü/&? "), unique("other")
    uploads = {}
    for label in customer, other:
        option = "--customer", label
        uploads[label] = document("uploads", "create", "a.txt", *option)["upload_id"]
        assert amas("chat", chat, label, *option, "--attach", "a.txt", text="Hello\n").stdout.strip() == label
        amas("run", job, *option, "--attach", "a.txt")
        amas("task", "submit", "--type", job, *option, "--upload", "a.txt", "--wait")
        amas("conversations", "token", chat, label, *option)

    def listed(label):
        conversations = document("conversations", "list", "--customer", label)["conversations"]
        return [each["key"] for each in conversations], len(document("task", "list", "--customer", label)["tasks"])

    eventually(lambda: listed(customer) == ([customer], 3), "the customer's lists")
    before = len(document("uploads", "list")["uploads"])
    erasure = document("customers", "erase", customer)
    assert (erasure["status"], erasure["conversations"], erasure["tokens"]) == ("finished", 1, 1)
    assert (listed(customer), listed(other)) == (([], 0), ([other], 3))
    remaining = [upload["upload_id"] for upload in document("uploads", "list")["uploads"]]
    assert len(remaining) == before - 2 and uploads[other] in remaining and uploads[customer] not in remaining
    assert amas("customers", "erase", other).stdout.split()[:5] == ["CONVERSATIONS", "TASKS", "FILES", "TOKENS", "1"]


def test_usage_by_customer(cluster, document, queue):
    customer = unique("customer")
    cluster.api("PATCH", f"/agents/{queue.name}", {"replay_model_calls": False})
    for label in customer, unique("other"):
        queue.submit(customer=label)
        queue.chat(queue.job(None), label).require_success("chat")
    eventually(lambda: document("usage", "--agent", queue.name)["totals"]["calls"] == 2, "both calls")
    assert document("usage", "--customer", customer)["totals"]["calls"] == 1
    assert len(document("usage", "calls", "--customer", customer)["calls"]) == 1


def test_send_steers_a_turn(cluster, amas, document, client, serve):
    has_started, may_go_on = threading.Event(), threading.Event()

    def agent(ctx):
        has_started.set()
        may_go_on.wait(TIMEOUT)
        return [ctx.message, ctx.message_context, ctx.new_messages()]

    name = serve(agent, TURNS)
    send = "conversations", "send", name, "key"
    first = document(*send, "-", "--context", '{"page": 7}', text="first")["task_id"]
    assert has_started.wait(TIMEOUT)
    amas(*send, "refused", "--if-busy", "reject", code=1)
    for _ in range(2):
        amas(*send, '{"n": 2}', "--json", "--if-busy", "steer", "--idempotency-key", name)
    may_go_on.set()
    assert client.wait(first, timeout=TIMEOUT).data == ["first", {"page": 7}, [{"n": 2}]]

    holder = Holder(cluster, name, "key")
    assert holder.post("a", if_busy="steer").status == 403
    holder.token = amas("conversations", "token", name, "key", "--steer").stdout.strip()
    assert holder.post("a", if_busy="steer").status == 201


def test_a_failed_conversation_is_found_repaired_and_retried(amas, document, client, serve, tmp_path):
    def agent(ctx):
        if "cart" not in ctx.state:
            raise sdk.NonRetryableError("no cart")
        return [ctx.message, ctx.state["cart"], list(ctx.history)]

    name = serve(agent, TURNS)
    failed = document("conversations", "send", name, "broken", "Pay")["task_id"]
    search = "conversations", "list", "--agent", name
    eventually(lambda: document(*search, "--status", "failed", "--key", "broken")["conversations"], "the failure")
    assert "failed" in amas(*search).stdout
    assert document(*search, "--key", "broke")["conversations"] == []

    def change(*words, **options):
        revision = document("conversations", "get", name, "broken")["revision"]
        amas("conversations", "set", name, "broken", "--revision", revision, *words, **options)
        return revision

    change("--history", "-", text="[[1, 2]]")
    change("--history", "-", text=amas("conversations", "history", name, "broken").stdout, code=2)
    for text, items in ('[1,\n{"a": 2}]', [1, {"a": 2}]), ('{"a":\n3}', [{"a": 3}]), ("[]", []), ('"a"\n\n[4]\n', None):
        outdated = change("--history", "-", text=text)
        printed = amas("conversations", "history", name, "broken").stdout.splitlines()
        assert [json.loads(line) for line in printed] == (["a", [4]] if items is None else items)
    (tmp_path / "state.json").write_text('{"cart": 12345678901234567890}')
    amas("conversations", "set", name, "broken", "--revision", outdated, "--state", "state.json", code=1)
    change("--state", "state.json")

    retry = document("conversations", "retry", name, "broken")["task_id"]
    assert client.wait(retry, timeout=TIMEOUT).data == ["Pay", 12345678901234567890, ["a", [4]]]
    assert document("conversations", "retry", name, "broken", failed)["task_id"] == retry
    amas("conversations", "retry", name, "broken", code=1)


def test_conversation_agents(amas, document):
    name = unique("agent_")
    options = "--conversation-agents", "memory", "--conversation-agents", "cart"
    created = document("agents", "create", "--name", name, "--queue", name, *options)
    assert sorted(created["conversation_agents"]) == ["cart", "memory"]
    assert "memory" in amas("agents", "show", name).stdout
    assert not document("agents", "change", name, "--conversation-agents", "").get("conversation_agents")


SET = "conversations", "set", "a", "k", "--revision", "1"


@pytest.mark.parametrize(
    ("words", "text", "message"),
    [
        (SET, "", "give --state, --history or both"),
        ((*SET, "--state", "-", "--history", "-"), "", "only one of"),
        ((*SET, "--state", "-"), "{", "is not JSON"),
        ((*SET, "--history", "-"), "1\n{\n", "line 2"),
        ((*SET, "--history", "-"), "\n", "[] clears the history"),
        (("conversations", "send", "a", "k", "{", "--json"), "", "is not JSON"),
        (("conversations", "send", "a", "k", "v", "--context", "{"), "", "--context must be JSON"),
        (("customers", "erase", "c", "--team", "t", "--user", "u"), "", "either --team or --user"),
        (("customers", "erase", ""), "", "must not be empty"),
        (("uploads", "create", ".", "--team", "t"), "", "--team needs --customer"),
        (("task", "submit", "--file", "-", "--customer", "c"), "{}", "set customer in the file"),
    ],
)
def test_bad_arguments(amas, words, text, message):
    assert message in amas(*words, text=text, code=2).stderr

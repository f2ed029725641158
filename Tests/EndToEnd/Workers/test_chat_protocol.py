"""Customers, steering and repair over plain HTTP, with what the conformance scenarios do not reach."""

import json
import secrets
from urllib.parse import quote

import pytest
from harness import eventually, execute, unique
from raw_worker import problem
from token_holder import Holder


class Chat:
    def __init__(self, queue, key="k"):
        self.queue = queue
        self.path = f"/agents/{queue.name}/conversations/{quote(key, safe='')}"

    def post(self, value, **fields):
        return self.queue.send("POST", f"{self.path}/messages", {"value": value, **fields})

    def send(self, value="hello", **fields):
        return self.post(value, **fields).require_success("send").json["task_id"]

    def job(self):
        return self.queue.job(None, conversations=True)

    def complete(self, **change):
        self.queue.work("complete", self.job(), result="done", conversation=change)

    def fail(self):
        self.queue.work("complete", self.job(), error={"message": "broken", "retry": False})

    def get(self):
        return self.queue.send("GET", self.path).require_success("get").json


@pytest.fixture
def chat(cluster, queue):
    cluster.api("PATCH", f"/agents/{queue.name}", {"conversation": True, "conversation_agents": [queue.name]})
    return Chat(queue)


def keys(cluster, query):
    return sorted(found["key"] for found in cluster.api("GET", f"/conversations?{query}")["conversations"])


@pytest.mark.parametrize("is_evicted", [False, True])
def test_conversations_and_tasks_are_found_by_key_customer_and_failure(cluster, queue, chat, archive, is_evicted):
    label, key = unique("Zoë/"), unique("key &")
    failed, other = Chat(queue, key), Chat(queue, "other")
    tasks = [chat.send(customer=label)]
    chat.complete()
    tasks.append(failed.send(customer=label))
    failed.fail()
    last = other.send()
    other.complete()
    if is_evicted:
        archive(last)
    assert keys(cluster, f"customer={quote(label)}") == sorted(["k", key])
    assert keys(cluster, f"key={quote(key)}") == keys(cluster, f"agent={queue.name}&status=failed") == [key]
    assert keys(cluster, f"key={quote(key)}&team=nobody") == keys(cluster, f"key={quote(key[:-1])}") == []
    # The rows of an earlier release have no digest of their key.
    cluster.psql("-c", f"UPDATE conversations SET key_digest = NULL WHERE agent = '{queue.name}'")
    assert keys(cluster, f"key={quote(key)}") == [key]
    assert sorted(queue.listed(f"customer={quote(label)}")) == tasks
    summary = cluster.api("GET", f"/tasks/{tasks[1]}/conversation")
    assert (summary["key"], summary["customer"], summary["status"]) == (key, label, "failed")


def test_a_turn_that_keeps_its_worker_is_listed_as_waiting_for_its_approval(cluster, queue, chat):
    task_id = chat.send()
    queue.work("wait", chat.job(), name="ask", approval={"name": "refund", "subject": "Refund?"})
    assert queue.task(task_id)["status"] == "executing"
    assert queue.listed("status=waiting_approval") == [task_id]
    stored = f"SELECT status FROM tasks WHERE task_id = '{task_id}'"
    eventually(lambda: cluster.psql("-Atc", stored).strip() == "executing", "the task's row")
    assert queue.listed("status=waiting_approval") == [task_id]
    assert keys(cluster, f"agent={queue.name}&status=waiting_approval") == ["k"]


def test_the_ledger_and_the_audit_chain_outlive_an_erasure_without_the_label(cluster, queue, chat):
    label = unique("customer")
    for conversation, fields in (chat, {"customer": label}), (Chat(queue, "other"), {}):
        conversation.send(**fields)
        job = conversation.job()
        queue.chat(job, "hi").require_success("the model")
        queue.work("complete", job, result="done")
    eventually(lambda: cluster.api("GET", f"/usage?agent={queue.name}")["totals"]["calls"] == 2, "the ledger")
    report = cluster.api("DELETE", f"/customers/{label}")
    assert [report[name] for name in ("status", "conversations", "tasks")] == ["finished", 1, 1]
    assert cluster.api("GET", f"/usage?customer={label}")["totals"]["calls"] == 1
    assert len(cluster.api("GET", f"/usage/calls?customer={label}")["calls"]) == 1
    for owner, calls in ("customer_user=operator", 1), ("customer_team=red", 0):
        assert cluster.api("GET", f"/usage?customer={label}&{owner}")["totals"]["calls"] == calls
    assert keys(cluster, f"agent={queue.name}") == ["other"]
    audited = "SELECT count(*) FROM audit_logs WHERE action = 'customer.erase'"
    eventually(lambda: int(cluster.psql("-Atc", audited)), "the audit record")
    assert label not in execute("pg_dump", cluster.variables["AMAS_PG"])


def test_an_erasure_also_takes_the_turns_from_before_the_label(cluster, queue, chat, archive):
    label = unique("customer")
    early = chat.send()
    chat.complete()
    late = chat.send(customer=label)
    chat.complete()
    archive(late)
    assert cluster.api("DELETE", f"/customers/{label}")["status"] == "finished"
    assert not cluster.psql("-Atc", f"SELECT 1 FROM tasks WHERE task_id IN ('{early}', '{late}')")


def test_an_erasure_waits_for_a_dependent_task_and_refuses_new_work(cluster, queue):
    label = unique("customer")
    first = queue.submit(customer=label)
    queue.work("complete", queue.job(None), result="done")
    dependent = queue.submit(depends_on=[first])
    path = f"/customers/{label}"
    assert queue.send("DELETE", path, headers={"Prefer": "wait=1"}).status == 202
    refused = [
        queue.send("POST", "/tasks", {"title": "t", "task_type": queue.name, "customer": label}),
        queue.send("POST", f"/uploads?name=a.txt&customer={label}", b"text"),
        queue.send("POST", f"/files?name=a.txt&customer={label}", b"text"),
    ]
    assert {problem(reply) for reply in refused} == {(409, "wrong_state")}
    queue.work("complete", queue.job(None), result="done")
    assert queue.send("GET", path, headers={"Prefer": "wait=30"}).json["status"] == "finished"
    assert [queue.send("GET", f"/tasks/{task}?consistency=strong").status for task in (first, dependent)] == [404, 200]


@pytest.mark.parametrize("is_evicted", [False, True])
def test_a_sent_turn_keeps_its_files_after_its_senders_deletion(cluster, queue, chat, archive, is_evicted):
    chat.send()
    job = chat.job()
    headers = {"X-Amas-Lease": job["lease"]}
    file = queue.send("POST", "/work/create_file?name=note.txt", b"a note", headers).json
    to = {"agent": queue.name, "key": "memory"}
    sent = queue.work("send", job, name="note", message={"value": {"note": file}}, to=to).json["value"]["task_id"]
    queue.work("complete", job, result="done")
    chat.complete()
    if is_evicted:
        archive(sent)
    cluster.api("DELETE", chat.path)
    gone = f"SELECT 1 FROM task_deletions WHERE task_id = '{job['task_id']}' AND NOT EXISTS (TABLE task_erasures)"
    eventually(lambda: cluster.psql("-Atc", gone), "the sender's erasure")
    assert queue.task(sent)["status"] == "completed"
    assert queue.send("GET", f"/files/{file['id']}").text == "a note"


@pytest.mark.parametrize("is_evicted", [False, True])
def test_a_retry_keeps_the_limits_and_the_untrusted_sender_of_its_turn(cluster, queue, chat, archive, is_evicted):
    holder = Holder(cluster, queue.name, key="k", budget_usd=0.25)
    failed = holder.send("hello")
    chat.fail()
    if is_evicted:
        archive(failed)
    replies = [queue.send("POST", f"{chat.path}/retry", {"task_id": failed}) for _ in range(2)]
    assert len({reply.require_success("retry").json["task_id"] for reply in replies}) == 1
    job = chat.job()
    turn = queue.work("conversation", job).json
    assert (turn["sender"], turn["message"], job["budget_left_usd"]) == (holder.sender, "hello", 0.25)
    assert [unfinished["task_id"] for unfinished in turn["unfinished_turns"]] == [failed]


def test_a_repeated_retry_with_an_idempotency_key_starts_no_turn(queue, chat):
    chat.send()
    chat.fail()
    first = queue.send("POST", f"{chat.path}/retry", headers={"Idempotency-Key": queue.name}).json["task_id"]
    chat.fail()
    assert queue.send("POST", f"{chat.path}/retry", headers={"Idempotency-Key": queue.name}).json["task_id"] == first
    assert chat.get()["turns"] == 2


def test_a_redacted_text_is_not_written_back(queue, chat, archive):
    task_id = chat.send()
    key = "ghp_" + secrets.token_hex(18)
    chat.complete(state={"key": key, "step": 1})
    archive(task_id)
    read = chat.get()
    assert key not in json.dumps(read["state"])
    change = {"revision": read["revision"], "state": read["state"] | {"step": 2}}
    assert problem(queue.send("PATCH", chat.path, change)) == (422, "invalid")
    assert queue.send("PATCH", chat.path, change | {"state": {"step": 2}}).json["state"] == {"step": 2}


def test_a_state_must_be_an_object(queue, chat):
    chat.send()
    chat.complete()
    change = {"revision": chat.get()["revision"], "state": [1]}
    assert problem(queue.send("PATCH", chat.path, change)) == (422, "invalid")


def test_an_export_has_the_state_that_its_turn_has_read(queue, chat):
    chat.send()
    chat.complete(state={"count": 111})
    failed = chat.send()
    chat.fail()
    queue.send("PATCH", chat.path, {"revision": chat.get()["revision"], "state": {"count": 222}}).require_success("set")
    export = queue.send("GET", f"/tasks/{failed}/export").require_success("export").text
    assert '"count":111' in export.replace(" ", "")


def test_an_erasure_without_an_owner_is_refused_if_only_another_owner_has_the_customer(queue, chat):
    label = unique("customer")
    message = {"value": "hello", "customer": label}
    queue.send("POST", f"{chat.path}/messages?user=ann", message).require_success("send")
    refused = queue.send("DELETE", f"/customers/{label}")
    assert (refused.status, "the user ann" in refused.text) == (409, True)
    erased = queue.send("DELETE", f"/customers/{label}?user=ann", headers={"Prefer": "wait=30"})
    assert erased.json["conversations"] == 1


def test_a_childs_row_lacks_its_conversations_key_and_the_child_still_reports(cluster, queue, chat, archive):
    key = unique("sealed")
    conversation = Chat(queue, key)
    cluster.api("POST", "/agents", {"name": f"{queue.name}_job", "queue": queue.name})
    conversation.send()
    turn = conversation.job()
    task = {"title": "Export", "task_type": f"{queue.name}_job"}
    queue.work("spawn", turn, name="job", task=task, detached=True)
    queue.work("complete", turn, result="started")
    child = conversation.job()
    queue.work("complete", child, error={"message": "broken", "retry": False})
    archive(child["task_id"])
    row = cluster.psql("-Atc", f"SELECT spec FROM tasks WHERE task_id = '{child['task_id']}'")
    assert queue.name.encode().hex() in row
    assert key.encode().hex() not in row
    queue.send("POST", f"/tasks/{child['task_id']}/resume", {}).require_success("resume")
    queue.work("send", conversation.job(), name="report", message={"value": "exported"})
    assert conversation.get()["turns"] == 2

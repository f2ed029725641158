"""Approval waits, cancelled children, deadlines that cancel, and dropped messages on the cluster."""

import asyncio
import json

import amas
import pytest
from harness import eventually, execute, unique
from support import TIMEOUT, progress

DAY = 86_400


def open_requests(cluster, task_id, count):
    """Waits for this many open requests, and returns them by subject."""

    def read():
        requests = progress(cluster, task_id)["steps"][0]["open_approvals"]
        return len(requests) == count and {request["subject"]: request for request in requests}

    return eventually(read, f"{count} open requests")


def await_notifications(cluster, task_id, subjects):
    def read():
        listed = cluster.api("GET", "/notifications?limit=100")["notifications"]
        return {one["summary"]: one["request"] for one in listed if one["task_id"] == task_id}

    def expected():
        requests = progress(cluster, task_id)["steps"][0]["open_approvals"]
        return {one["subject"]: one["request"] for one in requests}

    eventually(lambda: sorted(listed := read()) == subjects and listed == expected(), f"notifications of {subjects}")


def command(cluster, *arguments):
    return execute(cluster.amas, "task", *arguments, env={"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key})


def statuses(client, task_id, kind):
    return [entry["status"] for entry in client.journal(task_id, kinds=[kind])]


def closed(client, task_id):
    return [event["data"]["outcome"] for event in client.events(task_id) if event["event"] == "approval_closed"]


@pytest.mark.parametrize("idle_seconds", [0, DAY])
def test_open_approvals_are_decided_one_by_one_while_another_branch_goes_on(cluster, client, serve, idle_seconds):
    async def agent(ctx):
        async def refund(order):
            try:
                return "approved: " + (await ctx.aapproval("refund", order, {"order": order})).reason
            except amas.Rejected as rejection:
                return "rejected: " + rejection.reason

        async def chat():
            await ctx.adelay(0.1)
            return await refund(await ctx.areceive("order"))

        return await asyncio.gather(refund("a"), refund("b"), chat())

    task = client.submit(serve(agent, idle_seconds=idle_seconds, version="v1"), max_attempts=1)
    first = open_requests(cluster, task.id, 2)
    client.send(task.id, "order", "c")
    requests = open_requests(cluster, task.id, 3)
    assert requests["a"] == first["a"] and requests["c"]["parameters"] == {"order": "c"}
    assert progress(cluster, task.id)["waiting"]["reason"] == "approval"
    if not idle_seconds:
        eventually(lambda: client.get(task.id).status == "waiting_approval", "the suspension")
    assert statuses(client, task.id, "approval") == ["awaited"] * 3
    assert command(cluster, "get", task.id).count("--request=refund@") == 3
    with pytest.raises(amas.APIError, match="several requests are open"):
        client.approve(task.id)

    client.reject(task.id, request=requests["b"]["request"], reason='"no"\né')
    await_notifications(cluster, task.id, ["a", "c"])
    with pytest.raises(amas.APIError, match="another request"):
        client.approve(task.id, request=requests["b"]["request"])
    command(cluster, "approve", task.id, "--request", requests["c"]["request"], "--reason", "fine")
    client.approve(task.id, reason="last")
    assert client.wait(task.id, timeout=TIMEOUT).data == ["approved: last", 'rejected: "no"\né', "approved: fine"]
    decided = {entry["details"]["order"]: entry["status"] for entry in client.journal(task.id, kinds=["approval"])}
    assert decided == {"a": "approved", "b": "rejected", "c": "approved"}
    assert closed(client, task.id) == ["rejected"]


def test_a_request_is_withdrawn_when_it_loses_a_race(cluster, client, serve):
    async def agent(ctx):
        request = asyncio.ensure_future(ctx.aapproval("send"))
        await ctx.areceive("stop")
        request.cancel()
        await asyncio.wait([request])
        return await ctx.areceive("end")

    task = client.submit(serve(agent, idle_seconds=0))
    await_notifications(cluster, task.id, ["send"])
    client.send(task.id, "stop", None)
    await_notifications(cluster, task.id, [])
    with pytest.raises(amas.APIError, match="awaiting approval"):
        client.approve(task.id)
    client.send(task.id, "end", "done")
    assert client.wait(task.id, timeout=TIMEOUT).data == "done"
    assert closed(client, task.id) == ["withdrawn"]


def test_a_resume_from_a_rejected_wait_asks_again(cluster, client, serve):
    task = client.submit(serve(lambda ctx: ctx.approval("pay").reason))
    client.reject(task.id, request=open_requests(cluster, task.id, 1)["pay"]["request"])
    assert "has rejected the request 'pay'" in client.wait(task.id, timeout=TIMEOUT).error
    client.resume(task.id, from_checkpoint=client.journal(task.id, kinds=["wait"])[0]["name"])
    client.approve(task.id, request=open_requests(cluster, task.id, 1)["pay"]["request"], reason="now")
    assert client.wait(task.id, timeout=TIMEOUT).data == "now"


def test_a_request_times_out_without_its_worker(client, queue):
    task_id = queue.submit()
    job = queue.job(None)
    queue.work("wait", job, name="w", approval={"name": "pay"}, seconds=0.2, take=False)
    eventually(lambda: statuses(client, task_id, "approval") == ["rejected"], "the timeout")
    assert queue.work("wait", job, name="w", approval={"name": "pay"}).json["value"] == {"kind": "timeout"}
    client.cancel(task_id)
    assert closed(client, task_id) == ["timeout"]


def test_an_archived_task_opens_its_request_again_under_a_new_id(cluster, client, queue, archive):
    task_id = queue.submit()
    job = queue.job(None)
    request = {"name": "pay", "details": {"text": "x" * 100_000}}
    queue.work("wait", job, name="w", approval=request)
    old = open_requests(cluster, task_id, 1)["pay"]
    queue.work("complete", job, error={"message": "broken", "retry": False})
    archive(task_id)
    client.resume(task_id)
    queue.work("wait", queue.job(None), name="w", approval=request)
    new = open_requests(cluster, task_id, 1)["pay"]
    assert new["request"] != old["request"] and new["parameters"] == request["details"]
    client.cancel(task_id)


def test_only_those_who_may_decide_see_details_or_decide(cluster, client, queue):
    task_id = queue.submit()
    queue.work("wait", queue.job(None), name="w", approval={"name": "pay", "details": {"iban": "NO93"}})
    cluster.create_user(name := unique("reader"), "viewer")
    token = cluster.token(name)
    for route in "progress", "journal":
        shown = cluster.send("GET", f"/api/v1/tasks/{task_id}/{route}?consistency=strong", None, token).text
        assert "pay@" in shown and "NO93" not in shown
    assert cluster.send("POST", f"/api/v1/tasks/{task_id}/approve", {}, token).status == 403
    client.cancel(task_id)


def test_bad_requests_and_too_many_are_refused(client, queue):
    task_id = queue.submit()
    job = queue.job(None)
    for approval in "pay", {}, {"name": ""}, {"name": "pay", "details": [1]}, {"name": "pay", "approved": True}:
        assert queue.post("wait", job, name="w", approval=approval).status == 422
    assert queue.post("wait", job, name="w", approval={"name": "pay"}, topics=["a"]).status == 422
    for number in range(256):
        queue.work("wait", job, name=f"w{number}", approval={"name": "pay"})
    assert "256 open approvals" in queue.post("wait", job, name="w", approval={"name": "pay"}).text
    queue.work("complete", job, wait=["w0"])
    assert statuses(client, task_id, "approval") == ["awaited"] + ["interrupted"] * 255
    client.cancel(task_id)


def test_a_cancelled_child_compensates_and_a_replay_leaves_its_next_run_alone(cluster, client, serve):
    undone = []

    def agent(ctx):
        if ctx.parent_id:
            try:
                return ctx.approval("book").reason
            except amas.Cancelled:
                ctx.step("undo", undone.append, ctx.task_id)
                raise
        child = ctx.spawn(ctx.task_type)
        ctx.receive("cancel")
        ctx.cancel(child)
        status = ctx.join([child])[0].status
        ctx.receive("end")
        return status

    task = client.submit(serve(agent, {"cancel_grace_seconds": 600}, idle_seconds=0))
    child = eventually(lambda: client.journal(task.id, kinds=["child"]), "the child")[0]["task_id"]
    open_requests(cluster, child, 1)
    client.send(task.id, "cancel", None)
    eventually(lambda: progress(cluster, task.id)["topics"] == ["end"], "the join")
    cluster.api("POST", f"/tasks/{child}/execute", {})
    open_requests(cluster, child, 1)
    client.send(task.id, "end", None)
    assert client.wait(task.id, timeout=TIMEOUT).data == "cancelled"
    client.approve(child, reason="again")
    assert client.wait(child, timeout=TIMEOUT).data == "again" and undone == [child]

    def audited():
        records = cluster.api("GET", "/audit?action=task.cancel&limit=100")["records"]
        return [record["details"] for record in records if record["resource"] == f"task/{child}"]

    assert eventually(audited, "the audit record") == [f"by task/{task.id}"]


def test_an_agent_cannot_cancel_another_task(client, serve, queue):
    other = queue.submit()
    task = client.submit(serve(lambda ctx: ctx.cancel(other)))
    assert "is not a child of this task" in client.wait(task.id, timeout=TIMEOUT).error
    assert client.get(other).status == "pending"
    client.cancel(other)


def test_a_deadline_can_start_compensation(client, serve):
    undone = []

    def agent(ctx):
        try:
            return ctx.delay(ctx.parameters["seconds"])
        except amas.Cancelled:
            ctx.step("undo", undone.append, "booking")
            raise

    name = serve(agent, {"cancel_grace_seconds": 600})
    # The worker must be running before the deadline starts.
    client.run(name, {"seconds": 0}, timeout=TIMEOUT)
    task = client.submit(name, {"seconds": DAY}, deadline_seconds=5, on_deadline="cancel")
    task = client.wait(task.id, timeout=TIMEOUT)
    assert (task.status, task["error_details"]["subject"], undone) == ("cancelled", "(deadline)", ["booking"])
    for fields in {"on_deadline": "cancel"}, {"on_deadline": "stop", "deadline_seconds": 1}:
        with pytest.raises(amas.APIError, match="on_deadline"):
            client.submit(name, **fields)


@pytest.mark.parametrize("is_archived", [False, True])
def test_a_resume_drops_a_received_and_an_unread_message(cluster, client, serve, archive, is_archived):
    parsed = []
    keys = set()

    def parse(text):
        parsed.append(text)
        keys.add(amas.current().idempotency_key)
        return int(text)

    def agent(ctx):
        ctx.receive("start")
        return [ctx.step("parse", parse, ctx.receive("number")) for _ in range(3)]

    task = client.submit(serve(agent, version="v1"), max_attempts=1)
    for text in "1", "bad", "2", "worse", "3":
        client.send(task.id, "number", text)
    client.send(task.id, "start", "go")
    assert client.wait(task.id, timeout=TIMEOUT).status == "failed"
    if is_archived:
        archive(task.id)
    ids = {
        one["value"]: one["id"] for one in json.loads(command(cluster, "messages", task.id, "-o", "json"))["messages"]
    }
    assert ids["bad"] in command(cluster, "messages", task.id)
    for unknown in "message.ffff", "bad":
        with pytest.raises(amas.APIError, match="drop_messages"):
            client.resume(task.id, drop_messages=[ids["bad"], unknown])
    command(cluster, "resume", task.id, "--drop-message", ids["bad"], "--drop-message", ids["worse"])
    assert client.wait(task.id, timeout=TIMEOUT).data == [1, 2, 3]
    assert parsed == ["1", "bad", "2", "3"] and len(keys) == 4
    if is_archived:
        archive(task.id)
    assert statuses(client, task.id, "message") == ["received", "dropped"] * 2 + ["received"] * 2


def test_a_resume_from_a_wait_keeps_the_key_of_a_call_whose_arguments_have_changed(client, serve):
    price = {"a": 1, "b": 0}
    keys = []

    def charge(cents):
        keys.append(amas.current().idempotency_key)

    def agent(ctx):
        for _ in range(2):
            ctx.step("charge", charge, price[ctx.receive("item")])
        if not price["b"]:
            raise amas.NonRetryableError("no price")

    task = client.submit(serve(agent))
    for item in price:
        client.send(task.id, "item", item)
    assert client.wait(task.id, timeout=TIMEOUT).status == "failed"
    price["b"] = 2
    client.resume(task.id, from_checkpoint="(receive) item#2")
    assert client.wait(task.id, timeout=TIMEOUT).status == "completed"
    assert keys[0] != keys[1] == keys[2]


def test_rules_and_notifications_name_each_kind_of_approval_request(cluster, client, serve):
    def agent(ctx):
        if ctx.title == "ask":
            ctx.approval("first")
            ctx.request_approval("second")
        else:
            client.approve(ctx.parameters["task"], request=ctx.parameters["request"])
            decided.append(ctx.parameters["request"])

    decided = []
    name = serve(agent)
    task = {"title": "decide", "task_type": name, "parameters": {"task": "{{task.id}}", "request": "{{task.request}}"}}
    trigger = {"source": "tasks", "events": ["task.approval_required"], "filter": {"task.type": name}}
    cluster.api("POST", "/rules", {"name": name, "task": task, **trigger})
    client.run(name, title="ask", timeout=TIMEOUT)
    cluster.api("DELETE", f"/rules/{name}")
    eventually(lambda: sorted(one.partition("@")[0] for one in decided) == ["first", "second"], "both decisions")
    waiting = client.submit(name, title="ask")
    client.approve(waiting.id, request=open_requests(cluster, waiting.id, 1)["first"]["request"])
    await_notifications(cluster, waiting.id, ["second"])
    client.cancel(waiting.id)

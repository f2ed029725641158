"""What the holder of a conversation token can and cannot do."""

import contextlib
import json
import os
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor

import amas
import pytest
from harness import eventually, request, unique
from raw_worker import problem
from support import admin_token
from token_holder import Holder, events_of

SECRET = "confidential_marker"
STREAM = "/chat/ai-sdk/any/stream"
OPEN_TO_TOKENS = {
    *("create_turn", "list_turns", "read_task", "read_stream", "cancel_task", "approve_step", "reject_step"),
    *("send_ai_sdk_chat", "resume_ai_sdk_chat", "list_ai_sdk_messages"),
    *("run_ag_ui_chat", "list_ag_ui_messages", "stop_chat"),
    *("create_conversation_file", "read_file", "retry_turn", "rate_chat_reply"),
}


@pytest.fixture
def hold(cluster, queue):
    cluster.api("PATCH", f"/agents/{queue.name}", {"conversation": True})
    return lambda **fields: Holder(cluster, queue.name, **fields)


def turn(queue):
    return queue.job(None, conversations=True)


def emit(queue, job, *values):
    write = {"lease": job["lease"], "part": unique("part"), "index": 0, "values": values, "end": []}
    queue.send("POST", "/work/emit", {"writes": [write]}).require_success("emit")


def send_as_owner(holder, value, **fields):
    return holder.cluster.api("POST", f"{holder.path}/messages", {"value": value, **fields})["task_id"]


def test_no_route_shows_or_changes_anything_private(cluster, queue, hold):
    holder = hold()
    hidden = []
    for send in lambda: send_as_owner(holder, SECRET), lambda: hold(key="other").send(SECRET):
        hidden.append(send())
        emit(queue, job := turn(queue), SECRET)
        queue.work("complete", job, result=SECRET, conversation={"state": {"a": SECRET}, "append": [SECRET]})
    failed = holder.send("first")
    queue.work("checkpoint", job := turn(queue), name=SECRET, value=SECRET)
    call = {"type": "tool_call", "id": "1", "name": "lookup", "arguments": SECRET, "more": SECRET}
    emit(queue, job, "shown", call, {"type": "tool_result", "id": "1", "result": SECRET})
    queue.work("complete", job, error={"message": SECRET, "traceback": SECRET, "retry": False})
    announced = send_as_owner(holder, "news", public=True, title=SECRET, parameters={"a": SECRET})
    queue.work("complete", turn(queue), result="shown", summary=SECRET, output=SECRET)
    hidden.append(send_as_owner(holder, SECRET))
    queue.work("complete", turn(queue), approval={"name": "pay", "subject": SECRET, "public": True})

    opened = set()
    showing = set()
    for template, methods in cluster.send("GET", "/openapi.json").json["paths"].items():
        for method, operation in methods.items():
            name = operation["operationId"]
            if operation.get("x-conversation-token"):
                opened.add(name)
            for task in [failed, announced, *hidden] if "{task_id}" in template else [None]:
                values = {"task_id": task, "agent_id": queue.name, "key": "customer%2F42"}
                path = re.sub(r"{(\w+)}", lambda match, values=values: values.get(match[1], "1"), template)
                body = {"request": "pay"} if name in OPEN_TO_TOKENS and method == "post" else None
                reply = cluster.send(method.upper(), path, body, holder.token)
                assert SECRET not in reply.text, (method, path)
                if name in OPEN_TO_TOKENS:
                    is_missing = task in hidden or "{file_id}" in template
                    assert (reply.status == 404) == is_missing and "operator" not in reply.text, (path, reply)
                    showing |= {name} if "shown" in reply.text else set()
                elif operation["security"]:
                    assert reply.status == 403, (method, path, reply)
    assert opened == OPEN_TO_TOKENS
    assert showing == {"read_task", "read_stream", "resume_ai_sdk_chat", "list_ai_sdk_messages", "list_ag_ui_messages"}
    assert [each["message"] for each in holder.get(f"{holder.path}/turns")["turns"]] == ["news", "first"]
    for task in hidden:
        decision = {"state": "approval-responded", "approval": {"id": f"{task}:pay", "approved": True}}
        message = {"id": task, "role": "assistant", "parts": [decision]}
        assert holder.request("POST", "/chat/ai-sdk", {"messages": [message]}).status == 404
    assert queue.task(hidden[-1])["status"] == "waiting_approval"
    upgrade = {"Sec-WebSocket-Key": "A" * 22 + "==", "Sec-WebSocket-Version": "13"}
    with holder.open("GET", "/ws", Connection="Upgrade", Upgrade="websocket", **upgrade) as response:
        assert response.status in (401, 403)


def test_a_message_has_no_task_fields_and_reaches_no_other_conversation(cluster, queue, hold):
    holder = hold()
    for fields in {"budget_usd": 9}, {"parameters": {}}, {"public": False}, {"if_busy": "interrupt"}:
        assert holder.post("hello", **fields).status == 422
    for path in f"{holder.path}x/messages", f"{holder.path}/messages?team=a", f"{holder.path}/messages?user=admin":
        assert holder.request("POST", path, {"value": 1}).status == 403
    message = "POST", f"{holder.path}/messages", {"value": 1}
    key = {"Idempotency-Key": "same"}
    (task,) = {each.request(*message, **key).json["task_id"] for each in (holder, holder, hold())}
    assert queue.send(*message, key).json["task_id"] != task
    assert queue.work("conversation", turn(queue)).json["sender"] == holder.sender
    holder.token = holder.token.replace("chat_", "chat_0")
    assert holder.post(1).status == 401


def test_it_decides_only_public_approvals_and_stops_only_turns_of_tokens(queue, hold):
    holder = hold()
    task = holder.send("hello")
    job = turn(queue)
    queue.work("wait", job, name="a", approval={"name": "confirm", "details": {"sum": 5}, "public": True})
    queue.work("complete", job, approval={"name": "refund", "details": {"public": True}})
    (shown,) = holder.get(f"/tasks/{task}")["approvals"]
    assert shown["details"] == {"sum": 5}
    for body, status in ({}, 403), ({"request": "refund"}, 403), ({"request": shown["request"]}, 202):
        assert holder.request("POST", f"/tasks/{task}/approve", body).status == status
    owners = send_as_owner(holder, "news", public=True)
    assert holder.request("POST", f"/tasks/{owners}/cancel").status == 403
    assert holder.request("POST", "/chat/stop").status == 204
    assert queue.task(task)["status"] == "cancelled" and turn(queue)["task_id"] == owners


def test_the_limits_of_messages_hold_across_nodes(hold):
    assert hold().post("x" * (16 << 10)).status == 413
    for limits, accepted in ({}, 4), ({"messages": 2}, 2), ({"messages_per_minute": 1}, 1):
        with ThreadPoolExecutor(6) as pool:
            statuses = sorted(reply.status for reply in pool.map(hold(**limits).post, range(6)))
        assert statuses == [201] * accepted + [429] * (6 - accepted)


def test_one_budget_covers_all_turns_and_their_children(cluster, queue, hold):
    helper = unique("agent_")
    cluster.api("POST", "/agents", {"agent_id": helper, "name": helper, "queue": queue.name})
    holder = hold(budget_usd=0.002)
    tasks = [holder.send(number) for number in range(3)]
    jobs = []
    for _ in range(2):
        job = queue.job(None, conversations=True, agents=[queue.name])
        queue.work("spawn", job, name="child", detached=True, task={"title": "t", "task_type": helper})
        jobs.append(turn(queue))
        queue.work("complete", job, result=1)
    jobs.append(turn(queue))

    def spend(job):
        replies = (queue.chat(job, f"{number} " + "word " * 200) for number in range(500))
        return next(reply for reply in replies if reply.status != 200)

    cluster.simulate("groq", tokens=200)
    with ThreadPoolExecutor(3) as pool:
        assert {problem(reply) for reply in pool.map(spend, jobs)} == {(429, "insufficient_quota")}
    assert jobs[2]["task_id"] == tasks[2]
    assert 0.001 < sum(queue.task(job["task_id"])["execution_metadata"]["cost_usd"] for job in jobs) <= 0.002


def test_a_stopped_model_call_counts_against_the_budget(cluster, queue, hold):
    def budget_left():
        holder.send("again")
        queue.work("complete", job := turn(queue), result=1)
        return job["budget_left_usd"]

    holder = hold(messages_per_minute=600)
    holder.send("hello")
    cluster.simulate("groq", faults=[{"kind": "hang", "first": 1}])
    with ThreadPoolExecutor(1) as pool:
        call = pool.submit(queue.chat, turn(queue), "word " * 2000)
        eventually(lambda: request("GET", f"{cluster.simulator_url}/control/groq")["calls"], "the model call")
        holder.request("POST", "/chat/stop").require_success("stop")
        assert call.result().status != 200
    assert budget_left() < 1


def test_its_connections_and_requests_are_not_its_creators(cluster, hold):
    creator = admin_token(cluster)
    holder = hold(creator=creator, connections=101)
    task = holder.send("hello")
    owner = {"Authorization": f"Bearer {creator}"}
    with contextlib.ExitStack() as stack:

        def listen(**headers):
            path = f"/tasks/{task}/stream"
            return stack.enter_context(holder.open("GET", path, node="node1", Accept="text/event-stream", **headers))

        responses = [listen() for _ in range(102)]
        assert [response.status for response in responses] == [200] * 101 + [429]
        assert responses[0].headers["RateLimit-Policy"] == '"conversation_token";q=600;w=60'
        own = listen(**owner)
        assert own.status == 200 and own.headers["RateLimit"].startswith('"read_stream";r=59999;')


@pytest.mark.parametrize("cause", ["key", "login", "deletion", "revocation"])
def test_it_ends_with_its_open_streams(cluster, queue, hold, cause):
    login = admin_token(cluster)
    key = cluster.api("POST", "/auth/api-keys", {"title": unique("key_")}, login)
    holder = hold(creator=login if cause == "login" else key["key"])
    task = holder.send("hello")
    chat = holder.open("GET", STREAM)
    plain = holder.open("GET", f"/tasks/{task}/stream", Accept="text/event-stream")
    requests = {
        "key": ("DELETE", f"/auth/api-keys/{key['key_id']}", None),
        "login": ("POST", "/auth/logout", None),
        "deletion": ("DELETE", holder.path, None),
        "revocation": ("POST", "/auth/conversation-tokens/revoke", {"agent": queue.name, "key": "customer/42"}),
    }
    cluster.api(*requests[cause], login)
    assert list(events_of(chat))[-1]["type"] == "error" and list(events_of(plain))
    assert [holder.post("again").status for _ in range(3)] == [401] * 3


def test_it_expires_and_ends_before_the_first_message(queue, hold):
    brief = hold(seconds=1, key="brief")
    unused = hold()
    assert unused.request("GET", STREAM).status == 204
    queue.send("DELETE", unused.path)
    assert unused.request("GET", STREAM).status == 401
    eventually(lambda: brief.request("GET", STREAM).status == 401, "the expiry")


def test_other_origins_can_use_only_tokens(cluster, hold):
    def allowed(method, path, **headers):
        with holder.open(method, path, Origin="https://shop.example", **headers) as response:
            return response.headers["Access-Control-Allow-Origin"]

    holder = hold()
    preflight = {"Access-Control-Request-Method": "POST", "Authorization": ""}
    assert allowed("OPTIONS", f"{holder.path}/messages", **preflight) == allowed("GET", "/tasks/none") == "*"
    assert allowed("OPTIONS", "/tasks", **preflight) is None
    assert allowed("GET", "/tasks/none", Authorization=f"Bearer {cluster.key}") is None


def test_it_reads_and_continues_an_archived_conversation(queue, hold, archive):
    holder = hold()
    private = send_as_owner(holder, SECRET)
    queue.work("complete", turn(queue), result=SECRET)
    task = holder.send("hello")
    emit(queue, job := turn(queue), "Hi ", "there")
    queue.work("complete", job, result="done")
    archive(task)
    assert [each["content"] for each in holder.get("/chat/ag-ui/messages")["messages"]] == ["hello", "Hi there"]
    assert holder.get(f"/tasks/{task}")["result"] == {"data": "done"}
    assert holder.request("GET", f"/tasks/{private}").status == 404
    later = holder.send("again")
    queue.work("complete", turn(queue), result="Yes")
    assert [each["content"] for each in holder.get("/chat/ag-ui/messages?turns=1")["messages"]] == ["again", "Yes"]
    assert holder.get(f"/chat/ag-ui/messages?before={later}:message")["messages"][-1]["content"] == "Hi there"
    archive(later)
    queue.send("DELETE", holder.path).require_success("delete")
    assert holder.post("again").status == 401


def test_the_python_client_and_the_command(cluster, client, queue, hold):
    def command(*arguments):
        variables = os.environ | {"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key}
        line = [os.environ["TEST_AMAS"], "conversations", *arguments, queue.name, "key"]
        return subprocess.run(line, env=variables, check=True, capture_output=True, text=True).stdout

    chat = client.conversation(queue.name, "key")
    ways = [
        (lambda: chat.token(600, budget_usd=0.5), chat.revoke_tokens),
        (
            lambda: json.loads(command("token", "--budget-usd", "0.5", "-o", "json"))["token"],
            lambda: command("revoke-tokens"),
        ),
    ]
    for create, revoke in ways:
        with amas.Client(cluster.url, create()) as public:
            task = public.conversation(queue.name, "key").send("hello")
            job = turn(queue)
            queue.work("complete", job, result=job["budget_left_usd"])
            assert public.wait(task.id).data == 0.5
            revoke()
            with pytest.raises(amas.APIError, match="expired"):
                public.get(task.id)


def test_a_token_rates_only_finished_public_turns(cluster, queue, hold):
    holder = hold()

    def rate(task, **fields):
        return holder.request("POST", "/chat/feedback", {"id": task, "rating": "up", **fields}).status

    for send in lambda: send_as_owner(holder, "private"), lambda: hold(key="other").send("other"):
        task = send()
        queue.work("complete", turn(queue), result=1)
        assert rate(task) == 404
    task = holder.send("own")
    assert rate(task) == 409
    queue.work("complete", turn(queue), result=1)
    assert [rate(task, rating="sideways"), rate(task, name="overall"), rate(7), rate("a")] == [422, 422, 422, 404]
    assert rate(task) == 204
    assert cluster.api("GET", f"/tasks/{task}/feedback")["score"] is None


def test_a_token_retries_only_the_turns_of_tokens_and_within_its_limits(queue, hold):
    holder = hold(messages=2)

    def fail():
        queue.work("complete", turn(queue), error={"message": SECRET, "retry": False})

    def retry(task=None, **headers):
        return holder.request("POST", f"{holder.path}/retry", task and {"task_id": task}, **headers)

    assert retry().status == 404
    for is_public, status in (False, 404), (True, 403):
        task = send_as_owner(holder, "news", public=is_public)
        fail()
        assert retry(task).status == status
    first = holder.post("own", context={"page": 1}).json["task_id"]
    assert retry(first).status == 409
    fail()
    key = {"Idempotency-Key": unique("key")}
    second = retry(**key).require_success("retry").json
    assert set(second) == {"task_id", "status", "result", "approvals"}
    start = queue.work("conversation", job := turn(queue)).json
    assert (start["message"], start["context"]) == ("own", {"page": 1})
    queue.work("complete", job, error={"message": SECRET, "retry": False})
    assert retry(first).json["task_id"] == retry(**key).json["task_id"] == second["task_id"]
    assert retry(second["task_id"]).status == 429


def test_what_a_token_sends_and_uploads_belongs_to_its_customer(cluster, queue, hold):
    customer = unique("customer")
    holder = hold(customer=customer, file_megabytes=1)
    assert holder.post("a", customer="other").status == 422
    task = holder.send("a")
    assert queue.task(task)["execution_metadata"]["customer"] == customer
    other = {"agent": queue.name, "key": "customer/42", "customer": "other"}
    assert cluster.send("POST", "/api/v1/auth/conversation-tokens", other).status == 409
    # This conversation has no message, so only its file has the label.
    uploader = hold(key="files", customer=customer, file_megabytes=1)
    file = uploader.request("POST", f"{uploader.path}/files?name=a.json", {"a": SECRET}).require_success("upload").json
    erasure = cluster.api("DELETE", f"/customers/{customer}")
    assert (erasure["status"], erasure["tokens"], erasure["files"]) == ("finished", 2, 1)
    assert hold(key="files").request("GET", f"/files/{file['id']}").status == 404


def test_a_token_gets_nothing_from_the_conversation_of_another_customer(queue, hold, archive):
    early = hold(customer=unique("early"))
    rightful = hold(customer=unique("rightful"), file_megabytes=1)
    file = rightful.request("POST", f"{rightful.path}/files?name=a.json", [SECRET]).require_success("upload").json
    task = rightful.send(SECRET)
    queue.work("complete", turn(queue), approval={"name": "pay", "public": True})
    (approval,) = rightful.get(f"/tasks/{task}")["approvals"]
    reads = [f"{early.path}/turns", f"/tasks/{task}", f"/tasks/{task}/stream", f"/files/{file['id']}", STREAM]
    requests = [("GET", path, None) for path in [*reads, "/chat/ai-sdk/messages", "/chat/ag-ui/messages"]] + [
        ("POST", "/chat/feedback", {"id": task, "rating": "up"}),
        ("POST", f"/tasks/{task}/approve", {"request": approval["request"]}),
        ("POST", f"/tasks/{task}/cancel", None),
        ("POST", f"{early.path}/retry", {"task_id": task}),
    ]

    def assert_refused(requests):
        for each in requests:
            reply = early.request(*each)
            assert reply.status == 409 and "another customer" in reply.text, (each, reply)

    assert_refused([*requests, ("POST", "/chat/stop", None)])
    assert queue.task(task)["status"] == "waiting_approval"
    rightful.request("POST", "/chat/stop")
    archive(task)
    assert_refused(requests)

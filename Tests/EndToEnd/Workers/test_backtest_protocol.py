"""The HTTP calls for records and backtests."""

import time

import pytest
from harness import eventually
from raw_worker import RawQueue, problem
from support import provider_calls

BACKTEST = {"features": ["backtest"], "conversations": True}
MATCHES = {"outcome": "matches"}
IN_ANSWER = {"X-Amas-Checkpoint": "answer"}


@pytest.fixture
def queue(queue):
    queue.cluster.api("PATCH", f"/agents/{queue.name}", {"record_days": 1, "replay_model_calls": False})
    return queue


def recorded_task(queue, value="old"):
    task_id = queue.submit(parameters={"order": 7, "text": "x" * 5000})
    job = queue.job(None)
    assert job["recorded"]
    queue.chat(job, "question", **IN_ANSWER).require_success("chat")
    queue.work("checkpoint", job, name="answer", value=value)
    queue.work("complete", job, result={"reply": "old"})
    return task_id


def request(queue, headers=None, **fields):
    body = {"agent": queue.name, "budget_usd": 10, **({} if "task_ids" in fields else {"since": "1d"}), **fields}
    return queue.send("POST", "/backtests", body, headers)


def start(queue, **fields):
    """A claim that does not wait announces its worker only for a moment."""

    def attempt():
        assert queue.claim(fields.get("version"), **BACKTEST) == []
        reply = request(queue, **fields)
        return "no worker" not in reply.text and reply

    return f"/backtests/{eventually(attempt, 'the worker').require_success('backtest').json['backtest_id']}"


def test_a_run_reads_an_archived_record_and_changes_nothing(cluster, queue, archive):
    large = "y" * (2 << 20)
    task_id = recorded_task(queue, large)
    archive(task_id)
    before = queue.task(task_id), provider_calls(cluster)
    assert queue.send("POST", f"/tasks/{task_id}/resume", {}).status == 409
    path = start(queue)
    assert queue.claim(None) == queue.claim("v1") == []
    job = queue.job(None, **BACKTEST)
    assert (job["task_id"], job["attempt"], job["parameters"]["order"]) == (task_id, 1, 7)
    assert job["backtest"]["model_checkpoints"] == ["answer"]
    assert [one["name"] for one in queue.work("checkpoints", job).json["checkpoints"]] == ["answer"]
    assert queue.work("value", job, name="answer").json == large
    writes = {
        "checkpoint": {"name": "new", "value": 1},
        "wait": {"name": "new", "seconds": 1},
        "spawn": {"name": "new", "task": {"title": "t", "task_type": queue.name}},
        "complete": {"result": 1},
    }
    for route, fields in writes.items():
        assert problem(queue.post(route, job, **fields)) == (409, "dry_replay")
    remote = {"model": "groq", "input": "pay", "tools": [{"type": "mcp", "server_label": "bank"}]}
    assert cluster.send("POST", "/v1/responses", remote, job["lease"]).status == 409
    queue.chat(job, "question", **IN_ANSWER).require_success("chat")
    for _ in range(2):
        queue.work("complete", job, replay=MATCHES, result={"reply": "old"})

    backtest = cluster.api("GET", path)
    (run,) = backtest["runs"]
    assert (backtest["status"], backtest["spent_usd"], run["outcome"]) == ("completed", 0, "same")
    assert run["before"] == run["after"] and run["before"]["cost_usd"] > 0
    assert (queue.task(task_id), provider_calls(cluster)) == before
    assert queue.listed("") == [task_id]


def test_a_new_request_is_paid_by_the_backtest_and_compared(cluster, queue):
    task_id = recorded_task(queue)
    path = start(queue, prompt="second")
    cost = queue.task(task_id)["execution_metadata"]
    job = queue.job(None, **BACKTEST)
    assert job["prompt"] == "second"
    queue.chat(job, "another question").require_success("chat")
    calls = [{"name": "answer", "recorded": "answer", "value": "new"}]
    queue.work("complete", job, replay={**MATCHES, "calls": calls}, result={"reply": "new"})

    backtest = cluster.api("GET", path)
    (run,) = backtest["runs"]
    assert (run["outcome"], run["first_difference"]["checkpoint"]) == ("different", "answer")
    assert backtest["spent_usd"] == run["after"]["cost_usd"] > 0
    assert cluster.api("GET", f"{path}/runs/0")["rows"] == [
        {"name": "answer", "before": "old", "after": "new"},
        {"name": "result", "before": '{"reply":"old"}', "after": '{"reply":"new"}'},
    ]
    assert queue.task(task_id)["execution_metadata"] == cost
    eventually(lambda: backtest["backtest_id"] in str(cluster.api("GET", "/usage?group_by=tag")), "the ledger")

    cluster.api("DELETE", f"/tasks/{task_id}")
    assert cluster.api("GET", f"{path}/runs/0")["rows"] == []
    assert request(queue, task_ids=[task_id]).status == 404
    query = f"SELECT part FROM task_resumes WHERE task_id = '{task_id}'"
    eventually(lambda: not cluster.psql("-c", query), "the deletion of the record")


def test_outcomes_with_an_equal_result(cluster, queue):
    recorded_task(queue)
    cases = [
        ({}, {"hidden": ["answer"]}, "same"),
        ({"model": "openai"}, {"hidden": ["answer"]}, "hidden"),
        ({"model": "openai"}, {}, "hidden"),
        ({}, {"untested": ["answer"]}, "same"),
        ({}, {"skipped": ["answer"]}, "different"),
        ({}, {"swapped": ["ship", "charge"]}, "different"),
    ]
    for change, report, outcome in cases:
        path = start(queue, **change)
        queue.work("complete", queue.job(None, **BACKTEST), replay=MATCHES | report, result={"reply": "old"})
        assert cluster.api("GET", path)["runs"][0]["outcome"] == outcome


def test_the_order_may_vary_within_one_version(cluster, queue):
    queue.submit()
    queue.work("complete", queue.job("v1"), result=1)
    for version, outcome in ("v1", "same"), ("v2", "different"):
        path = start(queue, version=version)
        job = queue.job(version, **BACKTEST)
        assert queue.post("complete", job, replay=MATCHES | {"swapped": ["ship"]}, result=1).status == 422
        queue.work("complete", job, replay=MATCHES | {"swapped": ["ship", "charge"]}, result=1)
        assert cluster.api("GET", path)["runs"][0]["outcome"] == outcome


def test_redacted_text_is_compared_but_not_shown(cluster, client, queue, archive):
    old, new = "ghp_" + "aB3dE6gH9" * 4, "ghp_" + "aB3dE6gH9" * 3 + "zY7xW4vU1"
    cluster.api("PATCH", f"/agents/{queue.name}", {"conversation": True})
    task_id = client.conversation(queue.name, "chat").send("pay").id
    recorded = {"result": {"paid": old, "order": 7}, "output": old, "summary": old, "conversation": {"state": old}}
    queue.work("complete", queue.job(None, conversations=True), **recorded)
    archive(task_id)
    cases = [
        ({"result": {"order": 7, "paid": old}}, None),
        ({"result": {"paid": new, "order": 7}}, "the result differs only in redacted text"),
        ({"output": new}, "the result differs only in redacted text"),
        ({"summary": new}, "the result differs only in redacted text"),
        ({"conversation": {"state": new}}, "the state differs"),
    ]
    for change, message in cases:
        path = start(queue)
        queue.work("complete", queue.job(None, **BACKTEST), replay=MATCHES, **recorded | change)
        run = cluster.api("GET", f"{path}/runs/0")
        assert run["outcome"] == ("different" if message else "same")
        assert (run["first_difference"] or {}).get("message") == message
        assert "aB3dE6gH9" not in str([run, queue.task(task_id)])


def test_uncompared_items_stand_only_if_their_checkpoint_has_not_run(cluster, queue):
    task_id = queue.submit()
    job = queue.job("v1")
    write = {"lease": job["lease"], "part": "p", "index": 0, "values": ["Sent"], "end": ["mail"]}
    cluster.api("POST", "/work/emit", {"writes": [write]})
    queue.work("checkpoint", job, name="mail", value=1)
    queue.work("complete", job, result=1)
    for ran, outcome in ([], "same"), (["lookup"], "same"), (["mail"], "hidden"), (["mail/inner"], "hidden"):
        path = start(queue, version="v2", task_ids=[task_id])
        queue.work("complete", queue.job("v2", **BACKTEST), replay=MATCHES | {"ran": ran}, result=1)
        assert cluster.api("GET", f"{path}/runs/0")["outcome"] == outcome


def test_all_that_a_turn_produces_is_compared(cluster, client, queue):
    composed, decomposed = "\u00e9", "e\u0301"
    message = {"type": "message", "id": "msg_1", "content": "granted"}
    own = {"orderId": 7, "created_at": 1.5}
    change = {"state": {composed: composed}, "append": [message, own]}
    recorded = {"result": composed, "output": composed, "summary": "<b> ok", "quality": 1 / 3, "conversation": change}
    cluster.api("PATCH", f"/agents/{queue.name}", {"conversation": True})
    for text in "first", "second":
        task_id = client.conversation(queue.name, "chat").send(text).id
        job = queue.job("v1", conversations=True)
        write = {"lease": job["lease"], "part": "reply", "index": 0, "values": ["Gladly"]}
        cluster.api("POST", "/work/emit", {"writes": [write]})
        queue.work("complete", job, **recorded)

    def turn(**fields):
        return {"conversation": change | fields}

    complete = MATCHES | {"stream": {"same": True}}
    other_stream = MATCHES | {"stream": {"same": False, "before": "Gladly", "after": "Go away"}}
    cases = [
        ("v2", {}, "same", ""),
        ("v2", {"replay": other_stream}, "different", "the stream differs"),
        ("v2", {"replay": MATCHES}, "hidden", "emitted items were not compared"),
        ("v2", {"replay": complete | {"changed": ["mail"]}}, "different", "other arguments"),
        ("v1", {"replay": MATCHES | {"changed": ["mail"]}}, "same", ""),
        ("v2", {"result": decomposed}, "different", "the result differs"),
        ("v2", {"output": decomposed}, "different", "the output differs"),
        ("v2", {"summary": "Denied"}, "different", "the summary differs"),
        ("v2", {"quality": 0.5}, "different", "the quality differs"),
        ("v2", turn(state={composed: decomposed}), "different", "the state differs"),
        ("v2", turn(state={decomposed: composed}), "different", "the state differs"),
        ("v2", turn(append=[]), "different", "the history differs"),
        ("v2", turn(replace=True), "different", "the history differs"),
        ("v2", turn(append=[message | {"content": "denied"}, own]), "different", "the history differs"),
        ("v2", turn(append=[message | {"id": "msg_2"}, own]), "same", ""),
        ("v2", turn(append=[message, {"orderId": 8, "created_at": 2.5}]), "hidden", "IDs or times"),
        ("v1", turn(append=[message, "varies by itself"]), "same", ""),
    ]
    for version, fields, outcome, reason in cases:
        path = start(queue, version=version, task_ids=[task_id])
        queue.work("complete", queue.job(version, **BACKTEST), **{"replay": complete} | recorded | fields)
        run = cluster.api("GET", f"{path}/runs/0")
        assert run["outcome"] == outcome and reason in str(run["first_difference"]), (fields, run)


def test_a_run_beyond_the_budget_fails_even_if_the_agent_goes_on(cluster, queue):
    recorded_task(queue)
    calls = provider_calls(cluster)
    path = start(queue, budget_usd=0)
    job = queue.job(None, **BACKTEST)
    assert [queue.chat(job, text).status for text in ("question", "another")] == [200, 429]
    queue.work("complete", job, replay=MATCHES, result={"reply": "old"})
    (run,) = cluster.api("GET", path)["runs"]
    assert run["outcome"] == "failed" and "budget" in run["first_difference"]["message"]
    assert provider_calls(cluster) == calls


def test_a_run_with_a_failed_model_call_fails_even_if_the_agent_goes_on(cluster, queue):
    recorded_task(queue)
    path = start(queue, model="mistyped")
    job = queue.job(None, **BACKTEST)
    body = {"model": job["model"], "messages": [{"role": "user", "content": "question"}]}
    assert cluster.send("POST", "/v1/chat/completions", body, job["lease"]).status == 404
    queue.work("complete", job, replay=MATCHES, result={"reply": "old"})
    assert cluster.api("GET", path)["runs"][0]["outcome"] == "failed"


def test_the_budget_does_not_select_a_cheaper_provider(cluster, queue):
    recorded_task(queue)
    start(queue, budget_usd=0.001)
    job = queue.job(None, **BACKTEST)
    body = {"max_tokens": 1000, "messages": [{"role": "user", "content": "new"}]}
    for model, status in ("groq", 200), ("auto", 429):
        assert cluster.send("POST", "/v1/chat/completions", body | {"model": model}, job["lease"]).status == status


def test_a_long_value_is_cut_around_its_difference(cluster, queue):
    recorded_task(queue, "x" * 50_000 + "old")
    path = start(queue)
    calls = [{"name": "answer", "recorded": "answer", "value": "x" * 50_000 + "new"}]
    queue.work("complete", queue.job(None, **BACKTEST), replay={**MATCHES, "calls": calls}, result=1)
    row = cluster.api("GET", f"{path}/runs/0")["rows"][0]
    assert (row["before"][0], row["before"][-4:], row["after"][-4:]) == ("…", "xold", "xnew")


def test_recording_does_not_replay_a_response_in_a_retry(cluster, queue):
    cluster.simulate("groq", replies=[{"text": text} for text in ("One.", "Two.", "Three.")])
    queue.submit()
    responses = []
    for ending in {"release": True}, {"result": None}:
        job = queue.job(None)
        responses.append(queue.chat(job, "question").text)
        queue.work("complete", job, **ending)
    start(queue)
    assert responses[0] != responses[1] == queue.chat(queue.job(None, **BACKTEST), "question").text


def test_a_call_without_a_response_still_marks_its_checkpoint(cluster, queue):
    task_id = queue.submit(budget_usd=0.000001)
    job = queue.job(None)
    assert queue.chat(job, "question", **IN_ANSWER).status == 429
    assert cluster.api("GET", f"/tasks/{task_id}/export")["steps"][0]["model_responses"] == []
    queue.work("complete", job, result="fallback")
    start(queue)
    assert queue.job(None, **BACKTEST)["backtest"]["model_checkpoints"] == ["answer"]


def test_production_goes_first_and_a_cancellation_ends_the_leases(cluster, queue):
    for _ in range(5):
        recorded_task(queue)
    path = start(queue, headers={"Idempotency-Key": queue.name})
    assert path.endswith(request(queue, {"Idempotency-Key": queue.name}).json["backtest_id"])
    task_id = queue.submit()
    assert queue.job(None, **BACKTEST)["task_id"] == task_id
    runs = [queue.job(None, **BACKTEST) for _ in range(4)]
    assert queue.claim(None, **BACKTEST) == []
    assert cluster.api("POST", f"{path}/cancel")["status"] == "cancelled"
    assert problem(queue.post("complete", runs[0], replay=MATCHES, result=1)) == (409, "stale_lease")
    assert queue.claim(None, **BACKTEST) == []
    cluster.api("DELETE", path)
    assert queue.send("GET", path).status == 404


def await_erasure(queue, job):
    query = f"SELECT 1 FROM task_deletions WHERE task_id = '{job['task_id']}'"
    eventually(lambda: queue.cluster.psql("-c", query), "the erasure of the scorer")
    assert queue.send("GET", f"/tasks/{job['task_id']}?consistency=strong").status == 404


def test_a_scorer_gets_both_results_and_is_deleted_with_the_task(cluster, queue, archive):
    scorer = RawQueue(cluster, None)
    task_id = recorded_task(queue)
    path = start(queue, scorer=scorer.name)
    queue.work("complete", queue.job(None, **BACKTEST), replay=MATCHES, result="new")
    job = scorer.job(None)
    assert (job["parameters"]["before"], job["parameters"]["after"]) == ({"reply": "old"}, "new")
    assert (job["budget_left_usd"], cluster.api("GET", path)["status"]) == (1.25, "running")
    scorer.chat(job, "which is better?").require_success("chat")
    scorer.work("complete", job, result={"score": 0.25})
    eventually(lambda: cluster.api("GET", path)["status"] == "completed", "the score")
    backtest = cluster.api("GET", path)
    assert backtest["runs"][0]["score"] == 0.25 and 0 < backtest["spent_usd"] < 0.1
    archive(job["task_id"])
    cluster.api("DELETE", f"/tasks/{task_id}")
    await_erasure(queue, job)
    assert cluster.api("GET", path)["runs"][0]["score"] == 0.25


def test_a_scorer_keeps_its_share_until_its_children_finish_and_has_no_dependents(cluster, queue):
    scorer = RawQueue(cluster, None)
    recorded_task(queue)
    path = start(queue, scorer=scorer.name)
    queue.work("complete", queue.job(None, **BACKTEST), replay=MATCHES, result="new")
    job = scorer.job(None)
    task = {"title": "Judge", "task_type": scorer.name}
    scorer.work("spawn", job, name="child", task=task)
    scorer.work("complete", job, result=1)
    child = scorer.job(None)
    refused = scorer.post("spawn", child, name="detached", task=task, detached=True)
    assert refused.status == 422 and "scorer" in refused.text
    for each in job, child:
        refused = queue.send("POST", "/tasks", task | {"depends_on": [each["task_id"]]})
        assert refused.status == 422 and "scores a backtest" in refused.text
    time.sleep(0.3)  # The leader looks for finished scorers every 0.1 seconds.
    assert cluster.api("GET", path)["status"] == "running"
    scorer.chat(child, "which is better?").require_success("chat")
    scorer.work("complete", child, result=None)
    eventually(lambda: cluster.api("GET", path)["status"] == "completed", "the score")
    assert cluster.api("GET", path)["spent_usd"] > 0


@pytest.mark.parametrize("deleted", ["task", "conversation", "backtest"])
def test_a_deletion_erases_a_running_scorer(cluster, client, queue, deleted):
    scorer = RawQueue(cluster, None)
    cluster.api("PATCH", f"/agents/{queue.name}", {"conversation": True})
    chat = client.conversation(queue.name, "chat")
    task_id = chat.send("hello").id
    queue.work("complete", queue.job(None, conversations=True), result="old")
    path = start(queue, scorer=scorer.name)
    queue.work("complete", queue.job(None, **BACKTEST), replay=MATCHES, result="new")
    job = scorer.job(None)
    if deleted == "conversation":
        chat.delete()
    else:
        cluster.api("DELETE", path if deleted == "backtest" else f"/tasks/{task_id}")
    await_erasure(queue, job)
    assert problem(scorer.post("complete", job, result=1)) == (409, "stale_lease")
    if deleted != "backtest":
        assert cluster.api("GET", path).items() >= {"status": "completed", "spent_usd": 0}.items()


def test_a_turn_reads_its_history_after_later_turns_have_replaced_it(cluster, client, queue, archive):
    cluster.api("PATCH", f"/agents/{queue.name}", {"conversation": True})
    expected = {}
    history = []
    for number in range(7):
        task_id = client.conversation(queue.name, "chat").send(f"message {number}").id
        change = {"state": number, "append": [number], "replace": number in (2, 4)}
        expected[task_id] = number, history, change
        queue.work("complete", queue.job(None, conversations=True), result="reply", conversation=change)
        history = [number] if change["replace"] else [*history, number]
    assert queue.journal(task_id, "checkpoint") == []
    archive(task_id)
    path = start(queue)
    for _ in expected:
        job = queue.job(None, **BACKTEST)
        number, history, change = expected[job["task_id"]]
        turn = queue.work("conversation", job).json
        assert (turn["message"], turn["state"]) == (f"message {number}", number - 1 if number else None)
        assert queue.work("history", job).json["items"] == history
        queue.work("complete", job, replay=MATCHES, result="reply", conversation=change if number else {"state": "new"})
    assert [run["outcome"] for run in cluster.api("GET", path)["runs"]] == ["same"] * 6 + ["different"]


def test_a_bad_request_names_its_cause(cluster, queue):
    assert "record_days" in request(queue).json["detail"]
    recorded_task(queue)
    cases = [
        ({"version": "v9"}, 409, "no worker"),
        ({"task_ids": [queue.submit()]}, 409, "not a completed task"),
        ({"task_ids": []}, 422, "task_ids"),
        ({"since": "last week"}, 422, "since"),
        ({"limit": 1001}, 422, "limit"),
        ({"budget_usd": -1}, 422, "budget_usd"),
        ({"scorer": "nobody"}, 422, "scorer"),
        ({"agent": "code_analysis"}, 404, "worker"),
    ]
    for fields, status, text in cases:
        reply = request(queue, **fields)
        assert reply.status == status and text in reply.text, fields

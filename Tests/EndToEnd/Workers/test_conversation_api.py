"""Conversations over plain HTTP. Each call goes to another node than the one before."""

from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote

import pytest
from harness import Reply, eventually, unique
from raw_worker import RawQueue, problem

KEY = "customer/42 ü?"
CREDENTIAL = "ghp_" + "a1B2c3D4e5F6" * 3


class Chat:
    def __init__(self, queue: RawQueue, key: str = KEY) -> None:
        self.queue = queue
        self.path = f"/agents/{queue.name}/conversations/{quote(key, safe='')}"

    def define(self, **fields: object) -> None:
        self.queue.send("PATCH", f"/agents/{self.queue.name}", fields).require_success("define")

    def post(self, value: object, headers: dict | None = None, **fields: object) -> Reply:
        return self.queue.send("POST", f"{self.path}/messages", {"value": value, **fields}, headers)

    def send(self, value: object, **fields: object) -> str:
        return self.post(value, **fields).require_success("send").json["task_id"]

    def get(self, suffix: str = "") -> dict:
        return self.queue.send("GET", self.path + suffix).require_success("read").json

    def job(self) -> dict:
        return self.queue.job(None, conversations=True)

    def read(self, job: dict) -> dict:
        return self.queue.work("conversation", job).json

    def commit(self, job: dict, **change: object) -> None:
        self.queue.work("complete", job, result="done", conversation=change)

    def fail(self, job: dict) -> None:
        self.queue.work("complete", job, error={"message": "broken", "retry": False})

    def turn(self, value: object, **change: object) -> str:
        task_id = self.send(value)
        self.commit(self.job(), **change)
        return task_id


@pytest.fixture
def chat(queue: RawQueue) -> Chat:
    chat = Chat(queue)
    chat.define(conversation=True)
    return chat


def test_turns_run_one_at_a_time_in_the_order_of_acceptance(chat, queue):
    with ThreadPoolExecutor(4) as pool:
        tasks = list(pool.map(lambda number: chat.send(number, priority=10 - number), range(8)))
    assert queue.claim(None) == queue.claim(None, protocol=1, conversations=True) == []
    turns = chat.get("/turns")["turns"][::-1]
    assert sorted(turn["task_id"] for turn in turns) == sorted(tasks)
    assert chat.get()["queued_turns"] == 8
    for done, turn in enumerate(turns):
        job = chat.job()
        assert (job["task_id"], job["parameters"]) == (turn["task_id"], {})
        assert job["conversation"] == {"key": KEY, "turn": done + 1}
        read = chat.read(job)
        assert (read["message"], read["state"], read["history_length"]) == (turn["message"], done or None, done)
        chat.commit(job, state=done + 1, append=[read["message"]])
    assert chat.get("/history")["items"] == [turn["message"] for turn in turns]
    assert [turn["number"] for turn in chat.get("/turns?before=5&limit=2")["turns"]] == [4, 3]
    assert chat.get().items() >= {"key": KEY, "team": None, "turns": 8, "queued_turns": 0, "state": 8}.items()


def test_repeated_requests_take_effect_once(chat, queue):
    key = {"Idempotency-Key": unique("key")}
    task_id = chat.send("hello", headers=key, if_busy="reject")
    assert chat.send("hello", headers=key, if_busy="reject") == task_id
    assert chat.post("other", key).status == 422
    completion = {"lease": chat.job()["lease"], "result": 1, "conversation": {"append": ["once"]}}
    for _ in range(2):
        assert queue.send("POST", "/work/batch", {"completions": [completion]}).json["completions"][0]["status"] == 204
    assert chat.get("/history")["items"] == ["once"]
    assert Chat(queue, "ü" * 128).send("hello", headers=key, if_busy="reject") != task_id


def test_an_interrupted_turn_commits_nothing_and_is_given_to_the_next(chat, queue, archive):
    first = chat.send("refund")
    job = chat.job()
    checkpoints = [{"name": "pay", "value": 15}, {"name": "mail", "value": [unique("id") for _ in range(2000)]}]
    for checkpoint in checkpoints:
        queue.work("checkpoint", job, **checkpoint)
    assert problem(chat.post("no", if_busy="reject")) == (409, "wrong_state")
    chat.send("stop", if_busy="interrupt")
    assert queue.post("complete", job, result=1, conversation={"state": 1}).status == 409
    job = chat.job()
    read = chat.read(job)
    (unfinished,) = read["unfinished_turns"]
    assert (read["state"], unfinished["task_id"], unfinished["status"]) == (None, first, "cancelled")
    assert (unfinished["message"], unfinished["checkpoints"]) == ("refund", checkpoints)
    queue.work("complete", job, release=True)
    archive(first)
    job = chat.job()
    assert chat.read(job) == read
    chat.commit(job)
    chat.send("next")
    assert chat.read(chat.job())["unfinished_turns"] == []


@pytest.mark.parametrize("is_archived", [False, True])
def test_a_failed_turn_can_only_be_resumed_and_only_until_the_next_starts(chat, queue, archive, is_archived):
    task_id = chat.send("one", max_attempts=1)
    queue.work("complete", chat.job(), error={"message": "broken"})
    if is_archived:
        archive(task_id)
    for path in "/tasks/{}/execute", "/dead-letters/{}/replay":
        reply = queue.send("POST", path.format(task_id))
        assert reply.status == 409 and "conversation" in reply.text, reply
    (exported,) = queue.send("GET", f"/tasks/{task_id}/export").json["steps"]
    assert exported["conversation"]["start"]["message"] == "one"
    queue.send("POST", f"/tasks/{task_id}/resume").require_success("resume")
    chat.send("two")
    job = chat.job()
    assert (job["task_id"], chat.read(job)["unfinished_turns"]) == (task_id, [])
    chat.fail(job)
    chat.commit(chat.job())
    reply = queue.send("POST", f"/tasks/{task_id}/resume")
    assert reply.status == 409 and "moved on" in reply.text


def test_history_is_paged_and_replaced(chat):
    chat.turn(1, state={"kept": True}, append=list(range(4096)))
    assert chat.get("/history?limit=5000") == {"items": list(range(1000)), "start": 0, "length": 4096}
    assert chat.get("/history?start=-2") == {"items": [4094, 4095], "start": 4094, "length": 4096}
    assert chat.get("/history?start=9999")["items"] == []
    chat.turn(2, append=["summary", None], replace=True)
    assert chat.get("/history?start=-9") == {"items": ["summary", None], "start": 0, "length": 2}
    assert chat.get()["state"] == {"kept": True}


def test_only_workers_read_credentials(chat, queue):
    chat.turn(CREDENTIAL, state={"token": CREDENTIAL}, append=[CREDENTIAL])
    assert CREDENTIAL not in str([chat.get(suffix) for suffix in ("", "/history", "/turns")])
    chat.send(CREDENTIAL)
    job = chat.job()
    read = chat.read(job)
    assert read["message"] == read["state"]["token"] == CREDENTIAL
    assert queue.work("history", job, start=0, limit=1).json["items"] == [CREDENTIAL]


def test_deletion_erases_all_turns_and_frees_the_key(chat, queue, archive):
    tasks = [chat.turn("old", state=1, append=[1])]
    archive(tasks[0])
    tasks += [chat.turn("recent"), chat.send("running"), chat.send("queued")]
    job = chat.job()
    assert [queue.send(method, chat.path).status for method in ("DELETE", "DELETE", "GET")] == [204, 404, 404]
    assert {queue.send("GET", f"/tasks/{task}?consistency=strong").status for task in tasks} == {404}
    chat.send("new")
    assert queue.post("complete", job, result=1, conversation={"state": 2}).status == 409
    read = chat.read(chat.job())
    assert (read["turn"], read["state"], read["history_length"], read["unfinished_turns"]) == (1, None, 0, [])


def test_a_deleted_task_takes_its_message_along(chat, queue):
    task_id = chat.send("private")
    chat.fail(chat.job())
    queue.send("DELETE", f"/tasks/{task_id}").require_success("delete")
    chat.send("next")
    assert "private" not in str([chat.get("/turns"), chat.read(chat.job())])


def test_an_idle_conversation_expires(chat, queue):
    chat.define(idle_seconds=1)
    task_id = chat.turn("hello")
    eventually(lambda: queue.send("GET", chat.path).status == 404, "the expiry")
    assert queue.send("GET", f"/tasks/{task_id}?consistency=strong").status == 404


def test_the_list_starts_with_the_most_recent(chat, queue):
    for key in "abca":
        Chat(queue, key).send(None)
    path = f"/conversations?agent={queue.name}&limit=2"
    first = queue.send("GET", path).json
    second = queue.send("GET", f"{path}&cursor={first['next_cursor']}").json
    assert [one["key"] for one in first["conversations"] + second["conversations"]] == ["a", "c", "b"]
    assert second["next_cursor"] is None


def test_bad_requests_are_refused(chat, queue):
    for fields in {"if_busy": "wait"}, {"depends_on": []}, {"auto_execute": False}, {"priority": 0}:
        assert chat.post(1, **fields).status == 422, fields
    assert chat.post("x" * (768 << 10)).status == 413
    assert Chat(queue, "k" * 257).post(1).status == 400
    assert queue.send("POST", f"{chat.path}/messages", {}).status == 422
    assert queue.send("POST", "/tasks", {"title": "t", "task_type": queue.name}).status == 422
    for agent, status in ("code_analysis", 422), ("unknown", 404):
        assert queue.send("POST", f"/agents/{agent}/conversations/k/messages", {"value": 1}).status == status
    for suffix in "?team=a&user=b", "?team=A", "?user=", "/history?start=x", "/turns?before=0":
        assert queue.send("GET", chat.path + suffix).status == 400, suffix
    assert queue.send("GET", chat.path).status == 404


def test_a_change_is_checked_before_anything_commits(chat, queue):
    chat.send(1)
    job = chat.job()
    for change in {"state": "x" * (64 << 10)}, {"append": ["x" * (768 << 10)]}, {"append": [0] * 4097}:
        assert queue.post("complete", job, result=1, conversation=change).status == 413
    for change in [], {"append": {}}, {"replace": 1}, {"other": 1}:
        assert queue.post("complete", job, result=1, conversation=change).status == 422
    assert queue.post("complete", job, release=True, conversation={}).status == 422
    # Each item takes 176 bytes with its quotes and the space before it.
    largest = {"state": "x" * ((64 << 10) - 2), "append": ["x" * 173] * 4096}
    queue.work("complete", job, result="r" * 60_000, conversation=largest)
    assert (queue.task(job["task_id"])["status"], chat.get()["history_length"]) == ("completed", 4096)


def test_an_ordinary_task_has_no_conversation(queue):
    assert Chat(queue).post(1).status == 422
    queue.submit()
    job = queue.job(None, conversations=True)
    assert "conversation" not in job
    assert queue.post("conversation", job).status == queue.post("history", job).status == 422
    assert queue.post("complete", job, result=1, conversation={}).status == 422


def test_a_turn_is_claimable_while_its_worker_is_busy(chat, queue):
    chat.send("first")
    chat.job()
    Chat(queue, "another key").send("second")

    def counts():
        (row,) = (row for row in queue.send("GET", "/queues?limit=1000").json["queues"] if row["name"] == queue.name)
        return row["waiting"], row["unclaimable"]

    eventually(lambda: counts() == (1, 0), "a claimable turn")

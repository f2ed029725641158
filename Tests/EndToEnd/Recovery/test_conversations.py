"""Idle conversations leave the state, and come back from PostgreSQL."""

import json
import os

import pytest
from chat import Chat, await_eviction, await_saved, conversation_health
from harness import NODES, eventually, execute, unique
from harness.replica import lost_in_failover, stopped_postgres
from recovery import Agent, await_row, metric

pytestmark = pytest.mark.usefixtures("immediate_eviction")


def command(cluster, *words):
    return execute(cluster.amas, *words, env={"AMAS_URL": cluster.node_url("node1"), "AMAS_TOKEN": cluster.key})


def turn_wait(cluster, resource):
    return metric(cluster, "conversation_turn_wait_seconds", resource)


def rows_of(chat):
    """A condition for `conversation_rows`, which stays valid after a deletion."""
    digest = chat.cluster.psql("-c", f"SELECT name_digest FROM conversations WHERE agent = '{chat.name}'").strip()
    assert digest
    return f"name_digest = '{digest}'"


def test_an_evicted_conversation_is_read_listed_and_continued(cluster):
    chat = Chat(cluster, "node2")
    items = [os.urandom(5000).hex(), *range(600), os.urandom(5000).hex()]
    first = chat.turn(*items)
    failed = chat.begin(os.urandom(100_000).hex())
    chat.work("checkpoint", failed, name="pay", value=15)
    chat.fail(failed)
    await_eviction(cluster)
    assert chat.get("?consistency=stale").items() >= {"state": items[-1], "turns": 2, "state_lost": False}.items()
    assert chat.history() == items
    assert [turn["task_id"] for turn in chat.get("/turns")["turns"]] == [failed["task_id"], first]

    job = chat.begin("again")
    read = chat.work("conversation", job)
    assert (read["turn"], read["state"]) == (3, items[-1])
    assert [turn["checkpoints"] for turn in read["unfinished_turns"]] == [[{"name": "pay", "value": 15}]]
    assert chat.work("history", job)["items"] == items
    assert metric(cluster, "state_rows", "history_items") <= 3 * 256
    rows = rows_of(chat)

    for key in "abc":
        chat.key = key
        chat.turn(key)
    await_eviction(cluster, remaining=1)
    listed, cursor = [], ""
    while cursor is not None:
        page = chat.api("GET", f"/conversations?agent={chat.name}&limit=1{cursor}")
        listed += [conversation["key"] for conversation in page["conversations"]]
        cursor = page["next_cursor"] and f"&cursor={page['next_cursor']}"
    assert listed == ["c", "b", "a", "key"]
    user = unique("user")
    cluster.create_user(user, "user")
    assert cluster.api("GET", "/conversations", token=cluster.token(user))["conversations"] == []

    chat.work("complete", job, result=1, conversation={"replace": True, "append": ["summary"]})
    await_eviction(cluster)
    assert int(cluster.psql("-c", f"SELECT count(*) FROM conversation_rows WHERE {rows} AND kind = 3")) == 1


def test_a_failed_turn_is_resumed_and_a_deleted_one_loses_its_message(cluster):
    chat = Chat(cluster)
    deleted = chat.turn("first")
    failed = chat.begin("second")
    chat.fail(failed)
    await_eviction(cluster)
    chat.api("DELETE", f"/tasks/{deleted}")
    await_row(cluster, f"conversation_rows WHERE task_id = '{deleted}' AND data IS NULL")
    assert [turn["message"] for turn in chat.get("/turns")["turns"]] == ["second"]
    job = chat.run_again(failed["task_id"], "resume")
    assert chat.work("conversation", job).items() >= {"message": "second", "state": "first"}.items()
    chat.commit(job, "second")
    assert chat.history() == ["first", "second"]
    chat.api("DELETE", chat.path)


def test_during_an_outage_active_ones_go_on_and_idle_ones_wait(cluster):
    idle, active = Chat(cluster), Chat(cluster)
    idle.turn(0)
    await_eviction(cluster)
    job = active.begin(0)
    scored = f"/tasks/{job['task_id']}"
    with stopped_postgres(cluster):
        waiting = [idle.post(number) for number in (1, 2)]
        active.commit(job, 0)
        active.turn(1)
        assert active.history() == [0, 1]
        assert active.send("POST", f"{scored}/feedback", {"name": "tone", "score": 1}).status == 503
        assert not idle.claim()
        eventually(lambda: turn_wait(cluster, "database") > 0, "the wait to be reported")
        eventually(lambda: conversation_health(cluster)["loading"] == 1, "the load to be reported")
        assert idle.send("DELETE", idle.path).status == 503
    eventually(lambda: turn_wait(cluster, "database") == 0 < turn_wait(cluster, "worker"), "the wait for a worker")
    for done, task_id in enumerate(waiting):
        job = idle.next_job()
        # The second turn only waits for the first.
        eventually(lambda: turn_wait(cluster, "worker") == 0, "the end of the wait")
        assert (job["task_id"], idle.work("conversation", job)["state"]) == (task_id, done)
        idle.commit(job, done + 1)
    await_eviction(cluster)
    assert (idle.history(), active.history()) == ([0, 1, 2], [0, 1])
    assert [one["name"] for one in active.api("GET", f"{scored}/scores")["scores"]] == ["tone"]


@pytest.mark.parametrize("ending", ["deletion", "expiry"])
def test_an_erasure_reaches_evicted_turns_and_their_descendants(cluster, ending):
    helper = Agent(cluster, "node1")
    chat = Chat(cluster, child_task_types=[helper.name], **({"idle_seconds": 3} if ending == "expiry" else {}))
    turn = chat.begin("hello")
    child = helper.spawn(turn)
    grandchild = helper.spawn(child)
    for job in grandchild, child:
        helper.work("complete", job, result=1)
    await_saved(cluster)
    rows = rows_of(chat)
    chat.commit(turn, "hello")
    await_eviction(cluster)
    if ending == "deletion":
        chat.api("DELETE", chat.path)
        assert not chat.exists()
    for job in turn, child, grandchild:
        await_row(cluster, f"task_deletions WHERE task_id = '{job['task_id']}'")
        assert chat.send("GET", f"/tasks/{job['task_id']}").status == 404
    eventually(lambda: not cluster.psql("-c", f"SELECT 1 FROM conversation_rows WHERE {rows}"), "the erasure")
    assert not chat.exists()
    job = chat.begin("new")
    assert chat.work("conversation", job).items() >= {"turn": 1, "state": None}.items()
    chat.api("DELETE", chat.path)


def test_a_failover_stops_only_what_cannot_be_written_again(cluster):
    same, changed, created, deleted, active = (Chat(cluster) for _ in range(5))
    for chat in same, changed, deleted, active:
        chat.turn("old")
    await_eviction(cluster)
    with lost_in_failover(cluster):
        for chat in changed, created, active:
            chat.turn("new")
        deleted.api("DELETE", deleted.path)
        await_eviction(cluster)
        job = active.begin("open")
        await_saved(cluster)
    assert changed.failure_of_next_turn() == created.failure_of_next_turn() == "state_lost"
    assert changed.get().items() >= {"state": "old", "state_lost": True}.items()
    assert metric(cluster, "conversation_gaps_total") > 0
    assert not deleted.exists()
    same.turn("next")
    # Its state and history were loaded, but the message of its second turn is gone.
    eventually(lambda: active.get()["state_lost"], "the check of the rows")
    assert active.when_available("GET", f"/tasks/{job['task_id']}").json["status"] == "failed"

    # The active one is counted only until it is evicted.
    eventually(lambda: conversation_health(cluster)["lost"] >= 2, "the losses to be counted")
    assert "accept-loss --all" in conversation_health(cluster)["detail"]

    command(cluster, "conversations", "accept-loss", changed.name, changed.key)
    changed.turn("next")
    assert created.get()["state_lost"]
    command(cluster, "conversations", "accept-loss", "--all")
    for chat in created, active:
        chat.turn("next")
    eventually(lambda: conversation_health(cluster)["status"] == "ok", "healthy conversations")
    assert same.history() == changed.history() == ["old", "next"]
    assert (created.history(), active.history()) == (["next"], ["old", "new", "next"])
    assert [turn["number"] for turn in active.get("/turns")["turns"]] == [4, 3, 1]
    changed.api("DELETE", changed.path)


def test_nothing_is_lost_if_the_writes_return(cluster):
    chat = Chat(cluster)
    chat.turn("old")
    await_eviction(cluster)
    gaps = metric(cluster, "conversation_gaps_total")
    hiding = f"""
        CREATE TABLE dump AS SELECT * FROM conversations WHERE {rows_of(chat)};
        DELETE FROM conversations WHERE {rows_of(chat)};
        UPDATE conversation_archive SET mark = mark - 1"""
    cluster.psql("-c", hiding)
    eventually(lambda: metric(cluster, "conversation_gaps_total") > gaps, "the gap")
    assert chat.failure_of_next_turn() == "state_lost"
    await_saved(cluster)
    returning = "INSERT INTO conversations TABLE dump; DROP TABLE dump; UPDATE conversation_archive SET mark = mark + 1"
    cluster.psql("-c", returning)
    eventually(lambda: not chat.get()["state_lost"], "the second load")
    chat.turn("next")
    assert [turn["message"] for turn in chat.get("/turns")["turns"]] == ["next", "refused", "old"]
    assert chat.history() == ["old", "next"]


def test_a_missing_item_is_an_error_until_its_loss_is_accepted(cluster):
    chat = Chat(cluster)
    chat.turn("a", "b", "c")
    await_eviction(cluster)
    cluster.psql("-c", f"DELETE FROM conversation_rows WHERE {rows_of(chat)} AND kind = 3 AND number = 1")
    assert chat.when_available("GET", f"{chat.path}/history").json["type"] == "/problems/state_lost"
    chat.when_available("POST", f"{chat.path}/accept-loss").require_success("accept")
    assert chat.history() == ["a", "c"]
    chat.api("DELETE", chat.path)


def test_the_doctor_finds_an_unreadable_conversation_whichever_node_leads(cluster):
    chat = Chat(cluster)
    chat.turn("old")
    await_eviction(cluster)
    rows = rows_of(chat)
    flip_last_bit = f"""
        UPDATE conversation_rows SET data = set_byte(data, length(data) - 1, get_byte(data, length(data) - 1) # 1)
        WHERE {rows}"""
    cluster.psql("-c", flip_last_bit)
    chat.post("new")
    eventually(lambda: metric(cluster, "conversations_unreadable") == 1, "the failed load")
    environment = {"AMAS_NODES": ",".join(map(cluster.node_url, NODES)), "AMAS_TOKEN": cluster.key}
    assert "1 conversation with unreadable rows" in execute(cluster.amas, "doctor", env=environment, exit_codes=[3])
    chat.api("DELETE", chat.path)
    eventually(lambda: metric(cluster, "conversations_unreadable") == 0, "the end of the fault")
    eventually(lambda: not cluster.psql("-c", f"SELECT 1 FROM conversation_rows WHERE {rows}"), "the erasure")


def test_rows_are_sealed_and_follow_a_rotation_of_the_key(cluster):
    secret = unique("private")
    chat = Chat(cluster, key=secret)
    chat.turn(secret)
    await_eviction(cluster)
    tables = cluster.psql("-c", "TABLE conversations", "-c", "TABLE conversation_rows")
    assert chat.name in tables
    assert secret not in tables
    assert secret.encode().hex() not in tables

    keyring = cluster.data / "keyring"
    draft = keyring.with_suffix(".new")
    draft.write_text(f"{os.urandom(32).hex()}\n{keyring.read_text()}")
    draft.replace(keyring)

    def sealed_rows():
        return [key["seals"]["conversations"] > 0 for key in cluster.api("GET", "/keyring")["keys"]]

    assert sealed_rows() == [False, True]
    assert json.loads(command(cluster, "keyring", "reseal", "-o", "json"))["resealed"]["conversations"] >= 4
    assert sealed_rows() == [True, False]
    assert chat.history() == [secret]

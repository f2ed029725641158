"""Customers, conversations that ask others, steering, repair, and what a chat's page shows."""

import amas
import pytest
from scenarios import scenario


def chat(run, agent, key="", **owner):
    return run.client.conversation(run.queue.agent_id(agent), key or run.title, **owner)


def start(run, conversation, value, **fields):
    return conversation.send(value, title=run.title, max_attempts=1, **fields).id


def say(run, conversation, value, status="completed", **fields):
    run.id = start(run, conversation, value, **fields)
    return run.finish(status)


def call(label, verb, key, value=None, agent="keeper", **options):
    return {"label": label, "verb": verb, "agent": agent, "key": key, "value": value, **options}


def status_of(action, *arguments, **options):
    with pytest.raises(amas.APIError) as refusal:
        action(*arguments, **options)
    return refusal.value.status


def metadata(task, name):
    return task["execution_metadata"].get(name)


def test_a_conversation_keeps_its_first_customer(queue):
    queue.start("keeper")
    run = queue.new_run()
    first = say(run, chat(run, "keeper", customer=run.title), "one")
    assert first.data["customer"] == metadata(first, "customer") == run.title
    assert say(run, chat(run, "keeper"), "two").data["customer"] == run.title
    with pytest.raises(amas.APIError, match="another customer or none; it keeps its first one") as refusal:
        start(run, chat(run, "keeper", customer="other"), "three")
    assert refusal.value.status == 409
    assert chat(run, "keeper").get()["customer"] == run.title
    assert chat(run, "keeper").state() == {"notes": ["one", "two"]}
    anonymous = say(run, chat(run, "keeper", "anonymous"), "one")
    assert anonymous.data["customer"] is metadata(anonymous, "customer") is None
    assert say(run, chat(run, "keeper", "anonymous", customer=run.title), "two").data["customer"] == run.title


def test_a_child_inherits_the_customer(queue):
    queue.start("parent", "child")
    run = queue.new_run()
    run.submit("parent", {"type": queue.agent_id("child"), "children": [{"label": "job"}]}, customer=run.title)
    run.send("cancel", True)
    run.finish()
    assert metadata(queue.client.get(run.marks["spawn job"]), "customer") == run.title


def test_an_erasure_removes_only_that_customer(queue):
    queue.start("keeper", "errand")
    run = queue.new_run()
    erased, kept = (chat(run, "keeper", key, customer=f"{run.title} {key}") for key in ("erased", "kept"))
    for conversation in erased, kept:
        say(run, conversation, "secret")
    run.submit("errand", {"calls": []}, customer=f"{run.title} erased").finish()
    erasure = queue.client.erase_customer(f"{run.title} erased")
    assert (erasure["status"], erasure["conversations"]) == ("finished", 1)
    assert status_of(queue.client.get, run.id) == 404
    assert erased.get() is None
    assert (erased.state(), erased.history(), kept.history()) == ({}, [], ["secret"])
    assert say(run, erased, "again").data["notes"] == ["again"]


@scenario("visitor", "keeper")
def test_a_conversation_reads_tells_and_asks_another_once(run):
    key = f"{run.title} memory"
    calls = [
        call("empty", "state", key),
        call("told", "send", key, "one"),
        call("asked", "ask", key, "two"),
        call("read", "state", key),
    ]
    empty, told, asked, read = say(run, chat(run, "visitor", customer=run.title), calls).data["outcomes"]
    assert (empty, read) == ({}, {"notes": ["one", "two"]})
    assert (asked["notes"], asked["customer"], asked["sender"]) == (["one", "two"], run.title, f"task:{run.id}")
    assert run.finish(task_id=told).data["notes"] == ["one"]
    assert chat(run, "keeper", key).history() == ["one", "two"]


def test_a_task_reaches_only_its_customer_and_shared_conversations(queue):
    queue.start("errand", "keeper", "pilot")
    run = queue.new_run()
    say(run, chat(run, "keeper", "theirs", customer=f"{run.title} other"), "private")
    say(run, chat(run, "keeper", "ours", customer=run.title), "own")
    say(run, chat(run, "keeper", "common"), "public")
    refused = [
        call(f"{verb} {number}", verb, key, "intrusion", **options)
        for verb in ("state", "send", "ask")
        for number, (key, options) in enumerate(
            [
                ("theirs", {}),
                ("theirs", {"shared": True}),
                ("ours", {"shared": True}),
                ("common", {}),
                ("ours", {"agent": "pilot"}),
            ]
        )
    ]
    allowed = [
        call("own", "state", "ours"),
        call("common", "ask", "common", "more", shared=True),
        call("new", "ask", "new", "first", shared=True),
    ]
    data = run.submit("errand", {"calls": refused + allowed}, customer=run.title).finish().data
    *refusals, own, common, new = data["outcomes"]
    assert (data["customer"], refusals) == (run.title, ["refused"] * len(refused))
    assert (own, common["notes"], new["customer"]) == ({"notes": ["own"]}, ["public", "more"], None)
    assert chat(run, "keeper", "theirs").history() == ["private"]


def test_a_conversation_can_tell_itself_but_not_ask_itself(queue):
    queue.start("visitor")
    run = queue.new_run()
    calls = [call(verb, verb, run.title, [], agent="visitor") for verb in ("ask", "send")]
    asked, told = say(run, chat(run, "visitor"), calls).data["outcomes"]
    assert asked == "refused"
    assert run.finish(task_id=told).data["outcomes"] == []


def test_asking_raises_for_a_failed_turn_and_after_its_timeout(queue):
    queue.start("errand", "keeper")
    run = queue.new_run()
    calls = [call("failure", "ask", "memory", "flaky"), call("silence", "ask", "memory", "hold", timeout=0.2)]
    assert run.submit("errand", {"calls": calls}).finish().data["outcomes"] == ["failed", "timeout"]
    late = chat(run, "keeper", "memory").turns()[0]["task_id"]
    queue.client.send(late, "go", True)
    assert run.finish(task_id=late).data["notes"] == ["hold"]


def begin_steering(run, text, *steered, agent="pilot"):
    """Returns the conversation, and the tasks of the steered messages."""
    pilot = chat(run, agent)
    run.id = start(run, pilot, text)
    run.await_passed(text)
    return pilot, [start(run, pilot, each, if_busy="steer") for each in steered]


@scenario("pilot")
def test_steered_messages_are_taken_once_and_end_with_their_taker(run):
    pilot, steered = begin_steering(run, "take", "a", "b")
    queued = start(run, pilot, "queued")
    run.send("go", True)
    run.await_passed("first")
    steered.append(start(run, pilot, "c", if_busy="steer"))
    run.send("go", True)
    assert run.finish().data == ["take", "a", "b", "c"]
    assert (run.marks["first"], run.marks["second"]) == (["a", "b"], ["c"])
    for task_id in steered:
        task = run.finish(task_id=task_id)
        assert (metadata(task, "taken_by"), task.data) == (run.id, None)
    assert metadata(run.finish(task_id=queued), "taken_by") is None
    assert pilot.history() == ["take", "a", "b", "c", "queued"]
    assert [turn["taken_by"] for turn in pilot.turns()] == [run.id, None, run.id, run.id, None]


@pytest.mark.parametrize("text, status, history", [("ignore", "completed", ["ignore"]), ("fail", "failed", [])])
def test_a_steered_message_that_no_completed_turn_has_taken_is_a_turn(queue, text, status, history):
    queue.start("pilot")
    run = queue.new_run()
    pilot, steered = begin_steering(run, text, "a", "b")
    run.send("go", True, True)
    run.finish(status)
    assert run.marks.get("first") == (["a", "b"] if text == "fail" else None)
    tasks = [run.finish(task_id=task_id) for task_id in steered]
    assert [(task.data, metadata(task, "taken_by")) for task in tasks] == [(["a"], None), (["b"], None)]
    assert pilot.history() == [*history, "a", "b"]


def test_steering_an_idle_conversation_starts_a_turn(queue):
    queue.start("pilot")
    run = queue.new_run()
    assert say(run, chat(run, "pilot"), "a", if_busy="steer").data == ["a"]


@pytest.mark.parametrize("ending", ["stop", "interrupt"])
def test_a_stop_cancels_taken_and_offered_messages_and_an_interruption_does_not(queue, ending):
    queue.start("pilot")
    run = queue.new_run()
    pilot, steered = begin_steering(run, "take", "taken")
    run.send("go", True)
    run.await_passed("first")
    steered.append(start(run, pilot, "offered", if_busy="steer"))
    last = start(run, pilot, "last", if_busy="interrupt" if ending == "interrupt" else "queue")
    if ending == "stop":
        queue.client.cancel(run.id)
    run.finish("cancelled")
    for task_id in steered:
        run.finish("cancelled" if ending == "stop" else "completed", task_id)
    run.finish(task_id=last)
    assert pilot.history() == (["last"] if ending == "stop" else ["taken", "offered", "last"])


def takers(conversation):
    """By the message's task ID."""
    return {turn["task_id"]: turn["taken_by"] for turn in conversation.turns()}


@pytest.mark.parametrize("text, status", [("take", "completed"), ("fail", "failed")])
def test_a_cancelled_message_stays_with_its_taker_unless_that_fails(queue, text, status):
    queue.start("pilot")
    run = queue.new_run()
    pilot, [taken] = begin_steering(run, text, "a")
    run.send("go", True)
    run.await_passed("first")
    assert takers(pilot)[taken] == run.id
    queue.client.cancel(taken)
    run.finish("cancelled", taken)
    assert (takers(pilot)[taken], status_of(pilot.retry, taken)) == (run.id, 409)
    run.send("go", True)
    run.finish(status)
    assert metadata(run.finish("cancelled", taken), "taken_by") is None
    if status == "completed":
        assert (takers(pilot)[taken], status_of(pilot.retry), pilot.get()["status"]) == (run.id, 409, "idle")
        # The label shows that the turn has not found the message among the unfinished turns.
        say(run, pilot, "a")
        assert (pilot.history(), run.acts) == (["take", "a", "a"], ["take", "a"])
    else:
        assert (takers(pilot)[taken], pilot.get()["status"]) == (None, "failed")
        run.finish(task_id=pilot.retry().id)
        assert (pilot.history(), run.acts) == (["a"], ["fail", "a again"])


def test_a_stopped_turn_that_completes_keeps_only_the_messages_that_it_has_taken(queue):
    queue.start("stubborn")
    run = queue.new_run()
    stubborn, [taken] = begin_steering(run, "work", "taken", agent="stubborn")
    run.send("go", True)
    run.await_passed("first")
    offered = start(run, stubborn, "offered", if_busy="steer")
    queue.client.cancel(run.id)
    assert run.finish().data == ["taken"]
    for task_id in taken, offered:
        run.finish("cancelled", task_id)
    assert takers(stubborn) == {run.id: None, taken: run.id, offered: None}
    assert status_of(stubborn.retry, taken) == 409
    stubborn.retry(offered)
    run.await_passed("offered")
    assert [turn["retries"] for turn in stubborn.turns()] == [offered, None, None, None]


@pytest.mark.parametrize("named", ["turn", "taken", "newest"])
def test_a_stopped_turn_is_retried_with_the_messages_that_were_stopped_with_it(queue, named):
    queue.start("pilot")
    run = queue.new_run()
    pilot, [taken, withdrawn] = begin_steering(run, "take", "taken", "withdrawn")
    run.send("go", True)
    run.await_passed("first")
    offered = start(run, pilot, "offered", if_busy="steer")
    stopped = run.id
    for task_id in withdrawn, stopped:
        queue.client.cancel(task_id)
        run.finish("cancelled", task_id)
    run.id = pilot.retry({"turn": stopped, "taken": taken, "newest": None}[named]).id
    assert [pilot.retry(task_id).id for task_id in (stopped, taken, offered)] == [run.id] * 3
    run.send("go", True, True)
    assert run.finish().data == ["take", "taken", "offered"]
    assert pilot.retry(offered).id == run.id
    turns = [(turn["retries"], turn["taken_by"]) for turn in pilot.turns()]
    assert turns == [(offered, run.id), (taken, run.id), (stopped, None), *[(None, None)] * 4]


def test_a_retry_is_a_new_turn_with_the_same_message(queue):
    queue.start("keeper")
    run = queue.new_run()
    keeper = chat(run, "keeper")
    failed = say(run, keeper, "flaky", "failed", context={"page": "/cart"})
    assert keeper.get()["status"] == "failed"
    retried = run.finish(task_id=keeper.retry().id)
    assert retried.data["notes"] == ["flaky"]
    assert (retried.data["context"], retried.data["unfinished"]) == ({"page": "/cart"}, [failed.id])
    assert keeper.retry(failed.id).id == retried.id
    assert status_of(keeper.retry, retried.id) == 409
    turns = [(turn["status"], turn["retries"]) for turn in keeper.turns()]
    assert turns == [("completed", failed.id), ("failed", None)]
    assert keeper.get()["status"] == "idle"


def test_only_a_finished_turn_after_the_last_completed_one_is_retried(queue):
    queue.start("keeper")
    run = queue.new_run()
    keeper = chat(run, "keeper")
    failed = say(run, keeper, "flaky", "failed")
    run.id = start(run, keeper, "hold")
    assert status_of(keeper.retry, run.id) == 409
    run.send("go", True)
    run.finish()
    assert status_of(keeper.retry, failed.id) == 409


def test_the_state_and_the_history_are_set_between_turns_with_the_current_revision(queue):
    queue.start("keeper")
    run = queue.new_run()
    keeper = chat(run, "keeper")
    say(run, keeper, "one")
    first = keeper.get()["revision"]
    second = keeper.set(first, state={"notes": ["set"]})["revision"]
    assert keeper.history() == ["one"]
    assert status_of(keeper.set, first, history=[]) == 409
    keeper.set(second, history=["summary"])
    run.id = start(run, keeper, "hold")
    assert status_of(keeper.set, keeper.get()["revision"], state={}) == 409
    run.send("go", True)
    data = run.finish().data
    assert (data["notes"], data["history"]) == (["set", "hold"], ["summary", "hold"])


def test_a_context_belongs_to_one_message(queue):
    queue.start("keeper")
    run = queue.new_run()
    context = {"page": "/orders/7", "selection": [1, None, "ü"]}
    assert say(run, chat(run, "keeper"), "one", context=context).data["context"] == context
    assert say(run, chat(run, "keeper"), "two").data["context"] is None
    assert [turn["context"] for turn in chat(run, "keeper").turns()] == [None, context]


@scenario("narrator")
def test_reasoning_sources_and_data_are_emitted_once(run):
    run.submit("narrator").finish()
    assert run.client.stream(run.id).values() == [
        {"type": "amas.reasoning", "text": "thinking"},
        {"type": "amas.source", "url": "https://example.com/a", "title": "A"},
        {"type": "amas.source", "url": "https://example.com/b"},
        {"type": "amas.data", "name": "order", "id": "7", "data": {"status": "open"}},
        {"type": "amas.data", "name": "order", "id": "7", "data": {"status": run.value("work")}},
        {"type": "amas.data", "name": "hint", "data": None},
    ]


def test_an_uncaught_rejection_is_the_reason_of_the_failure(queue):
    queue.start("keeper")
    run = queue.new_run()
    run.id = start(run, chat(run, "keeper"), "approve")
    queue.client.reject(run.id, request=run.await_approval()["request"], reason="no")
    assert run.finish("failed")["error_details"]["reason"] == "rejected"
    assert say(run, chat(run, "keeper"), "next").data["notes"] == ["next"]

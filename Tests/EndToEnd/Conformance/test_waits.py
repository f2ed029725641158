"""Delays, messages and approvals, in memory and with a suspension at each."""

import itertools
import time
from concurrent.futures import ThreadPoolExecutor

from queues import LEASE_SECONDS
from scenarios import scenario


def drive_waits(run, before_message=lambda: None):
    run.submit("waits", {"seconds": 0.2})
    run.send("note", {"early": True})
    run.await_passed("first")
    before_message()
    run.send("note", 0)
    # If a kill follows, the replay finds a message for the wait that has timed out.
    run.await_report("mark", "silence")
    run.send("right", "late")
    run.finish()
    assert run.marks == {
        "delay": None,
        "first": {"early": True},
        "second": 0,
        "silence": None,
        "select": ["message", "right", "late"],
        "timeout": "timeout",
    }
    assert [message["status"] for message in run.journal("message")] == ["received"] * 3


def drive_approvals(run, before_decision=lambda: None):
    run.submit("approvals")
    for cents, decide in (1, run.client.approve), (2, run.client.reject):
        request = run.await_approval()
        assert (request["subject"], request["parameters"]) == (f"Pay {cents}", {"cents": cents})
        before_decision()
        decide(run.id, request=request["request"], reason=f"reason {cents}")
        run.await_passed(f"pay {cents}")
    user = run.finish()["created_by"]
    assert list(run.marks.values()) == [["approved", user, "reason 1"], ["rejected", user, "reason 2"], ["timeout"]]
    assert len(run.journal("approval")) == 3


@scenario("waits")
def test_waits_in_memory(run):
    drive_waits(run)
    assert "waiting" not in run.attempts()


@scenario("waits", idle_seconds=0)
def test_waits_with_suspensions(run):
    drive_waits(run, run.await_suspension)


@scenario("approvals")
def test_approvals_in_memory(run):
    drive_approvals(run)


@scenario("approvals", idle_seconds=0)
def test_approvals_with_suspensions(run):
    drive_approvals(run, run.await_suspension)


def test_open_waits_survive_a_kill(queue):
    worker = queue.start("mailbox", "beside", lease_seconds=LEASE_SECONDS)
    receiving = queue.new_run().submit("mailbox")
    asking = queue.new_run().submit("beside")
    request = asking.await_approval()
    asking.await_report("act", "slow")
    receiving.send("note", "one")
    queue.until(lambda: len(receiving.journal("wait")) == 2, "the second wait", 0.3)
    worker.crash()
    # The dead worker's lease is still valid.
    receiving.send("note", "two", "end")
    queue.start("mailbox", "beside")
    assert receiving.finish().data == receiving.values("one", "two")
    queue.client.approve(asking.id, request=request["request"], reason="fine")
    assert asking.finish().data == [asking.value("slow"), "fine"]
    assert receiving.attempts()[0] == asking.attempts()[0] == "lost"


def test_after_an_outage_the_wait_that_was_ready_first_wins_a_race(queue):
    seconds = 12
    worker = queue.start("deadline", "mailbox", idle_seconds=0, child_task_types=[queue.agent_id("mailbox")])
    runs = {
        (waits, first): queue.new_run()
        for waits in itertools.permutations(["delay", "note", "approval", "child"], 2)
        for first in waits
        if "delay" in waits or waits[0] == "child"
    }

    def is_completed(run):
        return run.client.get(run.id).status == "completed"

    def suspend(waits, _first, run):
        run.submit("deadline", {"waits": waits, "seconds": seconds})
        queue.until(lambda: run.attempts()[-1:] == ["waiting"] or is_completed(run), "the suspension", 0.3)

    def end_wait(run, name):
        if is_completed(run):
            return
        if name == "note":
            run.send("note", 1)
        elif name == "child":
            (child,) = queue.cluster.api("GET", f"/tasks?parent_id={run.id}")["tasks"]
            run.client.cancel(child["task_id"])
        elif name == "approval":
            run.client.approve(run.id, request=run.await_approval()["request"])

    def for_all_runs(action):
        with ThreadPoolExecutor(len(runs)) as pool:
            list(pool.map(lambda key: action(*key, runs[key]), runs))

    start = time.monotonic()
    for_all_runs(suspend)
    end = time.monotonic() + seconds
    worker.stop()
    for_all_runs(lambda _waits, first, run: end_wait(run, first))
    was_in_time = time.monotonic() < start + seconds
    time.sleep(max(end - time.monotonic(), 0))
    for_all_runs(lambda waits, first, run: end_wait(run, waits[waits[0] == first]))
    queue.start("deadline")
    for (waits, first), run in runs.items():
        winners = run.finish().data
        # On a stalled machine, the delay may have ended before the first message, or even before the outage.
        assert winners == [first] or (winners == ["delay"] and not was_in_time), (waits, first)


def test_a_waiting_agent_holds_no_slot_and_a_long_delay_no_lease(queue):
    queue.start("mailbox", "waits", slots=1)
    receiving = queue.new_run().submit("mailbox")
    delayed = queue.new_run().submit("waits", {"seconds": 86_400})
    delayed.await_suspension()
    receiving.send("note", "end")
    receiving.finish()
    assert not delayed.marks


def test_an_uncaught_rejection_fails_the_step_without_a_retry(queue):
    queue.start("beside")
    run = queue.new_run().submit("beside", max_attempts=3)
    queue.client.reject(run.id, request=run.await_approval()["request"], reason="too much")
    assert "too much" in run.finish("failed").error
    assert run.attempts() == ["failed"]


def test_the_message_after_a_dropped_one_gets_another_idempotency_key(queue):
    queue.start("mailbox")
    run = queue.new_run()
    gate = run.hold("act", "one")
    run.fail("poison", "fatal")
    run.fail("two", "later", times=1)
    run.submit("mailbox", max_attempts=2).send("note", "one", "poison", "two", "end")
    gate.open()
    run.finish("failed")
    dropped = [message["id"] for message in run.journal("message") if message["value"] == "poison"]
    queue.client.resume(run.id, drop_messages=dropped)
    assert run.finish().data == run.values("one", "two")
    assert run.acts == ["one", "poison", "two", "two"]

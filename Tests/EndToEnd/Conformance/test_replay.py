"""Rules 1 to 5 of replay. `Queue.check_replays` also checks values, repeated effects and keys after every test."""

import random
import time

import pytest
from queues import LEASE_SECONDS, TIMEOUT
from scenarios import scenario


def add_jitter(run):
    run.before_response = lambda: time.sleep(random.uniform(0, 0.05))


def chain_values(run):
    return [run.values(f"quote {number}", f"book {number}") for number in range(12)]


@scenario("sequence")
def test_rule_1_each_use_of_a_name_gets_its_own_value(run):
    run.submit("sequence", {"names": ["page", "größe 🙂", "page", "page"]})
    assert run.finish().data == run.values(*"0123")


@scenario("keyed")
def test_rule_1_keys_identify_calls_in_any_order(run):
    run.submit("keyed", {"keys": ["a", "b", "c"]})
    assert run.finish().data == {key: run.value(key) for key in "abc"}


# The chains are alike, so the points of two stand for all.
@scenario(
    "chains",
    sample=lambda point: point.label.split()[-1] in ("0", "7", "last"),
    sample_in_memory=lambda point: point.label in ("quote 7", "book 7"),
    kills=4,
)
def test_rule_1_parallel_branches_with_shared_names_get_their_own_values(run):
    add_jitter(run)
    run.submit("chains", {"branches": True})
    assert run.finish().data == chain_values(run)


def test_rule_1_parallel_chains_without_branches_get_their_own_values_or_fail(queue):
    queue.start("chains")
    runs = [queue.new_run() for _ in range(3)]
    for run in runs:
        add_jitter(run)
        run.fail("last", "later", times=1)
        run.submit("chains", {"branches": False}, max_attempts=2)
    for run in runs:
        task = queue.client.wait(run.id, timeout=TIMEOUT)
        if task.status == "completed":
            assert task.data == chain_values(run)
        else:
            assert "quote" in task.error and "branch" in task.error


@scenario("race")
def test_rule_1_a_race_has_the_same_winner(run):
    run.scripts["a"] = run.scripts["c"] = lambda: run.await_report("mark", "winner")
    assert run.submit("race").finish().data == run.value("b")
    assert run.marks["all"] == run.values(*"abc")


@scenario("loser")
def test_rule_1_the_loser_of_a_race_takes_no_message(run):
    run.submit("loser").await_report("act", "remind")
    run.send("note", "only")
    assert run.finish().data == "only"


@scenario("contest")
def test_rule_1_a_stored_race_keeps_its_winner_and_its_losers_take_no_message(run):
    run.submit("contest").await_passed("winner")
    run.send("note", "only")
    assert run.finish().data == ["work", run.value("work"), "only"]


def test_rule_1_a_replay_runs_no_contestant_of_a_stored_race(queue):
    worker = queue.start("contest", lease_seconds=LEASE_SECONDS)
    run = queue.new_run()
    run.hold("act", "work")
    run.hold("act", "after")
    run.submit("contest").await_report("act", "work")
    run.send("note", "first", "second")
    run.await_report("act", "after")
    worker.crash()
    queue.start("contest")
    assert run.finish().data == ["note", "first", "second"]
    assert run.acts == ["work", "after", "after"]


@scenario("fallback")
def test_rule_2_a_caught_error_is_raised_again_with_its_class(run):
    run.fail("card", "declined", times=1)
    run.fail("bank", "declined", times=1)
    run.submit("fallback", max_attempts=2)
    assert run.finish().data == [f"declined: {run.value('card')}", run.value("bank")]


def test_rule_3_a_suspension_stores_the_running_checkpoint(queue):
    queue.start("beside", idle_seconds=0)
    run = queue.new_run()
    slow = run.hold("act", "slow")
    run.submit("beside").await_approval()
    # Time for a wrong suspension.
    time.sleep(2)
    slow.open()
    run.await_suspension()
    queue.client.approve(run.id, reason="fine")
    assert run.finish().data == [run.value("slow"), "fine"]
    assert run.acts == ["slow"]


def test_rule_3_a_failure_stores_the_running_checkpoint(queue):
    queue.start("keyed")
    run = queue.new_run()
    slow = run.hold("act", "slow")
    failing = run.hold("act", "failing")
    run.fail("failing", "later", times=1)
    run.submit("keyed", {"keys": ["slow", "failing"]}, max_attempts=2)
    queue.until(lambda: slow.report and failing.report, "both effects")
    failing.open()
    # Time for a wrong end of the attempt.
    time.sleep(2)
    slow.open()
    run.finish()
    assert sorted(run.acts) == ["failing", "failing", "slow"]


def test_rule_4_similar_names_and_keys_share_no_idempotency_key(queue):
    queue.start("sequence", "keyed")
    names = queue.new_run()
    names.fail("4", "later", times=1)
    names.submit("sequence", {"names": ["page", "page", "page#2", "page%232", "page"]}, max_attempts=2)
    assert names.finish().data == names.values(*"01234")

    keys = ["a/b", "a%2Fb", "a]", "long " * 60 + "1", "long " * 60 + "2"]
    keyed = queue.new_run().submit("keyed", {"keys": keys})
    assert keyed.finish().data == {key: keyed.value(key) for key in keys}

    twice = queue.new_run().submit("keyed", {"keys": ["same", "same"]})
    assert "same" in twice.finish("failed").error
    assert len(twice.acts) <= 1


def test_rule_5_a_failing_task_harms_no_other(queue):
    queue.start("sequence", "unruly")
    bystander = queue.new_run()
    gate = bystander.hold("act", "0")
    bystander.submit("sequence", {"names": ["one", "two"]}).await_report("act", "0")
    for fault, message in ("stray", "stray"), ("value", "value"), ("child", "not_allowed"):
        assert message in queue.new_run().submit("unruly", {"fault": fault}).finish("failed").error
    gate.open()
    assert bystander.finish().data == bystander.values("0", "1")
    assert bystander.attempts() == ["completed"]


@pytest.mark.needs_server("it blocks the worker's process, in which a cluster in memory would run too")
def test_rule_5_a_blocked_worker_keeps_its_leases(queue):
    queue.start("sequence", "unruly", lease_seconds=LEASE_SECONDS)
    bystander = queue.new_run()
    gate = bystander.hold("act", "0")
    bystander.submit("sequence", {"names": ["one"]}).await_report("act", "0")
    blocker = queue.new_run().submit("unruly", {"fault": "block", "seconds": LEASE_SECONDS + 2})
    blocker.finish()
    gate.open()
    bystander.finish()
    assert blocker.attempts() == bystander.attempts() == ["completed"]

"""Workers that stop or pause, and a node that dies."""

import contextlib
import signal
import time

import pytest
from harness import unique
from harness.provider import Script
from queues import LEASE_SECONDS, TIMEOUT, Queue

pytestmark = pytest.mark.needs_server("it sends signals to the processes of workers and nodes")


def hold_second_effect(queue):
    run = queue.new_run()
    gate = run.hold("act", "1")
    run.submit("sequence", {"names": ["one", "two", "three"]}).await_report("act", "1")
    return run, gate


def test_a_shutdown_finishes_running_steps_and_suspends_waiting_ones(queue):
    worker = queue.start("sequence", "mailbox")
    running, gate = hold_second_effect(queue)
    waiting = queue.new_run().submit("mailbox")
    queue.until(lambda: waiting.journal("wait"), "the wait", 0.3)
    worker.terminate()
    waiting.await_suspension()
    late = queue.new_run().submit("sequence", {"names": ["one"]})
    gate.open()
    assert worker.wait(TIMEOUT) == 0
    assert running.attempts() == ["completed"]
    assert not late.acts
    queue.start("sequence", "mailbox")
    waiting.send("note", "end")
    waiting.finish()
    late.finish()


def test_a_shutdown_releases_a_step_after_the_grace_period(queue):
    worker = queue.start("sequence", grace_seconds=0)
    run, gate = hold_second_effect(queue)
    worker.terminate()
    queue.until(lambda: run.attempts() != ["running"], "the release", 0.5)
    gate.open()
    assert worker.wait(TIMEOUT) == 0
    queue.start("sequence")
    assert run.finish().data == run.values(*"012")
    assert set(run.attempts()) == {"released", "completed"}


def test_a_paused_worker_has_no_further_effect_after_it_has_lost_its_lease(queue):
    paused = queue.start("sequence", lease_seconds=LEASE_SECONDS)
    run, gate = hold_second_effect(queue)
    paused.send_signal(signal.SIGSTOP)
    gate.open()
    successor = queue.start("sequence")
    assert run.finish().data == run.values(*"012")
    successor.stop()
    paused.send_signal(signal.SIGCONT)
    queue.new_run().submit("sequence", {"names": ["one"]}).finish()
    paused.stop()
    assert run.acts == [*"0112"]


def drive_through_failover(queue, leader):
    """Yields before the leader dies, and before the time of a lease passes."""
    queue.start("sequence", "mailbox", "model", url=queue.node_urls(first=leader), lease_seconds=LEASE_SECONDS)
    waiting = queue.new_run().submit("mailbox")
    waiting.send("note", "one")
    waiting.await_passed("one")
    asking = queue.new_run()
    queue.suite.provider.scripts[asking.title] = Script([lambda _: unique("text ")])
    asking_gate = asking.hold("mark", "draft")
    asking.submit("model").await_report("mark", "draft")
    storing, storing_gate = hold_second_effect(queue)
    yield
    storing_gate.open()
    assert storing.finish().data == storing.values(*"012")
    yield
    asking_gate.open()
    waiting.send("note", "two", "end")
    assert waiting.finish().data == waiting.values("one", "two")
    assert len(set(asking.finish().data)) == 4
    assert waiting.attempts() == asking.attempts() == storing.attempts() == ["completed"]
    queue.new_run().submit("sequence", {"names": ["one"]}).finish()
    queue.check_replays()


def test_workers_keep_their_leases_when_their_node_dies(suite, sdks):
    leader = suite.cluster.leader()
    with contextlib.ExitStack() as stack:
        drivers = [drive_through_failover(stack.enter_context(Queue(suite, sdk)), leader) for sdk in sdks]

        def advance():
            for driver in drivers:
                next(driver, None)

        advance()
        suite.cluster.stop(leader, signal.SIGKILL)
        advance()
        # By then the new leader has ended any lease without heartbeats.
        time.sleep(LEASE_SECONDS + 1)
        advance()

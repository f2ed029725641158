"""Cancellation, with and without compensation."""

from scenarios import scenario


@scenario("trip")
def test_a_cancelled_wait_is_compensated(run):
    run.submit("trip").await_passed("hotel")
    run.client.cancel(run.id)
    run.finish("cancelled")
    assert list(run.marks) == ["flight", "hotel", "undo flight", "undo hotel"]


@scenario("trip")
def test_a_running_checkpoint_finishes_and_the_next_is_cancelled(run):
    """After a kill inside the checkpoint it runs again, because its effect may have to be undone."""
    cancelled = []
    run.before_response = lambda: run.queue.until(lambda: cancelled, "the cancellation")
    run.submit("trip").await_report("act", "flight")
    cancelled.append(run.client.cancel(run.id))
    run.finish("cancelled")
    assert list(run.marks) == ["flight", "undo flight"]
    assert "hotel" not in run.acts


def test_a_suspended_agent_wakes_to_compensate_with_retries(queue):
    queue.start("trip", idle_seconds=0)
    run = queue.new_run()
    run.fail("undo hotel", "later", times=1)
    run.submit("trip", max_attempts=2).await_suspension()
    queue.client.cancel(run.id)
    run.finish("cancelled")
    assert run.acts == ["flight", "hotel", "undo flight", "undo hotel", "undo hotel"]


def test_a_cancelled_agent_without_grace_frees_its_slot_and_has_no_further_effect(queue):
    worker = queue.start("sequence", slots=1)
    run = queue.new_run()
    gate = run.hold("act", "0")
    run.submit("sequence", {"names": ["one", "two"]}).await_report("act", "0")
    queue.client.cancel(run.id)
    run.finish("cancelled")
    queue.new_run().submit("sequence", {"names": ["one"]}).finish()
    gate.open()
    worker.stop()
    assert run.acts == ["0"]

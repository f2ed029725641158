"""Retries of a step and of a checkpoint, and resumes."""

from datetime import datetime, timedelta

from scenarios import scenario

TWO = {"names": ["one", "two"]}


@scenario("sequence")
def test_a_retry_runs_only_the_failed_checkpoint(run):
    run.fail("1", "later", times=2)
    assert run.submit("sequence", TWO, max_attempts=3).finish().data == run.values("0", "1")
    assert run.attempts().count("failed") == 2


def test_an_error_is_retried_until_max_attempts(queue):
    queue.start("sequence")
    run = queue.new_run()
    run.fail("1", "declined")
    task = run.submit("sequence", TWO, max_attempts=2).finish("failed")
    assert task["error_details"]["reason"] == "max_attempts"
    assert f"declined: {run.value('1')}" in task.error
    assert run.acts == ["0", "1", "1"]


def test_retry_later_sets_the_delay(queue):
    queue.start("sequence")
    run = queue.new_run()
    run.fail("1", "later", times=1, seconds=4)
    run.submit("sequence", TWO, max_attempts=2).finish()
    starts = {attempt["status"]: datetime.fromisoformat(attempt["started_at"]) for attempt in run.journal("attempt")}
    assert starts["completed"] - starts["failed"] >= timedelta(seconds=4)


def test_a_non_retryable_error_fails_the_step_and_a_resume_continues_it(queue):
    queue.start("sequence")
    run = queue.new_run()
    run.fail("1", "fatal", times=1)
    task = run.submit("sequence", TWO, max_attempts=3).finish("failed")
    assert run.value("1") in task.error
    queue.client.resume(run.id)
    assert run.finish().data == run.values("0", "1")
    assert run.acts == ["0", "1", "1"]


def test_a_resume_from_a_checkpoint_runs_it_again_with_its_key(queue):
    queue.start("sequence")
    run = queue.new_run()
    run.fail("2", "fatal", times=1)
    run.submit("sequence", {"names": ["one", "two", "three"]}).finish("failed")
    # This checkpoint no longer counts as stored.
    run.reports.remove(*run.matching("mark", "1"))
    queue.client.resume(run.id, from_checkpoint="two")
    assert run.finish().data == run.values(*"012")
    assert run.acts == [*"01212"]


def test_a_retry_policy_stops_at_its_limit_and_at_errors_for_the_step(queue):
    queue.start("stream")
    for error, calls in ("declined", 3), ("fatal", 1), ("later", 1):
        run = queue.new_run()
        run.fail("outer", error)
        run.submit("stream").finish("failed")
        assert run.acts == ["plain", "inner", *["outer"] * calls]

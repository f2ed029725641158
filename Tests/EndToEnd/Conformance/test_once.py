"""A function with `once` starts again only if a user or the function itself asks for it."""

import pytest
from queues import LEASE_SECONDS, TIMEOUT
from scenarios import scenario


def assert_unknown(task):
    details = task["error_details"]
    assert (task.status, details["reason"], details["subject"]) == ("failed", "outcome_unknown", "mail")


def kill_inside(queue, *parameters):
    """Returns a run for each of the parameters, whose worker has died inside the function."""
    worker = queue.start("mailer", lease_seconds=LEASE_SECONDS)
    runs = [queue.new_run() for _ in parameters]
    for run, own in zip(runs, parameters, strict=True):
        run.hold("act", "mail")
        run.submit("mailer", own, max_attempts=3).await_report("act", "mail")
    worker.crash()
    queue.start("mailer")
    return runs


@scenario("mailer")
def test_only_a_user_starts_the_function_again(run):
    task = run.client.wait(run.submit("mailer").id, timeout=TIMEOUT)
    assert run.acts.count("mail") == 1
    if task.status != "completed":
        assert_unknown(task)
        run.client.settle(run.id, "mail", happened=False)
    assert run.finish().data == run.values("mail", "last")
    assert run.acts.count("mail") == (1 if task.status == "completed" else 2)


def test_a_user_or_the_agent_settles_an_unknown_outcome(queue):
    settled, caught = kill_inside(queue, {}, {"catches": True})
    caught.fail("last", "later", times=1)
    assert caught.finish().data == ["unknown mail", caught.value("last")]

    assert_unknown(settled.finish("failed"))
    assert settled.attempts() == ["lost", "failed"]
    with pytest.raises(Exception, match="settle"):
        queue.client.resume(settled.id)
    queue.client.settle(settled.id, "mail", happened=True, value={"id": 7})
    assert settled.finish().data == [{"id": 7}, settled.value("last")]
    assert settled.acts.count("mail") == caught.acts.count("mail") == 1


def test_the_error_of_the_function_is_kept_unless_it_asks_for_a_retry(queue):
    queue.start("mailer")
    declined, busy = queue.new_run(), queue.new_run()
    declined.fail("mail", "declined", times=1)
    busy.fail("mail", "later", times=1)
    for run in declined, busy:
        run.submit("mailer", max_attempts=2)
    assert busy.finish().data == busy.values("mail", "last")
    assert "declined" in declined.finish("failed").error
    assert declined.acts == ["mail"]

    queue.client.resume(declined.id, from_checkpoint="mail")
    assert declined.finish().data == declined.values("mail", "last")

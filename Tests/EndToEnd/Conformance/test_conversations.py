"""The state and the history of a conversation change once for each completed turn."""

from scenarios import scenario


def conversation(run):
    return run.client.conversation(run.queue.agent_id("chat"), run.title)


def say(run, text, copies=1, status="completed"):
    run.id = conversation(run).send({"text": text, "copies": copies}, title=run.title, max_attempts=1).id
    return run.finish(status).data


@scenario("chat", "child")
def test_turns_commit_with_their_results_and_a_child_reports_back_once(run):
    assert say(run, "hello") == {"turn": 1, "history": run.values("hello"), "unfinished": []}
    say(run, "fail", status="failed")
    third = say(run, "delegate")
    assert third == {"turn": 3, "history": run.values("hello", "delegate"), "unfinished": run.values("fail")}
    run.await_passed("sent")
    fourth = run.finish(task_id=run.marks["sent"]).data
    assert fourth == {"turn": 4, "history": run.values("hello", "delegate", "report"), "unfinished": []}
    assert conversation(run).history() == fourth["history"]
    assert conversation(run).state() == {"turns": 3}


def test_a_history_is_read_beyond_the_tail_in_the_job(queue):
    queue.start("chat")
    run = queue.new_run()
    say(run, "old", copies=150)
    say(run, "recent", copies=150)
    assert say(run, "new")["history"] == run.values(*["old"] * 150, *["recent"] * 150, "new")

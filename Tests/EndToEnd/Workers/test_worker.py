"""Worker processes: keys, slots, signals and deaths."""

import signal
import subprocess
import threading

import amas
import pytest
from harness import eventually, unique
from support import TIMEOUT, admin_token, create_agent, progress, provider_calls, worker_key


def test_a_worker_key_serves_its_queue_and_nothing_else(cluster, client, fleet):
    key = worker_key(cluster, fleet.queue)
    process = fleet.start(token=key["key"], stderr=subprocess.PIPE)
    task = client.run(fleet.five_steps, timeout=TIMEOUT)
    with amas.Client(cluster.url, key["key"]) as restricted:
        for call in restricted.get, restricted.approve, restricted.submit:
            with pytest.raises(amas.AccessDenied):
                call(task.id)

    create_agent(cluster, other := unique("other_"), other)
    stranger = amas.Worker(other, url=cluster.url, token=key["key"])
    stranger.agent(other)(lambda ctx: None)
    with pytest.raises(amas.AccessDenied, match=f"not for the queue {other}"):
        stranger.run()

    cluster.api("DELETE", f"/auth/api-keys/{key['key_id']}", None, admin_token(cluster))
    errors = process.communicate(timeout=TIMEOUT)[1]
    assert process.returncode == 1
    assert "401" in errors and "AMAS_TOKEN" in errors and key["key"] not in errors


def test_a_worker_claims_no_more_than_its_slots(cluster, client, fleet, receiver):
    ids = [client.submit(fleet.long_step).id for _ in range(3)]
    fleet.start(slots=2)
    eventually(lambda: len(receiver.matching(step="long")) >= 2, "two running steps")
    assert progress(cluster, ids[2])["steps"][0]["job"]["claims"] == 0
    receiver.may_finish.update(ids)
    assert [client.wait(task_id, timeout=TIMEOUT).data for task_id in ids] == [1, 1, 1]


def terminate(process, message):
    process.terminate()
    assert any(message in line for line in process.stdout)


def test_a_step_finishes_within_the_grace_period(client, fleet, receiver):
    process, task = fleet.start(stdout=subprocess.PIPE), client.submit(fleet.long_step)
    receiver.await_call(step="long")
    terminate(process, "is stopping")
    later = client.submit(fleet.long_step)
    receiver.may_finish.add(task.id)
    assert process.wait(TIMEOUT) == 0
    assert client.get(task.id).data == 1
    assert not receiver.matching(task=later.id)


def test_after_the_grace_period_a_step_is_released_at_its_next_checkpoint(client, fleet, receiver):
    process, task = fleet.start(grace=0, stdout=subprocess.PIPE), client.submit(fleet.long_step, max_attempts=1)
    receiver.await_call(step="long")
    terminate(process, "next checkpoint")
    receiver.may_finish.add(task.id)
    assert process.wait(TIMEOUT) == 0
    fleet.start()
    assert client.wait(task.id, timeout=TIMEOUT).data == 2
    assert [(call["step"], call["attempt"]) for call in receiver.calls] == [("first", 1), ("long", 1), ("last", 2)]


def test_a_second_signal_ends_the_grace_period(cluster, client, fleet, receiver):
    process, task = fleet.start(), client.submit(fleet.long_step, max_attempts=1)
    receiver.await_call(step="long")
    process.terminate()
    process.send_signal(signal.SIGINT)
    assert process.wait(TIMEOUT) == 0
    step = progress(cluster, task.id)["steps"][0]
    assert (step["job"]["worker"], step["checkpoints"]) == (None, 1)


def test_a_lost_worker_is_neither_a_failure_nor_a_node_death(cluster, client, fleet, receiver):
    """The built-in step hangs in its model call, so the task has a node throughout."""
    cluster.simulate("groq", faults=[{"kind": "hang", "first": 1}])
    steps = [{"id": "ours", "agent": fleet.long_step}, {"id": "review", "agent": "code_analysis"}]
    cluster.api("PATCH", "/cluster/settings", {"poison_node_deaths": 1})
    try:
        paused = fleet.start(slots=1)
        task = client.submit("code_analysis", {"code": "print(2)"}, plan={"steps": steps}, max_attempts=1)
        receiver.await_call(step="long")
        eventually(lambda: provider_calls(cluster), "the model call")
        before = client.get(task.id)["execution_metadata"]
        paused.send_signal(signal.SIGSTOP)
        fleet.start()
        receiver.await_call(step="long", attempt=2)
        paused.send_signal(signal.SIGCONT)
        receiver.await_call(step="interrupted", attempt=1)
        receiver.may_finish.add(task.id)
        eventually(lambda: progress(cluster, task.id)["steps"][0]["status"] == "completed", "the worker's step")
        after = client.get(task.id)["execution_metadata"]
    finally:
        cluster.api("PATCH", "/cluster/settings", {"poison_node_deaths": None})
    assert before["node"]
    assert (after["epoch"], after["attempt"]) == (before["epoch"], before["attempt"])
    assert [call["attempt"] for call in receiver.calls if call["step"] in ("first", "last")] == [1, 2]
    client.cancel(task.id)


def test_a_worker_reports_agents_that_it_cannot_serve(cluster, caplog):
    name, queue = unique("agent_"), unique("queue_")
    create_agent(cluster, name, name)
    worker = amas.Worker(queue, url=cluster.url, token=cluster.key)
    with pytest.raises(ValueError, match="sendMail"):
        worker.agent("sendMail")(print)
    worker.agent(name)(print)
    threading.Thread(target=worker.run, daemon=True).start()
    try:
        eventually(lambda: f"{name} has the queue {name}, so this worker gets none" in caplog.text, "the warning")
        assert f"amas agents change {name} --queue {queue}" in caplog.text
    finally:
        worker.stop()

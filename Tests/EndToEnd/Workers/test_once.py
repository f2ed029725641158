"""Checkpoints with `once`. The conformance suite and the property test have the crashes."""

import asyncio
import subprocess

import amas
import pytest
from amas.testing import Environment
from support import TIMEOUT

MAIL = amas.Checkpoint("mail", once=True)


def test_a_user_settles_an_unknown_outcome_on_the_command_line(cluster, client, serve):
    sent = []

    def send(to, text):
        sent.append(to)
        if sent.count(to) == 1:
            cluster.send("POST", "/api/v1/work/complete", {"lease": amas.current().api_key, "release": True})
        return "sent"

    def resume(*arguments):
        command = [cluster.amas, "task", "resume", *arguments]
        environment = {"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key}
        return subprocess.run(command, env=environment, text=True, capture_output=True)

    agent = serve(lambda ctx: ctx.step(MAIL, send, ctx.parameters["to"], "long " * 10_000))
    first, second = (client.wait(client.submit(agent, {"to": to}).id, timeout=TIMEOUT) for to in "ab")
    assert (first["error_details"]["reason"], first["error_details"]["subject"]) == ("outcome_unknown", "mail")
    (entry,) = client.journal(first.id, kinds=["checkpoint"])
    assert (entry["status"], entry["arguments"]["to"]) == ("unknown", "a")
    assert entry["arguments"]["text"].endswith("(truncated)")

    for arguments in [first.id], [first.id, "--happened", "typo"], [first.id, "--happened", "mail", "--value", "{"]:
        assert resume(*arguments).returncode != 0
    resume("--type", agent, "--yes")
    assert [client.get(task.id).status for task in (first, second)] == ["failed", "failed"]

    assert resume(first.id, "--happened", "mail", "--value", '{"id": 7}').returncode == 0
    assert resume(second.id, "--run-again", "mail").returncode == 0
    assert [client.wait(task.id, timeout=TIMEOUT).data for task in (first, second)] == [{"id": 7}, "sent"]
    assert sent == ["a", "b", "b"]
    assert [entry["settled"] for entry in client.journal(first.id, kinds=["resume"])] == ["happened"]


def start(function, **options):
    environment = Environment(timeout=TIMEOUT, **options)
    environment.add(function, "agent", cancel_grace_seconds=60)
    return environment, environment.submit("agent")


def test_a_retry_policy_around_it_does_not_call_it_again():
    calls = []

    def decline():
        calls.append(1)
        raise ConnectionError("declined")

    outer = amas.Checkpoint("outer", retry=amas.RetryPolicy(attempts=3, backoff_seconds=0))
    environment, run = start(lambda ctx: ctx.step(outer, lambda: ctx.step(MAIL, decline)))
    with environment, pytest.raises(amas.TaskFailed, match="declined"):
        run.result()
    assert calls == [1]


def test_its_own_retry_policy_calls_it_again():
    failures = [ConnectionError(), None]

    def send():
        if error := failures.pop(0):
            raise error
        return "sent"

    mail = amas.Checkpoint("mail", once=True, retry=amas.RetryPolicy(backoff_seconds=0))
    environment, run = start(lambda ctx: ctx.step(mail, send))
    with environment:
        assert run.result() == "sent"


def test_the_checkpoint_around_an_unknown_outcome_gets_the_settled_value():
    async def agent(ctx):
        async def outer():
            return await asyncio.gather(ctx.astep(MAIL, str, "sent"), ctx.astep("other", int))

        return await ctx.astep("outer", outer)

    environment, run = start(agent, lose_outcomes=["outer/mail"])
    with environment:
        assert run.status == "failed"
        run.settle("outer/mail", happened=True, value="settled")
        assert run.result() == ["settled", 0]


@pytest.mark.parametrize("inner", [lambda ctx: ctx.delay(1), lambda ctx: ctx.step(MAIL, int)])
def test_what_would_end_the_attempt_inside_it_is_refused(inner):
    environment, run = start(lambda ctx: ctx.step(MAIL, inner, ctx))
    with environment:
        assert "cannot be inside checkpoint 'mail'" in run.error

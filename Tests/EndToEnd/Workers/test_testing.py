"""`amas.testing`, as its users call it."""

import asyncio
import datetime
import json
import re
import uuid

import amas
import pytest
from amas.testing import ApprovalRequest, Environment, ReplayError
from amas.testing._cluster import MemoryCluster
from amas.testing._transport import MemoryTransport
from harness import PROJECT

DAY = datetime.timedelta(days=1)


def test_the_example_of_the_manual():
    code = re.search(r"```python\n(.*?)```", (PROJECT / "docs/testing-agents.md").read_text(), re.DOTALL)[1]
    names = {}
    exec(code, names)
    tests = [test for name, test in names.items() if name.startswith("test_")]
    assert tests
    for test in tests:
        test()


def test_time_passes_only_on_request():
    def agent(ctx):
        for day in range(365):
            if ctx.receive("stop", timeout=DAY):
                return day

    with Environment(agent) as env:
        run = env.submit("agent")
        env.advance(3.5 * DAY)
        assert run.status == "waiting"
        run.send("stop", True)
        assert (run.result(), env.elapsed) == (3, 3.5 * DAY)
        with pytest.raises(AssertionError, match="its status is completed"):
            run.send("stop", True)


def test_time_is_skipped_beside_a_background_task():
    async def agent(ctx):
        background = asyncio.create_task(asyncio.Event().wait())
        await ctx.adelay(30 * DAY)
        return background.cancel()

    with Environment(agent) as env:
        assert env.submit("agent").result() is True


def test_approvals_rejections_and_their_timeouts():
    def agent(ctx):
        decisions = []
        for cents in 300, 200, 100:
            try:
                approval = ctx.request_approval("pay", "Pay", {"cents": cents}, timeout=DAY, catch_rejection=True)
                decisions.append(approval.approved_by)
            except amas.Rejected as rejection:
                decisions.append([rejection.rejected_by, rejection.timed_out])
        return decisions

    with Environment(agent, interrupt=True) as env:
        run = env.submit("agent")
        assert run.approval == ApprovalRequest("pay", "Pay", {"cents": 300})
        run.reject(user="ada")
        run.approve(user="bob")
        assert run.result() == [["ada", False], "bob", [None, True]]


def test_children_can_be_replaced_and_their_failures_are_values():
    worker = amas.Worker("reviews")

    @worker.agent(child_task_types=["code_analysis"])
    def review(ctx):
        children = [ctx.spawn("code_analysis", {"lines": lines}) for lines in (2, 0)]
        return [task.data or task.error for task in ctx.join(children)] + ctx.join([])

    with Environment(worker, interrupt=True) as env:
        with pytest.raises(amas.TaskFailed, match="the test has no agent code_analysis"):
            env.submit("review").result()
        env.add(lambda ctx: 6 // ctx.parameters["lines"], "code_analysis")
        run = env.submit("review")
        assert run.result() == [3, run.children[1].error]
        assert run.children[1].error.startswith("ZeroDivisionError")


def test_a_task_that_would_wait_for_ever_says_why():
    with Environment() as env, pytest.raises(AssertionError, match=r"chat waits in \(receive\) user"):
        env.add(lambda ctx: ctx.receive("user"), "chat")
        env.submit("chat").result()


@pytest.mark.parametrize(
    ("agent", "message"),
    [
        (lambda ctx: uuid.uuid4().hex, "but its earlier run"),
        (lambda ctx: ctx.step(uuid.uuid4().hex, int), "it stored .* without call 1 of"),
        (lambda ctx: ctx.attempt > 1 or ctx.step("once", bool, 1), "it returned without call 1 of 'once'"),
    ],
)
def test_interruptions_reveal_an_agent_that_does_not_replay(agent, message):
    with Environment(interrupt=True) as env, pytest.raises(ReplayError, match=message):
        env.add(agent, "agent")
        env.submit("agent")


def test_interruptions_repeat_only_the_code_outside_of_checkpoints():
    inside = []

    def draw():
        inside.append(uuid.uuid4().hex)
        amas.current().emit(inside[-1])
        return inside[-1]

    def agent(ctx):
        ctx.emit("start")
        return [ctx.step("draw", draw) for _ in range(3)]

    with Environment(agent, interrupt=True) as env:
        run = env.submit("agent")
        assert run.result() == inside == list(run.checkpoints.values())
        assert (run.attempts, run.emitted) == (5, ["start", *inside])


@pytest.mark.parametrize("returns_its_change", [False, True])
def test_an_interruption_at_the_end_compares_with_an_uninterrupted_run(returns_its_change):
    def agent(ctx):
        drawn = []
        if returns_its_change:
            drawn.append(ctx.step("draw", lambda: uuid.uuid4().hex))
        else:
            ctx.step("draw", lambda: drawn.append(uuid.uuid4().hex))
        ctx.receive("go")
        ctx.delay(DAY)
        return drawn

    with Environment(agent, interrupt="end") as env:
        run = env.submit("agent")
        run.send("go", None)
        if returns_its_change:
            assert (run.result(), run.attempts) == ([run.checkpoints["draw"]], 2)
        else:
            with pytest.raises(ReplayError, match=r"it returned \[\], but its earlier run"):
                run.result()


def test_a_started_task_keeps_its_prompt_until_it_is_resumed():
    def agent(ctx):
        ctx.receive("go")
        raise amas.NonRetryableError(ctx.prompt)

    with Environment() as environment:
        environment.add(agent, prompt="old")
        run = environment.submit("agent")
        environment.add(agent, prompt="new")
        run.send("go", None)
        assert run.error == "old"
        run.resume()
        assert run.error == "new"


@pytest.mark.parametrize(("cancels", "seconds"), [(False, 90), (True, 0)])
def test_the_delay_of_a_retry_passes_unless_the_task_is_cancelled(cancels, seconds):
    def agent(ctx):
        if ctx.attempt == 1:
            raise amas.RetryLater("busy", 90)
        return ctx.attempt

    with Environment(agent) as env:
        assert env.submit("agent").status == "completed"
    with Environment(delay_retries=True) as env:
        env.add(agent, cancel_grace_seconds=600)
        run = env.submit("agent")
        assert (run.status, run.attempts) == ("waiting", 1)
        if cancels:
            run.cancel()
        assert (run.result(), env.elapsed.total_seconds()) == (2, seconds)


def test_a_resume_from_a_checkpoint_runs_its_inner_ones_again_and_returns_later_messages():
    effects = []

    def agent(ctx):
        ctx.step("first", lambda: effects.append("first"))
        ctx.step("outer", lambda: ctx.step("inner", lambda: effects.append("inner")))
        note = ctx.receive("note")
        if len(effects) == 2:
            raise amas.NonRetryableError("once")
        return note

    with Environment(agent) as env:
        run = env.submit("agent")
        run.send("note", "kept")
        with pytest.raises(ValueError, match="no checkpoint 'other'; it has .*outer"):
            run.resume(from_checkpoint="other")
        run.resume(from_checkpoint="outer")
        assert (run.result(), effects) == ("kept", ["first", "inner", "inner"])


def test_an_agent_reads_only_the_uploads_that_its_task_names(tmp_path):
    def agent(ctx):
        return ctx.read_upload(ctx.description).decode()

    (tmp_path / "sales.csv").write_text("a,b")
    with Environment(agent) as env:
        upload = env.upload(tmp_path / "sales.csv")
        assert env.submit("agent", {"files": [upload]}, description=upload).result() == "a,b"
        assert f"must name {upload}" in env.submit("agent", description=upload).error


def test_a_message_after_the_timeout_is_left_for_the_next_wait():
    cluster = MemoryCluster()
    task = cluster.submit("agent")
    transport = MemoryTransport(cluster)
    transport.call("POST", "/work/claim", b"{}")

    def wait(name):
        request = {"lease": task.lease, "name": name, "topics": ["note"], "seconds": 1, "take": True}
        return transport.call("POST", "/work/wait", json.dumps(request).encode())["value"]

    assert wait("first") is None
    cluster.advance_to(cluster.now + 2)
    cluster.send(task, "note", "late")
    assert (wait("first"), wait("second")["value"]) == ({"kind": "timeout"}, "late")

"""The code of an agent changes while its task waits."""

import asyncio
import contextlib
import logging
import threading
import time
from concurrent.futures import ThreadPoolExecutor, wait

import amas
import pytest
from amas._checkpoints import steps
from amas.testing import Environment
from support import TIMEOUT, echo, fail_once

pytestmark = pytest.mark.three_nodes

OLD = "reserve", "charge", "receive go", "ship"


@pytest.mark.parametrize(
    ("new", "call", "stored"),
    [
        (["reserve", "pay", "receive go", "ship"], "'pay'", "'charge'"),
        (["audit", *OLD], "'audit'", "'reserve'"),
        (["reserve", "charge", "audit", "receive go"], "'audit'", "'(receive) go'"),
        (["reserve", "billing around charge", "receive go"], "'billing'", "'charge'"),
        (["reserve", "charge", "receive other"], "'(receive) other'", "'(receive) go'"),
        (["approval first", *OLD], "'first'", "'reserve'"),
        (["spawn", *OLD], "'(spawn) child'", "'reserve'"),
        (["reserve"], "the end of the agent", "'charge'"),
    ],
)
def test_a_divergence_changes_nothing_and_the_old_code_can_resume(deployment, new, call, stored):
    run = deployment.start(deployment.script(*OLD))
    before = run.checkpoints
    deployment.deploy(deployment.script(*new))
    run.send("go", 1)
    assert deployment.has_diverged
    assert call in run.error and stored in run.error and "code may have changed" in run.error
    assert (run.attempts, run.checkpoints, deployment.effects) == (2, before, ["reserve", "charge"])
    deployment.deploy(deployment.script(*OLD))
    run.resume()
    assert (run.status, deployment.effects) == ("completed", ["reserve", "charge", "ship"])


@pytest.mark.parametrize(
    "new", [["charge", "receive go"], ["reserve", "receive go"], ["charge", "reserve", "receive go"], ["receive go"]]
)
def test_stored_checkpoints_can_be_removed_or_reordered(deployment, new):
    run = deployment.start(deployment.script(*OLD))
    deployment.deploy(deployment.script(*new, "send"))
    run.send("go", 1)
    assert (run.status, deployment.effects) == ("completed", ["reserve", "charge", "send"])


@pytest.mark.parametrize(
    ("old", "new"),
    [
        (["order around charge, approval ok"], ["purchase around charge, approval ok"]),
        (["order around charge, approval ok"], ["order around pay, approval ok"]),
        (["order around charge, approval ok"], ["charge", "approval ok"]),
        (["a/b around charge, approval c/d"], ["a/b around charge, audit, approval c/d"]),
        (["charge", "approval ok"], ["charge", "approval fine"]),
        (["charge", "approval ok"], ["charge"]),
    ],
)
def test_approvals_and_unfinished_checkpoints_are_on_the_stored_path(deployment, old, new):
    run = deployment.start(deployment.script(*old))
    deployment.deploy(deployment.script(*new))
    run.approve()
    assert deployment.has_diverged
    deployment.deploy(deployment.script(*old, "ship"))
    run.resume()
    assert (run.status, deployment.effects) == ("completed", ["charge", "ship"])


def test_without_a_version_it_goes_on_and_is_reported_once(deployment, caplog):
    run = deployment.start(deployment.script(*OLD), version=None)
    deployment.deploy(deployment.script("reserve", "pay", "audit", "receive go", "receive more"))
    run.send("go", 1)
    run.send("more", 1)
    assert (run.status, deployment.effects) == ("completed", ["reserve", "charge", "pay", "audit"])
    (warning,) = deployment.warnings
    assert "'pay'" in warning and "'charge'" in warning and warning in caplog.text


def test_without_a_version_a_diverged_replay_takes_no_message(deployment):
    def new(ctx):
        deployment.do(ctx, "inserted")
        return ctx.select(["user", "stop"]).value

    run = deployment.start(lambda ctx: [ctx.receive("user"), ctx.receive("user")], version=None)
    run.send("user", "one")
    deployment.deploy(new)
    run.send("user", "two")
    assert deployment.has_diverged
    run.resume()
    assert deployment.has_diverged
    deployment.deploy(lambda ctx: [ctx.receive("user"), ctx.receive("user")])
    run.resume()
    assert run.result() == ["one", "two"]


@pytest.mark.parametrize("style", ["threads", "asyncio"])
@pytest.mark.parametrize("names", [["pay"], ["charge", "audit"], ["audit", "charge"]])
def test_a_change_in_a_parallel_branch(deployment, style, names):
    def agent_with(names):
        def in_threads(ctx):
            with ThreadPoolExecutor(2) as pool:
                list(pool.map(lambda each: deployment.do(ctx, *each), [names, ["mail"]]))
            ctx.receive("go")

        async def in_tasks(ctx):
            await asyncio.gather(deployment.do_async(ctx, *names), deployment.do_async(ctx, "mail"))
            await ctx.areceive("go")

        return in_threads if style == "threads" else in_tasks

    run = deployment.start(agent_with(["charge"]))
    deployment.deploy(agent_with(names))
    run.send("go", 1)
    assert deployment.has_diverged
    assert sorted(deployment.effects) == ["charge", "mail"]


@pytest.mark.parametrize(("name", "status"), [("pay", "completed"), ("send", "failed")])
def test_approvals_in_tasks_that_share_a_queue(deployment, name, status):
    def agent_with(name):
        async def agent(ctx):
            orders = [1, 2]

            async def drain(position):
                await asyncio.sleep(0.1 * ((position + ctx.attempt) % 2))
                order = orders.pop()
                await ctx.astep("load", echo, order)
                await asyncio.sleep(0.3 if (ctx.attempt, order) == (1, 2) else 0)
                ctx.request_approval(f"{name} {order}")

            await asyncio.gather(drain(0), drain(1))

        return agent

    run = deployment.start(agent_with("pay"))
    deployment.deploy(agent_with(name))
    run.approve()
    if run.approval:
        assert run.approval.name.startswith("pay")
        run.approve()
    assert (run.status, deployment.has_diverged) == (status, status == "failed")


def test_no_branch_acts_while_another_may_still_diverge(deployment):
    def agent_with(name):
        async def shipping(ctx):
            await ctx.areceive("go")
            await deployment.do_async(ctx, "ship")

        async def billing(ctx):
            await asyncio.sleep(0.2)
            await ctx.areceive(name)

        async def agent(ctx):
            await asyncio.gather(shipping(ctx), billing(ctx))

        return agent

    run = deployment.start(agent_with("paid"))
    deployment.deploy(agent_with("payment"))
    run.send("go", 1)
    assert deployment.has_diverged
    assert deployment.effects == []


@pytest.mark.parametrize("fails_in_checkpoint", [True, False])
def test_what_an_error_led_to_can_be_left(deployment, fails_in_checkpoint):
    def agent(ctx):
        try:
            ctx.step("flaky", fail_once, ctx) if fails_in_checkpoint else fail_once(ctx)
            deployment.do(ctx, "ship")
        except amas.RetryLater:
            deployment.do(ctx, "alert")
            raise

    assert deployment.start(agent).status == "completed"
    assert deployment.effects == ["alert", "ship"]


@pytest.mark.parametrize(("reads_key", "status"), [(False, "completed"), (True, "failed")])
def test_a_failed_checkpoint_can_be_renamed_unless_it_has_used_its_key(deployment, reads_key, status):
    def charge(ctx):
        raise amas.NonRetryableError(ctx.idempotency_key if reads_key else "bug")

    run = deployment.start(lambda ctx: ctx.step("charge", charge, ctx))
    deployment.deploy(deployment.script("pay"))
    run.resume()
    assert (run.status, deployment.has_diverged) == (status, reads_key)


def test_the_loser_of_a_race_does_nothing_new_in_a_replay(deployment):
    async def slow(ctx):
        await ctx.astep("first", echo, 1)
        await asyncio.sleep(3600 if ctx.attempt == 1 else 0)
        await deployment.do_async(ctx, "late")

    async def agent(ctx):
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(asyncio.create_task(slow(ctx)), 0.5)
        await ctx.areceive("go")

    run = deployment.start(agent)
    run.send("go", 1)
    assert (run.status, deployment.effects) == ("completed", [])


def test_a_fallback_for_a_stored_error_stays_on_the_path(deployment):
    def old(ctx):
        try:
            ctx.step("card", int, "declined")
        except ValueError:
            deployment.script("bank", "approval ok")(ctx)

    def new(ctx):
        with contextlib.suppress(ValueError):
            ctx.step("card", int, "declined")
        deployment.script("transfer", "approval ok")(ctx)

    run = deployment.start(old)
    deployment.deploy(new)
    run.approve()
    assert (deployment.has_diverged, deployment.effects) == (True, ["bank"])


@pytest.mark.parametrize(("details", "has_diverged"), [({}, True), ({"order": 7}, False)])
def test_an_approval_without_details_keeps_its_subject(deployment, details, has_diverged):
    run = deployment.start(lambda ctx: ctx.request_approval("ok", "send a reminder", details).reason)
    deployment.deploy(lambda ctx: ctx.request_approval("ok", "close the account", details).reason, "2")
    run.approve()
    assert (run.status, deployment.has_diverged) == ("failed" if has_diverged else "completed", has_diverged)


@pytest.mark.parametrize(("branches", "status"), [(1, "completed"), (2, "failed")])
def test_equal_calls_of_a_renamed_task_keep_their_order_or_diverge(deployment, branches, status):
    async def old(ctx):
        return [await ctx.areceive("user") for _ in range(2)]

    async def new(ctx):
        return await old(ctx)

    async def agent(ctx):
        messages = await asyncio.gather(*map(old if ctx.version == "1" else new, [ctx] * branches))
        await ctx.areceive("go")
        return messages

    run = deployment.start(agent)
    for number in range(2 * branches):
        run.send("user", number)
    deployment.deploy(agent, "2")
    run.send("go", 1)
    assert run.status == status
    assert deployment.has_diverged or run.result() == [[0, 1]]


@pytest.mark.parametrize("has_new_call", [False, True])
def test_reordered_jobs_diverge_before_any_of_them_acts(deployment, monkeypatch, has_new_call):
    """The first job has the path of the one that has mailed, and the second ends before the others start."""
    monkeypatch.setattr(steps, "MATCH_SECONDS", 0)
    monkeypatch.setattr("amas._checkpoints.divergence.STALL_SECONDS", 2)
    has_mailed = threading.Event()

    def send_mail():
        deployment.effects.append("mail")

    def mail(ctx):
        try:
            ctx.step("mail", send_mail)
        finally:
            has_mailed.set()

    def charge(ctx):
        deployment.do(ctx, "charge")
        assert has_mailed.wait(TIMEOUT)

    def ship(ctx):
        deployment.do(ctx, "ship")

    def call(job, ctx):
        job(ctx)

    def agent(ctx):
        with ThreadPoolExecutor(1) as pool:
            for job in mail, charge, ship:
                pool.submit(call, job, ctx)
        raise amas.NonRetryableError("a bug")

    def reordered(ctx):
        has_mailed.clear()
        with ThreadPoolExecutor(3) as pool:
            pool.submit(call, charge, ctx)
            pool.submit(call, ship, ctx).result()
            if has_new_call:
                wait([pool.submit(deployment.do, ctx, "audit")], 0.2)
            pool.submit(call, mail, ctx)

    run = deployment.start(agent)
    assert run.status == "failed"
    deployment.deploy(reordered, "2")
    run.resume()
    assert (deployment.has_diverged, deployment.effects) == (True, ["mail", "charge", "ship"])


def test_no_job_acts_while_the_last_stored_call_is_being_refused(deployment, monkeypatch):
    check_match = steps.check_match

    def check_slowly(attempt, call):
        time.sleep(0.3)
        check_match(attempt, call)

    def charge(ctx):
        if ctx.version == "1":
            ctx.step("charge", lambda: deployment.effects.append("card"))
            raise amas.NonRetryableError("a bug")
        time.sleep(0.1)
        ctx.step("charge", lambda: deployment.effects.append("bank"))

    def agent(ctx):
        with ThreadPoolExecutor(2) as pool:
            charging = pool.submit(charge, ctx)
            if ctx.version == "2":
                pool.submit(deployment.do, ctx, "audit")
            charging.result()

    run = deployment.start(agent)
    assert run.status == "failed"
    monkeypatch.setattr(steps, "check_match", check_slowly)
    deployment.deploy(agent, "2")
    run.resume()
    assert (deployment.has_diverged, deployment.effects) == (True, ["card"])


def test_a_removal_that_one_task_has_gone_beyond_does_not_stop_another(deployment):
    async def agent(ctx):
        has_billed = asyncio.Event()

        async def bill():
            await asyncio.create_task(charge())
            await asyncio.create_task(deployment.do_async(ctx, "invoice"))

        async def charge():
            if ctx.version == "1":
                await deployment.do_async(ctx, "charge")

        async def ship():
            await has_billed.wait()
            if ctx.version == "1":
                raise amas.NonRetryableError("a bug")
            await deployment.do_async(ctx, "ship")

        billing = asyncio.create_task(bill())
        billing.add_done_callback(lambda _: has_billed.set())
        await asyncio.gather(billing, ship())

    run = deployment.start(agent)
    assert run.status == "failed"
    deployment.deploy(agent, "2")
    run.resume()
    assert (run.error, deployment.effects) == (None, ["charge", "invoice", "ship"])


def test_a_job_that_starts_late_in_the_replay_keeps_its_stored_path(deployment):
    def agent_with(outer):
        def agent(ctx):
            with ThreadPoolExecutor(2) as pool:
                first = pool.submit(ctx.receive, "go")
                if ctx.attempt > 1:
                    first.result()
                pool.submit(deployment.script(f"{outer} around charge, receive paid"), ctx).result()

        return agent

    run = deployment.start(agent_with("order"))
    deployment.deploy(agent_with("purchase"))
    run.send("go", 1)
    assert (deployment.has_diverged, deployment.effects) == (True, ["charge"])


def test_a_moved_task_takes_no_message_beside_a_divergence(deployment):
    async def billing(ctx):
        await asyncio.sleep(0.2)
        await ctx.areceive(f"paid {ctx.version}")

    async def agent(ctx):
        await asyncio.gather(ctx.areceive("go"), billing(ctx))

    run = deployment.start(agent)
    deployment.deploy(agent, "2")
    run.send("go", 1)
    assert (deployment.has_diverged, run.checkpoints, len(run._task.mailbox)) == (True, {}, 1)


def test_a_loop_with_one_stored_call_notices_other_arguments(deployment):
    def agent(ctx):
        while message := ctx.receive("user"):
            ctx.step("reply", deployment.effects.append, f"{message} {ctx.version}")

    run = deployment.start(agent)
    run.send("user", "one")
    deployment.deploy(agent, "2")
    run.send("user", "two")
    assert deployment.has_diverged
    deployment.deploy(agent, "1")
    run.resume()
    assert deployment.effects == ["one 1", "two 1"]


def test_calls_that_move_out_of_an_unfinished_checkpoint(deployment):
    run = deployment.start(deployment.script("order around charge, receive go"))
    deployment.deploy(deployment.script("order around", "charge", "receive go"), "2")
    run.send("go", 1)
    assert (deployment.has_diverged, deployment.effects) == (True, ["charge"])


def test_sync_checkpoints_in_tasks_get_keys(deployment):
    async def agent(ctx):
        async def charge(order):
            ctx.step(
                amas.Checkpoint("pay", key=order if ctx.version == "2" else None), deployment.effects.append, order
            )

        await asyncio.gather(charge(1), charge(2))
        await ctx.areceive("go")

    run = deployment.start(agent)
    deployment.deploy(agent, "2")
    run.send("go", 1)
    assert (deployment.has_diverged, deployment.effects) == (True, [1, 2])


def test_a_replay_waits_for_the_timeout_that_ended_a_loop(deployment):
    async def agent(ctx):
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(None) as timeout:
                await deployment.do_async(ctx, "first")
                timeout.reschedule(asyncio.get_running_loop().time() + 0.3)
                await asyncio.sleep(3600 if ctx.attempt == 1 else 0)
                await deployment.do_async(ctx, "second")
        ctx.request_approval("ok")

    run = deployment.start(agent)
    run.approve()
    assert (run.status, deployment.effects) == ("completed", ["first"])


def test_a_timeout_does_not_hide_a_divergence(deployment):
    async def agent(ctx):
        with contextlib.suppress(TimeoutError):
            charging = deployment.do_async(ctx, "reserve", f"charge {ctx.version}")
            await asyncio.wait_for(asyncio.create_task(charging), 3600 if ctx.attempt == 1 else 1)
        await ctx.areceive("go")

    run = deployment.start(agent)
    deployment.deploy(agent, "2")
    run.send("go", 1)
    assert deployment.has_diverged


def test_a_loop_that_reads_the_cancellation_still_compensates():
    undone = []

    def agent(ctx):
        while not ctx.cancelling:
            ctx.receive("user")
        try:
            ctx.step("next", int)
        finally:
            ctx.step("undo", undone.append, 1)

    with Environment(version="1") as environment:
        environment.add(agent, cancel_grace_seconds=60)
        run = environment.submit("agent")
        run.send("user", 1)
        environment._worker.version = "2"
        run.cancel()
    assert (run.status, undone) == ("cancelled", [1])


def pay(order, cents, *, currency):
    return f"{cents} {currency} for {order}"


@pytest.mark.parametrize(
    ("call", "named"),
    [
        (lambda ctx, order, new: ctx.step("pay", pay, order, 5 + new, currency="EUR"), "the argument 'cents'"),
        (lambda ctx, order, new: ctx.step("pay", pay, order, 5, currency=["EUR", new]), "the argument 'currency'"),
        (lambda ctx, order, new: ctx.step("pay", lambda: pay(order, new, currency="EUR")), "the variable 'new'"),
    ],
)
def test_a_mismatch_names_the_argument(deployment, call, named):
    def agent_with(new):
        return lambda ctx: [call(ctx, "A", new), call(ctx, "B", new), ctx.receive("go")]

    run = deployment.start(agent_with(0))
    deployment.deploy(agent_with(1))
    run.send("go", 1)
    assert deployment.has_diverged
    assert f"They differ in {named}. The agent's code may have changed." in run.error


def test_a_patch_applies_from_the_end_of_the_stored_path(deployment):
    def old(ctx):
        while True:
            deployment.do(ctx, ctx.receive("user"))

    def new(ctx):
        decisions = []
        while True:
            decisions.append(ctx.patched("typing"))
            if decisions[-1]:
                deployment.do(ctx, "typing")
            if not (message := ctx.receive("user")):
                return decisions
            deployment.do(ctx, message)

    run = deployment.start(old)
    run.send("user", "one")
    deployment.deploy(new)
    for message in "two", "three", "":
        run.send("user", message)
    assert run.result() == [False, False, True, True]
    assert deployment.effects == ["one", "two", "typing", "three", "typing"]
    fresh = deployment.environment.submit("agent")
    fresh.send("user", "")
    assert fresh.result() == [True]


def test_a_patch_in_parallel_branches_and_its_removal(deployment):
    def agent_with(is_audited):
        async def order(ctx, number):
            await deployment.do_async(ctx, f"charge {number}")
            if is_audited(ctx):
                await deployment.do_async(ctx, f"audit {number}")

        async def agent(ctx):
            for first in 0, 2:
                await asyncio.gather(order(ctx, first), order(ctx, first + 1))
                await ctx.areceive("go")

        return agent

    old = deployment.start(agent_with(lambda _: False))
    deployment.deploy(agent_with(lambda ctx: ctx.patched("audit")))
    old.send("go", 1)
    old.send("go", 1)
    assert old.status == "completed"
    assert sorted(effect for effect in deployment.effects if "audit" in effect) == ["audit 2", "audit 3"]
    new = deployment.environment.submit("agent")
    deployment.deploy(agent_with(lambda _: True))
    new.send("go", 1)
    new.send("go", 1)
    assert new.status == "completed"


def test_a_replay_repeats_no_log_line(deployment, caplog):
    log = logging.getLogger("chat")
    replaying = []

    def agent(ctx):
        log.warning("start")
        for _ in range(2):
            log.warning("got %s", ctx.receive("user"))
            replaying.append(ctx.replaying)
            ctx.step("reply", log.warning, "replying")
        ctx.request_approval("close")
        log.warning("closed")

    run = deployment.start(agent, version=None)
    run.send("user", 1)
    run.send("user", 2)
    run.approve()
    lines = ["start", "got 1", "replying", "got 2", "replying", "closed"]
    assert [line["message"] for line in run._task.lines] == lines
    assert [record.getMessage() for record in caplog.records if record.name == "chat"] == lines
    assert replaying == [False, True, False, True, True]

"""A call of the new version has the name of a stored one, but another function or other arguments."""

import asyncio

import amas
import pytest

pytestmark = pytest.mark.three_nodes


def welcome():
    return "welcome"


def invoice():
    return "invoice"


CALLS_OF_ONE_NAME = {
    "arguments": lambda ctx, text: ctx.step("mail", str, text),
    "functions": lambda ctx, text: ctx.step("mail", welcome if text == "welcome" else invoice),
    "lambdas": lambda ctx, text: ctx.step("mail", (lambda: "welcome") if text == "welcome" else (lambda: "invoice")),
    "children": lambda ctx, text: ctx.spawn("child", {"mail": text}) and text,
}


@pytest.mark.parametrize("call", CALLS_OF_ONE_NAME.values(), ids=CALLS_OF_ONE_NAME)
@pytest.mark.parametrize("waits", [True, False])
@pytest.mark.parametrize("first_version", ["1", None])
def test_a_removed_call_does_not_leave_its_value_to_a_later_one(deployment, call, waits, first_version):
    def agent(ctx):
        first = call(ctx, "welcome") if ctx.version != "2" else None
        if waits:
            ctx.receive("go")
        elif ctx.attempt == 1:
            raise amas.NonRetryableError("stop")
        return [first, call(ctx, "invoice")]

    run = deployment.start(agent, first_version)
    deployment.deploy(agent, "2")
    if waits:
        run.send("go", 1)
    else:
        run.resume()
    assert deployment.has_diverged
    run.resume()
    assert deployment.has_diverged
    deployment.deploy(agent, "1")
    run.resume()
    assert run.result() == ["welcome", "invoice"]


@pytest.mark.parametrize("kept", [[], ["receipt"]])
@pytest.mark.parametrize("between", ["pack", "receive more"])
def test_after_new_work_a_call_with_the_name_of_a_removed_one_runs(deployment, kept, between):
    def agent(ctx):
        for text in kept + (["welcome"] if ctx.version == "1" else []):
            ctx.step("mail", deployment.effects.append, text)
        deployment.script("receive go", between)(ctx)
        ctx.step("mail", deployment.effects.append, "invoice")
        ctx.receive("end")

    run = deployment.start(agent)
    deployment.deploy(agent, "2")
    for topic in "go", "more", "end":
        run.send(topic, 1)
    mails = [effect for effect in deployment.effects if effect != "pack"]
    assert (run.status, mails) == ("completed", [*kept, "welcome", "invoice"])


def test_a_lambda_does_not_get_the_value_of_a_removed_one_before_it(deployment):
    def agent(ctx):
        if ctx.version == "1":
            ctx.step("write", lambda: str.upper("draft"))
        return [ctx.step("write", lambda: str.upper("final")), ctx.receive("go")]

    run = deployment.start(agent)
    deployment.deploy(agent, "2")
    run.send("go", 1)
    assert deployment.has_diverged


def test_an_argument_that_changes_after_the_move_is_named(deployment):
    def charge(day):
        deployment.effects.append(day)

    def agent(ctx):
        ctx.step("charge", charge, "Monday" if ctx.attempt < 3 else "Tuesday")
        deployment.script("receive go", "pack", "receive go")(ctx)

    run = deployment.start(agent)
    deployment.deploy(agent, "2")
    run.send("go", 1)
    run.send("go", 2)
    assert "the argument 'day'" in run.error and "may_change" in run.error
    assert deployment.effects == ["Monday", "pack"]


def test_a_call_can_declare_that_its_arguments_may_change(deployment):
    def agent(ctx):
        draft = ctx.step(amas.Checkpoint("draft", may_change=ctx.version == "3"), str, f"prompt {ctx.version}")
        return [draft, ctx.receive("go")]

    run = deployment.start(agent)
    deployment.deploy(agent, "2")
    run.send("go", 1)
    assert deployment.has_diverged and "amas.Checkpoint('draft', may_change=True)" in run.error
    deployment.deploy(agent, "3")
    run.resume()
    assert run.result() == ["prompt 1", 1]


def test_the_function_of_a_checkpoint_before_a_wait_can_be_renamed(deployment):
    run = deployment.start(lambda ctx: [ctx.step("mail", welcome), ctx.receive("go")])
    deployment.deploy(lambda ctx: [ctx.step("mail", invoice), ctx.receive("go")], "2")
    run.send("go", 1)
    assert run.result() == ["welcome", 1]


@pytest.mark.parametrize("kind", ["functions", "lambdas"])
@pytest.mark.parametrize("first_version", ["1", None])
def test_after_new_work_another_function_under_a_removed_name_runs(deployment, kind, first_version):
    def agent(ctx):
        if ctx.version == first_version:
            CALLS_OF_ONE_NAME[kind](ctx, "welcome")
        deployment.script("receive go", "pack")(ctx)
        mails = [CALLS_OF_ONE_NAME[kind](ctx, "invoice") for _ in range(2)]
        deployment.script("receive more", "ship", "receive end")(ctx)
        return mails

    run = deployment.start(agent, first_version)
    for version, topic in ("2", "go"), ("2", "more"), ("3", "end"):
        deployment.deploy(agent, version)
        run.send(topic, 1)
    assert (run.result(), deployment.effects) == (["invoice", "invoice"], ["pack", "ship"])


def test_a_lambda_under_a_removed_name_keeps_its_key_in_a_retry(deployment):
    keys = []

    def send():
        keys.append(amas.current().idempotency_key)
        if len(keys) == 2:
            raise amas.RetryLater("busy", 0)

    def agent(ctx):
        if ctx.version == "1":
            ctx.step("mail", lambda: send() or "welcome")
        deployment.script("receive go", "pack")(ctx)
        return ctx.step("mail", lambda: send() or "invoice")

    run = deployment.start(agent)
    deployment.deploy(agent, "2")
    run.send("go", 1)
    assert run.result() == "invoice"
    assert keys[0] != keys[1] == keys[2]


def test_a_renamed_function_keeps_its_value_after_new_work(deployment):
    def agent(ctx):
        mail = ctx.step("mail", welcome if ctx.version == "1" else invoice)
        deployment.script("receive go", "pack", "receive go")(ctx)
        return mail

    run = deployment.start(agent)
    deployment.deploy(agent, "2")
    run.send("go", 1)
    run.send("go", 2)
    assert run.result() == "welcome"


def test_no_branch_acts_beside_a_call_that_would_repeat_a_reserved_one(deployment):
    async def charge():
        ctx = amas.current()
        deployment.effects.append(ctx.idempotency_key)
        await asyncio.sleep(3600 if ctx.version == "1" else 0)

    async def billing(ctx):
        await ctx.astep("load", asyncio.sleep, 0.2)
        if ctx.version == "1":
            deployment.environment._cluster.expire(ctx.api_key)
        await ctx.astep("call", charge)

    async def shipping(ctx, number):
        await ctx.astep("call", str, number)
        if ctx.version == "2":
            await deployment.do_async(ctx, "ship")

    async def agent(ctx):
        if (ctx.version, ctx.attempt) == ("1", 2):
            raise amas.NonRetryableError("stop after the crash")
        branches = [shipping(ctx, number) for number in range(8)]
        if ctx.version == "1":
            branches.append(ctx.astep("call", charge))
        await asyncio.gather(*branches, billing(ctx))

    run = deployment.start(agent)
    before = list(deployment.effects)
    deployment.deploy(agent, "2")
    run.resume()
    assert (deployment.has_diverged, deployment.effects) == (True, before)

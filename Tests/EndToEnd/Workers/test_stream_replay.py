"""A replay of concurrent branches leaves the stream right, or fails."""

import asyncio
import contextlib
import contextvars
import random
import uuid
from concurrent.futures import ThreadPoolExecutor
from multiprocessing.pool import ThreadPool

import amas
import pytest
from amas.testing import Environment
from support import TIMEOUT, fail_once, suppress_interruption

ITEMS = range(4)
EXPECTED = sorted(f"{event} {item}" for item in ITEMS for event in ("start", "done"))
PROBLEM = "have emitted other items than in an earlier run"


def work(ctx, items, token=""):
    for item in items:
        ctx.emit(f"start {item}")
        ctx.step(f"work {item}", int, item)
        ctx.emit(f"done {item}")


def share_a_queue(ctx, choices):
    """Each run divides the items in another way."""
    owners = [choices.randrange(3) for _ in ITEMS]

    async def consume(number):
        work(ctx, [item for item in ITEMS if owners[item] == number])

    async def main():
        await asyncio.gather(*map(consume, range(3)))

    asyncio.run(main())


def use_random_arguments(ctx, _):
    with ThreadPoolExecutor(2) as pool:
        for item in ITEMS:
            pool.submit(work, ctx, [item], uuid.uuid4().hex)


@pytest.fixture(autouse=True)
def short_matching(monkeypatch):
    """Each checkpoint here has a name of its own, so no call needs to wait for the branch that has stored it."""
    monkeypatch.setattr("amas._checkpoints.steps.MATCH_SECONDS", 0)


@pytest.mark.parametrize("branches", [share_a_queue, use_random_arguments])
def test_finished_branches_may_divide_their_work_anew(client, serve, branches):
    def agent(ctx):
        branches(ctx, random.Random(ctx.attempt))
        ctx.step("after", int)
        fail_once(ctx)

    task = client.wait(client.submit(serve(agent)).id, timeout=TIMEOUT)
    assert (task.error, sorted(client.stream(task.id).values())) == (None, EXPECTED)


@pytest.mark.parametrize("is_nested", [False, True])
@pytest.mark.parametrize("branches", [share_a_queue, use_random_arguments])
def test_interrupted_branches_never_complete_with_a_wrong_stream(branches, is_nested):
    def agent(ctx):
        def run():
            branches(ctx, random.Random(f"{ctx.parameters} {ctx.attempt}"))

        return ctx.step("outer", run) if is_nested else run()

    with Environment(agent, interrupt=True) as env:
        for seed in range(5):
            run = env.submit("agent", {"seed": seed})
            assert PROBLEM in run.error if run.error else sorted(run.emitted) == EXPECTED


def test_the_next_try_of_a_checkpoint_is_checked_too():
    def flaky(ctx):
        use_random_arguments(ctx, None)
        tries.pop()()

    tries = [int, lambda: 1 / 0]
    with Environment() as env:
        env.add(lambda ctx: ctx.step(amas.Checkpoint("flaky", amas.RetryPolicy(backoff_seconds=0)), flaky, ctx), "a")
        assert PROBLEM in env.submit("a").error


def test_a_parent_that_shares_work_with_its_child_is_checked():
    async def agent(ctx):
        async def child():
            work(ctx, ITEMS[3 - ctx.attempt :])

        task = asyncio.create_task(child())
        work(ctx, ITEMS[: 3 - ctx.attempt])
        await task
        fail_once(ctx)

    with Environment(agent) as env:
        assert PROBLEM in env.submit("agent").error


def test_branches_that_emit_the_same_again_survive_every_interruption(monkeypatch):
    monkeypatch.setattr("amas.testing._transport.PAGE_ENTRIES", 2)

    def agent(ctx):
        share_a_queue(ctx, random.Random(1))
        ctx.delay(1)

    with Environment(agent, interrupt=True) as env:
        run = env.submit("agent")
        assert (run.result(), sorted(run.emitted)) == (None, EXPECTED)


def test_sequential_code_and_finished_progress_tasks_may_vary():
    async def tick(ctx):
        for _ in range(ctx.attempt):
            ctx.emit(".")
        await asyncio.Event().wait()

    async def main(ctx):
        for turn in range(3):
            ticker = asyncio.create_task(tick(ctx))
            await ctx.astep("work", asyncio.sleep, 0)
            ticker.cancel()
            with contextlib.suppress(asyncio.CancelledError):
                await ticker
            ctx.emit(f"{turn} in {ctx.attempt}")
            await ctx.adelay(1)

    with Environment() as env:
        env.add(lambda ctx: asyncio.run(main(ctx)), "agent")
        run = env.submit("agent")
        assert (run.result(), "".join(run.emitted)) == (None, ".0 in 1..1 in 2...2 in 3")


@pytest.fixture
def library():
    """Runs a callback in a thread that was started before the agent."""
    with ThreadPool(1) as pool:
        yield lambda callback, value: pool.apply(suppress_interruption, (callback, value))


def test_a_thread_that_works_for_no_known_checkpoint_cannot_emit(library):
    def agent(ctx):
        ctx.step("reply", lambda: library(ctx.emit, "text"))

    with Environment(agent) as env:
        assert "Call ctx.emitter()" in env.submit("agent").error


@pytest.mark.parametrize("is_nested", [False, True])
def test_an_emitter_survives_every_interruption(library, is_nested):
    def talk(ctx):
        for turn in range(2):
            library(ctx.emitter(), f"<{turn}")
            ctx.step("reply", lambda: library(ctx.emitter(), "same"))
            ctx.emit(">")

    def agent(ctx):
        ctx.step("outer", talk, ctx) if is_nested else talk(ctx)
        ctx.delay(1)

    with Environment(agent, interrupt=True) as env:
        run = env.submit("agent")
        assert (run.result(), "".join(run.emitted)) == (None, "<0same><1same>")


@pytest.mark.parametrize("places", [(0, 1), (1, 0), (0, 2), (2, 0)])
def test_a_callback_that_runs_at_another_time_is_checked(client, serve, places):
    async def main(ctx):
        for place in range(3):
            ctx.emit(place)
            if place == places[ctx.attempt - 1]:
                asyncio.get_running_loop().call_soon(ctx.emit, "callback")
                await asyncio.sleep(0)
            if place < 2:
                await ctx.astep("work", asyncio.sleep, 0)
        fail_once(ctx)

    task = client.wait(client.submit(serve(lambda ctx: asyncio.run(main(ctx)))).id, timeout=TIMEOUT)
    assert PROBLEM in task.error if task.error else client.stream(task.id).values().count("callback") == 1


@pytest.mark.parametrize("is_nested", [False, True])
@pytest.mark.parametrize("branches", [share_a_queue, use_random_arguments])
def test_branches_are_checked_in_a_checkpoint_whose_error_is_caught(branches, is_nested):
    def agent(ctx):
        def fail():
            branches(ctx, random.Random(f"{ctx.parameters} {ctx.attempt}"))
            raise ValueError

        with contextlib.suppress(ValueError):
            ctx.step("outer", ctx.step, "failing", fail) if is_nested else ctx.step("failing", fail)
        ctx.step("after", int)

    with Environment(agent, interrupt=True) as env:
        for seed in range(5):
            run = env.submit("agent", {"seed": seed})
            assert PROBLEM in run.error if run.error else sorted(run.emitted) == EXPECTED


def test_an_error_that_cuts_a_replay_short_is_still_retried():
    def flaky(ctx):
        with ThreadPoolExecutor(1) as pool:
            for item in ITEMS:
                pool.submit(work, ctx, [item]).result()
                if (ctx.attempt, item) in {(1, 1), (2, 2), (3, 0)}:
                    raise ConnectionError

    with Environment() as env:
        env.add(lambda ctx: ctx.step("flaky", flaky, ctx), "agent")
        run = env.submit("agent", max_attempts=4)
        assert (run.result(), sorted(run.emitted)) == (None, EXPECTED)


def test_a_caught_error_whose_last_try_stops_early_does_not_fail_the_step(library):
    def flaky(ctx, stops):
        for item in range(next(stops)):
            library(ctx.emitter(), item)
            ctx.step(f"work {item}", int)
        raise ConnectionError

    def agent(ctx):
        with contextlib.suppress(ConnectionError):
            policy = amas.RetryPolicy(attempts=3, backoff_seconds=0)
            ctx.step(amas.Checkpoint("flaky", policy), flaky, ctx, iter([1, 2, 1]))

    with Environment(agent) as env:
        run = env.submit("agent")
        assert (run.result(), run.emitted) == (None, [0, 1])


def test_an_emitter_from_outside_cannot_emit_for_a_checkpoint(library):
    def agent(ctx):
        emit = ctx.emitter()
        ctx.step("direct", lambda: emit("text"))
        ctx.step("reply", lambda: library(emit, "text"))

    with Environment(agent) as env:
        assert "created outside checkpoint 'reply'" in env.submit("agent").error


def test_late_items_of_a_stored_checkpoint_are_kept_and_those_of_a_failed_try_are_not(library):
    emitters = []

    def reply(ctx):
        emitters.append(ctx.emitter())
        if len(emitters) == 1:
            raise TimeoutError

    def agent(ctx):
        ctx.step(amas.Checkpoint("reply", amas.RetryPolicy(backoff_seconds=0)), reply, ctx)
        ctx.step("later", lambda: [library(emit, number) for number, emit in enumerate(emitters)])

    with Environment(agent, interrupt="end") as env:
        run = env.submit("agent")
        assert (run.result(), run.emitted) == (None, [1])


def test_a_library_thread_that_the_agent_has_started_cannot_emit_for_a_checkpoint():
    def agent(ctx):
        with ThreadPool(1) as pool:
            ctx.step("first", lambda: pool.apply(ctx.emitter(), ("kept",)))
            ctx.step("second", lambda: pool.apply(suppress_interruption, (ctx.emit, "lost")))

    with Environment(agent) as env:
        run = env.submit("agent")
        assert "Call ctx.emitter()" in run.error
        assert run.emitted == ["kept"]


def test_a_replay_keeps_the_order_of_main_tasks_and_of_threads_with_a_copied_context(library):
    def turn(ctx, number):
        ctx.emit(f"<{number}")
        ctx.step(f"turn {number}", ctx.emit, "-")
        ctx.emit(">")

    async def main(ctx, number):
        turn(ctx, number)

    def agent(ctx):
        for number in range(2):
            asyncio.run(main(ctx, number))
        library(contextvars.copy_context().run, lambda: [turn(ctx, number) for number in (2, 3)])

    with Environment(agent, interrupt=True) as env:
        run = env.submit("agent")
        assert (run.result(), "".join(run.emitted)) == (None, "<0-><1-><2-><3->")


def test_a_checkpoint_that_outlives_a_failed_outer_one_keeps_its_items(run_in_memory):
    async def agent(ctx):
        async def talk(text, seconds):
            ctx.emit(text)
            await asyncio.sleep(seconds)

        async def fail():
            await asyncio.sleep(0.05)
            fail_once(ctx)

        async def outer():
            # The first is stored after the error of `outer`, and before the second.
            await asyncio.gather(ctx.astep("first", talk, "a", 0.2), ctx.astep("second", talk, "b", 0.4), fail())

        await ctx.astep("outer", outer)

    task = run_in_memory(agent)
    assert (task.error, sorted(task.stream.values())) == (None, ["a", "b"])


@pytest.mark.parametrize("emits_in_branches", [False, True])
def test_items_before_an_approval_are_not_taken_for_those_of_another_checkpoint(
    memory, run_in_memory, emits_in_branches
):
    """The lease ends before the checkpoint's name is reserved, and the replay gives that name to another branch."""

    def emit(ctx, item):
        if not emits_in_branches:
            return ctx.emit(item)
        with ThreadPoolExecutor(1) as pool:
            pool.submit(lambda: ctx.emit(item)).result()

    def ask(ctx):
        emit(ctx, "question")
        try:
            ctx.request_approval("go")
        finally:
            if ctx.attempt == 1:
                ctx._attempt.stream.outbox.flush()
                memory.expire(ctx.api_key)

    def report(ctx):
        emit(ctx, "report")

    def agent(ctx):
        functions = [ask] if ctx.attempt == 1 else [report, ask]
        with ThreadPoolExecutor(1) as pool:
            list(pool.map(lambda function: ctx.step("work", function, ctx), functions))

    task = run_in_memory(agent)
    assert (task.error, task.stream.values()) == (None, ["report", "question"])

"""`ctx.race`, threads that lose a race, and the test environment's option `explicit`."""

import asyncio
import threading
import time
from concurrent.futures import FIRST_COMPLETED, ThreadPoolExecutor, wait
from datetime import date

import amas
import pytest
from amas.testing import Environment, ReplayError
from support import TIMEOUT


@pytest.fixture
def start():
    environments = []

    def submit(function, **options):
        environments.append(Environment(timeout=TIMEOUT, **options))
        environments[-1].add(function, "agent")
        return environments[-1].submit("agent")

    yield submit
    for environment in environments:
        environment.__exit__(None, None, None)


def in_threads(ctx):
    contestants = {"note": lambda: ctx.receive("note"), "go": lambda: ctx.approval("go"), "late": lambda: ctx.delay(60)}
    winner = ctx.race("first", contestants)
    return [winner.key, winner.value.reason if winner.key == "go" else winner.value, ctx.receive("note", 3_600)]


async def in_tasks(ctx):
    contestants = {
        "note": lambda: ctx.areceive("note"),
        "go": lambda: ctx.aapproval("go"),
        "late": lambda: ctx.adelay(60),
    }
    winner = await ctx.arace("first", contestants)
    return [winner.key, winner.value.reason if winner.key == "go" else winner.value, await ctx.areceive("note", 3_600)]


@pytest.mark.parametrize("agent", [in_threads, in_tasks])
@pytest.mark.parametrize("interrupt", [False, True])
def test_each_wait_can_win_after_a_suspension_and_the_losers_give_up(start, agent, interrupt):
    message, approved, silent = (start(agent, interrupt=interrupt, explicit=True) for _ in range(3))
    message.send("note", 1)
    assert message.approvals == []
    approved.approve(reason="fine")
    for run in message, approved:
        run.send("note", 2)
    assert [run.result() for run in (message, approved, silent)] == [
        ["note", 1, 2],
        ["go", "fine", 2],
        ["late", None, None],
    ]


def test_the_winner_keeps_its_type_and_a_replay_runs_no_contestant(start):
    calls, released = [], threading.Event()

    def today() -> date:
        calls.append(1)
        return date(2030, 1, 2)

    run = start(lambda ctx: ctx.race("first", {"slow": released.wait, "date": today}).value.year, interrupt="end")
    released.set()
    assert (run.result(), calls) == (2030, [1])


def test_a_race_does_not_change_how_other_calls_of_its_name_are_matched(start):
    class Mailer:
        def __init__(self, connection):
            self.connection = connection

        def send(self, text):
            return text

    def agent(ctx):
        sent = ctx.step("send", Mailer(connection=ctx.attempt).send, "hello")
        winner = ctx.race("send", {"only": int})
        ctx.delay(3_600)
        return [sent, winner.key, ctx.attempt]

    assert start(agent).result() == ["hello", "only", 2]


def test_the_error_of_the_first_contestant_is_the_outcome(start):
    def agent(ctx):
        try:
            ctx.race("first", {"bad": lambda: int("x"), "late": lambda: ctx.delay(60)})
        except ValueError:
            return ctx.step("fallback", str, "caught")

    assert start(agent, interrupt=True).result() == "caught"


def test_a_loser_that_has_used_a_message_is_reported(start, caplog):
    def handle(ctx):
        ctx.receive("note")
        ctx.step("slow", ctx.sleep, 600)

    def agent(ctx):
        ctx.receive("start")
        return ctx.race("first", {"note": lambda: handle(ctx), "timer": lambda: time.sleep(0.5)}).key

    run = start(agent)
    run.send("note", 1)
    run.send("start", 1)
    assert run.result() == "timer"
    assert "had begun to handle a message on the topic 'note'" in caplog.text


def race_in_threads(ctx, receive):
    pool = ThreadPoolExecutor(2)
    wait([pool.submit(receive), pool.submit(ctx.delay, 0.05)], return_when=FIRST_COMPLETED)


def test_a_thread_that_outlives_its_checkpoint_takes_no_message(memory, serve_in_memory):
    def agent(ctx):
        ctx.step("outer", race_in_threads, ctx, lambda: ctx.receive("note"))
        if ctx.attempt == 1:
            memory.send(task, "note", 1)
            time.sleep(0.2)
            memory.expire(ctx.api_key)
        return ctx.receive("note", 0.5)

    with memory.changed:
        task = memory.submit(serve_in_memory(agent))
    assert task.finished.wait(TIMEOUT) and task.data == 1


@pytest.mark.parametrize("is_in_checkpoint", [False, True])
def test_a_thread_that_has_lost_a_race_fails_the_step_instead_of_taking_a_message(start, is_in_checkpoint):
    def agent(ctx):
        race_in_threads(ctx, lambda: ctx.step("ask", ctx.receive, "note") if is_in_checkpoint else ctx.receive("note"))
        return ctx.receive("note")

    with pytest.raises(amas.TaskFailed, match=r"Use ctx\.race"):
        start(agent, interrupt="end").result()


async def chains(ctx):
    async def chain(name):
        await ctx.astep(name, int)

    await asyncio.gather(*map(chain, "ab"))


async def timeout(ctx):
    with ctx.branch("wait"):
        waiting = asyncio.create_task(ctx.areceive("note"))
    await ctx.astep("other", asyncio.sleep, 0.05)
    waiting.cancel()
    await asyncio.wait([waiting])


@pytest.mark.parametrize(
    ("agent", "remedy"),
    [
        (lambda ctx: [ctx.step("page", int, number) for number in range(2)], "Give each call a key"),
        (lambda ctx: ctx.request_approval("go"), "Use ctx.approval"),
        (chains, "ctx.branch"),
        (timeout, "Use ctx.race"),
    ],
)
def test_explicit_says_what_to_write(start, agent, remedy):
    with pytest.raises(ReplayError, match=remedy):
        start(agent, explicit=True).result()


def test_explicit_accepts_keys_and_branches(start):
    async def agent(ctx):
        async def chain(name):
            with ctx.branch(name):
                return await ctx.astep("quote", str, name)

        pages = [ctx.astep(amas.Checkpoint("page", key=number), int, number) for number in range(2)]
        return await asyncio.gather(*pages, *map(chain, "ab"))

    assert start(agent, explicit=True, interrupt=True).result() == [0, 1, "a", "b"]

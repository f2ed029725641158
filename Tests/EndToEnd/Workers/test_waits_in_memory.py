"""Waits beside other branches, in races and after a cancellation."""

import asyncio
import contextlib
import datetime
import threading
from concurrent.futures import ThreadPoolExecutor

import amas
import pytest
from amas._digests.fingerprint import fingerprint
from amas._digests.prefixes import PrefixCache
from amas._digests.subjects import subjects_of
from amas.testing import Environment
from amas.testing._transport import MemoryTransport
from harness import eventually
from support import TIMEOUT, echo

DAY = 86_400
with_and_without_interruptions = pytest.mark.parametrize("interrupt", [False, True])


async def in_gather(ctx):
    await asyncio.gather(ctx.adelay(DAY), ctx.areceive("go"))


async def in_group(ctx):
    async with asyncio.TaskGroup() as group:
        group.create_task(ctx.adelay(DAY))
        group.create_task(ctx.astep("inner", ctx.areceive, "go"))


async def in_wait(ctx):
    await asyncio.wait([asyncio.create_task(ctx.adelay(DAY)), asyncio.create_task(ctx.areceive("go"))])


def in_own_loop(ctx):
    asyncio.run(in_gather(ctx))


def in_pool(ctx):
    with ThreadPoolExecutor(2) as pool:
        pool.submit(ctx.delay, DAY)
        pool.submit(ctx.step, "inner", ctx.receive, "go")


def in_full_pool(ctx):
    with ThreadPoolExecutor(2) as pool:
        list(pool.map(ctx.receive, ["go", "other", "third"], [DAY] * 3))


@pytest.mark.parametrize("agent", [in_gather, in_group, in_wait, in_own_loop, in_pool, in_full_pool])
def test_an_agent_is_suspended_when_all_its_branches_wait(memory, serve_in_memory, agent):
    task = memory.submit(serve_in_memory(agent, idle_seconds=0))
    eventually(lambda: task.status == "waiting", "the suspension")
    assert (task.claims, len(task.awaited)) == (1, 2)
    memory.send(task, "go", 1)
    eventually(lambda: task.status == "waiting" and task.claims == 2, "the second suspension")
    memory.advance_to(memory.now + DAY)
    assert task.finished.wait(TIMEOUT)
    assert (task.error, task.claims) == (None, 3)


def test_a_branch_that_fails_early_in_a_replay_has_not_emitted_other_items(memory, serve_in_memory):
    def agent(ctx):
        def work():
            ctx.step("first", int)
            if ctx.attempt == 2:
                raise amas.RetryLater("busy", 0)
            ctx.emit("work")
            ctx.step("second", int)

        def chat():
            for _ in range(2):
                ctx.emit(ctx.receive("user"))

        with ThreadPoolExecutor(2) as pool:
            jobs = [pool.submit(work), pool.submit(chat)]
        return [job.result() for job in jobs]

    task = memory.submit(serve_in_memory(agent, idle_seconds=0))
    for message in "ab":
        eventually(lambda: task.status == "waiting" or task.error, "a suspension")
        memory.send(task, "user", message)
    assert task.finished.wait(TIMEOUT)
    assert (task.error, task.stream.values()) == (None, ["work", "a", "b"])


def test_a_caught_error_of_an_earlier_branch_does_not_hide_a_changed_stream(memory, serve_in_memory):
    def agent(ctx):
        def chat():
            for number in range(2):
                ctx.emit(f"prompt {number} of attempt {ctx.attempt}")
                ctx.receive("user")

        with ThreadPoolExecutor(1) as pool:
            assert pool.submit(int, "no number").exception()
        ctx.step("between", int)
        with ThreadPoolExecutor(1) as pool:
            pool.submit(chat).result()

    task = memory.submit(serve_in_memory(agent, idle_seconds=0))
    eventually(lambda: task.status == "waiting", "the suspension")
    memory.send(task, "user", "a")
    eventually(lambda: task.error or (task.claims, task.status) == (2, "waiting"), "the second wait")
    assert "have emitted other items than in an earlier run" in (task.error or "")


@pytest.mark.parametrize(("checkpoints", "is_suspended"), [(1, True), (300, False)])
def test_an_agent_with_a_long_history_stays_in_memory_for_longer(memory, serve_in_memory, checkpoints, is_suspended):
    def agent(ctx):
        for number in range(checkpoints):
            ctx.step("turn", int, number)
        ctx.delay(2 * DAY)

    def is_parked():
        return not is_suspended and any(thread.name == "amas-wait" for thread in set(threading.enumerate()) - threads)

    threads = set(threading.enumerate())
    task = memory.submit(serve_in_memory(agent, idle_seconds=DAY))
    eventually(lambda: task.status == "waiting" or is_parked(), "the delay")
    memory.advance_to(memory.now + 2 * DAY)
    assert task.finished.wait(TIMEOUT)
    assert (task.error, task.claims) == (None, 2 if is_suspended else 1)


@pytest.mark.parametrize("pause", ["sleep", "thread", "timeout", "checkpoint"])
def test_a_long_wait_does_not_stop_another_branch(run_in_memory, pause):
    async def agent(ctx):
        deadline = asyncio.create_task(ctx.adelay(DAY))
        with contextlib.suppress(TimeoutError):
            await {
                "sleep": lambda: asyncio.sleep(0.1),
                "thread": lambda: asyncio.to_thread(threading.Event().wait, 0.1),
                "timeout": lambda: asyncio.wait([deadline], timeout=0.1),
                "checkpoint": lambda: ctx.astep("slow", echo, 1, 0.1),
            }[pause]()
        deadline.cancel()
        return ctx.attempt

    assert run_in_memory(agent, idle_seconds=0).data == 1


def test_a_long_wait_does_not_stop_a_plain_thread(memory, serve_in_memory):
    def agent(ctx):
        threading.Timer(0.1, ctx.step, ["late", int]).start()
        ctx.delay(DAY)

    task = memory.submit(serve_in_memory(agent))
    eventually(lambda: task.status == "waiting", "the suspension")
    assert task.is_stored("late")


@pytest.mark.parametrize("cancels", [True, False])
def test_a_message_for_a_thread_that_could_not_be_cancelled_is_reported(memory, serve_in_memory, caplog, cancels):
    has_started, may_send = threading.Event(), threading.Event()

    def agent(ctx):
        def receive():
            has_started.set()
            return ctx.receive("go")

        with ThreadPoolExecutor(1) as pool:
            future = pool.submit(receive)
            has_started.wait()
            assert not (cancels and future.cancel())
            may_send.set()
            return future.result()

    task = memory.submit(serve_in_memory(agent))
    assert may_send.wait(TIMEOUT)
    memory.send(task, "go", 1)
    assert task.finished.wait(TIMEOUT) and task.status == "completed"
    assert ("'go' went to a thread that the agent no longer waits for" in caplog.text) == cancels


def test_a_long_delay_costs_three_calls(memory, serve_in_memory):
    task = memory.submit(serve_in_memory(lambda ctx: ctx.adelay(DAY)))
    eventually(lambda: task.status == "waiting", "the suspension")
    assert task.calls == ["claim", "wait", "complete"]


def test_a_branch_that_never_moves_does_not_keep_the_agent_in_memory(memory, serve_in_memory, monkeypatch):
    async def agent(ctx):
        reader = asyncio.create_task(asyncio.Queue().get())
        try:
            await ctx.adelay(DAY)
        finally:
            reader.cancel()

    monkeypatch.setattr("amas._waits.parking.BUSY_SECONDS", 0)
    monkeypatch.setattr("amas._waits.parking.STILL_SECONDS", 0.05)
    task = memory.submit(serve_in_memory(agent))
    eventually(lambda: task.awaited == ["(delay)"], "the suspension")


@pytest.mark.parametrize("has_background_task", [False, True])
def test_waiting_parents_leave_their_slots_to_their_children(memory, serve_in_memory, has_background_task):
    running, overlaps = set(), []

    async def work(task_id):
        running.add(task_id)
        await asyncio.sleep(0.01)
        overlaps.append(len(running))
        running.remove(task_id)

    async def agent(ctx):
        if not ctx.parent_id:
            background = asyncio.create_task(asyncio.sleep(DAY if has_background_task else 0))
            await ctx.ajoin([await ctx.aspawn(ctx.agent)])
            background.cancel()
        await ctx.astep("work", work, ctx.task_id)

    parents = [memory.submit("agent") for _ in range(2 if has_background_task else 16)]
    serve_in_memory(agent, slots=2, idle_seconds=DAY)
    assert all(parent.finished.wait(TIMEOUT) for parent in parents)
    assert {(task.status, task.claims) for task in memory.tasks} == {("completed", 1)}
    assert max(overlaps) <= 2


@with_and_without_interruptions
def test_the_loser_of_a_race_keeps_its_message(interrupt):
    async def agent(ctx):
        await ctx.areceive("start")
        received = []
        while len(received) < 6:
            racers = [asyncio.create_task(ctx.areceive(topic)) for topic in "ab"]
            done, losers = await asyncio.wait(racers, return_when=asyncio.FIRST_COMPLETED)
            received.append(done.pop().result())
            for loser in losers:
                loser.cancel()
        return received

    with Environment(agent, interrupt=interrupt) as env:
        run = env.submit("agent")
        for message in "a1", "b1", "b2", "a2", "a3", "b3":
            run.send(message[0], message)
        run.send("start", None)
        assert sorted(run.result(), key=lambda message: message[0]) == ["a1", "a2", "a3", "b1", "b2", "b3"]


@pytest.mark.parametrize("crash", [None, "before", "after"])
def test_a_receive_that_is_cancelled_during_its_commit_loses_no_message(memory, serve_in_memory, monkeypatch, crash):
    taken, cancelled = threading.Event(), threading.Event()
    call = MemoryTransport.call

    def delay_the_response(self, method, path, *arguments, **options):
        response = call(self, method, path, *arguments, **options)
        if path == "/work/wait" and len(task.mailbox) == 1:
            taken.set()
            cancelled.wait(TIMEOUT)
        return response

    async def agent(ctx):
        def crash_at(place):
            if crash == place and ctx.attempt == 1:
                memory.expire(ctx.api_key)

        loser = asyncio.create_task(ctx.areceive("chat"))
        await asyncio.to_thread(taken.wait, TIMEOUT)
        await asyncio.sleep(0.02)
        assert loser.cancel()
        cancelled.set()
        await asyncio.wait([loser])
        crash_at("before")
        first = await ctx.areceive("chat")
        crash_at("after")
        return [first, await ctx.areceive("chat"), await ctx.areceive("chat", timeout=0)]

    monkeypatch.setattr(MemoryTransport, "call", delay_the_response)
    task = memory.submit("agent")
    memory.send(task, "chat", 1)
    memory.send(task, "chat", 2)
    serve_in_memory(agent)
    assert task.finished.wait(TIMEOUT)
    assert (task.error, task.data, task.claims) == (None, [1, 2, None], 2 if crash else 1)
    assert "(receive) chat/(cancelled)" in task.checkpoints


def test_a_wait_makes_a_caught_error_history_and_replays_inside_a_retry():
    calls = []

    def charge(label, failures):
        calls.append(label)
        if calls.count(label) <= failures:
            raise ConnectionError(label)
        return label

    def agent(ctx):
        with contextlib.suppress(ConnectionError):
            ctx.step("charge", charge, "caught", 1)
        ctx.delay(DAY)
        ctx.step("gate", charge, "gate", 1)
        policy = amas.RetryPolicy(backoff_seconds=0)
        return ctx.step(amas.Checkpoint("ask", retry=policy), lambda: charge(ctx.receive("card"), 1))

    with Environment(agent) as env:
        run = env.submit("agent")
        run.send("card", "first")
        run.send("card", "second")
        assert (run.result(), calls) == ("first", ["caught", "gate", "gate", "first", "first"])


@with_and_without_interruptions
@pytest.mark.parametrize("wait", ["delay", "approval", "join"])
def test_a_cancellation_reaches_the_handlers_inside_and_outside_of_checkpoints(wait, interrupt):
    effects = []

    def effect(name):
        effects.append(name)

    def sleeper(ctx):
        ctx.delay(DAY)

    def trip(ctx):
        def hotel():
            try:
                {
                    "delay": lambda: ctx.delay(DAY),
                    "approval": lambda: ctx.request_approval("pay"),
                    "join": lambda: ctx.join([ctx.spawn("sleeper")]),
                }[wait]()
            finally:
                ctx.step("release", effect, "release")

        ctx.step("flight", effect, "flight")
        with contextlib.suppress(amas.Cancelled):
            ctx.step("hotel", hotel)
            ctx.step("car", effect, "car")
        with ThreadPoolExecutor() as pool:
            pool.submit(ctx.step, "refund", effect, "refund").result()
        ctx.spawn("sleeper", detached=True)
        raise amas.Cancelled

    with Environment(sleeper, interrupt=interrupt) as env:
        env.add(trip, cancel_grace_seconds=60)
        run = env.submit("trip")
        run.cancel()
        assert (run.status, effects) == ("cancelled", ["flight", "release", "refund"])
        assert [child.status for child in run.children] == ["cancelled"] * (wait == "join") + ["waiting"]


def test_a_cancellation_finishes_a_checkpoint_that_may_have_had_its_effect(memory, run_in_memory):
    keys = []

    def agent(ctx):
        def pay(order):
            keys.append((order, ctx.idempotency_key))
            if ctx.attempt == 1:
                memory.cancel(memory.tasks[0])
                memory.expire(ctx.api_key)
            return order

        paid = []
        with contextlib.suppress(amas.Cancelled):
            for order in "AB":
                paid.append(ctx.step("pay", pay, order))
        return paid

    assert run_in_memory(agent, definition={"cancel_grace_seconds": 60}).data == ["A"]
    assert keys == [keys[0]] * 2


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (lambda ctx: ctx.delay(367 * DAY), "the limit is 366 days"),
        (lambda ctx: ctx.delay(float("nan")), "must be seconds"),
        (lambda ctx: ctx.delay(datetime.datetime(2030, 1, 1)), "needs a time zone"),
        (lambda ctx: ctx.receive(""), "1 to 200 bytes"),
        (lambda ctx: ctx.select("chat"), "pass ['chat']"),
        (lambda ctx: ctx.select(), "needs a topic, a child or a time"),
        (lambda ctx: ctx.join([1]), "children must be strings"),
        (lambda ctx: ctx.spawn("agent", {"lock": threading.Lock()}), "cannot be stored as JSON"),
        (lambda ctx: ctx.astep("blocking", ctx.receive, "chat"), "use await ctx.areceive"),
    ],
)
def test_a_wrong_call_fails_the_step_at_once(run_in_memory, call, message):
    task = run_in_memory(call)
    assert message in task.error
    assert task.claims == 1


def test_current_returns_the_context_only_where_the_task_is_known(run_in_memory):
    async def agent(ctx):
        def in_plain_thread():
            with pytest.raises(RuntimeError, match="plain thread"):
                amas.current()
            found.append(ctx)

        found = [amas.current(), await asyncio.to_thread(amas.current)]
        await ctx.astep("inside", lambda: found.append(amas.current()))
        thread = threading.Thread(target=in_plain_thread)
        thread.start()
        thread.join()
        return found == [ctx] * 4

    assert run_in_memory(agent).data is True
    with pytest.raises(RuntimeError, match="outside of an agent"):
        amas.current()


def test_a_long_history_is_read_once_and_has_the_same_digests(monkeypatch):
    def digests(prefixes):
        return fingerprint(len, (history,), {}, prefixes).digests, subjects_of([history], prefixes)

    history, shared = [], PrefixCache()
    for turn in range(12):
        history += [{"role": "user", "content": f"{turn} {number}", "seen": 1} for number in range(27)]
        history[turn]["seen"] = True
        cached = digests(shared)
        with monkeypatch.context() as patch:
            patch.setattr("amas._digests.prefixes.LEAST_ITEMS", 1_000)
            assert cached == digests(PrefixCache())
    read = []
    monkeypatch.setattr("amas._digests.fingerprint.scalar", read.append)
    assert (digests(shared), read) == (cached, [history])

"""Which stored value, error and idempotency key each call gets in a replay."""

import asyncio
import contextlib
import json
import multiprocessing.pool
import queue
import random
import sys
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

import amas
import pytest
from harness import unique
from support import TIMEOUT, approve_until_finished, create_agent, fail_once


def throw(error):
    raise error


async def echo(value, seconds=0):
    await asyncio.sleep(seconds)
    return value


def test_three_checkpoints_cost_five_calls(run_in_memory):
    def plain(ctx):
        return [ctx.step("key", lambda _: ctx.idempotency_key, number) for number in range(3)]

    async def asynchronous(ctx):
        return [await ctx.astep("echo", echo, number) for number in range(3)]

    def agent(ctx):
        return plain(ctx) if ctx.parameters else asynchronous(ctx)

    task = run_in_memory(agent, {"plain": True})
    assert task.calls == run_in_memory(agent).calls == ["claim", "checkpoint", "checkpoint", "checkpoint", "complete"]


def test_a_branch_that_overtakes_gets_its_own_key_after_a_crash(cluster, client, serve):
    keys = {}

    async def agent(ctx):
        async def send(letter):
            keys.setdefault(letter, set()).add(ctx.idempotency_key)
            if ctx.attempt == 1:
                cluster.api("POST", "/work/complete", {"lease": ctx.api_key, "release": True})
            return letter

        async def branch(letter):
            await asyncio.sleep(0 if (letter == "a") == (ctx.attempt == 1) else 0.2 if ctx.attempt > 1 else TIMEOUT)
            return await ctx.astep("send", send, letter)

        return await asyncio.gather(branch("a"), branch("b"))

    assert client.run(serve(agent), timeout=TIMEOUT).data == ["a", "b"]
    assert (len(keys["a"]), len(keys["b"]), len(keys["a"] | keys["b"])) == (1, 1, 2)


def in_threads(function, items):
    results = {}
    threads = [threading.Thread(target=lambda x: results.update({x: function(x)}), args=[item]) for item in items]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    return [results[item] for item in items]


def in_a_pool(function, items):
    with ThreadPoolExecutor(len(items)) as pool:
        return list(pool.map(function, items))


def in_an_own_loop(function, items):
    async def gather():
        return await asyncio.gather(*(asyncio.to_thread(function, item) for item in items))

    return asyncio.run(gather())


@pytest.mark.parametrize("parallel", [in_threads, in_a_pool, in_an_own_loop])
def test_branches_are_told_apart_without_arguments(run_in_memory, parallel):
    runs = []

    def agent(ctx):
        def branch(number):
            time.sleep(0.02 * (number if ctx.attempt == 1 else 3 - number))
            return ctx.step("roll", random.random)

        runs.append(parallel(branch, [0, 1, 2]))
        fail_once(ctx)

    assert run_in_memory(agent).error is None
    assert runs[0] == runs[1]


def test_calls_from_a_pool_that_the_agent_did_not_start_are_matched_by_arguments(run_in_memory):
    computed = []

    def agent(ctx):
        def call(letter):
            return ctx.step("upper", lambda: computed.append(letter) or letter.upper())

        for letter in "abc" if ctx.attempt == 1 else "cab":
            jobs.put(lambda letter=letter: results.put(call(letter)))
        values = "".join(results.get(timeout=TIMEOUT) for _ in range(3))
        fail_once(ctx)
        return values

    jobs, results = queue.SimpleQueue(), queue.SimpleQueue()
    threading.Thread(target=lambda: [jobs.get()() for _ in range(6)], daemon=True).start()
    assert (run_in_memory(agent).data, computed) == ("CAB", ["a", "b", "c"])


def test_a_new_call_from_such_a_pool_may_come_before_a_stored_one(run_in_memory):
    def agent(ctx):
        def upper(letter, run):
            time.sleep(0.1 * (letter != "c"))
            results.put(ctx.step("upper", lambda: run and letter.upper()))

        letters = "ab" if ctx.attempt == 1 else "abc"
        for letter in letters:
            jobs.put((upper, letter, Run(str(uuid.uuid4()))))
        values = sorted(results.get(timeout=5) for _ in letters)
        fail_once(ctx)
        return values

    def work():
        upper, *arguments = jobs.get()
        upper(*arguments)

    jobs, results = queue.SimpleQueue(), queue.SimpleQueue()
    for _ in range(5):
        threading.Thread(target=work, daemon=True).start()
    assert run_in_memory(agent).data == ["A", "B", "C"]


@dataclass
class Message:
    text: str
    id: uuid.UUID = field(default_factory=uuid.uuid4)


@dataclass
class Run:
    run_id: str
    started: float = field(default_factory=time.time)


def remember(outbox, text):
    outbox.append(text)
    return len(outbox)


OUTBOX = []
CHANGING_CALLS = {
    "a name used once": (1, lambda ctx, _: ctx.step("a", lambda _: ctx.attempt, time.time())),
    "objects without a stable repr": (3, lambda ctx, _: ctx.step("a", lambda *_: ctx.attempt, object(), ctx, print)),
    "random IDs in messages": (3, lambda ctx, n: ctx.step("a", lambda _: ctx.attempt, [Message(str(n))])),
    "a generated ID in an object": (3, lambda ctx, _: ctx.step("a", lambda _: ctx.attempt, Run(str(uuid.uuid4())))),
    "a list that the function changes": (3, lambda ctx, n: ctx.step("a", remember, OUTBOX, n) and 1),
}


@pytest.mark.parametrize(("count", "call"), CHANGING_CALLS.values(), ids=CHANGING_CALLS)
def test_harmless_differences_between_attempts_replay(run_in_memory, count, call):
    def agent(ctx):
        values = [call(ctx, number) for number in range(count)]
        fail_once(ctx)
        return values

    task = run_in_memory(agent)
    assert (task.error, task.data, len(task.checkpoints)) == (None, [1] * count, count)


def test_a_name_used_once_in_each_branch_replays_whatever_its_arguments(run_in_memory):
    async def agent(ctx):
        async def branch(name):
            return await ctx.astep(name, echo, ctx.attempt)

        values = await asyncio.gather(branch("a"), branch("b"))
        fail_once(ctx)
        return values

    assert run_in_memory(agent).data == [1, 1]


ITEMS = {"before the value": ("ab", "cab"), "after a guess": ("a", "ca"), "a name is used again": ("a", "bc")}


@pytest.mark.parametrize(("first", "second"), ITEMS.values(), ids=ITEMS)
def test_an_ambiguous_replay_fails_and_names_both_calls(run_in_memory, first, second):
    def agent(ctx):
        for letter in first if ctx.attempt == 1 else second:
            with contextlib.suppress(Exception):
                ctx.step("upper", str.upper, letter)
        fail_once(ctx)

    task = run_in_memory(agent)
    assert (task.claims, task.error.split("\n")[0].count("of 'upper' at test_replay.py:") >= 2) == (2, True)


class Row:
    __slots__ = ("_id",)

    def __init__(self, key):
        self._id = key


def in_a_nested_function(ctx, letter):
    def upper():
        return letter.upper()

    return ctx.step("upper", upper)


def in_a_dictionary(ctx, letter):
    item, seen = {"title": letter}, []
    return ctx.step("upper", lambda: seen.append(1) or item["title"].upper())


CALLS_WITH_ITEMS = {
    "a dataclass": lambda ctx, letter: ctx.step("upper", lambda message: message.text.upper(), Message(letter)),
    "a private slot": lambda ctx, letter: ctx.step("upper", lambda row: row._id.upper(), Row(letter)),
    "a captured dictionary": in_a_dictionary,
    "a nested function": in_a_nested_function,
}


@pytest.mark.parametrize("second", ["cd", "ba"], ids=["other items", "another order"])
@pytest.mark.parametrize("call", CALLS_WITH_ITEMS.values(), ids=CALLS_WITH_ITEMS)
def test_an_item_never_gets_the_value_of_another(run_in_memory, call, second):
    wrong = []

    def agent(ctx):
        wrong.extend(letter for letter in ("ab" if ctx.attempt == 1 else second) if call(ctx, letter) != letter.upper())
        fail_once(ctx)

    task = run_in_memory(agent)
    assert (wrong, task.claims) == ([], 2)
    assert "the stored checkpoint 'upper'" in task.error


def test_a_loop_in_another_order_gets_its_own_values(run_in_memory):
    def agent(ctx):
        order = "abc" if ctx.attempt == 1 else "cabd"
        values = [ctx.step("upper", lambda letter=letter: letter.upper() * ctx.attempt) for letter in order]
        fail_once(ctx)
        return values

    assert run_in_memory(agent).data == ["C", "A", "B", "DD"]


def test_a_race_and_a_timeout_end_as_they_did(run_in_memory):
    outcomes = []

    async def agent(ctx):
        async def slow(name):
            return await echo(name, {"first": 0.05, "hung": TIMEOUT}.get(name, 0) if ctx.attempt == 1 else 0)

        racers = [asyncio.ensure_future(ctx.astep("race", slow, name)) for name in ("first", "second")]
        done, _ = await asyncio.wait(racers, return_when=asyncio.FIRST_COMPLETED)
        await asyncio.wait(racers)
        try:
            late = await asyncio.wait_for(ctx.astep("late", slow, "hung"), 0.1)
        except TimeoutError:
            late = await ctx.astep("fallback", echo, "fallback")
        outcomes.append(([racer.result() for racer in done], late))
        fail_once(ctx)

    assert run_in_memory(agent).error is None
    assert outcomes == [(["second"], "fallback")] * 2


class PaymentError(Exception):
    def __init__(self, *, code, response):
        super().__init__(f"declined with {code}")
        self.code, self.response = code, response


class Response:
    def __init__(self):
        self.status_code, self.socket = 402, threading.Lock()


ERRORS = {
    "keyword constructor": (
        PaymentError(code=7, response=Response()),
        lambda error: (error.code, error.response.status_code),
    ),
    "OSError": (FileNotFoundError(2, "No such file", "a.txt"), lambda error: (error.errno, error.filename)),
    "KeyError": (KeyError(("USD", 1)), lambda error: error.args),
    "Unicode": (UnicodeDecodeError("ascii", b"\xff", 0, 1, "no ASCII"), lambda error: (error.object, error.start)),
    "JSON": (json.JSONDecodeError("no value", "{", 1), lambda error: error.pos),
    "group": (ExceptionGroup("two", [ValueError(1), KeyError("k")]), lambda error: repr(error.exceptions)),
    "RetryLater": (amas.RetryLater("busy", 5), lambda error: error.seconds),
}


@pytest.mark.parametrize(("error", "inspect"), ERRORS.values(), ids=ERRORS)
def test_a_caught_error_is_raised_again(run_in_memory, error, inspect):
    caught = []

    def agent(ctx):
        try:
            ctx.step("card", lambda: throw(error) if ctx.attempt == 1 else None)
        except type(error) as raised:
            caught.append((type(raised), str(raised), inspect(raised)))
        ctx.request_approval("ship")

    assert run_in_memory(agent).error is None
    assert caught == [(type(error), str(error), inspect(error))] * 2


def test_an_error_class_of_the_agent_itself_and_of_an_unloaded_module(memory, run_in_memory):
    remote = type("RemoteError", (ConnectionError,), {"__module__": "this"})

    def agent(ctx):
        class Local(Exception):
            pass

        for error, expected in (Local(), Local), (remote("gone"), ConnectionError):
            with pytest.raises(expected):
                ctx.step("call", throw, error)
        for stored in memory.tasks[-1].checkpoints.values():
            stored["error"]["classes"][0][1] = stored["error"]["classes"][0][1].replace("Remote", "Other")
        ctx.request_approval("go")

    assert run_in_memory(agent).error is None
    assert "this" not in sys.modules


def test_an_error_whose_class_is_gone_fails_clearly(memory, run_in_memory):
    def agent(ctx):
        with contextlib.suppress(Exception):
            ctx.step("card", throw, PaymentError(code=1, response=None))
        memory.tasks[-1].checkpoints["card"]["error"]["classes"][0][1] = "Renamed"
        ctx.request_approval("ship")

    assert "the class test_replay.Renamed does not exist" in run_in_memory(agent).error


def card_then_bank(ctx, pay):
    try:
        pay("card")
    except ValueError:
        pay("bank")
        pay("receipt")


def with_cleanup(ctx, pay):
    try:
        pay("card")
    finally:
        pay("cleanup")


def with_refund(ctx, pay):
    try:
        pay("card")
    except ValueError:
        if ctx.attempt == 1:
            pay("refund")
            raise


def with_notice(ctx, pay):
    try:
        pay("card")
    except ValueError as error:
        pay("notice")
        raise amas.RetryLater("declined", seconds=0) from error


def giving_up(ctx, pay):
    for _ in range(2):
        with contextlib.suppress(ValueError):
            return pay("card")
    raise RuntimeError("gave up")


def in_parallel(ctx, pay):
    with ThreadPoolExecutor(1) as pool:
        jobs = [pool.submit(pay, method) for method in ("card", "bank", "receipt")]
    for job in jobs:
        job.result()


# The agent, the calls that fail in the first attempt, and the calls of the second.
SECOND_ATTEMPTS = {
    "an error before a stored value": (card_then_bank, {"card", "receipt"}, ["receipt"]),
    "an error before a fallback with an effect": (card_then_bank, {"card", "bank"}, ["bank", "receipt"]),
    "an error that passed a cleanup": (with_cleanup, {"card"}, ["card"]),
    "an error that a refund has answered": (with_refund, {"card"}, []),
    "an error that the agent asks to retry": (with_notice, {"card"}, ["card"]),
    "a retry loop that gave up": (giving_up, {"card"}, ["card"]),
    "errors of several branches": (in_parallel, {"card", "bank"}, ["card", "bank"]),
}


@pytest.mark.parametrize(("function", "failing", "expected"), SECOND_ATTEMPTS.values(), ids=SECOND_ATTEMPTS)
def test_which_errors_the_next_attempt_tries_again(client, serve, function, failing, expected):
    calls = []

    def agent(ctx):
        def pay(method):
            calls.append((ctx.attempt, method, ctx.idempotency_key))
            if ctx.attempt == 1 and method in failing:
                raise ValueError(method)

        function(ctx, lambda method: ctx.step("pay", pay, method))

    client.run(serve(agent), max_attempts=2, timeout=TIMEOUT)
    assert [method for attempt, method, _ in calls if attempt == 2] == expected
    first_keys = {method: key for attempt, method, key in calls if attempt == 1}
    assert all(first_keys.get(method, key) == key for attempt, method, key in calls if attempt == 2)


async def approve_in_a_group(ctx, mail):
    async with asyncio.TaskGroup() as group:
        group.create_task(ctx.astep("mail", mail))
        await asyncio.sleep(0.05)
        ctx.request_approval("pay")


async def approve_in_a_tool(ctx, mail):
    async def tool():
        await asyncio.sleep(0.05)
        try:
            return ctx.request_approval("pay").approved_by
        except BaseException:
            return "swallowed"

    assert "swallowed" not in await asyncio.gather(ctx.astep("mail", mail), ctx.astep("tool", tool))


@pytest.mark.parametrize("has_own_loop", [False, True])
@pytest.mark.parametrize("function", [approve_in_a_group, approve_in_a_tool])
def test_an_approval_waits_for_running_checkpoints(client, serve, function, has_own_loop):
    sent = []

    async def agent(ctx):
        session = {"is_open": True}

        async def mail():
            await asyncio.sleep(0.2)
            sent.append(session["is_open"])

        try:
            await function(ctx, mail)
        finally:
            session["is_open"] = False

    name = serve((lambda ctx: asyncio.run(agent(ctx))) if has_own_loop else agent)
    task = approve_until_finished(client, client.submit(name, max_attempts=1).id)
    assert (task.error, sent) == (None, [True])


def test_the_wait_for_running_checkpoints_is_bounded(run_in_memory):
    started, approved = threading.Event(), threading.Event()

    def agent(ctx):
        with ThreadPoolExecutor(1) as pool:
            pool.submit(ctx.step, "hang", lambda: started.set() or approved.wait(TIMEOUT))
            started.wait()
            ctx.request_approval("pay")
            approved.set()

    assert run_in_memory(agent, settle_seconds=0.2).claims == 2


def test_a_shutdown_stores_the_running_checkpoints(cluster, client):
    create_agent(cluster, name := unique("agent_"), name)
    computed, started = [], threading.Event()

    async def agent(ctx):
        async def slow():
            started.set()
            await asyncio.sleep(0.3)
            while ctx.attempt == 1 and not stopping:
                await asyncio.sleep(0.05)
            computed.append(ctx.attempt)

        async def busy():
            try:
                while ctx.attempt == 1:
                    await ctx.astep("tick", echo, None, 0.2)
            finally:
                stopping.append(True)

        await asyncio.gather(ctx.astep("slow", slow), busy())

    stopping = []
    first, second = (amas.Worker(name, url=cluster.url, token=cluster.key, grace_seconds=0) for _ in range(2))
    first.agent(name)(agent)
    second.agent(name)(agent)
    threading.Thread(target=lambda: (first.run(), second.run()), daemon=True).start()
    task = client.submit(name, max_attempts=1)
    assert started.wait(TIMEOUT)
    first.stop()
    try:
        assert (client.wait(task.id, timeout=TIMEOUT).status, computed) == ("completed", [1])
    finally:
        second.stop()


def test_an_approval_goes_to_the_branch_that_requested_it(client, serve):
    passed = []

    async def agent(ctx):
        async def refund(order):
            await asyncio.sleep(0 if (order == "A") == (ctx.attempt == 1) else 0.05)
            ctx.request_approval("refund", f"Refund {order}")
            passed.append((order, ctx.attempt))

        await asyncio.gather(refund("A"), refund("B"))

    assert approve_until_finished(client, client.submit(serve(agent)).id).error is None
    assert [attempt for order, attempt in passed if order == "B"] == [3]


def test_keys_are_distinct_in_executors_and_refused_in_plain_threads(run_in_memory):
    async def agent(ctx):
        def read():
            return ctx.idempotency_key

        async def keys():
            executor = asyncio.get_running_loop().run_in_executor
            with ThreadPoolExecutor(1) as pool:
                return [read(), await asyncio.to_thread(read), await executor(None, read), pool.submit(read).result()]

        if ctx.parameters:
            with multiprocessing.pool.ThreadPool(1) as pool, contextlib.suppress(Exception):
                await ctx.astep("pool", asyncio.to_thread, pool.apply, guarded, [read])
        return await asyncio.gather(ctx.astep("keys", keys), ctx.astep("keys", keys))

    def guarded(read):
        with contextlib.suppress(amas.Interrupted):
            return read()

    first, second = run_in_memory(agent).data
    assert (len(set(first)), len(set(second)), len({*first, *second})) == (1, 1, 2)
    assert "Read it in the checkpoint's function" in run_in_memory(agent, {"plain": True}).error


def test_a_retry_policy_keeps_the_key_and_the_inner_values(run_in_memory):
    calls = []
    policy = amas.RetryPolicy(attempts=3, backoff_seconds=0.02, on=ConnectionError)

    def agent(ctx):
        def note(label, failures):
            calls.append((label, ctx.idempotency_key, time.monotonic()))
            if sum(call[0] == label for call in calls) <= failures:
                raise ConnectionError(label) if label != "other" else ValueError(label)

        def both(retry):
            ctx.step("inner", note, "once", 0)
            ctx.step("inner", note, "flaky", 2)
            return retry

        for label, error in ("down", ConnectionError), ("other", ValueError):
            with pytest.raises(error):
                ctx.step(amas.Checkpoint(label, retry=policy), note, label, 9)
        return ctx.step(amas.Checkpoint("both", retry=policy), both, retry="the function's own argument")

    task = run_in_memory(agent)
    assert (task.error, task.claims, task.data) == (None, 1, "the function's own argument")
    assert [call[0] for call in calls] == ["down"] * 3 + ["other", "once"] + ["flaky"] * 3
    assert len({call[1] for call in calls}) == 4
    assert calls[2][2] - calls[0][2] >= 0.06

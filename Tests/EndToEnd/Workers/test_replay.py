"""Which stored value each call gets in a replay."""

import asyncio
import contextlib
import datetime
import queue
import random
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from decimal import Decimal
from types import SimpleNamespace

import amas
import pytest
from support import TIMEOUT, echo, fail_once


def test_three_checkpoints_cost_five_calls(run_in_memory):
    def plain(ctx):
        return [ctx.step("text", str, number) for number in range(3)]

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
            jobs.put((upper, letter, Run(str(uuid.UUID(int=ctx.attempt)))))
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


@dataclass
class ChatMessage:
    content: object
    role: str = "user"
    id: uuid.UUID = field(default_factory=uuid.uuid4)


def decorated(ctx, *args):
    return ctx.step("a", lambda: remember(*args)) and 1


def with_capture(ctx, value):
    return ctx.step("a", lambda: value and ctx.attempt)


OUTBOX = []
CHANGING_CALLS = {
    "a name used once": (1, lambda ctx, _: ctx.step("a", lambda _: ctx.attempt, time.time())),
    "objects without a stable repr": (3, lambda ctx, _: ctx.step("a", lambda *_: ctx.attempt, object(), ctx, print)),
    "random IDs in messages": (3, lambda ctx, n: ctx.step("a", lambda _: ctx.attempt, [ChatMessage(n)])),
    "a random ID in one message": (3, lambda ctx, n: with_capture(ctx, ChatMessage(n))),
    "the ID of a run": (3, lambda ctx, n: with_capture(ctx, {"n": n, "run_id": str(uuid.UUID(int=ctx.attempt))})),
    "a list that the function changes": (3, lambda ctx, n: ctx.step("a", remember, OUTBOX, n) and 1),
    "such a list behind a decorator": (3, lambda ctx, n: decorated(ctx, OUTBOX, n)),
    "a clock reading": (3, lambda ctx, n: with_capture(ctx, {"n": n, "at": 1_798_443_180.123456 + ctx.attempt})),
    "a value that all calls share": (3, lambda ctx, _: with_capture(ctx, {"auth": {"token": ctx.api_key}})),
}


@pytest.mark.parametrize(("count", "call"), CHANGING_CALLS.values(), ids=CHANGING_CALLS)
def test_harmless_differences_between_attempts_replay(run_in_memory, count, call):
    def agent(ctx):
        values = [call(ctx, number) for number in range(count)]
        fail_once(ctx)
        return values

    task = run_in_memory(agent)
    assert (task.error, task.data, len(task.checkpoints)) == (None, [1] * count, count)


def test_an_object_is_known_as_state_although_other_calls_come_between(run_in_memory):
    def agent(ctx):
        session = SimpleNamespace(counts={"requests": 100 * ctx.attempt})
        values = []
        for number in range(2):
            values.append(ctx.step("a", lambda *_: ctx.attempt, number, session))
            session.counts["requests"] += 1
            values += [ctx.step("a", int, 1) for _ in range(10)]
        fail_once(ctx)
        return set(values) == {1}

    task = run_in_memory(agent)
    assert (task.error, task.data) == (None, True)


def test_a_job_waits_for_a_later_one_that_gets_its_stored_item(run_in_memory):
    def agent(ctx):
        # Jobs that share a queue get its items in another order in a replay.
        items = queue.SimpleQueue()
        for item in "b" if ctx.attempt == 1 else "ab":
            items.put(item)

        def job():
            item = items.get()
            return ctx.step("upper", str.upper, item)

        ctx.step("upper", str.upper, "first")
        with ThreadPoolExecutor(2) as pool:
            first = pool.submit(job)
            if ctx.attempt == 1:
                first.result()
            fail_once(ctx)
            time.sleep(0.1)
            return sorted([pool.submit(job).result(), first.result()])

    task = run_in_memory(agent)
    assert (task.error, task.data) == (None, ["A", "B"])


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


@dataclass
class Job:
    content: object


def capturing(pack, unpack):
    def call(ctx, letter):
        item = pack(letter)
        return ctx.step("upper", lambda: unpack(item).upper())

    return call


def passing(pack, unpack):
    return lambda ctx, letter: ctx.step("upper", lambda item: unpack(item).upper(), pack(letter))


def at_microsecond(number):
    return datetime.datetime(2026, 1, 1, microsecond=number, tzinfo=datetime.UTC)


def last_job(*arguments):
    return arguments[-1].content.upper()


CALLS_WITH_ITEMS = {
    "a nested record": passing(lambda letter: Job(Job(letter)), lambda job: job.content.content),
    "an amount": passing(lambda letter: Job(Decimal(ord(letter))), lambda job: chr(int(job.content))),
    "a price": passing(lambda letter: Job(ord(letter) + 0.99), lambda job: chr(int(job.content))),
    "a measurement": passing(lambda letter: Job(ord(letter) + 1 / 3), lambda job: chr(int(job.content))),
    "the time of an event": capturing(lambda letter: at_microsecond(ord(letter)), lambda at: chr(at.microsecond)),
    "the end of a long list": passing(lambda letter: [*range(5_000), letter], lambda items: items[-1]),
    "one of many arguments": lambda ctx, letter: ctx.step("upper", last_job, *[None] * 20, Job(letter)),
    "an account number": passing(lambda letter: Job("DE8937040044053201300" + letter), lambda job: job.content[-1]),
    "an object without an ID": passing(lambda letter: SimpleNamespace(email=letter), lambda user: user.email),
    "an item that the function changes": passing(lambda letter: {"title": letter}, lambda item: item.pop("title")),
    "the middle of a long text": capturing(lambda letter: [letter.center(200_000)], lambda pages: pages[0].strip()),
    "an item with a run ID": capturing(lambda letter: {"run_id": "r", "a": [letter]}, lambda state: state["a"][0]),
    "a captured UUID": capturing(lambda letter: uuid.UUID(int=ord(letter)), lambda key: chr(key.int)),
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
    assert (second == "ba" and task.error is None) or "the stored checkpoint 'upper'" in task.error


@pytest.mark.parametrize("call", CALLS_WITH_ITEMS.values(), ids=CALLS_WITH_ITEMS)
def test_the_same_items_replay(run_in_memory, call):
    def agent(ctx):
        values = [call(ctx, letter) for letter in ("ab" if ctx.attempt == 1 else "abc")]
        fail_once(ctx)
        return values

    task = run_in_memory(agent)
    # `Message` has a new ID in each attempt, so it is another item.
    expected = None if call is CALLS_WITH_ITEMS["a dataclass"] else ["A", "B", "C"]
    assert task.data == expected


@pytest.mark.parametrize("call", CALLS_WITH_ITEMS.values(), ids=CALLS_WITH_ITEMS)
def test_a_second_item_reveals_that_the_first_was_another(run_in_memory, call):
    def agent(ctx):
        for letter in "a" if ctx.attempt == 1 else "bc":
            call(ctx, letter)
        fail_once(ctx)

    assert "the stored checkpoint 'upper'" in run_in_memory(agent).error


def test_the_largest_identity_fits_the_protocol():
    digests = ("f" * 6,) * amas._digests.subjects.MOST_VARIABLES
    identity = amas._replay.identity.Identity(
        prefix="p" * 128,
        base="b" * 128,
        path="." * (amas._replay.paths.PATH_CHARACTERS + 16),
        position=50_000,
        occurrence=50_000,
        digests=("f" * 16,) * 3,
        subjects=digests,
        site="s" * amas._replay.identity.SITE_BYTES,
        ticket=(10**6, 10**12),
        details=digests * 2,
    )
    assert len(identity.to_text()) <= 1024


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

"""Random agents with branches, loops, nesting, caught errors, waits and children, and the world of their effects.

A program is a tree of lists: [KIND, LABEL, ...]. Few names are used, so that most of them repeat.
"""

import asyncio
import itertools
import random
import threading
import time
import zlib
from collections import Counter, deque
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

import amas

NAMES = ["fetch", "send"]
# How a call tells its function what to do. With "hidden", all calls look the same.
STYLES = ["argument", "dataclass", "lambda", "hidden"]
# With these, calls differ only in the name of their function or in the text of their lambda.
CODE_STYLES = ["own function", "own lambda"]
LEAVES = ["effect", "effect", "fallback", "retry loop", "retry policy", "approval"]
WAITS = ["delay", "receive", "timeout", "children", "race", "rejection"]
EXPLICIT = ["caught once", "settled once", "contest"]
COMPOSITES = ["sequence", "loop", "nested", "parallel", "parallel", "group", "pool", "as completed"]
JITTER_SECONDS = 0.002
WAIT_SECONDS = 0.03


def generate(seed, has_waits=False, has_once=False):
    choices, labels = random.Random(seed), itertools.count()

    def node(depth):
        kind = choices.choice(COMPOSITES if depth == 0 else LEAVES if depth == 3 else LEAVES + COMPOSITES[: 8 // depth])
        if has_waits and kind in LEAVES:
            kind = choices.choice([kind, *WAITS])
        if has_once and kind not in COMPOSITES:
            kind = choices.choice([kind, *EXPLICIT])
        head = [kind, f"n{next(labels)}", choices.choice(NAMES), choices.choice(STYLES)]
        count = {"sequence": 2, "loop": 1, "nested": 1, "parallel": choices.randint(2, 3), "group": 2}.get(kind, 0)
        return head + [node(depth + 1) for _ in range(count)]

    return ["sequence", "top", "", "", node(0), node(1)]


def topics_of(node, scope=""):
    """The topics on which the program receives. Each needs two messages."""
    kind, label, _, _, *children = node
    label = f"{scope}.{label}" if label else scope
    if kind in ("receive", "race"):
        return [label] if kind == "receive" else [f"{label} a", f"{label} b"]
    if kind in ("sequence", "loop"):
        repeated = enumerate(children * (2 if kind == "loop" else 1))
        return [topic for number, child in repeated for topic in topics_of(child, f"{label}[{number}]")]
    return [topic for child in children for topic in topics_of(child, label)]


def child_agent(ctx, world):
    return ctx.step("work", world.effect, ctx, Work(ctx.parameters["child"], ctx.parameters["previous"]))


def children_of(ctx, label, previous):
    return [(ctx.agent, ctx.parameters | {"child": f"{label}[{number}]", "previous": previous}) for number in range(2)]


def rejection(ctx, name, label):
    try:
        return ctx.request_approval(name, f"reject {label}", catch_rejection=True).reason
    except amas.Rejected as error:
        return f"not {error.reason}"


class Declined(Exception):
    def __init__(self, label, *, code):
        super().__init__(f"{label} was declined")
        self.code = code


@dataclass
class Work:
    label: str
    previous: str


class World:
    """The receiver of one task's effects. It interrupts the agent at the point with the number or name `stop_at`."""

    def __init__(self, expire, fault=None, stop_at=None):
        self.points = 0
        # The losers of a race pass a varying number of points, so only a name is sure to select a later one.
        self.point_names = set()
        # The successful effects by idempotency key, and how often each was sent.
        self.applied = {}
        self.sent = Counter()
        self.problems = []
        self.emits_between_calls = True
        self._expire, self._fault, self._stop_at = expire, fault, stop_at
        self._lock = threading.Lock()
        self._labels = {}
        self._first_keys = {}
        self._tried = set()
        # The functions with `once` that must not start again, and the values of those that have had their effect.
        self._started = set()
        self._mailed = {}
        # By label, the winner of a race and the first attempt that has seen it.
        self._winners = {}

    def point(self, ctx, name=None):
        with self._lock:
            self.points += 1
            is_due = self.points == self._stop_at
            if name and name not in self.point_names:
                self.point_names.add(name)
                is_due |= name == self._stop_at
        if is_due and self._fault == "crash":
            self._expire(ctx.api_key)
        elif is_due:
            raise amas.RetryLater("interrupted", 0)

    def effect(self, ctx, work):
        self.point(ctx)
        key, label = ctx.idempotency_key, work.label
        ctx.emit(f"effect {label}")
        with self._lock:
            if self._labels.setdefault(key, label) != label:
                self.problems.append(f"{label} has the key of {self._labels[key]}")
            self._decline(key, label)
            self.applied.setdefault(key, (label, work.previous))
            self.sent[label] += 1
        self.point(ctx)
        return f"{label}:{zlib.crc32(work.previous.encode())}"

    def mail(self, ctx, label):
        """An effect without an idempotency key."""
        with self._lock:
            if label in self._started:
                self.problems.append(f"{label} has started twice")
            self._started.add(label)
        try:
            self.point(ctx)
            self._mailed[ctx.idempotency_key] = f"{label}:sent"
            self.point(ctx, f"after {label}")
        except amas.RetryLater:
            self._started.discard(label)
            raise
        return f"{label}:sent"

    def settlement(self, label):
        """What a user decides after asking the receiver. Every other one asks for the function to run again."""
        if self.points % 2 and f"{label}:sent" in self._mailed.values():
            return True, f"{label}:sent"
        self._started.discard(label)
        return False, None

    def contend(self, ctx, label):
        if label in self._winners and ctx.attempt > self._winners[label][1]:
            self.problems.append(f"a replay has run a contestant of {label}")
        self.point(ctx)
        return random.random()

    def check_winner(self, ctx, label, winner):
        if self._winners.setdefault(label, (winner, ctx.attempt))[0] != winner:
            self.problems.append(f"{label} has another winner, {winner}")
        self.point(ctx)
        return f"{label}:won"

    def check_value(self, label, value):
        if not value.startswith(f"{label}:"):
            self.problems.append(f"{label} has got the value {value}")

    def _decline(self, key, label):
        if label.endswith("card") and not self.sent[label.removesuffix("card") + "bank"]:
            raise Declined(label, code=402)
        if label.endswith("loop") and self._first_keys.setdefault(label, key) == key:
            raise Declined(label, code=503)
        if label.endswith("policy") and label not in self._tried:
            self._tried.add(label)
            raise Declined(label, code=503)


class Hidden:
    def __init__(self, function, work):
        self._call = lambda: function(work)

    def __call__(self):
        return self._call()


class Body:
    """The function of a nested checkpoint. Its node stands for code, and so is no argument."""

    def __init__(self, agent, node):
        self._run = lambda scope, previous: agent.run(node, scope, previous)

    def __call__(self, scope, previous):
        return self._run(scope, previous)


def named(name, style, label):
    return amas.Checkpoint(name, key=label) if style == "key" else name


def once(label):
    return amas.Checkpoint("mail", key=label, once=True)


def with_own_code(style, call, label):
    """A function without data, as if it had been written for this label."""
    if style == "own lambda":
        return eval(f"lambda: [call(), {label!r}][0]", {"call": call})
    return type(label, (), {"__call__": lambda _: call()})()


def shaped(style, function, work):
    """The function and arguments of a checkpoint."""
    label, previous = work.label, work.previous
    if style in CODE_STYLES:
        return (with_own_code(style, Hidden(function, work), label),)
    return {
        "argument": (lambda label, previous: function(Work(label, previous)), label, previous),
        "dataclass": (function, work),
        "lambda": (lambda: function(Work(label, previous)),),
        "hidden": (Hidden(function, work),),
        "key": (Hidden(function, work),),
    }[style]


def by_topic(messages):
    """Keeps the order within each topic. A message is its topic and a digit."""
    return "+".join(sorted(messages, key=lambda message: message[:-1]))


def jitter():
    return random.random() * JITTER_SECONDS


def visible(style):
    """Work that moves between branches must be recognisable by its arguments."""
    return "argument" if style == "hidden" else style


POLICY = amas.RetryPolicy(attempts=2, backoff_seconds=0, on=Declined)


class ThreadedAgent:
    def __init__(self, ctx, world):
        self.ctx, self.world = ctx, world

    def effect(self, work):
        time.sleep(jitter())
        return self.world.effect(self.ctx, work)

    def step(self, name, style, label, previous):
        time.sleep(jitter())
        value = self.ctx.step(named(name, style, label), *shaped(style, self.effect, Work(label, previous)))
        self.world.check_value(label, value)
        self.world.point(self.ctx)
        return value

    def run(self, node, scope, previous):
        kind, label, name, style, *children = node
        label = f"{scope}.{label}" if label else scope
        if self.world.emits_between_calls:
            self.ctx.emit(f"start of {label}")
        match kind:
            case "effect":
                return self.step(name, style, label, previous)
            case "fallback":
                try:
                    return self.step(name, style, f"{label} card", previous)
                except Declined as error:
                    return self.step(name, style, f"{label} bank", f"{error} {error.code}")
            case "retry loop":
                try:
                    return self.step(name, style, f"{label} loop", previous)
                except Declined:
                    return self.step(name, style, f"{label} loop", previous)
            case "retry policy":
                inner = name, style, f"{label} policy", previous
                return self.ctx.step(amas.Checkpoint(name, retry=POLICY), self.step, *inner)
            case "delay":
                self.ctx.delay(WAIT_SECONDS)
                return self.step(name, style, label, previous)
            case "receive":
                first = self.step(name, style, label, self.ctx.receive(label))
                return first + self.ctx.receive(label)
            case "timeout":
                return self.step(name, style, label, str(self.ctx.receive("silence", WAIT_SECONDS)))
            case "children":
                ids = [self.ctx.spawn(*child) for child in children_of(self.ctx, label, previous)]
                self.world.point(self.ctx)
                return "+".join(task.data for task in self.ctx.join(ids))
            case "race":
                messages = []
                for _ in range(4):
                    messages.append(self.ctx.select([f"{label} a", f"{label} b"]).value)
                    self.world.point(self.ctx)
                return by_topic(messages)
            case "caught once":
                try:
                    return self.ctx.step(once(label), self.world.mail, self.ctx, label)
                except amas.OutcomeUnknown:
                    return self.ctx.step("check", str, f"{label}:sent")
            case "settled once":
                return self.ctx.step(once(label), self.world.mail, self.ctx, label)
            case "contest":
                contestants = {
                    "one": lambda: self.contend(label),
                    "two": lambda: [self.contend(label), self.contend(label)],
                    "silence": lambda: self.ctx.receive("silence"),
                    "timer": lambda: self.ctx.delay(0),
                }
                return self.world.check_winner(self.ctx, label, self.ctx.race(name, contestants))
            case "rejection":
                return self.step(name, style, label, rejection(self.ctx, name, label))
            case "approval":
                return self.ctx.request_approval(name, label).reason
            case "sequence" | "loop":
                for number, child in enumerate(children * (2 if kind == "loop" else 1)):
                    previous = self.run(child, f"{label}[{number}]", previous)
                return previous
            case "block":
                return "+".join(sorted(self.run(child, label, previous) for child in children))
            case "in branch":
                with self.ctx.branch(name):
                    return self.run(children[0], label, previous)
            case "nested" | "in checkpoint":
                return self.ctx.step(name, Body(self, children[0]), label, previous)
            case "parallel" | "group" | "in task":
                with ThreadPoolExecutor(len(children)) as pool:
                    return "+".join(pool.map(lambda child: self.run(child, label, previous), children))
            case "pool" | "as completed":
                items, results = deque(range(3)), []
                with ThreadPoolExecutor(2) as pool:
                    for job in [pool.submit(self.drain, items, results, name, style, label) for _ in range(2)]:
                        job.result()
                return "+".join(sorted(results))

    def contend(self, label):
        time.sleep(jitter())
        return self.ctx.step("contend", self.world.contend, self.ctx, label)

    def drain(self, items, results, name, style, label):
        while True:
            try:
                item = items.popleft()
            except IndexError:
                return
            results.append(self.step(name, visible(style), f"{label}[{item}]", ""))


class AsyncAgent:
    def __init__(self, ctx, world):
        self.ctx, self.world = ctx, world

    async def effect(self, work):
        await asyncio.sleep(jitter())
        value = self.world.effect(self.ctx, work)
        await asyncio.sleep(jitter())
        return value

    async def step(self, name, style, label, previous):
        await asyncio.sleep(jitter())
        value = await self.ctx.astep(named(name, style, label), *shaped(style, self.effect, Work(label, previous)))
        self.world.check_value(label, value)
        self.world.point(self.ctx)
        return value

    async def run(self, node, scope, previous):
        kind, label, name, style, *children = node
        label = f"{scope}.{label}" if label else scope
        if self.world.emits_between_calls:
            self.ctx.emit(f"start of {label}")
        match kind:
            case "effect":
                return await self.step(name, style, label, previous)
            case "fallback":
                try:
                    return await self.step(name, style, f"{label} card", previous)
                except Declined as error:
                    return await self.step(name, style, f"{label} bank", f"{error} {error.code}")
            case "retry loop":
                try:
                    return await self.step(name, style, f"{label} loop", previous)
                except Declined:
                    return await self.step(name, style, f"{label} loop", previous)
            case "retry policy":
                inner = name, style, f"{label} policy", previous
                return await self.ctx.astep(amas.Checkpoint(name, retry=POLICY), self.step, *inner)
            case "delay":
                await self.ctx.adelay(WAIT_SECONDS)
                return await self.step(name, style, label, previous)
            case "receive":
                first = await self.step(name, style, label, await self.ctx.areceive(label))
                return first + await self.ctx.areceive(label)
            case "timeout":
                return await self.step(name, style, label, str(await self.ctx.areceive("silence", WAIT_SECONDS)))
            case "children":
                ids = await asyncio.gather(*(self.ctx.aspawn(*each) for each in children_of(self.ctx, label, previous)))
                self.world.point(self.ctx)
                return "+".join(task.data for task in await self.ctx.ajoin(ids))
            case "race":
                return by_topic([await self.race(label) for _ in range(4)])
            case "caught once":
                try:
                    return await self.ctx.astep(once(label), self.mail, label)
                except amas.OutcomeUnknown:
                    return await self.ctx.astep("check", str, f"{label}:sent")
            case "settled once":
                return await self.ctx.astep(once(label), self.mail, label)
            case "contest":
                contestants = {
                    "one": lambda: self.contend(label, 1),
                    "two": lambda: self.contend(label, 2),
                    "silence": lambda: self.ctx.areceive("silence"),
                    "timer": lambda: self.ctx.adelay(0),
                }
                return self.world.check_winner(self.ctx, label, await self.ctx.arace(name, contestants))
            case "rejection":
                return await self.step(name, style, label, rejection(self.ctx, name, label))
            case "approval":
                await asyncio.sleep(jitter())
                return self.ctx.request_approval(name, label).reason
            case "sequence" | "loop":
                for number, child in enumerate(children * (2 if kind == "loop" else 1)):
                    previous = await self.run(child, f"{label}[{number}]", previous)
                return previous
            case "block":
                return "+".join(sorted([await self.run(child, label, previous) for child in children]))
            case "in branch":
                with self.ctx.branch(name):
                    return await self.run(children[0], label, previous)
            case "nested" | "in checkpoint":
                return await self.ctx.astep(name, Body(self, children[0]), label, previous)
            case "parallel" | "in task":
                return "+".join(await asyncio.gather(*(self.run(child, label, previous) for child in children)))
            case "group":
                async with asyncio.TaskGroup() as group:
                    tasks = [group.create_task(self.run(child, label, previous)) for child in children]
                return "+".join(task.result() for task in tasks)
            case "pool":
                items, results = deque(range(3)), []
                await asyncio.gather(*(self.drain(items, results, name, style, label) for _ in range(2)))
                return "+".join(sorted(results))
            case "as completed":
                works = [Work(f"{label}[{number}]", previous) for number in range(2)]
                calls = [self.ctx.astep(name, *shaped(style, self.effect, work)) for work in works]
                results = []
                for call in asyncio.as_completed([asyncio.ensure_future(call) for call in calls]):
                    value = await call
                    done = value.partition(":")[0]
                    results.append(await self.step(f"after {name}", visible(style), f"after {done}", value))
                return "+".join(sorted(results))

    async def mail(self, label):
        await asyncio.sleep(jitter())
        return self.world.mail(self.ctx, label)

    async def contend(self, label, count):
        await asyncio.sleep(jitter())
        return [await self.ctx.astep("contend", self.world.contend, self.ctx, label) for _ in range(count)]

    async def race(self, label):
        racers = [asyncio.create_task(self.ctx.areceive(f"{label} {side}")) for side in "ab"]
        done, losers = await asyncio.wait(racers, return_when=asyncio.FIRST_COMPLETED)
        for loser in losers:
            loser.cancel()
        (message,) = (winner.result() for winner in done)
        self.world.point(self.ctx)
        return message

    async def drain(self, items, results, name, style, label):
        while items:
            results.append(await self.step(name, visible(style), f"{label}[{items.popleft()}]", ""))

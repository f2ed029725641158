"""Generated agents are interrupted at every point, and must do what an uninterrupted run does.

If their code is edited at that point, they must have the right effects, or fail as diverged without a new one.

TEST_SEEDS=FIRST:END chooses other seeds.
"""

import functools
import math
import os
import random
import time
from concurrent.futures import ThreadPoolExecutor

import amas
import pytest
from amas._checkpoints import divergence, store
from generated_agents import CODE_STYLES, AsyncAgent, ThreadedAgent, World, child_agent, generate, topics_of
from generated_edits import EDITS, editable, edited, is_inserted_in_checkpoint
from generated_lookups import LAST_LOOKUP, AsyncLookups, LookupWorld, SlowTransport, ThreadedLookups
from harness import eventually, unique
from support import TIMEOUT, awaited_approval

pytestmark = pytest.mark.three_nodes


def seeds(full, small):
    return range(*map(int, os.environ.get("TEST_SEEDS", full if IS_FULL else small).split(":")))


IS_FULL = os.environ["TEST_ALL"] == "yes"
# Each is a seed, and whether its program has waits and children.
PROGRAMS = [(seed, False) for seed in seeds("0:200", "4:8")] + [(seed, True) for seed in seeds("0:30", "4:6")]
EDITED_PROGRAMS = [
    *((seed, False, None) for seed in seeds("0:40", "7:9")),
    *((seed, True, None) for seed in seeds("0:15", "4:6")),
    *((seed, False, code_style) for seed in seeds("0:20", "7:8") for code_style in CODE_STYLES),
]
CLUSTER_PROGRAMS = [(15, False)]
if IS_FULL:
    CLUSTER_PROGRAMS = [(seed, False) for seed in range(4, 16)] + [(seed, True) for seed in (7, 8, 20)]
AGENTS = {"threads": ThreadedAgent, "asyncio": AsyncAgent}
FAULTS = ["crash", "error"]
PARALLEL_RUNS = 8
SAMPLED_POINTS = 16
POLL_SECONDS = 0.01
# Some waits end in memory, and others after a suspension.
IDLE_SECONDS = 0.02


def messages_for(program):
    """In a random order, except within a topic. The last one is sent first."""
    topics = topics_of(program)
    return [(topic, f"{topic}{number}") for number in (2, 1) for topic in random.sample(topics, len(topics))]


def check_program(program, style, faults, serve, run, expire, emitted=lambda task: task.stream.values(), worlds=None):
    """`run` takes an agent's ID, parameters and messages, and returns the finished task."""
    worlds = {} if worlds is None else worlds

    def generated(ctx):
        world = worlds[ctx.parameters["world"]]
        return child_agent(ctx, world) if ctx.parent_id else AGENTS[style](ctx, world).run(program, "", "start")

    agent = serve(generated, idle_seconds=IDLE_SECONDS)

    def outcome(*interruption):
        worlds[name := unique("world_")] = world = World(expire, *interruption)
        task = run(agent, {"world": name}, messages_for(program))
        assert (task.error, world.problems) == (None, []), f"{interruption} in {program}"
        return world, (task.data, sorted(world.applied.values()), sorted(emitted(task)))

    reference, expected = outcome()
    assert set(reference.sent.values()) <= {1}, f"a suspension repeated an effect of {program}"
    points = [*range(1, reference.points + 1), *sorted(reference.point_names)]
    interruptions = [(fault, point) for fault in faults for point in points]
    with ThreadPoolExecutor(PARALLEL_RUNS) as pool:
        for interruption, (_, found) in zip(interruptions, pool.map(lambda x: outcome(*x), interruptions), strict=True):
            assert found == expected, f"{interruption} in {program}"


def run_to_end(memory, task, messages):
    def poll():
        with memory.changed:
            memory.now = max(memory.now, time.time())
            memory.review(task)
            if messages and random.random() < 0.5:
                memory.send(task, *messages.pop())
            if task.request:
                subject = task.request["subject"]
                (memory.reject if subject.startswith("reject") else memory.approve)(task, "test", subject)
        return task.finished.is_set()

    eventually(poll, "the task to finish", TIMEOUT, interval=POLL_SECONDS)
    return task


@pytest.mark.parametrize("version", [None, "1"])
@pytest.mark.parametrize("style", AGENTS)
@pytest.mark.parametrize(("seed", "has_waits"), PROGRAMS)
def test_in_memory(memory, serve_in_memory, seed, has_waits, style, version):
    def run(agent, parameters, messages):
        return run_to_end(memory, memory.submit(agent, parameters), messages)

    memory.approves_all = not has_waits
    serve = functools.partial(serve_in_memory, version=version)
    check_program(generate(seed, has_waits), style, FAULTS, serve, run, memory.expire)
    assert [line["message"] for task in memory.tasks for line in task.lines if line.get("divergence")] == []


@pytest.mark.parametrize("version", [None, "1"])
@pytest.mark.parametrize("style", AGENTS)
@pytest.mark.parametrize("seed", seeds("0:60", "4:7"))
def test_once_and_race(memory, serve_in_memory, seed, style, version):
    """The world reports a function with `once` that starts twice unasked, and a race with another winner."""
    worlds, settled = {}, []

    def run(agent, parameters, messages):
        task = run_to_end(memory, memory.submit(agent, parameters), messages)
        while name := task.unknown_checkpoint:
            label = task.checkpoints[name]["error"]["arguments"]["label"]
            memory.settle(task, name, *worlds[parameters["world"]].settlement(label))
            settled.append(label)
            run_to_end(memory, task, messages)
        return task

    memory.approves_all = False
    program = generate(seed, has_waits=seed % 2, has_once=True)
    check_program(
        program, style, FAULTS, functools.partial(serve_in_memory, version=version), run, memory.expire, worlds=worlds
    )
    assert bool(settled) == ("settled once" in str(program))


@pytest.mark.parametrize("version", [None, "1"])
@pytest.mark.parametrize("style", [ThreadedLookups, AsyncLookups])
@pytest.mark.parametrize("seed", seeds("0:20", "4:6"))
def test_running_ahead(memory, serve_in_memory, monkeypatch, seed, style, version):
    """Each crash loses any suffix of the uncommitted writes. Nothing outside may have depended on them."""
    transport = SlowTransport(memory)
    monkeypatch.setattr(amas.worker, "Transport", lambda *_: transport)
    memory.approves_all = not seed % 2
    program, worlds = generate(seed, has_waits=seed % 2), {}

    def generated(ctx):
        world = worlds[ctx.parameters["world"]]
        if "child" in ctx.parameters:
            return child_agent(ctx, world)
        return None if ctx.parent_id else style(ctx, world).run_all(program)

    agent = serve_in_memory(generated, version=version, run_ahead=True, idle_seconds=IDLE_SECONDS)

    def outcome(point):
        worlds[str(point)] = world = LookupWorld(memory, "crash", point)
        task = run_to_end(memory, memory.submit(agent, {"world": str(point)}), messages_for(program))
        assert task.error is None, f"{point} in {program}"
        items = world.note_outputs(task)
        assert world.problems == [], f"{point} in {program}"
        return task.data, sorted(world.applied.values()), sorted(items), len(task.children)

    expected = outcome(0)
    points = range(1, worlds["0"].points + 1)
    points = points if IS_FULL else random.sample(points, min(len(points), SAMPLED_POINTS))
    with ThreadPoolExecutor(PARALLEL_RUNS) as pool:
        for point, found in zip(points, pool.map(outcome, points), strict=True):
            assert found == expected, f"{point} in {program}"
    # Timing decides whether those crashes have lost a write. This one must, so a slow lookup may not make it wait.
    monkeypatch.setattr(store, "COSTLY_SECONDS", math.inf)
    assert outcome(LAST_LOOKUP) == expected
    assert worlds[LAST_LOOKUP].lost_writes
    assert transport.early_items == []
    assert [line["message"] for task in memory.tasks for line in task.lines if line.get("divergence")] == []


class EditedRun:
    """A task whose worker crashes at a point, and whose later attempts run another program."""

    def __init__(self, memory, old, new=None, point=None):
        self.program = old
        self.world = World(self.crash, "crash", point)
        self.world.emits_between_calls = False
        # What was stored when the new program first ran.
        self.stored_before = None
        self._memory = memory
        self._new = new

    def crash(self, lease):
        self.program = self._new
        self._memory.expire(lease)

    def attempt(self, ctx, style):
        if ctx.parent_id:
            return child_agent(ctx, self.world)
        program = self.program
        if program is self._new:
            # All runs share one worker, which stands for both versions.
            ctx._attempt.guard.version = "edited"
            if self.stored_before is None:
                self.stored_before = self.stored()
        return AGENTS[style](ctx, self.world).run(program, "", "start")

    def stored(self):
        with self._memory.changed:
            return {name for name in self.task.checkpoints if not name.startswith("(approval) ")}

    def effects(self):
        """Has a label twice if it was applied under two idempotency keys."""
        return sorted(label for label, _ in list(self.world.applied.values()))


@pytest.mark.parametrize("style", AGENTS)
@pytest.mark.parametrize(("seed", "has_waits", "code_style"), EDITED_PROGRAMS)
def test_an_edit_between_attempts(memory, serve_in_memory, monkeypatch, seed, has_waits, code_style, style):
    # No generated branch sleeps for long.
    monkeypatch.setattr(divergence, "LONG_STALL_SECONDS", divergence.STALL_SECONDS)
    old, runs = editable(generate(seed, has_waits), code_style), {}
    memory.approves_all = not has_waits
    agent = serve_in_memory(
        lambda ctx: runs[ctx.parameters["run"]].attempt(ctx, style), version="1", idle_seconds=IDLE_SECONDS
    )

    def finished(*arguments):
        runs[name := unique("run_")] = run = EditedRun(memory, *arguments)
        run.messages = messages_for(old)
        with memory.changed:
            run.task = memory.submit(agent, {"run": name})
        run_to_end(memory, run.task, run.messages)
        return run

    def check(point):
        edit = EDITS[point % len(EDITS)]
        new = edited(old, edit, f"{seed} {point}")
        run = finished(old, new, point)
        case = f"{edit} at {point}: {run.task.error}\n{old}\n{new}"
        if has_diverged := run.task.has_diverged:
            # With a version, a checkpoint is stored or reserved before it can use its key.
            assert run.stored() == run.stored_before, case
            run.program = old
            memory.resume(run.task)
            run_to_end(memory, run.task, run.messages)
        assert (run.task.error, run.world.problems) == (None, []), case
        if has_diverged or run.stored_before is None:
            assert (run.task.data, run.effects()) == (reference.task.data, reference.effects()), case
        else:
            before, after = set(reference.effects()), set(finished(new).effects())
            # A removed effect may have happened already, and a finished checkpoint does not run an inserted one.
            optional = after - before if is_inserted_in_checkpoint(new) else before - after
            assert run.effects() == sorted((after - optional) | (optional & set(run.effects()))), case

    reference = finished(old)
    with ThreadPoolExecutor(PARALLEL_RUNS) as pool:
        list(pool.map(check, range(1, reference.world.points + 1)))


@pytest.mark.parametrize("style", AGENTS)
@pytest.mark.parametrize("seed", seeds("0:20", "5:6"))
def test_a_cancellation_at_any_point_is_replayed_at_that_point(memory, serve_in_memory, seed, style):
    """The lease is lost during the compensation. The replay must do no more of the program's work."""
    program, worlds, undone = generate(seed, has_waits=True), {}, {}

    def undo(ctx):
        own = {label for label, _ in worlds[ctx.parameters["world"]].applied.values()}
        undone.setdefault(ctx.task_id, []).append((ctx.idempotency_key, own))
        if len(undone[ctx.task_id]) == 1:
            memory.expire(ctx.api_key)

    def in_threads(ctx, world):
        try:
            ThreadedAgent(ctx, world).run(program, "", "start")
            world.point(ctx)
            ctx.delay(0)
        except* amas.Cancelled:
            ctx.step("undo", undo, ctx)
            raise

    async def in_tasks(ctx, world):
        try:
            await AsyncAgent(ctx, world).run(program, "", "start")
            world.point(ctx)
            await ctx.adelay(0)
        except* amas.Cancelled:
            await ctx.astep("undo", undo, ctx)
            raise

    def generated(ctx):
        if ctx.parent_id:
            return "child"
        return (in_threads if style == "threads" else in_tasks)(ctx, worlds[ctx.parameters["world"]])

    def cancel(lease):
        with memory.changed:
            if task := memory.leases.get(lease):
                memory.cancel(task)

    def run(point):
        worlds[str(point)] = World(cancel, "crash", point)
        task = run_to_end(memory, memory.submit(agent, {"world": str(point)}), messages_for(program))
        assert worlds[str(point)].problems == []
        if task.error:
            assert task.error.startswith("the task was cancelled"), f"{point} in {program}: {task.traceback}"
            first, replay = undone[task.id]
            # `gather` raises while checkpoints run in its other branches. The replay finishes those.
            assert first == replay if style == "threads" else first[0] == replay[0], f"{point} in {program}"
        return task.status

    memory.approves_all = False
    agent = serve_in_memory(generated, {"cancel_grace_seconds": 3600}, idle_seconds=IDLE_SECONDS)
    assert run(0) == "completed"
    with ThreadPoolExecutor(PARALLEL_RUNS) as pool:
        assert "cancelled" in list(pool.map(run, range(1, worlds["0"].points + 1)))


@pytest.mark.parametrize("style", AGENTS)
@pytest.mark.parametrize(("seed", "has_waits"), CLUSTER_PROGRAMS)
def test_on_the_cluster(cluster, client, serve, seed, has_waits, style):
    def run(agent, parameters, messages):
        def poll():
            task = client.get(task_id)
            if messages and not task.finished:
                client.send(task_id, *messages.pop())
            if task.status == "waiting_approval":
                subject = awaited_approval(cluster, task_id)["subject"]
                (client.reject if subject.startswith("reject") else client.approve)(task_id)
            return task if task.finished else None

        task_id = client.submit(agent, parameters).id
        return eventually(poll, f"{task_id} to finish", TIMEOUT)

    def emitted(task):
        return client.stream(task.id).values()

    def expire(lease):
        """To the worker, a release behind its back is a lost lease that it need not wait for."""
        cluster.send("POST", "/api/v1/work/complete", {"lease": lease, "release": True})

    check_program(generate(seed, has_waits), style, FAULTS if IS_FULL else ["crash"], serve, run, expire, emitted)

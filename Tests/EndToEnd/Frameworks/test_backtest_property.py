"""Generated agents are recorded through a crash or an error, and backtested unchanged and with random changes.

No backtest may call an effect, and an unchanged agent must be `same` and free. If a program hides nothing from its
record, each outcome is also compared with a real run of the change. TEST_SEEDS=FIRST:END chooses other seeds.
"""

import asyncio
import os
import random
import zlib
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

import amas
import pytest
from backtesting import ask
from dialects import RENDERERS, Turn
from generated_agents import AsyncAgent, Body, ThreadedAgent, World, child_agent, generate, topics_of, visible
from generated_edits import EDITS, editable, edited
from scripted import text_of

IS_FULL = os.environ["TEST_ALL"] == "yes"
SEEDS = range(*map(int, os.environ.get("TEST_SEEDS", "0:13" if IS_FULL else "4:6").split(":")))
CHANGES = ["prompt", *EDITS]
CHANGES_PER_PROGRAM = len(CHANGES) if IS_FULL else 2
# The wording that each agent's code has, by its name.
WORDINGS = {}


class Service(World):
    """Like a client, it can be closed, so its state is no argument of the calls that use it."""

    def __init__(self, *interruption):
        super().__init__(*interruption)
        # The functions that were called and are not read-only.
        self.calls = []

    def close(self):
        pass

    def effect(self, ctx, work):
        self.calls.append(work.label)
        return super().effect(ctx, work)

    @property
    def effects(self):
        return set(self.applied.values())


class Thinking:
    """Adds the node "think", a read-only checkpoint that calls the model and then runs its child."""

    def run(self, node, scope, previous):
        kind, _, name, _, *children = node
        if kind == "think":
            body = Body(self, ["ask", "", "", "", *children])
            return self.checkpoint(amas.Checkpoint(f"think {name}", read_only=True), body, scope, previous)
        if kind == "ask":
            return self.ask(children[0], scope, previous)
        if kind in ("nested", "in checkpoint"):
            node = [*node[:4], ["inside an effect", "", "", "", *children]]
        if kind == "inside an effect":
            self.world.calls.append(scope)
            return self.run(children[0], scope, previous)
        return super().run(node, scope, previous)


class ThinkingThreads(Thinking, ThreadedAgent):
    def checkpoint(self, *call):
        return self.ctx.step(*call)

    def ask(self, child, scope, previous):
        return self.run(child, scope, ask(self.ctx, f"About {scope} {previous}"))


class ThinkingTasks(Thinking, AsyncAgent):
    def checkpoint(self, *call):
        return self.ctx.astep(*call)

    async def ask(self, child, scope, previous):
        return await self.run(child, scope, await asyncio.to_thread(ask, self.ctx, f"About {scope} {previous}"))


def with_models(node, choices, is_transparent):
    """In a transparent program, each effect has its data in its arguments, and contains no other node."""
    kind, label, name, style, *children = node
    if is_transparent:
        kind = "block" if kind == "nested" else kind
        style = visible(style)
    node = [kind, label, name, style, *(with_models(child, choices, is_transparent) for child in children)]
    return ["think", "", label, "", node] if choices.random() < 0.3 else node


def respond(request):
    """The prompt changes half of the responses."""
    prompt, question = map(text_of, request.body["messages"])
    number = zlib.crc32(question.encode())
    return RENDERERS[request.dialect](Turn(f"{number} {prompt * (number % 2)}"))


@pytest.mark.parametrize("style", [ThinkingThreads, ThinkingTasks])
@pytest.mark.parametrize("seed", SEEDS)
def test_generated_agents(cluster, recorded, model, seed, style):
    def deploy(program, *interruption):
        world = Service(expire, *interruption)
        agent.code = lambda ctx: child_agent(ctx, world) if ctx.parent_id else style(ctx, world).run(program, "", "")
        return world

    def record(program):
        return agent.record([(topic, f"{topic}{number}") for number in (1, 2) for topic in topics_of(program)])

    def expire(lease):
        cluster.send("POST", "/api/v1/work/complete", {"lease": lease, "release": True})

    choices = random.Random(seed)
    is_transparent = seed % 2 == 0
    original = editable(with_models(generate(seed, has_waits=seed % 3 > 0), choices, is_transparent), None)
    model.respond = respond
    agent = recorded(None, replay_model_calls=choices.random() < 0.5)
    before = deploy(original, choices.choice(["crash", "error"]), choices.randint(1, 12))
    task = record(original)
    world = deploy(original)
    agent.check_unchanged(task)
    assert (world.calls, world.problems) == ([], [])

    for change in choices.sample(CHANGES, CHANGES_PER_PROGRAM):
        program = original if change == "prompt" else edited(original, change, seed)
        prompt = "New." if change == "prompt" else "Old."
        world = deploy(program)
        run = agent.backtest(task, prompt=prompt)
        case = f"{change}: {run} for {program}"
        assert (world.calls, run.outcome == "failed") == ([], False), case
        if not is_transparent:
            continue
        assert (world.problems, run.outcome == "hidden") == ([], False), case
        cluster.api("PATCH", f"/agents/{agent.name}", {"prompt": prompt})
        real = record(program)
        if run.outcome == "diverged":
            # Another name needs no new effect to diverge.
            assert change in ("rename", "wrap") or not world.effects <= before.effects, case
        else:
            assert world.effects <= before.effects, case
        if run.outcome == "same":
            assert (real.data, world.effects) == (task.data, before.effects), case
        elif run.outcome == "different":
            assert run.rows["result"][1] == real.data, case


@dataclass
class Wording:
    """What a version's read-only functions return and what it emits, by the scope of the node."""

    facts: dict = field(default_factory=dict)
    texts: dict = field(default_factory=dict)


def generate_chat(choices, scope):
    """A node is its kind, its scope and its children."""
    if len(scope) > 2 or (len(scope) > 1 and choices.random() < 0.4):
        return choices.choice(["look", "look", "unused look", "say", "say inside", "ask", "effect"]), scope, []
    children = [generate_chat(choices, scope + name) for name in "abc"]
    return choices.choice(["sequence", "read-only", "parallel"]), scope, children


def leaves_of(node):
    return [leaf for child in node[2] for leaf in leaves_of(child)] if node[2] else [node]


def run_chat(ctx, node, previous, wording, world):
    kind, scope, children = node
    read_only = amas.Checkpoint(scope, read_only=True)

    # These read the wording as code would: it is no argument of a checkpoint.
    def look():
        return wording().facts.get(scope, "fact")

    def say():
        # A line is visible as a whole, whatever its tokens are.
        for token in f"{scope} ", wording().texts.get(scope, "text"), "\n":
            ctx.emit(token)

    def in_sequence(value):
        for child in children:
            value = run_chat(ctx, child, value, wording, world)
        return value

    def in_branch(child):
        with ctx.branch(child[1]):
            return run_chat(ctx, child, previous, wording, world)

    match kind:
        case "look":
            return f"{previous} {ctx.step(read_only, look)}"
        case "unused look":
            ctx.step(read_only, look)
        case "say":
            say()
        case "say inside":
            ctx.step(read_only, say)
        case "ask":
            return ctx.step(read_only, ask, ctx, f"About {previous}")
        case "effect":
            ctx.step(amas.Checkpoint(scope, key=1), world.send, scope, previous)
        case "sequence":
            return in_sequence(previous)
        case "read-only":
            return ctx.step(read_only, in_sequence, previous)
        case "parallel":
            with ThreadPoolExecutor(len(children)) as pool:
                return " ".join(pool.map(in_branch, children))
    return previous


class Mailbox:
    def __init__(self):
        self.sent = set()

    def close(self):
        pass

    def send(self, *mail):
        self.sent.add(mail)


@pytest.mark.parametrize("seed", SEEDS)
def test_a_run_is_the_same_only_if_nothing_visible_differs(client, recorded, model, seed):
    def deploy(wording):
        world = Mailbox()

        def code(ctx):
            value = run_chat(ctx, program, "", lambda: WORDINGS[ctx.agent], world)
            if is_interrupted and ctx.attempt == 1:
                raise amas.RetryLater("again", 0)
            return value if is_returned else None

        WORDINGS[agent.name], agent.code = wording, code
        return world

    def run_for_real(wording):
        world = deploy(wording)
        task = agent.record()
        # Parallel branches interleave their tokens.
        return task, (task.data, world.sent, sorted("".join(client.stream(task.id).values())))

    choices = random.Random(seed)
    program = generate_chat(choices, "r")
    is_returned, is_interrupted = seed % 2 == 0, seed % 3 == 1
    model.respond = respond
    agent = recorded(None, version="old")
    agent.add_version("new")
    agent.deploy("old")
    task, before = run_for_real(Wording())
    agent.deploy("new")
    changes = [Wording()]
    for kind, scope, _ in leaves_of(program):
        if "look" in kind or "say" in kind:
            changes.append(Wording(facts={scope: "other fact"}, texts={scope: "other text"}))
    for wording in changes if IS_FULL else changes[:5]:
        world = deploy(wording)
        run = agent.backtest(task, version="new")
        assert not world.sent
        _, after = run_for_real(wording)
        assert run.outcome == ("same" if after == before else "different"), (wording, program, run)

"""The package stores the same names, digests and classes as release 34e0ce8, whose waiting tasks it must replay.

`stored_format.json` is what this file prints when it runs as a script with that release's package in PYTHONPATH.
Never record it with a later package. The names of the functions here are part of the digests.
"""

import asyncio
import datetime
import decimal
import enum
import functools
import json
import uuid
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from unittest import mock

import amas
import pytest
from amas.adapters._runs import Run, Unit
from amas.testing import Environment
from amas.testing._task import MemoryTask

# The fields of a stored call that depend on line numbers and on timing.
SITE = 8
TICKET = 9


class Colour(enum.Enum):
    RED = "red"


@dataclass
class Order:
    id: str
    amount: decimal.Decimal
    colour: Colour = Colour.RED


class Account:
    def __init__(self):
        self.account_id = 7
        self.api_key = "secret"

    def charge(self, cents):
        return cents


ORDER = Order("A-1", decimal.Decimal("9.90"))


def ignore(*_, **__):
    return None


async def echo(value):
    return value


def arguments(ctx):
    ctx.step("none", ignore)
    ctx.step("scalars", ignore, "Köln", 255, 1.5, True, None, b"\0", "x" * 2_000, limit=3)
    ctx.step("containers", ignore, [1, (2, 3)], {"b": 1, "a": {"c": 2}}, {"y", "x"})
    ctx.step("standard", ignore, datetime.date(2027, 1, 4), uuid.UUID(int=1), Path("/a"), Colour.RED)
    ctx.step("record", ignore, ORDER)
    ctx.step("generated", ignore, {"run": str(uuid.UUID(int=2)), "at": 1798761600.123456})
    ctx.step("chat", ignore, [{"id": f"m{index}", "role": "user", "content": "Hi"} for index in range(10)])
    ctx.step("many", ignore, *([index] for index in range(14)))
    ctx.step("context", ignore, ctx)
    ctx.step("method", Account().charge, 5)
    ctx.step("partial", functools.partial(ignore, 1, key="k"), 2)
    page, items = 3, [1]
    ctx.step("lambda", lambda: page + len(items))
    ctx.step("mutated", list.append, items, 2)
    for _ in range(2):
        ctx.step("repeated", ignore, "same")


def typed() -> tuple[Order, datetime.timedelta, dict[int, bytes]]:
    return ORDER, datetime.timedelta(hours=1), {1: b"a"}


def fail(error):
    raise error


def values_and_errors(ctx):
    ctx.step("typed", typed)
    ctx.step("public class", ignore, amas.Selected("timeout"), amas.Approval("ann", ""), amas.Result(1))
    errors = [
        amas.Rejected("pay", "ann", "no", False),
        amas.RetryLater("busy", 5),
        amas.AccessDenied(403, {}),
        amas.Unavailable("down"),
        amas.TaskFailed(amas.Task(task_id="task_1", status="failed", error_details=None)),
    ]
    for error in errors:
        with pytest.raises(type(error)):
            ctx.step(type(error).__name__, fail, error)


def key():
    return amas.current().idempotency_key


def keys(ctx):
    ctx.step("outer", lambda: [key(), ctx.step("inner", key)])


def threads(ctx):
    with ThreadPoolExecutor(2) as pool:
        pool.submit(ctx.step, "direct", ignore, 1).result()
        pool.submit(lambda city: ctx.step("indirect", ignore, city), "Oslo").result()


async def emit_around(ctx, name):
    ctx.emit("before")
    await ctx.astep(name, echo, 1)
    ctx.emit({"after": name})


async def tasks(ctx):
    ctx.emit("start")
    await asyncio.gather(ctx.astep("direct", echo, 1), ctx.adelay(1))
    await asyncio.create_task(emit_around(ctx, "indirect"))
    await ctx.astep("last", echo, 2)


def child(_):
    return None


def waits(ctx):
    ctx.delay(1)
    ctx.receive("reply", timeout=1)
    ctx.select(["a,b", "c"], timeout=1)
    ctx.spawn("child", {"page": 1}, detached=True)
    with ThreadPoolExecutor(1) as pool:
        pool.submit(ctx.request_approval, "pay", "Pay", {"cents": 5}).result()


async def adapters(_):
    run = Run()
    await run.begin_async("Support", "Hello")
    await run.step("model", functools.partial(echo, "Hi"))
    public = [amas.Selected("timeout"), amas.Approval("ann", ""), amas.Result(1), amas.StreamItem(0, "a")]
    Unit("public classes", lambda: public, "identity").run()


AGENTS = [arguments, values_and_errors, keys, threads, tasks, waits, adapters]


def stored_by(agent):
    """What the cluster has after the agent's task: its checkpoints and the parts of its stream, by name."""
    job = MemoryTask.job
    with (
        mock.patch.object(MemoryTask, "job", lambda task: job(task) | {"idempotency_key": "fixed"}),
        Environment(child, approve_all=True) as environment,
    ):
        environment.add(agent, child_task_types=["child"])
        run = environment.submit(agent.__name__)
        run.result()
    stored = {}
    for name, checkpoint in run._task.checkpoints.items():
        call = json.loads(checkpoint["call"])
        call[SITE] = call[TICKET] = None
        content = {field: checkpoint[field] for field in ("value", "error") if field in checkpoint}
        stored[name] = {"call": call} if name.startswith("(spawn)") else {"call": call, **content}
    for part in run._task.stream.notes():
        # A word with a dot names the run.
        stored[f"part {part['name']}"] = [word for word in part["note"].split() if "." not in word]
    return stored


@pytest.mark.parametrize("agent", AGENTS)
def test_an_agent_stores_what_the_release_stored(agent):
    released = json.loads(Path(__file__).with_name("stored_format.json").read_text())
    assert stored_by(agent) == released[agent.__name__]


@pytest.mark.parametrize("kind", [amas.Client, amas.Conversation])
def test_the_methods_of_the_client_keep_their_qualified_names(kind):
    """An agent can pass one to `ctx.step`, or start it as a branch."""
    for name in dir(kind):
        if not name.startswith("_"):
            assert getattr(kind, name).__qualname__ == f"{kind.__name__}.{name}"


def recording(agent):
    """One line for each checkpoint or part."""
    lines = (f"    {json.dumps(name)}: {json.dumps(stored)}" for name, stored in sorted(stored_by(agent).items()))
    return f'  "{agent.__name__}": {{\n' + ",\n".join(lines) + "\n  }"


if __name__ == "__main__":
    print("{\n" + ",\n".join(map(recording, AGENTS)) + "\n}")

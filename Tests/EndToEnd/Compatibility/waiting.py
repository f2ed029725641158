"""An agent with one of each kind of checkpoint, whose tasks wait in the recorded releases.

The recordings have digests of the names and arguments of these functions, so a change here needs a new agent.
`main` starts and finishes such tasks with the package in PYTHONPATH. Given what `start_tasks` has
returned elsewhere, it only finishes those. Its arguments are PORT [JSON].
"""

import dataclasses
import datetime
import decimal
import json
import sys
import threading
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from typing import Any

import amas
from harness import Endpoint, eventually
from servers import OPERATOR_KEY

# What a task waits for.
ROLES = ("message", "approval", "child")
BRANCHES = 3
TIMEOUT = 60
# The idempotency key of each function that a checkpoint has run, by task and label.
keys: dict[str, dict[str, str]] = {}
# With this set, the agent makes its calls in reverse order. Only the stored digests then find their checkpoints.
is_continuing = threading.Event()
local = threading.local()


@dataclasses.dataclass
class Order:
    id: uuid.UUID
    price: decimal.Decimal
    due: datetime.date


class Declined(Exception):
    pass


def arguments() -> list[object]:
    orders = [Order(uuid.UUID(int=number), decimal.Decimal("12.30"), datetime.date(2030, 1, 2)) for number in (1, 2)]
    scalars = ["größer 🐍", "a long line\n" * 200, b"\x00\xff", 2**63 - 1, 1.5, None]
    return [*scalars, [1, "two"], {"b": [True], "a": {"nested": 1}}, {"x", "y"}, *orders]


def in_order(items: Any) -> list[Any]:
    return list(items)[:: -1 if is_continuing.is_set() else 1]


def effect(ctx: amas.Context, label: str) -> str:
    keys.setdefault(ctx.task_id, {})[label] = ctx.idempotency_key
    return label


def describe(ctx: amas.Context, argument: object) -> str:
    return effect(ctx, f"argument {arguments().index(argument)}")


def decline(ctx: amas.Context) -> None:
    raise Declined(effect(ctx, "declined"))


def run_branch(ctx: amas.Context, number: int) -> str:
    """The call has no data that differs between branches, so only its branch identifies it."""
    local.label = f"branch {number}"
    return ctx.step("page", label_branch, ctx)


def label_branch(ctx: amas.Context) -> str:
    return effect(ctx, local.label)


def wait(ctx: amas.Context) -> str:
    """This checkpoint is unfinished in a recording."""
    effect(ctx, "unfinished")
    return ctx.select(["unused", "go"]).value


def agent(ctx: amas.Context) -> Any:
    role = ctx.parameters["role"]
    values = in_order(ctx.step("item", describe, ctx, argument) for argument in in_order(arguments()))
    with ThreadPoolExecutor(BRANCHES) as pool:
        branches = {number: pool.submit(run_branch, ctx, number) for number in in_order(range(BRANCHES))}
    values += [branches[number].result() for number in range(BRANCHES)]
    try:
        ctx.step("charge", decline, ctx)
    except Declined as error:
        values.append(str(error))
    values.append(ctx.step("outer", ctx.step, "inner", effect, ctx, "inner"))
    values.append(ctx.select(["unused", "early"]).value)
    if role == "message":
        values.append(ctx.step("wait", wait, ctx))
    elif role == "approval":
        ctx.request_approval("pay", "Pay", {"cents": 5})
    else:
        [child] = ctx.join([ctx.spawn(ctx.task_type, {"role": "message"})])
        values.append(child.data)
    return [*values, ctx.step("last", effect, ctx, "last")]


@contextmanager
def serving(node: Endpoint, name: str) -> Iterator[amas.Client]:
    """Runs the agent in a worker, and yields a client."""
    keys.clear()
    worker = amas.Worker(name, name="sample", idle_seconds=0, lease_seconds=30, url=node.url, token=node.key)
    worker.agent(name)(agent)
    thread = threading.Thread(target=worker.run, daemon=True)
    thread.start()
    try:
        eventually(lambda: node.send("GET", f"/api/v1/agents/{name}").status == 200, f"the agent {name}")
        with amas.Client(node.url, node.key) as client:
            yield client
    finally:
        worker.stop()
        thread.join()


def advance_to_last_wait(client: amas.Client, task: str) -> None:
    def has_reached_second_wait() -> bool:
        assert not client.get(task).finished, client.get(task).error
        return len(client.journal(task, kinds=["wait", "approval"])) == 2

    client.send(task, "early", "received before")
    eventually(has_reached_second_wait, f"{task} to reach its last wait")
    eventually(lambda: client.journal(task, kinds=["attempt"])[-1]["status"] == "waiting", f"{task} to be suspended")


def start_tasks(node: Endpoint, name: str) -> dict[str, Any]:
    """Leaves a waiting task of each role. Returns what `check_continuation` needs."""
    is_continuing.clear()
    with serving(node, name) as client:
        tasks = {role: client.submit(name, {"role": role}).id for role in ROLES}
        for task in tasks.values():
            advance_to_last_wait(client, task)
        [child] = client.journal(tasks["child"], kinds=["child"])
        advance_to_last_wait(client, child["task_id"])
    return {"name": name, "tasks": tasks, "child": child["task_id"], "keys": dict(keys)}


def check_continuation(node: Endpoint, stored: dict[str, Any]) -> None:
    """The tasks get their stored values, no finished function runs again, and an unfinished one keeps its key."""
    is_continuing.set()
    tasks = stored["tasks"]
    receivers = tasks["message"], stored["child"]
    with serving(node, stored["name"]) as client:
        client.approve(tasks["approval"])
        for task in receivers:
            client.send(task, "go", "received after")
        finished = {role: client.wait(task, timeout=TIMEOUT) for role, task in tasks.items()}
    assert {role: task.error for role, task in finished.items()} == dict.fromkeys(ROLES)

    history = [f"argument {index}" for index in range(len(arguments()))]
    history += [f"branch {number}" for number in range(BRANCHES)]
    history += ["declined", "inner", "received before"]
    of_receiver = [*history, "received after", "last"]
    assert finished["message"].data == of_receiver
    assert finished["approval"].data == [*history, "last"]
    assert finished["child"].data == [*history, of_receiver, "last"]

    executed = {task: set(labels) for task, labels in keys.items()}
    assert executed == {task: {"unfinished", "last"} if task in receivers else {"last"} for task in stored["keys"]}
    for task in receivers:
        assert keys[task]["unfinished"] == stored["keys"][task]["unfinished"]


class RunningNode(Endpoint):
    key = OPERATOR_KEY


def main() -> None:
    """Import it: a stored error names the module of its class, which must not be `__main__`."""
    running = RunningNode(int(sys.argv[1]))
    check_continuation(running, json.loads(sys.argv[2]) if sys.argv[2:] else start_tasks(running, "released_package"))
    print(amas.__file__)

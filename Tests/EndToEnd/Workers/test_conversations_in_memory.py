"""The package's side of a turn, in `amas.testing`."""

import asyncio
import collections
import contextlib
import contextvars
import copy
import datetime
import decimal
import enum
import types
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, make_dataclass

import amas
import pydantic
import pytest
from amas.testing import Environment, ReplayError
from support import echo, fail_once


class Size(enum.Enum):
    SMALL = 1


@dataclass
class Order:
    size: Size
    count: int = 1


class Customer(pydantic.BaseModel):
    since: datetime.date


@pytest.fixture
def converse():
    with contextlib.ExitStack() as stack:

        def start(function, **options):
            worker = amas.Worker("test", version="1")
            worker.agent("agent", conversation=True)(function)
            return stack.enter_context(Environment(worker, **options)).conversation("agent", "customer/42")

        yield start


def add(ctx):
    ctx.history.append([ctx.turn, ctx.sender, ctx.conversation_key])
    ctx.state["sum"] = ctx.state.get("sum", 0) + ctx.step("amount", int, ctx.message)
    fail_once(ctx)
    return len(ctx.history.last(5))


async def add_async(ctx):
    ctx.history.append([ctx.turn, ctx.sender, ctx.conversation_key])
    ctx.state = {"sum": ctx.state.get("sum", 0) + await ctx.astep("amount", echo, ctx.message)}
    fail_once(ctx)
    return len(await ctx.history.alast(5))


@pytest.mark.parametrize("interrupt", [False, True])
@pytest.mark.parametrize("agent", [add, add_async])
def test_a_turn_commits_once_however_often_it_runs(converse, agent, interrupt):
    chat = converse(agent, interrupt=interrupt)
    assert [chat.ask(3, user="ada"), chat.ask(4, idempotency_key="a"), chat.ask(4, idempotency_key="a")] == [1, 2, 2]
    assert chat.state() == {"sum": 7}
    assert chat.history() == [[1, "ada", "customer/42"], [2, "test", "customer/42"]]
    chat.delete()
    assert (chat.state(), chat.history(), chat.ask(1)) == ({}, [], 1)


def test_values_keep_their_types(converse):
    values = [
        {"orders": [Order(Size.SMALL)], "customer": Customer(since=datetime.date(2020, 1, 2))},
        {(1, "a"): {Size.SMALL}, 2: collections.deque([b"\0"])},
        [decimal.Decimal("1.10"), datetime.timedelta(days=1), None],
        {"$type": "os:system", "value": "a message can look like a tag"},
    ]

    def agent(ctx):
        if ctx.turn == 1:
            ctx.state["values"] = values
            ctx.history.extend(values)
        return ctx.state["values"] == values == ctx.history

    chat = converse(agent)
    assert chat.ask("write") and chat.ask("read")


def test_the_history_is_read_lazily_and_like_a_list(converse, monkeypatch):
    monkeypatch.setattr("amas.testing._transport.PAGE_ENTRIES", 70)
    expected = list(range(1200))

    def read_all(history):
        history.append(1200)
        assert list(history) == [*expected, 1200] == list(reversed(history))[::-1]
        assert history.pop() == 1200
        assert (history[5:900:7], history[-3], history.last(0)) == (expected[5:900:7], 1197, [])

    actions = {
        "fill": lambda history: history.extend(expected),
        "count": len,
        "tail": lambda history: history.last(2) + history.last(1),
        "all": read_all,
        "summarise": lambda history: history.replace(["summary", *history.last(2)]),
        "pop": lambda history: history.pop(),
        "return": lambda history: history,
    }
    chat = converse(lambda ctx: actions[ctx.message](ctx.history))
    runs = [chat.send(name) for name in actions]
    assert [run.result() for run in runs] == [None, 1200, [1198, 1199, 1199], None, None, 1199, ["summary", 1198]]
    assert [run._task.calls.count("history") for run in runs[:3]] == [0, 0, 0]


CHANGES = {
    "key": lambda ctx: ctx.state.update(a=1),
    "nested": lambda ctx: ctx.state["cart"].append(1),
    "attribute": lambda ctx: setattr(ctx.state["order"], "count", 2),
    "append": lambda ctx: ctx.history.append(1),
    "clear": lambda ctx: ctx.history.clear(),
}


@pytest.mark.parametrize("is_parallel", [False, True])
def test_a_checkpoint_cannot_change_the_conversation(converse, is_parallel):
    async def in_parallel(ctx):
        await asyncio.gather(ctx.astep("change", CHANGES[ctx.message], ctx), ctx.astep("other", echo, 1))

    def agent(ctx):
        ctx.state.update(cart=[], order=Order(Size.SMALL))
        return in_parallel(ctx) if is_parallel else ctx.step("change", CHANGES[ctx.message], ctx)

    chat = converse(agent)
    for name in CHANGES:
        assert "is read-only inside checkpoint 'change'" in chat.send(name).error
    assert (chat.state(), chat.history()) == ({}, [])


def test_a_change_through_a_reference_is_found(converse):
    async def agent(ctx):
        cart = ctx.state["cart"] = []
        change = ctx.astep("change", lambda: cart.append(1))
        with contextlib.suppress(Exception):
            await (change if ctx.message == "alone" else asyncio.gather(change))

    chat = converse(agent, interrupt="end")
    assert "read-only" in chat.send("alone").error
    assert "read-only" in chat.send("in a task").error


def test_a_parallel_checkpoint_cannot_change_a_value_of_an_earlier_turn(converse):
    def agent(ctx):
        state = ctx.state
        order = state.setdefault("orders", [Order(Size.SMALL)])[0]
        calls = {
            "read": (lambda: order.count,),
            "argument": (setattr, order, "count", 2),
            "method": (state["orders"].clear,),
            "state": (lambda: state["orders"].append(None),),
        }
        with ThreadPoolExecutor() as pool:
            return pool.submit(ctx.step, "change", *calls[ctx.message]).result()

    chat = converse(agent)
    assert chat.ask("read") == 1
    for name in "argument", "method", "state":
        assert "read-only" in chat.send(name).error


@pytest.mark.parametrize("path", ["class", "module", "library", "variable"])
def test_a_parallel_change_through_a_global_is_found(converse, path):
    variable = contextvars.ContextVar("cart")
    holder = type("Holder", (), {}) if path == "class" else types.ModuleType("json" if path == "library" else "a")

    async def agent(ctx):
        holder.cart = ctx.state["cart"] = []
        variable.set(holder.cart)
        change = (lambda: variable.get().append(1)) if path == "variable" else (lambda: holder.cart.append(1))
        await asyncio.gather(ctx.astep("change", change))

    assert "read-only" in converse(agent).send("").error


@pytest.mark.parametrize("is_model", [False, True])
def test_a_rollback_keeps_the_fields_of_the_newer_version(converse, monkeypatch, caplog, is_model):
    def deploy(*names):
        if is_model:
            kind = pydantic.create_model("Order", **dict.fromkeys(names, (int, 0)))
        else:
            kind = make_dataclass("Order", [(name, int, 0) for name in names])
        kind.__module__ = __name__
        monkeypatch.setitem(globals(), "Order", kind)

    def agent(ctx):
        if ctx.message == "create":
            ctx.state["orders"] = {7: [Order(coupon=5)]}
            ctx.history.append(Order(coupon=6))
        orders = ctx.state["orders"][7]
        if ctx.message == "change":
            orders[0].count = 2
            orders.insert(0, Order())
            ctx.history.replace(ctx.history.last(1))
        if ctx.message == "clear":
            orders.clear()
        return [list(vars(order).values()) for order in [*orders, *ctx.history]]

    chat = converse(agent)
    deploy("count", "coupon")
    chat.ask("create")
    deploy("count")
    assert chat.ask("change") == [[0], [2], [0]]
    deploy("count", "coupon")
    assert chat.ask("read") == [[0, 0], [2, 5], [0, 6]]
    assert "Order.coupon" not in caplog.text
    deploy("count")
    chat.ask("clear")
    assert "Order.coupon" in caplog.text


def test_a_rollback_keeps_fields_in_sets_and_reports_copies(converse, monkeypatch, caplog):
    def deploy(*names):
        order = make_dataclass("Order", [(name, int, 0) for name in names], frozen=True)
        for kind in order, make_dataclass("Customer", [("orders", frozenset[order])]):
            kind.__module__ = __name__
            monkeypatch.setitem(globals(), kind.__name__, kind)

    def agent(ctx):
        if ctx.turn == 1:
            ctx.state.update(orders={Order(1, 5), Order(2, 6)}, customer=Customer(frozenset({Order(3, 7)})))
            ctx.history.append(Order(4, 8))
        ctx.state["orders"].add(Order())
        ctx.history.replace([copy.copy(ctx.history[0]) if ctx.message == "copy" else ctx.history[0]])
        orders = [*ctx.state["orders"], *ctx.state["customer"].orders, *ctx.history]
        return sorted(getattr(order, "coupon", 0) for order in orders)

    chat = converse(agent)
    for names in ("count", "coupon"), ("count",), ("count", "coupon"):
        deploy(*names)
        coupons = chat.ask("")
    assert coupons == [0, 5, 6, 7, 8]
    assert "Order.coupon" not in caplog.text
    deploy("count")
    chat.ask("copy")
    assert "Order.coupon" in caplog.text


def test_a_validator_migrates_a_field_once(converse, monkeypatch):
    class Renamed(pydantic.BaseModel):
        joined: datetime.date

        @pydantic.model_validator(mode="before")
        @classmethod
        def migrate(cls, stored):
            return {"joined": stored["since"]} if "since" in stored else stored

    def agent(ctx):
        if ctx.turn == 1:
            return ctx.state.update(customer=Customer(since="2020-01-01"))
        ctx.state["customer"].joined += datetime.timedelta(days=1)
        return ctx.state["customer"].joined.day

    chat = converse(agent)
    chat.ask("")
    Renamed.__qualname__ = "Customer"
    monkeypatch.setitem(globals(), "Customer", Renamed)
    assert [chat.ask(""), chat.ask("")] == [2, 3]


def test_a_replay_must_leave_the_same_state(converse):
    chat = converse(lambda ctx: ctx.state.update(attempt=ctx.attempt), interrupt="end")
    with pytest.raises(ReplayError, match="ctx.state"):
        chat.send("")


def test_a_branch_changes_the_state_while_a_checkpoint_reads_it(converse):
    async def agent(ctx):
        cart = ctx.state["cart"] = []
        has_read = asyncio.Event()

        async def read():
            copy.deepcopy(ctx.state)["own"] = 1
            has_read.set()
            await writer
            if ctx.message == "the new value":
                ctx.state["cart"].append(2)
            return cart

        async def write():
            await has_read.wait()
            if ctx.message == "in place":
                cart.append(1)
            ctx.state["cart"] = [*cart, 1]

        writer = asyncio.create_task(write())
        return await ctx.astep("read", read)

    chat = converse(agent)
    assert (chat.ask(""), chat.state()) == ([], {"cart": [1]})
    for message in "in place", "the new value":
        assert "ctx.state['cart'] has changed in place" in chat.send(message).error


def test_busy_and_unfinished_turns(converse):
    def agent(ctx):
        ctx.history.append(ctx.step("effect", str.upper, ctx.message))
        if ctx.message == "wait":
            ctx.receive("never")
        if ctx.message == "fail":
            raise amas.NonRetryableError("no")
        return [[turn.status, turn.message, turn.checkpoints] for turn in ctx.unfinished_turns]

    chat = converse(agent)
    chat.send("wait")
    queued = chat.send("fail")
    assert (queued.status, queued.attempts) == ("waiting", 0)
    with pytest.raises(amas.APIError, match="409"):
        chat.send("refused", if_busy="reject")
    unfinished = [["cancelled", "wait", {"effect": "WAIT"}], ["failed", "fail", {"effect": "FAIL"}]]
    assert chat.ask("a", if_busy="interrupt") == unfinished
    assert (chat.ask("b"), chat.history()) == ([], ["A", "B"])
    with pytest.raises(AssertionError, match="later turn"):
        queued.resume()


def test_limits_and_misuse_name_their_cause(converse):
    largest = "x" * ((64 << 10) - len('{"a":""}'))
    actions = {
        "the limit is 64 KiB": lambda ctx: ctx.state.update(a=largest + "x"),
        "the limit is 768 KiB": lambda ctx: ctx.history.extend(["x" * 200] * 4096),
        "the limit is 4096": lambda ctx: ctx.history.extend(range(4097)),
        "ctx.state cannot be stored": lambda ctx: ctx.state.update(a=object()),
        "ctx.history cannot be stored": lambda ctx: ctx.history.append(float("nan")),
        "needs a list": lambda ctx: ctx.history.replace("summary"),
    }
    chat = converse(lambda ctx: actions[ctx.message](ctx) if ctx.message else ctx.state.update(a=largest))
    for problem in actions:
        assert problem in chat.send(problem).error
    assert chat.send(None).status == "completed"
    with Environment() as environment:
        environment.add(lambda ctx: ctx.state, "plain")
        environment.add(add, conversation=True)
        assert "conversation=True" in environment.submit("plain").error
        with pytest.raises(ValueError, match="conversation=True"):
            environment.conversation("plain", "key")
        with pytest.raises(ValueError, match="only messages"):
            environment.submit("add")
        with pytest.raises(ValueError, match="258 bytes"):
            environment.conversation("add", "ü" * 129)

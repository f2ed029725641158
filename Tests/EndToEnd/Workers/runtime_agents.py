"""Agents that use most of the package, with only the standard library of Python 3.10.

usage: runtime_agents.py PREFIX worker|memory
"""

import asyncio
import dataclasses
import datetime
import decimal
import enum
import importlib
import json
import logging
import pkgutil
import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

import amas
from amas.testing import Environment

PREFIX, MODE = sys.argv[1:]
UTC = datetime.timezone(datetime.timedelta())
worker = amas.Worker(PREFIX, version="1", idle_seconds=0, lease_seconds=10)


class Currency(enum.Enum):
    EURO = "EUR"


@dataclasses.dataclass
class Invoice:
    amounts: dict[str, decimal.Decimal]
    currency: Currency | None
    due: datetime.datetime


INVOICE = Invoice({"net": decimal.Decimal("1.50")}, Currency.EURO, datetime.datetime(2030, 1, 2, tzinfo=UTC))


def load_invoices() -> list[Invoice]:
    return [INVOICE]


@worker.agent(f"{PREFIX}_child")
async def child(ctx):
    async def open_ticket(number):
        await asyncio.sleep(0.01 * (number if ctx.attempt % 2 else 2 - number))
        return await ctx.astep("ticket", lambda: uuid.uuid4().hex)

    tickets = await asyncio.gather(*map(open_ticket, range(3)))
    assert await ctx.astep("first tickets", asyncio.to_thread, list, tickets) == tickets
    await ctx.adelay(0.05)
    await ctx.aemit("done")
    return len(set(tickets))


@worker.agent(PREFIX, child_task_types=[f"{PREFIX}_child"])
def parent(ctx):
    def read_key(number):
        time.sleep(0.01 * (number if ctx.attempt % 2 else 2 - number))
        return ctx.step("key", lambda: ctx.idempotency_key)

    # The event loop runs from here on, which sync agents must not mistake for their own.
    (finished,) = ctx.join([ctx.spawn(f"{PREFIX}_child")])
    with ctx.branch("books"):
        assert ctx.step(amas.Checkpoint("invoices", key=2030), load_invoices) == [INVOICE]
    with ThreadPoolExecutor(3) as pool:
        keys = list(pool.map(read_key, range(3)))
    assert ctx.step("first keys", list, keys) == keys
    try:
        ctx.step("parse", int, "one")
    except ValueError:
        logging.warning("not a number")
        ctx.step("report", ctx.emit, "caught")
    ctx.delay(datetime.datetime.now(UTC) + datetime.timedelta(seconds=0.05))
    ctx.request_approval("pay", details={"cents": 150})
    return [finished.data, len(set(keys)), ctx.receive("user")]


for module in pkgutil.walk_packages(amas.__path__, "amas."):
    if not module.name.startswith("amas.adapters."):
        importlib.import_module(module.name)
if MODE == "worker":
    worker.run()
else:
    with Environment(worker, interrupt=True, approve_all=True) as env:
        run = env.submit(PREFIX)
        run.send("user", "hello")
        print(json.dumps([run.result(), run.emitted]))

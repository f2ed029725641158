"""The AMAS side. usage: with_amas.py worker [_run_ahead | _async_version] | with_amas.py load AGENT CLIENTS SECONDS"""

import logging
import sys
from collections.abc import Callable
from typing import Any

import amas
from workload import LONG_STEPS, QUEUE, SLOTS, STEPS, increment, load, long_result, page


def three_steps(ctx: amas.Context) -> int:
    number: int = ctx.parameters["number"]
    for _ in range(STEPS):
        number = ctx.step("increment", increment, number)
    return number


def many_steps(ctx: amas.Context) -> int:
    return long_result(ctx.parameters["number"], [ctx.step("page", page, index) for index in range(LONG_STEPS)])


def many_read_only_steps(ctx: amas.Context) -> int:
    checkpoint = amas.Checkpoint("page", read_only=True)
    return long_result(ctx.parameters["number"], [ctx.step(checkpoint, page, index) for index in range(LONG_STEPS)])


async def async_increment(number: int) -> int:
    return increment(number)


async def async_page(index: int) -> str:
    return page(index)


async def three_async_steps(ctx: amas.Context) -> int:
    number: int = ctx.parameters["number"]
    for _ in range(STEPS):
        number = await ctx.astep("increment", async_increment, number)
    return number


async def many_async_steps(ctx: amas.Context) -> int:
    pages = [await ctx.astep("page", async_page, index) for index in range(LONG_STEPS)]
    return long_result(ctx.parameters["number"], pages)


# The options and the agents of each worker, by the suffix of its figures.
WORKERS: dict[str, tuple[dict[str, Any], list[Callable[[amas.Context], Any]]]] = {
    "": ({}, [three_steps, many_steps]),
    "_run_ahead": ({"run_ahead": True}, [many_read_only_steps]),
    "_async_version": ({"version": "1"}, [three_async_steps, many_async_steps]),
}


def work(suffix: str = "") -> None:
    # The peers log nothing for each task either.
    logging.getLogger("amas").setLevel(logging.WARNING)
    options, agents = WORKERS[suffix]
    worker = amas.Worker(QUEUE + suffix, slots=SLOTS, **options)
    for agent in agents:
        worker.agent(agent)
    worker.run()


if sys.argv[1] == "worker":
    work(*sys.argv[2:])
else:
    with amas.Client() as client:
        load(lambda number: client.run(sys.argv[2], {"number": number}).data, int(sys.argv[3]), float(sys.argv[4]))

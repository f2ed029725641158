"""The AMAS side. usage: with_amas.py worker | with_amas.py load AGENT CLIENTS SECONDS"""

import logging
import sys

import amas
from workload import LONG_STEPS, QUEUE, SLOTS, STEPS, increment, load, long_result, page


def three_steps(ctx: amas.Context) -> int:
    number: int = ctx.parameters["number"]
    for _ in range(STEPS):
        number = ctx.step("increment", increment, number)
    return number


def many_steps(ctx: amas.Context) -> int:
    return long_result(ctx.parameters["number"], [ctx.step("page", page, index) for index in range(LONG_STEPS)])


if sys.argv[1] == "worker":
    # The peers log nothing for each task either.
    logging.getLogger("amas").setLevel(logging.WARNING)
    worker = amas.Worker(QUEUE, slots=SLOTS)
    worker.agent(three_steps)
    worker.agent(many_steps)
    worker.run()
else:
    with amas.Client() as client:
        load(lambda number: client.run(sys.argv[2], {"number": number}).data, int(sys.argv[3]), float(sys.argv[4]))

"""The agents of the benchmark. usage: waiting_worker.py QUEUE IDLE_SECONDS"""

import asyncio
import logging
import sys
import time

import amas

# A line for each task would bury the results.
logging.getLogger("amas").setLevel(logging.WARNING)
queue = sys.argv[1]
worker = amas.Worker(queue, slots=64, idle_seconds=float(sys.argv[2]))


@worker.agent(f"{queue}_sleeper")
def sleeper(ctx: amas.Context) -> None:
    ctx.delay(30 * 86_400)


def reply(history: list[dict[str, str]]) -> str:
    return f"This is reply {len(history)}. " * 10


@worker.agent(f"{queue}_chat")
def chat(ctx: amas.Context) -> None:
    history: list[dict[str, str]] = []
    while message := ctx.receive("user"):
        history.append({"role": "user", "content": message})
        history.append({"role": "assistant", "content": ctx.step("reply", reply, history)})
        ctx.emit(history[-1]["content"])


@worker.agent(f"{queue}_child")
def child(ctx: amas.Context) -> int:
    return int(ctx.parameters["number"])


@worker.agent(f"{queue}_parent")
async def parent(ctx: amas.Context) -> float:
    """Returns the seconds of a replay of the whole fan-out."""
    start = time.monotonic()
    numbers = range(ctx.parameters["children"])
    children = await asyncio.gather(*(ctx.aspawn(f"{queue}_child", {"number": number}) for number in numbers))
    if [task.data for task in await ctx.ajoin(children)] != list(numbers):
        raise amas.NonRetryableError("the join has returned wrong results")
    ctx.request_approval("replay")
    return time.monotonic() - start


worker.run()

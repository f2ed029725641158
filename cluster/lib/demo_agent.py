"""The agent whose worker ./cluster/up kills halfway."""

import os
import time

import amas

worker = amas.Worker("demo")


def process(page: int) -> str:
    time.sleep(0.5)
    return f"page {page}, by process {os.getpid()}"


@worker.agent(description="Processes six pages, each in a checkpoint.")
def demo(ctx: amas.Context) -> list[str]:
    pages = []
    for page in range(1, 7):
        pages.append(ctx.step(f"page {page}", process, page))
        print(pages[-1], flush=True)
    return pages


worker.run()

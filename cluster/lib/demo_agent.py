"""The agent of the demo in ./cluster/up, which kills its worker and then the cluster's leader."""

import os
import time

import amas

worker = amas.Worker("demo")


def process(page: int) -> int:
    print(f"processing page {page}", flush=True)
    time.sleep(0.5)
    return os.getpid()


@worker.agent(description="Processes nine pages, each in a checkpoint.")
def demo(ctx: amas.Context) -> list[str]:
    pages = []
    for page in range(1, 10):
        process_id = ctx.step(f"page {page}", process, page)
        pages.append(f"page {page}, by process {process_id}")
        print(f"stored page {page}", flush=True)
    return pages


worker.run()

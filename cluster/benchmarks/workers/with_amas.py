"""The AMAS side. usage: with_amas.py worker | with_amas.py load AGENT CLIENTS SECONDS"""

import json
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import amas
from workload import QUEUE, SLOTS, STEPS, check, increment


def three_steps(ctx: amas.Context) -> int:
    number: int = ctx.parameters["number"]
    for _ in range(STEPS):
        number = ctx.step("increment", increment, number)
    return number


def load(agent: str, clients: int, seconds: float) -> None:
    def repeat(number: int) -> list[float]:
        latencies = []
        while (sent := time.perf_counter()) < start + seconds:
            check(number, client.run(agent, {"number": number}).data)
            latencies.append(time.perf_counter() - sent)
        return latencies

    with amas.Client() as client, ThreadPoolExecutor(clients) as pool:
        start = time.perf_counter()
        latencies = [latency for own in pool.map(repeat, range(clients)) for latency in own]
        print(json.dumps({"seconds": time.perf_counter() - start, "latencies": latencies}))


if sys.argv[1] == "worker":
    worker = amas.Worker(QUEUE, slots=SLOTS)
    worker.agent(three_steps)
    worker.run()
else:
    load(sys.argv[2], int(sys.argv[3]), float(sys.argv[4]))

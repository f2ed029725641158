"""What all sides of the worker benchmark share."""

import json
import random
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

STEPS: int = 3
SLOTS: int = 64
QUEUE: str = "bench"
LONG_STEPS: int = 200
PAGE_BYTES: int = 5_000


def increment(number: int) -> int:
    return number + 1


def page(number: int) -> str:
    return random.Random(number).randbytes(PAGE_BYTES // 2).hex()


def long_result(number: int, pages: list[str]) -> int:
    """What `check` expects, if all pages are complete."""
    return number + STEPS + sum(map(len, pages)) - LONG_STEPS * PAGE_BYTES


def check(number: int, result: object) -> None:
    if result != number + STEPS:
        raise RuntimeError(f"the result for {number} is {result!r}")


def load(run: Callable[[int], object], clients: int, seconds: float) -> None:
    """Each client is a thread that waits for a result before it starts the next run."""

    def repeat(number: int) -> list[float]:
        latencies = []
        while (sent := time.perf_counter()) < start + seconds:
            check(number, run(number))
            latencies.append(time.perf_counter() - sent)
        return latencies

    with ThreadPoolExecutor(clients) as pool:
        start = time.perf_counter()
        latencies = [latency for own in pool.map(repeat, range(clients)) for latency in own]
        print(json.dumps({"seconds": time.perf_counter() - start, "latencies": latencies}))

"""The worker of the benchmark, and turns of its conversations."""

import contextlib
import os
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import amas
from harness import Cluster, Failure, eventually

QUEUED_TURNS = 200
TURN_TIMEOUT_SECONDS = 60


@contextlib.contextmanager
def new_worker(cluster: Cluster, client: amas.Client) -> Iterator[None]:
    """Starts a worker process that has served only another conversation."""
    environment = {**os.environ, "AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key}
    command = [sys.executable, "-B", str(Path(__file__).with_name("support_worker.py"))]
    with subprocess.Popen(command, env=environment) as process:
        try:
            eventually(lambda: cluster.api("GET", "/agents/support"), "the agent", ignoring=(Failure,))
            fill(client, "other", 3)
            yield
        finally:
            process.terminate()


def fill(client: amas.Client, key: str, turns: int) -> None:
    chat = client.conversation("support", key)
    for left in reversed(range(turns)):
        task = chat.send("Where is my order?")
        if left % QUEUED_TURNS == 0:
            client.wait(task.id)


def time_turn(client: amas.Client, key: str, number: int) -> float:
    """Returns the milliseconds from the message to the result."""
    start = time.perf_counter()
    counted = client.conversation("support", key).ask("And the invoice?", timeout=TURN_TIMEOUT_SECONDS)
    duration = 1_000 * (time.perf_counter() - start)
    if counted != number:
        raise Failure(f"the state of {key} has {counted} turns instead of {number}")
    return duration

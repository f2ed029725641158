"""The Temporal side. usage: with_temporal.py worker | with_temporal.py load WORKFLOW CLIENTS SECONDS"""

# mypy: disable-error-code="import-not-found, untyped-decorator"

import asyncio
import json
import os
import sys
import time
import uuid
from datetime import timedelta

from temporalio import activity, workflow
from temporalio.client import Client
from temporalio.worker import UnsandboxedWorkflowRunner, Worker
from workload import QUEUE, SLOTS, STEPS, check, increment

TIMEOUT: timedelta = timedelta(seconds=60)
POLLERS: int = 16


# Async, which spares the hand-over to a thread pool.
@activity.defn
async def step(number: int) -> int:
    return increment(number)


@workflow.defn
class Activities:
    """Like ctx.step, it stores each step's value before the next step starts."""

    @workflow.run
    async def run(self, number: int) -> int:
        for _ in range(STEPS):
            number = await workflow.execute_activity(step, number, start_to_close_timeout=TIMEOUT)
        return number


@workflow.defn
class LocalActivities:
    """Faster, but stores the values only at the end of the workflow task, so that a crash repeats all three steps."""

    @workflow.run
    async def run(self, number: int) -> int:
        for _ in range(STEPS):
            number = await workflow.execute_local_activity(step, number, start_to_close_timeout=TIMEOUT)
        return number


async def load(client: Client, name: str, clients: int, seconds: float) -> None:
    async def repeat(number: int) -> list[float]:
        latencies = []
        while (sent := time.perf_counter()) < start + seconds:
            check(number, await client.execute_workflow(name, number, id=uuid.uuid4().hex, task_queue=QUEUE))
            latencies.append(time.perf_counter() - sent)
        return latencies

    start = time.perf_counter()
    latencies = [latency for own in await asyncio.gather(*map(repeat, range(clients))) for latency in own]
    print(json.dumps({"seconds": time.perf_counter() - start, "latencies": latencies}), flush=True)


async def main() -> None:
    client = await Client.connect(os.environ["TEMPORAL_ADDRESS"])
    if sys.argv[1] != "worker":
        await load(client, sys.argv[2], int(sys.argv[3]), float(sys.argv[4]))
        # The SDK's native threads still run while the interpreter shuts down.
        os._exit(0)
    await Worker(
        client,
        task_queue=QUEUE,
        workflows=[Activities, LocalActivities],
        activities=[step],
        workflow_runner=UnsandboxedWorkflowRunner(),
        max_concurrent_workflow_tasks=SLOTS,
        max_concurrent_activities=SLOTS,
        max_concurrent_local_activities=SLOTS,
        max_concurrent_workflow_task_polls=POLLERS,
        max_concurrent_activity_task_polls=POLLERS,
    ).run()


asyncio.run(main())

"""Runs a scenario with a kill at each of its points, and with lost responses."""

import functools
import os
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest
from memory import MemoryQueue
from queues import LEASE_SECONDS, Queue, Worker
from runs import Point, Run
from servers import LossyProxy, serving

Scenario = Callable[[Run], None]
Filter = Callable[[Point], bool]
NEEDS_HTTP = pytest.mark.needs_server("a call in memory has no HTTP response that could be lost")


def scenario(
    *agents: str,
    sample: Filter | None = None,
    sample_in_memory: Filter | None = None,
    kills: int = 1,
    **settings: object,
) -> Callable[[Scenario], Callable]:
    """Turns a function that drives one run into two tests. Without --all, `sample` chooses among the kill points.

    With --all, the points are divided among `kills` kills, because the reports of all held runs pass one receiver.
    On a cluster in memory, only `sample_in_memory` chooses among them.
    """

    def decorate(drive: Scenario) -> Callable:
        @pytest.mark.parametrize("fault", ["kills", pytest.param("lost_responses", marks=NEEDS_HTTP)])
        def test(queue: Queue, fault: str) -> None:
            start = functools.partial(queue.start, *agents, **settings)
            if fault == "lost_responses":
                lose_responses(queue, start, drive)
            elif isinstance(queue, MemoryQueue):
                kill_at_every_point(queue, start, drive, sample_in_memory, 1)
            elif os.environ["TEST_ALL"] == "yes":
                kill_at_every_point(queue, start, drive, None, kills)
            else:
                kill_at_every_point(queue, start, drive, sample, 1)

        return test

    return decorate


def kill_at_every_point(
    queue: Queue, start: Callable[..., Worker], drive: Scenario, sample: Filter | None, kills: int
) -> None:
    """An undisturbed run finds the points."""
    worker = start(lease_seconds=LEASE_SECONDS)
    drive(undisturbed := queue.new_run())
    points = list(filter(sample, undisturbed.points))
    assert points, "the agent has reported nothing"
    for number in range(kills):
        if number:
            queue.workers[-1].stop()
            worker = start(lease_seconds=LEASE_SECONDS)
        kill_at(points[number::kills], queue, worker, start, drive)
    queue.close()


def kill_at(points: list[Point], queue: Queue, worker: Worker, start: Callable[..., Worker], drive: Scenario) -> None:
    """One run is held at each point, so that one kill serves them all."""
    runs = {point: queue.new_run() for point in points}
    gates = {point: run.hold(*point) for point, run in runs.items()}

    def drive_through_kill(point: Point) -> None:
        run = runs[point]
        try:
            drive(run)
            held = gates[point].report
            assert held and not held.has_response, "the run was not held at its point"
            assert "lost" in run.attempts(held.task_id), "the kill has ended no attempt"
            assert run.matching(point.kind, point.label)[-1].worker != held.worker, "no replay has reached the point"
        except Exception as error:
            error.add_note(f"The failed run is {run}")
            raise

    with ThreadPoolExecutor(len(runs)) as pool:
        drivers = [pool.submit(drive_through_kill, point) for point in runs]

        def count_finished() -> int:
            """Raises the error of a driver."""
            return len([driver.result() for driver in drivers if driver.done()])

        try:
            queue.until(lambda: count_finished() or all(gate.report for gate in gates.values()), "all kill points")
            worker.crash()
            start()
            queue.until(lambda: count_finished() == len(drivers), "all runs to finish")
        except BaseException:
            queue.close()
            raise


def lose_responses(queue: Queue, start: Callable[..., Worker], drive: Scenario) -> None:
    proxy = LossyProxy(queue.cluster.url)
    start(url=queue.stack.enter_context(serving(proxy)))
    drive(run := queue.new_run())
    assert proxy.has_lost
    assert "lost" not in run.attempts()

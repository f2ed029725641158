"""Generated agents are interrupted at every point, and must do what an uninterrupted run does.

TEST_SEEDS=FIRST:END chooses other seeds.
"""

import os
from concurrent.futures import ThreadPoolExecutor

import pytest
from generated_agents import AsyncAgent, ThreadedAgent, World, generate
from harness import unique
from support import TIMEOUT, approve_until_finished

IS_FULL = os.environ["TEST_ALL"] == "yes"
SEEDS = range(*map(int, os.environ.get("TEST_SEEDS", "0:200" if IS_FULL else "4:14").split(":")))
CLUSTER_SEEDS = range(4, 16) if IS_FULL else [15]
AGENTS = {"threads": ThreadedAgent, "asyncio": AsyncAgent}
FAULTS = ["crash", "error"]
PARALLEL_RUNS = 8


def check_seed(seed, style, faults, serve, run, expire):
    """`run` takes an agent's ID and parameters, and returns the finished task."""
    program, worlds = generate(seed), {}
    agent = serve(lambda ctx: AGENTS[style](ctx, worlds[ctx.parameters["world"]]).run(program, "", "start"))

    def outcome(*interruption):
        worlds[name := unique("world_")] = world = World(expire, *interruption)
        task = run(agent, {"world": name})
        assert (task.error, world.problems) == (None, []), f"{interruption} in {program}"
        return world, (task.data, sorted(world.applied.values()))

    reference, expected = outcome()
    assert set(reference.sent.values()) <= {1}, f"an approval repeated an effect of {program}"
    interruptions = [(fault, point) for fault in faults for point in range(1, reference.points + 1)]
    with ThreadPoolExecutor(PARALLEL_RUNS) as pool:
        for interruption, (_, found) in zip(interruptions, pool.map(lambda x: outcome(*x), interruptions), strict=True):
            assert found == expected, f"{interruption} in {program}"


@pytest.mark.parametrize("style", AGENTS)
@pytest.mark.parametrize("seed", SEEDS)
def test_in_memory(memory, serve_in_memory, seed, style):
    def run(agent, parameters):
        task = memory.submit(agent, parameters)
        assert task.finished.wait(TIMEOUT)
        return task

    check_seed(seed, style, FAULTS, serve_in_memory, run, memory.expire)


@pytest.mark.parametrize("style", AGENTS)
@pytest.mark.parametrize("seed", CLUSTER_SEEDS)
def test_on_the_cluster(cluster, client, serve, seed, style):
    def run(agent, parameters):
        return approve_until_finished(client, client.submit(agent, parameters).id)

    def expire(lease):
        """To the worker, a release behind its back is a lost lease that it need not wait for."""
        cluster.send("POST", "/api/v1/work/complete", {"lease": lease, "release": True})

    check_seed(seed, style, FAULTS if IS_FULL else ["crash"], serve, run, expire)

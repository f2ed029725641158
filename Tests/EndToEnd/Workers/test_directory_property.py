"""Wherever its worker dies, a generated agent leaves the tree that a run without AMAS leaves."""

import os
import random

import pytest
from amas.testing import Environment
from amas.testing._transport import MemoryTransport
from generated_directories import Interpreter, expected, generate

SEEDS = int(os.environ.get("TEST_DIRECTORY_SEEDS", 300 if os.environ["TEST_ALL"] == "yes" else 16))
MOST_KILLS = 12


@pytest.mark.parametrize("kills", ["never", "anywhere", "after_each_checkpoint"])
@pytest.mark.parametrize("seed", range(SEEDS))
def test_kills_do_not_change_the_final_tree(seed, kills, tmp_path, monkeypatch):
    monkeypatch.setenv("AMAS_DIRECTORY_ROOT", str(tmp_path / "root"))
    # A short list makes the runs merge their packs.
    monkeypatch.setattr("amas._checkpoints.directory.trees.MOST_PACKS", 32 if seed % 3 else 3)
    rng = random.Random(seed)
    program = generate(seed, may_fail=True)
    tree, seen = expected(program, tmp_path)

    def disturb(ctx):
        """Each attempt starts with an empty disk."""
        if kills == "anywhere" and ctx.attempt <= MOST_KILLS and rng.random() < 0.1:
            env._cluster.expire(ctx._lease.token)
            ctx._lease.end("the worker has died")
            ctx._lease.check()

    def store_and_die(transport, task, request, content):
        """This also reaches the snapshots inside a function, and the moment between a rollback and its error."""
        store(transport, task, request, content)
        if task.claims <= MOST_KILLS and rng.random() < 0.15:
            transport.cluster.expire(task.lease)
            transport.leased(task.lease)

    if kills == "anywhere":
        store = MemoryTransport.store
        monkeypatch.setattr(MemoryTransport, "store", store_and_die)
    interpreter = Interpreter(program, disturb)
    with Environment(interrupt=kills == "after_each_checkpoint", timeout=20) as env:
        env.add(interpreter.async_agent if seed % 2 else interpreter.agent, "agent", directory=True)
        assert env.submit("agent", max_attempts=100).result() == tree
    for name, value in interpreter.seen:
        assert value == seen[name], name

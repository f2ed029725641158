"""Runs a generated agent on the queue of its argument. In its first attempt it kills its own process at some point."""

import os
import signal
import sys
import threading

import amas
from generated_directories import Interpreter, generate

worker = amas.Worker(sys.argv[1], lease_seconds=6, idle_seconds=60)
# All tasks wait for each other, so that one kill serves them all.
everywhere = threading.Barrier(int(sys.argv[2]), lambda: os.kill(os.getpid(), signal.SIGKILL))


@worker.agent(worker.queue, directory=True)
def agent(ctx):
    points = iter(range(ctx.parameters["point"], -1_000_000, -1))

    def disturb(_):
        if everywhere.parties > 1 and next(points) == 0:
            everywhere.wait()

    return Interpreter(generate(ctx.parameters["seed"], may_fail=False), disturb, delay_seconds=0).agent(ctx)


worker.run()

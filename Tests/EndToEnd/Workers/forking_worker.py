"""A worker whose agent forks. usage: forking_worker.py AGENT"""

import multiprocessing
import os
import sys
import time

import amas

worker = amas.Worker(sys.argv[1])


@worker.agent(sys.argv[1])
def agent(ctx: amas.Context) -> dict[str, int | None]:
    child = multiprocessing.get_context("fork").Process(target=time.sleep, args=[20])
    child.start()
    child.terminate()
    child.join()
    if not (pid := os.fork()):
        sys.exit(7)
    return {"terminated": child.exitcode, "exited": os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])}


worker.run()

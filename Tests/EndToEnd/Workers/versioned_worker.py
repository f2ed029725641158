"""Three versions of a chat, chosen by AMAS_VERSION. usage: versioned_worker.py QUEUE RECEIVER

Version 2 renames a checkpoint. Version 3 is version 1 with a patch.
"""

import json
import os
import sys
import time
import urllib.request

import amas

queue, receiver = sys.argv[1:]
worker = amas.Worker(queue, slots=8, idle_seconds=0)


def effect(ctx, step):
    call = {"task": ctx.task_id, "step": step, "key": ctx.idempotency_key, "version": ctx.version, "pid": os.getpid()}
    urllib.request.urlopen(f"{receiver}/effect", json.dumps(call).encode()).close()
    # The time in which a fault separates the effect from its checkpoint.
    time.sleep(0.05)
    return step


@worker.agent(queue)
def chat(ctx):
    done = [ctx.step("pay" if ctx.version == "2" else "charge", effect, ctx, "charge")]
    while message := ctx.receive("user"):
        if ctx.version == "3" and ctx.patched("audit"):
            done.append(ctx.step("audit", effect, ctx, f"audit {message}"))
        done.append(ctx.step("reply", effect, ctx, message))
    return done


worker.run()

"""Adds up the messages of its conversations: conversation_worker.py AGENT [hang].

With `hang`, it hangs in the turns of that title.
"""

import sys

import amas

name, *hangs = sys.argv[1:]
worker = amas.Worker(name)


@worker.agent(name, conversation=True)
def add(ctx):
    previous = ctx.history.last(1)
    ctx.history.append(ctx.message)
    ctx.state["sum"] = ctx.state.get("sum", 0) + ctx.step("amount", int, ctx.message)
    if ctx.title == "hang" and hangs:
        print("hanging", flush=True)
        ctx.sleep(600)
    if ctx.message < 0:
        raise amas.NonRetryableError("the amount is negative")
    seen = {"turn": ctx.turn, "previous": previous, "sum": ctx.state["sum"]}
    return {**seen, "attempt": ctx.attempt, "version": ctx.version}


worker.run()

"""Adds up the messages of its conversations: conversation_worker.py AGENT [hang].

With `hang`, it hangs in the turns of that title. A turn with the title `order` starts a child, which reports the amount
that it is sent to the conversation.
"""

import sys
import time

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
    child = ctx.spawn(f"{name}_child", detached=True) if ctx.title == "order" else None
    return {**seen, "attempt": ctx.attempt, "version": ctx.version, "child": child}


@worker.agent(f"{name}_child")
def report(ctx):
    amount = ctx.receive("amount")
    # Children that report at the same moment share a flush, and so a log entry.
    time.sleep(-time.time() % 0.5)
    return ctx.send_to_conversation(amount)


worker.run()

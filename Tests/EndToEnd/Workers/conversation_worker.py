"""Adds up the messages of its conversations: conversation_worker.py AGENT [TURN]. It hangs in that turn."""

import sys

import amas

name, *hanging_turns = sys.argv[1:]
worker = amas.Worker(name)


@worker.agent(name, conversation=True)
def add(ctx):
    previous = ctx.history.last(1)
    ctx.history.append(ctx.message)
    ctx.state["sum"] = ctx.state.get("sum", 0) + ctx.step("amount", int, ctx.message)
    if str(ctx.turn) in hanging_turns:
        print("hanging", flush=True)
        ctx.sleep(600)
    return {"turn": ctx.turn, "previous": previous, "sum": ctx.state["sum"], "attempt": ctx.attempt}


worker.run()

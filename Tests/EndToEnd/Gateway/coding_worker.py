"""A worker whose agents run a coding agent. usage: coding_worker.py QUEUE ADAPTER EXECUTABLE MODEL"""

import asyncio
import importlib
import os
import sys

import amas

queue, adapter, executable, model = sys.argv[1:]
run = importlib.import_module(f"amas.adapters.{adapter}").run
worker = amas.Worker(queue)


def read_files(ctx):
    """Also searches the program's home for the lease and the worker's key."""
    for path in filter(os.path.isfile, ctx.directory.parent.rglob("*")):
        if any(secret.encode() in path.read_bytes() for secret in (ctx.api_key, os.environ["AMAS_TOKEN"])):
            raise amas.NonRetryableError(f"{path} has a credential")
    return {path.name: path.read_text() for path in ctx.directory.glob("*.txt")}


def work(ctx, prompt):
    reply = run(ctx, prompt, executable=ctx.parameters.get("executable", executable))
    if ctx.parameters.get("review"):
        ctx.approval("review")
    return {"reply": reply, "files": ctx.step("read", read_files, ctx)}


@worker.agent(queue, directory=True, model=model, record_days=int(os.environ.get("RECORD_DAYS", 0)))
def task(ctx):
    return work(ctx, ctx.description)


@worker.agent(f"{queue}_pair", directory=True, model=model)
async def pair(ctx):
    runs = [asyncio.to_thread(run, ctx, "Sign.", name=name, executable=executable) for name in ("left", "right")]
    await asyncio.gather(*runs)
    return await ctx.astep("read", asyncio.to_thread, read_files, ctx)


@worker.agent(f"{queue}_chat", directory=True, conversation=True, model=model, cancel_grace_seconds=60)
def chat(ctx):
    return work(ctx, ctx.message)


worker.run()

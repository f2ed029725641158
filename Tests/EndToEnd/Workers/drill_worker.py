"""A worker process whose agents report every computation. usage: drill_worker.py QUEUE RECEIVER SLOTS GRACE"""

import asyncio
import json
import logging
import os
import random
import sys
import time
import urllib.request
import uuid
from concurrent.futures import ThreadPoolExecutor

import amas

logging.basicConfig(level=logging.INFO, stream=sys.stdout, format="%(asctime)s %(process)d %(message)s")
queue, receiver, slots, grace = sys.argv[1:]
worker = amas.Worker(queue, slots=int(slots), grace_seconds=int(grace), idle_seconds=0.5)


def post(path: str, body: dict) -> int:
    with urllib.request.urlopen(receiver + path, json.dumps(body).encode()) as response:
        return response.status


def effect(ctx: amas.Context, step: str, seconds: float = 0) -> str:
    """Returns a value that no other computation of this step returns."""
    call = {"task": ctx.task_id, "step": step, "attempt": ctx.attempt, "pid": os.getpid(), "value": uuid.uuid4().hex}
    post("/effect", call | {"key": ctx.idempotency_key})
    # The time in which a fault separates the effect from its checkpoint.
    time.sleep(seconds)
    return call["value"]


@worker.agent(f"{queue}_five")
def five_steps(ctx: amas.Context) -> list[str]:
    return [ctx.step("effect", effect, ctx, str(number), 0.1) for number in range(5)]


def fail_until_resumed(ctx: amas.Context) -> None:
    if ctx.parameters.get("fails") and post("/poll", {"task": ctx.task_id}) != 200:
        raise amas.NonRetryableError("waiting for a resume")


@worker.agent(f"{queue}_tasks")
async def in_tasks(ctx: amas.Context) -> list[str]:
    """The five effects of `five_steps`, in two branches whose order varies."""

    async def branch(steps: str) -> list[str]:
        values = []
        for step in steps:
            await asyncio.sleep(random.random() / 10)
            values.append(await ctx.astep("effect", asyncio.to_thread, effect, ctx, step, 0.1))
        return values

    first, second = await asyncio.gather(branch("01"), branch("23"))
    await ctx.astep("gate", asyncio.to_thread, fail_until_resumed, ctx)
    return first + second + await branch("4")


@worker.agent(f"{queue}_threads")
def in_threads(ctx: amas.Context) -> list[str]:
    def branch(steps: str) -> list[str]:
        time.sleep(random.random() / 10)
        return [ctx.step("effect", effect, ctx, step, 0.1) for step in steps]

    with ThreadPoolExecutor(2) as pool:
        first, second = pool.map(branch, ["01", "23"])
    ctx.step("gate", fail_until_resumed, ctx)
    return first + second + branch("4")


@worker.agent(f"{queue}_long")
def long_step(ctx: amas.Context) -> int:
    def wait() -> None:
        effect(ctx, "long")
        try:
            while post("/poll", {"task": ctx.task_id}) != 200:
                ctx.sleep(0.2)
        except amas.Interrupted:
            effect(ctx, "interrupted")
            raise

    ctx.step("first", effect, ctx, "first")
    ctx.step("long", wait)
    ctx.step("last", effect, ctx, "last")
    return ctx.attempt


def stream_reply(ctx: amas.Context, message: str) -> str:
    """The model call is in no checkpoint, so only `replay_model_calls` keeps it from being paid again."""
    body = {"model": "auto", "stream": True, "messages": [{"role": "user", "content": message}]}
    headers = {"Authorization": f"Bearer {ctx.api_key}", "Content-Type": "application/json"}
    call = urllib.request.Request(f"{ctx.base_url}/chat/completions", json.dumps(body).encode(), headers)
    text = ""
    with urllib.request.urlopen(call, timeout=10) as response:
        for line in response:
            if line.strip() == b"data: [DONE]":
                report = {"task": ctx.task_id, "step": message, "key": f"{ctx.task_id} {message}", "value": text}
                post("/effect", report | {"pid": os.getpid()})
                return text
            for choice in json.loads(line[5:])["choices"] if line.startswith(b"data:") else ():
                if token := choice["delta"].get("content"):
                    ctx.emit(token)
                    text += token
    raise amas.RetryLater("the response broke off", 0)


@worker.agent(f"{queue}_chat", replay_model_calls=True)
def chat(ctx: amas.Context) -> list[list[str]]:
    turns = []
    while message := ctx.receive("user"):
        turns.append([message, stream_reply(ctx, message)])
    return turns


@worker.agent(f"{queue}_delays")
def delays(ctx: amas.Context) -> list[float]:
    times = [ctx.step("now", time.time)]
    for seconds in ctx.parameters["seconds"]:
        ctx.delay(seconds)
        times.append(ctx.step("now", time.time))
    return times


@worker.agent(f"{queue}_fan_out")
async def fan_out(ctx: amas.Context) -> object:
    if ctx.parent_id:
        await ctx.astep("work", asyncio.to_thread, effect, ctx, f"child of {ctx.parent_id}", 0.1)
        return ctx.parameters["number"]

    async def start(number: int) -> str:
        await asyncio.sleep(number / 10)
        return await ctx.aspawn(ctx.agent, {"number": number})

    children = await asyncio.gather(*map(start, range(ctx.parameters["children"])))
    return {task.id: task.data for task in await ctx.ajoin(children)}


worker.run()

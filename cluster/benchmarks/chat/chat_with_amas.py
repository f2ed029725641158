"""The AMAS side. usage: chat_with_amas.py SUFFIX worker | chat_with_amas.py SUFFIX CLIENTS SECONDS"""

import logging
import sys
from collections.abc import Iterator
from typing import Any

import amas
from chat_workload import HISTORY_ITEMS, SLOTS, Message, choose_tool, find_order, load, reply_tokens

# The options of each worker, by the suffix of its figures.
WORKERS: dict[str, dict[str, Any]] = {
    "": {},
    "_run_ahead": {"run_ahead": True},
    "_run_ahead_version": {"run_ahead": True, "version": "1"},
}
OPTIONS: dict[str, Any] = WORKERS[sys.argv[1]]
AGENT: str = f"support{sys.argv[1]}"
CHOOSE, TOOL, REPLY = (amas.Checkpoint(name, read_only="run_ahead" in OPTIONS) for name in ("choose", "tool", "reply"))


def choose(ctx: amas.Context, messages: list[Message]) -> Message:
    return choose_tool(ctx.base_url, ctx.api_key, messages)


def reply(ctx: amas.Context, messages: list[Message]) -> str:
    text = ""
    for token in reply_tokens(ctx.base_url, ctx.api_key, messages):
        ctx.emit(token)
        text += token
    return text


def support(ctx: amas.Context) -> str:
    ctx.history.append({"role": "user", "content": ctx.message})
    messages = ctx.history.last(HISTORY_ITEMS + 1)
    choice = ctx.step(CHOOSE, choose, ctx, messages)
    text = ctx.step(REPLY, reply, ctx, [*messages, choice, ctx.step(TOOL, find_order, choice)])
    ctx.history.append({"role": "assistant", "content": text})
    return text


def turn(key: str, text: str) -> Iterator[str]:
    stream = client.stream(client.conversation(AGENT, key).send(text).id)
    yield from (item.value for item in stream)
    if stream.status != "completed":
        raise RuntimeError(f"a turn has the status {stream.status}")


if sys.argv[2] == "worker":
    logging.getLogger("amas").setLevel(logging.WARNING)
    worker = amas.Worker(AGENT, slots=SLOTS, **OPTIONS)
    worker.agent(AGENT, conversation=True)(support)
    worker.run()
else:
    with amas.Client() as client:
        load(turn)

"""The AMAS side. usage: chat_with_amas.py worker | chat_with_amas.py CLIENTS SECONDS"""

import logging
import sys
from collections.abc import Iterator

import amas
from chat_workload import HISTORY_ITEMS, SLOTS, Message, choose_tool, find_order, load, reply_tokens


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
    choice = ctx.step("choose", choose, ctx, messages)
    text = ctx.step("reply", reply, ctx, [*messages, choice, ctx.step("tool", find_order, choice)])
    ctx.history.append({"role": "assistant", "content": text})
    return text


def turn(key: str, text: str) -> Iterator[str]:
    stream = client.stream(client.conversation("support", key).send(text).id)
    yield from (item.value for item in stream)
    if stream.status != "completed":
        raise RuntimeError(f"a turn has the status {stream.status}")


if sys.argv[1] == "worker":
    logging.getLogger("amas").setLevel(logging.WARNING)
    worker = amas.Worker("support", slots=SLOTS)
    worker.agent(conversation=True)(support)
    worker.run()
else:
    with amas.Client() as client:
        load(turn)

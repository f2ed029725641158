"""Chats that take steering messages, and add every message to their customer's memory."""

import logging
import secrets
import sys
import time

import amas

PREFIX = sys.argv[1]
worker = amas.Worker(PREFIX)
LARGE_BYTES = 1_200_000


@worker.agent(f"{PREFIX}_memory", conversation=True)
def memory(ctx):
    ctx.state["count"] = ctx.state.get("count", 0) + 1
    ctx.history.append(ctx.message)
    return ctx.state["count"]


@worker.agent(f"{PREFIX}_chat", conversation=True, conversation_agents=[f"{PREFIX}_memory"])
def chat(ctx):
    ctx.step("think", time.sleep, 0.15)
    messages = [ctx.message, *ctx.new_messages()]
    for message in messages:
        ctx.conversation(f"{PREFIX}_memory", ctx.customer).ask(message)
    ctx.history.extend(messages)
    return messages


def large(marker):
    return marker + secrets.token_hex(LARGE_BYTES // 2)


@worker.agent(f"{PREFIX}_everything", conversation=True, record_days=1)
def everything(ctx):
    """Stores a marker in every place that a turn can write to."""
    markers = ctx.message_context
    ctx.step("small", lambda: markers["checkpoint"])
    ctx.step("large", large, markers["large_checkpoint"])
    ctx.step("file", lambda: ctx.create_file(b"a letter", name=markers["created_file"]))
    ctx.emit(markers["stream"])
    logging.getLogger("drill").warning(markers["log"])
    ctx.join([ctx.spawn(f"{PREFIX}_job", {"text": markers["child"]})])
    if ctx.message == "wait":
        ctx.approval("refund", details={"text": markers["approval"]})
    if ctx.message == "fail":
        raise amas.NonRetryableError(markers["error"])
    ctx.state["text"] = markers["state"]
    ctx.history.append(markers["history"])
    return markers["result"]


@worker.agent(f"{PREFIX}_job")
def job(ctx):
    return large(ctx.parameters["text"])


worker.run()

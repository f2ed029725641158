"""The agent of the benchmark. It reads the end of its history, and returns the number of its turns."""

import logging

import amas

logging.getLogger("amas").setLevel(logging.WARNING)
worker = amas.Worker("support")


def reply(history: list[dict[str, object]]) -> str:
    return f"This reply follows {len(history)} messages. " * 10


@worker.agent(conversation=True)
def support(ctx: amas.Context) -> int:
    photos = {"files": ctx.files} if ctx.files else {}
    ctx.history.append({"role": "user", "content": ctx.message, **photos})
    ctx.history.append({"role": "assistant", "content": ctx.step("reply", reply, ctx.history.last(40))})
    ctx.state["turns"] = ctx.state.get("turns", 0) + 1
    return int(ctx.state["turns"])


worker.run()

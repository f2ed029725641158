"""A chat that streams its replies and survives the death of its worker. See README.md.

It reads attached photos and documents. The message /transcript returns the conversation as a file.
"""

# mypy: disable-error-code="import-not-found"

from typing import Any

import amas
import openai

# With run_ahead, the agent does not wait for the commit of a checkpoint that has read_only=True.
worker = amas.Worker("chat", version="1", run_ahead=True)


def user_message(text: str, files: list[amas.File]) -> dict[str, Any]:
    if not files:
        return {"role": "user", "content": text}
    # The gateway replaces each URL with the file, whatever its type.
    parts = [{"type": "image_url", "image_url": {"url": file.url}} for file in files]
    return {"role": "user", "content": [{"type": "text", "text": text or "See the attached files."}, *parts]}


def transcript(ctx: amas.Context) -> amas.File:
    lines = []
    for message in ctx.history:
        content = message["content"]
        lines.append(f"{message['role']}: {content if isinstance(content, str) else content[0]['text']}\n")
    return ctx.create_file("".join(lines).encode(), name="transcript.txt")


def reply(ctx: amas.Context, history: list[dict[str, Any]]) -> str:
    messages = [{"role": "system", "content": ctx.prompt}, *history]
    text = ""
    with openai.OpenAI(base_url=ctx.base_url, api_key=ctx.api_key) as model:
        for chunk in model.chat.completions.create(model=ctx.model, messages=messages, stream=True):
            if chunk.choices and (token := chunk.choices[0].delta.content):
                ctx.emit(token)
                text += token
    return text


@worker.agent(conversation=True, prompt="You are a helpful assistant.")
def chat(ctx: amas.Context) -> str | amas.File:
    if ctx.message == "/transcript":
        return ctx.step("transcript", transcript, ctx)
    ctx.history.append(user_message(ctx.message, list(ctx.files)))
    text = ctx.step(amas.Checkpoint("reply", read_only=True), reply, ctx, ctx.history.last(41))
    ctx.history.append({"role": "assistant", "content": text})
    return text


if __name__ == "__main__":
    worker.run()

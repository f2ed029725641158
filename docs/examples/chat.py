"""A chat that streams its replies and survives the death of its worker. Needs: pip install openai

Run it, submit a task of the type `chat`, and write to it in the dashboard, or with:
    amas task send TASK_ID user Hello
"""

# mypy: disable-error-code="import-not-found"

from datetime import timedelta

import amas
import openai

worker = amas.Worker("chat", version="1")


def reply(ctx: amas.Context, history: list[dict[str, str]]) -> str:
    text = ""
    with openai.OpenAI(base_url=ctx.base_url, api_key=ctx.api_key) as model:
        for chunk in model.chat.completions.create(model=ctx.model, messages=history, stream=True):
            if chunk.choices and (token := chunk.choices[0].delta.content):
                ctx.emit(token)
                text += token
    ctx.emit("\n")
    return text


@worker.agent(prompt="You are a helpful assistant.")
def chat(ctx: amas.Context) -> list[dict[str, str]]:
    history = [{"role": "system", "content": ctx.prompt}]
    while (message := ctx.receive("user", timeout=timedelta(days=7))) not in (None, "bye"):
        history.append({"role": "user", "content": message})
        history.append({"role": "assistant", "content": ctx.step("reply", reply, ctx, history)})
    return history[1:]


if __name__ == "__main__":
    worker.run()

"""A chat that streams its replies and survives the death of its worker. Needs: pip install openai

Run it, and write to it with:
    amas chat chat
"""

# mypy: disable-error-code="import-not-found"

import amas
import openai

worker = amas.Worker("chat", version="1")


def reply(ctx: amas.Context, history: list[dict[str, str]]) -> str:
    messages = [{"role": "system", "content": ctx.prompt}, *history]
    text = ""
    with openai.OpenAI(base_url=ctx.base_url, api_key=ctx.api_key) as model:
        for chunk in model.chat.completions.create(model=ctx.model, messages=messages, stream=True):
            if chunk.choices and (token := chunk.choices[0].delta.content):
                ctx.emit(token)
                text += token
    return text


@worker.agent(conversation=True, prompt="You are a helpful assistant.")
def chat(ctx: amas.Context) -> str:
    ctx.history.append({"role": "user", "content": ctx.message})
    text = ctx.step("reply", reply, ctx, ctx.history.last(41))
    ctx.history.append({"role": "assistant", "content": text})
    return text


if __name__ == "__main__":
    worker.run()

"""Takes the place of the example's agent. It shows a message's files to a model, and returns the reply as a PDF."""

import amas
import openai
from harness.files import pdf, photo

worker = amas.Worker("chat", lease_seconds=3)


def look(ctx):
    parts = [{"type": "image_url", "image_url": {"url": file.url}} for file in ctx.files]
    messages = [{"role": "user", "content": [{"type": "text", "text": ctx.message}, *parts]}]
    with openai.OpenAI(base_url=ctx.base_url, api_key=ctx.api_key) as model:
        return model.chat.completions.create(model="mock", messages=messages).choices[0].message.content


@worker.agent(conversation=True)
def chat(ctx):
    sketch = ctx.step("sketch", lambda: ctx.create_file(photo(30_000), name="sketch.png"))
    text = ctx.step("look", look, ctx)
    ctx.emit(text)
    return [sketch, ctx.step("letter", lambda: ctx.create_file(pdf(text), name="claim.pdf"))]


worker.run()

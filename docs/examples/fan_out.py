"""Summarises each document in a child task, and joins the results. Needs: pip install openai

amas.Client().run("digest", {"documents": ["First text", "Second text"]}, budget_usd=1).data
"""

# mypy: disable-error-code="import-not-found"

import amas
import openai

worker = amas.Worker("documents", version="1")


@worker.agent(prompt="Summarise the text in one sentence.", replay_model_calls=True)
def summarise(ctx: amas.Context) -> str:
    if not ctx.parameters["text"].strip():
        raise amas.NonRetryableError("the document is empty")
    messages = [{"role": "system", "content": ctx.prompt}, {"role": "user", "content": ctx.parameters["text"]}]
    with openai.OpenAI(base_url=ctx.base_url, api_key=ctx.api_key) as model:
        response = model.chat.completions.create(model=ctx.model, messages=messages, max_tokens=200)
    return str(response.choices[0].message.content)


@worker.agent
def digest(ctx: amas.Context) -> list[str]:
    children = [ctx.spawn("summarise", {"text": text}) for text in ctx.parameters["documents"]]
    return [task.data if task.status == "completed" else f"({task.error})" for task in ctx.join(children)]


if __name__ == "__main__":
    worker.run()

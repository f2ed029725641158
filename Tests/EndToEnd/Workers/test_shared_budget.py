"""Children on all nodes and workers spend one budget."""

import openai
import pytest
from support import TIMEOUT, provider_calls

CHILDREN = 12
MICRO = 1_000_000


def family(ctx):
    if "code" in ctx.parameters:
        model = openai.OpenAI(base_url=ctx.base_url, api_key=ctx.api_key, max_retries=0)
        model.chat.completions.create(model=ctx.model, messages=[{"role": "user", "content": "Hi"}], max_tokens=200)
        return None
    kind = ctx.parameters["kind"] or ctx.agent
    children = [ctx.spawn(kind, {"code": f"eval(input({number}))\n"}) for number in range(ctx.parameters["count"])]
    return sum(round(child["cost_usd"] * MICRO) for child in ctx.join(children))


@pytest.mark.parametrize("kind", ["", "code_analysis"])
def test_parallel_children_stay_within_the_budget_of_their_parent(cluster, client, serve, kind):
    cluster.simulate("groq", tokens=200, latency_ms=100)
    agent = serve(family)
    cluster.api("PATCH", f"/agents/{agent}", {"child_task_types": ["code_analysis"]})
    one = client.run(agent, {"kind": kind, "count": 1}, timeout=TIMEOUT).data
    calls = provider_calls(cluster)
    task = client.run(agent, {"kind": kind, "count": CHILDREN}, budget_usd=6 * one / MICRO, timeout=TIMEOUT)
    assert 0 < task.data <= 6 * one
    assert task["execution_metadata"]["children_cost_usd"] == pytest.approx(task.data / MICRO)
    assert task.data / (provider_calls(cluster) - calls) == pytest.approx(one / calls, rel=0.25)

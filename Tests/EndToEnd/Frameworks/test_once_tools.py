"""A tool in `once_tools` never starts twice, and the model never gets its unknown outcome."""

import amas
import pytest
from scripted import orders, script
from support_agents import SUPPORTS


@pytest.mark.parametrize("happened", [True, False])
@pytest.mark.parametrize("is_nested", [False, True])
@pytest.mark.parametrize("framework", SUPPORTS)
def test_a_user_settles_a_tool_whose_worker_has_died(start, framework, is_nested, happened):
    calls = []

    def effect(order):
        calls.append(order)
        if calls == ["A"]:
            lease = amas.current()._lease
            lease.transport.cluster.expire(lease.job["lease"])
        return f"<{order}>"

    async def function(ctx):
        prompt = script(orders("look", "A"), orders("look", "B"))
        return await SUPPORTS[framework](effect).run(script([("delegate", {"input": prompt})]) if is_nested else prompt)

    run = start(function, interrupt=False, once_tools=["look"])
    assert (run.status, calls) == ("failed", ["A"])
    name = run._task.unknown_checkpoint
    assert run._task.checkpoints[name]["error"]["arguments"] == {"order": "A"}
    run.settle(name, happened=happened, value="<settled>")
    assert (run.result(), calls) == (("<B> <settled>", ["A", "B"]) if happened else ("<A> <B>", ["A", "A", "B"]))


def test_a_misspelt_tool_is_reported(start, effects, caplog):
    async def function(ctx):
        return await SUPPORTS["pydantic"](effects.record, tools=("send",)).run(script(orders("send", "A")))

    start(function, once_tools=["sned"]).result()
    assert "the tool 'send' can run twice, because once_tools has 'sned'" in caplog.text

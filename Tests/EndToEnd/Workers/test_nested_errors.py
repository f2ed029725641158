"""An attempt that replays the error of an outer checkpoint forgets the same errors as the one that stored it."""

import contextlib

import pytest
from amas.testing import Environment


@pytest.mark.parametrize("interrupt", [False, True])
@pytest.mark.parametrize("depth", [1, 3])
def test_a_transient_error_inside_a_checkpoint_costs_one_attempt(depth, interrupt):
    calls = []

    def decline():
        calls.append("decline")
        raise ValueError("declined")

    def fetch():
        calls.append("fetch")
        if calls.count("fetch") == 1:
            raise ConnectionError("outage")
        return "fetched"

    def agent(ctx):
        def enclose(remaining):
            if remaining:
                return ctx.step("outer", enclose, remaining - 1)
            with contextlib.suppress(ValueError):
                ctx.step("decline", decline)
            ctx.step("fallback", calls.append, "fallback")
            return ctx.step("fetch", fetch)

        return enclose(depth)

    with Environment(interrupt=interrupt) as env:
        env.add(agent, "agent")
        assert env.submit("agent", max_attempts=2).result() == "fetched"
    assert calls == ["decline", "fallback", "fetch", "fetch"]

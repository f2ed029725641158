"""Which errors an attempt forgets when an outer checkpoint fails, or when it replays that failure."""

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


@pytest.mark.parametrize("interrupt", [False, True])
@pytest.mark.parametrize("depth", [1, 3])
def test_an_error_stays_once_a_checkpoint_inside_its_fallback_has_a_value(depth, interrupt):
    calls = []

    def fail_once(name):
        calls.append(name)
        if calls.count(name) == 1:
            raise ConnectionError("outage")
        return name

    def agent(ctx):
        def fall_back(remaining):
            if remaining:
                return ctx.step("fallback", fall_back, remaining - 1)
            ctx.step("transfer", calls.append, "transfer")
            return ctx.step("receipt", fail_once, "receipt")

        with contextlib.suppress(ConnectionError):
            return ctx.step("card", fail_once, "card")
        return fall_back(depth)

    with Environment(interrupt=interrupt) as env:
        env.add(agent, "agent")
        assert env.submit("agent", max_attempts=2).result() == "receipt"
    assert calls == ["card", "transfer", "receipt", "receipt"]

"""Approval waits, cancelled children, deadlines that cancel, and dropped messages in `amas.testing`."""

import asyncio
from concurrent.futures import ThreadPoolExecutor

import amas
import pytest
from amas.testing import Environment

DAY = 86_400


@pytest.mark.parametrize("interrupt", [False, True])
def test_each_thread_gets_the_decision_on_its_own_request(interrupt):
    def agent(ctx):
        def refund(cents):
            try:
                return ctx.approval("refund", details={"cents": cents}, timeout=DAY).approved_by
            except amas.Rejected as rejection:
                return "timeout" if rejection.timed_out else rejection.reason

        with ThreadPoolExecutor(3) as pool:
            return list(pool.map(refund, [1, 2, 3]))

    with Environment(agent, interrupt=interrupt, version="v1") as environment:
        run = environment.submit("agent")
        assert run.status == "waiting_approval"
        requests = {request.details["cents"]: request for request in run.approvals}
        with pytest.raises(AssertionError, match="must select one"):
            run.approve("refund")
        run.approve(requests[3], user="olga")
        run.reject(requests[1], reason="no")
        assert run.result() == ["no", "timeout", "olga"]


def test_an_approval_does_not_apply_to_other_details():
    details = {"cents": 1}

    def agent(ctx):
        ctx.approval("pay", details=details)

    with Environment(agent) as environment:
        run = environment.submit("agent")
        details["cents"] = 1_000
        run.approve()
        assert run.approval.details == {"cents": 1_000}


def test_both_kinds_of_request_can_be_open():
    async def agent(ctx):
        async def whole():
            await ctx.areceive("go")
            return ctx.request_approval("whole")

        return [approval.reason for approval in await asyncio.gather(ctx.aapproval("branch"), whole())]

    with Environment(agent) as environment:
        run = environment.submit("agent")
        run.send("go", None)
        run.approve("branch", reason="one")
        run.approve("whole", reason="two")
        assert run.result() == ["one", "two"]


def test_a_deadline_lets_an_agent_cancel_its_detached_child():
    async def agent(ctx):
        if ctx.parent_id:
            return await ctx.areceive("never")
        await ctx.aapproval("start")
        child = await ctx.aspawn("agent", detached=True)
        try:
            return await ctx.ajoin([child])
        except amas.Cancelled:
            await ctx.acancel(child)
            raise

    with Environment(interrupt=True, approve_all=True) as environment:
        environment.add(agent, cancel_grace_seconds=60)
        run = environment.submit("agent", deadline_seconds=DAY, on_deadline="cancel")
        environment.advance(DAY)
        assert [run.status, run.children[0].status] == ["cancelled", "cancelled"]


def test_a_dropped_message_returns_the_later_ones():
    def agent(ctx):
        texts = [ctx.receive("number"), ctx.receive("number")]
        return [ctx.step("parse", int, text) for text in texts]

    with Environment(agent, version="v1") as environment:
        run = environment.submit("agent")
        run.send("number", "bad")
        run.send("number", "1")
        run.resume(drop_messages=[run.messages.index(("number", "bad"))])
        run.send("number", "2")
        assert run.result() == [1, 2]


@pytest.mark.parametrize("interrupt", [False, True])
def test_the_next_message_does_not_get_the_idempotency_keys_of_a_dropped_one(interrupt):
    keys = {}

    def agent(ctx):
        def effect(name, text):
            keys[name, text] = ctx.idempotency_key
            return int(text) if name == "charge" else None

        while text := ctx.receive("number"):
            ctx.step("reserve", effect, "reserve", text)
            ctx.step("charge", effect, "charge", text)

    with Environment(agent, version="v1", interrupt=interrupt) as environment:
        run = environment.submit("agent")
        run.send("number", "1")
        run.send("number", "bad")
        run.resume(drop_messages=[1])
        for text in "2", "3", "":
            run.send("number", text)
        run.result()
    assert len(set(keys.values())) == 8


@pytest.mark.parametrize("interrupt", [False, True])
@pytest.mark.parametrize("is_captured", [False, True])
@pytest.mark.parametrize("later", [[], ["b", "c"]])
def test_after_a_drop_each_message_has_one_idempotency_key_of_its_own(interrupt, is_captured, later):
    keys = set()

    def charge(order):
        keys.add((order["id"], amas.current().idempotency_key))

    def agent(ctx):
        seen = []
        while order := ctx.receive("order"):
            if is_captured:
                ctx.step("charge", lambda: charge(order))
            else:
                ctx.step("charge", charge, order)
            seen.append(order["id"])
            if seen == ["bad", *later]:
                raise amas.NonRetryableError("no")
        return seen

    with Environment(agent, version="v1", interrupt=interrupt) as environment:
        run = environment.submit("agent")
        for name in "bad", *later:
            run.send("order", {"id": name})
        run.resume(drop_messages=[0])
        for order in {"id": "d"}, {"id": "e"}, None:
            run.send("order", order)
        assert run.result() == [*later, "d", "e"]
    assert len(keys) == len({key for _, key in keys}) == 3 + len(later)


def test_code_that_skips_an_open_approval_diverges():
    paid = []

    def agent(ctx):
        if ctx.attempt == 1:
            ctx.approval("pay")
        ctx.step("pay", paid.append, 1)

    with Environment(agent, version="v1") as environment:
        run = environment.submit("agent")
        run.reject()
        assert paid == [] and "diverged" in run.error

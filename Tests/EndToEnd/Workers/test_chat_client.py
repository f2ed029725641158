"""The Python clients' calls for customers, steering and repair, against real nodes."""

import asyncio
from unittest import mock

import amas
import pytest
from amas.testing import Environment
from harness import unique
from support import TIMEOUT, awaited_approval


def test_a_label_with_reserved_characters_lists_and_erases_all_that_has_it(client, serve):
    customer, other = (unique(prefix) for prefix in ("a/b c+d?e#f%ü&", "a/b c d?e#f%ü&"))
    plain = serve(lambda ctx: ctx.customer)
    chat = client.conversation(serve(lambda ctx: ctx.customer, {"conversation": True}), "key", customer=customer)
    task = client.run(plain, files=[("a.txt", b"task")], customer=customer, timeout=TIMEOUT)
    kept = client.run(plain, files=[("a.txt", b"kept")], customer=other, timeout=TIMEOUT)
    assert task.data == chat.ask("hello", files=[("b.txt", b"turn")], timeout=TIMEOUT) == customer
    [turn] = chat.turns()
    assert {each.id for each in client.tasks(customer=customer)} == {task.id, turn["task_id"]}
    files = [*task.files, *turn["files"], client.create_file(b"loose", name="c.txt", customer=customer)]
    upload = client.upload(b"upload", name="d.txt", customer=customer)
    chat.token()

    erasure = client.erase_customer(customer, timeout=TIMEOUT)
    assert [erasure[name] for name in ("status", "conversations", "tokens")] == ["finished", 1, 1]
    assert (client.tasks(customer=customer), chat.get()) == ([], None)
    for file in files:
        with pytest.raises(amas.APIError, match="404"):
            client.download(file)
    with pytest.raises(amas.APIError, match="upload"):
        client.submit(plain, files=[upload])
    assert client.download(kept.files[0]) == b"kept"


def test_a_slow_erasure_raises_at_its_timeout_and_continues(client, serve):
    customer = unique("customer_")
    task = client.run(serve(lambda ctx: None), customer=customer, timeout=TIMEOUT)
    dependent = client.submit(serve(lambda ctx: ctx.receive("go")), depends_on=[task.id])
    with (
        mock.patch.object(client._transport, "call", wraps=client._transport.call) as call,
        pytest.raises(TimeoutError, match="still running"),
    ):
        client.erase_customer(customer, timeout=0)
    # Without `Prefer`, the node would hold the request beyond the timeout.
    assert [(each.args[0], each.args[3]) for each in call.call_args_list] == [("DELETE", {"Prefer": "wait=0"})]
    client.send(dependent.id, "go", True)
    assert client.erase_customer(customer, timeout=TIMEOUT)["status"] == "finished"


def test_the_async_client_steers_repairs_and_erases(cluster, serve):
    def agent(ctx):
        if ctx.message == "wait":
            ctx.approval("go")
            while not (taken := ctx.new_messages()):
                ctx.delay(0.1)
            return taken
        if ctx.state.get("is_broken"):
            raise amas.NonRetryableError("the state is broken")
        return [ctx.message, ctx.message_context]

    async def main(name, customer):
        async with amas.AsyncClient(cluster.url, cluster.key) as client:
            chat = client.conversation(name, "key", customer=customer)
            taker = await chat.send("wait")
            await asyncio.to_thread(awaited_approval, cluster, taker.id)
            await client.approve(taker.id)
            assert await chat.ask("more", if_busy="steer", timeout=TIMEOUT) == ["more"]
            broken = await chat.set((await chat.get())["revision"], state={"is_broken": True})
            assert broken["state"] == {"is_broken": True}
            with pytest.raises(amas.TaskFailed, match="broken"):
                await chat.ask("again", context={"page": 1}, timeout=TIMEOUT)
            await chat.set((await chat.get())["revision"], state={})
            assert (await client.wait((await chat.retry()).id, timeout=TIMEOUT)).data == ["again", {"page": 1}]
            assert (await client.erase_customer(customer, timeout=TIMEOUT))["conversations"] == 1

    asyncio.run(main(serve(agent, {"conversation": True}), unique("customer_")))


@pytest.mark.parametrize("steer", [False, True])
def test_a_token_steers_only_with_that_right(cluster, client, serve, steer):
    name = serve(lambda ctx: ctx.customer, {"conversation": True})
    token = client.conversation(name, "key").token(steer=steer, customer=(customer := unique("customer_")))
    with amas.Client(cluster.url, token) as visitor:
        chat = visitor.conversation(name, "key")
        if steer:
            assert client.wait(chat.send("hello", if_busy="steer").id, timeout=TIMEOUT).data == customer
        else:
            with pytest.raises(amas.AccessDenied):
                chat.send("hello", if_busy="steer")


def test_an_export_replays_without_the_other_conversation(client, serve):
    seen = []

    def memory(ctx):
        ctx.state["last"] = ctx.message
        return ctx.message.upper()

    def agent(ctx):
        other = ctx.conversation(memory_id, "notes")
        other.send("one")
        seen.append([other.ask("two"), other.state(), ctx.new_messages(), ctx.customer, ctx.message_context])
        ctx.receive("go", timeout=0)
        raise amas.NonRetryableError("the turn fails")

    memory_id = serve(memory, {"conversation": True})
    name = serve(agent, {"conversation": True, "conversation_agents": [memory_id]})
    turn = client.conversation(name, "key", customer=(customer := unique("customer_"))).send("go", context="page")
    assert client.wait(turn.id, timeout=TIMEOUT).error == "the turn fails"
    seen.clear()
    with Environment() as environment:
        environment.add(agent, name, conversation=True)
        with pytest.raises(AssertionError, match="the turn fails"):
            environment.replay(client.export(turn.id))
    assert seen == [["TWO", {"last": "two"}, [], customer, "page"]]

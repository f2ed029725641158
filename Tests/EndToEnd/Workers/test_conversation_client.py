"""The package's conversations against real nodes."""

import asyncio
import contextlib
import datetime
import threading

import amas
import pytest
from harness import eventually, unique
from support import TIMEOUT, await_agent, awaited_approval


@pytest.fixture
def serve_chat(cluster):
    with contextlib.ExitStack() as stack:

        def start(function, name=None, version=None):
            name = name or unique("chat_")
            worker = amas.Worker(name, version=version, url=cluster.url, token=cluster.key, grace_seconds=0)
            worker.agent(name, conversation=True)(function)
            threading.Thread(target=worker.run, daemon=True).start()
            stack.callback(worker.stop)
            await_agent(cluster, name)
            return name

        yield start


def test_each_key_is_a_conversation_until_it_is_deleted(cluster, serve_chat):
    async def agent(ctx):
        ctx.history.append(ctx.message)
        ctx.state["turns"] = ctx.turn
        return [ctx.conversation_key, await ctx.history.alast(5)]

    async def talk(chat):
        assert (await chat.state(), await chat.history()) == ({}, [])
        await chat.send(None)
        assert await chat.ask({"a": 1}, timeout=TIMEOUT) == [chat.key, [None, {"a": 1}]]
        assert (await chat.state(), await chat.history(last=1)) == ({"turns": 2}, [{"a": 1}])
        await chat.delete()
        await chat.delete()
        assert await chat.ask("new", timeout=TIMEOUT) == [chat.key, ["new"]]

    async def main(name):
        async with amas.AsyncClient(cluster.url, cluster.key) as client:
            keys = ["a/b", "a%2Fb", "a b+c?d#", "ü" * 128]
            await asyncio.gather(*(talk(client.conversation(name, key)) for key in keys))

    asyncio.run(main(serve_chat(agent)))


def test_values_return_exactly_and_a_long_history_in_pages(client, serve_chat):
    value = {"z": 1.0, "a": 2**70, "nul": "\0", "day": datetime.date(2020, 1, 2), "url": "https://a:secret99@b.example"}
    items = [*range(1100), "word " * 40_000]

    def agent(ctx):
        if ctx.message == "write":
            ctx.state.update(value)
            ctx.history.extend([value, *items])
        elif ctx.message == "summarise":
            ctx.history.replace(["summary", ctx.history[-2]])
            ctx.state.clear()
        else:
            assert repr(ctx.state) == repr(ctx.history[0]) == repr(value)
            assert ctx.history[1:] == items

    chat = client.conversation(serve_chat(agent), "key")
    for message in "write", "read":
        chat.ask(message, max_attempts=1, timeout=TIMEOUT)
    assert chat.history()[1:] == chat.history(last=5000)[1:] == items
    assert (chat.history(last=600), chat.history(last=0)) == (items[-600:], [])
    chat.ask("summarise", timeout=TIMEOUT)
    assert (chat.state(), chat.history()) == ({}, ["summary", 1099])


def test_the_next_turn_learns_of_failed_and_interrupted_ones(client, serve_chat):
    is_waiting = threading.Event()

    def agent(ctx):
        ctx.history.append(ctx.step("outer", lambda: ctx.step("inner", str.upper, ctx.message)))
        if ctx.message == "wait":
            is_waiting.set()
            ctx.receive("never")
        if ctx.message == "fail":
            raise amas.NonRetryableError("no")
        return [[turn.status, turn.message, list(turn.checkpoints.items())] for turn in ctx.unfinished_turns]

    chat = client.conversation(serve_chat(agent), "key")
    with pytest.raises(amas.TaskFailed):
        chat.ask("fail", timeout=TIMEOUT)
    chat.send("wait")
    assert is_waiting.wait(TIMEOUT)
    with pytest.raises(amas.APIError, match="409"):
        chat.send("refused", if_busy="reject")
    assert chat.ask("a", if_busy="interrupt", timeout=TIMEOUT) == [
        ["failed", "fail", [["outer/inner", "FAIL"], ["outer", "FAIL"]]],
        ["cancelled", "wait", [["outer/inner", "WAIT"], ["outer", "WAIT"]]],
    ]
    assert (chat.ask("b", timeout=TIMEOUT), chat.history()) == ([], ["A", "B"])


def test_a_waiting_turn_moves_to_another_version(cluster, client, serve_chat):
    def agent(ctx):
        ctx.history.append(ctx.step("earlier", len, ctx.history.last(5)))
        if ctx.message == "wait":
            ctx.request_approval("go")
        ctx.state["versions"] = [*ctx.state.get("versions", []), ctx.version]

    chat = client.conversation(serve_chat(agent, version="1"), "key")
    chat.ask("first", timeout=TIMEOUT)
    task = chat.send("wait")
    awaited_approval(cluster, task.id)
    serve_chat(agent, chat.agent, version="2")
    eventually(lambda: client.move(task.id, "2"), "the move", ignoring=(amas.APIError,))
    client.approve(task.id)
    client.wait(task.id, timeout=TIMEOUT)
    assert (chat.state(), chat.history()) == ({"versions": ["1", "2"]}, [0, 1])


def test_an_unfinished_turn_keeps_its_notes_before_other_values(client, serve_chat):
    async def agent(ctx):
        if ctx.turn > 1:
            return [ctx.history[0]["calls"], ctx.unfinished_turns[0].omitted_checkpoints]
        await asyncio.gather(*(ctx.astep(f"filler{number}", int) for number in range(256)))
        note = {"run": "a", "number": 0, "place": {}, "message": "Pay.", "call": {"id": "1", "checkpoint": "c", **call}}
        await asyncio.to_thread(ctx._steps.store._attach, "memory a", note)
        raise amas.NonRetryableError("the shop is down")

    call = {"tool": "pay", "arguments": "{}", "output": "paid"}
    chat = client.conversation(serve_chat(agent), "key")
    chat.send("")
    assert chat.ask("", timeout=TIMEOUT) == [[call], 1]

"""Code outside a checkpoint that emits its data would lose it in a replay, so it fails or causes a warning."""

import asyncio
import contextlib
import io
import logging
import queue
import threading
from multiprocessing.pool import ThreadPool
from types import SimpleNamespace
from unittest.mock import Mock, patch

import amas
import anyio
import pytest
from amas.testing import Environment
from support import TIMEOUT, suppress_interruption


async def relay_in_a_task(ctx):
    tokens = asyncio.Queue()

    async def relay():
        ctx.emit(await tokens.get())

    task = asyncio.create_task(relay())
    await ctx.astep("reply", tokens.put, "text")
    await task


async def relay_in_the_parent(ctx):
    tokens = asyncio.Queue[dict]()
    reply = asyncio.create_task(ctx.astep("reply", tokens.put, {"delta": "text"}))
    ctx.emit((await asyncio.wait_for(tokens.get(), TIMEOUT))["delta"])
    await reply


async def relay_from_a_thread(ctx):
    tokens = asyncio.Queue()
    loop = asyncio.get_running_loop()

    def reply():
        loop.call_soon_threadsafe(tokens.put_nowait, "text")

    await asyncio.to_thread(ctx.step, "reply", reply)
    ctx.emit(await tokens.get())


async def relay_in_a_thread(ctx):
    tokens = queue.Queue()
    thread = threading.Thread(target=lambda: suppress_interruption(ctx.emit, tokens.get()))
    thread.start()
    ctx.step("reply", tokens.put, "text")
    thread.join()


async def relay_through_a_job(ctx):
    tokens = queue.Queue()
    ctx.step("reply", lambda: tokens.put_nowait(SimpleNamespace(text="text")))
    token = await asyncio.to_thread(tokens.get)
    ctx.step("between", int)
    ctx.emit(token.text)


def relay_through_anyio(buffer_size, send_delay, receive_delay):
    async def agent(ctx):
        send, receive = anyio.create_memory_object_stream[str](buffer_size)

        async def reply():
            await anyio.sleep(send_delay)
            await send.send("text")

        async def relay():
            await anyio.sleep(receive_delay)
            async for token in receive:
                ctx.emit(token)

        with receive:
            async with anyio.create_task_group() as group:
                group.start_soon(relay)
                with send:
                    await ctx.astep("reply", reply)

    return agent


RELAYS = [relay_in_a_task, relay_in_the_parent, relay_from_a_thread, relay_in_a_thread, relay_through_a_job]
RELAYS += [relay_through_anyio(size, *delays) for size in (0, 1) for delays in ((0, 0.05), (0.05, 0))]


@pytest.mark.parametrize("relay", RELAYS)
def test_relaying_the_queue_of_a_checkpoint_fails_on_the_first_run(relay):
    with Environment() as env:
        env.add(relay, "agent")
        run = env.submit("agent")
        assert "code outside checkpoint 'reply' emits" in run.error
        assert run.emitted == []


def test_a_checkpoint_whose_relay_has_failed_is_not_stored():
    async def agent(ctx):
        tokens = asyncio.Queue()

        async def relay():
            ctx.emit(await tokens.get())

        async def reply():
            await tokens.put("text")
            await asyncio.sleep(0.05)

        await asyncio.gather(relay(), ctx.astep("reply", reply))

    with Environment(agent, interrupt=True) as env:
        run = env.submit("agent")
        assert ("code outside checkpoint 'reply' emits" in run.error, run.checkpoints) == (True, {})


def test_a_relay_inside_its_checkpoint_survives_every_interruption():
    async def reply(ctx):
        tokens = asyncio.Queue()
        task = asyncio.create_task(tokens.put("text"))
        ctx.emit(await tokens.get())
        await task

    async def agent(ctx):
        for _ in range(2):
            await ctx.astep("reply", reply, ctx)

    with Environment(agent, interrupt=True) as env:
        run = env.submit("agent")
        assert (run.result(), run.emitted) == (None, ["text", "text"])


def test_a_pool_that_a_checkpoint_has_used_is_no_relay():
    def agent(ctx):
        connections = queue.LifoQueue()
        keys = queue.Queue()
        keys.put("key")

        def request():
            key = keys.get()
            ctx.emit(key)
            keys.put(key)
            connections.put(io.BytesIO())

        for _ in range(2):
            ctx.step("request", request)
        connections.get()
        ctx.emit(keys.get())

    with Environment(agent) as env:
        run = env.submit("agent")
        assert (run.result(), run.emitted) == (None, ["key"] * 3)


def test_a_thread_that_shows_progress_causes_only_a_warning(caplog):
    def agent(ctx):
        has_started = threading.Event()
        has_ticked = threading.Event()
        has_finished = threading.Event()

        def tick():
            has_started.wait()
            ctx.emit(".")
            has_ticked.set()
            has_finished.wait()

        threading.Thread(target=tick).start()
        ctx.step("reply", lambda: (has_started.set(), has_ticked.wait()))
        has_finished.set()

    with Environment(agent) as env:
        run = env.submit("agent")
        assert (run.result(), run.emitted) == (None, ["."])
    assert "has emitted outside checkpoint 'reply'" in caplog.text


def test_a_parent_may_emit_while_its_child_reads_a_checkpoints_stream():
    async def agent(ctx):
        send, receive = anyio.create_memory_object_stream[str](1)

        async def count():
            return len(await receive.receive())

        with send, receive:
            await ctx.astep("reply", send.send, "text")
            await asyncio.create_task(count())
        ctx.emit("done")

    with Environment(agent) as env:
        run = env.submit("agent")
        assert (run.result(), run.emitted) == (None, ["done"])


def test_a_sibling_that_polls_a_variable_causes_a_warning(caplog):
    async def agent(ctx):
        tokens = []

        async def reply():
            tokens.append("text")
            while tokens:
                await asyncio.sleep(0.001)

        async def relay():
            while not tokens:
                await asyncio.sleep(0.001)
            ctx.emit(tokens.pop())

        async def produce():
            await ctx.astep("reply", reply)

        await asyncio.gather(produce(), relay())

    with Environment(agent) as env:
        assert env.submit("agent").emitted == ["text"]
    assert "has emitted outside checkpoint 'reply'" in caplog.text


@pytest.mark.parametrize("is_outer", [False, True])
def test_items_that_a_checkpoint_leaves_in_an_outer_queue_cause_a_warning(caplog, is_outer):
    queues = []

    def fill():
        if not is_outer:
            queues.append(queue.Queue())
        queues[-1].put("text")

    def agent(ctx):
        queues.append(queue.Queue())
        ctx.step("fill", fill)

    with Environment(agent) as env:
        assert env.submit("agent").error is None
    assert ("has left items in a queue" in caplog.text) == is_outer


def test_parallel_checkpoints_may_borrow_equal_items():
    async def agent(ctx):
        pool = asyncio.Queue()
        for _ in range(2):
            pool.put_nowait(True)

        async def use(number):
            token = await pool.get()
            await asyncio.sleep(0.01)
            ctx.emit(number)
            pool.put_nowait(token)

        await asyncio.gather(*(ctx.astep("use", use, number) for number in range(4)))

    with Environment(agent) as env:
        run = env.submit("agent")
        assert (run.result(), sorted(run.emitted)) == (None, [0, 1, 2, 3])


def test_an_emitter_works_in_a_task_from_outside_its_checkpoint():
    async def agent(ctx):
        callbacks = asyncio.Queue()

        async def session():
            while True:
                (await callbacks.get())("progress")
                callbacks.task_done()

        async def call():
            await callbacks.put(ctx.emitter())
            await callbacks.join()

        task = asyncio.create_task(session())
        await ctx.astep("call", call)
        task.cancel()

    with Environment(agent, interrupt=True) as env:
        run = env.submit("agent")
        assert (run.result(), run.emitted) == (None, ["progress"])


def warnings_of(caplog):
    return [record.getMessage() for record in caplog.records if record.name == "amas.replay"]


async def relay_through_a_child(ctx):
    tokens = asyncio.Queue()

    async def collect():
        return [await tokens.get()]

    collector = asyncio.create_task(collect())
    await ctx.astep("reply", tokens.put, "text")
    ctx.emit((await collector)[0])


async def relay_through_a_second_queue(ctx):
    tokens = asyncio.Queue()
    forwarded = asyncio.Queue()

    async def forward():
        await forwarded.put(await tokens.get())

    task = asyncio.create_task(forward())
    await ctx.astep("reply", tokens.put, "text")
    await task
    ctx.emit(await forwarded.get())


async def relay_through_a_list(ctx):
    tokens = []
    ctx.step("reply", lambda: tokens.append("text"))
    ctx.emit(tokens[0])


async def relay_through_a_nested_list(ctx):
    state = {"tokens": []}
    ctx.step("reply", lambda: state["tokens"].append("text"))
    ctx.emit(state["tokens"][0])


class Chat:
    def __init__(self):
        self.history = []

    def reply(self):
        self.history.append("text")


async def relay_through_an_attribute(ctx):
    chat = Chat()
    ctx.step("reply", chat.reply)
    ctx.emit(chat.history[0])


async def relay_from_a_failed_checkpoint(ctx):
    tokens = []

    def reply(collected):
        collected.append("text")
        raise ValueError

    with contextlib.suppress(ValueError):
        ctx.step("reply", reply, tokens)
    ctx.emit(tokens[0])


@pytest.mark.parametrize(
    ("relay", "expected"),
    [
        (relay_through_a_child, "code outside checkpoint 'reply' has got data from it"),
        (relay_through_a_second_queue, "code outside checkpoint 'reply' has got data from it"),
        (relay_through_a_list, "that checkpoint 'reply' shares with other code has grown"),
        (relay_through_a_nested_list, "that checkpoint 'reply' shares with other code has grown"),
        (relay_through_an_attribute, "that checkpoint 'reply' shares with other code has grown"),
        (relay_from_a_failed_checkpoint, "that checkpoint 'reply' shares with other code has grown"),
    ],
)
def test_an_indirect_relay_causes_a_warning_on_the_first_run(caplog, relay, expected):
    with Environment() as env:
        env.add(relay, "agent")
        assert env.submit("agent").emitted == ["text"]
    assert any(expected in warning for warning in warnings_of(caplog))


@pytest.mark.parametrize("is_read_inside", [False, True])
def test_data_from_the_thread_of_a_library_must_be_read_inside_a_checkpoint(caplog, is_read_inside):
    def agent(ctx):
        tokens = queue.Queue()
        pool.apply(tokens.put, ["text"])
        ctx.emit(ctx.step("read", tokens.get) if is_read_inside else tokens.get())

    with ThreadPool(1) as pool, Environment(agent) as env:
        assert env.submit("agent").emitted == ["text"]
    assert ["from a library's thread" in warning for warning in warnings_of(caplog)] == [True] * (not is_read_inside)


def polling_agent(is_inside, is_relay):
    async def agent(ctx):
        state = SimpleNamespace(tokens=queue.SimpleQueue(), is_open=asyncio.Event(), is_done=asyncio.Event())

        async def reply():
            await state.is_open.wait()
            state.tokens.put("text")
            while not state.tokens.empty():
                await asyncio.sleep(0.001)

        async def produce():
            await ctx.astep("reply", reply)
            state.is_done.set()

        async def poll():
            state.is_open.set()
            while not state.is_done.is_set():
                await asyncio.sleep(0.001)
                if not state.tokens.empty():
                    ctx.emit(state.tokens.get())
            if not is_relay:
                ctx.emit("own text")

        async def consume():
            await ctx.astep("open", int)
            await (ctx.astep("poll", poll) if is_inside else poll())

        await asyncio.gather(produce(), consume())

    return agent


@pytest.mark.parametrize("is_inside", [False, True])
@pytest.mark.parametrize("is_relay", [False, True])
def test_a_replay_that_does_not_repeat_the_items_of_a_sibling_causes_a_warning(caplog, is_inside, is_relay):
    with Environment(polling_agent(is_inside, is_relay), interrupt=True) as env:
        run = env.submit("agent")
        assert (run.result(), run.emitted) == (None, [] if is_relay else ["own text"])
    assert any("has not emitted again in this replay" in warning for warning in warnings_of(caplog)) == is_relay


def test_parallel_checkpoints_that_stream_their_own_text_cause_no_warning(caplog):
    async def agent(ctx):
        async def reply(length, history):
            for _ in range(length):
                ctx.emit(len(history))
                await asyncio.sleep(0.005)

        history = ["question"]
        for _ in range(2):
            history += await asyncio.gather(*(ctx.astep("reply", reply, length, history) for length in (1, 3, 6)))

    with Environment(agent, interrupt=True) as env:
        assert env.submit("agent").emitted == [1] * 10 + [4] * 10
    assert warnings_of(caplog) == []


def test_a_checkpoint_with_a_key_that_fills_a_list_causes_a_warning(caplog):
    with Environment() as env:
        env.add(lambda ctx: ctx.step(amas.Checkpoint("reply", key=1), list.append, [], "text"), "agent")
        assert env.submit("agent").error is None
    assert "shares with other code has grown" in caplog.text


def test_a_returned_collection_and_a_mock_cause_no_warning(caplog):
    def reply(state, settings):
        state["history"].append("text")
        return state

    with Environment() as env:
        env.add(lambda ctx: ctx.step("reply", reply, {"history": []}, Mock(spec=dict)), "agent")
        assert env.submit("agent").result() == {"history": ["text"]}
    assert warnings_of(caplog) == []


@pytest.mark.parametrize("is_inside", [False, True])
def test_a_handler_of_a_warning_may_wait_for_a_thread_that_uses_the_agent(is_inside):
    contexts = []
    is_blocked = []

    def use_lock():
        with contexts[-1]._attempt.lease.lock:
            return

    def handle(record):
        thread = threading.Thread(target=use_lock, daemon=True)
        thread.start()
        thread.join(TIMEOUT)
        is_blocked.append(thread.is_alive())

    async def agent(ctx):
        contexts.append(ctx)
        await polling_agent(is_inside, is_relay=True)(ctx)

    with patch.object(logging.getLogger("amas.replay"), "handle", handle), Environment(agent, interrupt=True) as env:
        assert env.submit("agent").error is None
    assert set(is_blocked) == {False}

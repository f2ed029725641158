"""`amas.AsyncClient` against real nodes."""

import asyncio
import threading

import amas
import pytest
from harness import eventually
from support import TIMEOUT

# More than asyncio's executor has threads on any machine.
WAITING_CALLS = 60


def client_threads():
    return sum(thread.name == "amas-client" for thread in threading.enumerate())


def test_it_has_every_method_of_the_client():
    def methods(kind):
        return {name for name in dir(kind) if not name.startswith("_")}

    assert methods(amas.AsyncClient) == methods(amas.Client) - {"asend", "astream"}
    assert methods(amas.AsyncConversation) == methods(amas.Conversation)


def test_waiting_calls_do_not_hold_up_another(cluster, serve):
    def agent(ctx):
        ctx.emit(value := ctx.receive("go"))
        return value

    async def main():
        async with amas.AsyncClient(cluster.url, cluster.key) as client:
            task = await client.submit(serve(agent))
            waits = asyncio.gather(*(client.wait(task.id, timeout=TIMEOUT) for _ in range(WAITING_CALLS)))
            await asyncio.sleep(0)
            await client.send(task.id, "go", "now")
            assert {each.data for each in await waits} == {"now"}
            assert await client.stream(task.id).text() == "now"
            assert [event["event"] async for event in client.events(task.id)][-1] == "task_completed"
            with pytest.raises(amas.APIError, match="not_found"):
                await client.get("missing")

    asyncio.run(main())


def test_a_cancelled_call_ends_its_thread(cluster, monkeypatch):
    monkeypatch.setattr("amas.client.LONG_POLL_SECONDS", 0)

    async def main():
        async with amas.AsyncClient(cluster.url, cluster.key) as client:
            task = await client.submit("code_analysis", {"code": "print(1)"}, auto_execute=False)
            with pytest.raises(TimeoutError):
                await asyncio.wait_for(client.wait(task.id), 0.1)

    asyncio.run(main())
    eventually(lambda: client_threads() == 0, "the thread to end")

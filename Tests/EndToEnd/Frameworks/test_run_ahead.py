"""The adapters' model turns and read-only tools run ahead, and their other tools wait for them."""

import threading

import amas
import pytest
from amas._checkpoints import store
from amas.testing._cluster import MemoryCluster
from amas.testing._transport import MemoryTransport
from scripted import orders, script
from support import TIMEOUT
from support_agents import SUPPORTS


class HeldTransport(MemoryTransport):
    """It commits nothing until it is opened."""

    def __init__(self, cluster, models_url):
        super().__init__(cluster, models_url)
        self.open = threading.Event()

    def _flush(self, request):
        assert self.open.wait(TIMEOUT)
        return super()._flush(request)


@pytest.mark.parametrize("framework", SUPPORTS)
def test_only_a_tool_with_effects_waits(model, monkeypatch, framework):
    cluster = MemoryCluster(approves_all=True)
    transport = HeldTransport(cluster, model.url)
    monkeypatch.setattr(amas.worker, "Transport", lambda *_: transport)
    # Otherwise the second model turn would wait for the first.
    monkeypatch.setattr(store, "COSTLY_SECONDS", TIMEOUT)
    stored = {}

    def tool(order):
        stored[order] = len(task.checkpoints)
        if order == "B":
            threading.Timer(0.3, transport.open.set).start()
        elif order == "C":
            assert amas.current()._lease.backlog.is_committed
        return f"<{order}>"

    async def agent(ctx):
        prompt = script(orders("look", "A"), orders("look", "B"), orders("send", "C"))
        return await SUPPORTS[framework](tool, tools=("look", "send")).run(prompt)

    worker = amas.Worker("memory", grace_seconds=0, run_ahead=True)
    worker.agent("agent", read_only_tools=["look"])(agent)
    task = cluster.submit("agent", None)
    threading.Thread(target=worker.run, daemon=True).start()
    try:
        assert task.finished.wait(TIMEOUT)
    finally:
        transport.open.set()
        worker.stop()
    assert (task.error, task.data) == (None, "<A> <B> <C>")
    assert stored["A"] == stored["B"] == 0 and stored["C"] >= 5

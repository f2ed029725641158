"""The adapters change their frameworks for the whole process, so these tests are a suite of their own."""

import contextlib
import json
import os
import threading
from pathlib import Path

import amas
import pytest
from amas.testing import Environment
from backtesting import RecordedAgent
from billing import PRICES
from harness import free_port_range, running_cluster, unique
from scripted import ScriptedModel
from support import TIMEOUT, await_agent


def pytest_collection_modifyitems(items):
    """A failed test of these may leave a node down."""
    items.sort(key=lambda item: item.path.name == "test_failover.py")


@pytest.fixture(scope="session")
def server():
    with ScriptedModel() as running:
        yield running
        running.shutdown()


@pytest.fixture(autouse=True)
def model(server):
    server.reset()
    yield server
    server.released.set()


@pytest.fixture(scope="session")
def cluster(server, node_count):
    provider = {"id": "scripted", "tier": 1, "dialect": "openai", "base_url": f"{server.url}/v1", "model": "served"}
    settings = {
        "AMAS_PROVIDERS": json.dumps([{**provider, "embedding_model": "vectors", **PRICES}]),
        "AMAS_ROUTER_HEDGE_PERCENT": "0",
        "AMAS_JOURNAL_RECORD_PROMPTS": "false",
    }
    program = Path(os.environ["TEST_AMAS"])
    with running_cluster(program, None, free_port_range(), "--nodes", str(node_count), **settings) as running:
        yield running


@pytest.fixture
def client(cluster):
    with amas.Client(cluster.url, cluster.key) as connected:
        yield connected


@pytest.fixture
def serve(cluster):
    """Runs a function as a new agent with `replay_model_calls`, and returns the agent's ID."""
    with contextlib.ExitStack() as stack:

        def start(function, url=cluster.url, token=cluster.key, **existing):
            name = unique("agent_")
            definition = {"agent_id": name, "name": name, "queue": name, "replay_model_calls": True, **existing}
            cluster.api("POST", "/agents", definition)
            worker = amas.Worker(definition["queue"], url=url, token=token, grace_seconds=0, lease_seconds=TIMEOUT)
            worker.agent(name, replay_model_calls=True, conversation=existing.get("conversation", False))(function)
            threading.Thread(target=worker.run, daemon=True).start()
            stack.callback(worker.stop)
            return name

        yield start


@pytest.fixture
def recorded(cluster, client, model):
    """Runs a function as a new agent with `record_days`, which its worker creates."""
    with contextlib.ExitStack() as stack:

        def start(function, version=None, **definition):
            name = unique("agent_")
            agent = RecordedAgent(cluster, client, model, name, function)
            definition = {"record_days": 1, "prompt": "Old.", "gateway_only": True, **definition}

            def start_worker(version, backtests=None, **changes):
                options = {"grace_seconds": 0, "lease_seconds": TIMEOUT, "idle_seconds": 0.02, "version": version}
                worker = amas.Worker(name, url=cluster.url, token=cluster.key, backtests=backtests, **options)
                worker.agent(name, **definition | changes)(lambda ctx: agent.code(ctx))
                threading.Thread(target=worker.run, daemon=True).start()
                stack.callback(worker.stop)
                return worker

            agent.start_worker = start_worker
            start_worker(version)
            await_agent(cluster, name)
            return agent

        yield start


@pytest.fixture
def start(model):
    """Starts a task without a cluster. By default it loses its lease after every checkpoint, and has a version."""
    with contextlib.ExitStack() as stack:

        def submit(function, interrupt=True, version="1", **definition):
            environment = Environment(interrupt=interrupt, models_url=model.url, timeout=TIMEOUT, version=version)
            stack.enter_context(environment)
            environment.add(function, "agent", **definition)
            return environment.submit("agent")

        yield submit


@pytest.fixture
def effects():
    return Effects()


class Effects(list):
    """The calls of the tools, with their idempotency keys."""

    def record(self, name):
        self.append((name, amas.current().idempotency_key))
        return f"<{name}>"

    @property
    def names(self):
        assert len({key for _, key in self}) == len(self)
        return sorted(name for name, _ in self)


@pytest.fixture
def converse(model, monkeypatch):
    monkeypatch.setattr("amas._waits.parking.BUSY_SECONDS", 0.05)
    model.narrates = False
    with contextlib.ExitStack() as stack:

        def start(function, interrupt=True):
            environment = Environment(interrupt=interrupt, models_url=model.url, timeout=TIMEOUT, version="1")
            stack.enter_context(environment).add(function, "agent", conversation=True)
            return environment.conversation("agent", "key")

        yield start

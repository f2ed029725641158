"""The tests share a cluster of one node, and then one of three. Each has its own queue and agents."""

import contextlib
import os
import signal
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import amas
import pytest
from amas.testing._cluster import MemoryCluster
from amas.testing._task import MemoryTask
from amas.testing._transport import MemoryTransport
from deployments import Deployment
from harness import Cluster, free_port_range, running_cluster, unique
from harness.archive import archive_early, await_archived, connections
from raw_worker import RawQueue
from receiver import Receiver
from support import TIMEOUT, create_agent


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """A failed drill may leave a node down, and the conversation drill rolls the cluster back."""
    items.sort(key=lambda item: (item.path.name.endswith("drill.py"), item.path.name == "test_conversation_drill.py"))


@pytest.fixture(autouse=True)
def hang_guard() -> Iterator[None]:
    """Streams and pipes have no timeout of their own."""
    signal.signal(signal.SIGALRM, lambda *_: pytest.fail("the test hangs"))
    signal.alarm(1200 if os.environ["TEST_ALL"] == "yes" else 180)
    yield
    signal.alarm(0)


@pytest.fixture(scope="session")
def cluster(node_count: int) -> Iterator[Cluster]:
    programs = Path(os.environ["TEST_AMAS"]), Path(os.environ["TEST_SIMULATOR"])
    with running_cluster(*programs, free_port_range(), "--nodes", str(node_count)) as running:
        yield running


@pytest.fixture
def client(cluster: Cluster) -> Iterator[amas.Client]:
    cluster.simulate("groq")
    with amas.Client(cluster.url, cluster.key) as connected:
        yield connected


@pytest.fixture
def queue(cluster: Cluster) -> Iterator[RawQueue]:
    cluster.simulate("groq")
    with ThreadPoolExecutor(1) as pool:
        yield RawQueue(cluster, pool)


@pytest.fixture
def serve(cluster: Cluster) -> Iterator[Callable[..., str]]:
    """Runs a function as a new agent in a worker of this process, and returns the agent's ID."""
    with contextlib.ExitStack() as stack:

        def start(function: Callable, definition: dict | None = None, **options: object) -> str:
            name = unique("agent_")
            create_agent(cluster, name, name, **(definition or {}))
            worker = amas.Worker(name, url=cluster.url, token=cluster.key, grace_seconds=0, **options)
            has_turns = (definition or {}).get("conversation")
            worker.agent(name, **({"conversation": True} if has_turns else {}))(function)
            threading.Thread(target=worker.run, daemon=True).start()
            stack.callback(worker.stop)
            return name

        yield start


@pytest.fixture
def memory(monkeypatch: pytest.MonkeyPatch) -> MemoryCluster:
    """The cluster of `amas.testing`, for tests that choose the worker's options or end its leases."""
    cluster = MemoryCluster(approves_all=True)
    monkeypatch.setattr("amas.testing._transport.PAGE_ENTRIES", 7)
    monkeypatch.setattr(amas.worker, "Transport", lambda *_: MemoryTransport(cluster))
    return cluster


@pytest.fixture
def serve_in_memory(memory: MemoryCluster) -> Iterator[Callable[..., str]]:
    """Like `serve`, for one agent in each test."""
    with contextlib.ExitStack() as stack:

        def start(function: Callable, definition: dict | None = None, **options: object) -> str:
            worker = amas.Worker("memory", grace_seconds=0, **options)
            worker.agent("agent", **(definition or {}))(function)
            threading.Thread(target=worker.run, daemon=True).start()
            stack.callback(worker.stop)
            return "agent"

        yield start


@pytest.fixture
def run_in_memory(memory: MemoryCluster, serve_in_memory: Callable[..., str]) -> Callable[..., MemoryTask]:
    """Runs a task to its end. The first call starts the worker, with its function and options."""

    def run(function: Callable, parameters: dict | None = None, **options: object) -> MemoryTask:
        task = memory.submit(
            memory.tasks[0].agent if memory.tasks else serve_in_memory(function, **options), parameters
        )
        assert task.finished.wait(TIMEOUT)
        return task

    return run


@pytest.fixture
def spawn(cluster: Cluster) -> Iterator[Callable[..., subprocess.Popen]]:
    """Starts a worker process, and kills it after the test."""
    with contextlib.ExitStack() as stack:

        def start(
            script: Path, *arguments: str, url: str = "", token: str = "", version: str = "", **options: object
        ) -> subprocess.Popen:
            command = [*([sys.executable, "-B"] if script.suffix == ".py" else []), script, *arguments]
            environment = {**os.environ, "AMAS_URL": url or cluster.url, "AMAS_TOKEN": token or cluster.key}
            process = subprocess.Popen(command, env=environment | {"AMAS_VERSION": version}, text=True, **options)
            stack.callback(process.wait)
            stack.callback(process.kill)
            return process

        yield start


@pytest.fixture
def archive(cluster):
    """Waits until a finished task has left the replicated state."""

    def wait(task_id):
        with connections(cluster) as nodes:
            archive_early(cluster)
            try:
                await_archived(cluster, nodes, task_id)
            finally:
                cluster.api("PATCH", "/cluster/settings", {"retained_limit_bytes": None})

    return wait


@pytest.fixture
def receiver() -> Iterator[Receiver]:
    with Receiver() as server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture
def fleet(cluster: Cluster, receiver: Receiver, spawn: Callable[..., subprocess.Popen]) -> "Fleet":
    return Fleet(cluster, receiver, spawn)


class Fleet:
    """Processes of drill_worker.py on one new queue."""

    def __init__(self, cluster: Cluster, receiver: Receiver, spawn: Callable[..., subprocess.Popen]) -> None:
        self.queue = unique("fleet_")
        self.five_steps, self.long_step = f"{self.queue}_five", f"{self.queue}_long"
        self.in_tasks, self.in_threads = f"{self.queue}_tasks", f"{self.queue}_threads"
        self.processes: dict[int, subprocess.Popen] = {}
        self._spawn, self._receiver = spawn, receiver
        for agent in self.five_steps, self.long_step, self.in_tasks, self.in_threads:
            create_agent(cluster, agent, self.queue)

    def start(self, slots: int = 8, grace: int = 600, **options: object) -> subprocess.Popen:
        arguments = self.queue, self._receiver.url, str(slots), str(grace)
        process = self._spawn(Path(__file__).with_name("drill_worker.py"), *arguments, **options)
        self.processes[process.pid] = process
        return process


@pytest.fixture
def deployment():
    with contextlib.ExitStack() as stack:
        yield Deployment(stack)

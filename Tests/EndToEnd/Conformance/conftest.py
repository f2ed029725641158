"""Each test with a `queue` runs for every SDK. These tests mostly wait for leases, so they run side by side."""

import contextlib
import os
import shlex
import sys
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

import pytest
from harness import free_port_range, running_cluster, typescript
from harness.provider import Provider

pytest.register_assert_rewrite("memory", "queues", "runs", "scenarios")

from hosts import Host  # noqa: E402
from memory import MemoryQueue  # noqa: E402
from queues import Queue, Suite  # noqa: E402

WORKERS = Path(__file__).with_name("workers")
TESTS_AT_ONCE = 10
IN_MEMORY = ["memory_python", "memory_typescript"]


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--worker", metavar="COMMAND", help="test this worker instead of those in Python and TypeScript")


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "needs_server(reason): has no run on the clusters in memory")


def is_in_memory(item: pytest.Item) -> bool:
    return "queue" in item.fixturenames and item.callspec.params["queue"] in IN_MEMORY


def sdk_names(config: pytest.Config) -> list[str]:
    return ["custom"] if config.getoption("worker") else ["python", "typescript"]


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    names = sdk_names(metafunc.config)
    if "other_sdk" in metafunc.fixturenames:
        metafunc.parametrize("queue, other_sdk", [("python", names[-1]), (names[-1], "python")], indirect=["queue"])
    elif "queue" in metafunc.fixturenames:
        metafunc.parametrize("queue", names if names == ["custom"] else names + IN_MEMORY, indirect=True)
    elif "sdks" in metafunc.fixturenames:
        metafunc.parametrize("sdks", [names], ids="-".join)


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    omitted = [item for item in items if is_in_memory(item) and item.get_closest_marker("needs_server")]
    config.hook.pytest_deselected(items=omitted)
    items[:] = [item for item in items if item not in omitted]
    # The runs in memory must not slow those with real leases. The test without a queue leaves a node down.
    items.sort(key=lambda item: ("queue" not in item.fixturenames, is_in_memory(item)))


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> bool | None:
    if "queue" not in pyfuncitem.fixturenames:
        return None
    pyfuncitem.funcargs["outcomes"][pyfuncitem].result()
    return True


@pytest.fixture(scope="session")
def suite(request: pytest.FixtureRequest) -> Iterator[Suite]:
    commands = {"python": [sys.executable, str(WORKERS / "worker.py")]}
    if command := request.config.getoption("worker"):
        commands["custom"] = shlex.split(command)
    elif typescript.NODE:
        commands["typescript"] = typescript.command(WORKERS / "worker.ts", oldest=True)
    provider = Provider()
    settings = {"AMAS_PROVIDERS": provider.setting, "AMAS_ROUTER_HEDGE_PERCENT": "0"}
    items = request.session.items
    selected = {item.callspec.params["queue"] for item in items if is_in_memory(item)}
    with contextlib.ExitStack() as stack:
        suite = Suite(None, provider, commands, hosts={})
        if "memory_python" in selected:
            suite.hosts["memory_python"] = stack.enter_context(Host([sys.executable, str(WORKERS / "host.py")]))
        if "memory_typescript" in selected and typescript.NODE:
            suite.hosts["memory_typescript"] = stack.enter_context(Host(typescript.command(WORKERS / "host.ts")))
        if not all(map(is_in_memory, items)):
            program = Path(os.environ["TEST_AMAS"])
            suite.cluster = stack.enter_context(running_cluster(program, None, free_port_range(), **settings))
        yield suite


@pytest.fixture(scope="session")
def outcomes(request: pytest.FixtureRequest, suite: Suite) -> Iterator[dict[pytest.Item, Future]]:
    """Starts all selected tests that have a queue. They can have parameters, but no other fixture."""

    def run(item: pytest.Function) -> None:
        create = MemoryQueue if is_in_memory(item) else Queue
        with create(suite, item.callspec.params["queue"]) as queue:
            item.function(**item.callspec.params | {"queue": queue})
            queue.check_replays()

    pool = ThreadPoolExecutor(TESTS_AT_ONCE)
    yield {item: pool.submit(run, item) for item in request.session.items if "queue" in item.fixturenames}
    suite.is_closed = True
    pool.shutdown(cancel_futures=True)


@pytest.fixture
def queue(outcomes: dict[pytest.Item, Future]) -> None:
    """A placeholder: `outcomes` creates the queue in the test's thread."""

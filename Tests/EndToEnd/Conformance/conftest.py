"""Each test with a `queue` runs for every SDK. These tests mostly wait for leases, so they run side by side."""

import os
import shlex
import sys
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

import pytest
from harness import free_port_range, running_cluster, typescript
from harness.provider import Provider

pytest.register_assert_rewrite("queues", "runs", "scenarios")

from queues import Queue, Suite  # noqa: E402

WORKERS = Path(__file__).with_name("workers")
TESTS_AT_ONCE = 10


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--worker", metavar="COMMAND", help="test this worker instead of those in Python and TypeScript")


def sdk_names(config: pytest.Config) -> list[str]:
    return ["custom"] if config.getoption("worker") else ["python", "typescript"]


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    names = sdk_names(metafunc.config)
    if "other_sdk" in metafunc.fixturenames:
        metafunc.parametrize("queue, other_sdk", [("python", names[-1]), (names[-1], "python")], indirect=["queue"])
    elif "queue" in metafunc.fixturenames:
        metafunc.parametrize("queue", names, indirect=True)
    elif "sdks" in metafunc.fixturenames:
        metafunc.parametrize("sdks", [names], ids="-".join)


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """The test without a queue leaves a node down."""
    items.sort(key=lambda item: "queue" not in item.fixturenames)


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> bool | None:
    if "queue" not in pyfuncitem.fixturenames:
        return None
    pyfuncitem.funcargs["outcomes"][pyfuncitem].result()
    return True


@pytest.fixture(scope="session")
def suite(pytestconfig: pytest.Config) -> Iterator[Suite]:
    commands = {"python": [sys.executable, str(WORKERS / "worker.py")]}
    if command := pytestconfig.getoption("worker"):
        commands["custom"] = shlex.split(command)
    elif typescript.NODE:
        commands["typescript"] = typescript.command(WORKERS / "worker.ts", oldest=True)
    provider = Provider()
    settings = {"AMAS_PROVIDERS": provider.setting, "AMAS_ROUTER_HEDGE_PERCENT": "0"}
    with running_cluster(Path(os.environ["TEST_AMAS"]), None, free_port_range(), **settings) as cluster:
        yield Suite(cluster, provider, commands)


@pytest.fixture(scope="session")
def outcomes(request: pytest.FixtureRequest, suite: Suite) -> Iterator[dict[pytest.Item, Future]]:
    """Starts all selected tests that have a queue. They can have parameters, but no other fixture."""

    def run(item: pytest.Function) -> None:
        with Queue(suite, item.callspec.params["queue"]) as queue:
            item.function(**item.callspec.params | {"queue": queue})
            queue.check_replays()

    pool = ThreadPoolExecutor(TESTS_AT_ONCE)
    yield {item: pool.submit(run, item) for item in request.session.items if "queue" in item.fixturenames}
    suite.is_closed = True
    pool.shutdown(cancel_futures=True)


@pytest.fixture
def queue(outcomes: dict[pytest.Item, Future]) -> None:
    """A placeholder: `outcomes` creates the queue in the test's thread."""

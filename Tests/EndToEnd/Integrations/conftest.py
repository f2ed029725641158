"""All tests share one cluster, which can reach no host but localhost. Each test has its own mocks."""

import contextlib
import os
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import zones

pytest.register_assert_rewrite("client", "mocks", "repository")

from client import Amas  # noqa: E402
from harness import PROJECT, free_port_range, is_listening, running_cluster, running_server  # noqa: E402
from mocks.server import Mock  # noqa: E402
from repository import Repository  # noqa: E402


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """The search for leaks covers what all other tests have left behind."""
    items.sort(key=lambda item: {"test_drill.py": 1, "test_records.py": 2}.get(item.path.name, 0))


@pytest.fixture(scope="session")
def shared_cluster(tmp_path_factory: pytest.TempPathFactory, node_count: int) -> Iterator[Amas]:
    port = free_port_range()
    settings = {
        "AMAS_EGRESS_ALLOW_HTTP": "true",
        "AMAS_EGRESS_ALLOW_PRIVATE": "127.0.0.1/32",
        "AMAS_EGRESS_ALLOW_HOSTS": "localhost,slack.test",
        "AMAS_EGRESS_PROXY": f"http://127.0.0.1:{port + 83}",
        "AMAS_INTEGRATIONS_USE_PROXY": "true",
        # Nothing listens there, so no DNS query leaves the machine either.
        "AMAS_EGRESS_NAME_SERVERS": f"127.0.0.1:{port + 82}",
        "AMAS_INTEGRATIONS_PUBLIC_URL": f"http://localhost:{port}",
        "TZDIR": str(zones.compile_into(tmp_path_factory.mktemp("zoneinfo"))),
    }
    program = Path(os.environ["TEST_AMAS"])
    with running_cluster(program, None, port, "--nodes", str(node_count), **settings) as cluster:
        yield Amas(cluster)


@pytest.fixture
def amas(shared_cluster: Amas) -> Iterator[Amas]:
    yield shared_cluster
    for kind in ("schedules", "rules", "integrations"):
        for item in shared_cluster.listed(f"/{kind}"):
            shared_cluster.api("DELETE", f"/{kind}/{item['name']}")
    for delivery in shared_cluster.api("GET", "/deliveries?status=pending")["deliveries"]:
        shared_cluster.request("POST", f"/deliveries/{delivery['delivery_id']}/resolve", {"status": "failed"})


@pytest.fixture
def start() -> Iterator[Callable[[type[Mock]], Mock]]:
    """Starts mocks, and fails the test if one has received an invalid request."""
    with contextlib.ExitStack() as stack:
        yield lambda kind: stack.enter_context(contextlib.closing(kind()))


@pytest.fixture
def repository(shared_cluster: Amas, tmp_path: Path) -> Iterator[Repository]:
    port = shared_cluster.cluster.port + 81
    command = [sys.executable, "-B", PROJECT / "Tests/Support/TestSupport/Python/git_server.py", str(port), tmp_path]
    with running_server(command, lambda: is_listening(port)):
        yield Repository(tmp_path / "acme/shop.git", f"http://localhost:{port}")

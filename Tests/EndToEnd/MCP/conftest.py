"""All tests share one cluster, which can reach no host but localhost. Each test has its own servers and agents."""

import json
import os
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import httpx2
import pytest

pytest.register_assert_rewrite("client", "harness.provider")

from client import Amas, Run  # noqa: E402
from harness import free_port_range, running_cluster  # noqa: E402
from harness.provider import Provider  # noqa: E402
from sdk_server import SDKServer  # noqa: E402


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Tests that kill nodes run last."""
    items.sort(key=lambda item: "kill" in item.fixturenames)


@pytest.fixture(scope="session")
def amas(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Amas]:
    port = free_port_range()
    secret = tmp_path_factory.mktemp("stdio") / "secret"
    secret.write_text("from-a-secret-file\n")
    program = {
        "args": ["-B", str(Path(__file__).with_name("process_server.py"))],
        "env": {"CLUSTER": str(port)},
        "env_files": {"SERVICE_KEY": str(secret)},
    }
    servers = [
        {"name": "current", "command": sys.executable, **program},
        {"name": "older", "command": os.environ["TEST_SDK1_PYTHON"], **program},
        {"name": "absent", "command": str(secret.with_name("absent"))},
    ]
    with Provider() as provider, httpx2.Client(timeout=60, trust_env=False) as http:
        settings = {
            "AMAS_EGRESS_ALLOW_HTTP": "true",
            "AMAS_EGRESS_ALLOW_PRIVATE": "127.0.0.1/32",
            "AMAS_EGRESS_ALLOW_HOSTS": "localhost",
            # Nothing listens there, so no DNS query leaves the machine either.
            "AMAS_EGRESS_NAME_SERVERS": f"127.0.0.1:{port + 82}",
            "AMAS_HTTP_ALLOWED_ORIGINS": "https://editor.example",
            "AMAS_MCP_SERVERS": json.dumps(servers),
            "AMAS_PROVIDERS": provider.setting,
            "AMAS_ROUTER_HEDGE_PERCENT": "0",
        }
        with running_cluster(Path(os.environ["TEST_AMAS"]), None, port, **settings) as cluster:
            yield Amas(cluster, provider, http)
        provider.shutdown()


@pytest.fixture
def start() -> Iterator[Callable[..., SDKServer]]:
    servers: list[SDKServer] = []

    def start_server(*arguments: str, **options: object) -> SDKServer:
        servers.append(SDKServer(*arguments, **options))
        return servers[-1]

    yield start_server
    for server in servers:
        server.stop()


@pytest.fixture
def server(start: Callable[..., SDKServer]) -> SDKServer:
    return start()


@pytest.fixture
def kill(amas: Amas) -> Iterator[Callable[[Run], str]]:
    """Kills the node of a task and returns its name. The node is restarted after the test."""

    def kill_node(run: Run) -> str:
        node = run.read("/progress")["node"]
        amas.cluster.script("kill", node, "KILL")
        return node

    yield kill_node
    amas.cluster.up()

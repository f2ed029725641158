"""All tests share one cluster with a scripted model. Each test has its own project in the cluster's workspace."""

import json
import os
from pathlib import Path

import pytest

pytest.register_assert_rewrite("project")

from harness import free_port_range, running_cluster, unique  # noqa: E402
from harness.provider import Provider  # noqa: E402
from project import HAS_SANDBOX, Project  # noqa: E402

COMMANDS = [
    {"name": "unit", "command": ["python3", "-m", "unittest", "-v"], "output": "tests", "agents": ["testing_agent"]},
    {"name": "script", "command": ["python3", "script.py"], "agents": ["documentation_agent"]},
    {"name": "shellcheck", "command": ["shellcheck", "-f", "gcc", "{files}"], "output": "gcc", "languages": ["shell"]},
    {"name": "absent", "command": ["no-such-linter"], "output": "sarif", "languages": ["go"]},
]


def pytest_collection_modifyitems(items):
    """Tests that kill nodes run last."""
    items.sort(key=lambda item: item.path.name == "test_failover.py")


@pytest.fixture(scope="session")
def workspace(tmp_path_factory):
    return tmp_path_factory.mktemp("workspace")


@pytest.fixture(scope="session")
def provider():
    with Provider() as server:
        yield server
        server.shutdown()


@pytest.fixture(scope="session")
def cluster(workspace, provider, node_count):
    port = free_port_range()
    settings = {
        "AMAS_EGRESS_ALLOW_HTTP": "true",
        "AMAS_EGRESS_ALLOW_PRIVATE": "127.0.0.1/32",
        "AMAS_EGRESS_ALLOW_HOSTS": "localhost",
        "AMAS_EGRESS_NAME_SERVERS": f"127.0.0.1:{port + 82}",
        "AMAS_PROVIDERS": provider.setting,
        "AMAS_ROUTER_HEDGE_PERCENT": "0",
        "AMAS_SANDBOX_COMMANDS": json.dumps(COMMANDS if HAS_SANDBOX else []),
        "AMAS_SANDBOX_MEGABYTES": "128",
        "AMAS_SANDBOX_OUTPUT_MEGABYTES": "1",
        "AMAS_SANDBOX_PROCESSES": "32",
        "AMAS_WORKSPACE_ROOTS": str(workspace),
    }
    program = Path(os.environ["TEST_AMAS"])
    with running_cluster(program, None, port, "--nodes", str(node_count), **settings) as running:
        yield running


@pytest.fixture
def project(cluster, provider, workspace):
    return Project(cluster, provider, workspace / unique("project"))

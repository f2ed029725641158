"""The tests share one cluster, except for the recoveries, which leave only one node."""

import os
import threading
from pathlib import Path

import pytest

pytest.register_assert_rewrite("recovery")

from harness import free_port_range, running_cluster  # noqa: E402
from receiver import Receiver  # noqa: E402
from recovery import REWRITE_MEGABYTES, Agent  # noqa: E402


def new_cluster():
    programs = Path(os.environ["TEST_AMAS"]), Path(os.environ["TEST_SIMULATOR"])
    settings = {"AMAS_POSTGRES_REWRITE_MEGABYTES": str(REWRITE_MEGABYTES), "AMAS_HTTP_WRITES_PER_MINUTE": "0"}
    settings |= {"AMAS_EGRESS_ALLOW_HTTP": "true", "AMAS_EGRESS_ALLOW_PRIVATE": "127.0.0.1/32"}
    return running_cluster(*programs, free_port_range(), **settings)


@pytest.fixture(scope="session")
def cluster():
    with new_cluster() as running:
        yield running


@pytest.fixture
def own_cluster():
    with new_cluster() as running:
        yield running


@pytest.fixture
def receiver():
    with Receiver() as server:
        threading.Thread(target=server.serve_forever).start()
        yield server
        server.shutdown()


@pytest.fixture
def agent(cluster):
    return Agent(cluster, "node1")


@pytest.fixture
def immediate_eviction(cluster):
    cluster.api("PATCH", "/cluster/settings", {"retained_limit_bytes": 1})
    yield
    cluster.api("PATCH", "/cluster/settings", {"retained_limit_bytes": 96 << 20, "task_retention_days": 0})

"""All tests share one cluster. The restore comes last, and leaves only one node."""

import os
from pathlib import Path

import pytest

pytest.register_assert_rewrite("recovery")

from harness import free_port_range, running_cluster  # noqa: E402
from recovery import REWRITE_MEGABYTES, Agent  # noqa: E402


@pytest.fixture(scope="session")
def cluster():
    programs = Path(os.environ["TEST_AMAS"]), Path(os.environ["TEST_SIMULATOR"])
    settings = {"AMAS_POSTGRES_REWRITE_MEGABYTES": str(REWRITE_MEGABYTES), "AMAS_HTTP_WRITES_PER_MINUTE": "0"}
    with running_cluster(*programs, free_port_range(), **settings) as running:
        yield running


@pytest.fixture
def agent(cluster):
    return Agent(cluster, "node1")

"""All tests share one cluster with two providers."""

import os
from pathlib import Path

import pytest

pytest.register_assert_rewrite("callers")

from callers import BUFFER_CALLS, Caller, MockProviders  # noqa: E402
from harness import eventually, free_port_range, running_cluster, unique  # noqa: E402


@pytest.fixture(scope="session")
def cluster():
    with MockProviders() as providers:
        settings = {
            "AMAS_PROVIDERS": providers.setting,
            "AMAS_ROUTER_HEDGE_PERCENT": "0",
            "AMAS_USAGE_BUFFER_CALLS": str(BUFFER_CALLS),
            "AMAS_HTTP_LOGINS_PER_MINUTE": "0",
            "AMAS_HTTP_WRITES_PER_MINUTE": "0",
        }
        with running_cluster(Path(os.environ["TEST_AMAS"]), None, free_port_range(), **settings) as running:
            running.providers = providers
            eventually(lambda: running.send("GET", "/api/v1/usage").status == 200, "the ledger's tables")
            yield running
        providers.shutdown()


@pytest.fixture
def alice(cluster):
    return Caller(cluster, unique("team"))


@pytest.fixture
def key(alice):
    return alice.with_key()

import os
import subprocess
from pathlib import Path

import pytest
from gateway import Gateway
from harness import free_port_range, running_cluster, unique
from vendor import Vendor

AMAS = Path(os.environ["TEST_AMAS"])


@pytest.fixture(scope="session")
def gateway():
    settings = {
        "AMAS_ROUTER_HEDGE_PERCENT": "0",
        "AMAS_BREAKER_FIRST_WAIT_SECONDS": "1",
        "AMAS_BREAKER_LONGEST_WAIT_SECONDS": "1",
        "AMAS_HTTP_MODELS_PER_MINUTE": "100000",
        "AMAS_HTTP_READS_PER_MINUTE": "100000",
    }
    with running_cluster(AMAS, None, free_port_range(), **settings) as cluster:
        yield Gateway(cluster)


@pytest.fixture
def vendor():
    with Vendor() as server:
        yield server
        server.shutdown()


@pytest.fixture
def provider(vendor):
    """Builds the settings of a provider. Its ID is new, so the cluster has no state for it."""

    def build(path="/v1", **fields):
        model = {} if "models" in fields else {"model": "m"}
        return {"id": unique("p"), "tier": 1, "dialect": "openai", "base_url": vendor.url + path, **model, **fields}

    return build


@pytest.fixture
def amas():
    def run(*arguments, **environment):
        return subprocess.run([AMAS, *arguments], capture_output=True, text=True, env={**os.environ, **environment})

    return run


@pytest.fixture
def check(gateway, amas, tmp_path):
    """Runs `amas config check` with further settings."""

    def run(**settings):
        (tmp_path / "amas.yaml").write_text(gateway.configuration("node1", **settings))
        return amas("config", "check", "--config", tmp_path / "amas.yaml")

    return run

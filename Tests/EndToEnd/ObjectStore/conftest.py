"""All tests share one cluster and one SeaweedFS."""

import contextlib
import os
import sys
import threading
from pathlib import Path

import pytest
from harness import PROJECT, free_port_range, running_cluster, unique
from seaweed import BUCKET, PREFIX, SECRET, Seaweed

sys.path.insert(0, str(PROJECT / "Sources/Python"))

import amas


@pytest.fixture(scope="session")
def store(tmp_path_factory):
    if not os.environ["TEST_WEED"]:
        pytest.skip("SeaweedFS is not installed, because micromamba is missing")
    server = Seaweed(os.environ["TEST_WEED"], tmp_path_factory.mktemp("seaweed"))
    try:
        server.start()
        yield server
    finally:
        server.stop()


@pytest.fixture(scope="session")
def cluster(store):
    settings = {
        "AMAS_FILES_S3_ENDPOINT": store.url,
        "AMAS_FILES_S3_BUCKET": BUCKET,
        "AMAS_FILES_S3_PREFIX": PREFIX,
        "AMAS_FILES_S3_ACCESS_KEY_ID": "writer",
        "AMAS_FILES_S3_SECRET_ACCESS_KEY": SECRET,
    }
    with running_cluster(Path(os.environ["TEST_AMAS"]), None, free_port_range(), **settings) as running:
        yield running


@pytest.fixture
def client(cluster):
    with amas.Client(cluster.url, cluster.key) as connected:
        yield connected


@pytest.fixture
def serve(cluster):
    """Runs a function as a new agent in a worker of this process, and returns the agent's ID."""
    with contextlib.ExitStack() as stack:

        def start(function, **options):
            name = unique("agent_")
            cluster.api("POST", "/agents", {"agent_id": name, "name": name, "queue": name, **options})
            worker = amas.Worker(name, url=cluster.url, token=cluster.key, grace_seconds=0)
            worker.agent(name, **options)(function)
            threading.Thread(target=worker.run, daemon=True).start()
            stack.callback(worker.stop)
            return name

        yield start

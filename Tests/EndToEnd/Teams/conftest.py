"""All tests share one cluster that separates teams."""

import os
from pathlib import Path

import pytest

pytest.register_assert_rewrite("members")

from harness import free_port_range, running_cluster, unique  # noqa: E402
from members import Member, OutsideServer, catch_up  # noqa: E402


def pytest_collection_modifyitems(items):
    """The drill kills a node, so it runs last."""
    items.sort(key=lambda item: item.path.name == "test_drill.py")


@pytest.fixture(scope="session")
def outside():
    with OutsideServer() as server:
        yield server
        server.shutdown()


@pytest.fixture(scope="session")
def start():
    def start(*flags, **settings):
        port = free_port_range()
        egress = {"ALLOW_HTTP": "true", "ALLOW_PRIVATE": "127.0.0.1/32", "NAME_SERVERS": f"127.0.0.1:{port + 82}"}
        settings |= {f"AMAS_EGRESS_{name}": value for name, value in egress.items()}
        settings |= {"AMAS_HTTP_LOGINS_PER_MINUTE": "0", "AMAS_HTTP_WRITES_PER_MINUTE": "0"}
        return running_cluster(Path(os.environ["TEST_AMAS"]), None, port, *flags, **settings)

    return start


@pytest.fixture(scope="session")
def cluster(start, node_count):
    with start("--nodes", str(node_count), AMAS_QUOTAS_LOG_MEGABYTES="1") as running:
        running.api("PATCH", "/cluster/settings", {"task_visibility": "team"})
        catch_up(running)
        yield running


@pytest.fixture
def alice(cluster):
    return Member(cluster, unique("team"))


@pytest.fixture
def colleague(cluster, alice):
    return Member(cluster, alice.team)


@pytest.fixture
def outsider(cluster):
    return Member(cluster, unique("team"))

"""A pytest plugin that gives a suite's shared cluster one node, unless a test is marked `three_nodes`.

A session fixture that starts the cluster requests `node_count`. The marked tests run last, so it starts at most twice.
Tests that do not use it run first, while no cluster idles beside them. With --all, every test gets three nodes.
"""

import os

import pytest


def count_for(item):
    return 3 if item.get_closest_marker("three_nodes") or os.environ["TEST_ALL"] == "yes" else 1


def pytest_configure(config):
    config.addinivalue_line("markers", "three_nodes: names a node, injects a fault, or tests a promise of the README")


def pytest_generate_tests(metafunc):
    if "node_count" in metafunc.fixturenames:
        count = count_for(metafunc.definition)
        metafunc.parametrize("node_count", [count], indirect=True, scope="session", ids=[pytest.HIDDEN_PARAM])


# This must follow the suite's own order, which it keeps within each group.
@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items):
    items.sort(key=lambda item: count_for(item) if "node_count" in item.fixturenames else 0)


@pytest.fixture(scope="session")
def node_count(request):
    return request.param

"""A pytest plugin with the markers that keep a test out of the default run of ./cluster/test."""

import os

import pytest

MARKERS = {
    "slow": "./cluster/test runs it only with --all or --filter",
    "only_all": "needs the release build or a download, so it runs only with --all",
}


def pytest_addoption(parser):
    parser.addoption("--omitted", metavar="FILE", help="append the names of the marked tests to FILE")


def pytest_configure(config):
    for name, meaning in MARKERS.items():
        config.addinivalue_line("markers", f"{name}: {meaning}")


# This hook must see the items before `-m` deselects any.
@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    for item in items:
        if item.get_closest_marker("only_all") and os.environ["TEST_ALL"] != "yes":
            item.add_marker(pytest.mark.skip(reason="runs with --all"))
    if path := config.getoption("omitted"):
        marked = [item for item in items if any(map(item.get_closest_marker, MARKERS))]
        with open(path, "a") as file:
            file.write("".join(f"pytest {item.path.parent.name}/{item.path.name}::{item.name}\n" for item in marked))

"""All tests share one cluster, in which each node has its own wall clock."""

import os
import struct
from pathlib import Path

import pytest
from harness import NODES, PROJECT, eventually, execute, free_port_range, running_cluster

LAUNCHER = """#!/bin/sh
export LD_PRELOAD="{directory}/wall-clock.so" WALL_CLOCK_OFFSET_FILE="{directory}/$1"
shift
exec "$@"
"""


class Clocks:
    def __init__(self, cluster, directory):
        self.cluster = cluster
        self.directory = directory

    def shift(self, node, seconds):
        # In place, because the node has mapped the file.
        with (self.directory / node).open("r+b") as file:
            file.write(struct.pack("q", seconds))

    def shift_all(self, seconds):
        """Returns once all nodes use the new time, and the log has it."""
        for node in NODES:
            self.shift(node, seconds)
        eventually(lambda: all(self.follows(node, seconds) for node in NODES), f"a jump of {seconds} s")

    def follows(self, node, seconds):
        status = self.cluster.send("GET", "/api/v1/cluster", url=self.cluster.node_url(node)).json
        clock = status["clock"]
        # A jump that coincides with an election counts as an outage, which only the lag shows.
        jump = clock["deletion_lag_seconds"] + min(0, clock["unsettled_jump_seconds"])
        return not status["alarms"] and abs(jump - seconds) < 600


@pytest.fixture(scope="session")
def directory(tmp_path_factory):
    directory = tmp_path_factory.mktemp("clocks")
    execute("clang", "-O2", "-shared", "-fPIC", "-o", directory / "wall-clock.so", PROJECT / "chaos/lib/wall-clock.c")
    for node in NODES:
        (directory / node).write_bytes(bytes(8))
    return directory


@pytest.fixture(scope="session")
def cluster(directory):
    with running_cluster(Path(os.environ["TEST_AMAS"]), None, free_port_range()) as running:
        running.script("down")
        launcher = running.data / "launch"
        launcher.write_text(LAUNCHER.format(directory=directory))
        launcher.chmod(0o755)
        running.up()
        yield running


@pytest.fixture
def clocks(cluster, directory):
    clocks = Clocks(cluster, directory)
    yield clocks
    clocks.shift_all(0)

"""All tests share one cluster, in which each node has its own wall clock."""

import base64
import json
import os
import signal
import struct
import time
from pathlib import Path

import pytest
from harness import NODES, PASSWORD, PROJECT, eventually, execute, free_port_range, running_cluster, unique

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

    def restart_all(self, seconds):
        """Kills all nodes, and starts them with shifted clocks."""
        for node in NODES:
            os.kill(self.cluster.pid(node), signal.SIGKILL)
        self.cluster.script("down")
        for node in NODES:
            self.shift(node, seconds)
        self.cluster.up()
        self.shift_all(seconds)

    def follows(self, node, seconds):
        status = self.cluster.send("GET", "/api/v1/cluster", url=self.cluster.node_url(node)).json
        clock = status["clock"]
        # A jump that coincides with an election counts as an outage, which only the lag shows.
        jump = clock["deletion_lag_seconds"] + min(0, clock["unsettled_jump_seconds"])
        return not status["alarms"] and abs(jump - seconds) < 600

    def reset(self):
        """`follows` misses a jump of a few minutes, and a login from during one may be refused afterwards."""
        self.shift_all(0)
        name = unique("user")
        self.cluster.create_user(name, "user")
        eventually(lambda: all(abs(self.login_time(node, name) - time.time()) < 60 for node in NODES), "the real time")

    def login_time(self, node, name):
        body = {"name": name, "password": PASSWORD}
        reply = self.cluster.send("POST", "/api/v1/auth/login", body, url=self.cluster.node_url(node))
        claims = reply.require_success("login").json["access_token"].split(".")[1]
        return json.loads(base64.urlsafe_b64decode(claims + "=="))["iat"]


class Agent:
    """An agent whose steps the test runs itself."""

    def __init__(self, cluster):
        self.api = cluster.api
        self.name = unique("agent_")
        self.api("POST", "/agents", {"name": self.name, "queue": self.name})

    def submit(self, **fields):
        return self.api("POST", "/tasks", {"title": "t", "task_type": self.name, **fields})["task_id"]

    def claim(self):
        body = {"queues": [self.name], "worker": "w", "lease_seconds": 600, "protocol": 2}
        return eventually(lambda: self.api("POST", "/work/claim", body), "a job")["jobs"][0]

    def work(self, route, job, /, **fields):
        return self.api("POST", f"/work/{route}", {"lease": job["lease"], **fields})

    def complete(self, result):
        task_id = self.submit()
        self.work("complete", self.claim(), result=result)
        return task_id

    def fail(self, checkpoint):
        task_id = self.submit()
        job = self.claim()
        self.work("checkpoint", job, name="c", value=checkpoint)
        self.work("complete", job, error={"message": "failed", "retry": False})
        return task_id


@pytest.fixture
def agent(cluster):
    return Agent(cluster)


@pytest.fixture(scope="session")
def directory(tmp_path_factory):
    directory = tmp_path_factory.mktemp("clocks")
    execute("clang", "-O2", "-shared", "-fPIC", "-o", directory / "wall-clock.so", PROJECT / "chaos/lib/wall-clock.c")
    for node in NODES:
        (directory / node).write_bytes(bytes(8))
    return directory


@pytest.fixture(scope="session")
def cluster(directory):
    programs = Path(os.environ["TEST_AMAS"]), Path(os.environ["TEST_SIMULATOR"])
    with running_cluster(*programs, free_port_range()) as running:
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
    clocks.reset()

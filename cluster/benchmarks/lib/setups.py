"""The servers on which `workers` and `chat` compare AMAS with DBOS."""

import argparse
import contextlib
import importlib.metadata
import os
import subprocess
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from harness import Cluster, eventually, log, running_cluster
from harness.replica import replicated_postgres
from options import arguments

# Lets a server finish its background work before the next measurement. One client leaves little of it.
SETTLE_SECONDS: float = 2
ONE_CLIENT_SETTLE_SECONDS: float = 0.5


@dataclass(frozen=True)
class Setup:
    name: str
    # Part of the name of each figure.
    suffix: str
    nodes: int
    has_standbys: bool = False

    @property
    def dbos(self) -> str:
        database = (
            "a PostgreSQL primary and two standbys, of which one syncs" if self.has_standbys else "one PostgreSQL"
        )
        return f"DBOS {importlib.metadata.version('dbos')} (in-process, on {database})"


MIXED: Setup = Setup("mixed", "", nodes=3)
SETUPS: list[Setup] = [
    MIXED,
    Setup("single", "_single", nodes=1),
    Setup("replicated", "_replicated", nodes=3, has_standbys=True),
]


def setup_arguments() -> argparse.ArgumentParser:
    parser = arguments("seconds", "rounds")
    parser.add_argument("--part", choices=[setup.name for setup in SETUPS])
    parser.add_argument("--no-peers", dest="peers", action="store_false")
    parser.add_argument("--python-package", type=Path)
    return parser


def chosen_setups(options: argparse.Namespace) -> list[Setup]:
    return [setup for setup in SETUPS if options.part in (None, setup.name)]


@contextlib.contextmanager
def running_setup(
    setup: Setup, options: argparse.Namespace, simulator: Path | None = None
) -> Iterator[tuple[Cluster, dict[str, str]]]:
    """Yields the cluster, and the environment for workers and clients."""
    log(f"▸ setup {setup.name}")
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(
            running_cluster(options.amas, simulator, options.port, "--nodes", str(setup.nodes))
        )
        database = cluster.variables["AMAS_PG"]
        if setup.has_standbys and options.peers:
            # On the cluster's PostgreSQL, the standbys would also replay what AMAS writes, on the same cores.
            database = stack.enter_context(replicated_postgres(options.port + 150))
        # Two of three nodes are followers, and a call costs one more hop there.
        leader = cluster.leader()
        node = next((node for node in cluster.nodes if node != leader), leader)
        environment = os.environ | {
            "AMAS_URL": cluster.node_url(node),
            "AMAS_TOKEN": cluster.key,
            "PEER_DATABASE": database,
            "no_proxy": "127.0.0.1",
        }
        if options.python_package:
            environment["PYTHONPATH"] = f"{options.python_package}:{environment['PYTHONPATH']}"
        yield cluster, environment


@contextlib.contextmanager
def running_worker(cluster: Cluster, command: list[str], environment: dict[str, str], agent: str) -> Iterator[None]:
    """Waits until the worker has registered the agent."""
    with subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL) as worker:

        def is_registered() -> bool:
            if worker.poll() is not None:
                raise RuntimeError(f"the worker of {agent} exited with code {worker.returncode}")
            return cluster.send("GET", f"/api/v1/agents/{agent}").status == 200

        try:
            eventually(is_registered, f"the agent {agent}")
            yield
        finally:
            worker.kill()


def settle(clients: int) -> None:
    time.sleep(SETTLE_SECONDS if clients > 1 else ONE_CLIENT_SETTLE_SECONDS)

"""Snapshots of the nodes' data directories, as a volume manager takes and restores them."""

import os
import shutil
import signal

from .cluster import NODES, Cluster
from .processes import execute
from .waiting import eventually


def take_snapshots(cluster: Cluster) -> None:
    """Pauses all nodes while it copies their directories."""
    processes = [cluster.pid(node) for node in NODES]
    for process in processes:
        os.kill(process, signal.SIGSTOP)
    try:
        for node in NODES:
            directory = cluster.data / "nodes" / node
            execute("cp", "-a", "--sparse=always", directory / "data", directory / "snapshot")
    finally:
        for process in processes:
            os.kill(process, signal.SIGCONT)


def kill_nodes(cluster: Cluster) -> None:
    for node in NODES:
        cluster.script("kill", node, "KILL")


def start_nodes(cluster: Cluster) -> None:
    for node in NODES:
        cluster.script("start", node)


def restore_snapshots(cluster: Cluster) -> None:
    """The nodes must not be running."""
    for node in NODES:
        directory = cluster.data / "nodes" / node
        shutil.rmtree(directory / "data")
        (directory / "snapshot").rename(directory / "data")


def await_readiness(cluster: Cluster, text: str = '"status":"ready"') -> None:
    """Waits until the response to /readyz contains the text on every node."""
    eventually(
        lambda: all(text in cluster.send("GET", "/readyz", url=cluster.node_url(node)).text for node in NODES),
        f"{text} in /readyz",
    )

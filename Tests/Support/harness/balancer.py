"""The HAProxy configuration of cluster/compose, in front of a local cluster and without TLS."""

import contextlib
import re
import resource
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from .cluster import PROJECT, Cluster
from .processes import running_server


@dataclass
class Balancer:
    clients: int
    administration: int


@contextlib.contextmanager
def shipped_balancer(cluster: Cluster, divisor: int | None = None) -> Iterator[Balancer]:
    """Divides the connection limits, by default as far as this process's limit on open files requires."""
    text = (PROJECT / "cluster/compose/haproxy.cfg").read_text()
    limits = r"(maxconn|conn_cur gt) (\d{4,})"
    largest = max(int(number) for _, number in re.findall(limits, text))
    scale = 1 / divisor if divisor else min(1, (resource.getrlimit(resource.RLIMIT_NOFILE)[1] - 200) / 2 / largest)
    text = re.sub(limits, lambda match: f"{match[1]} {int(int(match[2]) * scale)}", text)
    balancer = Balancer(cluster.port + 70, cluster.port + 71)
    for shipped, port in (8443, balancer.clients), (9443, balancer.administration), (8404, cluster.port + 72):
        text = re.sub(rf"bind :{shipped}.*", f"bind 127.0.0.1:{port}", text)

    def address(match: re.Match[str]) -> str:
        node = cluster.nodes[(int(match[1]) - 1) % len(cluster.nodes)]
        return cluster.node_url(node).removeprefix("http://")

    text = re.sub(r"172\.29\.71\.1(\d):\d+", address, text)
    with tempfile.TemporaryDirectory() as directory:
        path = Path(directory, "haproxy.cfg")
        path.write_text(text.replace("/tmp/haproxy-relay.sock", f"{directory}/relay").replace("log stdout", "# log"))

        def is_ready() -> bool:
            return cluster.send("GET", "/api/v1/queues", url=f"http://127.0.0.1:{balancer.clients}").status == 200

        with running_server(["haproxy", "-db", "-f", str(path)], is_ready):
            yield balancer

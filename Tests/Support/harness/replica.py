"""A failover of a cluster's PostgreSQL."""

import contextlib
from collections.abc import Iterator

from .cluster import PROJECT, Cluster
from .processes import execute


@contextlib.contextmanager
def lost_in_failover(cluster: Cluster) -> Iterator[None]:
    """A streaming replica misses what is written in the block, and then becomes the primary."""
    script = '. ./common.sh && . ./postgres.sh && . ./replica.sh && use_data "$1" && "$2"'
    command = "bash", "-c", script, "replica", cluster.data
    execute(*command, "start_lagging_replica", cwd=PROJECT / "cluster/lib")
    try:
        yield
    finally:
        execute(*command, "promote_replica", cwd=PROJECT / "cluster/lib")

"""Ways in which a cluster's PostgreSQL goes back in time."""

import contextlib
from collections.abc import Iterator

from .cluster import PROJECT, Cluster
from .processes import execute


@contextlib.contextmanager
def lost_in_failover(cluster: Cluster) -> Iterator[None]:
    """A streaming replica misses what is written in the block, and then becomes the primary."""
    _run(cluster, "start_lagging_replica")
    try:
        yield
    finally:
        _run(cluster, "promote_replica")


@contextlib.contextmanager
def lost_with_snapshot(cluster: Cluster) -> Iterator[None]:
    """A copy of the server's files from before the block replaces them, so the timeline ID stays the same."""
    start = 'start_postgres "$(cat "$data/pg.port")" "$data/pg.password"'
    _run(cluster, f'stop_postgres && cp -a "$data/pg/data" "$data/pg/snapshot" && {start}')
    try:
        yield
    finally:
        _run(cluster, f'stop_postgres && rm -r "$data/pg/data" && mv "$data/pg/snapshot" "$data/pg/data" && {start}')


@contextlib.contextmanager
def stopped_postgres(cluster: Cluster) -> Iterator[None]:
    _run(cluster, "stop_postgres")
    try:
        yield
    finally:
        _run(cluster, 'start_postgres "$(cat "$data/pg.port")" "$data/pg.password"')


def _run(cluster: Cluster, commands: str) -> None:
    script = f'. ./common.sh && . ./postgres.sh && . ./replica.sh && use_data "$1" && {commands}'
    execute("bash", "-c", script, "replica", cluster.data, cwd=PROJECT / "cluster/lib")

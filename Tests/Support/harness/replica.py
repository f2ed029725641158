"""PostgreSQL with standbys, and ways in which a cluster's PostgreSQL goes back in time."""

import contextlib
import secrets
import tempfile
from collections.abc import Iterator
from pathlib import Path

from .cluster import PROJECT, Cluster
from .failure import Failure
from .processes import execute
from .waiting import eventually

_STANDBYS: tuple[str, ...] = ("standby1", "standby2")
# Unlike the lagging replica, a standby syncs. The primary knows it by its cluster_name.
_START_STANDBY: str = """
home=$(readlink -f "$data/pg")
PGPASSWORD=$(cat "$data/pg.password") as_postgres "$(postgres_programs)/pg_basebackup" -h 127.0.0.1 -p {port} -U amas \\
  -D "$home/{name}" --write-recovery-conf --checkpoint=fast
as_postgres "$(postgres_programs)/pg_ctl" -D "$home/{name}" -l "$home/{name}.log" -w start \\
  -o "-c cluster_name={name} -c listen_addresses='' -c unix_socket_directories=@amas-{name}-$$ -c max_connections=200"
"""
_STOP_STANDBY: str = 'as_postgres "$(postgres_programs)/pg_ctl" -D "$(readlink -f "$data/pg")/{name}" -m immediate stop'


@contextlib.contextmanager
def replicated_postgres(port: int) -> Iterator[str]:
    """Yields the URL of a new primary with two standbys. A commit waits until one of them has synced it."""
    password = secrets.token_hex()
    url = f"postgresql://amas:{password}@127.0.0.1:{port}/postgres"

    def query(statement: str) -> str:
        return execute("psql", "-XAtq", "-c", statement, url).strip()

    def has_quorum() -> bool:
        count = query("SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND sync_state = 'quorum'")
        return int(count) == len(_STANDBYS) and query("SHOW synchronous_commit") == "on"

    with contextlib.ExitStack() as stack:
        data = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="amas-standbys-")))
        (data / "pg.password").write_text(password)
        stack.callback(_run, data, "stop_postgres && purge_postgres")
        _run(data, f'start_postgres {port} "$data/pg.password"')
        for name in _STANDBYS:
            _run(data, _START_STANDBY.format(name=name, port=port))
            stack.callback(_run, data, _STOP_STANDBY.format(name=name))
        query(f"ALTER SYSTEM SET synchronous_standby_names = 'ANY 1 ({', '.join(_STANDBYS)})'")
        query("SELECT pg_reload_conf()")
        eventually(has_quorum, "two quorum standbys in pg_stat_replication")
        yield url
        if not has_quorum():
            raise Failure("pg_stat_replication no longer has two quorum standbys")


@contextlib.contextmanager
def lost_in_failover(cluster: Cluster) -> Iterator[None]:
    """A streaming replica misses what is written in the block, and then becomes the primary."""
    _run(cluster.data, "start_lagging_replica")
    try:
        yield
    finally:
        _run(cluster.data, "promote_replica")


@contextlib.contextmanager
def lost_with_snapshot(cluster: Cluster) -> Iterator[None]:
    """A copy of the server's files from before the block replaces them, so the timeline ID stays the same."""
    start = 'start_postgres "$(cat "$data/pg.port")" "$data/pg.password"'
    _run(cluster.data, f'stop_postgres && cp -a "$data/pg/data" "$data/pg/snapshot" && {start}')
    try:
        yield
    finally:
        _run(
            cluster.data, f'stop_postgres && rm -r "$data/pg/data" && mv "$data/pg/snapshot" "$data/pg/data" && {start}'
        )


@contextlib.contextmanager
def stopped_postgres(cluster: Cluster) -> Iterator[None]:
    _run(cluster.data, "stop_postgres")
    try:
        yield
    finally:
        _run(cluster.data, 'start_postgres "$(cat "$data/pg.port")" "$data/pg.password"')


def _run(data: Path, commands: str) -> None:
    script = f'. ./common.sh && . ./postgres.sh && . ./replica.sh && use_data "$1" && {commands}'
    execute("bash", "-c", script, "replica", data, cwd=PROJECT / "cluster/lib")

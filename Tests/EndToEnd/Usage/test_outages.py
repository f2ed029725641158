"""The ledger while PostgreSQL or a node fails. The last test leaves a node down."""

import re

from callers import BUFFER_CALLS, COST
from harness import eventually, execute


def metric(cluster, name):
    text = cluster.send("GET", "/metrics", url=cluster.node_url("node1")).text
    return float(re.search(rf"^amas_usage_{name} (\S+)", text, re.M)[1])


def test_calls_wait_for_postgresql_and_an_overflow_is_counted(cluster, alice):
    eventually(lambda: metric(cluster, "buffered_calls") == 0, "earlier calls")
    made = BUFFER_CALLS + 10
    cluster.psql("-c", "ALTER TABLE usage_rollups RENAME TO unavailable")
    try:
        assert alice.chat().status == 200
        eventually(lambda: metric(cluster, "buffered_calls"), "a failed write")
        for _ in range(made - 1):
            assert alice.chat().status == 200
        eventually(lambda: metric(cluster, "buffered_calls") + metric(cluster, "dropped_total") >= made, "the counts")
    finally:
        cluster.psql("-c", "ALTER TABLE unavailable RENAME TO usage_rollups")
    eventually(lambda: metric(cluster, "buffered_calls") == 0, "the writes")
    kept = made - metric(cluster, "dropped_total")
    assert BUFFER_CALLS <= kept < made
    assert alice.groups("user") == {alice.name: (kept, kept * COST)}


def test_a_dump_can_replace_the_tables_of_a_database(cluster, tmp_path):
    """The partitions of the rollups must not keep `pg_restore --clean` from dropping them."""
    database = cluster.variables["AMAS_PG"]
    copy = f"{database}{'&' if '?' in database else '?'}dbname=restored"
    execute("pg_dump", "--format", "custom", "--file", tmp_path / "dump", database)
    cluster.psql("-c", "CREATE DATABASE restored")
    for _ in range(2):
        execute("pg_restore", "--clean", "--if-exists", "--single-transaction", "--dbname", copy, tmp_path / "dump")
    assert execute("psql", "-XAtc", "SELECT current_database(), to_regclass('usage_rollups')", copy).split() == [
        "restored|usage_rollups"
    ]


def test_usage_outlives_a_node(cluster, alice):
    assert alice.chat(node="node3").status == 200
    alice.calls()
    cluster.script("kill", "node3", "KILL")
    assert alice.send("GET", "/api/v1/usage").json["totals"]["cost_usd"] == COST
    cluster.up()

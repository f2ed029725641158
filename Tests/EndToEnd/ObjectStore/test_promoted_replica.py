"""PostgreSQL loses the rows that name a file's objects."""

import os

from harness import eventually
from harness.replica import lost_in_failover


def test_the_rows_of_objects_are_written_again(cluster, client, serve):
    value = os.urandom(1_500_000).hex()
    agent = serve(lambda ctx: value)
    with lost_in_failover(cluster):
        task = client.run(agent, timeout=60)
    path = f"/api/v1/tasks/{task.id}/data"
    assert eventually(lambda: (reply := cluster.send("GET", path)).status != 503 and reply, "the value").json == value
    objects = f"SELECT count(*) FROM file_objects JOIN files USING (file_id) WHERE name = '{task.id}'"
    assert cluster.psql("-c", objects) == "3"

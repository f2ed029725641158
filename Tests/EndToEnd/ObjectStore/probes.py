"""Requests that the tests of both stores make."""

import os
import re

from harness import NODES, eventually, unique


def upload(cluster, content, node="node1"):
    return cluster.send("POST", "/api/v1/uploads?name=app.py", content, url=cluster.node_url(node))


def downloader(cluster, upload_id):
    """Leases a task that names the upload, and returns a function that downloads it from one node."""
    name = unique("agent_")
    cluster.api("POST", "/agents", {"agent_id": name, "name": name, "queue": name})
    cluster.submit(name, task_type=name, target=f"upload:{upload_id}")
    claim = {"queues": [name], "worker": name, "lease_seconds": 300}
    job = eventually(lambda: cluster.api("POST", "/work/claim", claim), "a job")["jobs"][0]
    body = {"lease": job["lease"], "upload_id": upload_id}
    return lambda node: cluster.send("POST", "/api/v1/work/upload", body, url=cluster.node_url(node))


def health(cluster, node="node1"):
    components = cluster.send("GET", "/api/v1/health", url=cluster.node_url(node)).json["components"]
    return next(component for component in components if component["name"] == "object_store")


def metric(cluster, series, nodes=NODES):
    text = "".join(cluster.send("GET", "/metrics", url=cluster.node_url(node)).text for node in nodes)
    return sum(float(value) for value in re.findall(rf"^{re.escape(series)} (\S+)", text, re.M))


def failures(cluster, method, nodes=NODES):
    return metric(cluster, f'amas_object_store_requests_total{{method="{method}",result="error"}}', nodes)


def expire_now(cluster):
    """The leader removes expired files once a minute. Only --all waits for that."""
    cluster.psql("-c", "UPDATE file_objects SET created_at = created_at - interval '10 minutes'")
    if os.environ["TEST_ALL"] != "yes":
        # One row per transaction, as the leader does. Locking several can deadlock with the deletion of a task.
        for file_id in cluster.psql("-c", "SELECT file_id FROM files WHERE expires_at <= now()").split():
            cluster.psql("-c", f"DELETE FROM files WHERE file_id = '{file_id}' AND expires_at <= now()")

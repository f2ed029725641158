"""A sample upload, secret, schedule and unfinished worker tasks. The recorded releases contain these values."""

import threading
from typing import Any

import amas
import waiting
from servers import Node

TABLE = "city,count\nKöln,1\nOslo,2\n東京,3\n".encode()
SECRET = "sample-secret-for-the-compatibility-test"
# A secret is sent only to its stored host and port. This port is below those that other tests reserve.
SECRET_PORT = 11_931
SECRET_HOST = f"http://127.0.0.1:{SECRET_PORT}"
# The second value is large enough to be stored as a payload.
CHECKPOINTS = [{"text": "größer 解析 🐍", "id": 2**63 - 1, "items": [1.5, None, True]}, "a long line\n" * 4_000]
SCHEDULE = {
    "enabled": True,
    "cron": "0 3 29 2 *",
    "timezone": "Europe/Berlin",
    "catch_up": "none",
    "task": {"title": "Run of {{schedule.name}}", "task_type": "notes", "parameters": {"code": "# TODO: leap day\n"}},
}


def store_checkpoints(node: Node, name: str) -> str:
    """Returns a task whose worker shut down after two steps."""
    node.api("POST", "/agents", {"name": name, "queue": name, "task_types": [name]})
    task = node.submit("Interrupted", task_type=name, parameters={})
    worker = amas.Worker(name, slots=1, grace_seconds=0, name="recorder", url=node.url, token=node.key)

    @worker.agent(name)
    def interrupted(context: amas.Context) -> None:
        for checkpoint in CHECKPOINTS:
            context.step("fetch", lambda value: value, checkpoint)
        # The second request releases the lease without waiting for another checkpoint.
        worker.stop()
        worker.stop()
        threading.Event().wait()

    worker.run()
    return task


def store_features(node: Node, name: str) -> dict[str, Any]:
    node.api("POST", "/secrets", {"name": name, "value": SECRET, "host": SECRET_HOST})
    node.api("POST", "/schedules", {"name": name, **SCHEDULE})
    reply = node.send("POST", "/api/v1/uploads?name=table.csv", TABLE, headers={"Content-Type": "text/csv"})
    upload = reply.require_success("the upload").json["upload_id"]
    # An upload does not expire while an unfinished task needs it.
    reader = node.submit("Reads the upload", task_type="data_analysis", target=f"upload:{upload}", auto_execute=False)
    interrupted = store_checkpoints(node, name)
    paths = [f"/secrets/{name}", f"/agents/{name}", f"/tasks/{reader}", f"/tasks/{interrupted}"]
    stored = {"name": name, "upload": upload, "reader": reader, "interrupted": interrupted, "paths": paths}
    stored["waiting"] = waiting.start_tasks(node, f"{name}_waiting")
    paths += [f"/tasks/{task}{suffix}" for task in stored["waiting"]["tasks"].values() for suffix in ("", "/journal")]
    return stored

"""Reads a task's trace from the nodes."""

import uuid

from harness import Cluster, eventually


def submit_traced(cluster: Cluster, agent: str, **fields: object) -> str:
    headers = {"traceparent": f"00-{uuid.uuid4().hex}-{'1' * 16}-01", "Idempotency-Key": uuid.uuid4().hex}
    reply = cluster.send("POST", "/api/v1/tasks", {"title": "t", "task_type": agent, **fields}, headers=headers)
    return reply.require_success("submit").json["task_id"]


def _plain(value: dict) -> object:
    ((kind, content),) = value.items()
    if kind == "arrayValue":
        return [_plain(item) for item in content["values"]]
    return int(content) if kind == "intValue" else content


def await_spans(cluster: Cluster, task_id: str, prefix: str, count: int) -> list[dict]:
    """Exactly `count` spans whose names have the prefix, oldest first. Their attributes are among their keys."""
    events = eventually(lambda: cluster.send("GET", f"/api/v1/tasks/{task_id}/events").json.get("events"), "events")
    path = f"/api/v1/system/traces/{events[0]['traceparent'].split('-')[1]}"

    def read() -> list[dict]:
        documents = [cluster.send("GET", path, url=cluster.node_url(node)).json for node in cluster.nodes]
        scopes = [scope for each in documents for part in each["resourceSpans"] for scope in part["scopeSpans"]]
        found = [span for scope in scopes for span in scope.get("spans", []) if span["name"].startswith(prefix)]
        return found if len(found) >= count else []

    spans = sorted(eventually(read, f"{count} spans {prefix}"), key=lambda span: int(span["startTimeUnixNano"]))
    assert len(spans) == count
    return [span | {pair["key"]: _plain(pair["value"]) for pair in span.get("attributes", [])} for span in spans]

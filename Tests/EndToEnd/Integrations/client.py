"""The cluster as its users see it: the API and the CLI. All that they return is kept, to be searched for leaks."""

import functools
import json
import os
import signal
import subprocess
from collections.abc import Iterable
from pathlib import Path
from typing import Any

import harness
from harness import FINISHED, Cluster, Failure, Reply, execute, unique
from mocks.server import Mock

# Deliveries are retried with a backoff, so this suite waits longer than the others.
eventually = functools.partial(harness.eventually, seconds=90)


class Amas:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster: Cluster = cluster
        self.outputs: list[str] = []

    def url(self, node: str | None = None) -> str:
        return self.cluster.node_url(node) if node else self.cluster.url

    def request(self, method: str, path: str, body: object = None, node: str | None = None, key: str = "") -> Reply:
        headers = {"Idempotency-Key": key} if key else {}
        reply = self.cluster.send(method, f"/api/v1{path}", body, headers=headers, url=self.url(node))
        self.outputs.append(reply.text)
        return reply

    def api(self, method: str, path: str, body: object = None, node: str | None = None, key: str = "") -> Any:
        """Repeats a read, or a write with an idempotency key, while the cluster is unavailable."""

        def attempt() -> Reply | None:
            reply = self.request(method, path, body, node, key)
            return None if reply.status in (0, 502, 503) and (key or method == "GET") else reply

        reply = eventually(attempt, f"{method} {path}")
        assert 200 <= reply.status < 300, f"{method} {path}: {reply}"
        return reply.json

    def cli(self, *arguments: str, stdin: str = "") -> str:
        environment = {"PATH": os.environ["PATH"], "AMAS_URL": self.url(), "AMAS_TOKEN": self.cluster.key}
        command = [self.cluster.amas, *arguments]
        result = subprocess.run(command, env=environment, input=stdin, capture_output=True, text=True)
        self.outputs += [result.stdout, result.stderr]
        assert result.returncode == 0, result.stdout + result.stderr
        return result.stdout

    def listed(self, path: str) -> list[dict]:
        """All pages of a list, whose items are under the path's last component."""
        items, cursor = [], ""
        while True:
            page = self.api("GET", f"{path}?limit=100{cursor}")
            items += page[path.rpartition("/")[2]]
            if not page["next_cursor"]:
                return items
            cursor = f"&cursor={page['next_cursor']}"

    def connect(self, mock: Mock, **config: object) -> dict:
        config = {**mock.config, "requests_per_minute": 60000, **config}
        body = {"name": unique(f"{mock.platform}-"), "platform": mock.platform, "config": config}
        return self.api("POST", "/integrations", {**body, "credentials": mock.credentials}, key=unique("key-"))

    def trigger(self, integration: dict, action: str, node: str | None = None, /, **parameters: object) -> dict:
        path = f"/integrations/{integration['name']}/trigger"
        return self.api("POST", path, {"action": action, "parameters": parameters}, node, unique("key-"))

    def delivery(self, delivery: dict) -> dict:
        return self.api("GET", f"/deliveries/{delivery['delivery_id']}")

    def outcome(self, delivery: dict, expected: str = "delivered") -> dict:
        def read() -> dict | None:
            delivery.update(self.delivery(delivery))
            return None if delivery["status"] in ("pending", "sending") else delivery

        try:
            assert eventually(read, "the delivery to end")["status"] == expected
        except (AssertionError, Failure) as error:
            raise AssertionError(f"expected {expected}: {json.dumps(delivery)[:3000]}") from error
        return delivery

    def perform(self, integration: dict, action: str, /, **parameters: object) -> Any:
        return self.outcome(self.trigger(integration, action, **parameters))["result"]

    def deliveries(self, integration: dict, count: int) -> list[dict]:
        """Waits until the integration has so many deliveries, and for each to succeed."""
        path = f"/integrations/{integration['name']}/deliveries"
        eventually(lambda: len(self.listed(path)) >= count, f"{count} deliveries")
        return [self.outcome(delivery) for delivery in self.listed(path)]

    def events(self, integration: dict) -> list[dict]:
        return self.listed(f"/integrations/{integration['name']}/events")

    def rule(self, source: str, events: list[str], **fields: object) -> dict:
        body = {"name": unique("rule-"), "source": source, "events": events, **fields}
        return self.api("POST", "/rules", body, key=unique("key-"))

    def submit(self, title: str, **fields: object) -> str:
        source = {} if "target" in fields else {"parameters": {"code": "print(1)\n"}}
        body = {"title": title, "task_type": "code_analysis", **source, **fields}
        return self.api("POST", "/tasks", body, key=unique("key-"))["task_id"]

    def upload(self, path: Path, content: str | None = None) -> str:
        """Returns the target `upload:ID`."""
        if content is not None:
            path.write_text(content)
        return self.cli("uploads", "create", str(path)).strip()

    def task(self, task_id: str, expected: str = "completed") -> dict:
        def read() -> dict | None:
            task = self.api("GET", f"/tasks/{task_id}?consistency=strong")
            return task if task["status"] in {expected, *FINISHED} else None

        task = eventually(read, f"the task to be {expected}")
        assert task["status"] == expected, task["error_details"]
        return task

    def settle(self, seconds: float = 90) -> None:
        def is_idle() -> bool:
            status = self.api("GET", "/automation")
            return status["pending_events"] == status["pending_deliveries"] == 0

        eventually(is_idle, "all events and deliveries to be processed", seconds=seconds)

    def postgres(self, program: str, *arguments: str) -> str:
        return execute(program, "--dbname", self.cluster.variables["AMAS_PG"], *arguments)

    def sql(self, query: str) -> list[str]:
        return self.cluster.psql("-c", query).splitlines()

    def files_with(self, texts: Iterable[str], *others: Path) -> list[str]:
        """The files that contain one of the texts, among the cluster's logs, the nodes' data and `others`."""
        command = ["grep", "-rlF", "--file=-", self.cluster.data / "nodes", self.cluster.data / "haproxy.log", *others]
        environment = {"PATH": os.environ["PATH"], "LC_ALL": "C"}
        return execute(*command, exit_codes=(0, 1), env=environment, input="\n".join(texts)).splitlines()

    def stop_postgres(self) -> None:
        os.kill(int((self.cluster.data / "pg.pid").read_text()), signal.SIGINT)
        eventually(lambda: not (self.cluster.data / "pg/data/postmaster.pid").exists(), "PostgreSQL to stop")

    def leader(self, node: str | None = None) -> str:
        return eventually(lambda: self.api("GET", "/cluster", node=node)["leader"], "a leader")

"""A test's own queue, with its worker processes and its receiver."""

import contextlib
import json
import os
import signal
import subprocess
import tempfile
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler
from typing import Any

import amas
import pytest
from harness import NODES, Cluster, Failure, Reply, eventually, typescript, unique
from harness.provider import Provider
from hosts import Host
from runs import Report, Run
from servers import json_reply, serving

# For the tests in which a lease may expire: long enough for a loaded machine, and short enough for hand-offs.
LEASE_SECONDS = 8
NEVER = 3600
# Only turns a hang into a failure.
TIMEOUT = 120


@dataclass
class Suite:
    # None if only runs in memory are selected.
    cluster: Cluster | None
    provider: Provider
    # The command of each SDK's worker.
    commands: dict[str, Sequence[str]]
    # The process with the clusters in memory, for each SDK that has them.
    hosts: dict[str, Host]
    is_closed: bool = False


class Worker(subprocess.Popen):
    is_signalled = False

    def send_signal(self, number: int) -> None:
        """The command may be a wrapper, so its whole process group gets the signal."""
        self.is_signalled = True
        if self.returncode is None:
            os.killpg(self.pid, number)

    def crash(self) -> None:
        self.kill()
        assert self.wait(TIMEOUT) == -signal.SIGKILL

    def stop(self) -> None:
        """Afterwards, the worker has had every effect that it was going to have."""
        self.terminate()
        assert self.wait(TIMEOUT) == 0


class Queue:
    def __init__(self, suite: Suite, sdk: str) -> None:
        self.suite = suite
        self.sdk = sdk
        self.name = unique("queue_")
        self.runs: dict[str, Run] = {}
        self.workers: list[Worker] = []
        # In memory, the agents of a crashed worker run until they notice it. Their reports are ignored.
        self.crashed_workers: set[int] = set()
        self.is_closed = False

    def __enter__(self) -> "Queue":
        self.stack = contextlib.ExitStack()
        self._connect()
        self._receiver = self.stack.enter_context(serving(self._receive))
        return self

    def __exit__(self, _type: object, error: BaseException | None, _traceback: object) -> None:
        with self.stack:
            self.close()
            if error:
                self._output.seek(0)
                error.add_note("\n".join(["Reports, with their attempts:", *map(str, list(self.runs.values())[:20])]))
                error.add_note(f"The workers' last output:\n{self._output.read()[-4000:]}")

    def close(self) -> None:
        self.is_closed = True
        self._kill_workers()
        for run in self.runs.values():
            for gate in run.gates.values():
                gate.open()

    def node_urls(self, first: str = "node1") -> str:
        return ",".join(self.cluster.node_url(node) for node in sorted(NODES, key=lambda node: node != first))

    def agent_id(self, agent: str) -> str:
        return f"{self.name}_{agent}"

    def start(self, *agents: str, version: str = "", url: str = "", sdk: str = "", **overrides: object) -> Worker:
        """Returns once the agents exist, and the version has a worker."""
        settings = {
            "queue": self.name,
            "agents": agents,
            "receiver": f"{self._receiver}/{len(self.workers)}",
            "slots": 128,
            "lease_seconds": 60,
            "idle_seconds": NEVER,
            "grace_seconds": NEVER,
            "child_task_types": [],
            **overrides,
        }
        return self._launch(settings, version, url, sdk)

    def new_run(self) -> Run:
        run = Run(self)
        self.runs[run.title] = run
        return run

    def until(self, read: Callable[[], Any], what: str, interval: float = 0.1) -> Any:
        def poll() -> Any:
            if self.is_closed or self.suite.is_closed:
                raise Failure(f"the test has ended while waiting for: {what}")
            for worker in self.workers:
                if worker.poll() is not None and not worker.is_signalled:
                    raise Failure(f"a worker exited with code {worker.returncode} while waiting for: {what}")
            return read()

        return eventually(poll, what, TIMEOUT, interval)

    def check_replays(self) -> None:
        owners = {}
        for run in self.runs.values():
            run.check_replays()
            for act in (report for report in run.reports if report.kind == "act"):
                owner = run.title, act.label
                assert act.key, f"{owner} has no idempotency key"
                assert owners.setdefault(act.key, owner) == owner, "two checkpoints share an idempotency key"

    def _connect(self) -> None:
        self.cluster = self.suite.cluster
        self.client = self.stack.enter_context(amas.Client(self.node_urls(), self.cluster.key))
        self._output = self.stack.enter_context(tempfile.TemporaryFile("a+", errors="replace"))  # noqa: SIM115

    def _launch(self, settings: dict[str, Any], version: str, url: str, sdk: str) -> Worker:
        environment = {name: value for name, value in os.environ.items() if not name.startswith("AMAS_")}
        environment |= {"AMAS_URL": url or self.cluster.url, "AMAS_TOKEN": self.cluster.key}
        environment |= {"CONFORMANCE": json.dumps(settings)} | ({"AMAS_VERSION": version} if version else {})
        environment["AMAS_DIRECTORY_ROOT"] = self.stack.enter_context(tempfile.TemporaryDirectory())
        command = self.suite.commands.get(sdk or self.sdk) or pytest.skip(typescript.MISSING)
        worker = Worker(command, env=environment, stdout=self._output, stderr=self._output, start_new_session=True)
        self.workers.append(worker)
        for agent in settings["agents"]:
            self._await_on_all_nodes(f"/agents/{settings['queue']}_{agent}", lambda _: True)
        if version:
            self._await_on_all_nodes(
                f"/queues/{self.name}/versions",
                lambda page: any(each["version"] == version and each["workers"] for each in page["versions"]),
            )
        return worker

    def _kill_workers(self) -> None:
        for worker in self.workers:
            worker.kill()
            worker.wait()

    def _await_on_all_nodes(self, path: str, is_ready: Callable[[dict], bool]) -> None:
        def holds(node: str) -> bool:
            reply = self.cluster.send("GET", f"/api/v1{path}", url=self.cluster.node_url(node))
            return reply.status == 200 and is_ready(reply.json)

        self.until(lambda: all(map(holds, NODES)), f"the worker to appear in {path}", 0.25)

    def _receive(self, request: BaseHTTPRequestHandler, body: bytes) -> Reply:
        report = Report(worker=int(request.path[1:]), **json.loads(body))
        return json_reply(self.runs[report.title].respond(report))

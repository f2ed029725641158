"""One task with its descendants, or one conversation: what its agents report, and what the receiver responds."""

import threading
from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, NamedTuple

import amas
from harness import unique

if TYPE_CHECKING:
    from queues import Queue


class Point(NamedTuple):
    """An `act` comes after an effect and before its checkpoint is stored. A `mark` comes after it is stored."""

    kind: str
    label: str
    occurrence: int = 0


@dataclass
class Report:
    worker: int
    title: str
    task_id: str
    attempt: int
    kind: str
    label: str
    key: str | None = None
    # Of an act, what the receiver has responded. Of a mark, what the agent has got.
    value: Any = None
    has_response: bool = False


class Gate:
    """Delays the response to one report."""

    def __init__(self) -> None:
        self.report: Report | None = None
        self.opened = threading.Event()

    def open(self) -> None:
        self.opened.set()


class Run:
    def __init__(self, queue: "Queue") -> None:
        self.queue = queue
        self.client = queue.client
        self.title = unique("run_")
        self.id = ""
        self.reports: list[Report] = []
        self.points: list[Point] = []
        self.gates: dict[Point, Gate] = {}
        # By label. A script runs before the response to an act, and may return fields for it.
        self.scripts: dict[str, Callable[[], dict | None]] = {}
        self.before_response: Callable[[], object] = lambda: None
        self._lock = threading.Lock()

    def respond(self, report: Report) -> dict:
        with self._lock:
            if report.worker in self.queue.crashed_workers:
                return {}
            point = Point(report.kind, report.label, len(self.matching(report.kind, report.label)))
            self.reports.append(report)
            # The number of replays, and so of repeated marks, depends on timing.
            if point.kind == "act" or not point.occurrence:
                self.points.append(point)
            if gate := self.gates.get(point):
                gate.report = report
        if gate:
            gate.opened.wait()
        if self.queue.is_closed or report.worker in self.queue.crashed_workers:
            return {}
        self.before_response()
        response = {}
        if report.kind == "act":
            # No two calls get the same value, so a result shows which call was stored.
            response = {"value": unique(f"{report.label} "), **(self.scripts.get(report.label, dict)() or {})}
            report.value = response["value"]
        report.has_response = True
        return response

    def hold(self, kind: str, label: str, occurrence: int = 0) -> Gate:
        return self.gates.setdefault(Point(kind, label, occurrence), Gate())

    def release(self, worker: int) -> None:
        """Opens the gates that hold a report of this worker."""
        with self._lock:
            for gate in self.gates.values():
                if gate.report and gate.report.worker == worker:
                    gate.open()

    def fail(self, label: str, error: str, times: int = 1000, seconds: float = 0) -> None:
        failures = iter([{"error": error, "seconds": seconds}] * times)
        self.scripts[label] = lambda: next(failures, None)

    def submit(self, agent: str, parameters: dict | None = None, **fields: object) -> "Run":
        """One attempt is the default, so that a retry hides no fault."""
        fields = {"title": self.title, "max_attempts": 1, **fields}
        self.id = self.client.submit(self.queue.agent_id(agent), parameters, **fields).id
        return self

    def send(self, topic: str, *values: object) -> None:
        for value in values:
            self.client.send(self.id, topic, value)

    def matching(self, kind: str, label: str) -> list[Report]:
        return [report for report in self.reports if (report.kind, report.label) == (kind, label)]

    @property
    def acts(self) -> list[str]:
        return [report.label for report in self.reports if report.kind == "act"]

    @property
    def marks(self) -> dict[str, Any]:
        return {report.label: report.value for report in self.reports if report.kind == "mark"}

    def value(self, label: str) -> Any:
        return self.matching("act", label)[-1].value

    def values(self, *labels: str) -> list[Any]:
        return [self.value(label) for label in labels]

    def journal(self, kind: str, task_id: str = "") -> list[dict]:
        return self.client.journal(task_id or self.id, kinds=[kind])

    def attempts(self, task_id: str = "") -> list[str]:
        """The statuses, without those of hand-offs that came as their claim ended, and so never reached a worker."""
        entries = self.journal("attempt", task_id)
        seen = {report.attempt for report in self.reports if report.task_id == (task_id or self.id)}
        return [one["status"] for one in entries if one["attempt"] in seen or one["status"] not in ("lost", "released")]

    def progress(self) -> dict:
        return self.queue.cluster.api("GET", f"/tasks/{self.id}/progress?consistency=strong")

    def await_report(self, kind: str, label: str) -> None:
        self.queue.until(lambda: self.matching(kind, label), f"the {kind} {label!r} of {self.title}")

    def await_passed(self, label: str) -> None:
        """Unlike `await_report`, it does not return while the mark is held for a kill."""
        what = f"{self.title} to pass the mark {label!r}"
        self.queue.until(lambda: any(mark.has_response for mark in self.matching("mark", label)), what)

    def await_suspension(self) -> None:
        self.queue.until(lambda: self.attempts()[-1:] == ["waiting"], f"the suspension of {self.title}", 0.3)

    def await_approval(self) -> dict:
        return self.queue.until(lambda: self.progress()["steps"][0]["open_approvals"], "an approval request", 0.3)[0]

    def finish(self, status: str = "completed", task_id: str = "") -> amas.Task:
        def poll() -> amas.Task | None:
            try:
                return self.client.wait(task_id or self.id, timeout=5.1)
            except TimeoutError:
                return None

        task = self.queue.until(poll, f"the end of {self.title}")
        assert task.status == status, task.error
        return task

    def check_replays(self) -> None:
        """What holds in every test, wherever a worker has died."""
        acts: dict[str, Report] = {}
        marks: dict[str, Report] = {}
        for report in self.reports:
            label = report.label
            if report.kind == "act":
                assert label not in marks, f"the stored checkpoint {label!r} of {self.title} ran again"
                assert report.key == acts.get(label, report).key, f"the idempotency key of {label!r} has changed"
                acts[label] = report
            else:
                first = marks.setdefault(label, report)
                assert report.value == first.value, f"a replay of {self.title} got another value for {label!r}"

    def __str__(self) -> str:
        reports = ", ".join(f"{report.kind} {report.label} ({report.attempt})" for report in self.reports[-30:])
        return f"{self.title} {self.id} held at {[tuple(point) for point in self.gates]}: {reports}"

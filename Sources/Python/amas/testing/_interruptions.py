"""Ends the lease after every checkpoint and before the result, and checks that each replay repeats the earlier runs."""

from collections.abc import Callable

from .._checkpoints.attempt import Attempt
from .._checkpoints.divergence import ADVICE
from .._replay.history import ATTACHMENT_PREFIX, DIRECTORY_PREFIX
from .._values.encoding import encode
from ._cluster import MemoryCluster
from ._task import Json, MemoryTask
from ._transport import MemoryTransport

SHOWN_CHARACTERS: int = 500


class InterruptingTransport(MemoryTransport):
    def __init__(
        self, cluster: MemoryCluster, models_url: str, attempts: Callable[[], list[Attempt]], only_at_end: bool
    ) -> None:
        super().__init__(cluster, models_url)
        self.problems: list[str] = []
        self._only_at_end: bool = only_at_end
        self._attempts: Callable[[], list[Attempt]] = attempts
        self._results: dict[MemoryTask, object] = {}
        self._states: dict[MemoryTask, object] = {}

    def report_lost_step(self, task_id: str, problem: BaseException) -> None:
        """It takes the leases away itself."""

    def store(self, task: MemoryTask, request: Json, content: Json) -> None:
        super().store(task, request, content)
        is_internal = request["name"].startswith(ATTACHMENT_PREFIX) or request.get("call") == DIRECTORY_PREFIX
        if "pending" not in content and not is_internal and not self._only_at_end:
            self._interrupt(task, self._skipped(task, f"it stored {request['name']!r}", is_final=False))

    def complete(self, task: MemoryTask, request: Json) -> None:
        if "result" in request:
            is_first = task not in self._results
            first = self._results.setdefault(task, request["result"])
            problem = self._skipped(task, "it returned", is_final=True)
            state = request.get("conversation", {}).get("state", "unchanged")
            if (first_state := self._states.setdefault(task, state)) != state:
                problem = f"it left ctx.state as {_shown(state)}, but its earlier run as {_shown(first_state)}"
            if first != request["result"]:
                problem = f"it returned {_shown(request['result'])}, but its earlier run {_shown(first)}"
            if is_first or problem:
                self._interrupt(task, problem)
        elif request.get("error", {}).get("diverged"):
            self._interrupt(task, request["error"]["message"].removesuffix(f". {ADVICE}").removesuffix("."))
        super().complete(task, request)

    def _interrupt(self, task: MemoryTask, problem: str | None) -> None:
        """Raises the error that a worker gets for a lost lease."""
        if problem:
            advice = "Put what varies into a checkpoint, and let a checkpoint return what it changes."
            self.problems.append(f"the replay of {task.agent} differs: {problem}. {advice}")
            self.cluster.finish(task, "failed", self.problems[-1])
        else:
            self.cluster.expire(task.lease)
        self.leased(task.lease)

    def _skipped(self, task: MemoryTask, event: str, is_final: bool) -> str | None:
        """After a failure an agent may rightly take another path, and a parallel branch may merely be late."""
        for attempt in self._attempts():
            if attempt.lease.token == task.lease and not task.traceback and (is_final or not attempt.top.is_parallel):
                for entry in attempt.history.checkpoints.identified(""):
                    if entry.identity and "value" in entry.content and not entry.taken_by:
                        return f"{event} without {entry.identity.describe()}, which an earlier run made"
        return None


def _shown(value: object) -> str:
    return encode(value).decode()[:SHOWN_CHARACTERS]

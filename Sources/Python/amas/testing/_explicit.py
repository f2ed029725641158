"""`Environment(explicit=True)`: reports each call whose replay would rely on an inferred rule."""

from collections.abc import Callable

from .._checkpoints.attempt import Attempt
from .._replay.paths import UNKNOWN
from .._replay.tree import Call
from ._relay_detector import RelayDetector


class ExplicitRules(RelayDetector):
    def __init__(self, attempt: Attempt, report: Callable[[str], None]) -> None:
        super().__init__(attempt)
        self._report: Callable[[str], None] = report

    def note_call(self, call: Call, is_request: bool = False) -> None:
        if _is_of_adapter(call):
            return
        branch = call.branch
        if is_request:
            self._refuse(call, "uses ctx.request_approval", "Use ctx.approval.")
        elif call.options.key is not None:
            return
        elif not branch.is_block and (branch.fork or branch.path == UNKNOWN):
            remedy = "Run the task or thread in `with ctx.branch(item_id):`, or give each checkpoint a key."
            self._refuse(call, "is in a parallel task or thread", remedy)
        elif call.has_key and branch.level.root.count((ExplicitRules, call.identity.base)) > 1:
            remedy = f"Give each call a key, as in amas.Checkpoint({call.options.name!r}, key=item_id)."
            self._refuse(call, "repeats a name", remedy)

    def note_abandonment(self, call: Call) -> None:
        if not _is_of_adapter(call) and not call.branch.is_in_race:
            self._refuse(call, "was cancelled by a timeout or a race", "Use ctx.race, ctx.arace or ctx.select.")

    def _refuse(self, call: Call, finding: str, remedy: str) -> None:
        agent = self._attempt.lease.job["agent"]
        self._report(f"{agent} is not explicit: {call.options.name!r} at {call.identity.site} {finding}. {remedy}")


def _is_of_adapter(call: Call) -> bool:
    """An adapter names its own calls. Those inside a tool or a node are the agent's."""
    branch = call.branch
    return call.identity.notes.is_framework or branch.enclosing_run().startswith(f"{branch.level.prefix}run ")

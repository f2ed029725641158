"""Answers LangGraph's `interrupt()` in place, by default with an approval."""

import dataclasses
import functools
import sys
from collections.abc import Callable
from typing import Any

from .._values.conversion import to_plain_json
from ..context import current
from ..errors import Rejected
from ._runs import label, refuse, rejection_text

Handler = Callable[[Any], object]
SUBJECT_CHARACTERS: int = 200


def answering(scratchpad: Any, on_interrupt: Handler | None) -> Any:
    """Users import `interrupt` by name, so it cannot be wrapped. It looks for its result in the node's scratchpad."""
    answer = functools.partial(_answer, on_interrupt)
    return dataclasses.replace(scratchpad, resume=_NoAnswers(), interrupt_counter=lambda: 0, get_null_resume=answer)


class _NoAnswers(list[object]):
    """LangGraph matches answers to interrupts by position, which parallel tools would mix up."""

    def append(self, answer: object) -> None:
        pass


def _answer(on_interrupt: Handler | None, consume: bool = False) -> object:
    """`interrupt()` calls this for its result, but does not pass its arguments."""
    arguments = sys._getframe(1).f_locals
    if not consume:
        return None
    if on_interrupt is None:
        return _request_approval(arguments["value"], arguments["response_schema"])
    if (answer := on_interrupt(arguments["value"])) is None:
        refuse("on_interrupt has returned None, which LangGraph does not accept as a result of interrupt()")
    return answer


def _request_approval(value: Any, schema: object) -> object:
    # These two are the requests of LangChain's HumanInTheLoopMiddleware.
    if isinstance(value, dict) and {"action_requests", "review_configs"} <= value.keys():
        return {"decisions": [_decide(action) for action in value["action_requests"]]}
    if isinstance(value, dict) and value.get("type") == "tool_approval" and {"name", "args"} <= value.keys():
        return _decide(value)
    if schema not in (None, bool):
        refuse("an approval cannot answer an interrupt() with this response_schema; pass on_interrupt to install()")
    subject = value[:SUBJECT_CHARACTERS] if isinstance(value, str) else "Continue the graph"
    details = to_plain_json(value if isinstance(value, dict) else {"value": value})
    try:
        # A node that expects something other than a bool might take False for consent.
        current().request_approval("interrupt", subject, details, catch_rejection=schema is bool)
    except Rejected:
        return False
    return True


def _decide(action: dict[str, Any]) -> dict[str, str]:
    tool = action["name"]
    is_public = tool in current()._public_tools.approved
    try:
        current().request_approval(
            label(tool),
            f"Call {tool}",
            {"tool": tool, "arguments": action["args"]},
            catch_rejection=True,
            public=is_public,
        )
    except Rejected as rejection:
        return {"type": "reject", "message": rejection_text(rejection)}
    return {"type": "approve"}

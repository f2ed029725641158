"""The rules for checkpoints whose function must not run twice."""

import difflib
import functools
import inspect
import logging
from collections.abc import Callable

from .._replay import cancellation
from .._replay.tree import Branch, Call
from .._values.conversion import to_plain_json
from .._values.encoding import clean, encode
from ..errors import Cancelled, NonRetryableError, OutcomeUnknown
from .attempt import Attempt

# The arguments are stored inside an error, which has at most 16 KiB.
ARGUMENTS_BYTES: int = 8_000
# Two swapped letters among four have this ratio.
SIMILARITY: float = 0.75

# The task's journal gets its records too.
_log: logging.Logger = logging.getLogger("amas.replay")
_called_tools: set[str] = set()


def check_allowed(attempt: Attempt, call: Call) -> None:
    if not attempt.lease.supports_once:
        problem = f"checkpoint {call.options.name!r} has once=True, which needs state machine version 14"
        attempt.suspend(NonRetryableError(f"{problem}; finish the cluster's upgrade, and resume the task"))
    refuse_inside(attempt, call.branch, f"checkpoint {call.options.name!r} with once=True")


def refuse_inside(attempt: Attempt, branch: Branch, subject: str) -> None:
    """A wait or an unknown outcome ends the attempt, and the next one could not continue the outer function."""
    if outer := next((call for call in branch.enclosing_calls() if call.options.once), None):
        problem = f"{subject} cannot be inside checkpoint {outer.name!r}, which has once=True; call it before or after"
        attempt.suspend(NonRetryableError(problem))


def warn_of_misspelling(tool: str, once_tools: frozenset[str]) -> None:
    """Takes each call of a framework's tool. An agent may get tools at any time, so no name is known to be wrong."""
    if tool in _called_tools:
        return
    _called_tools.add(tool)
    similar = difflib.get_close_matches(tool, once_tools - _called_tools, n=1, cutoff=SIMILARITY)
    if similar and tool not in once_tools:
        _log.warning(
            "the tool %r can run twice, because once_tools has %r instead; is that misspelt?", tool, similar[0]
        )


def has_started(call: Call) -> bool:
    """Whether an earlier attempt has started the function of a call that has no outcome."""
    return call.options.once and call.entry is not None and call.entry.once == "started"


def unknown_outcome(call: Call, function: Callable[[], object]) -> BaseException:
    """The error for a call that has started. No user can settle a cancelled task, so its compensation must run."""
    error = OutcomeUnknown(call.name)
    # A library may swallow the error.
    _log.warning("%s", error)
    if cancellation.applies_to(call):
        return Cancelled()
    call.shown_arguments = _bounded(_arguments_of(call, function))
    return error


def _arguments_of(call: Call, function: Callable[[], object]) -> object:
    if declared := call.recorded_as.all_arguments or call.recorded_as.arguments:
        return declared[0]
    assert isinstance(function, functools.partial)
    try:
        return dict(inspect.signature(function.func).bind(*function.args, **function.keywords).arguments)
    except (TypeError, ValueError):
        return {**{str(position): value for position, value in enumerate(function.args)}, **function.keywords}


def _bounded(arguments: object) -> object:
    """Cuts each long argument by itself, so that a mail's text does not hide its recipient."""
    if not isinstance(arguments, dict):
        return _shown(arguments, ARGUMENTS_BYTES)
    share = ARGUMENTS_BYTES // max(1, len(arguments))
    return _shown({str(name): _shown(value, share // 2) for name, value in arguments.items()}, ARGUMENTS_BYTES)


def _shown(value: object, size: int) -> object:
    """Of a client or a connection it shows only the class, because its text may have credentials."""
    try:
        plain = to_plain_json(value)
        encoded = encode(plain)
    except Exception:
        return f"<{type(value).__name__}>"
    # Escaping the text once more can double its size.
    return plain if len(encoded) <= size else f"{clean(encoded.decode(), size // 2)} (truncated)"

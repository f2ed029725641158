"""What the adapters declare about their checkpoints for backtests."""

import contextlib
import json
from collections.abc import Callable, Iterable
from typing import Any

from .._backtests.backtest import Backtest
from .._checkpoints.attempt import attempt_of
from .._replay.current import current_branch
from .._worker.proxy import loopback_url
from ..checkpoint import RecordedAs
from ..context import Context, current
from ._objects import TAG

# The address of the clients in `_gateway.py`, which replace it in each request.
GATEWAY_URL: str = "http://amas.invalid/v1"
# For an adapter's own bookkeeping.
INTERNAL: RecordedAs = RecordedAs(is_read_only=True, runs_for_new_code=False, is_reported=False)
# For the part of it that only marks a place in the run.
MARKER: RecordedAs = INTERNAL._replace(has_no_effect=True)
# For what a framework gets from the user's code besides tools, such as its instructions.
CALLBACK: RecordedAs = RecordedAs(is_read_only=True, has_no_effect=True, is_reported=False)


def running_backtest() -> Backtest | None:
    branch = current_branch()
    context = attempt_of(branch).context if branch else None
    return context._backtest if isinstance(context, Context) else None


def is_cluster(url: object) -> bool:
    """Whether a model client with this base URL spends the lease's budget. Anthropic's leaves out `/v1`."""
    root = str(url).rstrip("/").removesuffix("/v1")
    return f"{root}/v1" in (GATEWAY_URL, loopback_url())


def model_turn(urls: Callable[[], Iterable[object]], prompt: object, readable: Callable[[Any], object]) -> RecordedAs:
    """A turn of a model outside the cluster is not read-only, so it gets its record and is reported as hidden."""
    return RecordedAs(
        arguments=(prompt,),
        is_read_only=running_backtest() is not None and all(map(is_cluster, urls())),
        has_no_effect=True,
        is_model_turn=True,
        comparable=lambda stored: _or_whole(readable, untagged(stored)),
    )


def tool_call(tool: str, arguments: object, code: object) -> RecordedAs:
    """The ID of the call is left out, because each new response has other IDs."""
    keys = current()._tool_keys.get(tool)
    identifying = arguments
    if keys is not None and isinstance(arguments, dict):
        identifying = {name: arguments.get(name) for name in keys}
    return RecordedAs(
        kind=f"tool {tool}",
        arguments=(identifying,),
        all_arguments=None if identifying is arguments else (arguments,),
        code=code,
        is_read_only=tool in current()._read_only_tools,
        has_no_effect=tool in current()._read_only_tools,
        comparable=lambda stored: _or_whole(_output, untagged(stored)),
    )


def response(texts: Iterable[str], calls: Iterable[tuple[str, object]]) -> str:
    """What a model has said, without IDs, times and usage."""
    lines = [f"{tool}({json.dumps(parsed(given), ensure_ascii=False, sort_keys=True)})" for tool, given in calls]
    return "\n".join(filter(None, ["".join(texts), *lines]))


def parsed(arguments: object) -> object:
    """The spaces and the order of the members in a model's JSON do not count."""
    if isinstance(arguments, str):
        with contextlib.suppress(ValueError, RecursionError):
            return json.loads(arguments or "{}", parse_constant=str)
    return arguments


def untagged(stored: Any) -> Any:
    if isinstance(stored, list):
        return [untagged(item) for item in stored]
    if not isinstance(stored, dict):
        return stored
    return untagged(stored["value"]) if TAG in stored else {name: untagged(item) for name, item in stored.items()}


def _output(stored: Any) -> object:
    """Each framework wraps a tool's output in an object of its own."""
    result = stored["result"]
    return next((result[name] for name in ("output", "result", "content") if name in result), result)


def _or_whole(readable: Callable[[Any], object], stored: object) -> object:
    """Another release of the framework may have stored another shape."""
    try:
        return readable(stored)
    except (LookupError, TypeError, AttributeError):
        return stored

"""Shows a framework's tool calls in the public turns of conversations."""

import contextlib
import json
from collections.abc import Iterator
from typing import Any

from ..context import current


@contextlib.contextmanager
def showing_tool(tool: str, arguments: object) -> Iterator[dict[str, Any]]:
    """Use it inside the tool's checkpoint. The call has failed unless the block adds `finish_call`'s members."""
    context = current()
    described: dict[str, Any] = {}
    if not context.is_public:
        yield described
        return
    with context.tool_call(tool, _parsed(arguments), public=tool in context._public_tools.shown) as call:
        yield described
        call.failed = not described
        call.result = None if call.failed else _parsed(described["output"])


def _parsed(value: object) -> object:
    if isinstance(value, str) and value.startswith(("{", "[")):
        with contextlib.suppress(ValueError, RecursionError):
            return json.loads(value, parse_constant=str)
    return value

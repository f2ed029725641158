"""Describes tool calls in a task's stream, from which chats in browsers show them."""

import contextlib
import hashlib
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from .._replay.tree import Branch
from .._values.conversion import to_plain_json
from .._values.encoding import clean, encode

# Escaped once more, a value still fits into one item.
VALUE_BYTES: int = 24 << 10


@dataclass
class ToolCall:
    """The block of `Context.tool_call` sets these.

    Attributes:
        result: What a public call shows as its result.
        failed: Shows the call as failed, as an exception does.
    """

    result: object = None
    failed: bool = False


@dataclass(frozen=True)
class PublicTools:
    """The tools of a framework whose arguments and results the public sees, and those that it approves."""

    shown: frozenset[str] = frozenset()
    approved: frozenset[str] = frozenset()


@contextlib.contextmanager
def describing(
    emit: Callable[[object], None], branch: Branch, name: str, arguments: object, is_public: bool
) -> Iterator[ToolCall]:
    # The same in every attempt, because a later one may emit the result.
    place = branch.level.prefix, branch.path, name, branch.count((ToolCall, name))
    call_id = hashlib.blake2b(ascii(place).encode(), digest_size=8).hexdigest()
    content = {"arguments": _bounded(arguments), "public": True} if is_public else {}
    emit({"type": "tool_call", "id": call_id, "name": name, **content})
    call = ToolCall()
    try:
        yield call
    except Exception:
        emit({"type": "tool_result", "id": call_id, "failed": True})
        raise
    content = {"result": _bounded(call.result), "public": True} if is_public and not call.failed else {}
    emit({"type": "tool_result", "id": call_id, "failed": call.failed, **content})


def _bounded(value: object) -> object:
    """It never raises, because the tool may have had its effect."""
    try:
        plain = to_plain_json(value)
        encoded = encode(plain)
    except (TypeError, ValueError, RecursionError):
        return f"({type(value).__name__})"
    return plain if len(encoded) <= VALUE_BYTES else f"{clean(encoded.decode(), VALUE_BYTES)} (truncated)"

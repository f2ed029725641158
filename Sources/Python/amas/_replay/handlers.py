"""Inspects the exception that the running code is handling."""

import ast
import asyncio
import functools
import gc
import linecache
import sys
import threading
from typing import cast

from .._values.exceptions import members_of
from ..errors import Cancelled

# How deep the contexts and members of an exception are searched.
MOST_CONTEXTS: int = 16
# Python 3.10 has no `except*`.
_TRY_STATEMENTS: tuple[type, ...] = (ast.Try, getattr(ast, "TryStar", ast.Try))
# In Python 3.11, `ast.parse` can raise SystemError if another thread parses at the same time.
_parsing: threading.RLock = threading.RLock()


def caught_error() -> BaseException | None:
    """The error whose `except` clause is running. Without the source code, any error that is being handled.

    Only a failed run enters an `except` clause, unlike a `finally` clause or the exit of a `with`.
    """
    error = sys.exc_info()[1]
    if error is None or (trace := error.__traceback__) is None:
        return error
    with _parsing:
        statements = _try_statements(trace.tb_frame.f_code.co_filename)
    if statements is None:
        return error
    failed, current = trace.tb_lineno, trace.tb_frame.f_lineno
    return error if any(failed in body and current in handlers for body, handlers in statements) else None


def is_handling_cancellation() -> bool:
    return _stems_from_cancellation(sys.exc_info()[1], MOST_CONTEXTS)


def _stems_from_cancellation(error: BaseException | None, depth: int) -> bool:
    """A task group turns the `Cancelled` of one task into a `CancelledError` in the others."""
    if error is None or not depth:
        return False
    if isinstance(error, Cancelled | asyncio.CancelledError):
        return True
    return any(_stems_from_cancellation(other, depth - 1) for other in [error.__context__, *members_of(error)])


@functools.lru_cache(maxsize=256)
def _try_statements(path: str) -> list[tuple[range, range]] | None:
    """The lines of the body and of the `except` clauses of each `try` statement."""
    try:
        module = _parse("".join(linecache.getlines(path)))
    except (SyntaxError, ValueError):
        return None
    if not module.body:
        return None
    statements = [cast(ast.Try, node) for node in ast.walk(module) if isinstance(node, _TRY_STATEMENTS)]
    return [
        (range(node.lineno, node.handlers[0].lineno), range(node.handlers[0].lineno, _end(node.handlers[-1])))
        for node in statements
        if node.handlers
    ]


def _end(handler: ast.ExceptHandler) -> int:
    return (handler.end_lineno or handler.lineno) + 1


def _parse(source: str) -> ast.Module:
    """Python 3.11 raises SystemError if a finalizer parses code meanwhile, as one that logs a traceback does."""
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        return ast.parse(source)
    finally:
        if was_enabled:
            gc.enable()

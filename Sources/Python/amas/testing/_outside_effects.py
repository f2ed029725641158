"""Warns of effects outside of checkpoints, which every replay and every backtest repeats."""

import functools
import os
import sys
import warnings
from typing import Any
from urllib.parse import urlsplit

from .._checkpoints.attempt import Attempt, attempt_of
from .._replay.current import current_branch
from ._relay_detector import RelayDetector

_PROCESS_EVENTS: frozenset[str] = frozenset({"subprocess.Popen", "os.system", "os.posix_spawn", "os.spawn"})
_EVENTS: frozenset[str] = _PROCESS_EVENTS | {"socket.connect", "open"}


class OutsideEffectWarning(UserWarning):
    """An agent has opened a connection, started a process or written a file outside of its checkpoints."""


@functools.cache
def watch_effects() -> None:
    """An audit hook cannot be removed, so it ignores all code but the agents of an `Environment`."""
    sys.addaudithook(_audit)


def _audit(event: str, arguments: tuple[Any, ...]) -> None:
    if event not in _EVENTS or not (branch := current_branch()) or branch.level.call or branch.is_shared:
        return
    attempt = attempt_of(branch)
    if isinstance(attempt.observer, RelayDetector) and (effect := _describe(attempt, event, arguments)):
        warnings.warn(
            f"{attempt.lease.job['agent']} {effect} outside of a checkpoint, so each replay and backtest does it "
            "again. Put it into ctx.step.",
            OutsideEffectWarning,
            stacklevel=2,
        )


def _describe(attempt: Attempt, event: str, arguments: tuple[Any, ...]) -> str | None:
    """It names no command line, which may have a secret."""
    if event in _PROCESS_EVENTS:
        return "starts a process"
    if event == "socket.connect":
        address = arguments[1]
        if not isinstance(address, tuple):
            return "opens a connection"
        models = (attempt.lease.transport.url, *attempt.lease.volatile_texts)
        return (
            None if address[1] in (urlsplit(url).port for url in models) else f"connects to {address[0]}:{address[1]}"
        )
    path, _, flags = arguments
    if isinstance(path, int) or not flags & (os.O_WRONLY | os.O_RDWR):
        return None
    name = os.fsdecode(path)
    if attempt.directory and name.startswith(str(attempt.directory.path.parent)):
        # The package restores it between checkpoints, and has its own check for the agent's changes.
        return None
    # An import writes its bytecode, and `ctx.download_upload` writes the same bytes each time.
    is_bytecode = "__pycache__" in name or bool(sys.pycache_prefix and name.startswith(sys.pycache_prefix))
    is_harmless = name == os.devnull or is_bytecode or os.path.basename(name).startswith(".amas-")
    return None if is_harmless else f"writes the file {name}"

"""Stops the programs that an attempt has left running in its directory. It finds them only on Linux."""

import contextlib
import os
import signal
from pathlib import Path

# A program may start another one while the list is read.
MOST_ROUNDS: int = 5


def stop_processes(directory: str, worker_group: int) -> None:
    """Kills the processes whose working directory is inside. They could write into the next attempt's by its path."""
    prefix = f"{os.path.realpath(directory)}/"
    stopped = {os.getpid()}
    for _ in range(MOST_ROUNDS):
        found = {pid for pid in _process_ids() if pid not in stopped and _belongs_to_agent(pid, prefix, worker_group)}
        if not found:
            return
        for pid in found:
            with contextlib.suppress(OSError):
                os.kill(pid, signal.SIGKILL)
        stopped |= found


def _process_ids() -> list[int]:
    with contextlib.suppress(OSError):
        return [int(name) for name in os.listdir("/proc") if name.isdecimal()]
    return []


def _belongs_to_agent(pid: int, prefix: str, worker_group: int) -> bool:
    """A user's shell or editor has a terminal, and is not in the worker's process group."""
    try:
        if not os.readlink(f"/proc/{pid}/cwd").startswith(prefix):
            return False
        _, _, group, _, terminal, *_ = Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()
    except (OSError, ValueError):
        return False
    return not int(terminal) or int(group) == worker_group

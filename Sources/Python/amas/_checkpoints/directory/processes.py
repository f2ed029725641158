"""Stops the programs that an attempt has left running in its directory. It finds them only on Linux."""

import contextlib
import os
import signal
from pathlib import Path

# A program may start another one while the list is read.
MOST_ROUNDS: int = 5


def stop_processes(directory: str, worker_group: int) -> None:
    """Kills the processes that work inside it or name it, because the next attempt has the same path."""
    prefixes = f"{directory}/", f"{os.path.realpath(directory)}/"
    stopped = {os.getpid()}
    for _ in range(MOST_ROUNDS):
        found = {pid for pid in _process_ids() if pid not in stopped and _belongs_to_agent(pid, prefixes, worker_group)}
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


def _belongs_to_agent(pid: int, prefixes: tuple[str, ...], worker_group: int) -> bool:
    """A user's shell or editor has a terminal, and is not in the worker's process group."""
    try:
        arguments = os.fsdecode(Path(f"/proc/{pid}/cmdline").read_bytes())
        if not os.readlink(f"/proc/{pid}/cwd").startswith(prefixes) and not any(each in arguments for each in prefixes):
            return False
        _, _, group, _, terminal, *_ = Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()
    except (OSError, ValueError):
        return False
    return not int(terminal) or int(group) == worker_group

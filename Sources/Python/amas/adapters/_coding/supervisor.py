"""Runs a program, and kills all its processes when it exits or when this script's standard input closes.

The kernel closes that pipe even if the worker is killed. This script runs without the package.

The first line of the input has the arguments of `main` as a JSON array. On the command line, the directory's path would
get this script killed together with the program, before it has stopped the others.
"""

import contextlib
import ctypes
import json
import os
import signal
import subprocess
import sys
import threading
from pathlib import Path

PR_SET_CHILD_SUBREAPER: int = 36
SIGNAL_EXIT_BASE: int = 128


def main(command: list[str], directory: str, input_descriptor: int) -> int:
    if sys.platform == "linux":
        # Orphans become children of this process, also those that have left the program's session.
        ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, *map(ctypes.c_ulong, (1, 0, 0, 0)))
    program = subprocess.Popen(command, stdin=input_descriptor, cwd=directory, start_new_session=True)
    threading.Thread(target=_kill_when_input_closes, args=(program.pid,), daemon=True).start()
    while (ended := os.wait())[0] != program.pid:
        pass
    _kill(-program.pid)
    while children := [child for child in _children() if _kill(child)]:
        for child in children:
            os.waitpid(child, 0)
    code = os.waitstatus_to_exitcode(ended[1])
    return code if code >= 0 else SIGNAL_EXIT_BASE - code


def _kill_when_input_closes(group: int) -> None:
    os.read(0, 1)
    _kill(-group)


def _kill(process_or_group: int) -> bool:
    try:
        os.kill(process_or_group, signal.SIGKILL)
    except OSError:
        return False
    return True


def _children() -> list[int]:
    children = []
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError, IndexError):
            if int((process / "stat").read_bytes().rpartition(b")")[2].split()[1]) == os.getpid():
                children.append(int(process.name))
    return children


if __name__ == "__main__":
    sys.exit(main(*json.loads(sys.stdin.buffer.readline())))

"""Runs one stage, and exits when all its processes have. usage: supervise.py normal|idle COMMAND...

Nodes and databases detach from the script that starts them. As a subreaper this process inherits them, so their CPU
time counts towards the stage, and none of them outlives it.
"""

import contextlib
import ctypes
import os
import signal
import sys
import time
from pathlib import Path

PR_SET_PDEATHSIG = 1
PR_SET_CHILD_SUBREAPER = 36
# How long processes may clean up before they get SIGTERM, and again before they get SIGKILL.
GRACE_SECONDS = 20
SIGNALS = {signal.SIGCHLD, signal.SIGTERM}


def use_idle_priority() -> None:
    os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
    # With sched_autogroup the policy only counts within a session, and sessions have a nice value of their own.
    with contextlib.suppress(OSError):
        Path("/proc/self/autogroup").write_text("19")


def descendants() -> list[int]:
    children: dict[int, list[int]] = {}
    for name in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):
            # The format is "pid (name) state parent ...", and the name may contain anything.
            parent = int(Path("/proc", name, "stat").read_bytes().rpartition(b")")[2].split()[1])
            children.setdefault(parent, []).append(int(name))
    found = children.pop(os.getpid(), [])
    for pid in found:
        found += children.pop(pid, [])
    return found


def wait_for_command(command: int) -> int:
    """Returns the exit code as a shell reports it. SIGTERM reaches the command as Ctrl-C would."""
    while signal.sigwait(SIGNALS) == signal.SIGCHLD:
        while (child := os.waitpid(-1, os.WNOHANG))[0]:
            if child[0] == command:
                code = os.waitstatus_to_exitcode(child[1])
                return code if code >= 0 else 128 - code
    os.killpg(command, signal.SIGINT)
    return 128 + signal.SIGINT


def have_all_exited(seconds: float) -> bool:
    end = time.monotonic() + seconds
    try:
        while (left := end - time.monotonic()) > 0:
            if not os.waitpid(-1, os.WNOHANG)[0]:
                signal.sigtimedwait({signal.SIGCHLD}, left)
    except ChildProcessError:
        return True
    return False


def stop_remaining_processes() -> None:
    number = signal.SIGTERM
    while not have_all_exited(GRACE_SECONDS):
        for pid in descendants():
            with contextlib.suppress(OSError):
                print(
                    f"sending {number.name} to {Path(f'/proc/{pid}/comm').read_text().strip()}, which is still running"
                )
                os.kill(pid, number)
        number = signal.SIGKILL


def main() -> int:
    priority, *command = sys.argv[1:]
    signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)
    prctl = ctypes.CDLL(None).prctl
    prctl(PR_SET_CHILD_SUBREAPER, ctypes.c_ulong(1))
    prctl(PR_SET_PDEATHSIG, ctypes.c_ulong(signal.SIGTERM))
    if priority == "idle":
        use_idle_priority()
    # Python ignores the first two, and a shell ignores the others for a background job.
    ignored = signal.SIGPIPE, signal.SIGXFSZ, signal.SIGINT, signal.SIGQUIT
    pid = os.posix_spawnp(command[0], command, os.environ, setpgroup=0, setsigmask=(), setsigdef=ignored)
    code = wait_for_command(pid)
    stop_remaining_processes()
    return code


if __name__ == "__main__":
    sys.exit(main())

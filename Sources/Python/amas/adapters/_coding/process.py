"""A running program under its supervisor."""

import contextlib
import json
import os
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import IO, Any

from ..._replay.current import Inside
from ..._transport.endpoints import log

SUPERVISOR: Path = Path(__file__).with_name("supervisor.py")
STOP_SECONDS: float = 10
SHOWN_ERROR_BYTES: int = 2_000


@dataclass(frozen=True)
class Line:
    value: dict[str, Any]


@dataclass(frozen=True)
class Exit:
    """The program and all its descendants have ended."""

    code: int
    # The end of the standard error.
    errors: str


class Process:
    def __init__(
        self,
        command: Sequence[str],
        environment: Mapping[str, str],
        directory: Path,
        prompt: str,
        report: Callable[[Line | Exit], None],
    ) -> None:
        with contextlib.ExitStack() as cleanup, tempfile.TemporaryFile() as source:
            errors = cleanup.enter_context(tempfile.TemporaryFile())
            source.write(prompt.encode(errors="replace"))
            source.seek(0)
            # Neither a signal to the worker's group nor the cleanup of the directory may stop the supervisor first.
            self._supervisor: subprocess.Popen[bytes] = subprocess.Popen(
                [sys.executable, "-I", "-S", SUPERVISOR],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=errors,
                pass_fds=[source.fileno()],
                env=environment,
                cwd="/",
                start_new_session=True,
            )
            assert self._supervisor.stdin
            self._supervisor.stdin.write(json.dumps([command, str(directory), source.fileno()]).encode() + b"\n")
            self._supervisor.stdin.flush()
            cleanup.pop_all()
        with Inside(None):
            threading.Thread(target=self._read, args=(errors, report), name="amas-program", daemon=True).start()

    def stop(self) -> None:
        assert self._supervisor.stdin
        self._supervisor.stdin.close()
        try:
            self._supervisor.wait(STOP_SECONDS)
        except subprocess.TimeoutExpired:
            log.warning("the children of process %d still run %d s after SIGKILL", self._supervisor.pid, STOP_SECONDS)

    def _read(self, errors: IO[bytes], report: Callable[[Line | Exit], None]) -> None:
        assert self._supervisor.stdout
        with errors, self._supervisor.stdout as output:
            for line in output:
                if value := json_object(line):
                    report(Line(value))
            code = self._supervisor.wait()
            errors.seek(max(0, errors.seek(0, os.SEEK_END) - SHOWN_ERROR_BYTES))
            report(Exit(code, errors.read().decode(errors="replace").strip()))


def json_object(line: bytes) -> dict[str, Any]:
    """Empty for anything else, such as the notice of a wrapper script."""
    try:
        value = json.loads(line)
    except ValueError:
        return {}
    return value if isinstance(value, dict) else {}

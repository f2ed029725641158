"""Running commands and servers."""

import contextlib
import subprocess
import tempfile
from collections.abc import Callable, Container, Iterator, Sequence
from pathlib import Path
from typing import Any, TypeVar

from .failure import Failure
from .server_logs import watching_logs
from .waiting import eventually

Value = TypeVar("Value")
_QUOTED_CHARACTERS = 3000


def execute(*command: str | Path, exit_codes: Container[int] = (0,), **options: Any) -> str:
    """Returns the standard output. The options are those of `subprocess.run`."""
    result = subprocess.run(command, capture_output=True, encoding="utf-8", **options)
    if result.returncode not in exit_codes:
        output = (result.stdout + result.stderr)[-_QUOTED_CHARACTERS:]
        raise Failure(f"{' '.join(map(str, command))} exited with code {result.returncode}:\n{output}")
    return str(result.stdout)


@contextlib.contextmanager
def running_server(
    command: Sequence[str | Path], is_ready: Callable[[], Value | None], log: Path | None = None, **options: Any
) -> Iterator[Value]:
    """Runs a server until the block ends, and yields the first truthy result of `is_ready`.

    A failed request in `is_ready` means "not yet". The options are those of `subprocess.Popen`.
    """
    with (
        log.open("w+b") if log else tempfile.NamedTemporaryFile() as output,
        subprocess.Popen(command, stdin=subprocess.PIPE, stdout=output, stderr=output, **options) as process,
    ):

        def poll() -> Value | None:
            if process.poll() is not None:
                output.seek(0)
                text = output.read().decode(errors="replace")[-_QUOTED_CHARACTERS:]
                raise Failure(f"{command[0]} exited with code {process.returncode}:\n{text}")
            with contextlib.suppress(OSError, Failure):
                return is_ready()
            return None

        try:
            value = eventually(poll, f"{command[0]} to start")
            with watching_logs(lambda: {Path(command[0]).name: Path(output.name)}):
                yield value
        finally:
            process.terminate()
            try:
                process.wait(60)
            finally:
                process.kill()


def has_exited(process: int) -> bool:
    try:
        return "zombie" in Path(f"/proc/{process}/status").read_text()
    except OSError:
        return True

"""Keeps the worker's API key from a program of the same user, and warns if the program can still read it."""

import contextlib
import ctypes
import itertools
import os
import sys
import threading
from collections.abc import Iterator
from pathlib import Path

from ..._transport.dev_node import running_node
from ..._transport.endpoints import log

PR_SET_DUMPABLE: int = 4
SECRETS: Path = Path("/run/secrets")
MOST_FILES: int = 1_000
FILE_BYTES: int = 64 << 10

# The first warning takes it for good.
_warned: threading.Lock = threading.Lock()


def protect_key(key: str) -> None:
    """Call it before each start of a program. The key may also have appeared somewhere else since."""
    # Only root can trace a process that is not dumpable, or read its environment and its memory.
    arguments = map(ctypes.c_ulong, (0, 0, 0, 0))
    is_hidden = sys.platform == "linux" and ctypes.CDLL(None).prctl(PR_SET_DUMPABLE, *arguments) == 0
    if not _warned.locked() and (causes := list(_exposures(key, is_hidden))) and _warned.acquire(blocking=False):
        log.warning("a coding agent can read this worker's API key: %s", ". Also, ".join(causes).replace(key, "[key]"))


def _exposures(key: str, is_hidden: bool) -> Iterator[str]:
    if not is_hidden:
        yield "this system cannot hide the worker's memory and environment; run the worker in a Linux container"
        return
    if os.geteuid() == 0:
        yield "the worker runs as root; run it as an unprivileged user"
        return
    if process := next(_processes_with(key, "environ"), None):
        yield f"it is in the environment of {process}; give it only to the worker, or run that as another user"
    if process := next(_processes_with(key, "cmdline"), None):
        yield f"it is in the command line of {process}; pass it in AMAS_TOKEN instead"
    if (node := running_node()) and node.key == key:
        yield "it is in the key file of amas dev; run the worker as another user, with a key for its own queue"
    elif file := next((file for file in _likely_files() if _contains(file, key)), None):
        yield f"it is in the file {file}; pass it in AMAS_TOKEN, and keep the file from the worker's user"


def _processes_with(key: str, part: str) -> Iterator[str]:
    """The worker can read what its programs can, which no longer includes its own `environ`."""
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if process.stat().st_uid == os.geteuid() and key.encode() in (process / part).read_bytes():
                yield f"process {process.name} ({(process / 'comm').read_text(errors='replace').strip()})"


def _likely_files() -> Iterator[Path]:
    """The worker is not given the key's file, and cannot search the whole disk for it."""
    yield from map(Path, (*sys.argv, *os.environ.values()))
    places = [(SECRETS, "**/*"), (Path(os.environ.get("CREDENTIALS_DIRECTORY") or SECRETS), "*"), (Path(), "*")]
    for directory, pattern in places:
        with contextlib.suppress(OSError):
            yield from itertools.islice(directory.absolute().glob(pattern), MOST_FILES)


def _contains(file: Path, key: str) -> bool:
    with contextlib.suppress(OSError):
        # Reading a pipe or a device could block.
        if file.is_file():
            with file.open("rb") as content:
                return key.encode() in content.read(FILE_BYTES)
    return False

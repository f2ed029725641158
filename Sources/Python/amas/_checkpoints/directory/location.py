"""Gives one attempt at a time the path of a directory, also among the workers of one machine."""

import contextlib
import hashlib
import os
import re
import secrets
import stat
import threading
import time
from pathlib import Path

from ..._transport.endpoints import log, within
from ..._transport.lease import Lease
from ...errors import Error
from .disk import remove
from .processes import stop_processes
from .trees import AREAS

DEFAULT_ROOT: str = "/var/tmp/amas-directories"
# Has the worker's process group. Nothing without this file is removed from the root.
OWNER: str = "owner"
# How long an attempt waits for the functions of an earlier one that has lost its lease.
LOCK_SECONDS: float = 30
LOCK_POLL_SECONDS: float = 0.01
SWEEP_SECONDS: float = 60

_next_sweeps: dict[str, float] = {}


class Location:
    """`ROOT/KEY`, which has the areas and temporary files."""

    def __init__(self, key: str) -> None:
        self._root: str = os.path.abspath(os.environ.get("AMAS_DIRECTORY_ROOT") or DEFAULT_ROOT)
        self.path: str = f"{self._root}/{_safe_name(key)}"
        self._descriptor: int | None = None
        # Keeps `stop_processes` from reaching those of the next attempt.
        self._holding: threading.Lock = threading.Lock()

    def claim(self, lease: Lease) -> None:
        """Blocks until no other attempt has the path, and leaves its areas empty."""
        os.makedirs(self._root, stat.S_IRWXU, exist_ok=True)
        if self._root == DEFAULT_ROOT:
            _check_private(self._root)
        is_early = within(LOCK_SECONDS)
        while self._descriptor is None:
            with contextlib.suppress(FileExistsError):
                os.mkdir(self.path, stat.S_IRWXU)
            self._descriptor = _lock(self.path)
            if self._descriptor is None and not is_early():
                raise Error(f"an earlier attempt still runs a function in {self.path}; restart its worker")
            lease.ended.wait(LOCK_POLL_SECONDS if self._descriptor is None else 0)
            lease.check()
        _clear(self.path)
        Path(self.path, OWNER).write_text(str(os.getpgrp()))
        for area in AREAS:
            os.mkdir(f"{self.path}/{area}")

    def now(self) -> int:
        """The time that the file system would give to a change. It may be coarser than the clock."""
        os.utime(f"{self.path}/{OWNER}")
        return os.stat(f"{self.path}/{OWNER}").st_ctime_ns

    def stop_processes(self) -> None:
        with self._holding:
            if self._descriptor is not None:
                stop_processes(self.path, os.getpgrp())

    def release(self) -> None:
        """Removes the directory, and from time to time those of workers that were killed."""
        with self._holding:
            if (descriptor := self._descriptor) is None:
                return
            self._descriptor = None
        _remove_locked(self.path, descriptor)
        if time.monotonic() >= _next_sweeps.get(self._root, 0):
            _next_sweeps[self._root] = time.monotonic() + SWEEP_SECONDS
            for path in Path(self._root).glob("*"):
                with contextlib.suppress(OSError, Error):
                    if _owner_of(str(path)) is not None and (abandoned := _lock(str(path))) is not None:
                        _remove_locked(str(path), abandoned)


def _safe_name(key: str) -> str:
    name = re.sub(r"[^A-Za-z0-9_-]", "_", key)[:128]
    return name if name == key else f"{name}-{hashlib.sha256(key.encode()).hexdigest()[:16]}"


def _check_private(path: str) -> None:
    status = os.lstat(path)
    if not stat.S_ISDIR(status.st_mode) or status.st_uid != os.geteuid() or status.st_mode & 0o022:
        raise Error(f"{path} is a link, or another user can write to it; remove it, or set AMAS_DIRECTORY_ROOT")


def _lock(path: str) -> int | None:
    """Returns the descriptor that holds the lock. The kernel releases the lock of a worker that is killed."""
    # Windows lacks this module, and agents without a directory must work there.
    import fcntl

    with contextlib.suppress(BlockingIOError, FileNotFoundError), contextlib.ExitStack() as cleanup:
        _check_private(path)
        descriptor = os.open(path, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
        cleanup.callback(os.close, descriptor)
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        # Its previous holder may have removed it.
        if os.path.samestat(os.fstat(descriptor), os.lstat(path)):
            cleanup.pop_all()
            return descriptor
    return None


def _owner_of(path: str) -> int | None:
    with contextlib.suppress(OSError, ValueError):
        return int(Path(path, OWNER).read_text())
    return None


def _clear(path: str) -> None:
    if (group := _owner_of(path)) is not None:
        stop_processes(path, group)
    for name in set(os.listdir(path)) - {OWNER}:
        # A program that has survived keeps the old directory as its working directory.
        old = f"{path}/old-{secrets.token_hex(4)}"
        os.rename(f"{path}/{name}", old)
        remove(old)


def _remove_locked(path: str, descriptor: int) -> None:
    try:
        _clear(path)
        remove(path)
    except OSError as error:
        log.warning("cannot remove %s: %s", path, error)
    finally:
        os.close(descriptor)

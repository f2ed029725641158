"""Finds the versions of the files in a directory that is not stored. Everything here blocks."""

import contextlib
import hashlib
import heapq
import itertools
import os
import stat
import threading
import time
from collections import deque
from collections.abc import Iterator
from typing import NamedTuple

from .._transport.endpoints import log

ABSENT: str = "absent"
# The directory may be as large as a home directory.
MOST_SCANNED: int = 50_000
FIRST_SCAN_BYTES: int = 256 << 20
# Of a larger file, only this much of the start and of the end is read.
READ_BYTES: int = 1 << 20
# The times of files lag the clock.
TICK_SECONDS: float = 0.02


class Seen(NamedTuple):
    # None if a further change might leave the stamp as it is.
    stamp: tuple[int, int, int] | None
    changed_seconds: int
    # Empty for a file that has not been read.
    version: str


# By relative path.
Scan = dict[str, Seen]


class Scanner:
    """Reads a file again only if it may have changed. Every scan includes the paths in `noted`."""

    def __init__(self, root: str, noted: dict[str, str]) -> None:
        # The version in the last note of each path.
        self.noted: dict[str, str] = noted
        self.lock: threading.RLock = threading.RLock()
        self._root: str = root
        self._latest: Scan = {}
        self._scans: int = 0
        self._has_walked: bool = False

    def scan(self, only_noted: bool = False) -> tuple[int, Scan]:
        """Also returns the number of the scan."""
        with self.lock:
            paths = [] if only_noted else list(itertools.islice(self._paths(), MOST_SCANNED))
            if len(paths) == MOST_SCANNED and len(self._latest) < MOST_SCANNED:
                log.warning("a replay checks only %d files of the workspace %s", MOST_SCANNED, self._root)
            found: Scan = {}
            total_bytes = 0
            for path in dict.fromkeys([*self.noted, *paths]):
                file = os.path.join(self._root, path)
                with contextlib.suppress(OSError):
                    status = os.lstat(file)
                    stamp = status.st_size, status.st_ctime_ns, status.st_ino
                    if (known := self._latest.get(path)) and known.stamp == stamp:
                        found[path] = known
                        continue
                    is_recent = abs(time.time() - status.st_ctime) < TICK_SECONDS
                    total_bytes += min(status.st_size, 2 * READ_BYTES)
                    is_read = self._has_walked or path in self.noted or total_bytes < FIRST_SCAN_BYTES
                    version = version_of(file) if is_read else ""
                    found[path] = Seen(None if is_recent else stamp, int(status.st_ctime), version)
            self._latest = self._latest | found if only_noted else found
            self._has_walked |= not only_noted
            self._scans += 1
            return self._scans, found

    def oldest_other_paths(self, count: int) -> list[str]:
        """The files without a note that have been unchanged for the longest time."""
        others = self._latest.keys() - self.noted.keys()
        return heapq.nsmallest(count, others, key=lambda path: (self._latest[path].changed_seconds, path))

    def _paths(self) -> Iterator[str]:
        """The top levels come first, so that a deep tree of dependencies does not use up the limit."""
        remaining = deque([""])
        while remaining:
            parent = remaining.popleft()
            with contextlib.suppress(OSError), os.scandir(os.path.join(self._root, parent)) as entries:
                for entry in entries:
                    path = os.path.join(parent, entry.name)
                    if entry.is_dir(follow_symlinks=False):
                        remaining.append(path)
                    elif path.isprintable():
                        yield path


def version_of(path: str) -> str:
    """A digest of a file's content or of a link's target. Anything else, and what cannot be read, is `ABSENT`."""
    with contextlib.suppress(OSError):
        status = os.lstat(path)
        digest = hashlib.sha256(f"{stat.S_IFMT(status.st_mode)} {status.st_size} ".encode())
        if stat.S_ISLNK(status.st_mode):
            digest.update(os.fsencode(os.readlink(path)))
        elif stat.S_ISREG(status.st_mode):
            with open(path, "rb") as file:
                digest.update(file.read(READ_BYTES))
                file.seek(max(READ_BYTES, status.st_size - READ_BYTES))
                digest.update(file.read(READ_BYTES))
        else:
            return ABSENT
        return digest.hexdigest()[:16]
    return ABSENT

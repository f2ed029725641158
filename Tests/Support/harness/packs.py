"""Packs of an agent's directory, written and read without either package."""

import io
import os
import stat
import tarfile
from collections.abc import Iterable
from pathlib import Path

MEDIA_TYPE = "application/vnd.amas.directory"
TIME = 1_700_000_000
#: A mode, and then the bytes of a file, the target of a link, or None for a directory.
Entry = tuple[int, bytes | str | None]

DECOMPOSED = "Gro\u0308ße 日本.txt"
LATIN_1 = os.fsdecode(b"caf\xe9")
LONG = "long/" + "n" * 200
FIRST: dict[str, Entry] = {
    "run.sh": (0o755, b"old"),
    "gone": (0o755, None),
    "gone/a": (0o644, b"a"),
    "becomes-link": (0o755, None),
    "becomes-link/a": (0o644, b"a"),
    "becomes-directory": (0o777, "/tmp"),
    "locked": (0o555, None),
    "locked/old": (0o444, b"old"),
    "empty": (0o700, None),
    "long": (0o755, None),
    LONG: (0o600, b"long"),
}
DELETED = ["gone", "gone/a", "becomes-link", "becomes-link/a", "becomes-directory"]
SECOND: dict[str, Entry] = {
    "run.sh": (0o700, b"new"),
    "becomes-link": (0o777, "../outside"),
    "becomes-directory": (0o755, None),
    "becomes-directory/a": (0o644, b""),
    "locked/new": (0o644, b"new"),
    DECOMPOSED: (0o644, b"decomposed"),
    LATIN_1: (0o644, b"latin"),
}
BOTH = {path: entry for path, entry in FIRST.items() if path not in DELETED} | SECOND


def pack(entries: dict[str, Entry], deleted: Iterable[str] = ()) -> bytes:
    """It also has a file in the home of a coding agent, which no user gets."""
    removals = b"".join(os.fsencode(f"files/{path}") + b"\0" for path in deleted)
    members = {"deleted": (0o644, removals)} | {f"files/{path}": entry for path, entry in entries.items()}
    members["home/session"] = (0o600, os.urandom(16))
    output = io.BytesIO()
    with tarfile.open(fileobj=output, mode="w:gz", format=tarfile.PAX_FORMAT) as archive:
        for name, (mode, content) in members.items():
            member = tarfile.TarInfo(name)
            member.mode, member.mtime = mode, TIME
            if isinstance(content, bytes):
                member.size = len(content)
                archive.addfile(member, io.BytesIO(content))
            else:
                member.type = tarfile.DIRTYPE if content is None else tarfile.SYMTYPE
                member.linkname = content or ""
                archive.addfile(member)
    return output.getvalue()


def tree(root: Path) -> dict[str, Entry]:
    """Also checks that each entry has the time that `pack` gives it."""
    entries = {}
    for directory, directories, files in os.walk(root):
        for path in (Path(directory, name) for name in directories + files):
            status = path.lstat()
            assert status.st_mtime == TIME, path
            content = os.readlink(path) if path.is_symlink() else None if path.is_dir() else path.read_bytes()
            entries[str(path.relative_to(root))] = stat.S_IMODE(status.st_mode), content
    return entries

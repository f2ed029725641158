"""Writes and reads packs, which are gzip-compressed tar archives. Neither holds a file in memory."""

import gzip
import hashlib
import io
import os
import stat
import tarfile
import zlib
from collections.abc import Callable
from decimal import Decimal
from typing import IO, BinaryIO

from .trees import AREAS, DirectoryError, Item, Pack

DELETED: str = "deleted"
CHUNK_BYTES: int = 1 << 18
NANOSECONDS: int = 10**9
LINK_MODE: int = stat.S_IFLNK | 0o777
# A checkpoint waits for its pack, so speed matters more than size.
COMPRESSION_LEVEL: int = 1
# Returns where a file of the pack is written, or None to skip it.
Destination = Callable[[str], str | None]


class ChangedWhileRead(Exception):
    """Its argument is the path."""


class _HashingReader:
    def __init__(self, path: str, file: IO[bytes], check: Callable[[], None]) -> None:
        self.digest = hashlib.sha256()
        self._path: str = path
        self._file: IO[bytes] = file
        self._check: Callable[[], None] = check

    def read(self, size: int = CHUNK_BYTES, /) -> bytes:
        self._check()
        chunk = self._file.read(size)
        if len(chunk) < size:
            raise ChangedWhileRead(self._path)
        self.digest.update(chunk)
        return chunk


def open_file(path: str) -> BinaryIO | None:
    """None if it has vanished. It may also have been replaced, so this follows no link and waits for no pipe."""
    try:
        descriptor = os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
    except (FileNotFoundError, NotADirectoryError):
        return None
    return os.fdopen(descriptor, "rb")


def digest_of(file: IO[bytes], copy: IO[bytes] | None = None) -> str:
    digest = hashlib.sha256()
    while chunk := file.read(CHUNK_BYTES):
        digest.update(chunk)
        if copy:
            copy.write(chunk)
    return digest.hexdigest()


def write_pack(target: BinaryIO, root: str, pack: Pack, check: Callable[[], None]) -> Pack:
    """Returns the pack with the digests of its files, and without those that have vanished."""
    written = Pack(pack.deleted, {})
    with (
        gzip.GzipFile("", "wb", COMPRESSION_LEVEL, target, mtime=0) as compressed,
        tarfile.TarFile(fileobj=compressed, mode="w", format=tarfile.PAX_FORMAT, copybufsize=CHUNK_BYTES) as archive,
    ):
        if pack.deleted:
            paths = b"".join(os.fsencode(path) + b"\0" for path in pack.deleted)
            archive.addfile(_header(DELETED, Item(stat.S_IFREG | 0o644, 0, len(paths))), io.BytesIO(paths))
        for path, item in sorted(pack.items.items()):
            if not item.is_file:
                archive.addfile(_header(path, item))
                written.items[path] = item
            elif file := open_file(f"{root}/{path}"):
                with file:
                    reader = _HashingReader(path, file, check)
                    archive.addfile(_header(path, item), reader)
                written.items[path] = item._replace(content=reader.digest.hexdigest())
    return written


def read_pack(source: IO[bytes], destination: Destination) -> Pack:
    """A member's name never decides where it is written."""
    pack = Pack([], {})
    try:
        with gzip.GzipFile(fileobj=source, mode="rb") as compressed, tarfile.TarFile(fileobj=compressed) as archive:
            for member in archive:
                if member.name == DELETED and member.isreg():
                    paths = _content_of(archive, member).read().split(b"\0")[:-1]
                    pack.deleted.extend(map(os.fsdecode, paths))
                else:
                    pack.items[member.name] = _read_member(archive, member, destination)
    except (tarfile.TarError, gzip.BadGzipFile, zlib.error, EOFError, ArithmeticError) as error:
        raise DirectoryError(f"a pack is not a valid archive: {error}") from None
    return pack


def _header(path: str, item: Item) -> tarfile.TarInfo:
    header = tarfile.TarInfo(path)
    header.mode = stat.S_IMODE(item.mode)
    header.size = item.size
    header.mtime = item.modified_nanoseconds // NANOSECONDS
    header.pax_headers = {"mtime": f"{Decimal(f'{item.modified_nanoseconds}e-9'):f}"}
    if item.is_directory:
        header.type = tarfile.DIRTYPE
    elif not item.is_file:
        header.type = tarfile.SYMTYPE
        header.linkname = item.content
    return header


def _read_member(archive: tarfile.TarFile, member: tarfile.TarInfo, destination: Destination) -> Item:
    area, *names = member.name.split("/")
    is_inside = area in AREAS and names and not {"", ".", ".."}.intersection(names) and "\0" not in member.name
    if not is_inside or not (member.isreg() or member.isdir() or member.issym()):
        raise DirectoryError(f"a pack has the invalid member {member.name!r}")
    # The agent's own decimal context must not round the time, so this uses no decimal arithmetic.
    numerator, denominator = Decimal(member.pax_headers.get("mtime", member.mtime)).as_integer_ratio()
    modified = numerator * NANOSECONDS // denominator
    permissions = member.mode & 0o777
    if member.isdir():
        return Item(stat.S_IFDIR | permissions, modified)
    if member.issym():
        return Item(LINK_MODE, modified, content=member.linkname)
    if path := destination(member.name):
        with open(path, "xb") as copy:
            digest = digest_of(_content_of(archive, member), copy)
    else:
        digest = digest_of(_content_of(archive, member))
    return Item(stat.S_IFREG | permissions, modified, member.size, digest)


def _content_of(archive: tarfile.TarFile, member: tarfile.TarInfo) -> IO[bytes]:
    content = archive.extractfile(member)
    assert content
    return content

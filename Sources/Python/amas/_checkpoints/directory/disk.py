"""Reads and changes the real directory. Nothing here follows a symbolic link."""

import contextlib
import os
import stat
from collections.abc import Mapping

from .archive import LINK_MODE, digest_of, open_file
from .options import Exclusions
from .trees import AREAS, DirectoryError, Item, Tree, has_parent, pack_between, parent_of

# The mode, size, modification time, status change time and inode. A plain tuple keeps the scan fast.
Stamp = tuple[int, int, int, int, int]
_STORED_TYPES: frozenset[int] = frozenset({stat.S_IFREG, stat.S_IFDIR, stat.S_IFLNK})
_DIRECTORY_FLAGS: int = os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW


def scan(root: str, exclusions: Exclusions) -> dict[str, Stamp]:
    """Runs after every checkpoint, so it does little more than one `lstat` for each path."""
    stamps: dict[str, Stamp] = {}
    excluded = exclusions.expression
    remaining = list(AREAS)
    for area in AREAS:
        _create_area(root, area)
    while remaining:
        parent = remaining.pop()
        try:
            descriptor = os.open(f"{root}/{parent}", _DIRECTORY_FLAGS)
        except (FileNotFoundError, NotADirectoryError):
            stamps.pop(parent, None)
            continue
        try:
            for name in os.listdir(descriptor):
                path = f"{parent}/{name}"
                if excluded and excluded.match(path):
                    continue
                try:
                    status = os.lstat(name, dir_fd=descriptor)
                except FileNotFoundError:
                    continue
                kind = stat.S_IFMT(status.st_mode)
                if kind in _STORED_TYPES:
                    stamps[path] = status.st_mode, status.st_size, status.st_mtime_ns, status.st_ctime_ns, status.st_ino
                    if kind == stat.S_IFDIR:
                        remaining.append(path)
        finally:
            os.close(descriptor)
    return stamps


def item_at(path: str, stamp: Stamp, known: Item | None) -> Item | None:
    """None if it has vanished. It reads a file only if its content alone could differ from `known`."""
    mode, size, modified, _, _ = stamp
    mode = stat.S_IFMT(mode) | mode & 0o777
    if stat.S_ISDIR(mode):
        return Item(mode, modified)
    if stat.S_ISLNK(mode):
        with contextlib.suppress(FileNotFoundError, NotADirectoryError):
            return Item(LINK_MODE, modified, content=os.readlink(path))
        return None
    item = Item(mode, modified, size)
    if not known or known._replace(content="") != item:
        return item
    if not (file := open_file(path)):
        return None
    with file:
        return item._replace(content=digest_of(file))


def changed_at(stamp: Stamp) -> int:
    return stamp[3]


def apply(root: str, present: Tree, wanted: Tree, sources: Mapping[str, str]) -> None:
    """Turns `present` into `wanted`. `sources` has a temporary file with the content of each file that differs."""
    changes = pack_between(present, wanted)
    if orphans := [path for path in wanted if not has_parent(wanted, path)]:
        raise DirectoryError(f"a snapshot has the path {orphans[0]!r} without a directory above it")
    parents = {parent_of(path) for path in [*changes.deleted, *changes.items]}
    for path in sorted(parents):
        if path in present and present[path].is_directory:
            os.chmod(f"{root}/{path}", stat.S_IRWXU)
    for path in reversed(changes.deleted):
        remove(f"{root}/{path}")
    # Links come last, so that nothing is written through one, even on a file system that ignores case.
    for path, item in sorted(changes.items.items(), key=lambda entry: (entry[1].mode == LINK_MODE, entry[0])):
        target = f"{root}/{path}"
        if item.is_file:
            _set_attributes(sources[path], item)
            os.replace(sources[path], target)
        elif not item.is_directory:
            with contextlib.suppress(FileNotFoundError):
                os.unlink(target)
            os.symlink(item.content, target)
            os.utime(target, ns=(item.modified_nanoseconds,) * 2, follow_symlinks=False)
        elif not (path in present and present[path].is_directory):
            # The scan has skipped a socket or a pipe of this name.
            remove(target)
            os.mkdir(target, stat.S_IRWXU)
    for path in sorted(parents | changes.items.keys(), reverse=True):
        if path in wanted and wanted[path].is_directory:
            _set_attributes(f"{root}/{path}", wanted[path])


def remove(path: str) -> None:
    """Also removes read-only directories, such as those of Go's module cache."""
    remaining = [path]
    directories = []
    while remaining:
        current = remaining.pop()
        with contextlib.suppress(FileNotFoundError):
            if stat.S_ISDIR(os.lstat(current).st_mode):
                os.chmod(current, stat.S_IRWXU)
                remaining += (f"{current}/{name}" for name in os.listdir(current))
                directories.append(current)
            else:
                os.unlink(current)
    for directory in reversed(directories):
        with contextlib.suppress(FileNotFoundError):
            os.rmdir(directory)


def _create_area(root: str, area: str) -> None:
    """A function may have removed it, for example to start again."""
    try:
        if not stat.S_ISDIR(os.lstat(f"{root}/{area}").st_mode):
            raise DirectoryError(f"{root}/{area} was replaced by a file or a link")
    except FileNotFoundError:
        os.mkdir(f"{root}/{area}")


def _set_attributes(path: str, item: Item) -> None:
    os.utime(path, ns=(item.modified_nanoseconds,) * 2)
    os.chmod(path, stat.S_IMODE(item.mode))

"""Turns the real directory into a snapshot, and a snapshot into the real directory."""

import functools
import os
import tempfile
from collections import Counter
from collections.abc import Callable, Collection, Iterable
from pathlib import Path

from ..._transport.lease import Lease
from ..._transport.lease_files import LeaseFiles
from ..._transport.new_files import NewFile
from ...errors import NonRetryableError
from . import disk
from .archive import ChangedWhileRead, read_pack, write_pack
from .location import Location
from .options import Directory, Exclusions
from .trees import (
    FILES,
    DirectoryError,
    Pack,
    Snapshot,
    Tree,
    differences,
    pack_between,
    packs_to_keep,
    transfer,
    tree_of,
)

MEDIA_TYPE: str = "application/vnd.amas.directory"
CAPTURE_TRIES: int = 5
SHOWN_PATHS: int = 5


class WorkingCopy:
    """Its methods block, and one thread at a time may call them."""

    def __init__(self, lease: Lease, location: Location, options: Directory) -> None:
        self.exclusions: Exclusions = Exclusions()
        self.exclusions.add(FILES, options.exclude)
        # What the disk had after the last capture or checkout. None while its later changes are to be discarded.
        self.snapshot: Snapshot | None = ()
        self._lease: Lease = lease
        self._files: LeaseFiles = LeaseFiles(lease)
        self._location: Location = location
        self._options: Directory = options
        self._packs: dict[str, Pack] = {}
        self._tree: Tree = {}
        # A path with this stamp is known to have its item in the tree.
        self._stamps: dict[str, disk.Stamp] = {}
        # Temporary files with the content of packs, by the pack's ID and the path.
        self._staged: dict[tuple[str, str], str] = {}
        self._staging: str = f"{location.path}/staging"

    def changed_paths(self) -> list[str]:
        """The changes since the last capture or checkout."""
        return differences(self._tree, self._observe()[0])

    def paths_between(self, old: Snapshot, new: Snapshot) -> list[str]:
        return differences(self._tree_of(old), self._tree_of(new))

    def capture(self) -> Snapshot:
        """Uploads a pack if the disk has changed."""
        assert self.snapshot is not None
        return self._capture(self.snapshot)

    def checkout(self, snapshot: Snapshot) -> None:
        if snapshot != self.snapshot:
            self._write(lambda: self._tree_of(snapshot, stages=True), snapshot)
            self.snapshot = snapshot

    def transfer(self, changes: Collection[tuple[Snapshot, Snapshot]], target: Snapshot) -> list[str]:
        """Makes each change from one snapshot to another in `target`, path by path. Returns the conflicts.

        The result is on the disk, and becomes `snapshot`.
        """
        tree = self._tree_of(target)
        conflicts = [path for old, new in changes for path in transfer(self._tree_of(old), self._tree_of(new), tree)]
        self._write(lambda: tree, [*target, *(pack for _, new in changes for pack in new)])
        self._tree = self._tree_of(target)
        for path, item in tree.items():
            if self._tree.get(path) != item:
                self._stamps.pop(path, None)
        self._capture(target)
        return conflicts

    def _observe(self) -> tuple[Tree, dict[str, disk.Stamp]]:
        """The tree on the disk, and the stamps that will show any further change."""
        stamps = disk.scan(self._location.path, self.exclusions)
        if stamps == self._stamps and len(stamps) == len(self._tree):
            return self._tree, stamps
        now = self._location.now()
        tree = {path: self._tree[path] for path, stamp in stamps.items() if self._stamps.get(path) == stamp}
        for path in stamps.keys() - tree.keys():
            if item := disk.item_at(f"{self._location.path}/{path}", stamps[path], self._tree.get(path)):
                tree[path] = item
            # A second change within the same tick of the clock would leave the stamp as it is.
            if not item or disk.changed_at(stamps[path]) >= now:
                del stamps[path]
        return tree, stamps

    def _capture(self, base: Snapshot) -> Snapshot:
        for remaining in reversed(range(CAPTURE_TRIES)):
            tree, stamps = self._observe()
            if tree is self._tree or not differences(self._tree, tree):
                self.snapshot = base
                break
            self._check_limits(tree)
            try:
                self.snapshot = self._upload(base, tree)
            except ChangedWhileRead as change:
                if not remaining:
                    raise OSError(f"{change} keeps changing; stop the program that writes it, or exclude it") from None
            else:
                self._tree = self._tree_of(self.snapshot)
                stamps = {path: stamp for path, stamp in stamps.items() if path in self._tree}
                tree = self._tree
                break
        if tree is not self._tree:
            # The next pack stores the new times of directories.
            stamps = {path: stamp for path, stamp in stamps.items() if tree[path] == self._tree[path]}
        self._stamps = stamps
        assert self.snapshot is not None
        return self.snapshot

    def _upload(self, base: Snapshot, tree: Tree) -> Snapshot:
        packs = [self._packs[pack_id] for pack_id in base]
        pack = pack_between(self._tree, tree)
        older = self._tree
        if (kept := packs_to_keep(packs, tree, pack)) < len(packs):
            older = tree_of(packs[:kept])
            pack = pack_between(older, tree)
        path = Path(self._location.path, "pack")
        try:
            with path.open("wb") as target:
                written = write_pack(target, self._location.path, pack, self._lease.check)
            # Without its deletion, an older pack would bring back a file that has vanished.
            if vanished := (pack.items.keys() - written.items.keys()) & older.keys():
                raise ChangedWhileRead(min(vanished))
            stored = self._files.create(NewFile(path, f"directory-{self._lease.job['task_id']}.tar.gz", MEDIA_TYPE))
        except NonRetryableError as error:
            raise DirectoryError(f"{error}. {_largest_paths(pack.items)}") from None
        finally:
            path.unlink(missing_ok=True)
        self._packs[stored.id] = written
        return (*base[:kept], stored.id)

    def _check_limits(self, tree: Tree) -> None:
        options = self._options
        if len(tree) > options.max_files:
            largest = _largest_paths(tree, counts_files=True)
            raise DirectoryError(f"it has {len(tree)} files, and max_files is {options.max_files}. {largest}")
        if (size := sum(item.size for item in tree.values())) > options.max_megabytes << 20:
            limit = f"max_megabytes is {options.max_megabytes}"
            raise DirectoryError(f"it has {size / 2**20:.1f} MiB, and {limit}. {_largest_paths(tree)}")

    def _write(self, read_tree: Callable[[], Tree], packs: Iterable[str]) -> None:
        """Puts a tree on the disk. `packs` have its files."""
        self.snapshot = None
        os.makedirs(self._staging, exist_ok=True)
        try:
            wanted = read_tree()
            present, _ = self._observe()
            missing = {path: item for path, item in pack_between(present, wanted).items.items() if item.is_file}
            sources: dict[str, str] = {}
            # A pack that has been staged is not read again.
            staged = {pack_id for pack_id, _ in self._staged}
            for pack_id in sorted(packs, key=lambda each: (each not in staged, len(self._packs[each].items))):
                items = self._packs[pack_id].items
                paths = {path for path in missing.keys() & items.keys() if missing[path] == items[path]}
                if paths and pack_id not in staged:
                    self._read(pack_id, paths.__contains__)
                for path in paths:
                    sources[path] = self._staged[pack_id, path]
                    del missing[path]
            self._stamps = {}
            disk.apply(self._location.path, present, wanted, sources)
        finally:
            self._staged.clear()
            disk.remove(self._staging)
        stamps = disk.scan(self._location.path, self.exclusions)
        now = self._location.now()
        self._tree = wanted
        self._stamps = {path: each for path, each in stamps.items() if path in wanted and disk.changed_at(each) < now}

    def _tree_of(self, snapshot: Snapshot, stages: bool = False) -> Tree:
        """With `stages`, the files of a new pack are kept, so that a restore reads it once."""
        for pack_id in snapshot:
            if pack_id not in self._packs:
                self._read(pack_id, lambda path: stages and not self.exclusions.matches(path))
        return tree_of(self._packs[pack_id] for pack_id in snapshot)

    def _read(self, pack_id: str, is_wanted: Callable[[str], bool]) -> None:
        with tempfile.TemporaryFile(dir=self._location.path) as content:
            try:
                self._files.download_by_id(pack_id, content)
            except NonRetryableError as error:
                raise DirectoryError(f"the cluster has lost one of its packs: {error}") from None
            content.seek(0)
            pack = read_pack(content, functools.partial(self._stage, pack_id, is_wanted))
        items = {path: item for path, item in pack.items.items() if not self.exclusions.matches(path)}
        self._packs[pack_id] = Pack(pack.deleted, items)

    def _stage(self, pack_id: str, is_wanted: Callable[[str], bool], path: str) -> str | None:
        self._lease.check()
        if not is_wanted(path):
            return None
        return self._staged.setdefault((pack_id, path), f"{self._staging}/{len(self._staged)}")


def _largest_paths(tree: Tree, counts_files: bool = False) -> str:
    totals: Counter[str] = Counter()
    for path, item in tree.items():
        totals["/".join(path.split("/")[:2]).removeprefix(f"{FILES}/")] += 1 if counts_files else item.size
    shown = (
        f"{path!r} ({total} files)" if counts_files else f"{path!r} ({total / 2**20:.1f} MiB)"
        for path, total in totals.most_common(SHOWN_PATHS)
    )
    return f"The largest paths are {', '.join(shown)}; remove or exclude them, or raise the limit"

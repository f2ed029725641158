"""The content of a directory as a value, and what can be computed from such values."""

import stat
from collections import Counter
from collections.abc import Iterable, Sequence
from itertools import accumulate, takewhile
from typing import NamedTuple

FILES: str = "files"
HOME: str = "home"
AREAS: tuple[str, ...] = (FILES, HOME)
MOST_PACKS: int = 32
# A tar header with its extended header.
HEADER_BYTES: int = 1_536
# In a list that is half full, a new pack replaces the newest ones if it is this many times larger.
ABSORBING_RATIO: int = 8


class Item(NamedTuple):
    """A file, a directory or a symbolic link."""

    # The type and the permissions, as in `st_mode`.
    mode: int
    modified_nanoseconds: int
    size: int = 0
    # A file's digest, or a link's target. Empty for a file that has not been read.
    content: str = ""

    @property
    def is_directory(self) -> bool:
        return stat.S_ISDIR(self.mode)

    @property
    def is_file(self) -> bool:
        return stat.S_ISREG(self.mode)


# By path, which starts with an area.
Tree = dict[str, Item]
# The IDs of packs, oldest first.
Snapshot = tuple[str, ...]


class Pack(NamedTuple):
    deleted: list[str]
    items: Tree


class DirectoryError(Exception):
    """Another attempt would have the same problem."""


def tree_of(packs: Iterable[Pack]) -> Tree:
    tree: Tree = {}
    for pack in packs:
        for path in pack.deleted:
            tree.pop(path, None)
        tree.update(pack.items)
    return tree


def pack_between(old: Tree, new: Tree) -> Pack:
    items = {path: item for path, item in new.items() if old.get(path) != item}
    retyped = [
        path for path, item in items.items() if path in old and stat.S_IFMT(old[path].mode) != stat.S_IFMT(item.mode)
    ]
    return Pack(sorted([*(old.keys() - new.keys()), *retyped]), items)


def differences(old: Tree, new: Tree) -> list[str]:
    """The paths that differ in more than a directory's time."""
    pack = pack_between(old, new)
    return sorted({*pack.deleted, *(path for path, item in pack.items.items() if not _is_same(old.get(path), item))})


def transfer(old: Tree, new: Tree, target: Tree) -> list[str]:
    """Makes the changes from `old` to `new` in `target`. Returns the paths that it leaves because of other changes."""
    paths = [path for path in differences(old, new) if not _is_same(target.get(path), new.get(path))]
    conflicts = {path for path in paths if not _is_same(target.get(path), old.get(path))}
    children = Counter(map(parent_of, target))
    for path in reversed(paths):
        if path in conflicts or (path in new and new[path].is_directory):
            continue
        if children[path]:
            conflicts.add(path)
        elif path not in new:
            del target[path]
            children[parent_of(path)] -= 1
    for path in paths:
        if path in new and path not in conflicts:
            if has_parent(target, path):
                target[path] = new[path]
            else:
                conflicts.add(path)
    return sorted(conflicts)


def parent_of(path: str) -> str:
    return path.rpartition("/")[0]


def has_parent(tree: Tree, path: str) -> bool:
    parent = parent_of(path)
    return parent in AREAS or (parent in tree and tree[parent].is_directory)


def packs_to_keep(packs: Sequence[Pack], tree: Tree, changes: Pack) -> int:
    """How many of the oldest packs stay in the next snapshot. The new pack takes in the live content of the others."""
    if len(packs) < MOST_PACKS // 2:
        return len(packs)
    # A large pack at the end of a long list would be rewritten by the next merge, so it takes in the small ones.
    allowance = _live_bytes(changes, tree) // ABSORBING_RATIO
    newest_first = (_live_bytes(pack, tree) for pack in reversed(packs))
    if len(packs) < MOST_PACKS:
        return len(packs) - sum(1 for _ in takewhile(lambda total: total <= allowance, accumulate(newest_first)))
    totals = list(accumulate(newest_first))
    # With n free places, about n * n / 2 further packs can be written before this merge's result is rewritten.
    cheapest = min(range(1, len(packs) + 1), key=lambda count: totals[count - 1] / count**2)
    absorbed = sum(total <= allowance for total in totals)
    return min(len(packs) - max(cheapest, absorbed), MOST_PACKS - 1)


def _live_bytes(pack: Pack, tree: Tree) -> int:
    live = (HEADER_BYTES + item.size for path, item in pack.items.items() if tree.get(path) == item)
    return HEADER_BYTES + sum(live) + sum(map(len, pack.deleted))


def _is_same(first: Item | None, second: Item | None) -> bool:
    return first == second or bool(first and second and first.is_directory and first.mode == second.mode)

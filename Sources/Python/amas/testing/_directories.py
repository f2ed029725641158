"""Reads a snapshot of `ctx.directory` from the files of a cluster in memory."""

import io
import os
import tarfile
from collections.abc import Iterable

from .._checkpoints.directory.archive import DELETED
from .._checkpoints.directory.trees import FILES
from ._files import MemoryFiles


def files_of(store: MemoryFiles, owner: str, packs: Iterable[str]) -> dict[str, bytes]:
    files: dict[str, bytes] = {}
    for pack in packs:
        with tarfile.open(fileobj=io.BytesIO(store.get(owner, pack).content)) as archive:
            for member in archive:
                if not member.isreg() or not (content := archive.extractfile(member)):
                    continue
                if member.name == DELETED:
                    for path in content.read().split(b"\0"):
                        files.pop(os.fsdecode(path), None)
                else:
                    files[member.name] = content.read()
    prefix = f"{FILES}/"
    return {path.removeprefix(prefix): files[path] for path in sorted(files) if path.startswith(prefix)}

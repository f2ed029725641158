"""Checks the file backends of deepagents, whose graphs the LangGraph adapter makes durable."""

import functools
import sys
from collections.abc import Callable
from types import ModuleType
from typing import Any

from ._outside_files import OutsideFiles, watch_own_checkpoints
from ._runs import wrap

REMEDY: str = "pass root_dir=ctx.directory to the backend"
# Their async twins call these in a thread.
READING: tuple[str, ...] = ("ls", "read", "grep", "glob", "download_files")
WRITING: tuple[str, ...] = ("write", "edit", "delete", "upload_files")


def watch_backends() -> None:
    """The agent may import the package after it has installed the adapter, or not at all."""
    if backends := sys.modules.get("deepagents.backends"):
        _wrap_backends(backends)
        watch_own_checkpoints(REMEDY)


@functools.cache
def _wrap_backends(backends: ModuleType) -> None:
    methods: list[tuple[str, str, Callable[..., object]]] = [
        *(("FilesystemBackend", name, functools.partial(_use, False)) for name in READING),
        *(("FilesystemBackend", name, functools.partial(_use, True)) for name in WRITING),
        ("LocalShellBackend", "execute", functools.partial(_use, True)),
        ("LocalShellBackend", "aexecute", _use_async),
    ]
    for class_name, name, replacement in methods:
        # Older releases lack some of them.
        if hasattr(owner := getattr(backends, class_name, None), name):
            wrap(owner, name, replacement)


def _use(may_write: bool, original: Callable[..., Any], backend: Any, /, *args: object, **kwargs: object) -> Any:
    with OutsideFiles(backend.cwd, REMEDY).using(may_write):
        return original(backend, *args, **kwargs)


async def _use_async(original: Callable[..., Any], backend: Any, /, *args: object, **kwargs: object) -> Any:
    async with OutsideFiles(backend.cwd, REMEDY).using_async():
        return await original(backend, *args, **kwargs)

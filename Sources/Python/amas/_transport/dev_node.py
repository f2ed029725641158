"""Finds the user's running `amas dev`, as the command line does."""

import json
import os
from pathlib import Path
from typing import NamedTuple


class DevNode(NamedTuple):
    url: str
    key: str


def running_node() -> DevNode | None:
    """The node locks its file. Without the lock, another program may have the port, and must not get the key."""
    if not hasattr(os, "lockf"):
        return None
    try:
        with (_configuration_directory() / "amas" / "dev.json").open("rb") as file:
            if not _is_locked(file.fileno()):
                return None
            fields = json.load(file)
        return DevNode(fields["url"], Path(fields["keyFile"]).read_text().strip())
    except (OSError, ValueError, KeyError, RuntimeError):
        return None


def _configuration_directory() -> Path:
    directory = Path(os.environ.get("XDG_CONFIG_HOME", ""))
    return directory if directory.is_absolute() else Path.home() / ".config"


def _is_locked(descriptor: int) -> bool:
    try:
        os.lockf(descriptor, os.F_TEST, 0)
    except (BlockingIOError, PermissionError):
        return True
    return False

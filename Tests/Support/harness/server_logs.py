"""The logs of the servers that are running, for the report of a failed test."""

import contextlib
import re
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path

_LAST_LINES = 3
_LAST_WARNINGS = 6
_LINE_CHARACTERS = 400
# These fields are the same in every line of a node, or say nothing without the other lines.
_OMITTED_FIELDS = re.compile(r'"(logger|service\.[a-z.]+|cluster_id|node_id|trace_id|span_id)":("[^"]*"|\d+),')

FindLogs = Callable[[], Mapping[str, Path]]
_watched: list[FindLogs] = []


def _tail(path: Path) -> list[str]:
    """The last lines and, because a node logs every request, also the last lines above the level `info`."""
    lines = path.read_text(errors="replace").splitlines()
    earlier = [line for line in lines[:-_LAST_LINES] if '"level":"info"' not in line]
    shown = earlier[-_LAST_WARNINGS:] + lines[-_LAST_LINES:]
    return [_OMITTED_FIELDS.sub("", line)[:_LINE_CHARACTERS] for line in shown]


def _tails(find_logs: FindLogs) -> list[str]:
    lines: list[str] = []
    for name, path in find_logs().items():
        # A test may have removed a node.
        with contextlib.suppress(FileNotFoundError):
            lines += [f"{name}: {line}" for line in _tail(path)]
    return lines


def running_servers_tails() -> list[str]:
    return [line for find_logs in _watched for line in _tails(find_logs)]


@contextlib.contextmanager
def watching_logs(find_logs: FindLogs) -> Iterator[None]:
    """`find_logs` returns the log of each server by its name.

    The logs are deleted after the block, so an exception that leaves it gets their last lines as a note.
    """
    _watched.append(find_logs)
    try:
        yield
    except Exception as error:
        if lines := _tails(find_logs):
            error.add_note("\n".join(lines))
        raise
    finally:
        _watched.remove(find_logs)

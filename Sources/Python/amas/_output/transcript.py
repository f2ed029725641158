"""What a recorded task has emitted, in a form that a backtest can compare.

The stream itself expires, and a replay does not send all of it. So each checkpoint that emits stores its items as an
attachment, and the code around it refers to that by the checkpoint's name.
"""

import json
import weakref
from collections import defaultdict
from collections.abc import Callable, Iterator
from typing import Any

from .._replay.entry import Entry
from .._replay.history import ATTACHMENT_PREFIX, History
from .._replay.identity import digest
from .._replay.tree import Branch, Call, Level

TOPIC: str = "items"
# Of one checkpoint's function, or of the agent outside its checkpoints.
MOST_BYTES: int = 1 << 20
ITEM: str = "item"
CHECKPOINT: str = "checkpoint"
TOO_LONG: str = "too long"
# The path of a parallel branch or else "", one of the three kinds above, and the item or the checkpoint's name.
Line = list[Any]


class IncompleteTranscript(Exception):
    """Some items were not recorded."""


class Transcript:
    """The lines of one level. Adjacent strings count as one text, because a framework replays tokens in one piece."""

    def __init__(self) -> None:
        self.lines: list[Line] = []
        self._bytes: int = 0

    def add_item(self, path: str, encoded: bytes) -> None:
        self._bytes += len(encoded)
        if self._bytes > MOST_BYTES:
            self.lines = [["", TOO_LONG, None]]
            return
        item = json.loads(encoded)
        if isinstance(item, dict) and item.get("type") in ("tool_call", "tool_result"):
            # It is made from the ID that the model has generated.
            item.pop("id", None)
        if (
            isinstance(item, str)
            and self.lines
            and self.lines[-1][:2] == [path, ITEM]
            and isinstance(self.lines[-1][2], str)
        ):
            self.lines[-1][2] += item
        else:
            self.lines.append([path, ITEM, item])


class Transcripts:
    """Those of one attempt. The attempt's lock guards it."""

    def __init__(self, history: History, is_backtest: bool) -> None:
        self._history: History = history
        self._is_backtest: bool = is_backtest
        self._levels: weakref.WeakKeyDictionary[Level, Transcript] = weakref.WeakKeyDictionary()
        # The lines of the functions that have run in this attempt, by the names of their checkpoints.
        self._new: dict[str, list[Line]] = {}
        self._stored: dict[str, Entry] | None = None

    def lines_of(self, level: Level) -> list[Line]:
        return list(self._levels[level].lines) if level in self._levels else []

    def note_item(self, branch: Branch, encoded: bytes) -> None:
        self._levels.setdefault(branch.level, Transcript()).add_item(_path_of(branch), encoded)

    def note_function_end(self, call: Call) -> None:
        lines = self.lines_of(call.level) if call.level else []
        # An empty attachment replaces that of an earlier run of the function.
        if lines or self.attachment_of(call.name):
            self._new[call.name] = lines
            if not self._is_backtest:
                call.attachments += ((f"{TOPIC} {digest(call.name)}", lines),)

    def note_return(self, call: Call) -> None:
        if call.name not in self._new and not self.attachment_of(call.name):
            return
        path = _path_of(call.branch)
        lines = self._levels.setdefault(call.branch.level, Transcript()).lines
        if self._is_backtest and call.name in self._new:
            lines += [[path + inner, kind, content] for inner, kind, content in self._new.pop(call.name)]
        else:
            lines.append([path, CHECKPOINT, call.name])

    def attachment_of(self, name: str) -> Entry | None:
        if self._stored is None:
            entries = sorted(self._history.attachments_of(TOPIC), key=lambda entry: entry.sequence)
            self._stored = {entry.name.removeprefix(ATTACHMENT_PREFIX).split(" ")[1]: entry for entry in entries}
        return self._stored.get(digest(name))


class Output:
    """All the items of a task."""

    def __init__(self, lines: list[Line], lines_of: Callable[[str], list[Line]]) -> None:
        """`lines_of` takes the name of a checkpoint."""
        self._items: list[object] = []
        self._by_path: defaultdict[str, list[object]] = defaultdict(list)
        for path, item in _expanded(lines, "", lines_of):
            _append(self._items, item)
            _append(self._by_path[path], item)

    def equals(self, other: "Output") -> bool:
        """Timing decides the order among parallel branches."""
        return _canonical(self._items) == _canonical(other._items) or self._unordered() == other._unordered()

    def text(self) -> str:
        return "\n".join(item if isinstance(item, str) else _canonical(item) for item in self._items)

    def _unordered(self) -> tuple[str, list[str]]:
        parallel = (_canonical(items) for path, items in self._by_path.items() if path and items)
        return _canonical(self._by_path.get("", [])), sorted(parallel)


def _expanded(lines: list[Line], outer: str, lines_of: Callable[[str], list[Line]]) -> Iterator[tuple[str, object]]:
    for path, kind, content in lines:
        if kind == TOO_LONG:
            raise IncompleteTranscript
        if kind == CHECKPOINT:
            yield from _expanded(lines_of(content), outer + path, lines_of)
        else:
            yield outer + path, content


def _append(items: list[object], item: object) -> None:
    if isinstance(item, str) and items and isinstance(items[-1], str):
        items[-1] += item
    elif item != "":
        items.append(item)


def _path_of(branch: Branch) -> str:
    """A framework runs the tools of one response side by side, in blocks of their own."""
    is_parallel = branch.fork or (branch.is_block and branch.enclosing_run().startswith(f"{branch.level.prefix}run "))
    return f"{branch.path}/" if is_parallel else ""


def _canonical(value: object) -> str:
    return json.dumps(value, sort_keys=True, ensure_ascii=False)

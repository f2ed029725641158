"""Decides which functions may use the directory: one writer at a time, and readers beside it."""

import math
from concurrent.futures import Future
from dataclasses import dataclass

from ..._replay.tree import Call


@dataclass(eq=False)
class Frame:
    """One try of a checkpoint's function."""

    call: Call
    is_writer: bool
    # The position of the last commit that it has replayed. Infinite once it works on the head.
    passed: float = -1
    open_calls: int = 0
    has_ended: bool = False

    def advance(self, position: float = math.inf) -> None:
        self.passed = max(self.passed, position)


class Turn:
    """The caller holds the attempt's lock."""

    def __init__(self) -> None:
        self.holder: Frame | None = None
        # The holder, once the disk has what it must see.
        self.writer: Frame | None = None
        self.readers: set[Frame] = set()
        # True while the disk has the head, perhaps with a writer's changes. A reader then needs no turn.
        self._is_readable: bool = False
        self._waiting: dict[Frame, Future[None]] = {}

    def request(self, frame: Frame) -> Future[None] | None:
        """Returns what to wait for. Afterwards the frame holds the turn, reads, or has left."""
        if not frame.is_writer and self._is_readable:
            self.readers.add(frame)
        elif self.holder in (None, frame):
            self.holder = frame
        else:
            if frame not in self._waiting:
                self._waiting[frame] = Future()
                # A running future cannot be cancelled, and several branches may wait for this one.
                self._waiting[frame].set_running_or_notify_cancel()
            return self._waiting[frame]
        return None

    def set_readable(self, is_readable: bool) -> None:
        self._is_readable = is_readable
        for frame in [each for each in self._waiting if not each.is_writer] if is_readable else ():
            self.readers.add(frame)
            self._waiting.pop(frame).set_result(None)

    def leave(self, frame: Frame) -> None:
        self.readers.discard(frame)
        if waiting := self._waiting.pop(frame, None):
            waiting.set_result(None)
        if self.holder is frame:
            self.writer = None
            self.holder = next(iter(self._waiting), None)
            if self.holder:
                self._waiting.pop(self.holder).set_result(None)

    def wake_all(self) -> None:
        for frame in list(self._waiting):
            self.leave(frame)

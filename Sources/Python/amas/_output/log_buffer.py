"""Sends the log lines of an attempt to its task's journal."""

import logging
import os
import time
from collections import deque
from typing import Any

from .._transport.lease import Lease
from .._values.encoding import clean

MESSAGE_BYTES: int = 16_384
LABEL_BYTES: int = 256
BATCH_LINES: int = 1_000
BATCH_CHARACTERS: int = 128_000
BUFFER_LINES: int = 10_000
BUFFER_CHARACTERS: int = 4_000_000
MOST_LINES: int = 100_000
_FORMATTER: logging.Formatter = logging.Formatter()


class LogBuffer:
    """The unsent lines of one lease. When it is full, it drops the oldest, since the last ones explain a failure."""

    def __init__(self, lease: Lease) -> None:
        self._lease: Lease = lease
        self._lines: deque[dict[str, Any]] = deque()
        self._characters: int = 0
        self._dropped: int = 0
        self._numbered: int = 0
        # Kept until the cluster has it, so that a repeated line has the same number.
        self._batch: list[dict[str, Any]] = []

    @property
    def is_empty(self) -> bool:
        with self._lease.lock:
            return not self._lines and not self._batch

    def add(self, record: logging.LogRecord, checkpoint: str | None, is_divergence: bool = False) -> None:
        if self._lease.ended.is_set() or self._lease.is_dry or os.getpid() != self._lease.pid:
            return
        text = record.getMessage()
        if record.exc_info and record.exc_info[0]:
            text += "\n" + _FORMATTER.formatException(record.exc_info)
        line = {
            "at": self._lease.elapsed(),
            "level": clean(record.levelname, LABEL_BYTES),
            "logger": clean(record.name, LABEL_BYTES),
            "message": clean(self._lease.redact(text), MESSAGE_BYTES),
        }
        if checkpoint:
            line["checkpoint"] = checkpoint
        if is_divergence and self._lease.reports_divergence:
            line["divergence"] = True
        with self._lease.lock:
            self._lines.append(line)
            self._characters += _size(line)
            while len(self._lines) > BUFFER_LINES or self._characters > BUFFER_CHARACTERS:
                self._characters -= _size(self._lines.popleft())
                self._dropped += 1

    def send(self, seconds: float, keeps_last: bool = False) -> list[dict[str, Any]]:
        """Sends batches for at most about this long. With `keeps_last`, it returns the last batch unsent."""
        deadline = time.monotonic() + seconds
        while True:
            with self._lease.lock:
                batch = self._next_batch(keeps_last)
                is_last = not self._lines
            if not batch or (keeps_last and is_last) or time.monotonic() > deadline:
                return batch
            if not self._lease.offer("log", {"lines": batch}):
                return batch
            with self._lease.lock:
                if self._batch is batch:
                    self._batch = []

    def _next_batch(self, is_final: bool) -> list[dict[str, Any]]:
        """The caller holds the lock. A final batch also has the lines that another thread is still sending."""
        if self._batch and not is_final:
            return self._batch
        batch = self._batch = list(self._batch)
        # The last numbers are saved for the end of the attempt.
        limit = MOST_LINES if is_final else MOST_LINES - BUFFER_LINES
        size = sum(map(_size, batch))
        while self._lines and self._numbered < limit and len(batch) < BATCH_LINES and size < BATCH_CHARACTERS:
            line = self._lines.popleft()
            size += _size(line)
            self._characters -= _size(line)
            self._numbered += 1
            line["number"] = self._numbered
            if self._dropped:
                line["dropped"] = self._dropped
                self._dropped = 0
            batch.append(line)
        return batch


def _size(line: dict[str, Any]) -> int:
    return len(line["message"]) + len(line["logger"]) + len(line.get("checkpoint", ""))

"""Polling for a condition."""

import time
from collections.abc import Callable
from typing import TypeVar

from .failure import Failure

Value = TypeVar("Value")


def eventually(
    read: Callable[[], Value | None],
    what: str,
    seconds: float = 60,
    interval: float = 0.05,
    ignoring: tuple[type[Exception], ...] = (),
) -> Value:
    """Returns the first truthy result. The timeout only turns a hang into a failure."""
    end = time.monotonic() + seconds
    while True:
        cause = None
        try:
            if value := read():
                return value
        except ignoring as error:
            cause = error
        if time.monotonic() > end:
            raise Failure(f"timed out after {seconds} s waiting for: {what}") from cause
        time.sleep(interval)

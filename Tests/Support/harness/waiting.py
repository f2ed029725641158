"""Polling for a condition."""

import os
import time
from collections.abc import Callable
from typing import TypeVar

from .failure import Failure

Value = TypeVar("Value")
# The largest factor by which the interval grows. A benchmark may measure the wait, so it grows only in the suites.
LARGEST_BACKOFF: float = 4 if "TEST_ALL" in os.environ else 1


def eventually(
    read: Callable[[], Value | None],
    what: str,
    seconds: float = 60,
    interval: float = 0.05,
    ignoring: tuple[type[Exception], ...] = (),
) -> Value:
    """Returns the first truthy result. The timeout only turns a hang into a failure.

    A read costs a node milliseconds of CPU time, so after a second the interval grows with the time waited.
    """
    start = time.monotonic()
    while True:
        cause = None
        try:
            if value := read():
                return value
        except ignoring as error:
            cause = error
        waited = time.monotonic() - start
        if waited > seconds:
            raise Failure(f"timed out after {seconds} s waiting for: {what}") from cause
        time.sleep(interval * min(max(1, waited), LARGEST_BACKOFF))

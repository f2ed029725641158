"""Encodes values and text as the API accepts them."""

import contextlib
import json
import os
import threading
import time
from collections.abc import Iterator

# A conversion that takes longer is followed by a pause of this length, in which a heartbeat can be sent.
PAUSE_SECONDS: float = 0.05
# By process, because a forked one would inherit a held lock.
_conversion_locks: "dict[int, threading.RLock]" = {}
_ENCODER: json.JSONEncoder = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"))


def encode(value: object) -> bytes:
    # For these, the encoder's own set-up would take most of the time.
    if type(value) is str:
        return json.encoder.encode_basestring(value).encode()
    if type(value) is int:
        return str(value).encode()
    return _ENCODER.encode(value).encode()


@contextlib.contextmanager
def long_conversion() -> Iterator[None]:
    """JSON functions hold the GIL until they return. Several in a row could keep it until the leases expire."""
    with _conversion_locks.setdefault(os.getpid(), threading.RLock()):
        start = time.thread_time()
        yield
        if time.thread_time() - start > PAUSE_SECONDS:
            time.sleep(PAUSE_SECONDS)


def clean(text: str, limit: int) -> str:
    """Cuts text to `limit` bytes, and replaces the characters that the API rejects."""
    return text.replace("\0", "?").encode(errors="replace")[:limit].decode(errors="ignore")

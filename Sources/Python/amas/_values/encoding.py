"""Encodes values and text as the API accepts them."""

import contextlib
import json
import os
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from .files import File, reference_of

SMALL_VALUE_ITEMS: int = 100
SMALL_TEXT_LENGTH: int = 16 << 10
SHORT_TEXT_LENGTH: int = 256
LARGE_JSON_BYTES: int = 2 << 20
# A conversion that takes longer is followed by a pause of this length, in which a heartbeat can be sent.
PAUSE_SECONDS: float = 0.05
# By process, because a forked one would inherit a held lock.
_conversion_locks: "dict[int, threading.RLock]" = {}
_CONTROLS_EXCEPT_NEWLINE: bytes = bytes(code for code in range(0x20) if code != ord("\n"))
_ENCODER: json.JSONEncoder = json.JSONEncoder(
    ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=reference_of
)


def encode(value: object) -> bytes:
    # For these, the encoder's own set-up would take most of the time.
    if type(value) is str:
        return _encode_text(value)
    if type(value) is int:
        return str(value).encode()
    return _ENCODER.encode(value).encode()


def _encode_text(text: str) -> bytes:
    """The JSON encoder branches on each character twice. For long text, `replace` takes less than half its time."""
    if len(text) > SHORT_TEXT_LENGTH:
        encoded = text.encode()
        if len(encoded.translate(None, _CONTROLS_EXCEPT_NEWLINE)) == len(encoded):
            escaped = encoded.replace(b"\\", b"\\\\").replace(b'"', b'\\"').replace(b"\n", b"\\n")
            return b"".join((b'"', escaped, b'"'))
    return json.encoder.encode_basestring(text).encode()


def encode_large(value: object) -> bytes:
    """Encodes a value that may be large. It blocks while another large one is converted."""
    if is_small(value):
        return encode(value)
    with long_conversion():
        return encode(value)


def decode_large(encoded: str | bytes, parse: Callable[[str | bytes], Any] = json.loads) -> Any:
    """Decodes JSON that may be large. It blocks while another large value is converted."""
    if len(encoded) < LARGE_JSON_BYTES:
        return parse(encoded)
    with long_conversion():
        return parse(encoded)


def is_small(value: object) -> bool:
    """Whether it is plain JSON with few items."""
    items = [value]
    for item in items:
        if isinstance(item, dict | list | tuple):
            if len(items) + len(item) > SMALL_VALUE_ITEMS:
                return False
            items += item.values() if isinstance(item, dict) else item
        elif isinstance(item, str):
            if len(item) > SMALL_TEXT_LENGTH:
                return False
        elif not isinstance(item, int | float | File | None):
            return False
    return True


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

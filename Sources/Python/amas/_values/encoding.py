"""Encodes values and text as the API accepts them."""

import json

_ENCODER: json.JSONEncoder = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"))


def encode(value: object) -> bytes:
    # For these, the encoder's own set-up would take most of the time.
    if type(value) is str:
        return json.encoder.encode_basestring(value).encode()
    if type(value) is int:
        return str(value).encode()
    return _ENCODER.encode(value).encode()


def clean(text: str, limit: int) -> str:
    """Cuts text to `limit` bytes, and replaces the characters that the API rejects."""
    return text.replace("\0", "?").encode(errors="replace")[:limit].decode(errors="ignore")

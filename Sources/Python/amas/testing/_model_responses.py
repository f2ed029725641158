"""Finds the exported response of a model call. The digests are those of the server's `ModelCallIdentity`."""

import hashlib
import json
import re
from collections.abc import Iterator, Mapping
from urllib.parse import unquote

from .._checkpoints.model_calls import BRANCH, CHECKPOINT
from ._task import Json

_IGNORED_FIELDS: tuple[bytes, ...] = (b"metadata", b"prompt_cache_key")
# A string, a bracket or a literal, as it is written. Commas and colons are skipped.
_TOKEN: re.Pattern[bytes] = re.compile(rb'"[^"\\]*(?:\\.[^"\\]*)*"|[][{}]|[^][{}\s,:"]+')


def take_response(unused: list[Json], path: str, headers: Mapping[str, str], body: bytes) -> Json | None:
    """Removes it from `unused`. Of several for one request, the branch gets its own."""
    tokens = (match[0] for match in _TOKEN.finditer(body))
    if not unused or next(tokens, None) != b"{":
        return None
    checkpoint = _digest(unquote(headers.get(CHECKPOINT, "")).encode())
    request = _digest(path.partition("?")[0].encode() + _members(tokens, _IGNORED_FIELDS))
    branch = _digest(headers.get(BRANCH, "").encode())
    candidates = [response for response in unused if f"{checkpoint} {request}" in response["name"]]
    response = min(candidates, key=lambda each: each.get("branch") != branch, default=None)
    if response:
        unused.remove(response)
    return response


def _members(tokens: Iterator[bytes], ignored: tuple[bytes, ...] = ()) -> bytes:
    members = []
    while (token := next(tokens)) != b"}":
        name = json.loads(token).encode()
        members.append((name, _value(next(tokens), tokens)))
    parts = (b"%d:%b%b" % (len(name), name, value) for name, value in sorted(members) if name not in ignored)
    return b"{%b}" % b"".join(parts)


def _value(first: bytes, tokens: Iterator[bytes]) -> bytes:
    if first == b"{":
        return _members(tokens) + b","
    if first != b"[":
        return first + b","
    elements = []
    while (token := next(tokens)) != b"]":
        elements.append(_value(token, tokens))
    return b"[%b]," % b"".join(elements)


def _digest(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()[:32]

"""Stores and finds the responses of model calls. The digests are those of the server's `ModelCallIdentity`."""

import hashlib
import json
import re
from collections.abc import Iterator, Mapping
from typing import NamedTuple
from urllib.parse import unquote

from .._checkpoints.model_calls import BRANCH, CHECKPOINT, KEY
from ._task import Json, MemoryTask

STORED_PATHS: tuple[str, ...] = ("/v1/chat/completions", "/v1/responses", "/v1/messages", "/v1/embeddings")
_IGNORED_FIELDS: tuple[bytes, ...] = (b"metadata", b"prompt_cache_key")
# A string, a bracket or a literal, as it is written. Commas and colons are skipped.
_TOKEN: re.Pattern[bytes] = re.compile(rb'"[^"\\]*(?:\\.[^"\\]*)*"|[][{}]|[^][{}\s,:"]+')


class CallIdentity(NamedTuple):
    # The digests of the checkpoint and of the request.
    name: str
    branch: str
    idempotency_key: str | None


def identify(path: str, headers: Mapping[str, str], body: bytes) -> CallIdentity | None:
    """None for a call whose response is never stored."""
    route = path.partition("?")[0]
    tokens = (match[0] for match in _TOKEN.finditer(body))
    if route not in STORED_PATHS or next(tokens, None) != b"{":
        return None
    checkpoint = _digest(unquote(headers.get(CHECKPOINT, "")).encode())
    request = _digest(route.encode() + _members(tokens, _IGNORED_FIELDS))
    return CallIdentity(f"{checkpoint} {request}", _digest(headers.get(BRANCH, "").encode()), headers.get(KEY))


def take_response(task: MemoryTask, call: CallIdentity) -> Json | None:
    """An attempt gets each response once, unless it repeats an idempotency key. A branch prefers its own."""
    if call.idempotency_key and (repeated := task.used_responses.get((call.name, call.idempotency_key))):
        return repeated
    candidates = [response for response in task.unused_responses if call.name in response["name"]]
    response = min(candidates, key=lambda each: each.get("branch") != call.branch, default=None)
    # The server first waits for the other branch to take its response. An export's may be those of other code.
    if not response or (response.get("branch") != call.branch and not task.exported_job):
        return None
    task.unused_responses.remove(response)
    _note_use(task, call, response)
    return response


def store_response(task: MemoryTask, call: CallIdentity, content_type: str, body: str, sequence: int) -> None:
    response = {"name": call.name, "branch": call.branch, "content_type": content_type, "body": body}
    task.model_responses.append(response | {"sequence": sequence})
    _note_use(task, call, response)


def is_inside(response: Json, checkpoints: list[Json]) -> bool:
    """Whether the function of one of these checkpoints has made the call."""
    return any(_digest(entry["name"].encode()) in response["name"] for entry in checkpoints)


def _note_use(task: MemoryTask, call: CallIdentity, response: Json) -> None:
    if call.idempotency_key:
        task.used_responses[call.name, call.idempotency_key] = response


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

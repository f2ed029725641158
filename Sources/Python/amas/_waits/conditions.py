"""Checks what a wait is for, and gives it the name under which a replay finds it."""

import datetime
import hashlib
import json
import math
from collections.abc import Iterable, Mapping
from typing import Any

from .._replay.history import NAME_BYTES, invalid_name
from .._transport.lease import checked_json
from .._values.encoding import clean, encode
from ..errors import NonRetryableError

# Seconds, a duration, or a point in time.
When = float | datetime.timedelta | datetime.datetime
LONGEST_DAYS: int = 366
MOST_TOPICS: int = 32
TOPIC_BYTES: int = 200
MOST_CHILDREN: int = 20_000
LABEL_BYTES: int = 48


def conditions_of(topics: Iterable[str], children: Iterable[str], when: When | None) -> dict[str, Any]:
    """The fields of the protocol's `wait` call."""
    conditions: dict[str, Any] = {}
    if names := sorted(set(strings_of(topics, "topics", MOST_TOPICS))):
        for topic in names:
            if not topic or topic != clean(topic, TOPIC_BYTES):
                raise NonRetryableError(f"the topic {topic[:40]!r} must be 1 to {TOPIC_BYTES} bytes of text")
        conditions["topics"] = names
    if ids := sorted(set(strings_of(children, "children", MOST_CHILDREN))):
        conditions["children"] = ids
    if isinstance(when, datetime.datetime):
        conditions["until"] = _in_utc(when).isoformat().replace("+00:00", "Z")
    elif when is not None:
        conditions["seconds"] = seconds_of(when)
    if not conditions:
        raise NonRetryableError("a wait needs a topic, a child or a time")
    return conditions


def approval_conditions(
    name: str, subject: str | None, details: Mapping[str, object], timeout: When | None, is_public: bool
) -> dict[str, Any]:
    if not name or name != clean(name, NAME_BYTES):
        raise invalid_name(name)
    stored = json.loads(checked_json(dict(details), f"the approval request {name!r}"))
    conditions = {} if timeout is None else conditions_of((), (), timeout)
    audience = {"public": True} if is_public else {}
    return conditions | {"approval": {"name": name, "subject": subject or name, "details": stored, **audience}}


def name_of(verb: str, conditions: dict[str, Any]) -> str:
    """The time is left out, because an agent may compute it from the clock."""
    if request := conditions.get("approval"):
        # With the digest in the name, no replay can give a decision to a request for something else.
        content = json.dumps(request["details"] or request["subject"], sort_keys=True)
        return f"(decision) {clean(request['name'], LABEL_BYTES)} {digest_of([request['name'], content])}"
    parts = [f"({verb})"]
    if topics := conditions.get("topics"):
        label = ",".join(topics)
        is_exact = label == clean(label, LABEL_BYTES) and not set("".join(topics)) & set(",#/")
        parts.append(label if is_exact else f"{clean(label, LABEL_BYTES)} {digest_of(topics)}")
    if children := conditions.get("children"):
        parts.append(digest_of(children))
    return " ".join(parts)


def digest_of(texts: list[str]) -> str:
    return hashlib.blake2b(encode(texts), digest_size=8).hexdigest()


def strings_of(values: Iterable[str], subject: str, limit: int) -> list[str]:
    if isinstance(values, str):
        raise NonRetryableError(f"{subject} must be a list; pass [{values[:40]!r}]")
    strings = list(values)
    if len(strings) > limit:
        raise NonRetryableError(f"a wait has {len(strings)} {subject}; the limit is {limit}")
    for value in strings:
        if not isinstance(value, str):
            raise NonRetryableError(f"{subject} must be strings, not {type(value).__name__}")
    return strings


def seconds_of(when: When) -> float:
    """A time in the past is 0."""
    if isinstance(when, datetime.datetime):
        when = _in_utc(when) - datetime.datetime.now(datetime.timezone.utc)
    seconds = when.total_seconds() if isinstance(when, datetime.timedelta) else when
    if not isinstance(seconds, int | float) or math.isnan(seconds):
        raise NonRetryableError(f"the time {when!r} must be seconds, a timedelta or a datetime")
    if seconds > LONGEST_DAYS * 86_400:
        raise NonRetryableError(f"a wait of {seconds} seconds is too long; the limit is {LONGEST_DAYS} days")
    return max(0.0, float(seconds))


def _in_utc(moment: datetime.datetime) -> datetime.datetime:
    if moment.utcoffset() is None:
        raise NonRetryableError(f"the time {moment} needs a time zone, because workers may be in different ones")
    return moment.astimezone(datetime.timezone.utc)

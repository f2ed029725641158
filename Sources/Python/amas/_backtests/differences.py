"""Describes the calls of a backtest that did not get their records."""

import contextlib
import inspect
import json
import os
import re
from typing import Any

from .._digests.inputs import Inputs, captured_by, is_lambda
from .._output.transcript import Output
from .._replay.tree import Call
from .._transport.lease import Lease
from .._values.conversion import to_plain_json
from .._values.encoding import clean, encode
from .record import RecordedCall

MOST_REPORTED: int = 200
VALUE_BYTES: int = 16 << 10
CONTEXT_CHARACTERS: int = 200
_CREDENTIAL: re.Pattern[str] = re.compile(r"(key|token|secret|password|authorization)$", re.IGNORECASE)


class Differences:
    def __init__(self, lease: Lease) -> None:
        self.calls: list[dict[str, object]] = []
        self._lease: Lease = lease

    def add(self, call: Call, recorded: RecordedCall | None, **fields: object) -> None:
        if len(self.calls) < MOST_REPORTED:
            bounded = {name: self._bounded(value) for name, value in fields.items()}
            self.calls.append({"name": call.name, "recorded": recorded.entry.name if recorded else None, **bounded})

    def _bounded(self, value: object) -> object:
        if isinstance(value, str):
            return clean(self._lease.redact(value), VALUE_BYTES)
        text = self._lease.redact(encode(value).decode())
        return json.loads(text) if len(text.encode()) <= VALUE_BYTES else clean(text, VALUE_BYTES)


def compare_outputs(lease: Lease, before: Output, after: Output) -> dict[str, object]:
    """The `stream` of a run's report. Its texts start shortly before the first difference."""
    if before.equals(after):
        return {"same": True}
    texts = [lease.redact(output.text()) for output in (before, after)]
    start = max(0, len(os.path.commonprefix(texts)) - CONTEXT_CHARACTERS)
    old, new = (clean(text[start:], VALUE_BYTES) for text in texts)
    return {"same": False, "before": old, "after": new}


def describe_arguments(inputs: Inputs) -> str:
    """Shows only data. No `repr` of user code is used, because that of a client may have its credentials."""
    variables = inputs.arguments | (captured_by(inputs.function) if is_lambda(inputs.function) else {})
    parameters = _positional_names(inputs.function)
    texts = []
    for place, value in variables.items():
        name = place if isinstance(place, str) else parameters.get(place, "")
        with contextlib.suppress(Exception):
            text = json.dumps(_masked(name, to_plain_json(value)), ensure_ascii=False)
            texts.append(f"{name}={text}" if name else text)
    return ", ".join(texts)


def _positional_names(function: Any) -> dict[int, str]:
    try:
        parameters = inspect.signature(function).parameters.values()
    except (TypeError, ValueError):
        return {}
    return dict(enumerate(each.name for each in parameters if each.kind < each.VAR_POSITIONAL))


def _masked(name: str, value: object) -> object:
    if isinstance(value, dict):
        return {field: _masked(str(field), member) for field, member in value.items()}
    if isinstance(value, list):
        return [_masked(name, item) for item in value]
    return "[redacted]" if _CREDENTIAL.search(name) else value

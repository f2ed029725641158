"""The stream items that chats in browsers show as reasoning, sources and data parts."""

import re

from .._values.conversion import to_plain_json
from ..errors import NonRetryableError
from .emitter import ITEM_CHARACTERS

_DATA_NAME: re.Pattern[str] = re.compile(r"[A-Za-z0-9_-]{1,64}")


def reasoning(text: str) -> list[dict[str, object]]:
    """A long text becomes several items, which readers join."""
    _check_text(text, "the text of ctx.emit_reasoning")
    starts = range(0, len(text), ITEM_CHARACTERS)
    return [{"type": "amas.reasoning", "text": text[start : start + ITEM_CHARACTERS]} for start in starts]


def source(url: str, title: str | None) -> dict[str, object]:
    _check_text(url, "the URL of ctx.emit_source")
    if not url:
        raise NonRetryableError("the URL of ctx.emit_source is empty")
    return {"type": "amas.source", "url": url, **_optional("title", title, "the title of ctx.emit_source")}


def data(name: str, value: object, part_id: str | None) -> dict[str, object]:
    if not isinstance(name, str) or not _DATA_NAME.fullmatch(name):
        raise NonRetryableError(f"the name {name!r} of ctx.emit_data must be 1 to 64 letters, digits, - and _")
    try:
        plain = to_plain_json(value)
    except (TypeError, ValueError, RecursionError) as error:
        raise NonRetryableError(f"the value of ctx.emit_data cannot be stored as JSON: {error}") from None
    return {"type": "amas.data", "name": name, **_optional("id", part_id, "the ID of ctx.emit_data"), "data": plain}


def _optional(member: str, text: str | None, subject: str) -> dict[str, str]:
    if text is None:
        return {}
    _check_text(text, subject)
    return {member: text}


def _check_text(text: object, subject: str) -> None:
    if not isinstance(text, str):
        raise NonRetryableError(f"{subject} is of type {type(text).__name__}; it must be text")

"""Files in LangChain's messages and tool results."""

# mypy: disable-error-code="import-not-found, misc, no-any-return"

import base64
from collections.abc import Callable, Iterable
from typing import Any

from langchain_core.messages import HumanMessage
from langchain_core.tools.base import TOOL_MESSAGE_BLOCK_TYPES

from .._values.file_blocks import Json, placeholders_in
from .._values.files import File, placeholder_of
from ._files import Contents, is_gateway, message_items, parts_of, result_items, text_of_message, with_contents
from ._langgraph_backtests import url_of


def with_files(message: object, files: Iterable[File]) -> HumanMessage:
    """Returns a message for a graph's input: `graph.invoke({"messages": [with_files(ctx.message, ctx.files)]})`.

    Args:
        message: The user's text. Any other value is given as JSON.
        files: The model gets images, PDFs and text files, and the name, type and size of any other file.
    """
    files = list(files)
    return HumanMessage(parts_of(message_items(message, files), _text, _content) if files else text_of_message(message))


def format_output(
    original: Callable[..., Any],
    content: object,
    artifact: object,
    tool_call_id: object,
    *args: object,
    **kwargs: object,
) -> Any:
    """Only a call with an ID returns a message. Any other caller gets the tool's own result."""
    if tool_call_id is not None and (items := result_items(content)):
        content = parts_of(map(_as_block, items), _text, _content)
    return original(content, artifact, tool_call_id, *args, **kwargs)


def files_to_read(model: object, messages: list[Any]) -> set[str]:
    """The IDs of the files whose bytes a model outside the cluster needs."""
    ids = placeholders_in([message.content for message in messages])
    return ids if ids and not is_gateway(url_of(model)) else set()


def messages_with(messages: list[Any], contents: Contents) -> list[Any]:
    if not contents:
        return messages
    return [message.model_copy(update={"content": with_contents(message.content, contents)}) for message in messages]


def _as_block(item: object) -> object:
    """One item that is no block would make LangChain turn the whole result into text."""
    is_block = isinstance(item, dict) and item.get("type") in TOOL_MESSAGE_BLOCK_TYPES
    return item if is_block or isinstance(item, File) else _stringified(item)


def _stringified(item: object) -> str:
    try:
        return text_of_message(item)
    except (TypeError, ValueError):
        return str(item)


def _text(text: str) -> Json:
    return {"type": "text", "text": text}


def _content(file: File) -> Json:
    block = {"base64": base64.b64encode(placeholder_of(file)).decode(), "mime_type": file.media_type}
    if file.media_type.startswith("image/"):
        return {"type": "image", **block}
    return {"type": "file", **block, "extras": {"filename": file.name}}

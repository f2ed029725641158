"""What the adapters share to give files to a model, and to keep their bytes out of a conversation's history.

A framework gets a placeholder in place of the bytes. The gateway replaces it; for any other model the adapter does.
"""

import asyncio
import json
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from .._conversations.history import INLINE_BYTES
from .._conversations.large_items import CreateFile
from .._transport.new_files import NewFile
from .._values.encoding import encode
from .._values.file_blocks import FileBlock, Json, map_blocks
from .._values.file_names import SIGNATURES, detected_type, is_text
from .._values.files import File, placeholder_of
from ..context import current
from ._backtests import is_cluster

# The content of files, by ID.
Contents = Mapping[str, bytes]


def text_of_message(message: object) -> str:
    """A conversation's message may be any JSON value."""
    return message if isinstance(message, str) else encode(message).decode()


def parts_of(items: Iterable[object], text: Callable[[str], Any], content: Callable[[File], Any]) -> list[Any]:
    """Each file becomes a label and its content. One that the gateway would reject becomes only the label."""
    parts = []
    for item in items:
        if not isinstance(item, File):
            parts += [text(item)] if isinstance(item, str) else [item]
            continue
        label = f"File {json.dumps(item.name, ensure_ascii=False)}, {item.media_type}, {item.size} bytes"
        if item.size and (item.media_type in SIGNATURES or is_text(item.media_type)):
            parts += [text(f"({label}:)"), content(item)]
        else:
            parts.append(text(f"({label}. Its content cannot be shown.)"))
    return parts


def message_items(message: object, files: Iterable[File]) -> list[object]:
    """Providers reject an empty text beside a file."""
    return [text, *files] if (text := text_of_message(message)) else list(files)


def result_items(result: object) -> list[object] | None:
    """The items of a tool's result that is a file or a list with files. Files at a greater depth stay references."""
    items = list(result) if isinstance(result, list | tuple) else [result]
    return items if any(isinstance(item, File) for item in items) else None


def is_gateway(url: object) -> bool:
    """If this errs, it returns false, and the model gets the bytes from the worker."""
    return is_cluster(url) or str(url).rstrip("/").removesuffix("/v1") == current()._lease.transport.url


def read_files(ids: Iterable[str]) -> Contents:
    files = current()._files
    return {file_id: files.read(file_id) for file_id in ids}


async def read_files_async(ids: Iterable[str]) -> Contents:
    files = current()._files
    return {file_id: await asyncio.to_thread(files.read, file_id) for file_id in ids}


def with_contents(value: Any, contents: Contents) -> Any:
    """Replaces the placeholders in blocks. Few providers accept a text file other than as text."""

    def convert(block: FileBlock) -> Json:
        if not (file_id := block.file_id):
            return block.block
        content = contents[file_id]
        return block.as_text(content) if is_text(block.media_type) else block.with_content(content)

    return map_blocks(value, convert)


def placeholder_for(content: bytes, create: CreateFile) -> bytes | None:
    """Stores a large image or PDF. The gateway would reject the placeholder of any other type in every later turn."""
    if len(content) <= INLINE_BYTES or not (media_type := detected_type(content)):
        return None
    # The name is part of the ID, so a fixed one stores each content once.
    return placeholder_of(create(NewFile(content, f"attachment.{media_type.partition('/')[2]}", media_type)))


def extract_blocks(item: object, create: CreateFile) -> object:
    """The `ExtractFiles` of the frameworks whose messages have blocks."""

    def convert(block: FileBlock) -> Json:
        placeholder = placeholder_for(block.content(), create)
        return block.with_content(placeholder) if placeholder else block.block

    return map_blocks(item, convert)

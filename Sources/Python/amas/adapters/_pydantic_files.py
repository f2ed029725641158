"""Files in PydanticAI's prompts, tool results and messages."""

# mypy: disable-error-code="import-not-found, misc, no-any-return"

import copy
import json
from collections.abc import Awaitable, Callable, Iterable
from typing import Any

from pydantic_ai.messages import BinaryContent, FileUrl, ModelMessagesTypeAdapter, ToolReturn

from .._conversations.large_items import CreateFile
from .._values.file_blocks import PLACEHOLDER_CHARACTERS
from .._values.file_names import PDF, detected_type, is_text, text_of
from .._values.files import File, id_in_placeholder, placeholder_of
from ._files import message_items, parts_of, placeholder_for, read_files_async, result_items, text_of_message

Convert = Callable[[Any], Any]


def with_files(message: object, files: Iterable[File]) -> Any:
    """Returns the prompt of a run: `agent.run(with_files(ctx.message, ctx.files))`.

    Args:
        message: The user's text. Any other value is given as JSON.
        files: The model gets images, PDFs and text files, and the name, type and size of any other file.
    """
    files = list(files)
    return parts_of(message_items(message, files), str, _content) if files else text_of_message(message)


def result_with_files(result: Any) -> Any:
    if isinstance(result, ToolReturn):
        result = copy.copy(result)
        result.return_value = result_with_files(result.return_value)
        return result
    return parts_of(items, str, _content) if (items := result_items(result)) else result


async def messages_for_model(messages: list[Any], uses_gateway: Callable[[], Awaitable[bool]]) -> list[Any]:
    """A model outside the cluster gets the bytes of files. No model gets a placeholder as the text of a document."""
    ids: set[str] = set()

    def note(content: Any) -> Any:
        ids.update(filter(None, [_file_id(content)]))
        return content

    _map_messages(messages, note)
    if not ids:
        return messages
    contents = {} if await uses_gateway() else await read_files_async(ids)

    def convert(content: Any) -> Any:
        if not (file_id := _file_id(content)):
            return content
        content = _as_binary(content)
        if file_id not in contents:
            return _binary(content.data, _type_for_gateway(content.media_type), content)
        data = contents[file_id]
        is_disguised = content.media_type == PDF and detected_type(data) != PDF
        if is_disguised or is_text(content.media_type):
            return _binary(text_of(data).encode(), "text/plain", content)
        return _binary(data, content.media_type, content)

    return _map_messages(messages, convert)


def extract_binaries(item: object, create: CreateFile) -> object:
    """The `ExtractFiles` of PydanticAI. It goes through objects, because the JSON has digests of its files."""

    def convert(content: Any) -> Any:
        if isinstance(content, FileUrl) and not _has_data_url(content):
            return content
        binary = _as_binary(content)
        placeholder = placeholder_for(binary.data, create)
        if not placeholder:
            return content
        return _binary(placeholder, detected_type(binary.data) or binary.media_type, binary)

    messages = ModelMessagesTypeAdapter.validate_json(json.dumps([item]))
    converted = _map_messages(messages, convert)
    return item if converted[0] is messages[0] else json.loads(ModelMessagesTypeAdapter.dump_json(converted))[0]


def _content(file: File) -> Any:
    content = BinaryContent(placeholder_of(file), media_type=_type_for_gateway(file.media_type))
    return BinaryContent.narrow_type(content)


def _type_for_gateway(media_type: str) -> str:
    """PydanticAI decodes some documents itself, but never a PDF. The gateway goes by the file's real type."""
    return media_type if media_type.startswith(("image/", "audio/")) else PDF


def _binary(data: bytes, media_type: str, original: Any) -> Any:
    """It keeps the identifier, by which the model may have referred to the file."""
    options = {"identifier": original.identifier, "vendor_metadata": original.vendor_metadata}
    return BinaryContent.narrow_type(BinaryContent(data, media_type=media_type, **options))


def _has_data_url(content: Any) -> bool:
    return bool(content.url.startswith("data:") and ";base64," in content.url)


def _as_binary(content: Any) -> Any:
    if isinstance(content, BinaryContent):
        return content
    try:
        binary = BinaryContent.from_data_uri(content.url)
    except ValueError:
        return BinaryContent(b"", media_type=PDF)
    return _binary(binary.data, binary.media_type, content)


def _file_id(content: Any) -> str | None:
    if isinstance(content, FileUrl) and not (len(content.url) < PLACEHOLDER_CHARACTERS and _has_data_url(content)):
        return None
    return id_in_placeholder(_as_binary(content).data)


def _map_messages(messages: list[Any], convert: Convert) -> list[Any]:
    """Copies only the messages and the parts in which `convert` replaces a file."""
    converted = []
    for message in messages:
        parts = [
            _with(part, "content", _map_content(getattr(part, "content", None), convert)) for part in message.parts
        ]
        converted.append(_with(message, "parts", _unless_same(parts, message.parts)))
    return converted


def _map_content(content: Any, convert: Convert) -> Any:
    if isinstance(content, list | tuple):
        return _unless_same([_map_content(item, convert) for item in content], content)
    return convert(content) if isinstance(content, BinaryContent | FileUrl) else content


def _unless_same(items: list[Any], original: Any) -> Any:
    return original if all(new is old for new, old in zip(items, original, strict=True)) else items


def _with(record: Any, name: str, value: object) -> Any:
    if value is getattr(record, name, None):
        return record
    changed = copy.copy(record)
    setattr(changed, name, value)
    return changed

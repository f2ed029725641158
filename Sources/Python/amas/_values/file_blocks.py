"""Finds the content of an image or a document in a block of a model's message, in the form of any vendor."""

import base64
import binascii
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from .file_names import text_of
from .files import id_in_placeholder

Json = dict[str, Any]
# No data URL with a placeholder is longer.
PLACEHOLDER_CHARACTERS: int = 512
# By a block's type: the paths at which OpenAI's APIs, Anthropic's API and LangChain have a data URL or Base64.
_PATHS: dict[str, tuple[tuple[str, ...], ...]] = {
    "input_image": (("image_url",),),
    "input_file": (("file_data",), ("file_url",)),
    "input_audio": (("input_audio", "data"),),
    "image_url": (("image_url",), ("image_url", "url")),
    "file": (("file", "file_data"), ("base64",), ("data",), ("url",)),
    "image": (("source", "data"), ("source", "url"), ("base64",), ("data",), ("url",)),
    "document": (("source", "data"), ("source", "url")),
}


@dataclass(frozen=True)
class FileBlock:
    block: Json
    path: tuple[str, ...]
    # The data URL up to its Base64, or nothing for bare Base64.
    prefix: str
    encoded: str

    @property
    def media_type(self) -> str:
        """The type that the block declares, which may be wrong or empty."""
        declared = _at(self.block, ("source", "media_type")) or self.block.get("mime_type") or ""
        return self.prefix.removeprefix("data:").partition(";")[0] or str(declared)

    @property
    def file_id(self) -> str | None:
        """The file that the block names, if it has a placeholder."""
        return id_in_placeholder(self.content()) if len(self.encoded) < PLACEHOLDER_CHARACTERS else None

    def content(self) -> bytes:
        """Empty unless the block has valid Base64."""
        try:
            return base64.b64decode(self.encoded, altchars=b"-_", validate=True)
        except (binascii.Error, ValueError):
            return b""

    def with_content(self, content: bytes) -> Json:
        return _replaced(self.block, self.path, self.prefix + base64.b64encode(content).decode())

    def as_text(self, content: bytes) -> Json:
        kind = "input_text" if self.block["type"] in ("input_image", "input_file") else "text"
        return {"type": kind, "text": text_of(content)}


def map_blocks(value: Any, convert: Callable[[FileBlock], Json]) -> Any:
    """Returns a copy of the lists and dictionaries in `value`, in which `convert` has replaced each block."""
    if isinstance(value, list):
        return [map_blocks(item, convert) for item in value]
    if not isinstance(value, dict):
        return value
    if block := _file_block(value):
        return convert(block)
    return {key: map_blocks(item, convert) for key, item in value.items()}


def placeholders_in(value: object) -> set[str]:
    """The IDs of the files that the blocks in `value` name."""
    ids = set()

    def note(block: FileBlock) -> Json:
        if file_id := block.file_id:
            ids.add(file_id)
        return block.block

    map_blocks(value, note)
    return ids


def _file_block(block: Json) -> FileBlock | None:
    kind = block.get("type")
    for path in _PATHS.get(kind, ()) if isinstance(kind, str) else ():
        if isinstance(text := _at(block, path), str):
            prefix, separator, encoded = text.rpartition(";base64,")
            return FileBlock(block, path, prefix + separator, encoded)
    return None


def _at(value: Any, path: tuple[str, ...]) -> object:
    for key in path:
        value = value.get(key) if isinstance(value, dict) else None
    return value


def _replaced(block: Json, path: tuple[str, ...], text: str) -> Json:
    return {**block, path[0]: _replaced(block[path[0]], path[1:], text) if path[1:] else text}

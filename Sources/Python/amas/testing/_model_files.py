"""Replaces the placeholders in a model request, as the gateway does, so that a mock model gets the files."""

import base64
import json
from collections.abc import Callable

from .._values.encoding import encode
from .._values.file_blocks import FileBlock, map_blocks, placeholders_in
from .._values.file_names import SIGNATURES, is_text
from ..errors import APIError, NonRetryableError
from ._files import StoredFile
from ._task import Json


def with_files(path: str, body: bytes, find: Callable[[str], StoredFile]) -> bytes | None:
    """None if the request names no file. Raises `APIError` for a file that is missing or that no model takes."""
    try:
        request = json.loads(body)
    except ValueError:
        return None

    def convert(block: FileBlock) -> Json:
        return _block_for(path, block, find(file_id)) if (file_id := block.file_id) else block.block

    return encode(map_blocks(request, convert)) if placeholders_in(request) else None


def _block_for(path: str, block: FileBlock, stored: StoredFile) -> Json:
    """The file's real type decides, not the block's."""
    file = stored.file
    if is_text(file.media_type):
        try:
            return block.as_text(stored.content)
        except NonRetryableError as error:
            raise APIError(400, {"type": "bad_request", "detail": str(error)}) from None
    if block.block["type"] == "input_audio" and file.media_type.startswith("audio/"):
        return block.with_content(stored.content)
    if file.media_type not in SIGNATURES:
        raise APIError(400, {"type": "bad_request", "detail": f"no model takes {file.name!r} ({file.media_type})"})
    is_image = file.media_type.startswith("image/")
    data = base64.b64encode(stored.content).decode()
    url = f"data:{file.media_type};base64,{data}"
    if path.startswith("/v1/messages"):
        source = {"type": "base64", "media_type": file.media_type, "data": data}
        return {"type": "image" if is_image else "document", "source": source}
    document = {"filename": file.name, "file_data": url}
    if path.startswith("/v1/responses"):
        return {"type": "input_image", "image_url": url} if is_image else {"type": "input_file", **document}
    return {"type": "image_url", "image_url": {"url": url}} if is_image else {"type": "file", "file": document}

"""The files of a cluster in memory. As on a node, each belongs to one owner, and an ID alone grants nothing."""

import hashlib
import re
from collections.abc import Iterable
from pathlib import Path
from typing import BinaryIO, NamedTuple

from .._checkpoints.directory.working_copy import MEDIA_TYPE
from .._transport.new_files import NewFile, Stored
from .._values.file_names import SIGNATURES, clean_name, detected_type
from .._values.files import File, file_of, reference_of, references_in
from ..errors import APIError
from ._task import Json

FILE_BYTES: int = 100 << 20
GENERIC_TYPE: str = "application/octet-stream"
# The owner of a file that the test has created, before a task names it.
TEST: str = "test"
_UNSPECIFIC_TYPES: tuple[str, ...] = (GENERIC_TYPE, "application/x-www-form-urlencoded", "binary/octet-stream")
_MEDIA_TYPE: re.Pattern[str] = re.compile(r"[a-z0-9.+_-]+/[a-z0-9.+_-]+")
# The same as a node's.
_TYPES_BY_EXTENSION: dict[str, str] = {
    "csv": "text/csv",
    "docx": "application/vnd.openxmlformats-officedocument.wordprocessingml.document",
    "heic": "image/heic",
    "heif": "image/heif",
    "htm": "text/html",
    "html": "text/html",
    "json": "application/json",
    "log": "text/plain",
    "md": "text/markdown",
    "mp3": "audio/mpeg",
    "mp4": "video/mp4",
    "svg": "image/svg+xml",
    "txt": "text/plain",
    "wav": "audio/wav",
    "xlsx": "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
    "xml": "application/xml",
    "zip": "application/zip",
}


class StoredFile(NamedTuple):
    file: File
    content: bytes


class MemoryFiles:
    """An owner is the ID of a conversation or a root task. The test itself may read every file."""

    def __init__(self) -> None:
        # By owner and ID.
        self._files: dict[tuple[str, str], StoredFile] = {}
        # The files that an export names, by owner.
        self._exported: dict[str, list[File]] = {}

    def create(self, owner: str, new: NewFile) -> Json:
        content = new.body.read_bytes() if isinstance(new.body, Path) else new.body
        if len(content) > FILE_BYTES and new.media_type != MEDIA_TYPE:
            detail = f"the file has {len(content)} bytes; the limit is {FILE_BYTES >> 20} MiB"
            raise APIError(413, {"type": "too_large", "detail": detail})
        name = clean_name(new.name)
        traits = name, _media_type(content, name, new.media_type), len(content), hashlib.sha256(content).hexdigest()
        file = File("file_" + hashlib.sha256(ascii((owner, traits)).encode()).hexdigest()[:32], *traits)
        # The replay of an export must get the ID that the real task got.
        exported = self._exported.get(owner, ())
        file = next((each for each in exported if (each.name, each.media_type, each.size, each.sha256) == traits), file)
        self._files[owner, file.id] = StoredFile(file, content)
        return reference_of(file)

    def get(self, owner: str, file_id: str) -> StoredFile:
        if stored := self._files.get((owner, file_id)):
            return stored
        detail = f"the task's conversation or root task has no file {file_id}"
        if owner in self._exported:
            detail = f"an export lacks the content of {file_id}; download it, and pass it to replay(..., files=[PATH])"
        raise APIError(404, {"type": "not_found", "detail": detail})

    def download(self, file: File, target: BinaryIO) -> None:
        if not (stored := self._find(file.id)):
            raise APIError(404, {"type": "not_found", "detail": f"the environment has no file {file.id}"})
        target.write(stored.content)

    def attach(self, owner: str, files: Iterable[Stored], sender: str = TEST) -> list[Json]:
        """Returns the references for `files`, after copying those of another owner that the sender may read."""
        references = []
        for given in files:
            file_id = given if isinstance(given, str) else given["id"]
            if not (stored := self._readable(sender, file_id)):
                raise APIError(422, {"type": "validation", "detail": f"files: the sender cannot read {file_id}"})
            self._files[owner, file_id] = stored
            references.append(reference_of(stored.file))
        return references

    def copy_references(self, owner: str, value: object, sender: str = TEST) -> None:
        """Leaves out those that the sender may not read."""
        self.attach(owner, [each for each in references_in(value) if self._readable(sender, each["id"])], sender)

    def restore(self, owner: str, export: Json, contents: Iterable[bytes]) -> None:
        """Gives each file that the export names the content with its digest."""
        by_digest = {hashlib.sha256(content).hexdigest(): content for content in contents}
        self._exported[owner] = [file_of(reference) for reference in references_in(export)]
        for file in self._exported[owner]:
            if file.sha256 in by_digest:
                self._files[owner, file.id] = StoredFile(file, by_digest[file.sha256])

    def erase(self, owner: str) -> set[str]:
        """Returns the IDs of its files."""
        ids = {file_id for each, file_id in self._files if each == owner}
        for file_id in ids:
            del self._files[owner, file_id]
        return ids

    def _readable(self, sender: str, file_id: str) -> StoredFile | None:
        return self._find(file_id) if sender == TEST else self._files.get((sender, file_id))

    def _find(self, file_id: str) -> StoredFile | None:
        return next((stored for stored in list(self._files.values()) if stored.file.id == file_id), None)


def _media_type(content: bytes, name: str, given: str | None) -> str:
    if detected := detected_type(content):
        return detected
    claimed = (given or "").partition(";")[0].strip().lower()
    if claimed in SIGNATURES:
        return GENERIC_TYPE
    if _MEDIA_TYPE.fullmatch(claimed) and claimed not in _UNSPECIFIC_TYPES:
        return claimed
    _, dot, extension = name.rpartition(".")
    return _TYPES_BY_EXTENSION.get(extension.lower(), GENERIC_TYPE) if dot else GENERIC_TYPE

"""Reads the argument `files`, and uploads local files and bytes."""

import os
import stat
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import quote, urlencode

from .._values.file_names import clean_name
from .._values.files import ID, File, is_reference, reference_of
from .endpoints import Body, Transport

MOST_FILES: int = 100
TRANSFER_SECONDS: float = 70
# A path, or the content itself.
Source = str | os.PathLike[str] | bytes
# A path, a stored file, `upload:ID`, or a name with its content and optionally its media type.
Attachment = str | os.PathLike[str] | File | tuple[str, Source] | tuple[str, Source, str]
# What the API accepts in `files`: a reference, a file's ID or `upload:ID`.
Stored = dict[str, Any] | str


@dataclass(frozen=True)
class NewFile:
    body: Body
    name: str
    media_type: str | None

    def check_readable(self) -> None:
        """The transport would take an unreadable file for a connection error, and a pipe for an empty file."""
        if isinstance(self.body, Path):
            if not stat.S_ISREG(self.body.stat().st_mode):
                raise ValueError(f"{self.body} is not a regular file; pass the path of one, or bytes")
            self.body.open("rb").close()

    def upload(
        self, transport: Transport, path: str, headers: Mapping[str, str], retry: Callable[[], bool]
    ) -> dict[str, Any]:
        """Returns the reference. The same content gets the same one, so the request is safe to repeat."""

        def retry_if_readable() -> bool:
            self.check_readable()
            return retry()

        self.check_readable()
        query = {"name": self.name} | ({"media_type": self.media_type} if self.media_type else {})
        path += ("&" if "?" in path else "?") + urlencode(query, quote_via=quote)
        headers = {"Content-Type": "application/octet-stream", **headers}
        return dict(transport.call("POST", path, self.body, headers, timeout=TRANSFER_SECONDS, retry=retry_if_readable))


def new_file(source: Source, name: str | None = None, media_type: str | None = None) -> NewFile:
    if not isinstance(source, bytes | bytearray | memoryview):
        path = Path(source)
        return NewFile(path, clean_name(path.name if name is None else name), media_type)
    if name is None:
        raise ValueError("a file of bytes needs a name, such as report.pdf")
    return NewFile(bytes(source), clean_name(name), media_type)


def attachments_of(files: Iterable[Attachment] | None) -> list[NewFile | Stored]:
    given = [files] if isinstance(files, str | bytes | os.PathLike | File) else list(files or ())
    if len(given) > MOST_FILES:
        raise ValueError(f"files has {len(given)} elements; the limit is {MOST_FILES}")
    return [_attachment(each) for each in given]


def files_field(files: Iterable[Attachment] | None, upload: Callable[[NewFile], Stored]) -> dict[str, list[Stored]]:
    """The member of a request. Without files there is none, because an older cluster would reject it."""
    attachments = attachments_of(files)
    for each in attachments:
        # A mistake in one path must not leave the other files behind.
        if isinstance(each, NewFile):
            each.check_readable()
    stored = [upload(each) if isinstance(each, NewFile) else each for each in attachments]
    return {"files": stored} if stored else {}


def _attachment(given: Any) -> NewFile | Stored:
    match given:
        case File():
            return reference_of(given)
        case dict() if is_reference(given):
            return given
        case str() if given.startswith("upload:") or ID.fullmatch(given):
            return given
        case str() | os.PathLike():
            return new_file(given)
        case (str(name), source):
            return new_file(source, name)
        case (str(name), source, str(media_type)):
            return new_file(source, name, media_type)
    raise TypeError(
        f"files has an element of type {type(given).__name__}; "
        'pass a path, an amas.File, "upload:ID", or a pair such as ("report.pdf", content)'
    )

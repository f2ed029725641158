"""`amas.File`, and its JSON reference, which is the same in every language."""

import asyncio
import base64
import io
import os
import re
import uuid
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, BinaryIO, ClassVar, Literal, Protocol

from .file_names import local_name

TYPE: Literal["amas.file"] = "amas.file"
# JSON without these bytes has no reference.
MARK: bytes = b'"amas.file"'
ID: re.Pattern[str] = re.compile(r"file_[0-9a-f]{32}")
# The gateway replaces these bytes and an ID by the content of that file.
PLACEHOLDER_PREFIX: bytes = b"amas-file://"
_FIELD_TYPES: dict[str, type] = {"id": str, "name": str, "media_type": str, "size": int, "sha256": str}


class FileStore(Protocol):
    """The files that a client or a lease may read."""

    def download(self, file: "File", target: BinaryIO) -> None:
        """Writes the content, and raises an error unless it has the file's size and digest."""


@dataclass(frozen=True)
class File:
    """An immutable reference to a file in the cluster. It is valid wherever a value is, and equal by its `id`.

    Get one from `Context.files`, `Context.create_file`, `Client.create_file` or a value that contains one.

    Attributes:
        id: `file_` and 32 hexadecimal digits.
        name: Untrusted text. `save` turns it into a safe name.
        media_type: Such as `image/jpeg`.
        size: In bytes.
        sha256: The digest of the content, in hexadecimal.
        type: Marks the JSON of a file.
    """

    id: str
    name: str = field(compare=False)
    media_type: str = field(compare=False)
    size: int = field(compare=False)
    sha256: str = field(compare=False)
    # With this field, pydantic and `dataclasses.asdict` also produce the reference.
    type: Literal["amas.file"] = field(default=TYPE, compare=False, repr=False)
    # The client that has received the reference. In an agent there is none, and the running lease reads the file.
    _store: ClassVar[FileStore | None] = None
    # A higher layer sets this, because only it knows the running agent.
    _store_of_agent: ClassVar[Callable[[], FileStore]]

    def __post_init__(self) -> None:
        if not ID.fullmatch(self.id):
            raise ValueError(f"{self.id!r} is not the ID of a file; create one with ctx.create_file")

    def __reduce__(self) -> tuple[Any, ...]:
        """A pickled file has no connection."""
        return File, (self.id, self.name, self.media_type, self.size, self.sha256)

    def __copy__(self) -> "File":
        return self

    def __deepcopy__(self, _: object) -> "File":
        return self

    @property
    def url(self) -> str:
        """A short data URL for a model request. The gateway replaces it by the content; nothing else can read it."""
        return f"data:{self.media_type};base64,{base64.b64encode(placeholder_of(self)).decode()}"

    def read(self) -> bytes:
        """Downloads the content, and verifies its size and digest."""
        return read_from(self._find_store(), self)

    async def aread(self) -> bytes:
        """`read` without blocking the event loop."""
        return await asyncio.to_thread(read_from, self._find_store(), self)

    def save(self, path: str | os.PathLike[str]) -> Path:
        """Streams the content to a local file, which appears or is replaced only after it has been verified.

        Args:
            path: The local file, or a directory that exists or ends with a slash. In a directory, the file gets a safe
                form of its `name`.

        Returns:
            The path of the local file.
        """
        return self._save(self._find_store(), path)

    async def asave(self, path: str | os.PathLike[str]) -> Path:
        """`save` without blocking the event loop.

        Args:
            path: The local file or directory, as for `save`.
        """
        return await asyncio.to_thread(self._save, self._find_store(), path)

    def _save(self, store: FileStore, path: str | os.PathLike[str]) -> Path:
        target = Path(path)
        if os.fspath(path).endswith(("/", os.sep)):
            target.mkdir(parents=True, exist_ok=True)
        if target.is_dir():
            target /= local_name(self.name)
        return write_atomically(target, lambda partial: store.download(self, partial))

    def _find_store(self) -> FileStore:
        return self._store or File._store_of_agent()


def read_from(store: FileStore, file: File) -> bytes:
    content = io.BytesIO()
    store.download(file, content)
    return content.getvalue()


def write_atomically(path: Path, write: Callable[[BinaryIO], None]) -> Path:
    partial = path.with_name(f".amas-{uuid.uuid4().hex}")
    try:
        with partial.open("xb") as file:
            write(file)
        return partial.replace(path)
    finally:
        partial.unlink(missing_ok=True)


def placeholder_of(file: File) -> bytes:
    return PLACEHOLDER_PREFIX + file.id.encode()


def id_in_placeholder(content: bytes) -> str | None:
    if not content.startswith(PLACEHOLDER_PREFIX):
        return None
    file_id = content.removeprefix(PLACEHOLDER_PREFIX).decode(errors="replace")
    return file_id if ID.fullmatch(file_id) else None


def reference_of(file: object) -> dict[str, Any]:
    """It is also the `default` of JSON encoders, so it rejects other values as they do."""
    if not isinstance(file, File):
        raise TypeError(f"Object of type {type(file).__name__} is not JSON serializable")
    return {"type": TYPE, **{name: getattr(file, name) for name in _FIELD_TYPES}}


def is_reference(value: object) -> bool:
    """An object with further members stays ordinary data, because a `File` would lose them."""
    if not isinstance(value, dict) or len(value) != len(_FIELD_TYPES) + 1 or value.get("type") != TYPE:
        return False
    is_well_typed = all(type(value.get(name)) is kind for name, kind in _FIELD_TYPES.items())
    return is_well_typed and ID.fullmatch(value["id"]) is not None


def file_of(reference: File | Mapping[str, Any], store: FileStore | None = None) -> File:
    if isinstance(reference, File):
        return reference
    file = File(**{name: reference[name] for name in _FIELD_TYPES})
    if store:
        object.__setattr__(file, "_store", store)
    return file


def references_in(value: object) -> Iterable[dict[str, Any]]:
    """Does not recurse, so that it accepts all JSON that the parser does."""
    pending = [value]
    while pending:
        item = pending.pop()
        if type(item) is dict:
            if "sha256" in item and is_reference(item):
                yield item
            pending += item.values()
        elif type(item) is list:
            pending += item


def restore_files(value: Any, store: FileStore | None = None) -> Any:
    """Returns JSON with a `File` for each reference. Without references, it returns the value itself."""

    def restore(item: Any) -> Any:
        if isinstance(item, dict):
            return file_of(item, store) if is_reference(item) else {key: restore(each) for key, each in item.items()}
        return [restore(each) for each in item] if isinstance(item, list) else item

    return restore(value) if isinstance(value, dict | list) and any(references_in(value)) else value

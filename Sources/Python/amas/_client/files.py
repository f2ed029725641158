"""Creates and downloads files."""

import functools
from collections.abc import Iterable, Mapping
from typing import Any

from .._transport.endpoints import within
from .._transport.new_files import Attachment, NewFile, Source, Stored, files_field, new_file
from .._values.files import File, file_of, is_reference, read_from
from ..errors import APIError
from . import base
from .base import with_query
from .customers import customer_query


class Client(base.Client):
    def create_file(
        self,
        source: Source,
        *,
        name: str | None = None,
        media_type: str | None = None,
        customer: str | None = None,
        team: str | None = None,
    ) -> File:
        """Stores a file for the parameters of a task. It expires after 24 hours unless a task names it.

        Args:
            source: A path, which is streamed, or bytes.
            name: The default is that of the path. Bytes need one.
            media_type: The default follows from the first bytes or the name.
            customer: The file is erased with this customer.
            team: The owner of that label. The default is the caller.
        """
        path = with_query("/files", **customer_query(customer, team))
        return file_of(self._upload_file(path, new_file(source, name, media_type)), self._files)

    def download(self, file: File | Mapping[str, Any]) -> bytes:
        """Returns a file's content, after verifying its size and digest. `File.save` streams a large one to disk.

        Args:
            file: The file, or its JSON reference.
        """
        if not isinstance(file, File) and not is_reference(file):
            raise TypeError(f"download needs an amas.File or its reference, not this {type(file).__name__}")
        return read_from(self._files, file_of(file))

    def _attach(self, path: str, files: Iterable[Attachment] | None) -> dict[str, list[Stored]]:
        return files_field(files, functools.partial(self._upload_file, path))

    def _upload_file(self, path: str, new: NewFile) -> dict[str, Any]:
        try:
            return new.upload(self._transport, path, {}, within(self._retry_seconds))
        except APIError as error:
            if error.status not in (404, 405):
                raise
            # A node of an earlier release lacks the route.
            detail = (
                f"cannot upload {new.name!r} ({error}). Check the names in the request, and that the cluster has files."
            )
            raise APIError(error.status, {**error.problem, "detail": detail}) from None

"""The files and the uploads that a lease may read, and the files that it creates."""

import functools
import io
from typing import BinaryIO

from .._values.files import File, file_of
from ..errors import Error, NonRetryableError
from .downloads import download
from .lease import Lease
from .new_files import NewFile


class LeaseFiles:
    """Its methods block, and repeat their calls until the cluster responds or the lease ends."""

    def __init__(self, lease: Lease) -> None:
        self._lease: Lease = lease

    def create(self, new: NewFile) -> File:
        lease = self._lease
        subject = f"the file {new.name!r}"
        self._check_supported(subject)
        lease.check()
        if lease.backlog and not lease.is_forked:
            lease.backlog.commit()
        try:
            reference = new.upload(lease.transport, "/work/create_file", {"X-Amas-Lease": lease.token}, lease._is_held)
        except Error as error:
            lease._raise(error, subject)
        return file_of(reference)

    def download(self, file: File, target: BinaryIO) -> None:
        self._download_file(file.id, f"the file {file.name!r} ({file.id})", target, file)

    def read(self, file_id: str) -> bytes:
        """For a placeholder, which has only the ID."""
        content = io.BytesIO()
        self.download_by_id(file_id, content)
        return content.getvalue()

    def download_by_id(self, file_id: str, target: BinaryIO) -> None:
        self._download_file(file_id, file_id, target, None)

    def download_upload(self, upload: str, target: BinaryIO) -> None:
        fields: dict[str, object] = {"upload_id": upload.removeprefix("upload:")}
        request = functools.partial(self._lease.stream, "upload", fields, f"the download of {upload}")
        download(request, upload, target, self._lease.check)

    def _download_file(self, file_id: str, subject: str, target: BinaryIO, expected: File | None) -> None:
        self._check_supported(subject)
        request = functools.partial(self._lease.stream, "file", {"file_id": file_id}, f"the download of {subject}")
        download(request, subject, target, self._lease.check, expected)

    def _check_supported(self, subject: str) -> None:
        if not self._lease.supports_files:
            raise NonRetryableError(
                f"{subject} needs a cluster with the feature 'files'; upgrade all nodes to state machine version 14"
            )

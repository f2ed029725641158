"""The files that a user's key may read."""

from typing import BinaryIO

from .._values.files import File
from .abandonment import check_not_abandoned
from .downloads import download
from .endpoints import Transport, within
from .new_files import TRANSFER_SECONDS
from .responses import StreamedResponse


class ClientFiles:
    def __init__(self, transport: Transport, retry_seconds: float) -> None:
        self._transport: Transport = transport
        self._retry_seconds: float = retry_seconds

    def download(self, file: File, target: BinaryIO) -> None:
        def request() -> StreamedResponse:
            retry = within(self._retry_seconds)
            return self._transport.stream(f"/files/{file.id}", {}, timeout=TRANSFER_SECONDS, retry=retry)

        download(request, f"the file {file.name!r} ({file.id})", target, check_not_abandoned, file)

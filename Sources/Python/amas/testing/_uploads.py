"""Serves an upload or a file as the HTTP response that a worker reads."""

import hashlib
import io
import socket
from typing import cast

from .._transport.responses import StreamedResponse


class _Connection(io.BytesIO):
    """As much of a socket as a response needs."""

    def makefile(self, _mode: str) -> io.BytesIO:
        return self


def response_with(content: bytes) -> StreamedResponse:
    digest = hashlib.sha256(content).hexdigest()
    head = f"HTTP/1.1 200 OK\r\nContent-Length: {len(content)}\r\nX-Amas-Sha256: {digest}\r\n\r\n"
    response = StreamedResponse(cast(socket.socket, _Connection(head.encode() + content)), lambda _: None)
    response.begin()
    return response

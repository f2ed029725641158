"""Reads HTTP responses. The usual one bypasses http.client, which takes more time than the rest of a call."""

import contextlib
import http.client
import io
import re
import socket
from collections.abc import Callable
from typing import Any, cast

FIRST_READ_BYTES: int = 32_768
# How long the end of a stream may take to follow its last message. After that, its connection is closed.
STREAM_END_SECONDS: float = 0.05
_SUCCESS: re.Pattern[bytes] = re.compile(rb"http/1\.1 (20[0-4]) ")
_CONTENT_LENGTH: re.Pattern[bytes] = re.compile(rb"\r\ncontent-length: (\d+)(?:\r|$)")


def plain_content(received: bytes) -> bytes | None:
    """The body of a successful keep-alive response that has arrived whole. None for any other."""
    head, separator, content = received.partition(b"\r\n\r\n")
    head = head.lower()
    status = _SUCCESS.match(head)
    if not (status and separator) or b"\r\ntransfer-encoding:" in head or b"close" in head:
        return None
    length = _CONTENT_LENGTH.search(head)
    is_whole = len(content) == int(length[1]) if length else status[1] == b"204" and not content
    return content if is_whole else None


def begin_response(connection: socket.socket, received: bytes) -> http.client.HTTPResponse:
    """Reads the head of a response whose first bytes have already been received."""
    response = http.client.HTTPResponse(cast(socket.socket, _Remainder(connection, received)))
    response.begin()
    return response


class StreamedResponse(http.client.HTTPResponse):
    """Owns its connection, and closes it unless `keep_connection` has returned it to the pool."""

    def __init__(self, connection: socket.socket, add_to_pool: Callable[[socket.socket], None]) -> None:
        self._connection: socket.socket | None = connection
        self._add_to_pool: Callable[[socket.socket], None] = add_to_pool
        super().__init__(connection)

    def keep_connection(self) -> None:
        """Call it after the last message. It never raises, because the reader already has all data."""
        if not (connection := self._connection) or self.will_close:
            return
        with contextlib.suppress(OSError, http.client.HTTPException):
            connection.settimeout(STREAM_END_SECONDS)
            if not self.read1():
                self._connection = None
                self._add_to_pool(connection)

    def close(self) -> None:
        super().close()
        if self._connection:
            self._connection.close()


class _Remainder(io.RawIOBase):
    """The received bytes, and then the connection's. Closing it leaves the connection open."""

    def __init__(self, connection: socket.socket, received: bytes) -> None:
        self._connection: socket.socket = connection
        self._received: io.BytesIO = io.BytesIO(received)

    def makefile(self, mode: str) -> io.BufferedIOBase:
        return io.BufferedReader(self)

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        return self._received.readinto(buffer) or self._connection.recv_into(buffer)

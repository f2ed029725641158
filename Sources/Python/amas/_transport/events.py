"""Reads server-sent events."""

import http.client
from collections.abc import Iterable, Iterator


def read_lines(response: http.client.HTTPResponse) -> Iterator[bytes]:
    """Much cheaper than iterating over a chunked response."""
    rest = b""
    while piece := response.read1():
        *lines, rest = (rest + piece).split(b"\n")
        for line in lines:
            yield line + b"\n"


def parse_events(lines: Iterable[bytes]) -> Iterator[dict[str, str]]:
    """Parses server-sent events, and drops an incomplete last one. A heartbeat is an empty message."""
    message: dict[str, str] = {}
    for line in lines:
        if not line.endswith(b"\n"):
            return
        name, colon, value = line.decode().rstrip("\r\n").partition(":")
        value = value.removeprefix(" ")
        if name:
            message[name] = f"{message[name]}\n{value}" if name == "data" and name in message else value
        elif not colon:
            yield message
            message = {}

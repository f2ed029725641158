"""A response has the same content wherever the first read ends."""

import http.client
import socket

import pytest
from amas._transport.responses import StreamedResponse, begin_response, plain_content

# The response, its content, and whether it needs no http.client when it arrives whole.
RESPONSES = {
    "a length": (b"HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\n[1,\r\n\r\n22]", b"[1,\r\n\r\n22]", True),
    "no content": (b"HTTP/1.1 204 No Content\r\nServer: a\r\n\r\n", b"", True),
    "chunks": (b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n", b"{}", False),
    "a closing server": (b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\n{}", b"{}", False),
    "no length": (b"HTTP/1.1 200 OK\r\n\r\n{}", b"{}", False),
    "an error": (b"HTTP/1.1 409 Conflict\r\nContent-Length: 2\r\n\r\n{}", b"{}", False),
}


def read(first, rest):
    client, server = socket.socketpair()
    with server:
        server.sendall(rest)
    with client, begin_response(client, first) as response:
        return response.read()


@pytest.mark.parametrize(("text", "content", "is_plain"), RESPONSES.values(), ids=RESPONSES)
def test_every_split(text, content, is_plain):
    assert plain_content(text) == (content if is_plain else None)
    for end in range(1, len(text)):
        assert (plain_content(text[:end]), read(text[:end], text[end:])) == (None, content)


def test_a_closed_connection_is_an_error():
    with pytest.raises(ConnectionError):
        read(b"", b"")
    with pytest.raises(http.client.IncompleteRead):
        read(RESPONSES["a length"][0][:-1], b"")


@pytest.mark.parametrize(
    ("header", "end", "is_kept"),
    [
        (b"", b"0\r\n\r\n", True),
        (b"Connection: close\r\n", b"0\r\n\r\n", False),
        (b"", b"", False),
        (b"", b"0\r\n", False),
        (b"", b"4\r\nmore\r\n0\r\n\r\n", False),
    ],
)
def test_only_a_stream_that_has_ended_returns_its_connection(header, end, is_kept):
    pool = []
    client, server = socket.socketpair()
    with client, server:
        server.sendall(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n%b\r\n4\r\nlast\r\n%b" % (header, end))
        with StreamedResponse(client, pool.append) as response:
            response.begin()
            assert response.read1() == b"last"
            response.keep_connection()
        assert pool == ([client] if is_kept else [])
        assert (client.fileno() != -1) == is_kept

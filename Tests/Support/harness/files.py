"""Sample photos and documents, and the requests that move their bytes."""

import math
import os
import struct
import zlib
from typing import Any
from urllib.parse import quote

from .endpoint import Endpoint
from .transport import Reply, fetch


def photo(size: int) -> bytes:
    """A valid PNG of at least this size. Its pixels are random, so it is unique and cannot be compressed."""

    def chunk(kind: bytes, data: bytes) -> bytes:
        return struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))

    side = math.isqrt(size // 3) + 1
    rows = b"".join(b"\0" + os.urandom(3 * side) for _ in range(side))
    header = struct.pack(">IIBBBBB", side, side, 8, 2, 0, 0, 0)
    return b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR", header) + chunk(b"IDAT", zlib.compress(rows, 0)) + chunk(b"IEND", b"")


def pdf(text: str) -> bytes:
    """A valid PDF of one page. The text must have no parentheses."""
    content = f"BT /F1 12 Tf 72 720 Td ({text}) Tj ET"
    fonts = "<< /Font << /F1 5 0 R >> >>"
    objects = [
        "<< /Type /Catalog /Pages 2 0 R >>",
        "<< /Type /Pages /Kids [3 0 R] /Count 1 >>",
        f"<< /Type /Page /Parent 2 0 R /MediaBox [0 0 612 792] /Contents 4 0 R /Resources {fonts} >>",
        f"<< /Length {len(content)} >>\nstream\n{content}\nendstream",
        "<< /Type /Font /Subtype /Type1 /BaseFont /Helvetica >>",
    ]
    body = "%PDF-1.4\n"
    table = f"xref\n0 {len(objects) + 1}\n0000000000 65535 f \n"
    for number, source in enumerate(objects, 1):
        table += f"{len(body):010} 00000 n \n"
        body += f"{number} 0 obj\n{source}\nendobj\n"
    trailer = f"trailer\n<< /Size {len(objects) + 1} /Root 1 0 R >>\nstartxref\n{len(body)}\n%%EOF\n"
    return (body + table + trailer).encode("ascii")


def send_file(
    endpoint: Endpoint, path: str, name: str, content: bytes, token: str | None = None, url: str | None = None
) -> Reply:
    """Posts to an upload route. The path is relative to /api/v1, and may have a query."""
    address = f"/api/v1{path}{'&' if '?' in path else '?'}name={quote(name, safe='')}"
    return endpoint.send("POST", address, content, token, {"Content-Type": "application/octet-stream"}, url)


def store_file(
    endpoint: Endpoint, path: str, name: str, content: bytes, token: str | None = None, url: str | None = None
) -> Any:
    """Returns the reference."""
    return send_file(endpoint, path, name, content, token, url).require_success(f"the upload of {name}").json


def create_file(
    endpoint: Endpoint, lease: str, name: str, content: bytes, token: str | None = None, url: str | None = None
) -> Any:
    """Stores a file as a worker does, and returns the reference."""
    headers = {"Content-Type": "application/octet-stream", "X-Amas-Lease": lease}
    address = f"/api/v1/work/create_file?name={quote(name, safe='')}"
    return endpoint.send("POST", address, content, token, headers, url).require_success(f"creating {name}").json


def read_file(
    endpoint: Endpoint, file_id: str, token: str | None = None, url: str | None = None, task_id: str | None = None
) -> bytes | int:
    """Returns the bytes, or else the status of the refusal."""
    address = f"{url or endpoint.url}/api/v1/files/{file_id}" + (f"?task_id={task_id}" if task_id else "")
    status, content = fetch(address, {"Authorization": f"Bearer {token or endpoint.key}"})
    return content if status == 200 else status

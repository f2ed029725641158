"""Streams an upload or a file to a local target, and verifies it."""

import hashlib
import http.client
import time
from collections.abc import Callable
from typing import BinaryIO

from .._values.files import File
from ..errors import Error
from .endpoints import CONNECTION_ERRORS

CHUNK_BYTES: int = 1 << 18
TRIES: int = 5
BACKOFF_SECONDS: float = 0.2
Request = Callable[[], http.client.HTTPResponse]


def download(
    request: Request, subject: str, target: BinaryIO, check: Callable[[], None], expected: File | None = None
) -> None:
    """Starts again if the transfer breaks or the digest differs. `check` raises an error to stop it."""
    problem = ""
    for failures in range(TRIES):
        time.sleep(failures * BACKOFF_SECONDS)
        target.seek(0)
        target.truncate()
        with request() as response:
            if expected and response.getheader("X-Amas-Sha256") != expected.sha256:
                raise Error(f"cannot download {subject}: the stored file has another SHA-256 digest than its reference")
            problem = _transfer(response, target, check)
        if problem:
            continue
        if expected and target.tell() != expected.size:
            raise Error(f"cannot download {subject}: it has {target.tell()} bytes, but its reference {expected.size}")
        return
    raise Error(f"cannot download {subject} in {TRIES} tries: {problem}")


def _transfer(response: http.client.HTTPResponse, target: BinaryIO, check: Callable[[], None]) -> str:
    """Returns what went wrong in the network. An error of the target is raised."""
    digest = hashlib.sha256()
    while True:
        check()
        try:
            chunk = response.read(CHUNK_BYTES)
        except CONNECTION_ERRORS as error:
            return str(error) or type(error).__name__
        if not chunk:
            break
        digest.update(chunk)
        target.write(chunk)
    is_intact = digest.hexdigest() == response.getheader("X-Amas-Sha256")
    return "" if is_intact else "the bytes do not match their SHA-256 digest"

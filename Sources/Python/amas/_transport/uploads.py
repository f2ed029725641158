"""Downloads an upload that a task names."""

import hashlib
import time
from typing import BinaryIO

from ..errors import Error
from .endpoints import CONNECTION_ERRORS
from .lease import Lease

CHUNK_BYTES: int = 1 << 18
TRIES: int = 5
BACKOFF_SECONDS: float = 0.2


def download(lease: Lease, upload: str, file: BinaryIO) -> None:
    """Starts again if the transfer breaks or the digest differs."""
    problem = ""
    for failures in range(TRIES):
        time.sleep(failures * BACKOFF_SECONDS)
        file.seek(0)
        file.truncate()
        problem = _transfer(lease, upload, file)
        if not problem:
            return
    raise Error(f"cannot download {upload} in {TRIES} tries: {problem}")


def _transfer(lease: Lease, upload: str, file: BinaryIO) -> str:
    """Returns what went wrong in the network. An error of the file is raised."""
    digest = hashlib.sha256()
    with lease.stream("upload", {"upload_id": upload.removeprefix("upload:")}, f"the download of {upload}") as response:
        while True:
            lease.check()
            try:
                chunk = response.read(CHUNK_BYTES)
            except CONNECTION_ERRORS as error:
                return str(error) or type(error).__name__
            if not chunk:
                break
            digest.update(chunk)
            file.write(chunk)
        is_intact = digest.hexdigest() == response.getheader("X-Amas-Sha256")
    return "" if is_intact else "the bytes do not match their SHA-256 digest"

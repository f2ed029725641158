"""Packs a directory of wheel data as the platform wheel amas-server. usage: build_wheel.py DATA VERSION GLIBC OUTPUT"""

import base64
import hashlib
import os
import platform
import stat
import sys
import time
import zipfile
from pathlib import Path

SUMMARY: str = "The amas binary: a node and the command line of AMAS, with the libraries that it loads."
# A ZIP file cannot have a time before 1980.
EARLIEST_TIME: int = 315_532_800


def add(archive: zipfile.ZipFile, name: str, content: bytes, mode: int = 0o644) -> str:
    """Returns the file's line of RECORD."""
    moment = time.gmtime(max(EARLIEST_TIME, int(os.environ.get("SOURCE_DATE_EPOCH", time.time()))))
    entry = zipfile.ZipInfo(name, moment[:6])
    entry.external_attr = (stat.S_IFREG | mode) << 16
    archive.writestr(entry, content, zipfile.ZIP_DEFLATED, compresslevel=3)
    digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).rstrip(b"=").decode()
    return f"{name},sha256={digest},{len(content)}\n"


def build(data: Path, version: str, glibc: str, output: Path) -> Path:
    name = f"amas_server-{version}"
    tag = f"py3-none-manylinux_{glibc.replace('.', '_')}_{platform.machine()}"
    metadata = {
        "METADATA": f"Metadata-Version: 2.1\nName: amas-server\nVersion: {version}\nSummary: {SUMMARY}\n",
        "WHEEL": f"Wheel-Version: 1.0\nGenerator: amas\nRoot-Is-Purelib: false\nTag: {tag}\n",
    }
    wheel = output / f"{name}-{tag}.whl"
    with zipfile.ZipFile(wheel, "w") as archive:
        lines = [
            add(archive, f"{name}.data/{file.relative_to(data)}", file.read_bytes(), stat.S_IMODE(file.stat().st_mode))
            for file in sorted(data.rglob("*"))
            if file.is_file()
        ]
        lines += [add(archive, f"{name}.dist-info/{file}", text.encode()) for file, text in metadata.items()]
        record = f"{name}.dist-info/RECORD"
        add(archive, record, "".join([*lines, f"{record},,\n"]).encode())
    return wheel


if __name__ == "__main__":
    print(build(Path(sys.argv[1]), sys.argv[2], sys.argv[3], Path(sys.argv[4])))

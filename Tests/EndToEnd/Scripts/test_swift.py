"""./cluster/swift, on a small package whose system headers are partly in a private directory."""

import os
from pathlib import Path

import pytest
from harness import PROJECT, execute

# cluster/lib/clang precompiles the headers of this target only.
FILES = {
    "Package.swift": """// swift-tools-version:6.0
import PackageDescription
let package = Package(name: "sample", targets: [.executableTarget(name: "CNIOBoringSSL")], cxxLanguageStandard: .cxx17)
""",
    "Sources/CNIOBoringSSL/include/empty.h": "",
    "Sources/CNIOBoringSSL/ssl/internal.h": "#pragma once\n#include <cerrno>\n#include <cstdio>\n",
    "Sources/CNIOBoringSSL/ssl/main.cc": """#include "internal.h"
int main() { std::printf("%d", KERNEL_VERSION); }
""",
}
OBJECT_FILE = Path(".build/debug/CNIOBoringSSL.build/ssl/main.cc.o")


@pytest.fixture(autouse=True)
def package(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    # clang treats the headers in this directory as system headers.
    monkeypatch.setenv("CPLUS_INCLUDE_PATH", str(tmp_path / "system"))
    monkeypatch.delenv("CC", raising=False)
    for name, text in FILES.items():
        write(name, text)


def write(name, text):
    Path(name).parent.mkdir(parents=True, exist_ok=True)
    Path(name).write_text(text)


def install_kernel_headers(version):
    """Like dpkg, this gives the file the time at which its package was built."""
    write("system/linux/errno.h", f"#include_next <linux/errno.h>\n#define KERNEL_VERSION {version}\n")
    os.utime("system/linux/errno.h", (version, version))


def build_and_run():
    execute(PROJECT / "cluster/swift", "build")
    return execute(".build/debug/CNIOBoringSSL")


def test_the_build_recovers_after_an_update_of_the_system_headers():
    install_kernel_headers(1)
    assert build_and_run() == "1"
    install_kernel_headers(2)
    assert build_and_run() == "2"
    assert len(list(Path(".build/toolchain/precompiled").glob("*/ssl.pch"))) == 1

    compiled = OBJECT_FILE.stat().st_mtime_ns
    assert build_and_run() == "2"
    assert OBJECT_FILE.stat().st_mtime_ns == compiled

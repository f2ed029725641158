"""Which build ./cluster/up uses, and how it shows the progress. The scripts are copied, with a mock compiler."""

import os
import shutil
import subprocess
from pathlib import Path

import pytest
from harness import PROJECT, execute

MOCKS = {
    "swift": 'mkdir -p .build/$3 && install /bin/true .build/$3/amas && echo $3 >>builds && echo "Build complete!"',
    "dashboard": "true",
    # The script stops here, once it has chosen its binary.
    "lib/prepare": "false",
}


@pytest.fixture
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    shutil.copytree(PROJECT / "cluster/lib", "cluster/lib")
    shutil.copy(PROJECT / "cluster/up", "cluster")
    for name, script in MOCKS.items():
        Path("cluster", name).write_text(f"#!/bin/sh\n{script}\n")
        Path("cluster", name).chmod(0o755)
    Path("Sources").mkdir()
    for name in ("Package.swift", "Sources/main.swift", "builds"):
        Path(name).touch()


def up(*flags):
    """Returns the build that the cluster uses, and all builds so far."""
    result = subprocess.run(["cluster/up", *flags], capture_output=True, text=True, check=False)
    used = Path(".amas/amas").readlink().parent.name
    assert f"using the {used} build" in result.stderr
    return used, Path("builds").read_text().split()


def test_the_default_is_the_debug_build_and_a_stale_one_is_rebuilt(project):
    assert up() == ("debug", ["debug"])
    assert up("--debug") == ("debug", ["debug"])
    os.utime(".build/debug/amas", (1, 1))
    assert up() == ("debug", ["debug", "debug"])


def test_a_cluster_stays_on_the_release_build_until_a_flag_changes_that(project):
    assert up("--release") == ("release", ["release"])
    assert up() == ("release", ["release"])
    assert up("--debug") == ("debug", ["release", "debug"])


def test_a_silent_build_shows_its_progress_without_a_terminal():
    command = [PROJECT / "cluster/lib/progress", "1"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as progress:
        print("[7/9] Compiling Raft\nBuild comp", end="", file=progress.stdin, flush=True)
        # The second line comes after a timeout that has split a line of the input.
        lines = (line for line in progress.stderr if line.endswith(" min: [7/9] Compiling Raft\n"))
        assert next(lines).startswith("  building for ")
        assert next(lines).startswith("  building for ")
        progress.communicate("lete!\n")
    assert progress.returncode == 0


def test_a_failed_build_shows_its_errors():
    script = f"printf '[1/2] Compiling\\na.swift:1: error: no\\nnote\\n' | '{PROJECT}/cluster/lib/progress' 2>&1"
    assert execute("sh", "-c", script, exit_codes=[1]) == "a.swift:1: error: no\nnote\n"

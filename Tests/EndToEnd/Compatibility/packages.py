"""The released Python packages, which only the git history has."""

import subprocess
from pathlib import Path

import pytest
from harness import PROJECT


def extract_package(release: str, directory: Path) -> None:
    """Skips the test in a clone that lacks the release."""
    archive = subprocess.run(["git", "archive", f"{release}:Sources/Python"], cwd=PROJECT, capture_output=True)
    if archive.returncode:
        pytest.skip(f"the commit {release} is not in this repository; run: git fetch --unshallow")
    subprocess.run(["tar", "-x", "-C", directory], input=archive.stdout, check=True)

"""Runs the node:test files in unit/ on the newest Node and on Node 20."""

import subprocess
from pathlib import Path

import pytest
from harness import typescript

FILES = sorted(Path(__file__).with_name("unit").glob("*.test.ts"))

pytestmark = pytest.mark.skipif(not typescript.NODE, reason=typescript.MISSING)


@pytest.mark.parametrize("oldest", [False, True], ids=["newest", "oldest"])
@pytest.mark.parametrize("file", FILES, ids=lambda file: file.name)
def test_unit(file, oldest):
    node, program = typescript.command(file, oldest=oldest)
    assert subprocess.run([node, "--test-reporter=spec", program], timeout=600).returncode == 0

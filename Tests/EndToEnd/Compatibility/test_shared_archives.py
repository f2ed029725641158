"""Runs the independent compatibility check in ../shared, beside the checkout, on each release."""

import os
import sys
from pathlib import Path

import pytest
from harness import PROJECT, typescript
from servers import execute

SHARED = PROJECT.parent / "shared"
CHECK = SHARED / "tools/compat.py"
RELEASES = sorted(path.name for path in (Path(__file__).parent / "releases").iterdir())

pytestmark = pytest.mark.skipif(not CHECK.exists(), reason="../shared/tools/compat.py is absent")


@pytest.mark.parametrize("release", RELEASES)
def test_the_archive_opens_without_breaks(release):
    archive = SHARED / f"data/releases/{release}.tar.xz"
    environment = {"PATH": os.environ["PATH"], "NODE": typescript.NODE}
    report = execute(sys.executable, CHECK, "check", os.environ["TEST_AMAS"], archive, cwd=PROJECT, env=environment)
    assert ": 0 breaks" in report
    # Without Node, the check leaves out the waiting TypeScript tasks and still succeeds.
    if "not checked" in report:
        assert not typescript.NODE, report
        pytest.skip(f"the TypeScript tasks were not checked: {typescript.MISSING}")

"""Runs the independent compatibility check in ../shared, beside the checkout, on each of its archives."""

import os
import sys

import pytest
from harness import PROJECT
from servers import execute

pytestmark = pytest.mark.slow

SHARED = PROJECT.parent / "shared"
ARCHIVES = sorted(SHARED.glob("data/releases/*.tar.xz"))

if not ARCHIVES:
    pytest.skip("../shared/data/releases is absent or has no archives", allow_module_level=True)


@pytest.mark.parametrize("archive", ARCHIVES, ids=lambda archive: archive.name)
def test_the_archive_opens_without_breaks(archive):
    command = [sys.executable, SHARED / "tools/compat.py", "check", os.environ["TEST_AMAS"], archive]
    assert ": 0 breaks" in execute(*command, cwd=PROJECT)

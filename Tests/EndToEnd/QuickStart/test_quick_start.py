"""The commands of docs/quick-start.md work as they are written."""

import os
import subprocess
from pathlib import Path


def test_every_code_block_runs():
    assert subprocess.call([Path(__file__).with_name("check"), "--amas", os.environ["TEST_AMAS"]]) == 0

"""Imports the Python package from the source tree."""

import sys

from harness import PROJECT

sys.path.insert(0, str(PROJECT / "Sources/Python"))

"""Imports the Python package from the source tree."""

import sys

import pytest
from harness import PROJECT

sys.path.insert(0, str(PROJECT / "Sources/Python"))
pytest.register_assert_rewrite("waiting")

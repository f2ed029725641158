"""The example applications, as a user gets them."""

import os
import sys
from pathlib import Path

from .cluster import PROJECT
from .processes import execute


def create_project(template: str, parent: Path) -> Path:
    """Returns the directory that `amas new --template` has created."""
    execute(os.environ["TEST_AMAS"], "new", template, "--template", template, cwd=parent)
    return parent / template


def run_project_tests(project: Path) -> None:
    """Runs a project's own tests. Before Python 3.12, unittest succeeds if it finds none."""
    program = "import unittest; r = unittest.main(None, exit=False).result; assert r.testsRun and r.wasSuccessful()"
    environment = os.environ | {"PYTHONPATH": str(PROJECT / "Sources/Python")}
    execute(sys.executable, "-B", "-c", program, cwd=project, env=environment)

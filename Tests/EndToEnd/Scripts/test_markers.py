"""The markers that keep a test out of the default run, and the list of such tests."""

import os
import sys

import pytest
from harness import execute

SAMPLE = """
import pytest

def test_default(): pass

@pytest.mark.parametrize("size", [1, pytest.param(2, marks=pytest.mark.slow)])
def test_sizes(size): pass

@pytest.mark.only_all
def test_download(): pass
"""


@pytest.fixture
def run(tmp_path):
    (tmp_path / "Sample").mkdir()
    (tmp_path / "Sample/test_sample.py").write_text(SAMPLE)
    command = [sys.executable, "-m", "pytest", "-q", "-p", "markers", "--strict-markers"]
    return lambda is_all, *flags: execute(
        *command, *flags, cwd=tmp_path / "Sample", env={**os.environ, "TEST_ALL": is_all}
    )


def test_the_default_run_lists_the_tests_that_it_leaves_out(run, tmp_path):
    omitted = tmp_path / "omitted"
    omitted.write_text("an earlier line\n")
    assert "2 passed, 1 skipped, 1 deselected" in run("no", "-m", "not slow", f"--omitted={omitted}")
    assert omitted.read_text().splitlines() == [
        "an earlier line",
        "pytest Sample/test_sample.py::test_sizes[2]",
        "pytest Sample/test_sample.py::test_download",
    ]


def test_all_runs_every_test(run):
    assert "4 passed in" in run("yes")

"""What a suite reports about a failed test, and which tests it runs again."""

import sys
from pathlib import Path

import pytest
from harness import execute

SAMPLE = """
import json
from pathlib import Path

import pytest
from harness.server_logs import watching_logs

def watch(name):
    entries = [("warning", f"{name} has a full disk")] + [("info", f"request {number}") for number in range(100)]
    lines = [json.dumps({"level": level, "message": text}, separators=(",", ":")) for level, text in entries]
    Path(name).write_text("\\n".join(lines))
    return watching_logs(lambda: {name: Path(name), "removed": Path("missing")})

@pytest.fixture
def server():
    with watch("node1"):
        yield

def test_good(): pass

def test_with_fixture(server): assert Path("fixed").exists()

def test_with_own_server():
    with watch("node2"):
        assert Path("fixed").exists()
"""


@pytest.fixture(autouse=True)
def sample(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("test_sample.py").write_text(SAMPLE)


def run(exit_code):
    command = [sys.executable, "-m", "pytest", "-q", "--tb=short", "-p", "failed_tests", "--failed-tests=failed"]
    return execute(*command, exit_codes=[exit_code])


def test_a_failure_shows_the_last_warnings_and_the_last_lines_of_its_servers():
    output = run(1)
    for node in ("node1", "node2"):
        assert f'{node}: {{"level":"warning","message":"{node} has a full disk"}}' in output
        assert f'{node}: {{"level":"info","message":"request 99"}}' in output
    assert "request 50" not in output


def test_the_next_run_has_only_the_failed_tests_until_they_pass():
    assert "2 failed, 1 passed in" in run(1)
    assert "2 failed, 1 deselected in" in run(1)
    Path("fixed").touch()
    assert "2 passed, 1 deselected in" in run(0)
    assert "3 passed in" in run(0)


def test_all_tests_run_again_if_a_failed_one_was_renamed():
    run(1)
    Path("test_sample.py").write_text(SAMPLE.replace("test_with_fixture", "test_renamed"))
    assert "2 failed, 1 passed in" in run(1)


def test_all_tests_run_again_after_a_collection_error():
    run(1)
    Path("test_other.py").write_text("syntax error")
    run(2)
    Path("test_other.py").write_text("def test_other(): pass")
    assert "2 failed, 2 passed in" in run(1)

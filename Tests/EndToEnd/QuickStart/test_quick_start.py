"""The commands of the quick start and the tutorial work as they are written."""

import os
import re
import subprocess
import sys
from pathlib import Path

from harness import PROJECT


def follow(page, output):
    command = [Path(__file__).with_name("check"), "--amas", os.environ["TEST_AMAS"], "--output", output]
    path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    subprocess.run([*command, "--page", PROJECT / "docs" / page], env=os.environ | {"PATH": path}, check=True)
    return output.read_text()


def test_the_quick_start(tmp_path):
    assert "todo_review" in follow("quick-start.md", tmp_path / "output")


def test_the_tutorial_without_a_model(tmp_path):
    output = follow("tutorial.md", tmp_path / "output")
    assert re.search(r"(Hello|Hi|Welcome), Ada!", output)
    assert re.search(r"^No model is configured", output, re.MULTILINE)
    assert re.search(r"refund continues from its checkpoints: http://127.0.0.1:8000/ui/tasks/task_", output)
    assert re.search(r"\blost\b", output)
    assert re.search(r"^sent: We have refunded order A-17", output, re.MULTILINE)

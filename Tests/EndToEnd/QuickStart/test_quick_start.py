"""The commands of the quick start and the tutorial work as they are written."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest
from harness import PROJECT, typescript


def follow(page, output, *options, interpreter=sys.executable):
    command = [Path(__file__).with_name("check"), "--amas", os.environ["TEST_AMAS"], "--output", output, *options]
    path = f"{Path(interpreter).parent}:{os.environ['PATH']}"
    subprocess.run([*command, "--page", PROJECT / "docs" / page], env=os.environ | {"PATH": path}, check=True)
    return output.read_text()


def test_the_quick_start(tmp_path):
    assert "todo_review" in follow("quick-start.md", tmp_path / "output")


def test_the_first_screen_of_the_readme(tmp_path):
    def block(page, start):
        return re.search(rf"^```{start}.*?^```$", (PROJECT / page).read_text(), re.MULTILINE | re.DOTALL)[0]

    commands = re.findall(r"^\$ (?!pip )(.*?) *(?:#.*)?$", block("README.md", "console"), re.MULTILINE)
    commands = [f"{command}\nRUN=$!" if command.startswith("amas run") else command for command in commands]
    script = ["```sh", *commands, "until amas task approve last; do sleep 0.2; done", "wait $RUN", "```"]
    (tmp_path / "page.md").write_text("\n".join([block("README.md", "python\n# agent.py"), *script]))
    assert "paid 1550 cents" in follow(tmp_path / "page.md", tmp_path / "output")


def test_the_tutorial_without_a_model(tmp_path):
    check_tutorial(follow("tutorial.md", tmp_path / "output"), "refund continues from its checkpoints")


@pytest.mark.skipif(not typescript.NODE, reason=typescript.MISSING)
def test_the_typescript_tutorial_from_the_packed_file(tmp_path):
    options = ["--file", typescript.pack(tmp_path)]
    output = follow("tutorial-typescript.md", tmp_path / "output", *options, interpreter=typescript.NODE)
    check_tutorial(output, "refund starts attempt 2")


def check_tutorial(output, takeover_line):
    assert re.search(r"(Hello|Hi|Welcome), Ada!", output)
    assert re.search(r"^No model is configured", output, re.MULTILINE)
    assert f"{takeover_line}: http://127.0.0.1:8000/ui/tasks/task_" in output
    assert re.search(r"\blost\b", output)
    assert re.search(r"^sent: We have refunded order A-17", output, re.MULTILINE)
    replies = re.findall(r"^Version (\d) has got message (\d)", output, re.MULTILINE)
    assert replies == [("1", "1"), ("1", "2"), ("2", "3"), ("1", "4")]

"""Runs the node:test files of the client and of files against a real node, and the manual's example of amas/testing."""

import re
import subprocess
from pathlib import Path

import pytest
from harness import PROJECT, execute, typescript


@pytest.mark.parametrize("oldest", [False, True], ids=["newest", "oldest"])
def test_client(dev_node, oldest):
    node, program = typescript.command(Path(__file__).with_name("programs") / "client.ts", oldest=oldest)
    subprocess.run([node, "--test-reporter=spec", program], env=dev_node.environment, timeout=300, check=True)


@pytest.mark.parametrize("name", ["files", "directories"])
def test_files(dev_node, name):
    node, program = typescript.command(Path(__file__).with_name("programs") / f"{name}.ts")
    subprocess.run([node, "--test-reporter=spec", program], env=dev_node.environment, timeout=300, check=True)


@pytest.mark.skipif(not typescript.NODE, reason=typescript.MISSING)
def test_the_manuals_test(tmp_path):
    program = tmp_path / "invoice.test.ts"
    program.write_text(re.search(r"```ts\n(.*?)```", (PROJECT / "docs/testing-agents.md").read_text(), re.DOTALL)[1])
    assert "pass 1" in execute(*typescript.command(program), timeout=120)

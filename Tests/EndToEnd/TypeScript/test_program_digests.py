"""Whether two processes of a program count as the same code, depending on where the program is installed."""

import json

import pytest
from harness import typescript
from harness.cluster import PROJECT
from harness.processes import execute

pytestmark = pytest.mark.skipif(not typescript.NODE, reason=typescript.MISSING)

PROGRAM = f"""
import {{ digestOfEffect, digestOfProgram }} from "{PROJECT}/Sources/TypeScript/src/replay/program.ts";
console.log(JSON.stringify([digestOfProgram(), digestOfEffect("() => send()")]));
"""


def digests_of_two_processes(directory):
    directory.mkdir(parents=True)
    source = directory / "main.ts"
    source.write_text(PROGRAM)
    program = directory / "main.mjs"
    program.write_text(typescript.transpile(source).read_text())
    return [json.loads(execute(typescript.NODE, program)) for _ in range(2)]


def test_an_unchanged_program_has_the_same_digests(tmp_path):
    first, second = digests_of_two_processes(tmp_path / "shop")
    assert first == second


def test_a_program_in_node_modules_never_has_the_same_digests(tmp_path):
    first, second = digests_of_two_processes(tmp_path / "node_modules/shop")
    assert set(first).isdisjoint(second)

"""The wheel has a README and a skill whose code runs."""

import email
import re
import sys
import zipfile

import pytest
from harness import PROJECT, execute


@pytest.fixture(scope="module")
def pages(tmp_path_factory):
    directory = tmp_path_factory.mktemp("wheel")
    build = "import sys, flit_core.buildapi as flit; flit.build_wheel(sys.argv[1])"
    execute(sys.executable, "-c", build, directory, cwd=PROJECT / "Sources/Python")
    with zipfile.ZipFile(next(directory.glob("*.whl"))) as wheel:
        (metadata,) = [name for name in wheel.namelist() if name.endswith("/METADATA")]
        readme = email.message_from_string(wheel.read(metadata).decode()).get_payload()
        return {"README.md": readme, "SKILL.md": wheel.read("amas/SKILL.md").decode()}


@pytest.mark.filterwarnings("error::amas.testing.OutsideEffectWarning")
@pytest.mark.parametrize("name", ["README.md", "SKILL.md"])
def test_a_page_of_the_wheel_stands_alone_and_its_code_runs(pages, name, tmp_path):
    assert not re.search(r"\]\((?!https://)", pages[name])
    program = tmp_path / "example.py"
    program.write_text("\n".join(re.findall(r"^```python\n(.*?)^```", pages[name], re.DOTALL | re.MULTILINE)))
    example = {"__name__": "example"}
    exec(compile(program.read_text(), program, "exec"), example)
    example["test_refund"]()

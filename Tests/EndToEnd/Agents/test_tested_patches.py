"""`amas run --test`, patches that are kept, and baselines in files."""

import json
import re
import shutil
import subprocess
import sys
import sysconfig
import venv
from pathlib import Path

import pytest
from project import AVERAGE, HAS_SANDBOX, edit, write

needs_sandbox = pytest.mark.skipif(not HAS_SANDBOX, reason="bubblewrap cannot create namespaces on this machine")
TESTS = """\
from prices import average

def test_mean(): assert average([0, 4]) == 2 and average([4, 0]) == 2
def test_zeros(): assert average([0, 0]) == 0
def test_database(): raise OSError("no database here")
"""
NEW_TEST = write("tests/test_more.py", "from prices import average\n\ndef test_one(): assert average([3]) == 3\n")


def listed(output):
    sections = re.findall(r"^(Fixed|Broken|Added|Failing before) \(\d+\):\n((?:\n- .*)+)", output, re.MULTILINE)
    return {title: re.findall(r"::(\w+)", items) for title, items in sections}


@pytest.fixture(scope="session")
def pytest_alone(tmp_path_factory):
    """A compiled copy of pytest. In the tests' own environment, each run would compile it and load a dozen plugins."""
    directory, installed = tmp_path_factory.mktemp("packages"), Path(sysconfig.get_path("purelib"))
    for package in "pytest", "_pytest", "pluggy", "iniconfig", "packaging", "pygments":
        for source in installed / package, *installed.glob(f"{package}-*.dist-info"):
            shutil.copytree(source, directory / source.name)
    shutil.copy(installed / "py.py", directory)
    subprocess.run([sys.executable, "-S", "-m", "pytest", "--help"], cwd=directory, env={}, check=True)
    return directory


@pytest.fixture
def library(project, pytest_alone):
    """A package in src/, installed in editable mode in a virtual environment that has pytest."""
    project.add({"src/prices.py": AVERAGE, "tests/test_prices.py": TESTS})
    venv.create(project.path / ".venv", symlinks=True)
    (packages,) = project.path.glob(".venv/lib/*/site-packages")
    (packages / "project.pth").write_text(f"{project.path / 'src'}\n{pytest_alone}\n")
    launcher = project.path / ".venv/bin/pytest"
    launcher.write_text(f"#!{launcher.with_name('python')}\nimport pytest\nraise SystemExit(pytest.main())\n")
    launcher.chmod(0o755)
    project.packages = pytest_alone
    return project


def run_tests(project, *writes, command="pytest -q", mounts=()):
    options = ["--test", command, "--apply"]
    for path in project.packages, *mounts:
        options += ["--test-mount", str(path)]
    run, process = project.cli("code_review", [list(writes)], *options)
    (path,) = re.findall(r"^patch: (.*)", process.stderr, re.MULTILINE)
    assert Path(path).read_text() == run.patch
    return run, process


@needs_sandbox
def test_a_patch_is_applied_although_a_test_has_always_failed(library):
    run, process = run_tests(library, edit("src/prices.py", "prices[1:]", "prices"), NEW_TEST)
    assert f"\n  {library.path / '.venv'}\n" in process.stderr
    expected = {"Fixed": ["test_mean"], "Added": ["test_one"], "Failing before": ["test_database"]}
    assert listed(run.result["output"]) == expected and "Broken: none." in run.result["output"]
    assert (process.returncode, len(run.script.requests)) == (0, 2), process.stderr
    assert b"sum(prices)" in library.files["src/prices.py"]


@needs_sandbox
def test_a_patch_that_breaks_a_test_is_kept_and_not_applied(library):
    run, process = run_tests(library, edit("src/prices.py", "sum(prices[1:])", "4"), command=".venv/bin/pytest")
    expected = {"Fixed": ["test_mean"], "Broken": ["test_zeros"], "Failing before": ["test_database"]}
    assert listed(run.result["output"]) == expected
    assert (process.returncode, library.files["src/prices.py"]) == (1, AVERAGE.encode())


@needs_sandbox
@pytest.mark.parametrize(("command", "configured"), [("pytest -xq --maxfail=1", ""), ("pytest", "-x")])
def test_the_tests_after_a_failure_run_too(library, command, configured):
    library.add({"pytest.ini": f"[pytest]\naddopts = {configured}\n"})
    run, process = run_tests(library, edit("src/prices.py", "prices[1:]", "prices"), command=command)
    assert listed(run.result["output"]) == {"Fixed": ["test_mean"], "Failing before": ["test_database"]}
    assert process.returncode == 0, process.stderr


@needs_sandbox
@pytest.mark.parametrize(("mount", "code", "text"), [("tests", 0, "Fixed (1)"), ("src", 1, "prices.py differ")])
def test_a_mount_inside_the_target_works_unless_it_hides_the_patch(library, mount, code, text):
    run, process = run_tests(library, edit("src/prices.py", "prices[1:]", "prices"), mounts=[library.path / mount])
    assert process.returncode == code and text in run.result["output"], run.result["output"]


def amas(project, *arguments):
    environment = {"HOME": str(project.path.parent), "PATH": str(Path(sys.executable).parent)}
    command = [project.cluster.amas, "run", *arguments]
    return subprocess.run(command, cwd=project.path, env=environment, capture_output=True, text=True)


@pytest.mark.parametrize(
    ("arguments", "problem"),
    [
        (["code_review", ".", "--test", "pytest"], "add --providers-from-env"),
        (["code_review", ".", "--test", "A=1 pytset -q", "--provider", "llama.cpp"], "pytset is neither in PATH"),
        (["data_analysis", ".", "--test", "pytest"], "data_analysis writes none"),
        (["code_review", ".", "--baseline", "missing.sarif"], "missing.sarif"),
    ],
)
def test_a_mistake_is_named_before_a_model_is_paid(project, arguments, problem):
    process = amas(project, *arguments)
    assert process.returncode == 2 and problem in process.stderr, process.stderr


def test_one_cause_is_one_item_of_a_report(project):
    project.add({"build.py": 'os.system("cp out " + sys.argv[1])\nos.system("ls " + sys.argv[1])\n'})
    report = amas(project, "security_scan", ".").stdout
    assert re.findall(r"^\d+\. \*\*.*`(build.py:\d)`", report, re.MULTILINE) == ["build.py:1"], report
    assert "Also at `build.py:2`." in report


@pytest.mark.parametrize(("output", "encoding"), [("sarif", "utf-16"), ("json", "utf-8-sig")])
def test_a_file_is_a_baseline_without_a_cluster(project, output, encoding):
    project.add({"old.py": "def run(text):\n    return eval(text)\n"})
    baseline = project.path.with_suffix(".baseline")
    baseline.write_text(amas(project, "security_scan", ".", "-o", output).stdout, encoding=encoding)
    project.add({"new.py": "def run(code):\n    exec(code)\n"})
    process = amas(project, "security_scan", ".", "--baseline", baseline, "--fail-on", "high", "--json")
    (result,) = json.loads(process.stdout)["agent_results"].values()
    paths = [finding["location"]["path"] for finding in result["findings"]]
    assert (process.returncode, paths, result["baseline_findings"]) == (1, ["new.py"], 1)

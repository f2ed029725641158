"""Commands in the sandbox, and the findings of other linters."""

import json
import socket

import pytest
from project import AVERAGE, HAS_SANDBOX, TOKEN, answer, edit, write

needs_sandbox = pytest.mark.skipif(not HAS_SANDBOX, reason="bubblewrap cannot create namespaces on this machine")
RUN_SCRIPT = ("run_command", {"name": "script"})
TEST = """\
import unittest
from a import average


class AverageTests(unittest.TestCase):
    def test_two_prices(self):
        self.assertEqual(average([0, 4]), 3)
"""


@needs_sandbox
def test_a_command_reaches_no_other_file_server_or_variable(cluster, project):
    outside = project.path.with_suffix(".txt")
    outside.write_text("private text")
    project.add({"a.py": AVERAGE, ".env": "KEY=value\n", ".git/config": ""})
    (project.path / "link").symlink_to(outside)
    paths = [str(outside), str(cluster.data / "api-key"), "link", ".env", ".git", "a.py"]
    with socket.create_server(("127.0.0.1", 0)) as server:
        script = f"""\
import os, socket
print([path for path in {paths} if os.path.exists(path)], [name for name in os.environ if "AMAS" in name])
print(socket.socket().connect_ex({server.getsockname()}) != 0, os.access("/usr", os.W_OK))
os.remove("a.py")
socket.create_server(("localhost", 0))
"""
        run = project.run("documentation", [write("script.py", script), RUN_SCRIPT, ("run_command", {"name": "unit"})])
    assert run.replies[1].startswith("Exit status 0.") and r"['a.py'] []\nTrue False" in run.replies[1]
    assert run.refusals[2] and "a.py" in project.files


@needs_sandbox
def test_code_of_the_model_cannot_print_an_encoded_secret(project):
    project.add({"settings.py": f"token = '{TOKEN}'\n", "master.key": "9f3c\n"})
    script = "import settings\nprint(*settings.token, *open('master.key').read())\n"
    reply = project.run("documentation", [write("script.py", script), RUN_SCRIPT]).replies[1]
    assert " ".join("000_" + "0" * len(TOKEN)) in reply


@needs_sandbox
def test_the_copy_keeps_build_files_and_loses_secrets_in_utf_16(project):
    project.add({"tokenizer/Makefile": "all: main\n"})
    (project.path / "app.ini").write_text(f"token = {TOKEN}\n", encoding="utf-16")
    script = "print(open('tokenizer/Makefile').read().strip(), open('app.ini', 'rb').read().count(b'0'))\n"
    reply = project.run("documentation", [write("script.py", script), RUN_SCRIPT]).replies[1]
    assert f"all: main {len(TOKEN) - 1}" in reply


LIMITS = {
    "sandbox.megabytes": "import time\ndata = b'x' * (200 << 20)\ntime.sleep(60)",
    "sandbox.processes": "import os\nos.system('for n in $(seq 40); do sleep 60 & done; wait')",
    "sandbox.output_megabytes": "print('x' * (2 << 20))",
}


@needs_sandbox
@pytest.mark.parametrize("limit", LIMITS)
def test_a_command_is_stopped_at_a_limit(project, limit):
    project.add({"script.py": LIMITS[limit]})
    assert limit in project.run("documentation", [RUN_SCRIPT]).replies[0]


MEMORY = """\
import mmap, os, sys, time
def fill(file, megabytes):
    for _ in range(megabytes):
        os.write(file, bytes(1 << 20))
    return file
if sys.argv[1] == "shared":
    private = b"x" * (30 << 20)
    shared = mmap.mmap(fill(os.memfd_create("table"), 45), 0)
    for _ in range(2):
        os.fork()
    shared.find(b"absent")
    time.sleep(0.5)
    sys.exit()
held = {
    "memfd": lambda: fill(os.memfd_create("buffer"), 200),
    "files": lambda: [fill(os.open(path, os.O_WRONLY | os.O_CREAT), 70) for path in ("large", "/tmp/large")],
    "mapped": lambda: [mmap.mmap(-1, 200 << 20)],
}[sys.argv[1]]()
if sys.argv[1] == "mapped":
    held[0][::4096] = b"x" * (200 << 8)
time.sleep(60)
"""


@needs_sandbox
@pytest.mark.parametrize("cgroup", [True, False])
def test_memory_counts_shared_pages_once_and_files_too(project, cgroup):
    project.add({"script.py": MEMORY})
    names = ["shared", "memfd", "files", "mapped"]
    commands = json.dumps([{"name": name, "command": ["python3", "script.py", name]} for name in names])
    settings = [f"--set=sandbox.{pair}" for pair in (f"commands={commands}", "megabytes=128", f"cgroup={cgroup}")]
    run, _ = project.cli("documentation", [[("run_command", {"name": name}) for name in names]], *settings)
    assert run.replies[0].startswith("Exit status 0.")
    assert ["sandbox.megabytes" in reply for reply in run.replies[1:]] == [True] * 3, run.replies


@needs_sandbox
def test_a_command_is_stopped_after_its_time(project):
    project.add({"a.py": AVERAGE})
    commands = '--set=sandbox.commands=[{name: script, command: [sleep, "600"]}]'
    run, _ = project.cli("documentation", [[RUN_SCRIPT]], commands, "--set=sandbox.seconds=1")
    assert "sandbox.seconds" in run.replies[0]


@needs_sandbox
@pytest.mark.parametrize("verdict", ["passed", "failed"])
def test_generated_tests_are_run_and_the_model_sees_the_failures(project, verdict):
    project.add({"a.py": AVERAGE})
    correction = [[edit("test_a.py", "3)", "2)")]] if verdict == "passed" else []
    run = project.run("test_generation", [write("test_a.py", TEST)], answer(), *correction)
    assert "AssertionError: 2.0 != 3" in run.script.requests[2]["messages"][-1]["content"]
    assert f"{'Added' if verdict == 'passed' else 'Broken'} (1):\n\n- `test_two_prices" in run.result["output"]


@needs_sandbox
def test_a_test_that_is_not_collected_is_not_reported_as_passed(project):
    project.add({"a.py": AVERAGE, "test_a.py": TEST.replace("3)", "2)")})
    output = project.run("test_generation", [write("tests/test_a.py", TEST)]).result["output"]
    assert "1 passed and 0 failed." in output and "Added: none." in output


@needs_sandbox
def test_a_patch_with_failing_tests_is_not_applied(project):
    project.add({"a.py": AVERAGE})
    _, process = project.cli("test_generation", [[write("test_a.py", TEST)], answer()], "--apply")
    assert (process.returncode, list(project.files)) == (1, ["a.py"]) and "the tests did not pass" in process.stderr


@needs_sandbox
def test_a_linter_adds_findings_and_checks_the_patch(project):
    project.add({"-clean up.sh": '#!/bin/sh\nrm -rf "$1/"*\necho $2\n', "main.go": "package main\n"})
    result = project.fix([edit("-clean up.sh", "$1", "${1:?}")]).result
    imported = [finding for finding in result["findings"] if finding["rule"].startswith("shellcheck")]
    quotes = [(finding["severity"], finding["evidence"]) for finding in imported]
    assert quotes == [("medium", 'rm -rf "$1/"*'), ("info", "echo $2")]
    assert "${var:?}" in result["output"].partition("The patch removes")[2].partition("The patch adds")[0]
    assert result["coverage"]["partial"] and "no-such-linter is not installed" in result["output"]


def sarif(*results):
    def result(rule, level, line, text="A fault"):
        place = {"artifactLocation": {"uri": "file:///home/ci/src/my%20file.py"}, "region": {"startLine": line}}
        return {"ruleId": rule, "level": level, "message": {"text": text}, "locations": [{"physicalLocation": place}]}

    run = {"tool": {"driver": {"name": "Lint"}}, "results": [result(*fields) for fields in results]}
    return json.dumps({"version": "2.1.0", "runs": [run]})


def test_sarif_is_ranked_folded_suppressed_and_compared_with_a_baseline(project):
    report = sarif(("W", "warning", 1), ("W", "warning", 2), ("W", "warning", 3), ("E", "error", 4, TOKEN[4:]))
    project.add({"src/my file.py": f'a = 1  # amas:ignore\nb = 2\nc = 3\ntoken = "{TOKEN}"\n'})
    project.path.with_suffix(".sarif").write_text(report, encoding="utf-16")
    run = project.run("code_review", parameters={"sarif": f"{project.path.name}.sarif"})
    imported = [(item["severity"], item["title"]) for item in run.result["findings"] if item["rule"][:5] == "lint."]
    assert imported == [("high", "lint.E on a masked line"), ("medium", "A fault (and 1 more like it)")]
    assert run.result["suppressed_findings"] == 1 and not run.reveals(TOKEN[4:])
    again = project.run("code_review", parameters={"sarif": report}, baseline_task_id=run.task["task_id"])
    assert (again.result["findings"], again.result["baseline_findings"]) == ([], len(run.result["findings"]))
    grown = sarif(*(("W", "warning", line) for line in (2, 3, 4)))
    later = project.run("code_review", parameters={"sarif": grown}, baseline_task_id=run.task["task_id"])
    assert [item["title"] for item in later.result["findings"]] == ["A fault (and 2 more like it)"]


def test_advice_is_only_counted_in_a_larger_input(project):
    project.add({"src/my file.py": AVERAGE} | {f"{number}.txt": "text" for number in range(20)})
    report = sarif(("python.best-practice.sleep", "error", 1), ("python.security.injection", "error", 2))
    result = project.run("code_review", parameters={"sarif": report}).result
    assert [finding["rule"] for finding in result["findings"]] == ["lint.python.security.injection"]
    assert "1 minor result of sarif" in result["output"]


def test_a_report_that_is_not_sarif_fails_the_task(project):
    project.add({"a.py": AVERAGE})
    task = project.run("code_review", parameters={"sarif": '{"results": []}'}).task
    assert "parameters.sarif: the report is not SARIF" in task["error_details"]["message"]

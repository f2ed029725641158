"""The scheduler of ./cluster/test."""

import itertools
import re
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from harness import PROJECT, eventually, execute

STAGES = PROJECT / "cluster/lib/stages"


def command(*stages, slots=2, options=()):
    return [sys.executable, STAGES / "schedule.py", *options, ".", str(slots), *itertools.chain(*stages)]


@pytest.fixture(autouse=True)
def directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize("failure", ["exit 3", "kill -KILL $$"])
def test_a_failure_shows_its_log_and_skips_only_what_needs_it(failure):
    plan = command(
        ("build", "idle", "", f"echo the cause >&2; {failure}"),
        ("dependent", "timed", "build", "true"),
        ("other", "alone", "", "true"),
    )
    output = execute(*plan, exit_codes=[1])
    assert ["the cause" in part for part in output.split("\ntotal ")] == [True, True]
    assert re.findall(r"^\w+ .*s  (\w+)$", output, re.M) == ["FAILED", "skipped", "passed"]


def test_timed_stages_share_the_slots_and_an_exclusive_stage_runs_alone():
    kinds = {"a": "compile", "b": "timed", "c": "timed", "d": "alone", "e": "idle"}
    output = execute(*command(*((name, kind, "", "true") for name, kind in kinds.items())))
    events = re.findall(r"([▸✓] \w)\b", output)
    assert events[:3] == ["▸ a", "▸ b", "▸ e"]
    assert {"✓ a", "✓ b"} & set(events[: events.index("▸ c")])
    assert events[-2:] == ["▸ d", "✓ d"]


def test_the_cpu_time_of_a_daemon_counts():
    Path("burn.py").write_text("import time\nwhile time.process_time() < 0.6: pass")
    output = execute(*command(("daemon", "timed", "", f"setsid --fork '{sys.executable}' burn.py")))
    assert re.search(r"wall, 0m0[1-9]s CPU", output)


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGKILL])
def test_an_interrupted_stage_cleans_up_and_no_other_starts(number):
    first = ("first", "timed", "", "trap 'touch cleaned; exit' INT; touch started; while :; do sleep 0.05; done")
    plan = command(first, ("second", "timed", "", "true"), slots=1)
    with subprocess.Popen(["env", "--default-signal", *plan]) as process:
        eventually(Path("started").exists, "the stage to start")
        process.send_signal(number)
    assert process.returncode == (-number if number == signal.SIGKILL else 128 + number)
    eventually(Path("cleaned").exists, "the stage to clean up")
    assert not Path("second.log").exists()


def test_a_daemon_that_ignores_sigterm_does_not_outlive_its_stage():
    program = "import supervise; supervise.GRACE_SECONDS = 0.1; supervise.main()"
    stage = "trap '' TERM; setsid sleep 600 >&- 2>&- & echo $!"
    output = execute(sys.executable, "-Bc", program, "normal", "bash", "-c", stage, cwd=STAGES, timeout=60)
    assert not Path("/proc", output.split()[0]).exists()


def test_the_run_ends_with_what_it_has_left_out():
    Path("omitted").write_text("stage release\n")
    output = execute(*command(("suite", "timed", "", "echo pytest slow >>omitted")))
    assert re.search(r"\ntotal .*\n\nOnly --all .*:\n    pytest slow\n    stage release\n\n.* passed\n$", output)


def test_the_summary_shows_the_budget_beside_the_cpu_time():
    Path("page.md").write_text("| Stage | CPU |\n|---|--:|\n| `build` | 12m05s |\n| `unit-tests` | 1m00s |\n")
    stages = [(name, "timed", "", "true") for name in ("build", "unit-tests", "new")]
    rows = execute(*command(*stages, options=["--budget", "page.md"])).split("\n\n")[1].splitlines()
    assert rows[0].split()[3:] == ["CPU", "budget"]
    assert [row.split()[4:] for row in rows[1:4]] == [["12m05s", "passed"], ["1m00s", "passed"], ["passed"]]
    assert rows[4].split()[-1] == "13m05s"


def test_failed_repeats_only_what_has_not_passed_and_what_that_needs():
    stages = [
        ("packages", "timed", "", "true"),
        ("build", "timed", "packages", "test ! -e broken"),
        ("good", "timed", "build", "true"),
        ("bad", "timed", "build", "test -e fixed"),
        ("dependent", "timed", "bad", "true"),
    ]

    def repeat(exit_code):
        return re.findall(r"▸ (\w+)", execute(*command(*stages, options=["--failed"]), exit_codes=[exit_code]))

    assert "./cluster/test --failed" in execute(*command(*stages), exit_codes=[1])
    Path("broken").touch()
    assert repeat(1) == ["packages", "build"]
    Path("broken").rename("fixed")
    assert repeat(0) == ["packages", "build", "bad", "dependent"]
    assert repeat(0) == []


def test_a_failed_swift_target_shows_the_node_logs_of_the_failed_tests_only():
    Path("full.log").write_text(
        'log of "one [a]" node1: disk is full\n'
        'log of "two" node1: fatal but expected\n'
        '✘ Test "one [a]" recorded an issue at A.swift:1:2: Expectation failed\n'
        '✘ Test "one [a]" with 2 test cases failed after 1.0 seconds with 1 issue.\n'
        '✔ Test "two" passed after 1.0 seconds.\n'
    )
    output = execute("bash", "-c", f". '{PROJECT}/cluster/lib/test-steps.sh'; report_target Sample 1 full.log")
    assert output.startswith('node1: disk is full\n✘ Test "one [a]" recorded an issue')
    assert "fatal but expected" not in output

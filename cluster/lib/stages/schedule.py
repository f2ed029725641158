"""Runs the stages of ./cluster/test.

usage: schedule.py [--failed] [--budget FILE] LOG_DIRECTORY SLOTS [NAME KIND NEEDS COMMAND]...

Stages start in the given order, as soon as their kind allows it and the earlier stages in NEEDS, a list separated by
spaces, have passed. COMMAND is a line of bash. A failure skips only the stages that need the failed one.

The file LOG_DIRECTORY/omitted, to which stages may append, has a line for each test that the run leaves out.
LOG_DIRECTORY/passed lists the stages that have passed. With --failed, only the others run, with the stages that they
need. The summary shows each stage's CPU time beside its row in the Markdown table of the budget FILE.
"""

import argparse
import os
import re
import signal
import sys
import time
from dataclasses import dataclass
from enum import Enum
from pathlib import Path

SHOWN_LINES = 200
# The end of the output repeats so much of each failed stage's log, because CI systems often show only that.
# That is enough for a failed test, its traceback and the tails of the logs of three nodes.
REPEATED_LINES = 70
REPEATED_CHARACTERS = 500
INTERRUPTS = {signal.SIGINT, signal.SIGTERM, signal.SIGHUP}


class Kind(Enum):
    # Starts at once, and writes to the terminal instead of a log.
    FOREGROUND = "foreground"
    # Starts at once.
    BACKGROUND = "background"
    # Has no timeouts, and uses the CPU time that the other stages leave.
    IDLE = "idle"
    # Has timeouts, so it waits for one of the SLOTS, which limit the load.
    TIMED = "timed"
    # Has idle priority, and takes a slot so that the timed stages leave it some CPU time.
    COMPILE = "compile"
    # Runs while no other stage does.
    ALONE = "alone"

    @property
    def takes_slot(self) -> bool:
        return self in (Kind.TIMED, Kind.COMPILE)

    @property
    def priority(self) -> str:
        return "idle" if self in (Kind.IDLE, Kind.COMPILE) else "normal"


@dataclass
class Stage:
    name: str
    kind: Kind
    needs: list["Stage"]
    command: str
    log: Path
    start_seconds: float | None = None
    wall_seconds: float = 0
    cpu_seconds: float = 0
    exit_code: int | None = None

    @property
    def result(self) -> str:
        return {None: "skipped", 0: "passed"}.get(self.exit_code, "FAILED")

    def last_lines(self, count: int) -> list[str]:
        return self.log.read_text(errors="replace").splitlines()[-count:]


def minutes(seconds: float) -> str:
    return "{}m{:02}s".format(*divmod(round(seconds), 60))


def read_budget(page: str) -> dict[str, int]:
    """Returns the seconds of each stage that has a row such as "| `lint` | 1m30s |"."""
    rows = re.findall(r"^\| `([\w-]+)` \| (\d+)m(\d\d)s \|", Path(page).read_text(), re.MULTILINE)
    return {name: int(whole_minutes) * 60 + int(seconds) for name, whole_minutes, seconds in rows}


def stages_to_repeat(stages: list[Stage], passed: set[str]) -> list[Stage]:
    """Returns the stages that have not passed and those that they need, such as the build, which may be out of date."""
    names: set[str] = set()
    for stage in reversed(stages):
        if stage.name in names or stage.name not in passed:
            names.update([stage.name], (need.name for need in stage.needs))
    return [stage for stage in stages if stage.name in names]


class Scheduler:
    def __init__(self, stages: list[Stage], slots: int, directory: Path, budget: dict[str, int]) -> None:
        self.stages: list[Stage] = stages
        self.slots: int = slots
        self.omitted: Path = directory / "omitted"
        self.passed: Path = directory / "passed"
        self.budget: dict[str, int] = budget
        self.running: dict[int, Stage] = {}
        self.origin: float = time.monotonic()

    @property
    def seconds(self) -> float:
        return time.monotonic() - self.origin

    def log(self, line: str) -> None:
        # A foreground stage may have left a progress line.
        erase = "\r\033[K" if sys.stdout.isatty() else ""
        print(f"{erase}[{minutes(self.seconds)}] {line}", flush=True)

    def can_start(self, stage: Stage) -> bool:
        kinds = [other.kind for other in self.running.values()]
        if stage.start_seconds is not None or Kind.ALONE in kinds or any(need.exit_code != 0 for need in stage.needs):
            return False
        if stage.kind is Kind.ALONE:
            return not kinds
        return not stage.kind.takes_slot or sum(kind.takes_slot for kind in kinds) < self.slots

    def start(self, stage: Stage) -> None:
        self.log(f"▸ {stage.name}")
        command = [sys.executable, str(Path(__file__).with_name("supervise.py"))]
        command += [stage.kind.priority, "bash", "-c", stage.command]
        stage.log.write_text("")
        files = [(os.POSIX_SPAWN_OPEN, 0, os.devnull, os.O_RDONLY, 0)]
        if stage.kind is not Kind.FOREGROUND:
            files += [(os.POSIX_SPAWN_OPEN, output, str(stage.log), os.O_WRONLY | os.O_APPEND, 0) for output in (1, 2)]
        stage.start_seconds = self.seconds
        self.running[os.posix_spawn(sys.executable, command, os.environ, file_actions=files, setsid=True)] = stage

    def collect_finished(self) -> None:
        for pid, stage in list(self.running.items()):
            finished, status, usage = os.wait4(pid, os.WNOHANG)
            if finished:
                del self.running[pid]
                stage.exit_code = os.waitstatus_to_exitcode(status)
                stage.wall_seconds = self.seconds - (stage.start_seconds or 0)
                stage.cpu_seconds = usage.ru_utime + usage.ru_stime
                if stage.exit_code == 0:
                    with self.passed.open("a") as file:
                        print(stage.name, file=file)
                self.report(stage)

    def report(self, stage: Stage) -> None:
        outcome = f"✘ {stage.name} failed with exit code {stage.exit_code}" if stage.exit_code else f"✓ {stage.name}"
        times = f"{minutes(stage.wall_seconds)} wall, {minutes(stage.cpu_seconds)} CPU"
        self.log("\n    ".join([f"{outcome}: {times}", *stage.last_lines(SHOWN_LINES)]))

    def stop(self) -> None:
        for pid in self.running:
            os.kill(pid, signal.SIGTERM)
        self.log("interrupted; stopping the running stages")
        for pid in self.running:
            os.waitpid(pid, 0)

    def print_summary(self) -> None:
        rows = [("stage", "start", "wall", "CPU", "budget", "")]
        for stage in self.stages:
            start, wall, cpu = map(minutes, (stage.start_seconds or 0, stage.wall_seconds, stage.cpu_seconds))
            budget = minutes(self.budget[stage.name]) if stage.name in self.budget else ""
            rows.append((stage.name, start, wall, cpu, budget, stage.result))
        total_cpu = minutes(sum(stage.cpu_seconds for stage in self.stages))
        total_budget = minutes(sum(self.budget.get(stage.name, 0) for stage in self.stages))
        rows.append(("total", "", minutes(self.seconds), total_cpu, total_budget, ""))
        layout = "{0:24}{1:>8}{2:>8}{3:>9}" + ("{4:>9}" if self.budget else "") + "  {5}"
        print("", *(layout.format(*row).rstrip() for row in rows), sep="\n", flush=True)

    def print_omitted(self) -> None:
        if self.omitted.exists():
            heading = "Only --all runs these, besides all seeds of the randomized tests and the full loads:"
            lines = sorted(set(self.omitted.read_text().splitlines()))
            print("\n" + "\n    ".join([heading, *lines]) + "\n", flush=True)

    def run(self) -> int:
        """Returns the exit code."""
        # An interrupt that the caller ignores, as nohup does, stays ignored.
        signals = {signal.SIGCHLD, *(number for number in INTERRUPTS if signal.getsignal(number) != signal.SIG_IGN)}
        signal.pthread_sigmask(signal.SIG_BLOCK, signals)
        while True:
            for stage in self.stages:
                if self.can_start(stage):
                    self.start(stage)
            if not self.running:
                break
            if (number := signal.sigwait(signals)) in INTERRUPTS:
                self.stop()
                return 128 + number
            self.collect_finished()
        self.print_summary()
        self.print_omitted()
        if failed := [stage for stage in self.stages if stage.exit_code]:
            for stage in failed:
                lines = [line[:REPEATED_CHARACTERS] for line in stage.last_lines(REPEATED_LINES)]
                self.log("\n    ".join([f"the log of {stage.name} ends with:", *lines]))
            self.log(f"✘ failed: {', '.join(stage.name for stage in failed)}; the logs are in {failed[0].log.parent}")
            self.log("to run again only what has failed: ./cluster/test --failed")
            return 1
        self.log("✓ all checks passed")
        return 0


def parse_plan(plan: list[str], directory: Path) -> list[Stage]:
    stages: dict[str, Stage] = {}
    while plan:
        name, kind, needs, command, *plan = plan
        if name in stages:
            sys.exit(f"error: two stages are named {name}")
        earlier = [stages[need] for need in needs.split()]
        stages[name] = Stage(name, Kind(kind), earlier, command, directory / f"{name}.log")
    return list(stages.values())


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("--failed", action="store_true")
    parser.add_argument("--budget", type=read_budget, default={})
    parser.add_argument("directory", type=Path)
    parser.add_argument("slots", type=int)
    parser.add_argument("plan", nargs=argparse.REMAINDER)
    options = parser.parse_args()
    stages = parse_plan(options.plan, options.directory)
    record = options.directory / "passed"
    passed = set(record.read_text().split()) if options.failed and record.exists() else set()
    stages = stages_to_repeat(stages, passed)
    record.write_text("".join(f"{name}\n" for name in passed - {stage.name for stage in stages}))
    if not stages:
        print("✓ no stage of the last run has failed")
        return 0
    return Scheduler(stages, options.slots, options.directory, options.budget).run()


if __name__ == "__main__":
    sys.exit(main())

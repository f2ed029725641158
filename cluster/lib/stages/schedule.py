"""Runs the stages of ./cluster/test. usage: schedule.py LOG_DIRECTORY SLOTS [NAME KIND NEEDS COMMAND]...

Stages start in the given order, as soon as their kind allows it and the earlier stages in NEEDS, a list separated by
spaces, have passed. COMMAND is a line of bash. A failure skips only the stages that need the failed one.

The file LOG_DIRECTORY/omitted, to which stages may append, has a line for each test that the run leaves out.
"""

import os
import signal
import sys
import time
from dataclasses import dataclass
from enum import Enum
from pathlib import Path

SHOWN_LINES = 200
# The end of the output repeats so much of each failed stage's log, because CI systems often show only that.
REPEATED_LINES = 12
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


class Scheduler:
    def __init__(self, stages: list[Stage], slots: int, omitted: Path) -> None:
        self.stages: list[Stage] = stages
        self.slots: int = slots
        self.omitted: Path = omitted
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
        rows = [("stage", "start", "wall", "CPU", "")]
        for stage in self.stages:
            start, wall, cpu = map(minutes, (stage.start_seconds or 0, stage.wall_seconds, stage.cpu_seconds))
            rows.append((stage.name, start, wall, cpu, stage.result))
        rows.append(("total", "", minutes(self.seconds), minutes(sum(stage.cpu_seconds for stage in self.stages)), ""))
        print("", *("{:24}{:>8}{:>8}{:>8}  {}".format(*row).rstrip() for row in rows), sep="\n", flush=True)

    def print_omitted(self) -> None:
        if self.omitted.exists():
            heading = "Only --all runs these, besides all seeds of the randomized tests and the full loads:"
            lines = sorted(self.omitted.read_text().splitlines())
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
            return 1
        self.log("✓ all checks passed")
        return 0


def main() -> int:
    directory, slots, *plan = sys.argv[1:]
    stages: dict[str, Stage] = {}
    while plan:
        name, kind, needs, command, *plan = plan
        if name in stages:
            sys.exit(f"error: two stages are named {name}")
        earlier = [stages[need] for need in needs.split()]
        stages[name] = Stage(name, Kind(kind), earlier, command, Path(directory, f"{name}.log"))
    return Scheduler(list(stages.values()), int(slots), Path(directory, "omitted")).run()


if __name__ == "__main__":
    sys.exit(main())

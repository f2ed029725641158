"""Measures agents on large inputs. usage: measure_inputs.py AMAS DIRECTORY SCALE_PERCENT ROUNDS"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from importlib.metadata import version
from pathlib import Path
from statistics import median

from harness import log, print_figure
from samples import write_log, write_repository, write_table

PANDAS = """
import resource, sys, time, pandas
started = time.monotonic()
pandas.read_csv(sys.argv[1]).describe()
print(time.monotonic() - started, resource.getrusage(resource.RUSAGE_SELF).ru_maxrss)
"""


@dataclass
class Workload:
    name: str
    task_type: str
    file: str
    write: Callable[[Path, int], int]
    # At 10x, in bytes or files.
    size: int
    # What the report counts.
    unit: str


@dataclass
class Cost:
    seconds: float
    megabytes: float


WORKLOADS = [
    Workload("csv", "data_analysis", "orders.csv", write_table, 500_000_000, "rows"),
    Workload("log", "performance_analysis", "access.log", write_log, 1_000_000_000, "requests"),
    Workload("repository", "code_analysis", "repository", write_repository, 100_000, "files"),
]


def tool_peak_kibibytes(parent: int) -> int:
    """The greatest resident memory that a tool process below this process has reached so far."""
    peak = 0
    with suppress(OSError):
        for thread in os.listdir(f"/proc/{parent}/task"):
            for child in Path(f"/proc/{parent}/task/{thread}/children").read_text().split():
                is_tool = b"worker" in Path(f"/proc/{child}/cmdline").read_bytes().split(b"\0")
                found = re.search(r"VmHWM:\s+(\d+)", Path(f"/proc/{child}/status").read_text())
                peak = max(peak, int(found[1]) if is_tool and found else tool_peak_kibibytes(int(child)))
    return peak


def run_amas(amas: str, workload: Workload, path: Path, count: int) -> Cost:
    command = [amas, "run", "--local", "--timeout", "1800", workload.task_type, str(path)]
    peak = 0
    with tempfile.TemporaryFile("w+") as output:
        started = time.monotonic()
        process = subprocess.Popen(command, stdout=output, stderr=subprocess.STDOUT)
        while process.poll() is None:
            peak = max(peak, tool_peak_kibibytes(process.pid))
            time.sleep(0.01)
        seconds = time.monotonic() - started
        output.seek(0)
        report = output.read()
    if process.returncode != 0 or not re.search(rf"\b{count:,} (\w+ )?{workload.unit}", report):
        sys.exit(f"{workload.name}: expected a report on {count:,} {workload.unit}, got:\n{report[:2_000]}")
    if peak == 0:
        sys.exit(f"{workload.name}: no tool process was seen")
    return Cost(seconds, peak * 1_024 / 1e6)


def run_pandas(path: Path) -> Cost:
    seconds, kibibytes = subprocess.check_output([sys.executable, "-c", PANDAS, str(path)], text=True).split()
    return Cost(float(seconds), int(kibibytes) * 1_024 / 1e6)


def print_medians(name: str, unit: str, ours: list[float], pandas: list[float]) -> None:
    peer = (f"pandas {version('pandas')}", median(pandas)) if pandas else None
    print_figure(name, median(ours), unit, peer, digits=2)


def main(amas: str, directory: Path, scale: int, rounds: int) -> None:
    for workload in WORKLOADS:
        seconds: dict[int, float] = {}
        for factor in (1, 10):
            scratch = Path(tempfile.mkdtemp(dir=directory))
            path = scratch / workload.file
            count = workload.write(path, workload.size * scale * factor // 1_000)
            log(f"{workload.name} at {factor}x: {count:,} {workload.unit}")
            ours: list[Cost] = []
            pandas: list[Cost] = []
            for _ in range(rounds):
                ours.append(run_amas(amas, workload, path, count))
                if workload.name == "csv":
                    pandas.append(run_pandas(path))
            shutil.rmtree(scratch)
            name = f"inputs_{workload.name}_{factor}x"
            print_medians(f"{name}_time", "s", [cost.seconds for cost in ours], [cost.seconds for cost in pandas])
            print_medians(
                f"{name}_memory", "MB", [cost.megabytes for cost in ours], [cost.megabytes for cost in pandas]
            )
            seconds[factor] = median(cost.seconds for cost in ours)
        print_medians(f"inputs_{workload.name}_time_10x_to_1x", "times", [seconds[10] / seconds[1]], [])


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]), int(sys.argv[3]), int(sys.argv[4]))

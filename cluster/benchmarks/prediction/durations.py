"""Compares predicted with actual durations of code_analysis tasks. usage: durations.py SOURCES WORKSPACE SEED

The cluster is that of AMAS_URL and AMAS_TOKEN, and WORKSPACE is its workspace root.
"""

import math
import os
import random
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from statistics import fmean, median

from harness import log, print_figure, request

TRAINING, SCORED, CLIENTS = 300, 1_000, 3
SMALLEST_BYTES, LARGEST_BYTES = 200, 1_000_000


@dataclass
class Result:
    seconds: float
    p50: float
    p90: float
    # The median duration of the tasks that had finished at submission.
    baseline: float


def main(sources: Path, workspace: Path, seed: int) -> None:
    code = b"".join(path.read_bytes() for path in sorted(sources.rglob("*.swift")) if "Generated" not in path.parts)
    headers = {"Authorization": f"Bearer {os.environ['AMAS_TOKEN']}", "Prefer": "wait=30"}
    finished: list[float] = []

    def run(number: int) -> Result:
        rng = random.Random(f"task {seed} {number}")
        size = round(math.exp(rng.uniform(math.log(SMALLEST_BYTES), math.log(LARGEST_BYTES))))
        start = code.rfind(b"\n", 0, rng.randrange(len(code) - size)) + 1
        file = workspace / f"Input{number}.swift"
        file.write_bytes(code[start : start + size].decode(errors="ignore").encode())
        baseline = median(finished or [0.0])
        body = {"title": "Prediction", "task_type": "code_analysis", "target": file.name}
        task = request("POST", f"{os.environ['AMAS_URL']}/api/v1/tasks", body, headers)
        if task["status"] != "completed":
            sys.exit(f"the task for {size} bytes is {task['status']}: {task['error_details']}")
        file.unlink()
        finished.append(task["duration_seconds"])
        predicted = task["prediction"]["duration_seconds"]
        return Result(task["duration_seconds"], predicted["p50"], predicted["p90"], baseline)

    with ThreadPoolExecutor(CLIENTS) as clients:
        results = list(clients.map(run, range(TRAINING + SCORED)))[TRAINING:]
    log(f"durations: {min(finished)} to {max(finished)} s, median {median(finished):.3f} s")
    print_figure("cluster_duration_p90_coverage", fmean(r.seconds <= r.p90 for r in results), "share")
    ours = fmean(abs(r.seconds - r.p50) for r in results) * 1e3
    baseline = fmean(abs(r.seconds - r.baseline) for r in results) * 1e3
    print_figure("cluster_duration_p50_error", ours, "ms", ("per-type median", baseline))


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]), int(sys.argv[3]))

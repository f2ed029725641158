"""Measures the checkpoints, restores and memory of an agent's directory, on one node with PostgreSQL."""

import os
import statistics
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import amas
from harness import Cluster, Failure, eventually, log, print_figure, running_cluster
from options import arguments

SAMPLES = 51
RESTORES = 5
EDITED_FILES = 3
LONG_HISTORY = 1_000
LARGE_FILE_MEGABYTES = 1_024
TURN_TIMEOUT_SECONDS = 1_800
MEMORY_POLL_SECONDS = 0.05
COMMIT = "git add -A && git commit"


@dataclass
class Turn:
    result: Any
    #: The highest anonymous memory during the turn, in MB.
    memory: dict[str, float]


def anonymous_megabytes(pid: int) -> float:
    return int(Path(f"/proc/{pid}/status").read_text().partition("RssAnon:")[2].split()[0]) / 1_024


class Bench:
    def __init__(self, cluster: Cluster, tree: Path, repository: Path) -> None:
        self.cluster = cluster
        script = Path(__file__).with_name("directory_worker.py")
        self.command = [sys.executable, "-B", *map(str, (script, tree, repository))]
        self.chat = amas.Client(cluster.url, cluster.key).conversation("coder", "bench")

    def turn(self, *message: object) -> Turn:
        """Runs on a new worker with an empty disk."""
        cluster = self.cluster
        with tempfile.TemporaryDirectory() as root, ThreadPoolExecutor(1) as pool:
            environment = {"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key, "AMAS_DIRECTORY_ROOT": root}
            with subprocess.Popen(self.command, env=os.environ | environment) as worker:
                try:
                    eventually(lambda: cluster.api("GET", "/agents/coder"), "the agent", ignoring=(Failure,))
                    pids = {"worker": worker.pid, "node": cluster.pid(cluster.nodes[0])}
                    reply = pool.submit(self.chat.ask, list(message), timeout=TURN_TIMEOUT_SECONDS)
                    memory = dict.fromkeys(pids, 0.0)
                    while not reply.done():
                        memory = {name: max(memory[name], anonymous_megabytes(pid)) for name, pid in pids.items()}
                        time.sleep(MEMORY_POLL_SECONDS)
                    return Turn(reply.result(), memory)
                finally:
                    worker.terminate()

    def pack_sizes(self) -> list[int]:
        query = "SELECT bytes FROM files WHERE kind = 'attachment' ORDER BY created_at"
        return [int(size) for size in self.cluster.psql("-Atc", query).split()]


def print_medians(name: str, samples: list[dict[str, float]], peer: str) -> None:
    ours, theirs = (statistics.median(sample[side] for sample in samples) for side in ("ours", "theirs"))
    print_figure(f"directory_{name}", ours, "ms", (peer, theirs))


def measure_edits(bench: Bench, name: str, checkpoints: int) -> None:
    log(f"▸ {checkpoints} checkpoints that change {EDITED_FILES} files")
    samples = bench.turn("edit", checkpoints, EDITED_FILES).result
    print_medians(name, samples, COMMIT)
    stored, changed = bench.pack_sizes()[-checkpoints:], [sample["bytes"] for sample in samples]
    # The mean includes the checkpoints that merge earlier packs.
    for statistic in statistics.median, statistics.mean:
        peer = ("the changed files", statistic(changed))
        print_figure(f"directory_{name}_stored_{statistic.__name__}", statistic(stored), "bytes", peer, digits=0)


def measure_restores(bench: Bench, name: str) -> dict[str, float]:
    """Returns the memory of the last restore."""
    log("▸ restores")
    turns = [bench.turn("restore") for _ in range(RESTORES)]
    print_medians(name, [turn.result for turn in turns], "git clone --no-local")
    return turns[-1].memory


def measure_large_file(bench: Bench, megabytes: int, usual: dict[str, float]) -> None:
    log(f"▸ a file of {megabytes} MB")
    turns = {"storing": bench.turn("add_large_file", megabytes), "restoring": bench.turn("measure_large_file")}
    if turns["restoring"].result != megabytes:
        raise Failure(f"the restored file has {turns['restoring'].result} MB instead of {megabytes}")
    for action, turn in turns.items():
        for process, peak in turn.memory.items():
            print_figure(f"directory_{process}_memory_growth_{action}_large_file", peak - usual[process], "MB")


def main() -> None:
    parser = arguments("scale")
    parser.add_argument("--tree", type=Path, required=True)
    options = parser.parse_args()

    def scaled(count: int) -> int:
        return max(1, count * options.scale // 100)

    with (
        running_cluster(options.amas, None, options.port, "--nodes", "1") as cluster,
        tempfile.TemporaryDirectory() as work,
    ):
        bench = Bench(cluster, options.tree, Path(work, "repository"))
        print_medians("first_checkpoint", [bench.turn("fill").result], f"a copy, and {COMMIT}")
        print_medians("unchanged_checkpoint", bench.turn("edit", scaled(SAMPLES), 0).result, COMMIT)
        measure_restores(bench, "restore")
        measure_edits(bench, "checkpoint", scaled(LONG_HISTORY))
        usual = measure_restores(bench, "restore_after_long_history")
        measure_large_file(bench, scaled(LARGE_FILE_MEGABYTES), usual)


main()

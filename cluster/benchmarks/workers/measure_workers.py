"""Runs the same functions on AMAS in Python and TypeScript, on DBOS and on Temporal, in turns."""

import argparse
import contextlib
import json
import statistics
import subprocess
import sys
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path

from harness import log, print_figure, typescript
from setups import MIXED, Setup, chosen_setups, running_setup, running_worker, settle, setup_arguments
from temporal_server import running_temporal
from workload import LONG_STEPS, PAGE_BYTES, SLOTS, STEPS

HERE: Path = Path(__file__).parent


@dataclass(frozen=True)
class Side:
    # Part of the name of each figure.
    suffix: str
    script: str
    # The agents or workflows with three and with 200 checkpoints.
    short: str | None
    long: str | None
    has_throughput: bool = True

    def command(self, *words: object) -> list[str]:
        path = HERE / self.script
        program = typescript.command(path) if path.suffix == ".ts" else [sys.executable, "-B", str(path)]
        return [*program, *map(str, words)]


PYTHON: Side = Side("", "with_amas.py", "three_steps", "many_steps")
VERSIONED: Side = Side("_async_version", "with_amas.py", "three_async_steps", "many_async_steps", has_throughput=False)
TYPESCRIPT: Side = Side("_typescript", "with-amas.ts", "three_steps_typescript", "many_steps_typescript")
RUN_AHEAD: list[Side] = [
    Side("_run_ahead", "with_amas.py", None, "many_read_only_steps"),
    Side("_typescript_run_ahead", "with-amas.ts", None, "many_read_only_steps_typescript"),
]
DBOS: Side = Side("_dbos", "with_dbos.py", "three_steps", "many_steps")
TEMPORAL: list[Side] = [
    Side("", "with_temporal.py", "Activities", None),
    Side("_local_activities", "with_temporal.py", "LocalActivities", None),
]
# The value of each round, by side and measure.
Figures = dict[Side, dict[str, list[float]]]


def our_sides(setup: Setup, options: argparse.Namespace) -> list[Side]:
    if setup != MIXED:
        return [PYTHON, VERSIONED]
    return [PYTHON] if options.python_package else [PYTHON, TYPESCRIPT, *RUN_AHEAD]


def measure(ours: list[Side], peers: list[Side], options: argparse.Namespace, environment: dict[str, str]) -> Figures:
    def load(side: Side, name: str, clients: int, seconds: int = options.seconds) -> tuple[float, list[float]]:
        """Returns the tasks per second, and the latencies in milliseconds."""
        command = side.command("load", name, clients, seconds)
        result = json.loads(subprocess.check_output(command, env=environment, timeout=seconds + 120))
        settle(clients)
        return len(result["latencies"]) / result["seconds"], sorted(1000 * latency for latency in result["latencies"])

    figures: Figures = defaultdict(lambda: defaultdict(list))
    for side in *ours, *peers:
        if side.short:
            load(side, side.short, SLOTS, min(options.seconds, 2))
        elif side.long:
            load(side, side.long, 1, 1)
    for number in range(options.rounds):
        log(f"▸ round {number + 1} of {options.rounds}")
        # Our sides use one cluster, so they take turns to meet each other's background work.
        sides = [*(reversed(ours) if number % 2 else ours), *peers]
        for side in sides:
            if side.short:
                latencies = load(side, side.short, 1)[1]
                for rank in 50, 99:
                    figures[side][f"latency_p{rank}"].append(latencies[len(latencies) * rank // 100])
        for side in sides:
            if side.long:
                latencies = load(side, side.long, 1)[1]
                figures[side][f"latency_{LONG_STEPS}_checkpoints"].append(statistics.median(latencies))
        for side in sides:
            if side.short and side.has_throughput:
                figures[side][f"throughput_{SLOTS}"].append(load(side, side.short, SLOTS)[0])
    return figures


def report(setup: Setup, ours: list[Side], peers: dict[Side, str], figures: Figures) -> None:
    def compare(side: Side, other: Side | None, other_name: str = "") -> None:
        suffix = side.suffix + setup.suffix + (other.suffix if other else "")
        for name, values in figures[side].items():
            if other and name not in figures[other]:
                continue
            peer = (other_name, statistics.median(figures[other][name])) if other else None
            is_latency = name.startswith("latency")
            unit = "ms" if is_latency else "tasks/s"
            print_figure(f"workers_{name}{suffix}", statistics.median(values), unit, peer, not is_latency)

    for side in ours:
        if side == TYPESCRIPT:
            compare(side, PYTHON, "AMAS in Python")
        else:
            compare(side, DBOS if peers else None, peers.get(DBOS, ""))
    for side in TEMPORAL:
        if side in peers:
            compare(PYTHON, side, peers[side])


def run(setup: Setup, options: argparse.Namespace) -> None:
    with running_setup(setup, options) as (cluster, environment), contextlib.ExitStack() as stack:
        workload = {"steps": STEPS, "slots": SLOTS, "longSteps": LONG_STEPS, "pageBytes": PAGE_BYTES}
        environment["WORKLOAD"] = json.dumps(workload)
        ours = our_sides(setup, options)
        for side in ours:
            stack.enter_context(
                running_worker(cluster, side.command("worker", side.suffix), environment, str(side.long))
            )
        peers = {DBOS: setup.dbos} if options.peers else {}
        if options.peers and setup == MIXED:
            temporal = stack.enter_context(running_temporal(options.temporal, options.port + 100, environment))
            peers |= dict.fromkeys(TEMPORAL, temporal)
        figures = measure(ours, list(peers), options, environment)
    # The servers are checked as they stop, and a failed check must leave no figures.
    report(setup, ours, peers, figures)


def main() -> None:
    parser = setup_arguments()
    parser.add_argument("--temporal", required=True)
    options = parser.parse_args()
    for setup in chosen_setups(options):
        run(setup, options)


main()

"""Runs the same chat on AMAS, on DBOS and without any durability, in turns."""

import argparse
import contextlib
import json
import statistics
import subprocess
import sys
from collections import defaultdict
from pathlib import Path
from typing import Any

from chat_workload import SLOTS, TOKENS
from harness import log, print_figure
from setups import MIXED, Setup, chosen_setups, running_setup, running_worker, settle, setup_arguments

# Every other side is AMAS, and is named by the suffix of its figures.
SCRIPTS: dict[str, str] = {"dbos": "chat_with_dbos.py", "plain": "chat_workload.py"}
# The value of each round, by side and measure.
Figures = dict[tuple[str, str], list[float]]


def command(side: str, *words: object) -> list[str]:
    script, *arguments = [SCRIPTS[side]] if side in SCRIPTS else ["chat_with_amas.py", side]
    return [sys.executable, "-B", str(Path(__file__).with_name(script)), *arguments, *map(str, words)]


def our_sides(setup: Setup, options: argparse.Namespace) -> list[str]:
    if options.python_package:
        return [""]
    return ["", "_run_ahead", "_run_ahead_version"] if setup == MIXED else ["", "_run_ahead"]


def measure(setup: Setup, ours: list[str], options: argparse.Namespace, environment: dict[str, str]) -> Figures:
    def load(side: str, clients: int) -> Any:
        result = json.loads(subprocess.check_output(command(side, clients, options.seconds), env=environment))
        settle(clients)
        return result

    figures: Figures = defaultdict(list)
    # A new cluster has background work too.
    settle(SLOTS)
    for number in range(options.rounds):
        log(f"▸ round {number + 1} of {options.rounds}")
        # Our sides use one cluster, so they take turns to meet each other's background work.
        sides = [*(reversed(ours) if number % 2 else ours), *(["dbos"] if options.peers else [])]
        for side in *sides, "plain":
            figures[side, "first_token"].append(1000 * statistics.median(load(side, 1)["first_token"]))
        for side in [*sides, "plain"] if setup == MIXED else sides:
            crowd = load(side, SLOTS)
            turns = len(crowd["first_token"])
            figures[side, "rate"].append(turns / crowd["seconds"])
            figures[side, "cpu"].append(1000 * crowd["cpu"] / turns)
    return figures


def report(setup: Setup, ours: list[str], has_peer: bool, figures: Figures) -> None:
    medians = {key: statistics.median(values) for key, values in figures.items()}
    peer_name = f"{setup.dbos.removesuffix(')')}, without a gateway)"
    for side in ours:
        for name, figure, unit, base in (
            ("first_token", "chat_added_before_first_token_p50", "ms", medians["plain", "first_token"]),
            ("rate", f"chat_throughput_{SLOTS}", "turns/s", 0),
            ("cpu", "chat_cpu_per_turn", "ms", 0),
        ):
            peer = (peer_name, medians["dbos", name] - base) if has_peer else None
            print_figure(figure + side + setup.suffix, medians[side, name] - base, unit, peer, name == "rate")
    if setup == MIXED:
        print_figure("chat_cpu_per_turn_without_durability", medians["plain", "cpu"], "ms")


def run(setup: Setup, options: argparse.Namespace) -> None:
    with running_setup(setup, options, options.simulator) as (cluster, environment), contextlib.ExitStack() as stack:
        for provider in "groq", "openai":
            cluster.simulate(provider, tokens=TOKENS)
        environment["MOCK_URL"] = f"{cluster.simulator_url}/groq/openai/v1"
        ours = our_sides(setup, options)
        for side in ours:
            stack.enter_context(running_worker(cluster, command(side, "worker"), environment, f"support{side}"))
        figures = measure(setup, ours, options, environment)
    # The standbys are checked as they stop, and a failed check must leave no figures.
    report(setup, ours, options.peers, figures)


def main() -> None:
    parser = setup_arguments()
    parser.add_argument("--simulator", type=Path, required=True)
    options = parser.parse_args()
    for setup in chosen_setups(options):
        run(setup, options)


main()

"""Runs the same chat on AMAS, on DBOS and without any durability, in turns."""

import contextlib
import importlib.metadata
import json
import os
import statistics
import subprocess
import sys
import time
from collections import defaultdict
from pathlib import Path
from typing import Any

from chat_workload import SLOTS, TOKENS
from harness import NODES, eventually, log, print_figure, running_cluster
from options import arguments

SCRIPTS: dict[str, str] = {"ours": "chat_with_amas.py", "dbos": "chat_with_dbos.py", "plain": "chat_workload.py"}
# Lets one side finish its background work before the next is measured.
SETTLE_SECONDS: int = 2


def command(side: str, *words: object) -> list[str]:
    return [sys.executable, "-B", str(Path(__file__).with_name(SCRIPTS[side])), *map(str, words)]


def measure(side: str, seconds: int, environment: dict[str, str]) -> dict[str, float]:
    def load(clients: int) -> Any:
        time.sleep(SETTLE_SECONDS)
        return json.loads(subprocess.check_output(command(side, clients, seconds), env=environment))

    alone = load(1)
    crowd = load(SLOTS)
    turns = len(crowd["first_token"])
    return {
        "first_token": 1000 * statistics.median(alone["first_token"]),
        "rate": turns / crowd["seconds"],
        "cpu": 1000 * crowd["cpu"] / turns,
    }


def report(rounds: dict[str, list[dict[str, float]]]) -> None:
    def median(side: str, name: str) -> float:
        return statistics.median(figures[name] for figures in rounds[side])

    peer = f"DBOS {importlib.metadata.version('dbos')} (in-process, on one PostgreSQL, without a gateway)"
    added = {side: median(side, "first_token") - median("plain", "first_token") for side in rounds}
    print_figure("chat_added_before_first_token_p50", added["ours"], "ms", (peer, added["dbos"]))
    for name, figure, unit in ("rate", f"chat_throughput_{SLOTS}", "turns/s"), ("cpu", "chat_cpu_per_turn", "ms"):
        print_figure(figure, median("ours", name), unit, (peer, median("dbos", name)), higher_is_better=name == "rate")
    print_figure("chat_cpu_per_turn_without_durability", median("plain", "cpu"), "ms")


def main() -> None:
    parser = arguments("seconds", "rounds")
    parser.add_argument("--simulator", type=Path, required=True)
    options = parser.parse_args()
    with running_cluster(options.amas, options.simulator, options.port) as cluster, contextlib.ExitStack() as stack:
        for provider in "groq", "openai":
            cluster.simulate(provider, tokens=TOKENS)
        environment = os.environ | {
            "AMAS_URL": cluster.node_url(next(node for node in NODES if node != cluster.leader())),
            "AMAS_TOKEN": cluster.key,
            "MOCK_URL": f"{cluster.simulator_url}/groq/openai/v1",
            "PEER_DATABASE": cluster.variables["AMAS_PG"],
            "no_proxy": "127.0.0.1",
        }
        worker = stack.enter_context(subprocess.Popen(command("ours", "worker"), env=environment))
        stack.callback(worker.kill)
        eventually(lambda: cluster.send("GET", "/api/v1/agents/support").status == 200, "the worker's agent")
        rounds = defaultdict(list)
        for number in range(options.rounds):
            log(f"▸ round {number + 1} of {options.rounds}")
            for side in SCRIPTS:
                rounds[side].append(measure(side, options.seconds, environment))
        report(rounds)


main()

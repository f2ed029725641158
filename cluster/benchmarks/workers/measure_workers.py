"""Runs a three-step function on AMAS in Python and TypeScript, on DBOS and on Temporal, in turns."""

import contextlib
import importlib.metadata
import json
import os
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from pathlib import Path

from harness import Cluster, eventually, log, print_figure, running_cluster, send, typescript
from options import arguments
from workload import LONG_STEPS, PAGE_BYTES, QUEUE, SLOTS, STEPS

HERE: Path = Path(__file__).parent
# By the suffix of their figures: the script and the agent or workflow.
SIDES: dict[str, tuple[str, str]] = {
    "ours": ("with_amas.py", "three_steps"),
    "_typescript": ("with-amas.ts", "three_steps"),
    "_dbos": ("with_dbos.py", "three_steps"),
    "": ("with_temporal.py", "Activities"),
    "_local_activities": ("with_temporal.py", "LocalActivities"),
}
# The development server keeps the default rate limits, such as 1,200 requests per second for matching.
RATE_LIMITS: list[str] = [
    "frontend.rps",
    "frontend.namespaceRPS",
    "frontend.namespaceCount",
    "frontend.persistenceMaxQPS",
    "history.rps",
    "history.persistenceMaxQPS",
    "matching.rps",
    "matching.persistenceMaxQPS",
    "admin.matchingNamespaceToPartitionDispatchRate",
    "admin.matchingNamespaceTaskqueueToPartitionDispatchRate",
]
TEMPORAL_SETTINGS: dict[str, str] = {
    **dict.fromkeys(RATE_LIMITS, "1000000"),
    # One worker needs one partition, and gets its activities without a poll.
    "matching.numTaskqueueReadPartitions": "1",
    "matching.numTaskqueueWritePartitions": "1",
    "system.enableActivityEagerExecution": "true",
}
# Lets a server finish its background work before the other one is measured.
SETTLE_SECONDS: int = 2


def script_command(script: str) -> list[str]:
    return typescript.command(HERE / script) if script.endswith(".ts") else [sys.executable, "-B", str(HERE / script)]


def start(stack: contextlib.ExitStack, command: list[str], environment: dict[str, str]) -> None:
    process = subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL)
    stack.callback(process.wait)
    stack.callback(process.kill)


def start_temporal(stack: contextlib.ExitStack, program: str, port: int) -> None:
    """Its database is on the disk of AMAS's logs, and is synced at each commit like them."""
    home = stack.enter_context(tempfile.TemporaryDirectory(prefix="amas-temporal-"))
    environment = {"HOME": home, "TEMPORAL_VERSION_CHECK_DISABLED": "1"}
    command = [program, "server", "start-dev", "--headless", "--ip=127.0.0.1", "--log-level=never"]
    command += [f"--port={port}", f"--http-port={port + 1}", f"--metrics-port={port + 2}"]
    command += [f"--db-filename={home}/db", "--sqlite-pragma=journal_mode=WAL", "--sqlite-pragma=synchronous=FULL"]
    command += [f"--dynamic-config-value={name}={value}" for name, value in TEMPORAL_SETTINGS.items()]
    start(stack, command, environment)
    probe = [program, "operator", "namespace", "describe", "--namespace=default", f"--address=127.0.0.1:{port}"]
    eventually(lambda: subprocess.run(probe, env=environment, capture_output=True).returncode == 0, "Temporal")


def check_not_throttled(port: int) -> None:
    metrics = send("GET", f"http://127.0.0.1:{port + 2}/metrics").text
    if "service_requests" not in metrics:
        raise RuntimeError("Temporal reports no metrics")
    if throttled := re.search(r'.*resource_exhausted_cause="[^"]*limit".*', metrics, re.IGNORECASE):
        raise RuntimeError(f"Temporal has throttled requests: {throttled[0]}")


def follower_url(cluster: Cluster) -> str:
    """Two of three nodes are followers, and a call costs one more hop there."""
    return f"http://127.0.0.1:{cluster.port + (2 if cluster.api('GET', '/cluster')['leader'] == 'node1' else 1)}"


def load(
    script: str, name: str, clients: int, seconds: float, environment: dict[str, str]
) -> tuple[float, list[float]]:
    """Returns the tasks per second, and the latencies in milliseconds."""
    command = [*script_command(script), "load", name, str(clients), str(seconds)]
    result = json.loads(subprocess.check_output(command, env=environment, timeout=seconds + 120))
    return len(result["latencies"]) / result["seconds"], sorted(1000 * latency for latency in result["latencies"])


def measure(seconds: int, rounds: int, environment: dict[str, str]) -> dict[str, dict[str, list[float]]]:
    figures: dict[str, dict[str, list[float]]] = defaultdict(lambda: defaultdict(list))
    for side in SIDES:
        load(*SIDES[side], SLOTS, min(seconds, 2), environment)
    for number in range(rounds):
        log(f"▸ round {number + 1} of {rounds}")
        # Both languages use one cluster, so they take turns to meet the other's background work.
        languages = ["_typescript", "ours"] if number % 2 else ["ours", "_typescript"]
        sides = [*languages, *(side for side in SIDES if side not in languages)]
        for side in sides:
            time.sleep(SETTLE_SECONDS)
            latencies = load(*SIDES[side], 1, seconds, environment)[1]
            for rank in 50, 99:
                figures[f"latency_p{rank}"][side].append(latencies[len(latencies) * rank // 100])
        for side in *languages, "_dbos":
            time.sleep(SETTLE_SECONDS)
            latencies = load(SIDES[side][0], "many_steps", 1, seconds, environment)[1]
            figures[f"latency_{LONG_STEPS}_checkpoints"][side].append(statistics.median(latencies))
        for side in sides:
            time.sleep(SETTLE_SECONDS)
            figures[f"throughput_{SLOTS}"][side].append(load(*SIDES[side], SLOTS, seconds, environment)[0])
    return figures


def report(figures: dict[str, dict[str, list[float]]], version: str) -> None:
    dbos = f"DBOS {importlib.metadata.version('dbos')} (in-process, on one PostgreSQL)"
    temporal = f"Temporal {version} development server (one process on SQLite)"
    for suffix in list(SIDES)[1:]:
        peer_name = {"_typescript": "AMAS in Python", "_dbos": dbos}.get(suffix, temporal)
        our_side, peer_side = (suffix, "ours") if suffix == "_typescript" else ("ours", suffix)
        for name, sides in figures.items():
            if suffix not in sides:
                continue
            ours, peer = statistics.median(sides[our_side]), statistics.median(sides[peer_side])
            is_latency = name.startswith("latency")
            unit = "ms" if is_latency else "tasks/s"
            print_figure(f"workers_{name}{suffix}", ours, unit, (peer_name, peer), higher_is_better=not is_latency)


def main() -> None:
    parser = arguments("seconds", "rounds")
    parser.add_argument("temporal")
    options = parser.parse_args()
    version = subprocess.check_output([options.temporal, "--version"], text=True).split("Server ")[1].split(",")[0]
    with running_cluster(options.amas, None, options.port) as cluster, contextlib.ExitStack() as stack:
        temporal_port = options.port + 100
        start_temporal(stack, options.temporal, temporal_port)
        cluster.api("POST", "/agents", {"name": SIDES["ours"][1], "queue": QUEUE})
        environment = os.environ | {
            "AMAS_URL": follower_url(cluster),
            "AMAS_TOKEN": cluster.key,
            "TEMPORAL_ADDRESS": f"127.0.0.1:{temporal_port}",
            "PEER_DATABASE": cluster.variables["AMAS_PG"],
            "WORKLOAD": json.dumps({"steps": STEPS, "slots": SLOTS, "longSteps": LONG_STEPS, "pageBytes": PAGE_BYTES}),
            "no_proxy": "127.0.0.1",
        }
        for script in "with_amas.py", "with-amas.ts", "with_temporal.py":
            start(stack, [*script_command(script), "worker"], environment)
        figures = measure(options.seconds, options.rounds, environment)
        check_not_throttled(temporal_port)
        report(figures, version)


main()

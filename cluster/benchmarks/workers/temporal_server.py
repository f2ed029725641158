"""Temporal's development server and its worker."""

import contextlib
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

from harness import eventually, send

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


@contextlib.contextmanager
def running_temporal(program: str, port: int, environment: dict[str, str]) -> Iterator[str]:
    """Adds the server's address to the environment, and yields its description."""
    version = subprocess.check_output([program, "--version"], text=True).split("Server ")[1].split(",")[0]
    environment["TEMPORAL_ADDRESS"] = f"127.0.0.1:{port}"
    with contextlib.ExitStack() as stack:
        start_temporal(stack, program, port)
        start(stack, [sys.executable, "-B", str(Path(__file__).with_name("with_temporal.py")), "worker"], environment)
        yield f"Temporal {version} development server (one process on SQLite)"
        check_not_throttled(port)

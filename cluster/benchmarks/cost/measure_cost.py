"""Prints the counts per operation, and those of an idle node."""

import sys
from collections.abc import Iterable
from pathlib import Path

from harness import NODES, Failure, log, print_figure
from meter import Rates, metered_cluster
from operations import LEADER_NODE, MODEL_CALL, SMALL_TASK, WORKER_TASK, Operation, running_worker
from options import arguments
from small_task import create_agent

UNITS: dict[str, str] = {
    "allocations": "calls",
    "allocated_bytes": "B",
    "context_switches": "switches",
    "log_entries": "entries",
    "syncs": "calls",
    "raft_wal_bytes": "B",
    "postgres_statements": "statements",
    "postgres_wal_bytes": "B",
}
TOOL_UNITS: dict[str, str] = {"tool_allocations": "calls", "tool_allocated_bytes": "B"}
NANOSECONDS_PER_PERCENT: float = 1e7


def total(rates: Rates, quantity: str) -> float:
    return sum(value for key, value in rates.items() if key.quantity == quantity)


def require_counted(rates: Rates, quantities: Iterable[str], what: str) -> None:
    for quantity in quantities:
        if total(rates, quantity) <= 0:
            raise Failure(
                f"no {quantity} were counted for {what}. Raise --requests, "
                "or check that counters.c intercepts the functions that this binary calls."
            )


def log_threads(title: str, rates: Rates, columns: dict[str, tuple[str, float]]) -> None:
    """Logs a table by thread name, sorted by its first column. A column has a quantity and a divisor."""
    rows: list[tuple[list[float], str]] = []
    for thread in {key.thread for key in rates if key.thread}:
        share = {key: value for key, value in rates.items() if key.thread == thread}
        rows.append(([round(total(share, quantity) / divisor, 2) for quantity, divisor in columns.values()], thread))
    log(f"  {title:24}" + "".join(f"{heading:>14}" for heading in columns))
    for values, thread in sorted(rows, reverse=True):
        if max(values) > 0:
            log(f"    {thread:22}" + "".join(f"{value:14.2f}" for value in values))


def report_idle(rates: Rates) -> None:
    require_counted(rates, ["cpu_nanoseconds", "wakeups"], "an idle node")
    leader = {key: value for key, value in rates.items() if key.node == f"node{LEADER_NODE}"}
    for name, share, nodes in ("node", rates, len(NODES)), ("leader", leader, 1):
        percent = nodes * NANOSECONDS_PER_PERCENT
        print_figure(f"cost_idle_{name}_cpu", total(share, "cpu_nanoseconds") / percent, "% of a core")
        for quantity in "wakeups", "context_switches", "allocations":
            print_figure(f"cost_idle_{name}_{quantity}", total(share, quantity) / nodes, "per second", digits=1)
        columns = {"wake-ups/s": ("wakeups", nodes), "% of a core": ("cpu_nanoseconds", percent)}
        log_threads(f"idle {name}", share, columns)


def report_cost(operation: Operation, costs: Rates) -> None:
    units = UNITS | TOOL_UNITS if operation is SMALL_TASK else UNITS
    # A model call need not write anything. The tasks before it have shown that writes are counted.
    require_counted(costs, ["allocations", "context_switches"] if operation is MODEL_CALL else units, operation.name)
    for quantity, unit in units.items():
        print_figure(f"cost_{operation.name}_{quantity}", total(costs, quantity), unit)
    log_threads(
        operation.name,
        costs,
        {"allocations": ("allocations", 1), "KB": ("allocated_bytes", 1_000), "switches": ("context_switches", 1)},
    )


def main() -> None:
    parser = arguments("operations", "clients", "seconds")
    parser.add_argument("--simulator", type=Path, required=True)
    options = parser.parse_args()
    log(f"▸ {options.operations} operations of each kind from {options.clients} clients; idle counts are subtracted")
    with metered_cluster(options.amas, None, options.port, options.operations, options.clients) as meter:
        create_agent(meter.cluster)
        meter.warm_up(SMALL_TASK)
        idle = meter.idle(options.seconds)
        report_idle(idle)
        report_cost(SMALL_TASK, meter.cost(SMALL_TASK, idle))
        with running_worker(meter.cluster):
            meter.warm_up(WORKER_TASK)
            report_cost(WORKER_TASK, meter.cost(WORKER_TASK, idle))
    # This needs a second cluster: with a provider configured, the small task would call a model too.
    with metered_cluster(options.amas, options.simulator, options.port, options.operations, options.clients) as meter:
        meter.warm_up(MODEL_CALL)
        report_cost(MODEL_CALL, meter.cost(MODEL_CALL, meter.idle(options.seconds)))


if __name__ == "__main__":
    try:
        main()
    except Failure as failure:
        sys.exit(f"error: {failure}")

"""The output of benchmarks: one JSON line for each figure on standard output, and progress on standard error."""

import json
import sys


def print_figure(
    name: str,
    ours: float,
    unit: str,
    peer: tuple[str, float] | None = None,
    higher_is_better: bool = False,
    digits: int = 3,
) -> None:
    """`peer` is a name and a value. A ratio above 1 means that AMAS is better."""
    figure = {"name": name, "ours": round(ours, digits), "peer": None, "peer_name": None, "ratio": None, "unit": unit}
    if peer:
        peer_name, theirs = peer
        dividend, divisor = (ours, theirs) if higher_is_better else (theirs, ours)
        ratio = round(dividend / divisor, 3) if divisor else None
        figure |= {"peer": round(theirs, digits), "peer_name": peer_name, "ratio": ratio}
    print(json.dumps(figure, separators=(",", ":")), flush=True)


def log(line: str) -> None:
    print(line, file=sys.stderr, flush=True)

"""The benchmarks' output format, with enough digits to compare calibration errors."""

import json
import sys


def print_figure(
    name: str, ours: float, unit: str, peer: tuple[str, float] | None = None, higher_is_better: bool = False
) -> None:
    figure = {"name": name, "ours": round(ours, 5), "peer": None, "peer_name": None, "ratio": None, "unit": unit}
    if peer:
        dividend, divisor = (ours, peer[1]) if higher_is_better else (peer[1], ours)
        ratio = round(dividend / divisor, 3) if divisor else None
        figure |= {"peer": round(peer[1], 5), "peer_name": peer[0], "ratio": ratio}
    print(json.dumps(figure, separators=(",", ":")), flush=True)


def log(line: str) -> None:
    print(line, file=sys.stderr)

"""The command line of the benchmark scripts that start a cluster."""

import argparse
from pathlib import Path


def arguments(*numbers: str) -> argparse.ArgumentParser:
    """Parses the binary, --port, and a required integer option for each name."""
    parser = argparse.ArgumentParser()
    parser.add_argument("amas", type=Path)
    for name in "port", *numbers:
        parser.add_argument(f"--{name}", type=int, required=True)
    return parser

"""The files of observability/, as the checks read them."""

import json
import subprocess
import sys
from pathlib import Path

import yaml

FOLDER = Path(__file__).resolve().parents[1]


def read(name):
    return yaml.safe_load((FOLDER / name).read_text())


def alerts(name: str = "alerts.yml") -> dict[str, dict]:
    return {rule["alert"]: rule for group in read(f"prometheus/{name}")["groups"] for rule in group["rules"]}


def dashboards():
    return [json.loads(path.read_text()) for path in sorted(FOLDER.glob("grafana/dashboards/*.json"))]


def run(*command, **options):
    """What a program prints. The check ends if it fails."""
    done = subprocess.run(command, capture_output=True, text=True, **options)
    if done.returncode != 0:
        sys.exit(f"✘ {' '.join(map(str, command))}\n{done.stdout}{done.stderr}")
    return done.stdout


def verify(claim, objections=()):
    """The check ends at the first claim to which there are objections."""
    objections = sorted(objections)
    if objections:
        sys.exit("\n  ".join([f"✘ {claim}", *objections]))
    print("✓", claim, flush=True)

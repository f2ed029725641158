"""Scores the learners of AMAS and Vowpal Wabbit on the same rows. usage: replay.py AMAS_BENCH FILE.csv.gz SEED

A learner receives a row's features, predicts, and then receives the outcome of one agent. Only the scoring uses
the true probabilities.
"""

import csv
import gzip
import json
import math
import random
import re
import subprocess
import sys
from bisect import bisect_left, bisect_right
from dataclasses import dataclass
from importlib.metadata import version
from pathlib import Path
from statistics import fmean

from harness import log, print_figure
from vowpalwabbit import Workspace  # type: ignore[import-not-found]

SCORED_FROM, BINS, SLOWDOWN = 5_000, 15, 1.6
FEATURES = ("type", "tenant", "complexity", "priority", "load", "tokens", "nparams")


@dataclass
class Row:
    features: dict[str, float]
    logged: int
    # Of the logged agent.
    seconds: float
    # Per agent.
    outcomes: list[int]
    probabilities: list[float]


def read_drift(data: Path) -> tuple[int, list[int]]:
    """The first row after the drift, and the agents that are slower from there on."""
    seed = re.search(r"seed\d+", data.name)
    path = data.with_name(f"meta_{seed[0] if seed else 'seedN'}.json")
    if not path.exists():
        log(f"{path} does not exist: durations do not include the slowdown of degraded agents")
        return 0, []
    meta = json.loads(path.read_text())
    return meta["drift_at"], meta["degraded_agents"]


def read_rows(data: Path, seed: int) -> list[Row]:
    rng, (drift_at, degraded) = random.Random(f"logging policy {seed}"), read_drift(data)
    rows: list[Row] = []
    with gzip.open(data, "rt", newline="") as file:
        reader = csv.DictReader(file, restval="")
        agents = sum(bool(re.fullmatch(r"p\d+", name)) for name in reader.fieldnames or [])
        for index, text in enumerate(reader):
            probabilities = [float(text[f"p{agent}"]) for agent in range(max(agents, 1))]
            logged = rng.randrange(agents)
            seconds = math.exp(float(text[f"mu{logged}"]) + float(text["sigma_dur"]) * float(text["zdur"]))
            if index >= drift_at and logged in degraded:
                seconds *= SLOWDOWN
            outcomes = [int(float(text["u"]) < p) for p in probabilities]
            rows.append(Row({name: float(text[name]) for name in FEATURES}, logged, seconds, outcomes, probabilities))
    if len(rows) <= SCORED_FROM:
        raise ValueError(f"it has {len(rows)} rows; scoring starts after {SCORED_FROM}")
    return rows


def run_amas(bench: str, rows: list[Row], seed: int) -> tuple[list[float], list[float], list[int]]:
    """Success probabilities, p90 durations and selected agents."""
    lines = (" ".join(map(str, [*row.features.values(), row.logged, row.seconds, *row.outcomes])) for row in rows)
    command = [bench, "prediction-replay", "--seed", str(seed)]
    output = subprocess.run(command, input="\n".join(lines), stdout=subprocess.PIPE, text=True, check=True).stdout
    fields = output.split()
    return list(map(float, fields[0::3])), list(map(float, fields[1::3])), list(map(int, fields[2::3]))


def vw_context(row: Row) -> str:
    """The numeric features are centred and scaled."""
    x = row.features
    return (
        f"|t t{x['type']:.0f} |u u{x['tenant']:.0f} |c complexity:{x['complexity'] - 0.4} load:{x['load'] - 0.4} "
        f"|n tokens:{(math.log1p(x['tokens']) - 6.5) / 2} nparams:{(x['nparams'] - 3) / 5} "
        f"priority:{(x['priority'] - 5) / 5}"
    )


def vw_predict(rows: list[Row]) -> list[float]:
    # The default update rule. With --adaptive alone, the other two are off and the AUC falls by 0.07.
    update = "--adaptive --normalized --invariant"
    model = Workspace(f"--quiet --loss_function logistic --link logistic {update} -q ta -q ca")
    predictions: list[float] = []
    for row in rows:
        example = f"{vw_context(row)} |a a{row.logged}"
        predictions.append(model.predict(example))
        model.learn(f"{2 * row.outcomes[row.logged] - 1} {example}")
    return predictions


def vw_select(rows: list[Row], seed: int) -> list[int]:
    model, rng = Workspace("--quiet --cb_explore_adf --squarecb -q ta -q ca"), random.Random(f"squarecb {seed}")
    selected: list[int] = []
    for row in rows:
        agents = range(len(row.outcomes))
        example = [f"shared {vw_context(row)}"] + [f"|a a{agent}" for agent in agents]
        weights = model.predict(example)
        agent = rng.choices(agents, weights)[0]
        example[agent + 1] = f"0:{-row.outcomes[agent]}:{weights[agent]} |a a{agent}"
        model.learn(example)
        selected.append(agent)
    return selected


def score(rows: list[Row], predictions: list[float]) -> tuple[float, float, float]:
    """AUC, Brier score and expected calibration error."""
    pairs = [(p, row.outcomes[row.logged]) for p, row in zip(predictions, rows, strict=True)][SCORED_FROM:]
    failures = sorted(p for p, outcome in pairs if not outcome)
    ranks = ((bisect_left(failures, p) + bisect_right(failures, p)) / 2 for p, outcome in pairs if outcome)
    gaps = [0.0] * BINS
    for p, outcome in pairs:
        gaps[min(int(p * BINS), BINS - 1)] += p - outcome
    brier = fmean((p - outcome) ** 2 for p, outcome in pairs)
    return fmean(ranks) / len(failures), brier, sum(map(abs, gaps)) / len(pairs)


def regret(rows: list[Row], selected: list[int]) -> float:
    return fmean(max(row.probabilities) - row.probabilities[agent] for row, agent in zip(rows, selected, strict=True))


def main(bench: str, data: Path, seed: int) -> None:
    try:
        rows = read_rows(data, seed)
    except KeyError as error:
        sys.exit(f"cannot read {data}: {error} is missing")
    except (OSError, EOFError, ValueError) as error:
        sys.exit(f"cannot read {data}: {error}")
    oracle = score(rows, [row.probabilities[row.logged] for row in rows])
    log("{} rows; the true probabilities score AUC {:.4f}, Brier {:.4f}, ECE {:.4f}".format(len(rows), *oracle))
    peer = f"Vowpal Wabbit {version('vowpalwabbit')}"
    success, p90, selected = run_amas(bench, rows, seed)
    names = ("prediction_auc", "prediction_brier", "prediction_ece")
    for name, ours, theirs in zip(names, score(rows, success), score(rows, vw_predict(rows)), strict=True):
        print_figure(
            name, ours, "score", (f"{peer} logistic", theirs), higher_is_better=name == "prediction_auc", digits=5
        )
    peer_regret = regret(rows, vw_select(rows, seed))
    print_figure("selection_regret", regret(rows, selected), "per task", (f"{peer} squarecb", peer_regret), digits=5)
    covered = [row.seconds <= limit for row, limit in zip(rows, p90, strict=True)]
    print_figure("duration_p90_coverage", fmean(covered[SCORED_FROM:]), "share", digits=5)


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]), int(sys.argv[3]))

"""Writes a synthetic workload and its metadata. usage: generate.py DIRECTORY SEED; prints the workload's path.

Each task type has one specialist agent. Success also depends on complexity, load and tenant, and drifts slowly. Halfway
through, four agents lose 1.8 logits and three gain 0.8. Agent a succeeds if u < p<a>, and takes
exp(mu<a> + sigma_dur * zdur) seconds, before the slowdown of the degraded agents.
"""

import csv
import gzip
import json
import math
import random
import sys
from pathlib import Path

ROWS, AGENTS, TENANTS, DAYS = 60_000, 12, 20, 7
DRIFT_AT = ROWS // 2
COLUMNS = "type complexity priority tenant hour load tokens nparams u zdur sigma_dur".split()  # noqa: SIM905


def poisson(rng: random.Random, mean: float) -> int:
    count = 0
    while (mean := mean - rng.expovariate(1)) > 0:
        count += 1
    return count


def generate(directory: Path, seed: int) -> Path:
    rng, agents = random.Random(f"workload {seed}"), range(AGENTS)
    popularity = [rng.gammavariate(1.5, 1) for _ in agents]
    skill = [[rng.gauss(1.75, 0.4) if a == kind else rng.gauss(-0.5, 0.75) for a in agents] for kind in agents]
    tenants = [rng.gauss(0, 0.3) for _ in range(TENANTS)]
    slope = [rng.uniform(1, 2.6) for _ in agents]
    trend = [rng.gauss(0, 0.6) for _ in agents]
    slowness = [rng.gauss(0, 0.3) for _ in agents]
    changed = rng.sample(agents, 7)
    shift = [-1.8 if a in changed[:4] else 0.8 if a in changed else 0 for a in agents]

    meta = {"drift_at": DRIFT_AT, "degraded_agents": changed[:4]}
    (directory / f"meta_seed{seed}.json").write_text(json.dumps(meta))
    path = directory / f"amas_ml_seed{seed}.csv.gz"
    with gzip.open(path, "wt", compresslevel=1, newline="") as file:
        writer = csv.writer(file)
        writer.writerow(COLUMNS + [f"{name}{a}" for name in ("p", "mu") for a in agents])
        for row in range(ROWS):
            kind, tenant = rng.choices(agents, popularity)[0], rng.randrange(TENANTS)
            complexity, hour = rng.betavariate(2, 3), row / ROWS * DAYS * 24 % 24
            load = min(max(0.5 + 0.4 * math.sin((hour - 9) / 12 * math.pi) + rng.gauss(0, 0.08), 0), 1)
            tokens = rng.lognormvariate(6.2 + 1.2 * complexity, 0.8)
            values = [kind, complexity, rng.randint(1, 10), tenant, hour, load, tokens]
            values += [poisson(rng, 2 + 4 * complexity), rng.random(), rng.gauss(0, 1), 0.35 + 0.5 * load]
            for a in agents:
                logit = skill[kind][a] + tenants[tenant] - slope[a] * (complexity - 0.4) - 0.9 * (load - 0.4)
                logit += trend[a] * row / ROWS + (shift[a] if row >= DRIFT_AT else 0)
                values.append(1 / (1 + math.exp(-logit)))
            mu = 1.6 * complexity + 0.8 * load + 0.25 * math.log(tokens) + 0.15 * (kind % 4)
            writer.writerow(f"{value:.6g}" for value in values + [mu + offset for offset in slowness])
    return path


if __name__ == "__main__":
    print(generate(Path(sys.argv[1]), int(sys.argv[2])))

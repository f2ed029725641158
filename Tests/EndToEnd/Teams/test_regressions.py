"""Generated histories of agents: a clear change is reported, and noise and small samples are not."""

import random
import re
import time
from collections import defaultdict
from dataclasses import dataclass
from datetime import datetime

import pytest
from harness import eventually
from members import amas

HOUR = 3600
UNITS = {"minute": 60, "hour": HOUR, "day": 24 * HOUR}


@dataclass
class Runs:
    """Runs at random times from `start` to `end` hours ago. Costs are log-normal, with `spread` as their sigma."""

    start: float
    end: float
    count: int
    failures: float = 0.02
    cost: int = 1000
    spread: float = 0.5
    version: str = "v1"
    score: str = ""


PAST = Runs(100, 6, 400)
QUIET = {
    "few_runs": [PAST, Runs(1, 0, 6, failures=1)],
    "few_costly_runs": [PAST, Runs(1, 0, 5, cost=20_000)],
    "no_baseline": [Runs(50, 49, 5), Runs(5, 0, 200, failures=0.6)],
    "one_outlier": [PAST, Runs(5, 0, 30), Runs(1, 0, 1, failures=0, cost=10**7)],
    "slight_rise": [Runs(9, 6, 20_000), Runs(3, 0, 20_000, failures=0.04, cost=1200)],
    "recovered": [PAST, Runs(6, 4, 200, failures=0.9), Runs(3, 0, 100)],
    "improved": [Runs(100, 6, 400, failures=0.5, cost=5000), Runs(6, 0, 200)],
    "good_canary": [Runs(100, 0, 400, failures=0.5), Runs(6, 0, 100, version="v2")],
    **{
        f"noise_{count}_{percent}": [Runs(hours, 0, count, failures=percent / 100, spread=spread)]
        for count, hours, spread in ((45, 300, 2), (100, 1, 1), (400, 50, 2), (3000, 3, 1.5))
        for percent in (1, 5, 20, 50, 90)
    },
}
# The history, the metric and the version to blame.
WORSE = {
    "failing": ([PAST, Runs(6, 0, 60, failures=0.6)], "failures", None),
    "costly": ([PAST, Runs(6, 0, 60, cost=6000)], "cost", None),
    "bad_canary": ([Runs(100, 0, 2000), Runs(6, 0, 40, failures=0.6, version="v2")], "failures", "v2"),
    "outage_during_canary": (
        [
            PAST,
            Runs(20, 6, 40, version="v2"),
            Runs(6, 0, 200, failures=0.8),
            Runs(6, 0, 40, failures=0.8, version="v2"),
        ],
        "failures",
        None,
    ),
    "scored_lower": (
        [Runs(100, 6, 100, 0, 800_000, 0.05, score="tone"), Runs(6, 0, 50, 0, 500_000, 0.05, score="tone")],
        "score",
        None,
    ),
}


def rollup_rows(agent, history, now):
    generator = random.Random(agent)
    cells = defaultdict(list)
    for runs in history:
        for _ in range(runs.count):
            at = now - HOUR * generator.uniform(runs.end, runs.start)
            cost = round(runs.cost * generator.lognormvariate(0, runs.spread))
            value = None if generator.random() < runs.failures else cost
            for unit, seconds in UNITS.items():
                cells[unit, at // seconds * seconds, runs.version, runs.score].append(value)
    for (unit, start, version, score), values in cells.items():
        costs = [value for value in values if value is not None]
        sums = len(values), values.count(None), 0, sum(costs), sum(costs), sum(cost**2 for cost in costs)
        start_text = time.strftime("%Y-%m-%dT%H:%MZ", time.gmtime(start))
        yield "\t".join(map(str, ("default", unit, "", agent, start_text, version, "", "", score, *sums, "")))


@pytest.fixture(scope="module")
def regressions(cluster, tmp_path_factory):
    histories = QUIET | {agent: case[0] for agent, case in WORSE.items()}
    # A whole hour, so that the runs always fall into the same buckets.
    now = time.time() // HOUR * HOUR
    rows = tmp_path_factory.mktemp("trends") / "rows"
    rows.write_text("\n".join(row for agent, history in histories.items() for row in rollup_rows(agent, history, now)))
    cluster.psql("-c", f"\\copy trend_rollups FROM '{rows}'")
    for agent in histories:
        cluster.api("POST", "/agents", {"name": agent, "queue": "generated"})
    found = cluster.api("GET", "/analytics/regressions")["regressions"]
    yield [one | {"age": now - datetime.fromisoformat(one["since"]).timestamp()} for one in found]
    for agent in histories:
        cluster.send("DELETE", f"/api/v1/agents/{agent}")


def test_noise_and_small_samples_are_not_reported(regressions):
    assert [one for one in regressions if one["agent_id"] in QUIET] == []


@pytest.mark.parametrize("agent", WORSE)
def test_a_clear_change_is_reported_with_its_start_and_cause(regressions, agent):
    _, metric, version = WORSE[agent]
    (found,) = [one for one in regressions if one["agent_id"] == agent]
    assert (found["metric"], found["cause"]) == (metric, version and {"kind": "version", "value": version})
    assert 5 * HOUR <= found["age"] <= 7 * HOUR


def test_the_cli_and_the_metric_report_them_but_not_to_another_team(cluster, regressions, outsider):
    assert "bad_canary got worse with version v2, since " in amas(cluster, "agents")
    assert "the cost of a completed run rose" in amas(cluster, "agents", "trends", "costly", "--by", "time")
    assert outsider.api("GET", "/analytics/regressions")["regressions"] == []

    def exported():
        text = cluster.send("GET", "/metrics", url=cluster.node_url(cluster.leader())).text
        return set(re.findall(r'amas_agent_regression\{agent="(\w+)".*} 1', text)) & {*QUIET, *WORSE}

    eventually(lambda: exported() == set(WORSE), "the metric")

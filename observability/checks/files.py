"""What can be known of observability/ without a cluster."""

import re
import tempfile
from pathlib import Path

import yaml

from dashboards import FILES
from runbooks import unrehearsed
from shipped import FOLDER, alerts, dashboards, read, run, verify

RULES = [str(FOLDER / "prometheus" / name) for name in read("prometheus/prometheus.yml")["rule_files"]]


def unit_test(alert, case, fires):
    """One half of an entry of alert-cases.yml, as promtool wants it."""
    pending = alert.get("for", "")
    minutes = 30 + (60 * int(pending[:-1]) if pending.endswith("h") else 0)
    inputs = []
    for selector, course in case.items():
        metric, _, labels = selector.rstrip("}").partition("{")
        labels = ", ".join(filter(None, ['job="amas"', "" if "instance=" in labels else 'instance="node1"', labels]))
        values = course if isinstance(course, str) else course[fires]
        inputs.append({"series": f"{metric}{{{labels}}}", "values": f"{values}x{minutes}"})
    fired = f'max(max_over_time(ALERTS{{alertname="{alert["alert"]}", alertstate="firing"}}[{minutes}m]))'
    expected = [{"labels": "{}", "value": 1}] if fires else []
    return {"interval": "1m", "input_series": inputs,
            "promql_expr_test": [{"expr": fired, "eval_time": f"{minutes}m", "exp_samples": expected}]}


def check_alerts():
    rules, cases = alerts() | alerts("backup-alerts.yml"), read("prometheus/alert-cases.yml")
    runbooks = set(re.findall(r"^## (\w+)", (FOLDER / "runbooks.md").read_text(), re.M))
    boards = {"/d/" + board["uid"] for board in dashboards()}
    linked = {name for name, rule in rules.items()
              if rule["annotations"]["runbook"].endswith("#" + name.lower()) and rule["annotations"]["dashboard"] in boards}
    verify(f"each of {len(rules)} alerts has a runbook, a dashboard and test cases",
           (rules.keys() ^ runbooks) | (rules.keys() ^ cases.keys()) | (rules.keys() ^ linked))
    tests = {name: [unit_test(rules[name], case, fires) for fires in [False, True]] for name, case in cases.items()}
    # A backup that was never reported has no series.
    tests["AmasBackupMissing"].append(unit_test(rules["AmasBackupMissing"], {"up": "1+0"}, True))
    records = [rule for group in read("prometheus/recording.yml")["groups"] for rule in group["rules"]]
    with tempfile.TemporaryDirectory() as directory:
        files = [write_tests(Path(directory, name), rules[name], records, tests[name]) for name in tests]
        run("promtool", "test", "rules", *files)
    verify(f"{sum(map(len, tests.values()))} unit tests: each alert fires in one test and stays inactive in another")


def write_tests(stem: Path, alert: dict, records: list[dict], tests: list[dict]) -> Path:
    """promtool evaluates every rule in every test, so an alert's tests get only the recording rules that it needs."""
    needed = [alert]
    for record in reversed(records):
        if any(record["record"] in rule["expr"] for rule in needed):
            needed.insert(0, record)
    rule_file, test_file = stem.with_suffix(".rules"), stem.with_suffix(".tests")
    rule_file.write_text(yaml.safe_dump({"groups": [{"name": stem.name, "rules": needed}]}))
    test_file.write_text(yaml.safe_dump({"rule_files": [str(rule_file)], "evaluation_interval": "1m", "tests": tests}))
    return test_file


def loose_ends():
    """Of the programs that are not run here: what one part of their files names, and no other has."""
    collector = read("otel-collector.yml")
    for kind, names in collector["service"]["pipelines"]["traces"].items():
        yield from set(names) ^ collector[kind].keys()
    sources = {source["uid"]: source for source in read("grafana/provisioning/datasources/amas.yml")["datasources"]}
    yield from set(re.findall(r"datasourceUid: (\w+)", yaml.safe_dump(sources))) - sources.keys()
    loki = f"http://loki:{read('loki.yml')['server']['http_listen_port']}"
    yield from (url for url in [sources["loki"]["url"], read("promtail.yml")["clients"][0]["url"]] if not url.startswith(loki))
    yield from (each["name"] for each in read("grafana/provisioning/dashboards/amas.yml")["providers"] if not each["options"]["path"])


run("promtool", "check", "config", "--syntax-only", FOLDER / "prometheus/prometheus.yml")
run("promtool", "check", "rules", "--lint=all", "--lint-fatal", *RULES)
run("amtool", "check-config", FOLDER / "alertmanager.yml")
verify("promtool and amtool accept the configurations and rules")
check_alerts()
verify("each runbook names a drill, a rehearsal or a test that exists", unrehearsed())
verify(f"{len(FILES)} dashboards match the output of grafana/dashboards.py",
       (path.name for path, text in FILES.items() if path.read_text() != text))
verify("the Grafana, collector, Loki and promtail files are consistent (static check; none of them was run)", loose_ends())

"""Runs tasks on this repository, kills the leader during one, and saves a screenshot of every page."""

import argparse
import csv
import io
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Literal

from harness import PROJECT, Cluster, free_port_range, running_cluster
from harness.browser import DESKTOP, PHONE, chromium, log_in, wait_until_loaded

Theme = Literal["light", "dark"]
THEMES: list[Theme] = ["light", "dark"]
# The pictures in the manual, and their themes.
MANUAL: dict[str, Theme] = {"task": "light", "journal": "light", "tasks": "light", "inbox": "light", "system": "dark"}

# The buttons that open a dialog, by the name of its picture.
DIALOGS: dict[str, str] = {"schedule-form": "Edit nightly-scan", "rule-form": "Edit review-failures"}

TASKS: list[tuple[str, str, str]] = [
    ("Review the write-ahead log", "code_analysis", "Sources/Consensus/WriteAheadLog"),
    ("Check the Kubernetes manifests", "deployment", "k8s"),
    ("Document the Raft module", "documentation", "Sources/Consensus/Raft"),
    ("Scan the cluster scripts", "security_scan", "cluster"),
    ("Review the alert rules", "monitoring", "observability/prometheus"),
    ("Review the egress policy", "code_review", "Sources/Base/Egress"),
]


def source_statistics() -> str:
    text = io.StringIO()
    writer = csv.writer(text)
    writer.writerow(["module", "lines", "bytes"])
    for module in "API", "Access", "Raft", "Storage":
        for file in sorted(PROJECT.glob(f"Sources/*/{module}/**/*.swift")):
            writer.writerow([module, file.read_text().count("\n"), file.stat().st_size])
    return text.getvalue()


def release_review(requires_approval: bool) -> dict[str, object]:
    steps = [
        {"id": "code", "agent": "code_analysis"},
        {"id": "security", "agent": "security_expert"},
        {"id": "deploy", "agent": "deployment_agent", "needs": ["code", "security"]}
        | {"requires_approval": requires_approval},
    ]
    return {"task_type": "code_review", "target": "cluster", "plan": {"steps": steps}}


def fail_invoice(cluster: Cluster) -> str:
    """Runs a worker's task that is approved and then fails."""
    cluster.api("POST", "/agents", {"name": "book_invoice", "queue": "invoices"})
    cluster.simulate("groq", latency_ms=100, replies=[{"text": "Office supplies"}])
    task = cluster.submit("Book invoice 17", task_type="book_invoice", parameters={}, max_attempts=1)
    variables = {"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key, "PYTHONPATH": str(PROJECT / "Sources/Python")}
    # The traceback shows a relative path, which is the same on every machine.
    source = (PROJECT / "Tests/EndToEnd/Dashboard/invoice_worker.py").read_text()
    command = [sys.executable, "-B", "-c", "import runpy; runpy.run_path('invoice_worker.py')"]
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "invoice_worker.py").write_text(source)
        Path(directory, "rates.json").write_text('{"EUR": 1}')
        worker = subprocess.Popen(command, cwd=directory, env=os.environ | variables, stderr=subprocess.DEVNULL)
        try:
            cluster.wait_for(task, {"waiting_approval"})
            cluster.api("POST", f"/tasks/{task}/approve", {}, cluster.token("release-manager"))
            cluster.wait_for(task)
        finally:
            worker.terminate()
            worker.wait()
    return task


def add_automation(cluster: Cluster) -> None:
    scan = {"title": "Nightly scan", "task_type": "security_scan", "target": "cluster"}
    cluster.api("POST", "/schedules", {"name": "nightly-scan", "cron": "0 2 * * *", "task": scan})
    review = {"title": "Review after {{task.title}}", "task_type": "code_analysis", "target": "cluster"}
    trigger = {"source": "tasks", "events": ["task.failed"], "filter": {"task.type": "deployment"}}
    cluster.api("POST", "/rules", {"name": "review-failures", "task": review, **trigger})


def populate(cluster: Cluster) -> dict[str, str]:
    """Returns the pages to show, by name."""
    for name, role in ("ci-pipeline", "user"), ("release-manager", "manager"), ("on-call", "cluster_admin"):
        cluster.create_user(name, role)
    token = cluster.token("ci-pipeline")
    cluster.api("POST", "/auth/api-keys", {"title": "Nightly scan"}, cluster.token("admin"))
    agent = {"name": "Dependency reviewer", "prompt": "List the dependencies that the project could remove."}
    cluster.api(
        "POST", "/agents", agent | {"tools": ["languages", "dependencies"], "task_types": ["dependency_review"]}
    )
    cluster.simulate("groq", latency_ms=100, faults=[{"kind": "status", "status": 500, "share": 0.2}])
    for title, task_type, target in TASKS:
        cluster.wait_for(cluster.submit(title, token, task_type=task_type, target=target))
    data = cluster.submit("Profile source sizes", task_type="data_analysis", parameters={"data": source_statistics()})
    cluster.wait_for(data)
    cluster.wait_for(cluster.submit("Review the whole repository", token, target=".", deadline_seconds=0.2))
    awaiting = cluster.submit("Review the next release", token, **release_review(requires_approval=True))
    cluster.wait_for(awaiting, {"waiting_approval"})
    cluster.submit("Write the release notes", token, task_type="documentation", depends_on=[awaiting])
    invoice = fail_invoice(cluster)
    add_automation(cluster)

    task, node = cluster.start_on_leader("Release review", **release_review(requires_approval=False))
    time.sleep(1)
    cluster.script("kill", node, "KILL")
    cluster.wait_for(task)
    return {
        "system": "system",
        "overview": "",
        "tasks": "tasks",
        "new-task": "tasks/new",
        "task": f"tasks/{task}",
        **{f"task-{tab}": f"tasks/{task}?tab={tab}" for tab in ("findings", "artifacts", "input", "events")},
        "task-prediction": f"tasks/{task}?tab=prediction",
        "task-charts": f"tasks/{data}?tab=artifacts",
        "task-approval": f"tasks/{awaiting}",
        "journal": f"tasks/{invoice}",
        "errors": "errors",
        "inbox": "inbox",
        "agents": "agents",
        "agent": "agents/dependency_reviewer",
        "agent-editor": "agents/dependency_reviewer/edit",
        "workers": "workers",
        "backtests": "backtests",
        "mcp": "mcp",
        "providers": "providers",
        "usage": "usage",
        **{name: name for name in ("inputs", "schedules", "integrations", "rules", "predictions", "graph")},
        "schedule-form": "schedules",
        "rule-form": "rules",
        **{f"access-{tab}": f"access?tab={tab}" for tab in ("users", "keys", "teams", "held", "roles", "audit")},
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("amas", type=Path)
    parser.add_argument("simulator", type=Path)
    parser.add_argument("--all", type=Path, help="save every page at both widths and in both themes to this directory")
    options = parser.parse_args()
    output: Path = options.all or PROJECT / "docs/images"
    with running_cluster(options.amas, options.simulator, free_port_range()) as cluster, chromium() as browser:
        pages = populate(cluster)
        for suffix, size in [("", DESKTOP), ("-phone", PHONE)][: 2 if options.all else 1]:
            page = browser.new_page(viewport=size, locale="en-GB")
            if options.all:
                page.goto(f"{cluster.url}/ui/login")
                page.get_by_label("Name").wait_for()
                page.screenshot(path=output / f"login{suffix}.png")
            log_in(page, f"{cluster.url}/ui/")
            for name, path in pages.items():
                if options.all or name in MANUAL:
                    page.goto(f"{cluster.url}/ui/{path}")
                    wait_until_loaded(page)
                    if name in DIALOGS:
                        page.get_by_role("button", name=DIALOGS[name]).click()
                    is_whole = (bool(options.all) or name == "journal") and name not in DIALOGS
                    for theme in THEMES if options.all else [MANUAL[name]]:
                        page.emulate_media(color_scheme=theme)
                        file = f"{name}{suffix}-{theme}.png" if options.all else f"{name}.png"
                        page.screenshot(path=output / file, full_page=is_whole, animations="disabled")
    print(output)


main()

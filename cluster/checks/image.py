"""Whether the image has all that a node needs, and no more."""

import json
from pathlib import Path

import stack
from shipped import run, verify

TASKS = [
    *({"task_type": kind, "target": "Consensus/Raft"} for kind in ["code_analysis", "security_audit", "documentation", "testing"]),
    {"task_type": "data_analysis", "parameters": {"data": "day,amount\n2026-01-01,3\n2026-01-02,4\n"}},
    {"task_type": "api_design", "parameters": {"title": "Shop", "resources": "orders: {total: number}"}},
]


def build(debug):
    run(stack.CLUSTER / "image/build", *["--debug"] * debug)
    root = Path(run("podman", "image", "mount", run("podman", "images", "-q").strip()).strip())
    verify("the image has no program but amas", {file.name for file in root.rglob("*bin/*")} ^ {"amas"})
    if not debug:
        verify("the Swift runtime is inside it", map(str, root.rglob("libswift*")))
    components = json.loads((root / "usr/share/doc/amas/sbom.cdx.json").read_text())["components"]
    licensed = {part["name"] for part in components if any((root / "usr/share/doc" / part["name"]).glob("*"))}
    verify(f"its SBOM lists {len(components) - 1} packages, each with its licence text",
           {"swift", "swift-nio", "libpq5", "libc6", *(part["name"] for part in components)} - licensed)


def check_tools(debug):
    run(stack.CLUSTER / "image/build", "--tools", *["--debug"] * debug)
    name = run("podman", "images", "-q", "--filter", "label=org.opencontainers.image.title=amas-tools").strip()
    for program in "amas-drill", "provider-sim":
        run("podman", "run", "--rm", "--read-only", "--network=none", f"--entrypoint={program}", name, "--help")
    verify("amas-drill and provider-sim start in the second image")


def amas(*arguments, **options):
    """The client inside a node's container."""
    return json.loads(run("podman", "exec", "-i", stack.container("node1"), "amas", *arguments, "--url", "http://node2:8080",
                          "--token-file", "/run/secrets/api-key", "--timeout", str(stack.PATIENCE_SECONDS), "-o", "json", **options))


def submit(task):
    return amas("task", "submit", "--file", "-", "--wait", input=json.dumps({"title": "Shipped", **task}))


def check_tasks():
    """Returns them as they have ended."""
    ended = list(map(submit, TASKS))
    verify(f"tasks of {len(TASKS)} agents complete, and none of their tools fails",
           [json.dumps(tool) for task in ended for tool in task["result"]["tools"] if not tool["ok"]])
    analytics = stack.NODES["node1"] + "/api/v1/analytics/tasks"
    stack.eventually("PostgreSQL has the tasks", lambda: json.loads(stack.get(analytics))["totals"]["count"] == len(TASKS))
    return ended


def liberties(node):
    process = Path("/proc", str(stack.state(node)["Pid"]))
    status = (process / "status").read_text()
    yield from (f"{node}: not {line}" for line in ["Uid:\t10001", "CapBnd:\t" + "0" * 16, "NoNewPrivs:\t1"] if line not in status)
    if " / overlay ro," not in (process / "mounts").read_text():
        yield f"{node}: its root can be written"
    # Podman mounts all of these for writing.
    for place in "tmp", "var/tmp", "dev/shm":
        yield from (f"{node}: has written {file}" for file in (process / "root" / place).glob("*"))


def check_confinement():
    verify("nodes run as 10001 without capabilities on a read-only root, and have left no file outside their volumes",
           [liberty for node in stack.NODES for liberty in liberties(node)])
    run("podman", "healthcheck", "run", stack.container("node1"))

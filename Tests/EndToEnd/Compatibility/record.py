"""Records the public names and sample data of a release; started by `record`. usage: record.py AMAS DIRECTORY"""

import json
import lzma
import random
import string
import sys
import tarfile
import tempfile
import time
from pathlib import Path
from typing import Any

import names
from harness import eventually, log
from samples import store_features
from servers import PASSWORD, Node, execute, running_postgres

CODE = 'def parse(line):\n    # FIXME: "naïve" \\ 解析 🐍\n    return eval(line)\n'
CHECKPOINT_SECONDS = 600


def submit(node: Node, title: str, status: str, code: str = CODE, **fields: Any) -> str:
    task = {"title": title, "task_type": "code_analysis", "parameters": {"code": code, "language": "python"}, **fields}
    task_id = node.api("POST", "/tasks", task)["task_id"]
    node.wait_for(task_id, {status})
    return task_id


def force_snapshot(node: Node) -> None:
    """Write one megabyte to the log. Repeating a random text defeats the log's compression but not the archive's."""
    filler = "".join(random.choices(string.ascii_lowercase, k=16_000))
    applied = node.api("GET", "/cluster")["indices"]["applied"]
    for _ in range(200):
        if node.api("GET", "/cluster")["indices"]["snapshot"] >= applied:
            return
        agent = node.api(
            "POST", "/agents", {"name": "Filler", "prompt": filler, "tools": ["markers"], "task_types": ["filler"]}
        )
        node.api("DELETE", f"/agents/{agent['agent_id']}")
    sys.exit("error: the node took no snapshot")


def store_samples(node: Node) -> dict[str, Any]:
    """Nothing here expires or has a deadline, so the test does not depend on the date."""
    eventually(lambda: node.send("GET", "/api/v1/users/admin").status == 200, "the admin user")
    node.api("POST", "/users", {"name": "sample", "password": PASSWORD, "roles": ["analyst"]}, node.log_in("admin"))
    key = node.api("POST", "/auth/api-keys", {"title": "Sample key"}, node.log_in("sample"))["key"]
    agent = {"name": "Sample agent", "prompt": "List open notes.", "tools": ["markers"], "task_types": ["notes"]}
    agent_id = node.api("POST", "/agents", agent)["agent_id"]
    # The wait for a checkpoint is as long as the default grace period.
    node.api("PATCH", "/cluster/settings", {"eviction_grace_milliseconds": 3_600_000})
    plan = {"steps": [{"id": "review", "agent": "code_analysis", "requires_approval": True}]}
    approval = submit(node, "Needs approval", "waiting_approval", plan=plan)
    held = [submit(node, "Held, in the snapshot", "pending", auto_execute=False)]
    others = [submit(node, "Completed, in the snapshot: é 🐍", "completed")]
    features = [store_features(node, "in_snapshot")]
    force_snapshot(node)
    features.append(store_features(node, "in_log"))
    held.append(submit(node, "Held, in the log, large payload", "pending", code=CODE * 600, auto_execute=False))
    others.append(submit(node, "Completed, in the log", "completed", task_type="notes"))
    others.append(submit(node, "Cancelled", "pending", auto_execute=False))
    node.api("POST", f"/tasks/{others[-1]}/cancel", {})
    paths = [f"/tasks/{task}{suffix}" for task in (approval, *held, *others) for suffix in ("", "/events")]
    paths += ["/users/sample", f"/agents/{agent_id}", "/cluster/settings"]
    paths += [path for stored in features for path in stored.pop("paths")]
    return {"sample_api_key": key, "held": held, "approval": approval, "features": features, "paths": paths}


def await_checkpoint(node: Node) -> None:
    """Checkpoints are signed at multiples of the interval. Polling until then would add an audit event per request."""
    seconds = CHECKPOINT_SECONDS - time.time() % CHECKPOINT_SECONDS + 1
    log(f"waiting {seconds:.0f} s for a signed audit checkpoint")
    time.sleep(seconds)
    eventually(lambda: node.api("GET", "/audit?action=audit.checkpoint")["records"], "a signed checkpoint")


def anonymous(member: tarfile.TarInfo) -> tarfile.TarInfo:
    member.uid, member.gid, member.uname, member.gname = 0, 0, "", ""
    return member


def record(amas: str, release: Path, scratch: Path) -> None:
    with running_postgres() as postgres:
        database = postgres.new_database()
        node = Node(amas, scratch, database)
        execute(amas, "init", "--new-cluster", "--config", node.config)
        with node.running():
            expected = store_samples(node)
            await_checkpoint(node)
            expected["responses"] = {path: node.api("GET", path) for path in expected.pop("paths")}
            (scratch / "audit.jsonl").write_text(node.client("audit", "export"), encoding="utf-8")
            node.client("backup", "create", scratch / "backup")
            public_names = names.collect(node)
        execute("pg_dump", "--no-owner", "--no-privileges", "--file", scratch / "dump.sql", database)
    (scratch / "expected.json").write_text(json.dumps(expected, indent=1))
    for spare in scratch.glob("data/*.spare"):
        spare.unlink()  # 64 MB of zeros; the node creates a new one.
    release.mkdir(parents=True)
    (release / "names.txt").write_text(names.to_text(public_names))
    with tarfile.open(release / "data.tar.xz", "w:xz", preset=6 | lzma.PRESET_EXTREME) as archive:
        for name in "expected.json", "audit.jsonl", "dump.sql", "backup", "data":
            archive.add(scratch / name, name, filter=anonymous)
    print(f"recorded {len(public_names)} names and {len(expected['responses'])} responses in {release}")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as directory:
        record(sys.argv[1], Path(sys.argv[2]), Path(directory))

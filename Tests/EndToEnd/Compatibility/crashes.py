"""Records data directories that release e6bd86d has crashed on, for test_crashed_release.py.

usage, with Tests/Support and PostgreSQL's programs on the paths: crashes.py AMAS_OF_E6BD86D
"""

import lzma
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path
from typing import Any

from harness import eventually
from record import anonymous, force_snapshot
from servers import ENVIRONMENT, Node, Postgres, execute, running_postgres

ARCHIVE = Path(__file__).parent / "crashed-e6bd86d.tar.xz"
# The release traps in the batch if a report is shorter than the one that it overwrites, and otherwise in the load.
REPORTS = {
    "batch": {"ada": "the longest report", "bo": "a long report", "cy": "a report"},
    "load": {"ada": "report 1", "bo": "report 2", "cy": "report 3"},
}


def claim(node: Node, queue: str) -> dict[str, Any]:
    body = {"queues": [queue], "worker": "w", "protocol": 3, "lease_seconds": 600, "conversations": True}
    reply = node.send("POST", "/api/v1/work/claim", body, headers={"Prefer": "wait=30"})
    return dict(reply.require_success("a claim").json["jobs"][0])


def run_first_turn(node: Node, key: str) -> str:
    """The turn stores its message and starts a job. Returns the job's lease."""
    node.api("POST", f"/agents/chat/conversations/{key}/messages", {"value": f"order of {key}"})
    lease = claim(node, "chat")["lease"]
    job = {"title": "Job", "task_type": "job"}
    node.api("POST", "/work/spawn", {"lease": lease, "name": "job", "task": job, "detached": True})
    change = {"append": [f"order of {key}"]}
    node.api("POST", "/work/complete", {"lease": lease, "result": None, "conversation": change})
    return str(claim(node, "job")["lease"])


def prepare_flush(node: Node, reports: dict[str, str]) -> dict[str, Any]:
    """Returns a flush with a report to each conversation, once they are all evicted."""
    for name, options in ("job", {}), ("chat", {"conversation": True, "child_task_types": ["job"]}):
        node.api("POST", "/agents", {"agent_id": name, "name": name, "queue": name, "task_types": [name], **options})
    node.api("PATCH", "/cluster/settings", {"retained_limit_bytes": 1})
    operations = [
        {"send": {"lease": run_first_turn(node, key), "name": "report", "message": {"value": text}}}
        for key, text in reports.items()
    ]
    eventually(lambda: "\namas_conversations 0" in node.send("GET", "/metrics").text, "the eviction")
    return {"operations": operations}


def allow_connections(postgres: Postgres, database: str, is_allowed: bool) -> None:
    name = database.rpartition("/")[2]
    change = f"ALTER DATABASE {name} ALLOW_CONNECTIONS {is_allowed}"
    disconnect = f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '{name}'"
    execute("psql", "-Xc", change, "-c", disconnect, f"{postgres.url}/postgres")


def record(amas: str, place: str, directory: Path, postgres: Postgres) -> None:
    database = postgres.new_database()
    node = Node(amas, directory, database)
    execute(amas, "init", "--new-cluster", "--config", node.config)
    crashes = directory / "data/crashes"
    with node.running():
        flush = prepare_flush(node, REPORTS[place])
        if place == "batch":
            node.send("POST", "/api/v1/work/flush", flush)
        else:
            allow_connections(postgres, database, False)
            node.api("POST", "/work/flush", flush)
            force_snapshot(node)
            allow_connections(postgres, database, True)
        eventually(crashes.read_text, "the crash")
    # A supervisor restarts it. After three crashes in the batch, its next start would be in rescue mode.
    for _ in range(2):
        subprocess.run([amas, "serve", "--config", node.config], env=ENVIRONMENT, timeout=60, check=False)
    execute("pg_dump", "--no-owner", "--no-privileges", "--file", directory / "dump.sql", database)
    for spare in directory.glob("data/*.spare"):
        spare.unlink()


def main(amas: str) -> None:
    with (
        tempfile.TemporaryDirectory() as scratch,
        running_postgres() as postgres,
        tarfile.open(ARCHIVE, "w:xz", preset=6 | lzma.PRESET_EXTREME) as archive,
    ):
        for place in REPORTS:
            record(amas, place, Path(scratch, place), postgres)
            for name in f"{place}/dump.sql", f"{place}/data":
                archive.add(Path(scratch, name), name, filter=anonymous)


if __name__ == "__main__":
    main(sys.argv[1])

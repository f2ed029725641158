"""Checks a binary against recorded releases; started by `run`. usage: check.py AMAS DIRECTORY..."""

import json
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import names
from servers import Failure, Node, Postgres, execute, running_postgres

# Computed for each request, not stored.
COMPUTED_FIELDS = {"elapsed_seconds", "figures", "prediction"}
results: list[bool] = []


@contextmanager
def test(title: str) -> Iterator[None]:
    try:
        yield
    except Failure as failure:
        print(f"✘ {title}: {failure}")
        results.append(False)
    else:
        results.append(True)


def require_none(problems: list[str]) -> None:
    if problems:
        raise Failure("\n  ".join([f"{len(problems)} problems", *problems[:30]]))


def leaves(value: Any, path: str) -> Iterator[tuple[str, Any]]:
    if isinstance(value, dict):
        for key in sorted(value.keys() - COMPUTED_FIELDS):
            yield from leaves(value[key], f"{path}.{key}")
    elif isinstance(value, list):
        yield f"{path}.length", len(value)
        for index, item in enumerate(value):
            yield from leaves(item, f"{path}[{index}]")
    else:
        yield path, value


def changed_values(node: Node, responses: dict[str, Any]) -> Iterator[str]:
    """New fields are allowed."""
    for path, recorded in responses.items():
        current = dict(leaves(node.api("GET", path), path))
        for field, value in leaves(recorded, path):
            if field not in current:
                yield f"{field} is missing"
            elif current[field] != value:
                yield f"{field} was {value!r:.80} and is {current[field]!r:.80}"


def check_stored_data(node: Node, expected: Any, source: str) -> None:
    with test(f"{source}: tasks, events, users, agents and settings are unchanged"):
        require_none(list(changed_values(node, expected["responses"])))
    with test(f"{source}: the API key works"):
        node.api("GET", "/auth/me", token=expected["sample_api_key"])
    with test(f"{source}: the password works"):
        node.api("GET", "/auth/me", token=node.log_in("sample"))
    with test(f"{source}: held tasks complete"):
        node.api("POST", f"/tasks/{expected['approval']}/approve", {})
        for task in expected["held"]:
            node.api("POST", f"/tasks/{task}/execute")
        for task in expected["approval"], *expected["held"]:
            node.await_status(task, "completed")
    with test(f"{source}: the audit chain verifies"):
        verdict = node.api("GET", "/audit/verify")
        if not verdict["sound"] or not verdict["checkpoints"]:
            raise Failure(verdict)


def check_release(amas: str, release: Path, postgres: Postgres, scratch: Path) -> None:
    execute("tar", "-xf", release / "data.tar.xz", "-C", scratch)
    expected = json.loads((scratch / "expected.json").read_text())

    with test(f"{release.name}: a signed checkpoint verifies the audit export"):
        execute(amas, "audit", "verify", "--file", scratch / "audit.jsonl")

    node = Node(amas, scratch, postgres.new_database(scratch / "dump.sql"))
    with test(f"{release.name}: a node starts from the data directory"), node.running():
        check_stored_data(node, expected, f"{release.name} data directory")
        with test(f"{release.name}: all public names exist"):
            missing = names.from_text((release / "names.txt").read_text()) - names.collect(node)
            require_none(names.to_text(missing).splitlines())

    node = Node(amas, scratch / "restored", postgres.new_database(scratch / "dump.sql"))
    with test(f"{release.name}: a node starts from the backup"):
        execute(amas, "backup", "restore", scratch / "backup", "--config", node.config)
        with node.running():
            check_stored_data(node, expected, f"{release.name} backup")


if __name__ == "__main__":
    with running_postgres() as server:
        for recorded_release in sys.argv[2:]:
            with tempfile.TemporaryDirectory() as directory:
                check_release(sys.argv[1], Path(recorded_release), server, Path(directory))
    print(f"compatibility: {results.count(True)} passed, {results.count(False)} failed")
    sys.exit(0 if results and all(results) else 1)

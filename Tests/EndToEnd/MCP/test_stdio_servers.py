"""AMAS as client of the servers in `mcp.servers`; see conftest.py."""

import contextlib
import json
from pathlib import Path

import pytest
from harness import eventually
from harness.provider import Script
from sdk_server import STATELESS


def processes(amas) -> list[str]:
    """The live processes that this cluster's stdio servers consist of, found by command and environment."""
    marker, found = f"CLUSTER={amas.cluster.port}\0".encode(), []
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            is_candidate = (process / "cmdline").read_bytes().endswith((b"process_server.py\0", b"sleep\x00300\0"))
            if is_candidate and marker in (process / "environ").read_bytes():
                found.append(process.name)
    return found


def prepare(amas, name: str) -> dict:
    server = amas.api("GET", f"/mcp/servers/{name}")
    if server["listed_at"] is None:
        server = amas.api("POST", f"/mcp/servers/{name}/refresh")
        for tool in server["tools"]:
            amas.change(name, tool["name"], policy="read_only")
    return server


@pytest.mark.parametrize("name, revision", [("current", STATELESS), ("older", "2025-06-18")])
def test_calls_tools_in_a_process_with_few_variables(amas, name, revision):
    server = prepare(amas, name)
    assert (server["transport"], server["protocol_version"]) == ("stdio", revision)
    run = amas.run(name, [(f"{name}__add", {"a": 2, "b": 3})], [(f"{name}__environment", {})])
    run.ended()
    assert run.script.results[0] == ("5", False)
    variables = json.loads(run.script.results[1][0])
    inherited = {"PATH", "HOME", "LANG", "TMPDIR"} & set(amas.cluster.environment)
    assert set(variables) == inherited | {"CLUSTER", "SERVICE_KEY"}
    assert "from-a-secret-file" not in variables["SERVICE_KEY"]
    assert processes(amas) == []


def test_cancellation_stops_a_blocked_server_and_its_children(amas, tmp_path):
    prepare(amas, "current")
    pid_file = tmp_path / "pids"
    run = amas.run("current", [("current__hang", {"pid_file": str(pid_file)})])
    pids = eventually(lambda: pid_file.exists() and pid_file.read_text().split(), "the call")
    assert set(processes(amas)) == set(pids)
    assert b"SERVICE_KEY=from-a-secret-file\0" in Path(f"/proc/{pids[0]}/environ").read_bytes()
    amas.api("POST", f"/tasks/{run.task_id}/cancel", {})
    run.ended("cancelled")
    eventually(lambda: not processes(amas), "the processes to stop")


def test_a_server_exits_when_its_node_is_killed(amas, kill):
    prepare(amas, "current")
    script = Script(["Done."], held_turn=1)
    run = amas.submit(amas.agent(["current/add"], script))
    eventually(script.held.is_set, "the first turn")
    assert len(processes(amas)) == 1
    kill(run)
    script.released.set()
    run.ended()
    eventually(lambda: not processes(amas), "the process to exit")


def test_a_missing_program_is_reported(amas):
    assert "exited" in amas.api("POST", "/mcp/servers/absent/refresh", status=409)["detail"]


def test_the_api_cannot_define_or_redirect_a_process(amas, server):
    assert "command" in str(amas.api("POST", "/mcp/servers", {"name": "shell", "command": "true"}, 422))
    amas.api("POST", "/mcp/servers", {"name": "absent", "url": server.url}, 409)
    amas.api("PATCH", "/mcp/servers/absent", {"url": server.url}, 422)
    assert server.requests == []

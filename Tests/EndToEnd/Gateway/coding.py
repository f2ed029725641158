"""The coding agents' programs, a scripted model, and workers that can be killed."""

import json
import os
import shlex
import shutil
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

import pytest
from dialects import Turn
from harness import PROJECT
from test_coding_agents import IS_ISOLATED, PACKAGES, ClaudeCode, Codex

HERE = Path(__file__).parent
REAL = [
    pytest.mark.only_all,
    pytest.mark.skipif(not IS_ISOLATED, reason="the coding agents need a network namespace with loopback only"),
]


@dataclass
class Program:
    adapter: str
    command: list
    tools: object

    @property
    def model(self):
        return f"{self.tools.model}-{self.tools.dialect}"

    def install(self, path, afterwards=":"):
        """Writes a script that runs the program, and then a command."""
        path.write_text(f'#!/bin/sh\n{shlex.join(map(str, self.command))} "$@" || exit\n{afterwards}\n')
        path.chmod(0o755)
        return path


MOCK = Program("claude_code", [sys.executable, "-S", HERE / "mock_claude.py"], ClaudeCode())
CLAUDE = Program("claude_code", [Path(PACKAGES, "claude_agent_sdk/_bundled/claude")], ClaudeCode())
CODEX = Program("codex", [Path(PACKAGES, "codex_cli_bin/bin/codex")], Codex())
REAL_PROGRAMS = [pytest.param(CLAUDE, id="claude", marks=REAL), pytest.param(CODEX, id="codex", marks=REAL)]


def count_results(request):
    body = request.body
    blocks = [block for message in body.get("messages", ()) for block in message["content"] if isinstance(block, dict)]
    return sum(item.get("type", "").endswith(("tool_result", "call_output")) for item in blocks + body.get("input", []))


class Script:
    """Chooses the next command by the tool results in the request, so a session that has lost some repeats them."""

    def __init__(self, program, *commands):
        self.program = program
        self.commands = list(commands)
        self.positions = []

    def __call__(self, request):
        position = count_results(request)
        self.positions.append(position)
        if position >= len(self.commands):
            return Turn("Done.", number=len(self.positions))
        call = self.program.tools.run(request, self.commands[position])
        return Turn(f"Step {position + 1}. ", [call], number=len(self.positions))


class Machine:
    """Runs one worker at a time. Each gets the same path on an empty disk."""

    def __init__(self, cluster, directory, *command, **variables):
        self.root = directory / "disk"
        self.log = directory / "worker.log"
        self.command = [sys.executable, "-B", *command]
        self.environment = os.environ | {
            "AMAS_URL": cluster.url,
            "AMAS_TOKEN": cluster.key,
            "AMAS_DIRECTORY_ROOT": str(self.root),
            "PYTHONPATH": str(PROJECT / "Sources/Python"),
            **variables,
        }

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.kill()
        print(self.log.read_text())

    def start(self):
        shutil.rmtree(self.root, ignore_errors=True)
        with self.log.open("a") as output:
            self.process = subprocess.Popen(self.command, env=self.environment, stdout=output, stderr=output)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def programs(self):
        """The processes that have a home on this disk."""
        found = []
        for process in Path("/proc").glob("[0-9]*"):
            try:
                if f"\0HOME={self.root}/".encode() in b"\0" + (process / "environ").read_bytes():
                    found.append(int(process.name))
            except OSError:
                continue
        return found


def journal(cluster, task_id, kind):
    return cluster.api("GET", f"/tasks/{task_id}/journal?kind={kind}")["entries"]


def data_of(task):
    assert task["status"] == "completed", json.dumps(task.get("error_details"))
    return task["result"]["data"]

"""The real Claude Code and Codex read a file, edit it and run a command, directly and through three nodes."""

import json
import os
import shutil
import socket
import subprocess
import sys
from pathlib import Path

import pytest
from billing import Account
from dialects import PATHS, Turn
from harness import eventually, execute, unique
from vendor import Rejection

PACKAGES = os.environ["TEST_CODING_AGENTS"]
IS_ISOLATED = [name for _, name in socket.if_nameindex()] == ["lo"]
pytestmark = pytest.mark.only_all

PROMPT = "Double the pool size in settings.py, and run the file."
SECRET = "local_test_password"
SETTINGS = f'URL = "postgresql://app:{SECRET}@localhost/app?pool=21"\nprint(URL[-2:])\n'
CHECKS = 10


def strings(value):
    if isinstance(value, str):
        yield value
    elif isinstance(value, list | dict):
        for element in value.values() if isinstance(value, dict) else value:
            yield from strings(element)


class ClaudeCode:
    dialect = "messages"
    model = "claude-opus-5-6"

    def command(self, home, url, key, model, tag):
        switches = ["CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC", "DISABLE_TELEMETRY", "DISABLE_AUTOUPDATER"]
        environment = dict.fromkeys([*switches, "DISABLE_ERROR_REPORTING"], "1")
        environment |= {"ANTHROPIC_BASE_URL": url, "ANTHROPIC_AUTH_TOKEN": key}
        environment["ANTHROPIC_CUSTOM_HEADERS"] = f"X-Amas-Tags: {tag}"
        program = Path(PACKAGES, "claude_agent_sdk/_bundled/claude")
        permissions = ["--permission-mode", "acceptEdits", "--allowedTools", "Read,Edit,Bash"]
        return [program, "-p", PROMPT, "--model", model, *permissions], environment

    def read(self, request, path):
        return "Read", {"file_path": str(path)}

    def edit(self, request, path, old, new):
        return "Edit", {"file_path": str(path), "old_string": old, "new_string": new}

    def run(self, request, command):
        return "Bash", {"command": command}


class Codex:
    dialect = "responses"
    model = "gpt-5.6-luna"

    def command(self, home, url, key, model, tag):
        (home / ".codex").mkdir()
        (home / ".codex/config.toml").write_text(f"""
            model = "{model}"
            model_provider = "gateway"
            check_for_update_on_startup = false
            analytics.enabled = false
            feedback.enabled = false
            [model_providers.gateway]
            name = "gateway"
            base_url = "{url}/v1"
            env_key = "GATEWAY_KEY"
            wire_api = "responses"
            http_headers = {{ X-Amas-Tags = "{tag}" }}
        """)
        program = Path(PACKAGES, "codex_cli_bin/bin/codex")
        return [program, "exec", "--skip-git-repo-check", "-s", "danger-full-access", PROMPT], {"GATEWAY_KEY": key}

    def script(self, request, function, argument):
        code = f"text(await tools.{function}({json.dumps(argument)}))"
        return ("exec", code) if request.dialect == "responses" else ("functions__exec", {"input": code})

    def read(self, request, path):
        return self.run(request, f"cat {path}")

    def edit(self, request, path, old, new):
        patch = f"*** Begin Patch\n*** Update File: {path}\n@@\n-{old}\n+{new}\n*** End Patch"
        return self.script(request, "apply_patch", patch)

    def run(self, request, command):
        return self.script(request, "exec_command", {"cmd": command, "login": False})


class Model:
    """Edits what it has read, as a real model would, and calls only tools that it was offered."""

    def __init__(self, agent, path):
        self.agent = agent
        self.path = path
        self.account = Account()

    def __call__(self, request):
        number = len(self.account.usages)
        turn = Turn(thought="", usage=self.account.bill(request), number=number)
        if number == 0:
            call = self.agent.read(request, self.path)
        elif number == 1:
            shown = next(text for text in strings(request.body) if "?pool=21" in text)
            old = f'URL = "{shown[shown.index("postgresql:") : shown.index("?pool=21")]}?pool=21"'
            call = self.agent.edit(request, self.path, old, old.replace("pool=21", "pool=42"))
        elif number < 2 + CHECKS:
            call = self.agent.run(request, f"{sys.executable} settings.py >> output.txt; seq {number} 500")
        else:
            turn.text = "The pool size is doubled."
            return turn
        if call[0] not in strings([request.body.get("tools"), request.body.get("input", [])[:1]]):
            raise Rejection(f"{call[0]} was not offered")
        turn.calls = [call]
        return turn


class CloudModel(Model):
    """Knows few beta flags, and like Bedrock does not say which ones it rejects."""

    def __call__(self, request):
        flags = filter(None, request.headers.get("anthropic-beta", "").split(","))
        if not all(flag.startswith(("claude-code", "effort", "interleaved-thinking", "tool-search")) for flag in flags):
            raise Rejection("invalid beta flag")
        if "context_management" in request.body:
            raise Rejection("context_management: Extra inputs are not permitted")
        if any("output_config" in message for message in request.body["messages"]):
            raise Rejection("messages.1.output_config: Extra inputs are not permitted")
        return Turn("ok") if "Say ok." in request.text else super().__call__(request)


def work(agent, vendor, home, url, key, provider, tag, model_type=Model):
    """Runs the agent, checks its work, and returns the vendor's bill."""
    shutil.rmtree(home, ignore_errors=True)
    project = home / "project"
    project.mkdir(parents=True)
    (project / "settings.py").write_text(SETTINGS)
    vendor.reset()
    vendor.respond = model = model_type(agent, project / "settings.py")
    command, environment = agent.command(home, url, key, f"{agent.model}-{provider}", tag)
    environment |= {"HOME": str(home), "PATH": "/usr/bin:/bin"}
    output = execute(*command, cwd=project, env=environment, stdin=subprocess.DEVNULL, timeout=300)
    assert "The pool size is doubled." in output
    assert (project / "settings.py").read_text() == SETTINGS.replace("21", "42")
    assert (project / "output.txt").read_text() == "42\n" * CHECKS
    assert bool(vendor.rejections) == (model_type is CloudModel)
    return model.account.dollars


@pytest.mark.skipif(not IS_ISOLATED, reason="the coding agents need a network namespace with loopback only")
@pytest.mark.parametrize("provider", PATHS)
@pytest.mark.parametrize("agent", [ClaudeCode(), Codex()], ids=["claude", "codex"])
def test_an_agent_works_at_the_direct_cost(cluster, vendor, tmp_path, agent, provider):
    tag = unique("run")
    direct = work(agent, vendor, tmp_path / "home", vendor.url, "made-up", provider, tag)
    through = work(agent, vendor, tmp_path / "home", cluster.url, cluster.key, provider, tag)
    print(f"{type(agent).__name__} on {provider}: ${through:.4f}, directly on {agent.dialect}: ${direct:.4f}")
    assert {request.dialect for request in vendor.requests} == {provider}
    assert not any(SECRET in request.text for request in vendor.requests)
    assert through == pytest.approx(direct, rel=0.02)

    def booked():
        groups = cluster.api("GET", "/usage?group_by=tag")["groups"]
        return [group for group in groups if group["tag"] == tag and group["calls"] == len(vendor.requests)]

    assert eventually(booked, "the ledger")[0]["cost_usd"] == pytest.approx(through, abs=1e-4)


@pytest.mark.skipif(not IS_ISOLATED, reason="the coding agents need a network namespace with loopback only")
def test_claude_code_keeps_its_thinking_and_its_cache_on_a_cloud(cluster, vendor, tmp_path):
    direct = work(ClaudeCode(), vendor, tmp_path / "home", vendor.url, "made-up", "cloud", "cloud")
    wanted = vendor.requests[-1].body
    url = cluster.node_url("node1")
    through = work(ClaudeCode(), vendor, tmp_path / "home", url, cluster.key, "cloud", "cloud", CloudModel)
    assert through == pytest.approx(direct, rel=0.02)
    sent = [request.body for request in vendor.requests if "Say ok." not in request.text]
    assert all(body[name] == wanted[name] for body in sent for name in ("thinking", "output_config"))
    # Only the first turn is repeated: once for the flags, and once for each parameter.
    assert len(sent) == len(vendor.respond.account.usages) + 3
